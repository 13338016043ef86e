# Runs the engine tests that .ci/run leaves out.
name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
  # The release workflow calls this one for version tags.
  workflow_call:

permissions:
  contents: read

jobs:
  shards:
    runs-on: ubuntu-24.04
    outputs:
      numbers: ${{ steps.list.outputs.numbers }}
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      - id: list
        run: echo "numbers=$(node tools/workspace/src/list-shards.js)" >> "$GITHUB_OUTPUT"

  test:
    needs: shards
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.shards.outputs.numbers) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          # One test builds an earlier release.
          fetch-depth: 0
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 24
      # Some tests start their own Docker engine, which needs root.
      - run: sudo --preserve-env=CI env "PATH=$PATH" npm test -- --shard=${{ matrix.shard }}
