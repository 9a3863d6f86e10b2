# A tag such as v0.1.0 makes a release: programs, images and the chart.
name: Release
on:
  push: {tags: ["v*"]}
permissions: {contents: read}
env:
  REGISTRY: ghcr.io/${{ github.repository_owner }}
jobs:
  notes:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - run: .ci/release-notes "${GITHUB_REF_NAME#v}"

  # Nothing is published before the gate and the cluster tier have passed on the tag.
  tests:
    strategy:
      matrix: {command: [.ci/run, .ci/cluster]}
    uses: ./.github/workflows/tier.yaml
    with:
      command: ${{ matrix.command }}

  # Each architecture is built on its own kind of machine, because emulation takes an hour.
  images:
    needs: [notes, tests]
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    permissions: {contents: read, packages: write}
    steps:
      - uses: actions/checkout@v5
      - run: echo "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
        env: {TOKEN: "${{ secrets.GITHUB_TOKEN }}"}
      - run: |
          push() {
            docker build --file "$1" --target "$2" --build-arg VERSION="$GITHUB_REF_NAME" --tag "$REGISTRY/$2:${GITHUB_REF_NAME#v}-$ARCH" .
            docker push "$REGISTRY/$2:${GITHUB_REF_NAME#v}-$ARCH"
          }
          for target in collector dataset inference review controller api; do push Dockerfile.collector "$target"; done
          for target in selfscale trainer; do push Dockerfile.trainer "$target"; done
        shell: bash
        env: {ARCH: "${{ matrix.arch }}"}

  chart:
    needs: images
    runs-on: ubuntu-24.04
    permissions: {contents: read, packages: write}
    steps:
      - uses: actions/checkout@v5
      - run: |
          echo "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          echo "$TOKEN" | helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
        env: {TOKEN: "${{ secrets.GITHUB_TOKEN }}"}
      - name: One image for both architectures
        run: |
          version=${GITHUB_REF_NAME#v}
          for name in collector dataset inference review controller api selfscale trainer; do
            docker buildx imagetools create --tag "$REGISTRY/$name:$version" "$REGISTRY/$name:$version-amd64" "$REGISTRY/$name:$version-arm64"
          done
      - name: The chart as an OCI artefact
        run: |
          version=${GITHUB_REF_NAME#v}
          helm package charts/self-scaling --version "$version" --app-version "$version"
          helm push "self-scaling-$version.tgz" "oci://$REGISTRY/charts"

  # The GitHub release comes last. It announces the version, so the images and the chart must exist by then.
  programs:
    needs: chart
    runs-on: ubuntu-24.04
    permissions: {contents: write}
    steps:
      - uses: actions/checkout@v5
        with: {fetch-depth: 0}
      - uses: actions/setup-go@v6
        with: {go-version: "1.26", check-latest: true} # the tools need a newer Go than go.mod
      - run: .ci/release-notes "${GITHUB_REF_NAME#v}" > "$RUNNER_TEMP/notes.md"
      - run: make release NOTES="$RUNNER_TEMP/notes.md"
        env:
          GITHUB_TOKEN: ${{ secrets.GITHUB_TOKEN }}
          TAP_TOKEN: ${{ secrets.TAP_TOKEN }} # may write to the Homebrew tap; without it, the cask is only in dist/
