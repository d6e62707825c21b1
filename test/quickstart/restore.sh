#!/usr/bin/env bash
# Runs the restores of docs/backup.md on machines with a real systemd (machines.sh). A ward with proofs rehearses its
# restore, loses its computer, gets a new one at another address, and then loses a gateway's card.
# The doctors must get the same results.
#   restore.sh PACKAGE.deb MANUAL.md
# The patients are synthetic. Needs root. It takes half an hour, most of which it waits for epochs to end.
set -euo pipefail
trap "exit 130" INT TERM # which process 1 would ignore
package=$(realpath "$1") manual=$(realpath "$2")

# shellcheck source=test/quickstart/common.sh
. "$(dirname "$0")/common.sh"
names=(home gw-1 gw-2 dr-a dr-b new-home new-card)
# shellcheck source=test/quickstart/ward.sh
. "$(dirname "$0")/ward.sh"

trap 'fail "line $LINENO: $BASH_COMMAND"' ERR
officer='--officer-key /media/usb/dpo-1.key --yes'

# destroy NAME cuts a machine's power for good.
destroy() {
	kill -KILL "$(cat "$base/$1/pid")"
	mapfile -t names < <(printf '%s\n' "${names[@]}" | grep -vx "$1")
}

join_doctor() {
	local token
	token=$(on "$computer" "$(line 'Add a doctor' 1 token | sed "s/dr-a/$1/")")
	on "$1" "$(line 'Add a doctor' 1 enroll | sed "s/TOKEN/$token/")" > /dev/null
	on "$computer" "$(line 'Add a doctor' 1 approve | sed "s/dr-a/$1/")" > /dev/null
}

# committed_until TIME: both gateways have committed that far, and a query may name that time.
committed_until() {
	[ "$(date +%s)" -gt $(($1 + 185)) ] &&
		on "$computer" "sudo statnet status --output json" |
		jq --exit-status --arg time "$(iso "$1")" '[.nodes[] | select(.role == "gateway" and .committed >= $time)] | length == 2'
}

has_deposits() { on "$computer" "sudo statnet status --output json" | jq --exit-status '.backup | .health == "ok" and .gateways_without_deposits == null'; }

# query FILTER FLAGS… prints a part of a verified result of dr-a.
query() {
	on dr-a "statnet query ${*:2} --timeout 5m --output json --quiet" > "$base/result" || [ $? = 3 ]
	jq --exit-status --compact-output "select(.providers.included == 2 and .verification.status == \"verified\") | $1" "$base/result"
}

# results prints what must not change: sums, and trends with their ECG, of the moved, the discharged and other patients.
results() {
	query .sums --stat variance "$window" --patient p-0001,p-0002,p-0003,p-0004,p-0006 &&
		query .value --stat trend --ecg "$window" --patient p-0001,p-0004,p-0006
}

# suppressed prints how many of five patients disclosure control would leave out, lest dr-b isolate the sixth.
suppressed() { { on dr-b "statnet query --stat variance --cohort five $history --dry-run --output json --quiet" || [ $? = 3 ]; } | jq '.left_out.patients // 0'; }

nothing_has_changed() {
	patience=600 pause=20 await results
	cmp "$base/said" "$base/before" || fail "the results have changed: $(head -n 1 "$base/said")"
	on dr-a "statnet ledger verify receipt.tar" > /dev/null
	refused 6 on dr-a "statnet query --stat mean --patient p-0005 $window"
	[ "$(suppressed)" = "$guarded" ] || fail "disclosure control has forgotten the result about six"
	echo "the same verified sums, trends and strips; the receipt verifies; p-0005 stays revoked; $guarded of five patients stay suppressed"
}

step "a ward with a backup"
for name in home new-home; do plug_in "$name" nas /mnt/nas && plug_in "$name" officers /media/usb; done
for name in gw-1 gw-2 new-card; do plug_in "$name" gateways /media/usb; done
sed -n '/^```yaml/,/^```$/{/^```$/q; /^```/!p}' "$manual" | sed 's/192.168.1.10/10.78.0.1/' > "$base/homes/home/ward.yaml"
on home "$(block 'Set up the computer' 2)" > /dev/null
on home "$(block 'Set up the backup' 1)" > "$base/said"
ward_passphrase=$(passphrase)
join_doctor dr-a
join_doctor dr-b
with_ecg=yes join_gateway gw-1 p-0001 p-0002 p-0003
with_ecg=yes join_gateway gw-2 p-0004 p-0005 p-0006
for name in gw-1 gw-2; do on "$name" "$(block 'Back up the gateway' 1 | sed "s/gw-1/$name/")" > "$base/said" && says 'now opens'; done
await has_deposits

