# Runs one make target for ci.yml, with the public ECG records and Go's caches.
name: make

on:
  workflow_call:
    inputs:
      target: {type: string, required: true}
      minutes: {type: number, required: true}

permissions:
  contents: read

# The checkout has a directory of its own. The container's root user then owns it, as git requires, and the
# default STATNET_DATA, ../shared/data, lies inside the workspace.
defaults:
  run:
    working-directory: statnet

jobs:
  make:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    # The tests need Debian and root: they install packages, create namespaces and boot systemd.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init
    env:
      GOCACHE: /cache/build
      GOMODCACHE: /cache/modules
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          path: statnet
          fetch-depth: 0 # the upgrade tests build released commits
          persist-credentials: false
      - uses: actions/cache@9255dc7a253b0ccc959486e2bca901246202afeb # v5.0.1
        with:
          path: shared/data
          key: ecg-${{ hashFiles('statnet/test/ecgtest/SHA256SUMS') }}
      # The dependencies take most of the compile time. GitHub limits the size of all caches, so only ci saves them.
      - uses: actions/cache/restore@9255dc7a253b0ccc959486e2bca901246202afeb # v5.0.1
        id: go
        with:
          path: /cache
          key: go-${{ hashFiles('statnet/go.mod', 'statnet/go.sum', 'statnet/Makefile') }}
          restore-keys: go-
      - run: make data
      - run: make ${{ inputs.target }}
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        if: failure() && inputs.target == 'nightly-days'
        with:
          path: statnet/dist/days
      - uses: actions/cache/save@9255dc7a253b0ccc959486e2bca901246202afeb # v5.0.1
        if: inputs.target == 'ci' && steps.go.outputs.cache-hit != 'true'
        with:
          path: /cache
          key: ${{ steps.go.outputs.cache-primary-key }}
