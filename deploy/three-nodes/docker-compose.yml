# One shard of three nodes, which all vote: docs/operating/high-availability.md.
# docker/build-image once, then docker compose -f deploy/three-nodes/docker-compose.yml up --wait.
#
#                            from this machine       from containers on the network granary-three
#   without cluster support  localhost:6381 to 6383  granary:6379
#   with cluster support     localhost:7001 to 7003  node1:7001
#   Sentinel clients                                 node1:26379, node2:26379 and node3:26379, with the name mymaster
#
# Takes the same variables as the top-level docker-compose.yml.

x-health: &health
  interval: 2s
  timeout: 10s
  retries: 15
  start_period: 5m

x-node: &node
  image: ${GRANARY_IMAGE:-granary:local}
  build:
    context: ../..
    args:
      BASE_IMAGE: ${BASE_IMAGE:-debian:bookworm-slim}
  mem_limit: 640m
  restart: unless-stopped
  # Allows time to fail over and save the dataset.
  stop_grace_period: 30s
  environment:
    GRANARY_PASSWORD: ${GRANARY_PASSWORD:-}
    # The ports are published only on 127.0.0.1. Remove this line before you publish them on another address.
    GRANARY_ALLOW_EMPTY_PASSWORD: "yes"
    GRANARY_PREVIOUS_PASSWORD: ${GRANARY_PREVIOUS_PASSWORD:-}
    GRANARY_PROMISE: ${GRANARY_PROMISE:-}
  entrypoint:
    - /opt/granary/bin/entrypoint
    - --cluster-enabled
    - "yes"
    - --cluster-node-timeout
    - "5000"
    # The containers have different addresses, but fail together.
    - --machine-name
    - docker-host
    # The nodes share the cores of this machine.
    - --io-threads
    - "1"
    - --maxmemory
    - auto
    - --standalone-port
    - "6379"
    - --sentinel-port
    - "26379"
    # The first node begins as the primary.
    - --cluster-seed-nodes
    - node1:${GRANARY_PORTS:-700}1,node2:${GRANARY_PORTS:-700}2,node3:${GRANARY_PORTS:-700}3
    - --cluster-init-primaries
    - "1"
    - --cluster-init-replicas
    - "2"
    - --cluster-init-voters
    - "3"
    # Clients of published ports arrive through the gateway, and are redirected to localhost. Containers get IP addresses.
    - --cluster-announce-hostname
    - localhost
    - --cluster-preferred-endpoint-type
    - hostname
    - --cluster-endpoint-rule
    - ${GRANARY_NET:-172.30.78}.1/32 hostname ${GRANARY_NET:-172.30.78}.0/24 ip 127.0.0.0/8 ip ::1 ip

services:
  node1:
    <<: *node
    command: [--port, "${GRANARY_PORTS:-700}1"]
    ports:
      - "127.0.0.1:${GRANARY_PORTS:-700}1:${GRANARY_PORTS:-700}1"
      - "127.0.0.1:${GRANARY_STANDALONE_PORTS:-638}1:6379"
    volumes: [node1:/data]
    networks: {default: {ipv4_address: "${GRANARY_NET:-172.30.78}.11", aliases: [granary]}}
    healthcheck:
      <<: *health
      test: [CMD, healthcheck, "${GRANARY_PORTS:-700}1"]

  node2:
    <<: *node
    command: [--port, "${GRANARY_PORTS:-700}2"]
    ports:
      - "127.0.0.1:${GRANARY_PORTS:-700}2:${GRANARY_PORTS:-700}2"
      - "127.0.0.1:${GRANARY_STANDALONE_PORTS:-638}2:6379"
    volumes: [node2:/data]
    networks: {default: {ipv4_address: "${GRANARY_NET:-172.30.78}.12", aliases: [granary]}}
    healthcheck:
      <<: *health
      test: [CMD, healthcheck, "${GRANARY_PORTS:-700}2"]

  node3:
    <<: *node
    command: [--port, "${GRANARY_PORTS:-700}3"]
    ports:
      - "127.0.0.1:${GRANARY_PORTS:-700}3:${GRANARY_PORTS:-700}3"
      - "127.0.0.1:${GRANARY_STANDALONE_PORTS:-638}3:6379"
    volumes: [node3:/data]
    networks: {default: {ipv4_address: "${GRANARY_NET:-172.30.78}.13", aliases: [granary]}}
    healthcheck:
      <<: *health
      test: [CMD, healthcheck, "${GRANARY_PORTS:-700}3"]

networks:
  default:
    name: ${GRANARY_NETWORK:-granary-three}
    ipam:
      config:
        - subnet: ${GRANARY_NET:-172.30.78}.0/24
          # dynamic addresses come from this range, so they cannot collide with a node's
          ip_range: ${GRANARY_NET:-172.30.78}.128/25
          gateway: ${GRANARY_NET:-172.30.78}.1

volumes:
  node1:
  node2:
  node3:
