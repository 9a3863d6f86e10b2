# What is too slow for each change: the tests on a real node, and the quicker parts of .ci/long.
name: Nightly
on:
  schedule: [{cron: "17 2 * * *"}]
  workflow_dispatch: {}
permissions: {contents: read}
jobs:
  tier:
    strategy:
      fail-fast: false
      matrix:
        command:
          - .ci/cluster
          - .ci/long test-race fuzz test-oracle test-prometheus test-release
    name: ${{ matrix.command }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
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
      - run: sudo env "PATH=$PATH" ${{ matrix.command }}
