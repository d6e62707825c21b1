#!/usr/bin/env bash
# Runs every fuzz target of the packages, each for the given time.
#   fuzz.sh TIME PACKAGE...
set -euo pipefail
time=$1
shift

# fuzz PACKAGE TARGET TIME leaves the fuzzer's output in $out, and reports whether the target has passed.
# When the time is up, Go's fuzzer sometimes reports its own deadline as a failure. A target's failure has a file name in that line.
fuzz() {
	if ! out=$("${GO:-go}" test -run '^$' -fuzz "^$2\$" -fuzztime "$3" -fuzzminimizetime 100x "$1" 2>&1) &&
		! grep -qx '    context deadline exceeded' <<<"$out"; then
		return 1
	fi
}

has_tried_inputs() { grep -q 'execs: ' <<<"$out"; }

failed=0
for package; do
	for target in $(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\)(.*/\1/p' "$package"/*_test.go); do
		# The time includes a run of the whole corpus, which can use all of it.
		if fuzz "$package" "$target" "$time" && { has_tried_inputs || { fuzz "$package" "$target" 1m && has_tried_inputs; }; }; then
			echo "$package $target: $(grep '^fuzz: elapsed' <<<"$out" | tail -n 1)"
		else
			echo "$package $target has failed, or tried no new input: $out"
			failed=1
		fi
	done
done
exit $failed
