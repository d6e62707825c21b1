# What the scripts about a ward share. It starts the machines in $names, and installs $package on them. The ward's computer is $computer.
# shellcheck shell=bash disable=SC2154

computer=home

fail() {
	echo "FAILED: $*"
	for name in "${names[@]}"; do echo "-- $name" && inside "$name" journalctl --lines 20 --output with-unit --unit 'statnet-*'; done
	exit 1
} >&2

# shellcheck source=test/quickstart/machines.sh
. "$(dirname "${BASH_SOURCE[0]}")/machines.sh"
machines "${names[@]}"

# line SECTION N TEXT prints the line with that text in a block of the manual.
line() { block "$1" "$2" | grep -- "$3"; }
says() { grep -- "$1" "$base/said" || fail "want \"$1\" in:"$'\n'"$(cat "$base/said")"; }

iso() { date -u -d "@$1" +%FT%TZ; }
passphrase() { sed -n 's/^passphrase: //p' "$base/said"; }

# plug_in NAME FOLDER PATH mounts a folder that outlasts the machines.
plug_in() { inside "$1" sh -ec "mkdir -p -m 755 /homes/$2 $3; mount --bind /homes/$2 $3"; }

# join_gateway NAME PATIENT… follows the manual, with a token that brings the patients. Their own patches get half an hour of history, which no command gives them.
# With $with_ecg, dr-a may see their ECG.
join_gateway() {
	local token patient patients="${*:2}"
	token=$(on "$computer" "$(line 'Add a gateway' 1 token | sed "s/gw-1/$1/") ${patients:+--patients ${patients// /,}}")
	on "$1" "$(line 'Add a gateway' 1 enroll | sed "s/TOKEN/$token/")" > /dev/null
	on "$computer" "$(line 'Add a gateway' 1 approve | sed "s/gw-1/$1/") ${patients:+--doctor dr-a --officer-key /media/usb/dpo-1.key}" > /dev/null
	[ -z "${with_ecg:-}" ] || on "$computer" "sudo statnet policy grant dr-a --patient ${patients// /,} --stat ecg --officer-key /media/usb/dpo-1.key --yes" > /dev/null
	inside "$1" systemctl stop statnet-gateway
	for patient in "${@:2}"; do on "$1" "sudo statnet patch assign $patient --synthetic" > /dev/null; done
	inside "$1" sed -i 's/live: true/history: 30m, &/' /etc/statnet/node.yaml
	inside "$1" systemctl start statnet-gateway
}

step "the package"
installing=()
for name in "${names[@]}"; do
	install_on "$name" "$package" 'Set up the computer' &
	installing+=($!)
done
for pid in "${installing[@]}"; do wait "$pid"; done
