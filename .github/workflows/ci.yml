name: ci

on:
  push:
    branches: ['**']
  # The release workflow calls this one for version tags.
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 24
      # Some tests start their own Docker engine, which needs root.
      - run: sudo --preserve-env=CI env "PATH=$PATH" .ci/run
