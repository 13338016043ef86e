FROM rollcall/runtime AS runtime

FROM rollcall/os AS layers
COPY --from=runtime / /runtime/
RUN mkdir -p /programs/opt/rollcall && mv /runtime/opt/rollcall/bin /runtime/opt/rollcall/lib /programs/opt/rollcall

FROM rollcall/os

# The binaries have their own layer, so it stays cached when Rollcall's packages change.
COPY --from=layers /programs/ /
COPY --from=layers /runtime/ /

# The UID is fixed so that volume owners and Kubernetes' runAsUser can refer to it. The user cannot log in.
# The writable directories are open to all users, because `docker run --user` can select another one, and a tmpfs
# that Docker mounts over them belongs to root but keeps their mode.
RUN set -eu; \
    echo 'rollcall:x:7373:7373:Rollcall:/nonexistent:/usr/sbin/nologin' >> /etc/passwd; \
    echo 'rollcall:x:7373:' >> /etc/group; \
    install -d -m 1777 /run /nodes /var/log; \
    install -d -o 7373 -g 7373 /usr/local/etc

COPY rootfs/ /

# Link the binaries to their Debian paths and use Debian's loader, because an app's native Node modules may need
# Debian's libraries. The last three commands verify that the binaries run.
RUN set -eu; \
    for program in node serf; do ln -s "/opt/rollcall/bin/$program" /usr/bin/; done; \
    for program in /opt/rollcall/bin/s6-*; do ln -s "$program" /usr/bin/; done; \
    mkdir /usr/lib/execline; \
    ln -s /opt/rollcall/bin /usr/lib/execline/bin; \
    ln -sf "$(ls /lib64/ld-linux-*.so.* /lib/ld-linux-*.so.* 2>/dev/null | head -n 1)" /opt/rollcall/lib/ld.so; \
    echo /opt/rollcall/lib > /etc/ld.so.conf.d/zz-rollcall.conf; \
    ldconfig; \
    rm -f /var/cache/ldconfig/aux-cache; \
    node --version; \
    serf version; \
    execlineb -c 'pipeline { echo s6 } s6-tai64n'

# Compile the common services and the role's services into an s6 scan directory. An image with a custom role copies
# it to /opt/rollcall/role and repeats this step.
RUN node /opt/rollcall/node_modules/@rollcall/handler/dist/compile.js

USER 7373:7373
STOPSIGNAL SIGTERM
# Require two consecutive failures, because s6 restarts a killed service within about a second. Each check costs about
# 100 ms of CPU, so a 10 s interval would cost every idle node 1 % of a core. If you wait for a healthy container,
# shorten the interval: `docker run --health-interval 2s`.
HEALTHCHECK --interval=30s --timeout=4s --retries=2 CMD ["/opt/rollcall/healthcheck"]
# The CLI checks this before it runs the image on a Swarm.
LABEL rollcall.control=supported
ENTRYPOINT ["/init"]
