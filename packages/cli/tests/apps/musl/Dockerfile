# The first step is that of images/runtime, so the compiler comes from the build cache.
FROM rollcall/os AS built
RUN set -eu; \
    apt-get update; \
    DEBIAN_FRONTEND=noninteractive apt-get install --yes busybox-static execline gcc libc6-dev s6 serf
RUN install='apt-get install --yes musl-tools'; $install || { apt-get update && $install; }
COPY server.c /
RUN musl-gcc -o /server /server.c

FROM scratch
COPY --from=built /bin/busybox /bin/sh
COPY --from=built /lib/ld-musl-*.so.1 /lib/
COPY --from=built /server /server
EXPOSE 8080
CMD exec /server
