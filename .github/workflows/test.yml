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
    timeout-minutes: 90
    container:
      image: node:${{ matrix.node }}-bookworm
      options: --privileged --init --shm-size 1g
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: .ci/run

  # An ordinary user on Ubuntu follows the hint of `das doctor`. The restriction of user namespaces stays on.
  apparmor:
    name: user namespaces on Ubuntu
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - run: sudo apt-get update && sudo apt-get install -y nats-server postgresql bubblewrap
      - run: npm ci && npm run build
      - name: Run the command that das doctor prints
        run: |
          ./das doctor > doctor.txt || true
          grep -o 'sudo /bin/sh .*' doctor.txt > install.sh
          sh install.sh
      - name: Check views, bubblewrap, and that other programs stay restricted
        run: |
          ./das up --nodes 1 --detach
          ./das run --sandbox echo ::: ready
          ./das doctor | tee doctor.txt
          ./das down
          grep -E 'remote execution: (this machine can run|a hostile job)' doctor.txt
          grep 'sandbox: bwrap' doctor.txt
          if unshare --map-root-user --mount true; then exit 1; fi
