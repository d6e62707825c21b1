# A server that is lost for good, for run.sh: s4 replaces s3 once the operator, an officer and both other servers approve.
# shellcheck shell=bash disable=SC2154

# replacement TEXT prints the manual's lines with that text.
replacement() { block 'Replace a lost server' 1 | grep -- "$1"; }

# servers_are LIST ends the run unless the roster in force has these servers.
servers_are() {
	local got
	got=$(on admin "sudo statnet roster show --output json" | jq --raw-output '[.members[].path | select(startswith("server/"))[7:]] | sort | join(" ")')
	[ "$got" = "$1" ] || fail "the roster has the servers $got, want $1"
}

# approval_is_not_enough NAME LINE approves on that machine, and requires that s4 stays outside.
approval_is_not_enough() {
	on "$1" "$2" | sed -n '/waits for these approvals/,$p' | grep . || fail "$1 is not told who must still approve"
	servers_are "s1 s2 s3"
	waits s3
}

replace_server() {
	local token approve
	step "a server is destroyed"
	on s3 "sudo systemctl kill --signal KILL statnet-server; sudo systemctl disable --now statnet-server; sudo rm -rf /etc/statnet /var/lib/statnet s3 s3.age"
	token=$(on admin "$(replacement token)")
	on s3 "$(replacement enroll | sed "s/TOKEN/$token/")" | tee "$base/enrolled"
	approve=$(replacement approve | grep -v -- --officer-key | with_fingerprint)

	step "the operator alone cannot replace it"
	approval_is_not_enough admin "$approve"
	step "nor can the operator, an officer and one server"
	approval_is_not_enough admin "$(replacement --officer-key | with_fingerprint)" > /dev/null
	approval_is_not_enough s1 "$approve"

	step "the second server approves"
	on s2 "$approve" | tail -n 1
	servers_are "s1 s2 s4"
	await has_key s3 '[4-9]'
	await takes_part s3
	await all_ok
	grep -o '^server/s4  *ok' "$base/status"
	answer_is_complete
	grep '^gateways\|^verified' "$base/answer"

	step "a receipt from before the replacement and the erasure verifies"
	on dr-a "statnet ledger verify receipt.tar"
}
