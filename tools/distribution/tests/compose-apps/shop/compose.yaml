services:
  frontend:
    build: ./frontend
    container_name: ${COMPOSE_PROJECT_NAME}-frontend
    ports:
      - "${WEB_PORT:-3000}:80"
    depends_on:
      - api
    networks: [public]

  api:
    build: ./api
    ports:
      - "${API_PORT:-8001}:5000"
    expose:
      - "9464"
    networks: [public, metrics]

  monitor:
    image: nginx:1.27
    profiles: [monitoring]
    restart: "no"
    tty: true
    stdin_open: true
    stop_signal: SIGTERM
    ports:
      - "127.0.0.1:${MONITOR_PORT:-9090}:80"
    volumes:
      - type: bind
        source: ./monitor.conf
        target: /etc/nginx/conf.d/default.conf
    depends_on:
      - api
    networks: [metrics]

networks:
  public:
  metrics:
