FROM rollcall/base

COPY role/ /opt/rollcall/role/

# Compile as root, which owns the code, then switch back to the base image's user.
USER 0:0
RUN node /opt/rollcall/node_modules/@rollcall/handler/dist/compile.js
USER 7373:7373
