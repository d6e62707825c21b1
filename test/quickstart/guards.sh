# The guards of a node under the shipped units, for run.sh, whose functions this file uses.
# shellcheck shell=bash

# probes_work NAME…: the sandbox of the unit forbids nothing that the node asks its machine.
probes_work() {
	local name
	for name; do
		if inside "$name" journalctl --quiet --unit 'statnet-*' --grep 'a check of this machine does not work|capabilities are kept'; then
			fail "the unit disables a guard of $name"
		fi
	done
}

# copy_is_noticed GATEWAY SERVER SPARE: the machine SPARE, which runs no node, starts with the
# identity of GATEWAY in the same directories, and is turned away. SERVER is the gateway's.
copy_is_noticed() {
	local gateway=$1 server=$2 spare=$3
	inside "$gateway" tar -C / -c etc/statnet | inside "$spare" tar -C / -x
	inside "$spare" systemctl start statnet-gateway
	await inside "$spare" journalctl --unit statnet-gateway --grep "another machine.*runs as gateway/$gateway"
	await on admin "(sudo statnet status || true) | grep 'gateway/$gateway  *a second machine'"
	inside "$spare" systemctl stop statnet-gateway
	inside "$spare" rm -r /etc/statnet /var/lib/statnet
	inside "$server" systemctl restart statnet-server # which would report the copy for five minutes
}
