FROM python:3.13-slim
WORKDIR /app
COPY api.py start.sh ./
CMD ["./start.sh"]
