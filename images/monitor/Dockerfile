FROM rollcall/base

COPY rootfs/ /
COPY role/ /opt/rollcall/role/

# Compile as root, which owns the code. Any user can write to the directory, and a new volume inherits that.
USER 0:0
RUN install -d -m 777 /var/lib/rollcall-monitor && node /opt/rollcall/node_modules/@rollcall/handler/dist/compile.js
USER 7373:7373
