#!/usr/bin/env bash
# Checks the FHIR bundle of every statistic with another program's copy of the
# specification. Run by `make fhir`.
set -euo pipefail
cd "$(dirname "$0")/../.."
version=5.2.13 # of @medplum/core, https://github.com/medplum/medplum, Apache 2.0
cache="${XDG_CACHE_HOME:-$HOME/.cache}/statnet/medplum-$version"
if ! node --eval 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)'; then
	echo "This check needs Node.js 26 or later, with npm." >&2
	exit 1
fi
if [ ! -d "$cache/node_modules/@medplum/definitions" ]; then
	npm install --silent --no-audit --no-fund --ignore-scripts --prefix "$cache" "@medplum/core@$version" "@medplum/definitions@$version"
fi
bundles=$(mktemp -d)
trap 'rm -r "$bundles"' EXIT
BUNDLES="$bundles" go test -count=1 ./roles/querier/report
node test/fhir/check.mjs "$cache" "$bundles"/*.json
