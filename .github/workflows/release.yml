# Publishes a version tag, after the tests: see docs/internals/releasing.md.
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

env:
  IMAGE_REGISTRY: ${{ vars.IMAGE_REGISTRY }}

jobs:
  version:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      - run: test "v$(jq --raw-output .version package.json)" = "$GITHUB_REF_NAME"
      # Without it, `docker login` would send the password to Docker Hub.
      - run: test "${IMAGE_REGISTRY:?is not set}"

  test:
    needs: version
    uses: ./.github/workflows/ci.yml

  nightly:
    needs: version
    uses: ./.github/workflows/nightly.yml

  images:
    needs: [test, nightly]
    strategy:
      matrix:
        # For amd64 and for arm64.
        machine: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.machine }}
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 24
      - run: npm ci
      - run: npx nx run-many -t build -p 'images/*'
      - run: docker login --username "$NAME" --password-stdin "${IMAGE_REGISTRY%%/*}" <<<"$PASSWORD"
        env:
          NAME: ${{ secrets.IMAGE_REGISTRY_USER }}
          PASSWORD: ${{ secrets.IMAGE_REGISTRY_PASSWORD }}
      - run: sudo apt-get update && sudo apt-get install --yes skopeo
      - run: .ci/push-images

  publish:
    needs: images
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      # For the packages' provenance, and to publish without a token.
      id-token: write
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 24
      - run: docker login --username "$NAME" --password-stdin "${IMAGE_REGISTRY%%/*}" <<<"$PASSWORD"
        env:
          NAME: ${{ secrets.IMAGE_REGISTRY_USER }}
          PASSWORD: ${{ secrets.IMAGE_REGISTRY_PASSWORD }}
      - run: sudo apt-get update && sudo apt-get install --yes skopeo
      - run: .ci/sign-images
        env:
          IMAGE_SIGNING_KEY: ${{ secrets.IMAGE_SIGNING_KEY }}
          IMAGE_SIGNING_PASSWORD: ${{ secrets.IMAGE_SIGNING_PASSWORD }}
      - run: npm ci
      - run: .ci/publish-packages
