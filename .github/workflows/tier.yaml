# Runs one command of .ci on a machine of its own, as root.
name: Tier
on:
  workflow_call:
    inputs:
      command: {type: string, required: true}
permissions: {contents: read}
jobs:
  run:
    name: ${{ inputs.command }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v5
        with: {fetch-depth: 0}
      - uses: actions/setup-go@v6
        with: {go-version: "1.26", check-latest: true} # the tools need a newer Go than go.mod
      - uses: mamba-org/setup-micromamba@v2 # for prebuilt Kubernetes, Helm, MinIO and CoreDNS
      # The key for Debian's packages of etcd and Prometheus.
      - run: sudo apt-get update && sudo apt-get install --yes debian-archive-keyring
      # Docker drops all forwarded packets, also those of the test cluster's node.
      - run: sudo iptables --policy FORWARD ACCEPT
      - run: sudo env "PATH=$PATH" ${{ inputs.command }}
