#!/usr/bin/env bash
# Runs the cases of the alert rules with promtool. If the machine has none, it is unpacked from
# Debian's package into .cache: installing that package would start a Prometheus server.
set -euo pipefail
cd "$(dirname "$0")/../.."
cache=$PWD/.cache/promtool
PATH=$PATH:$cache/usr/bin

# Debian 13 has a package for the tool alone.
download() { apt-get download -qq promtool 2> /dev/null || apt-get download -qq prometheus; }

if ! command -v promtool > /dev/null; then
	mkdir -p "$cache"
	(
		cd "$cache"
		download || { flock ../../test/need.sh apt-get update -qq && download; } # the lock under which need.sh updates
		dpkg-deb --fsys-tarfile ./*.deb | tar -x ./usr/bin/promtool
		rm ./*.deb
	)
fi
promtool test rules test/deploy/testdata/alerts_test.yaml
