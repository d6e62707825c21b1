#!/usr/bin/env bash
# Runs every fuzz target of the packages, each for the given time.
#   fuzz.sh TIME PACKAGE...
set -euo pipefail
time=$1
shift
for package; do
	for target in $(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\)(.*/\1/p' "$package"/*_test.go); do
		# When the time is up, Go's fuzzer sometimes reports its own deadline as a failure. A target's failure has a file name in that line.
		if ! out=$("${GO:-go}" test -run '^$' -fuzz "^$target\$" -fuzztime "$time" -fuzzminimizetime 100x "$package" 2>&1) &&
			! grep -qx '    context deadline exceeded' <<<"$out"; then
			echo "$out"
			exit 1
		fi
		echo "$package $target: $(grep '^fuzz: elapsed' <<<"$out" | tail -n 1)"
	done
done
