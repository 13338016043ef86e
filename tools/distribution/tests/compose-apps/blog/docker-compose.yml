services:
  nginx:
    image: nginx:1.27
    restart: unless-stopped
    ports:
      - "${WEB_PORT:-8080}:80"
    volumes:
      - ./docker/nginx.conf:/etc/nginx/conf.d/default.conf:ro
      - ./assets:/var/www/assets:ro
    depends_on:
      - php
    networks:
      - frontend

  php:
    build: .
    restart: unless-stopped
    env_file: database.env
    volumes:
      - ./src:/var/www/html
      - ${PWD}/docker/php.ini:/usr/local/etc/php/conf.d/blog.ini
    depends_on:
      db:
        condition: service_healthy
    networks:
      - frontend
      - backend

  seed:
    build: .
    command: php seed.php
    env_file: database.env
    depends_on:
      db:
        condition: service_healthy
    networks:
      - backend

  db:
    image: mariadb:11
    restart: always
    env_file: database.env
    volumes:
      - db-data:/var/lib/mysql
      - ./docker/initdb:/docker-entrypoint-initdb.d
    healthcheck:
      test: mariadb --host 127.0.0.1 -u$$MARIADB_USER -p$$MARIADB_PASSWORD --execute 'SELECT 1'
      interval: 2s
      retries: 150
    networks:
      backend:
        aliases:
          - mysql

  adminer:
    image: adminer:5
    profiles: [debug]
    ports:
      - "8081:8080"
    networks:
      - frontend
      - backend

networks:
  frontend:
  backend:
    internal: true

volumes:
  db-data:
