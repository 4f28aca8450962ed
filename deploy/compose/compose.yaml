# Three nodes, two routers, a relay and Prometheus, all on one machine. Build the image first, and choose an admin token:
#
#   make image
#   cd deploy/compose && (umask 077 && echo "ROTUNDA_ADMIN_TOKEN=$(openssl rand -hex 24)" >>.env)
#   docker compose up --detach
#
# Keep all variables in that file: every compose command needs the token, and `up` replaces a container whose variables
# have changed.
#
# The routers are on ports 8080 and 8081 and Prometheus is on 9090, reachable only from this machine. A cluster that
# must survive the loss of a machine needs a machine for each node.
#
# To grow to five nodes, and to shrink to three again:
#
#   docker compose --profile five up --detach --no-recreate
#   docker compose run --rm shrink && docker compose --profile five rm --stop --force node-4 node-5 grow
#
# All servers use TLS. The service `certs` creates their certificates at the first start. Each process can only
# read its own. The key of the certificate authority could create certificates for further nodes, so it is in a volume
# that no server mounts.
#
# The relay sends nothing until there is a subscription, a mail server or a broker. For mail, also set these variables:
#
#   ROTUNDA_MAIL_SERVER=smtp://mail.museum.example:587 ROTUNDA_MAIL_FROM=tickets@museum.example
#   ROTUNDA_SHOP_URL=https://tickets.museum.example ROTUNDA_SENDS_MAIL=true
#
# relay/relay.toml says how to add a password and brokers.

x-node: &node
  image: ${ROTUNDA_IMAGE:-rotunda:latest}
  command: [/usr/bin/rotunda-node]
  restart: unless-stopped
  # On SIGTERM a node hands its leaderships over and finishes open requests. This is the time limit for both.
  stop_grace_period: 60s
  depends_on: { certs: { condition: service_completed_successfully } }
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node-environment: &node-environment
  ROTUNDA_CLUSTER: meridian
  ROTUNDA_PEERS: 1=https://node-1:7001,2=https://node-2:7001,3=https://node-3:7001
  ROTUNDA_GRPC: 0.0.0.0:7001
  ROTUNDA_ADMIN: 0.0.0.0:7101
  ROTUNDA_MEMORY: 256MiB
  ROTUNDA_TLS_CA: &ca /etc/rotunda/tls/ca.pem
  ROTUNDA_TLS_CERT: &cert /etc/rotunda/tls/cert.pem
  ROTUNDA_TLS_KEY: &key /etc/rotunda/tls/key.pem

# Nodes 4 and 5 wait until the service `grow` adds them. They must start after the founding: before it, they would take
# themselves for founders.
x-added-node: &added-node
  <<: *node
  profiles: [five]
  depends_on:
    certs: { condition: service_completed_successfully }
    router-1: { condition: service_healthy }

x-added-node-environment: &added-node-environment
  <<: *node-environment
  ROTUNDA_PEERS: 1=https://node-1:7001,2=https://node-2:7001,3=https://node-3:7001,4=https://node-4:7001,5=https://node-5:7001

x-router: &router
  image: ${ROTUNDA_IMAGE:-rotunda:latest}
  command: [/usr/bin/rotunda-router]
  restart: unless-stopped
  stop_grace_period: 45s
  depends_on:
    certs: { condition: service_completed_successfully }
    contacts: { condition: service_completed_successfully }
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-router-environment: &router-environment
  ROTUNDA_HTTP: 0.0.0.0:8080
  ROTUNDA_ADMIN: 0.0.0.0:9090
  ROTUNDA_NODE: &nodes https://node-1:7001,https://node-2:7001,https://node-3:7001
  ROTUNDA_ADMIN_TOKEN: ${ROTUNDA_ADMIN_TOKEN:?set it to a secret of yours; it opens /v1/admin}
  # Requests through Docker's port all have the address of Docker's bridge, so all visitors share one quota, which is
  # larger here. To give each visitor a quota, put a proxy in front of the routers, name it in ROTUNDA_TRUSTED_PROXY,
  # and set ROTUNDA_RATE_LIMIT to the default, 5000/10s.
  ROTUNDA_RATE_LIMIT: ${ROTUNDA_RATE_LIMIT:-1000/1s}
  ROTUNDA_TRUSTED_PROXY: ${ROTUNDA_TRUSTED_PROXY:-}
  ROTUNDA_CONTACT_KEYS_FILE: &contact-keys /etc/rotunda/contacts/contact-keys
  # Variables without a value are passed on if they are set.
  ROTUNDA_SENDS_MAIL:
  ROTUNDA_WEBHOOK_ALLOW:
  ROTUNDA_TLS_CA: *ca
  ROTUNDA_TLS_CERT: *cert
  ROTUNDA_TLS_KEY: *key

x-resize: &resize
  image: ${ROTUNDA_IMAGE:-rotunda:latest}
  healthcheck: { disable: true }
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  environment:
    ROTUNDA_NODES: *nodes
    ROTUNDA_TLS_CA: *ca
    ROTUNDA_TLS_CERT: *cert
    ROTUNDA_TLS_KEY: *key
  volumes: ["client-tls:/etc/rotunda/tls:ro"]

