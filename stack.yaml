# Runs a balancer on each Swarm host and any number of web nodes. Run `docker stack deploy -c stack.yaml rollcall`,
# then open port 8080 on any host. See docs/guides/other-setups/docker-stack-deploy.md.
version: "3.9"

x-node: &node
  environment:
    ROLLCALL_DRAIN_SECONDS: 5
  # Keep this 5 s longer than ROLLCALL_DRAIN_SECONDS.
  stop_grace_period: 10s
  # Swarm waits for a container to be healthy and replaces an unhealthy one. A node restarts its own processes, so
  # these values give it time to recover.
  healthcheck:
    interval: 5s
    start_period: 60s
    timeout: 10s
    retries: 6
  # Docker does not cap logs by default. Remove this to use the daemon's own log driver, such as journald.
  logging:
    driver: json-file
    options: { max-size: 10m, max-file: "3" }
  # Nodes join the cluster through this alias. Each node is named after its container ID, so services can be scaled.
  networks:
    default:
      aliases: [rollcall]

# A task pulls its image first, and Rollcall does not publish on Docker Hub. No registry listens at 127.0.0.1:1, so each
# host uses the image that you have tagged with that name.
services:
  haproxy:
    <<: *node
    image: ${HAPROXY_IMAGE:-127.0.0.1:1/rollcall/haproxy:latest}
    ports:
      # Use host mode, because Swarm's routing mesh would hide the clients' addresses.
      - target: 80
        published: ${PUBLISH_HTTP:-8080}
        mode: host
    volumes: ["stats:/var/lib/rollcall-stats"]
    deploy:
      mode: global
      # The alias must resolve to the containers' addresses, not to a virtual IP.
      endpoint_mode: dnsrr
      # The host port is only free after the old balancer has stopped. The other hosts keep serving in the meantime.
      update_config: &update
        order: stop-first
        failure_action: rollback
        monitor: 30s
      rollback_config:
        order: stop-first

  webapp:
    <<: *node
    image: ${WEBAPP_IMAGE:-127.0.0.1:1/rollcall/webapp:latest}
    deploy:
      replicas: 2
      endpoint_mode: dnsrr
      update_config:
        <<: *update
        order: start-first
      rollback_config:
        order: start-first

networks:
  default:
    driver: overlay

volumes:
  # The dashboard's history.
  stats:
