# Every command here is a make target, so a contributor can run the same checks.
name: CI

on:
  push:
  pull_request:
  schedule:
    - cron: "17 1 * * *"

permissions:
  contents: read

# The checkout has a directory of its own. The container's root user then owns it, as git requires, and the
# default STATNET_DATA, ../shared/data, lies inside the workspace.
defaults:
  run:
    working-directory: statnet

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360 # GitHub's limit for a job
    # The tests need Debian and root: they install packages, create namespaces and boot systemd.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          path: statnet
          fetch-depth: 0 # the upgrade tests build released commits
          persist-credentials: false
      - uses: actions/setup-node@6044e13b5dc448c55e2357c09f80417699197238 # v6.2.0
        with:
          node-version: 22 # for the FHIR validator
      - uses: actions/cache@9255dc7a253b0ccc959486e2bca901246202afeb # v5.0.1
        with:
          path: shared/data
          key: ecg-${{ hashFiles('statnet/test/ecgtest/SHA256SUMS') }}
      - run: make data
      - run: make ci
        if: github.event_name != 'schedule'
        timeout-minutes: 90
      - run: make nightly
        if: github.event_name == 'schedule'

  vulncheck:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    container: golang:1.26-bookworm
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          path: statnet
          persist-credentials: false
      - run: make vulncheck
