FROM rollcall/webapp
COPY web.mjs worker.mjs /app/
