x-app: &app
  build: .
  restart: unless-stopped
  environment: &environment
    REDIS_URL: redis://redis:6379/0
  volumes:
    - .:/app
  depends_on:
    - redis

services:
  proxy:
    image: nginx:1.27
    ports:
      - "${WEB_PORT:-80}:80"
    volumes:
      - ./nginx:/etc/nginx/conf.d
    depends_on:
      - web

  web:
    <<: *app
    command: gunicorn --bind 0.0.0.0:8000 --threads 4 web:app
    environment:
      <<: *environment
      TITLE: Tasks

  worker:
    <<: *app
    command: celery --app tasks worker --concurrency 2
    stop_grace_period: 1m

  beat:
    <<: *app
    command: celery --app tasks beat --schedule /tmp/schedule

  redis:
    image: redis:8
    command: redis-server --appendonly yes
    volumes:
      - ./data/redis:/data
