#!/usr/bin/env bash
# Runs the manual's "Start a ward" on machines with a real systemd (machines.sh): from the package to a
# result from two enrolled gateways, and the same numbers after every process was killed.
#   up.sh [--long] PACKAGE.deb MANUAL.md
# The patients are synthetic. Needs root.
# The short form has no proofs. --long has them, enrols a third gateway after the computer's address has changed,
# and then replaces two servers and three verifiers by other machines.
set -euo pipefail
trap "exit 130" INT TERM # which process 1 would ignore
export long=${long:-}
if [ "$1" = --long ]; then long=yes && shift; fi
package=$(realpath "$1") manual=$(realpath "$2")

# shellcheck source=test/quickstart/common.sh
. "$(dirname "$0")/common.sh"

names=(home gw-1 gw-2 dr-a ${long:+gw-3 s4 s5 v5 v6 v7})
# shellcheck source=test/quickstart/ward.sh
. "$(dirname "$0")/ward.sh"
# shellcheck source=test/quickstart/stream.sh
. "$(dirname "$0")/stream.sh"

running() { inside home systemctl list-units --state running --no-legend 'statnet-ward-*' | wc -l; }

# The second gateway's patients joined the cohort after their history, so the fixed window names its patients.
end=$((($(date +%s) - 200) / 300 * 300))
window="--from $(date -u -d "@$((end - 600))" +%FT%TZ) --to $(date -u -d "@$end" +%FT%TZ) $(echo --patient=p-000{1..4})"
querier=home query=$(block 'Admit the first patient' 2)

# sums STATUS prints the sums of the fixed window, if the result is whole and has that status.
# It is partial until the gateways have proven their history.
sums() {
	on "$querier" "${query/--window 24h/$window} --timeout 5m --output json --quiet" > "$base/result" &&
		jq --exit-status --compact-output --arg status "$1" 'select(.providers.included == 2 and .partial == null and .verification.status == $status) | .sums' "$base/result"
}
same_numbers() {
	pause=20 await sums "$1" # the policy limits repeats
	[ "$(tail -n 1 "$base/said")" = "$first" ] || fail "the sums were $first, and are now $(cat "$base/said")"
}

# lend_straps follows the manual from two numbered straps to a discharge.
lend_straps() {
	step "a resident borrows a strap of each gateway"
	number_patch gw-1 7
	number_patch gw-2 12
	await is_free home 7
	await is_free home 12
	on home "$(block 'Admit a patient' 1)" > "$base/said"
	says 'gw-1 has confirmed the loan: put strap-7 on p-0006'
	on home "$(block 'Move a patient' 1)" > "$base/said"
	says 'gw-2 has confirmed the loan: put strap-12 on p-0006'
	on home "$(block 'Discharge a patient' 1)" > /dev/null
	await is_free home 7
	await is_free home 12
}

kill_everything() {
	local name
	for name in home gw-1 gw-2; do inside "$name" systemctl kill --signal KILL 'statnet-*'; done
	on home "$(line 'Stop and start' 1 stop)"
	[ "$(running)" = 0 ] || fail "services still run"
	on home "$(line 'Stop and start' 1 'statnet up')" > "$base/said"
	says '^ready'
}

# replace N OLD NEW HELPER… runs the manual's Nth replacement. The helpers are machines that must approve, too.
replace() {
	local steps token name
	step "$3 replaces $2"
	steps=$(block 'Grow to separate machines' "$1" | sed -E "s/replaces \w+/replaces OLD/; s/\b(s4|v5)\b/$3/g; s/OLD/$2/")
	token=$(on home "$(grep token <<< "$steps")")
	on "$3" "$(grep enroll <<< "$steps" | sed "s/TOKEN/$token/")" > "$base/enrolled"
	on home "$(grep approve <<< "$steps" | with_fingerprint)" | tail -n 2
	for name in "${@:4}"; do on "$name" "$(with_fingerprint <<< "sudo statnet roster approve $3 --fingerprint FINGERPRINT --yes")" | tail -n 1; done
	on home "$(grep 'statnet up' <<< "$steps")" > "$base/up"
	grep "/$2 has left the roster" "$base/up" || fail "$(cat "$base/up")"
	patience=900 await on home "sudo statnet status"
}

step "up"
sed -n '/^```yaml/,/^```$/{/^```$/q; /^```/!p}' "$manual" | sed 's/192.168.1.10/10.78.0.1/' > "$base/homes/home/ward.yaml"
on home "sudo install -d -m 0755 /media/usb"
on home "$(block 'Set up the computer' 2) $([ -n "$long" ] || echo --proofs=false)" | tee "$base/said"
says 'All servers run on one computer' > /dev/null
[ -z "$(inside home find /var/lib/statnet-ward -name root.key -o -name 'dpo-*')" ] || fail "the root key or an officer's key is still on the computer"
[ "$(inside home ps -C statnet -o uid= | sort -u | grep -cvw 0)" = 8 ] || fail "the nodes do not have a user each"
refused 2 on home "statnet status"
says 'with sudo' > /dev/null

step "two gateways"
join_gateway gw-1 p-0001 p-0002 p-0003
join_gateway gw-2 p-0004
await on home "sudo statnet status"
status=checked
[ -z "$long" ] || status=verified
patience=900 pause=20 await sums $status
first=$(tail -n 1 "$base/said")
on home "$query"

