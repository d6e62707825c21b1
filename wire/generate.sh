#!/bin/sh
# Rewrites wire/pb from statnet.proto. Needs protoc on the PATH; the generator is
# built at the version below, so that the output does not depend on what a
# machine has installed.
set -eu
cd "$(dirname "$0")"
bin=$(mktemp -d)
trap 'rm -rf "$bin"' EXIT
GOFLAGS= GOBIN=$bin go install google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12
PATH=$bin:$PATH protoc --go_out=pb --go_opt=paths=source_relative statnet.proto