step "a move, a discharge and a revoked right"
begin=$((($(date +%s) - 1500) / 300 * 300))
history="--from $(iso $begin) --to $(iso $((begin + 900)))"
on home "sudo statnet policy show" | sed \
	-e '/^cohorts:/a\  - {id: six, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006]}\n  - {id: five, patients: [p-0001, p-0002, p-0003, p-0004, p-0005]}' \
	-e '/^policy:/a\  - {querier: dr-b, statistics: [variance], signals: [rr], cohorts: [six, five], min_cohort: 3, purpose: clinical}' > "$base/homes/home/policy.yaml"
on home "$(block 'Change the policy' 1 | tail -n 2)" > /dev/null
on home "$(block 'Move a patient' 1 | sed 's/p-0006/p-0001/; s/--strap 12//')" > /dev/null
end=$(($(date +%s) / 300 * 300 + 600)) # of her first epoch at gw-2
on gw-2 "sudo statnet patch assign p-0001 --synthetic" > /dev/null
on home "$(block 'Discharge a patient' 1)" > /dev/null
window="--from $(iso $begin) --to $(iso $end)"
patience=900 pause=5 await committed_until $end
on dr-a "statnet query --stat mean --patient p-0005 $window --receipt receipt.tar --with-key" > /dev/null
on home "sudo statnet policy revoke dr-a --patient p-0005 $officer" > /dev/null
[ "$(suppressed)" = 0 ] || fail "a query about five is restricted from the start"
on dr-b "statnet query --stat variance --cohort six $history" > /dev/null
guarded=$(suppressed)
[ "$guarded" -gt 0 ] || fail "a query about five is not restricted after one about six"
results > "$base/before"
grep -q microvolts "$base/before" || fail "the trends have no ECG"
head -n 1 "$base/before"

step "a rehearsal, and a restore beside the running ward"
restore=$(block "Restore the ward's computer" 1)
sed 's/10.78.0.1/10.78.0.6/' "$base/homes/home/ward.yaml" > "$base/homes/new-home/ward.yaml"
inside new-home mount -o remount,bind,ro /mnt/nas
scratch_folders() { { inside "$1" find /var/tmp /tmp -name 'statnet-check-*' || true; } | sort; } # a machine also sees those of its host
for name in home new-home; do
	earlier=$(scratch_folders "$name")
	on "$name" "echo $ward_passphrase | $restore --check" > "$base/said" 2>&1 || fail "$(cat "$base/said")"
	says 'The computer would return until .* the proof keys' && says 'gw-1 would return until' && says 'gw-2 would return until'
	[ -z "$(scratch_folders "$name" | comm -13 <(echo "$earlier") -)" ] || fail "the rehearsal has left its folder on $name"
done
inside new-home mount -o remount,bind,rw /mnt/nas
refused 6 on new-home "echo $ward_passphrase | $restore -f ward.yaml"
says 'the ward still runs'

step "the computer dies, and the backup lacks its last record"
inside home systemctl kill --signal STOP statnet-ward-issuer@op-1
results > /dev/null
destroy home
computer=new-home
on new-home "echo $ward_passphrase | $restore -f ward.yaml" > "$base/restore" 2>&1 &
restoring=$!
await grep 'Waiting for gw-1, gw-2' "$base/restore"
for name in gw-1 gw-2; do on "$name" "$(block "Change the computer's address" 2 | sed 's/192.168.1.57/10.78.0.6/')" > /dev/null; done
for name in dr-a dr-b; do on "$name" "echo 'ward_host: \"10.78.0.6\"' >> .config/statnet/node.yaml"; done
wait $restoring || fail "$(cat "$base/restore")"
cat "$base/restore"
grep -q 'No record is lost' "$base/restore" || fail "the restore has lost something"
on new-home "$(grep -o 'sudo systemctl enable --now statnet-ward-notify.*' "$base/restore")"
await inside new-home systemctl is-active statnet-ward-notify@op-1
nothing_has_changed
on gw-2 "sudo rm /media/usb/gw-2.age; $(block 'Back up the gateway' 1 | sed 's/gw-1/gw-2/')" > "$base/said" # node.yaml has changed
card_passphrase=$(passphrase)
patience=600 pause=5 await committed_until $((end + 300))
await has_deposits

step "a card dies"
destroy gw-2
died=$(date +%s)
on new-card "echo $card_passphrase | $(block 'Restore a gateway' 2 | sed 's/gw-1/gw-2/')"
on new-card "$(block 'Restore a gateway' 3)"
restored=$(date +%s)
nothing_has_changed

step "commitments go on, and results name the lost time"
end=$((restored / 300 * 300 + 600))
patience=900 pause=5 await committed_until $end
query '.partial' --stat variance --from "$(iso $begin)" --to "$(iso $end)" --patient p-0002,p-0004 | tee "$base/said"
jq --exit-status --arg earliest "$(iso $((died - 600)))" '[.. | objects | select(.reason == "data_lost")] | length == 1 and .[0].from >= $earliest' "$base/said" > /dev/null ||
	fail "want one lost part that begins at most ten minutes before the card's death"
on new-home "sudo statnet status" | grep -e '^backup' -e '^All'
step "all as the manual says"
