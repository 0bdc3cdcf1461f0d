# PostgreSQL for users and Prometheus for metrics, in addition to the nodes of ../compose.yaml. See README.md.
#
#   docker compose --file deploy/compose.yaml --file deploy/compose/services.yaml up --detach

x-users: &users
  environment:
    # The Compose network is private to this machine, so the connection needs no TLS.
    GUARDIAN__IDENTITY__DATABASE: "postgres://guardian@postgres/guardian?sslmode=disable"
    GUARDIAN__IDENTITY__REGISTRATION: invitation
    PGPASSWORD: ${POSTGRES_PASSWORD:?set a password for the database}

services:
  node1: *users
  node2: *users
  node3: *users
  postgres:
    image: ${POSTGRES_IMAGE:-postgres:17}
    restart: unless-stopped
    environment:
      POSTGRES_USER: guardian
      POSTGRES_DB: guardian
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?set a password for the database}
    volumes: ["postgres:/var/lib/postgresql/data"]
  prometheus:
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v3.5.0}
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      # Relative to the first Compose file, ../compose.yaml.
      - ./compose/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./prometheus/rules.yaml:/etc/prometheus/rules.yaml:ro
      - prometheus:/prometheus

volumes:
  postgres: {}
  prometheus: {}
