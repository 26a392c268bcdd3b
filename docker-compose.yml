# Six nodes that form a cluster by themselves: docker/build-image once, then docker compose up --wait.
#
# From this machine:       redis-cli -c -p 7001       (nodes are called localhost:7001 to localhost:7006)
# From other containers:   redis-cli -c -h node1 -p 7001, on the network granary (nodes are called by their addresses)
#
# Applications that cannot use a cluster:
#   from this machine      redis-cli -p 6381          (6381 to 6386, one port for each node)
#   from other containers  redis://granary:6379       (the name of all nodes)
#                          redis://granary:6380       (a second server, to keep jobs and a cache apart)
#
# GRANARY_PASSWORD the password of clients and nodes; none by default
# GRANARY_PROMISE  on, zones or off: strong consistency (docs/operating/consistency.md); on by default
# GRANARY_PORTS    the ports without their last digit, 700
# GRANARY_STANDALONE_PORTS  the same for applications that cannot use a cluster, 638
# GRANARY_NET      the network's addresses without the last part, 172.30.77
# GRANARY_NETWORK  its name, granary

x-health: &health
  interval: 2s
  timeout: 10s
  retries: 15
  # Six nodes that start at once on a busy machine need a while. A node is healthy as soon as the cluster serves.
  start_period: 5m

x-node: &node
  image: ${GRANARY_IMAGE:-granary:local}
  build:
    context: .
    args:
      BASE_IMAGE: ${BASE_IMAGE:-debian:bookworm-slim}
  # The node keeps to this limit. Its data get 426 MB of it, or 771 MB of 1g (docs/operating/sizing.md).
  mem_limit: 640m
  restart: unless-stopped
  # Time to hand over to a replica and to save the data.
  stop_grace_period: 30s
  environment:
    GRANARY_PASSWORD: ${GRANARY_PASSWORD:-}
    # The ports are published only on 127.0.0.1. Remove this line before you publish them on another address.
    GRANARY_ALLOW_EMPTY_PASSWORD: "yes"
    GRANARY_PREVIOUS_PASSWORD: ${GRANARY_PREVIOUS_PASSWORD:-}
    GRANARY_PROMISE: ${GRANARY_PROMISE:-}
    # The entry point rejects this variable of 0.7.0, so that an upgrade cannot weaken a cluster silently.
    GRANARY_WRITE_QUORUM: ${GRANARY_WRITE_QUORUM:-}
  entrypoint:
    - /opt/granary/bin/entrypoint
    - --cluster-enabled
    - "yes"
    - --cluster-node-timeout
    - "5000"
    - --shutdown-on-sigterm
    - failover
    # The containers have different addresses, but fail together.
    - --machine-name
    - docker-host
    # They also share the cores.
    - --io-threads
    - "1"
    - --maxmemory
    - auto
    # One address for applications that cannot use a cluster, and a second server.
    - --standalone-port
    - "6379"
    - "6380"
    # Who forms the cluster: the first three with the slots, then a replica for each.
    - --cluster-seed-nodes
    - node1:${GRANARY_PORTS:-700}1,node2:${GRANARY_PORTS:-700}2,node3:${GRANARY_PORTS:-700}3,node4:${GRANARY_PORTS:-700}4,node5:${GRANARY_PORTS:-700}5,node6:${GRANARY_PORTS:-700}6
    - --cluster-init-primaries
    - "3"
    - --cluster-init-replicas
    - "1"
    # Whoever comes through the published ports has the network's gateway as address, and is told localhost; containers are
    # told addresses, also a node's own, where localhost would be that node alone.
    - --cluster-announce-hostname
    - localhost
    - --cluster-preferred-endpoint-type
    - hostname
    - --cluster-endpoint-rule
    - ${GRANARY_NET:-172.30.77}.1/32 hostname ${GRANARY_NET:-172.30.77}.0/24 ip 127.0.0.0/8 ip ::1 ip

services:
  node1:
    <<: *node
    command: [--port, "${GRANARY_PORTS:-700}1"]
    ports:
      - "127.0.0.1:${GRANARY_PORTS:-700}1:${GRANARY_PORTS:-700}1"
      - "127.0.0.1:${GRANARY_STANDALONE_PORTS:-638}1:6379"
    volumes: [node1:/data]
    networks: {default: {ipv4_address: "${GRANARY_NET:-172.30.77}.11", aliases: [granary]}}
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
    networks: {default: {ipv4_address: "${GRANARY_NET:-172.30.77}.12", aliases: [granary]}}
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
    networks: {default: {ipv4_address: "${GRANARY_NET:-172.30.77}.13", aliases: [granary]}}
    healthcheck:
      <<: *health
      test: [CMD, healthcheck, "${GRANARY_PORTS:-700}3"]

  node4:
    <<: *node
    command: [--port, "${GRANARY_PORTS:-700}4"]
    ports:
      - "127.0.0.1:${GRANARY_PORTS:-700}4:${GRANARY_PORTS:-700}4"
      - "127.0.0.1:${GRANARY_STANDALONE_PORTS:-638}4:6379"
    volumes: [node4:/data]
    networks: {default: {ipv4_address: "${GRANARY_NET:-172.30.77}.14", aliases: [granary]}}
    healthcheck:
      <<: *health
      test: [CMD, healthcheck, "${GRANARY_PORTS:-700}4"]

  node5:
    <<: *node
    command: [--port, "${GRANARY_PORTS:-700}5"]
    ports:
      - "127.0.0.1:${GRANARY_PORTS:-700}5:${GRANARY_PORTS:-700}5"
      - "127.0.0.1:${GRANARY_STANDALONE_PORTS:-638}5:6379"
    volumes: [node5:/data]
    networks: {default: {ipv4_address: "${GRANARY_NET:-172.30.77}.15", aliases: [granary]}}
    healthcheck:
      <<: *health
      test: [CMD, healthcheck, "${GRANARY_PORTS:-700}5"]

  node6:
    <<: *node
    command: [--port, "${GRANARY_PORTS:-700}6"]
    ports:
      - "127.0.0.1:${GRANARY_PORTS:-700}6:${GRANARY_PORTS:-700}6"
      - "127.0.0.1:${GRANARY_STANDALONE_PORTS:-638}6:6379"
    volumes: [node6:/data]
    networks: {default: {ipv4_address: "${GRANARY_NET:-172.30.77}.16", aliases: [granary]}}
    healthcheck:
      <<: *health
      test: [CMD, healthcheck, "${GRANARY_PORTS:-700}6"]

networks:
  default:
    name: ${GRANARY_NETWORK:-granary}
    ipam:
      config:
        - subnet: ${GRANARY_NET:-172.30.77}.0/24
          # other containers get addresses from here, so that none is in the way of a node
          ip_range: ${GRANARY_NET:-172.30.77}.128/25
          gateway: ${GRANARY_NET:-172.30.77}.1

volumes:
  node1:
  node2:
  node3:
  node4:
  node5:
  node6:
