# Runs the tests that take too long for each commit. A release waits for them. They also run every night, so that a defect is found on the
# day after its commit, and not on the day of a release.
name: Release tier

on:
  schedule:
    - cron: '43 2 * * *'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  release-tier:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: node:26-bookworm
      options: --privileged --init --shm-size 1g
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # Tests build the earlier releases from the history.
          fetch-depth: 0
      - uses: ./.github/actions/prepare
      - run: npm test -- --release
