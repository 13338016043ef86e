name: guestbook

x-rollcall:
  # For example ssh://deploy@example.com. Without it, the app runs on this machine.
  host: ${SERVER:-}
  # A server listens on IPv4 and IPv6.
  bind: ${SERVER:+all}
  protect: true
  https: ${HTTPS:-false}
  # Backups and notifications are off while their variables are empty.
  backup:
    repository: ${BACKUP_REPOSITORY:-}
    password: ${BACKUP_PASSWORD:-}
    environment:
      AWS_ACCESS_KEY_ID: ${BACKUP_KEY_ID:-}
      AWS_SECRET_ACCESS_KEY: ${BACKUP_SECRET_KEY:-}
    services: { db: postgres }
  notify:
    url: ${WEBHOOK:-}

x-app: &app
  build: .
  environment:
    ALLOWED_HOSTS: ${DOMAIN:-localhost}
    SECRET_KEY: ${SECRET_KEY:?set SECRET_KEY in .env}
    DB_PASSWORD: ${DB_PASSWORD:?set DB_PASSWORD in .env}
  depends_on:
    db:
      condition: service_healthy

services:
  web:
    <<: *app
    deploy:
      replicas: 2
    x-rollcall:
      route: ${DOMAIN:-localhost}
      check: /up
      # Without it, one slow upload or download occupies gunicorn's only worker.
      set: { buffering: "on" }
      before-deploy: python3 -m django migrate

  worker:
    <<: *app
    command: python3 -m guestbook.worker
    x-rollcall:
      port: none

  db:
    image: postgres:18
    environment:
      POSTGRES_PASSWORD: ${DB_PASSWORD}
    volumes:
      # Before version 18, the path is /var/lib/postgresql/data.
      - db:/var/lib/postgresql
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1]

volumes:
  db:
