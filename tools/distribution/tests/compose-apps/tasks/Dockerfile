FROM python:3.13-slim
WORKDIR /app
COPY . .
USER nobody
EXPOSE 8000