step "the backup"
backup=$(block 'Set up the backup' 1)
inside home mkdir /mnt/nas
refused 2 on home "$backup"
says 'nothing is mounted there' > /dev/null
inside home mount -t tmpfs -o mode=755 nas /mnt/nas
on home "$backup" > "$base/said"
says 'has the whole ledger'
[ "$(inside home systemctl show --value --property ProtectSystem statnet-ward-issuer@op-1)" = full ] || fail "the issuer's sandbox does not follow the mount"

step "everything is killed"
kill_everything
patience=900 same_numbers $status

step "the computer gets another address"
inside home sh -ec "ip address del 10.78.0.1/24 dev eth0; ip address add 10.78.0.57/24 dev eth0"
on home "sed -i 's/10.78.0.1/10.78.0.57/' ward.yaml; $(block "Change the computer's address" 1)" > "$base/said"
says 'ward_host: "10.78.0.57"' > /dev/null
for name in gw-1 gw-2; do on "$name" "$(block "Change the computer's address" 2 | sed 's/192.168.1.57/10.78.0.57/')" > /dev/null; done
[ -z "$long" ] || join_gateway gw-3 p-0005
patience=900 await on home "sudo statnet status"
patience=900 same_numbers $status

step "the doctor's own computer"
token=$(on home "$(line 'Add a doctor' 1 token)")
on dr-a "$(line 'Add a doctor' 1 enroll | sed "s/TOKEN/$token/")" > /dev/null
on home "$(line 'Add a doctor' 1 approve)" > /dev/null
refused 4 on home "$query"
says 'this folder has an earlier key' > /dev/null
if on home "sudo statnet up" | grep 'statnet query'; then fail "up prints a query for the folder that dr-a has left"; fi
querier=dr-a query=$(block 'Admit the first patient' 1)

step "both watches run as services"
on home "$(block 'Silent patches' 1 | head -n 1)" > /dev/null
on home "echo http://127.0.0.1:9/nurses > nurses.url; echo http://127.0.0.1:9/alive > alive.url; $(block 'Send notices to a telephone' 1)" > /dev/null
tries_to_deliver() { inside "$1" journalctl --unit "$2" | grep 'a notice is not delivered.*127.0.0.1:9'; }
patience=120 await tries_to_deliver home statnet-ward-notify@op-1
on home "sudo systemctl disable --now statnet-ward-notify@op-1" > /dev/null
token=$(on home "$(line 'Dangerous findings' 1 token)")
on dr-a "$(line 'Dangerous findings' 1 enroll | sed "s/TOKEN/$token/")" > /dev/null
on home "$(line 'Dangerous findings' 1 'approve\|grant')" > /dev/null
on dr-a "$(line 'Dangerous findings' 1 systemctl)" > /dev/null
patience=120 await inside dr-a grep '"worked":true' /var/lib/statnet/notify.json
on dr-a "echo http://127.0.0.1:9/doctor > doctor.url; echo http://127.0.0.1:9/alive > alive.url; $(block 'Send notices to a telephone' 2)" > /dev/null
patience=120 await tries_to_deliver dr-a statnet-notify
on dr-a "sudo systemctl disable --now statnet-notify" > /dev/null

step "an update restarts the nodes"
pid() { inside home systemctl show --value --property MainPID statnet-ward-server@s1; }
was=$(pid)
on home "sudo dpkg --install statnet_any.deb" > /dev/null
restarted() { [[ $(pid) != @("$was"|0) ]]; }
await restarted

step "the printed remedy starts the issuer"
on home "sudo systemctl stop statnet-ward-issuer@op-1"
refused 7 on home "sudo statnet roster approve gw-9 --yes"
on home "$(says '^next:' | grep -o 'sudo .*')" > /dev/null
all_run() { [ "$(running)" = 8 ]; }
await all_run

step "the services run again after a removal, and a purge leaves no link"
on home "sudo dpkg --remove statnet && sudo dpkg --install statnet_any.deb" > /dev/null
await all_run
on home "sudo dpkg --purge statnet" > /dev/null
[ -z "$(inside home find /etc/systemd/system -name 'statnet-*')" ] || fail "a purge has left units enabled"
on home "sudo dpkg --install statnet_any.deb && sudo statnet up" > /dev/null
if [ -z "$long" ]; then
	same_numbers checked
	lend_straps
	record_from_pipe gw-2 p-0007
	step "all as the manual says"
	exit
fi

step "the doctor's own computer gets verified results"
patience=900 same_numbers verified
all_verified() { on dr-a "$query" > "$base/answer" && grep '^gateways *3 of 3' "$base/answer" && grep '^verified' "$base/answer"; }
patience=900 pause=30 await all_verified
cat "$base/answer"

replace 1 s3 s4
replace 1 s2 s5 s4
replace 2 v4 v5
replace 2 v3 v6
replace 2 v2 v7 v5
[ "$(running)" = 3 ] || fail "the computer runs $(running) services, want v1, s1 and the issuer"
if grep 'run on one computer' "$base/up"; then fail "up still warns of the shared computer"; fi
grep 'proof keys were made on one computer' "$base/up" || fail "up no longer warns of the keys"
same_numbers verified
step "all as the manual says"
