# Fails if a library in the package has a known vulnerability. It also runs weekly, because advisories appear without a commit.
name: Audit

on:
  pull_request:
    paths: [package-lock.json]
  schedule:
    - cron: '17 5 * * 1'
  workflow_call:

permissions:
  contents: read

jobs:
  npm:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - run: npm audit --omit=dev --audit-level=moderate
      # The libraries of the web page are among the tools.
      - run: npm audit --audit-level=high
