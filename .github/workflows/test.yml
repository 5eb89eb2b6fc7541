name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

# The jobs run in containers, because the tests use Debian's packages. They need root for network namespaces and control groups.
# `--init` reaps the processes of the nodes that the tests kill.
jobs:
  all:
    name: all on Node.js ${{ matrix.node }}
    strategy:
      fail-fast: false
      matrix:
        node: [22, 24]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: node:${{ matrix.node }}-bookworm
      options: --privileged --init --shm-size 1g
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: .ci/run

  oldest:
    name: package on Node.js 20.19
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    container:
      image: node:20.19-bookworm
      options: --privileged --init --shm-size 1g
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: npm test -- tools/memberlist-package.spec.mjs e2e/src/package.spec.ts
