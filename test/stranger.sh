#!/usr/bin/env bash
# Runs a command as a newcomer would: as an ordinary user, in a copy of this checkout that has a space in its path and no data
# beside it, with the umask of Ubuntu, and in another time zone and locale.
#   [UMASK=077] stranger.sh COMMAND...
# It needs root on Linux. The user borrows the caller's Go installation and caches, so nothing is downloaded or compiled twice.
set -euo pipefail
cd "$(dirname "$0")/.."
user=nobody mask=${UMASK:-002}
[ "$UID" = 0 ] || { echo "stranger.sh: only root can become the user $user" >&2 && exit 1; }
test/need.sh git locale-gen=locales setpriv=util-linux unshare=util-linux

go mod download
build_cache=$(go env GOCACHE)
mkdir -p "$build_cache"
base=$(mktemp -d)
trap 'chown -R root: "$build_cache"; rm -rf "$base"' EXIT

home="$base/Dr Müller"
mkdir -p "$home/statnet" "$base"/{private,locales,goroot,modules,build}
ln -s private "$base/tmp" # as on macOS
git ls-files -z --cached --others --exclude-standard | tar -c --null --files-from - --ignore-failed-read --mode a+rwX |
	(umask "$mask" && tar -x --no-same-permissions -C "$home/statnet")
localedef --inputfile de_DE --charmap UTF-8 "$base/locales/de_DE.UTF-8"
chown -R "$user": "$base" "$build_cache"

# Go's cache of test results does not notice another user or umask, hence -count=1.
environment=(
	HOME="$home" USER="$user" TMPDIR="$base/tmp" PATH="$base/goroot/bin:/usr/local/bin:/usr/bin:/bin"
	TZ=Pacific/Chatham LANG=de_DE.UTF-8 LOCPATH="$base/locales"
	GOMODCACHE="$base/modules" GOCACHE="$base/build" GOPROXY=off GOFLAGS=-count=1
)

# The caches are usually in root's home directory, which the user may not enter. The mounts end with the command.
mount_and_run() {
	mount --bind "$(go env GOROOT)" "$base/goroot"
	mount --bind "$(go env GOMODCACHE)" "$base/modules"
	mount --bind "$build_cache" "$base/build"
	cd "$home/statnet"
	umask "$mask"
	exec setpriv --reuid "$user" --regid "$(id -g "$user")" --clear-groups env -i "${environment[@]}" "$@"
}
unshare --mount bash -euc "$(declare -p user mask base home build_cache environment; declare -f mount_and_run)"'; mount_and_run "$@"' - "$@"
