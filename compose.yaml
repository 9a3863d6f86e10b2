# One process that looks after the cluster of your kubeconfig, and a store that speaks S3:
#
#   docker compose up --build
#
# and open http://127.0.0.1:8080/. The cluster needs the CRDs first: docs/reference/special-setups.md has the command,
# under "Outside the cluster". Without a cluster, on a simulated one:
#
#   docker compose --profile demo up --build demo
#
# KUBECONFIG must be one file with a token or a certificate in it: the image has no login helper. Its
# server must not be 127.0.0.1, which is the container. If only you may read the file, set
# SELFSCALE_USER="$(id -u)". `selfscale serve --data DIR` has none of these limits.
#
# Whoever reaches the port may do everything: it is published on this machine alone.
name: self-scaling

x-selfscale: &selfscale
  build:
    context: .
    dockerfile: Dockerfile.trainer
    target: selfscale
  image: self-scaling/selfscale
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  selfscale:
    <<: *selfscale
    command:
      - serve
      - --data=s3://self-scaling?endpoint=store:9000&insecure=true
      - --kubeconfig=/etc/kubeconfig
      - --listen=0.0.0.0:8080
      - --auth=none
      - --allowed-hosts=localhost,127.0.0.1 # or a web site could point its own name at this port
    user: "${SELFSCALE_USER:-65532:65532}" # must be able to read the kubeconfig
    environment:
      AWS_ACCESS_KEY_ID: self-scaling
      AWS_SECRET_ACCESS_KEY: "${SELFSCALE_STORE_PASSWORD:-self-scaling}"
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["${KUBECONFIG:-~/.kube/config}:/etc/kubeconfig:ro"]
    restart: unless-stopped
    depends_on:
      store: {condition: service_healthy}

  # Versity S3 Gateway keeps objects as files. A folder of /data is a bucket.
  store:
    image: versity/versitygw:v1.8.0@sha256:30292fc2eeacc67a36993b01f7a7a5e3361a19cced0e80c1d71cfa2a4b0a2499
    entrypoint: [/bin/sh, -ec]
    command:
      - |
        mkdir -p /data/self-scaling
        exec versitygw --quiet --port :9000 --health /health --iam-dir /tmp posix /data
    environment:
      ROOT_ACCESS_KEY_ID: self-scaling
      ROOT_SECRET_ACCESS_KEY: "${SELFSCALE_STORE_PASSWORD:-self-scaling}"
    volumes: ["objects:/data"]
    restart: unless-stopped
    healthcheck:
      test: [CMD, wget, -q, -O, "-", "http://127.0.0.1:9000/health"]
      interval: 2s
      timeout: 5s
      retries: 30

  demo:
    <<: *selfscale
    profiles: [demo]
    command: [serve, --demo, "--listen=0.0.0.0:8080", "--allowed-hosts=localhost,127.0.0.1"]
    ports: ["127.0.0.1:8080:8080"]

volumes:
  objects: {}
