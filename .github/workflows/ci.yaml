# What must hold for each change. nightly.yaml runs the slower tiers.
name: CI
on:
  push: {branches: [main]}
  pull_request: {}
permissions: {contents: read}
jobs:
  verify:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: {go-version: "1.26", check-latest: true} # the tools need a newer Go than go.mod
      - uses: mamba-org/setup-micromamba@v2 # for prebuilt Kubernetes, Helm and MinIO
      # The key for Debian's package of etcd.
      - run: sudo apt-get update && sudo apt-get install --yes debian-archive-keyring
      - run: .ci/run
  demonstration:
    strategy:
      matrix: {os: [macos-15, windows-2025]}
    runs-on: ${{ matrix.os }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: {go-version-file: go.mod}
      - run: go run ./cmd/selfscale/demo
  release-files:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with: {fetch-depth: 0}
      - uses: actions/setup-go@v6
        with: {go-version: "1.26", check-latest: true} # the tools need a newer Go than go.mod
      - run: make snapshot
      - name: The program of an archive works in another folder
        run: tar -xzf dist/selfscale_*_linux_amd64.tar.gz -C "$RUNNER_TEMP" && cd "$RUNNER_TEMP" && ./selfscale demo
