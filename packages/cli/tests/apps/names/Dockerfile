FROM rollcall/webapp
COPY api.mjs caller.mjs /app/
EXPOSE 9464
