# The manual's steps for a stream, for up.sh, whose functions this file uses.
# shellcheck shell=bash disable=SC2154

# record_from_pipe GATEWAY PATIENT admits a patient whose intervals come through a pipe.
record_from_pipe() {
	local page=${manual%/*}/reference/patches.md entry pipe=/var/spool/statnet/$2
	step "an installed gateway records from a pipe"
	entry=$(grep -o '{id.*kind: stream.*' "$page" | sed "s/p-0001/$2/g; s/content: ecg, rate_hz: 250/content: rr/")
	on "$1" "$(block Streams 2 | sed "s/p-0001/$2/")"
	on home "$(block 'Admit a patient' 1 | sed -E "s/p-0006/$2/; s/gw-1/$1/; s/--strap [0-9]+//")" > /dev/null
	inside "$1" sed -i "/^patches:/a\\  - $entry" /etc/statnet/node.yaml
	on "$1" "$(block Streams 3)" > "$base/said" || fail "$(cat "$base/said")"
	says 'OK .*stream of bed-1'
	on "$1" "timeout 60 bash -c 'exec > $pipe; echo \$EPOCHREALTIME 801 802 803 804 805 806'"
	has_intervals() { on "$1" "sudo rm -rf $2; sudo statnet patient export $2; sudo sh -c 'cat $2/heartbeats/*.csv' | grep ',806,'"; }
	patience=90 await has_intervals "$@"

	step "doctor names the streams that the service cannot read"
	on "$1" "chmod 600 $pipe"
	refused 7 on "$1" "sudo statnet doctor"
	on "$1" "$(says '^next: .*chgrp' | sed 's/^next: *//; s/; or, .*//')"
	on "$1" "sudo statnet doctor" > "$base/said" || fail "$(cat "$base/said")"
	inside "$1" sed -i "s|$pipe|/home/ada/pipe|" /etc/statnet/node.yaml
	refused 7 on "$1" "mkfifo -m 644 pipe; sudo statnet doctor"
	says 'sandbox hides'
}
