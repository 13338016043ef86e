# This stage starts from rollcall/os so that a change in shared code does not run apt again.
FROM rollcall/os AS haproxy
RUN bring-package haproxy /usr/sbin/haproxy

# nginx runs only while a service has the setting `buffering`.
FROM rollcall/os AS nginx
RUN bring-package nginx /usr/sbin/nginx

FROM rollcall/runtime AS runtime

# Every server has this image, so it is the source of the runtime that nodes mount. It only adds the files in which
# rollcall/runtime differs from it, and a list of the others.
FROM rollcall/os AS app-runtime
COPY --from=runtime /opt/rollcall/ /app-runtime/own/
WORKDIR /app-runtime/own
RUN set -eu; \
    find bin lib node_modules share -type f ! -name ld.so | sort > ../shared; \
    xargs -d '\n' rm < ../shared

FROM rollcall/base

USER 0:0
COPY --from=haproxy /brought/ /
COPY --from=nginx /brought/ /
RUN haproxy -v; nginx -v; install -d -m 1777 /usr/local/etc/haproxy /var/lib/rollcall /var/cache/rollcall; install -d -m 777 /var/lib/rollcall-ports /var/lib/rollcall-stats
COPY --from=app-runtime /app-runtime/ /usr/share/rollcall/app-runtime/
COPY rootfs/ /
COPY assets/ /opt/rollcall/haproxy/page/
COPY role/ /opt/rollcall/role/
# Compile as root, which owns the code, then switch back to the base image's user.
RUN node /opt/rollcall/node_modules/@rollcall/handler/dist/compile.js
USER 7373:7373

# The CLI checks these before it sets ROLLCALL_SERVICE_NAMES or ROLLCALL_HELD_PORTS, which an older balancer would reject.
LABEL rollcall.service-names=supported rollcall.port-holders=supported rollcall.name-holders=supported
# It has export-runtime.
LABEL rollcall.runtime-volume=supported
# It records a history, for which the CLI mounts a volume.
LABEL rollcall.stats=supported
# The version of the gateway. Raise it when running gateways should be replaced.
LABEL rollcall.gateway=2

# HTTP, HTTPS, the dashboard and metrics, and the runtime API (disabled by default).
EXPOSE 80 443 1936 9999
