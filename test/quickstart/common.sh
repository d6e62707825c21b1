# What run.sh, up.sh and restore.sh share. It runs the calling script again as process 1 of new namespaces, with the
# same arguments. The script sets $manual before, and defines the function fail.
# shellcheck shell=bash disable=SC2154

if [ $$ != 1 ]; then # all that follows ends with process 1 of its namespace
	if ! groups=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET) || ! unshare --cgroup --mount --net --pid --fork true; then
		echo "The quickstart needs root, namespaces and control groups v2." >&2
		exit 1
	fi
	"$(dirname "${BASH_SOURCE[0]}")/../need.sh" systemctl=systemd dbus-daemon=dbus sudo ip=iproute2 pgrep=procps jq bluetoothctl=bluez
	# The machines share this computer's files, and must not see a half-installed package. need.sh waits for this lock.
	exec 9< "$(dirname "${BASH_SOURCE[0]}")/../need.sh"
	flock --shared 9
	base=$(mktemp -d) cgroup=$(mktemp -d "$groups$(sed -n 's/^0:://p' /proc/self/cgroup)/statnet-XXXXXX")
	trap 'rmdir "$base"; find "$cgroup" -depth -type d -delete' EXIT
	base=$base cgroup=$cgroup unshare --mount --net --pid --fork --kill-child --mount-proc "$0" "$@"
	exit
fi
[ -n "${cgroup:-}" ]

step() { echo "== $SECONDS s: $*"; }

# await COMMAND… repeats the command until it succeeds. Its output is in $base/said.
await() {
	local end=$((SECONDS + ${patience:-300}))
	until "$@" > "$base/said" 2>&1; do
		[ $SECONDS -lt $end ] || fail "waited in vain for: $*"$'\n'"$(cat "$base/said")"
		sleep "${pause:-0.5}"
	done
}

# refused CODE COMMAND… expects that exit code. The command's output is in $base/said.
refused() {
	local code=0
	"${@:2}" > "$base/said" 2>&1 || code=$?
	[ "$code" = "$1" ] || fail "exit code $code, want $1: ${*:2}"$'\n'"$(cat "$base/said")"
}

# block SECTION N prints the Nth block of commands under a heading of the guides, without comments.
block() {
	awk -v section="$1" -v want="$2" '
		sub(/^#+ /, "") { wanted = $0 == section }
		wanted && /^    / { n += !inside; inside = 1; if (n == want) { found = 1; sub(/ +#.*/, ""); print substr($0, 5) } next }
		{ inside = 0 }
		END { exit !found }' "$manual" "${manual%/*}"/{install,backup,cluster,upgrading,notices,reference/policy,reference/patches}.md
}

# with_fingerprint copies lines of the manual, with the fingerprint that enroll has printed into $base/enrolled.
with_fingerprint() { sed "s/FINGERPRINT/$(grep -om1 -- '--fingerprint [^ ]*' "$base/enrolled" | cut -d' ' -f2)/"; }

# number_patch GATEWAY NUMBER numbers a strap as the manual does. It is synthetic, because these machines have no Bluetooth adapter.
number_patch() { on "$1" "$(block 'Number the patches' 1 | grep assign | sed -E "s/strap-7 .*/strap-$2 --synthetic/")"; }

# is_free COMPUTER NUMBER reports whether a gateway reports that strap, and records nobody with it.
is_free() { on "$1" "sudo statnet status --patches --output json" | jq --exit-status "any(.patches[]; .strap == $2 and .patient == \"strap-$2\")"; }

# install_on NAME PACKAGE SECTION installs it as that section says.
install_on() {
	cp "$2" "$base/homes/$1/statnet_any.deb"
	on "$1" "$(block "$3" 1)" > "$base/$1/apt" 2>&1 || fail "$(cat "$base/$1/apt")"
}
