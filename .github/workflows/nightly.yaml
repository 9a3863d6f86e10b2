# What is too slow for each change: the tests on a real node, and a seventh of .ci/long, so that each part runs once a week.
name: Nightly
on:
  schedule: [{cron: "17 2 * * *"}]
  workflow_dispatch: {}
permissions: {contents: read}
jobs:
  cluster:
    uses: ./.github/workflows/tier.yaml
    with: {command: .ci/cluster}
  tonight:
    runs-on: ubuntu-24.04
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: echo "parts=$(.ci/long --night "$(date -u +%u)")" >> "$GITHUB_OUTPUT"
  long:
    needs: tonight
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.tonight.outputs.parts) }}
    uses: ./.github/workflows/tier.yaml
    with:
      command: .ci/long ${{ matrix.part }}
