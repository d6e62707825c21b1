#!/bin/sh
# Gives the unpacked source of an earlier release the versions of hashicorp/raft and its metrics that this checkout pins.
# The releases name v1.8.0, which has the same elections, replication and messages.
#   pin-raft.sh DIR
set -eu
pinned=$(cd "$(dirname "$0")/.." && go list -m -f '-require={{.Path}}@{{.Version}}' github.com/hashicorp/raft github.com/hashicorp/go-metrics)
cd "$1"
# shellcheck disable=SC2086 # one flag for each module
go mod edit $pinned
go mod tidy
