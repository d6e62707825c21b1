# A second doctor's rights, for run.sh: the query is refused, answered after a grant, and refused after a revocation.
# shellcheck shell=bash disable=SC2154

# as_dr_b FLAG… runs the second doctor's query, on dr-a's computer.
as_dr_b() { on dr-a "statnet query --config dr-b/node.yaml --stat mean --cohort all --window 24h --timeout 5m --quiet --output json $*"; }

grant_and_revoke() {
	local token code=0
	step "a second doctor joins"
	token=$(on admin "sudo statnet token create --role querier --id dr-b")
	on dr-a "statnet enroll $token --dir dr-b" > /dev/null
	on admin "sudo statnet roster approve dr-b --yes" > /dev/null
	refused 4 as_dr_b

	step "she is granted a right"
	on admin "$(block 'Grant or revoke a right' 1 | grep 'grant dr-b') --grain 5m --min-cohort 3" # the ward has no whole day yet
	as_dr_b > "$base/result" || code=$?
	succeeded $code "$base/result" || fail "the query of dr-b ends with exit code $code: $(cat "$base/result")"
	check_json "$base/result" "$verified and (.individual_level | not)"
	refused 6 as_dr_b --stat rmssd

	step "the right is revoked"
	on admin "$(block 'Grant or revoke a right' 1 | grep 'revoke dr-b')"
	refused 4 as_dr_b
	cat "$base/said"
}
