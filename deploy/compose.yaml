# Three nodes on one machine: a trial of Guardian, and an example for running a node. In production each node needs its
# own machine. See README.md.

x-node: &node
  image: ${GUARDIAN_IMAGE:-guardian:local}
  # Not `always`: a node that was stopped with docker stays stopped.
  restart: unless-stopped
  # Longer than shutdown.lame_duck_ms plus shutdown.drain_ms (15 s in total), so that a node can transfer leadership and
  # save its state.
  stop_grace_period: 45s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  environment:
    # `guardian init` sets the listen port from the API's URL. That URL has the published port, so this overrides it
    # with the port in the container.
    GUARDIAN__HTTP__LISTEN: "0.0.0.0:8080"
    # The port is published only to this machine. Remove this line if you publish it to others, and set up TLS.
    GUARDIAN__HTTP__ALLOW_PLAINTEXT: "true"
    GUARDIAN__PEER__LISTEN: "0.0.0.0:9080"
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "5"}
  # No health check: an orchestrator or load balancer uses GET /readyz.

services:
  node1:
    <<: *node
    # Published only to this machine, because clients use no TLS here. Peers use the Compose network, with TLS.
    ports: ["127.0.0.1:8081:8080"]
    volumes:
      - ${GUARDIAN_CLUSTER:-./cluster}/node1:/etc/guardian:ro
      - data1:/var/lib/guardian
  node2:
    <<: *node
    ports: ["127.0.0.1:8082:8080"]
    volumes:
      - ${GUARDIAN_CLUSTER:-./cluster}/node2:/etc/guardian:ro
      - data2:/var/lib/guardian
  node3:
    <<: *node
    ports: ["127.0.0.1:8083:8080"]
    volumes:
      - ${GUARDIAN_CLUSTER:-./cluster}/node3:/etc/guardian:ro
      - data3:/var/lib/guardian

# The data of the nodes.
volumes:
  data1: {}
  data2: {}
  data3: {}