services:
  # Creates the certificates and exits, before the other services start. Existing certificates are kept.
  certs:
    image: ${ROTUNDA_IMAGE:-rotunda:latest}
    command: [/usr/bin/rotunda, certs, init, /certs, --cluster, meridian, --nodes, "5", --routers, "3", --clients, "1", --if-missing]
    healthcheck: { disable: true }
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    # These folders exist in the image and belong to its user (see deploy/docker/build), so new volumes there belong to
    # this user as well.
    volumes:
      - authority:/certs/authority
      - node-1-tls:/certs/node-1
      - node-2-tls:/certs/node-2
      - node-3-tls:/certs/node-3
      - node-4-tls:/certs/node-4
      - node-5-tls:/certs/node-5
      - client-tls:/certs/client-1
      - router-1-tls:/certs/router-1
      - router-2-tls:/certs/router-2
      # A relay uses the same kind of certificate as a router.
      - relay-tls:/certs/router-3

  # Creates the key that encrypts buyers' e-mail addresses and the secrets of webhooks, unless there is one. They are
  # lost together with the volume `contacts`, so keep a copy (docs/encryption.md).
  contacts:
    image: ${ROTUNDA_IMAGE:-rotunda:latest}
    command: [/usr/bin/rotunda, contacts, new-key, *contact-keys, --if-missing]
    healthcheck: { disable: true }
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    volumes: ["contacts:/etc/rotunda/contacts"]

  node-1:
    <<: *node
    environment:
      <<: *node-environment
      ROTUNDA_NODE_ID: "1"
    volumes: ["node-1:/var/lib/rotunda", "node-1-tls:/etc/rotunda/tls:ro"]
  node-2:
    <<: *node
    environment:
      <<: *node-environment
      ROTUNDA_NODE_ID: "2"
    volumes: ["node-2:/var/lib/rotunda", "node-2-tls:/etc/rotunda/tls:ro"]
  node-3:
    <<: *node
    environment:
      <<: *node-environment
      ROTUNDA_NODE_ID: "3"
    volumes: ["node-3:/var/lib/rotunda", "node-3-tls:/etc/rotunda/tls:ro"]
  node-4:
    <<: *added-node
    environment:
      <<: *added-node-environment
      ROTUNDA_NODE_ID: "4"
    volumes: ["node-4:/var/lib/rotunda", "node-4-tls:/etc/rotunda/tls:ro"]
  node-5:
    <<: *added-node
    environment:
      <<: *added-node-environment
      ROTUNDA_NODE_ID: "5"
    volumes: ["node-5:/var/lib/rotunda", "node-5-tls:/etc/rotunda/tls:ro"]

  # Adds nodes 4 and 5, waits until they have their share of the shards, and exits.
  grow:
    <<: *resize
    profiles: [five]
    command: [/usr/bin/rotunda, node, resize, "5", "--addr=https://node-{id}:7001"]
    depends_on: [node-4, node-5]
  # Waits until nodes 4 and 5 have left, and exits. Docker restarts them, and they wait to be added again.
  shrink:
    <<: *resize
    profiles: [shrink]
    command: [/usr/bin/rotunda, node, resize, "3", "--addr=https://node-{id}:7001"]

  router-1:
    <<: *router
    environment: *router-environment
    # Readiness instead of the image's check, because a router is ready only once the cluster is founded.
    healthcheck: { test: [CMD, /usr/bin/rotunda, health], interval: 5s, timeout: 3s, start_period: 2m, retries: 3 }
    volumes: ["router-1-tls:/etc/rotunda/tls:ro", "contacts:/etc/rotunda/contacts:ro"]
    ports: ["127.0.0.1:8080:8080"]
  router-2:
    <<: *router
    environment: *router-environment
    volumes: ["router-2-tls:/etc/rotunda/tls:ro", "contacts:/etc/rotunda/contacts:ro"]
    ports: ["127.0.0.1:8081:8080"]

  relay:
    <<: *router
    command: [/usr/bin/rotunda-relay]
    environment:
      ROTUNDA_NAME: relay
      ROTUNDA_CONFIG: /etc/rotunda/relay/relay.toml
      ROTUNDA_ADMIN: 0.0.0.0:9300
      ROTUNDA_NODE: *nodes
      ROTUNDA_CONTACT_KEYS_FILE: *contact-keys
      ROTUNDA_MAIL_SERVER:
      ROTUNDA_MAIL_PLAIN:
      ROTUNDA_MAIL_FROM:
      ROTUNDA_SHOP_URL:
      ROTUNDA_WEBHOOK_ALLOW:
      ROTUNDA_TLS_CA: *ca
      ROTUNDA_TLS_CERT: *cert
      ROTUNDA_TLS_KEY: *key
    volumes:
      - relay-tls:/etc/rotunda/tls:ro
      - contacts:/etc/rotunda/contacts:ro
      - ${RELAY_SETTINGS:-./relay}:/etc/rotunda/relay:ro

  prometheus:
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v2.55.1}
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/rules:/etc/prometheus/rules:ro
      - prometheus:/prometheus

volumes:
  authority:
  contacts:
  node-1:
  node-2:
  node-3:
  node-4:
  node-5:
  node-1-tls:
  node-2-tls:
  node-3-tls:
  node-4-tls:
  node-5-tls:
  client-tls:
  router-1-tls:
  router-2-tls:
  relay-tls:
  prometheus:
