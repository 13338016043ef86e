# The runtime that every node shares, regardless of its Linux distribution.
FROM rollcall/os AS system
RUN set -eu; \
    apt-get update; \
    DEBIAN_FRONTEND=noninteractive apt-get install --yes busybox-static execline gcc libc6-dev s6 serf
COPY npm/ /npm/
COPY build/ /build/
RUN /build/assemble

# Compile the services in a separate stage, because a RUN step would leave stray files in the scratch image.
FROM rollcall/os AS compiled
COPY --from=system /runtime/ /
COPY modules/ /opt/rollcall/node_modules/
COPY role/ /opt/rollcall/role/
RUN /opt/rollcall/bin/node /opt/rollcall/node_modules/@rollcall/handler/dist/compile.js

FROM scratch
COPY --from=system /runtime/ /
COPY --from=compiled /opt/rollcall/node_modules/ /opt/rollcall/node_modules/
COPY --from=compiled /opt/rollcall/role/ /opt/rollcall/role/
COPY --from=compiled /opt/rollcall/scandir/ /opt/rollcall/scandir/
COPY --from=compiled /opt/rollcall/plain /opt/rollcall/plain
COPY rootfs/ /
HEALTHCHECK --interval=30s --timeout=4s --retries=2 CMD ["/opt/rollcall/healthcheck"]
LABEL rollcall.control=supported
ENTRYPOINT ["/init"]
