FROM rollcall/runtime AS runtime

FROM rollcall/os AS tools
RUN set -eu; \
    apt-get update; \
    DEBIAN_FRONTEND=noninteractive apt-get install --yes binutils libnss-wrapper openssh-client restic sqlite3
COPY --from=runtime /opt/rollcall/libexec/relocate /usr/local/sbin/
WORKDIR /runtime/opt/rollcall
RUN set -eu; \
    mkdir bin libexec; \
    mkdir -m 1777 tmp; \
    cp /usr/bin/restic /usr/bin/sqlite3 /usr/bin/ssh bin; \
    relocate libnss-wrapper openssh-client restic sqlite3; \
    mv bin/restic bin/ssh libexec; \
    cp /usr/lib/*/libnss_wrapper.so lib
# The runtime's patched C library and loader take precedence. The base image has Debian's loader instead, but this
# image's /opt must also work when it is copied into a database's image.
COPY --from=runtime /opt/rollcall/lib/ lib/
COPY --from=runtime /opt/rollcall/share/ share/

FROM rollcall/base

USER 0:0
# Some builders would write through this link.
RUN rm /opt/rollcall/lib/ld.so
COPY --from=tools /runtime/ /
COPY rootfs/ /
COPY modules/ /opt/rollcall/node_modules/
COPY role/ /opt/rollcall/role/
# Compile as root, which owns the code, then switch back to the base image's user.
RUN set -eu; \
    for program in restic rollcall-backup sqlite3 ssh; do ln -s "/opt/rollcall/bin/$program" /usr/bin/; done; \
    restic version; \
    sqlite3 --version; \
    ssh -V; \
    mkdir /opt/rollcall/app; \
    printf '%s\0' /opt/rollcall/bin/rollcall-backup backup > /opt/rollcall/app/command; \
    node /opt/rollcall/node_modules/@rollcall/handler/dist/compile.js
USER 7373:7373
ENV ROLLCALL_PORT=none
