FROM rollcall/webapp
USER 0:0
RUN install -d -o 7373 /data
USER 7373:7373
COPY server.mjs /app/
ENV ROLLCALL_COMMAND="node /app/server.mjs" ROLLCALL_CHECK=tcp
