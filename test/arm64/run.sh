#!/usr/bin/env bash
# Checks that a recording gives the same results on arm64 as on amd64. It needs an amd64 machine with qemu-aarch64-static.
set -euo pipefail
GO=${GO:-go}
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
failed=0

# A fused multiply-add omits a rounding, which only rare files reveal, so the code may have none. The generator of synthetic
# ECG and the tools that train the rhythm model are exempt.
"$GO" list ./ecg/... | grep -vE '/(synth|refit|evaluate)$' |
	GOARCH=arm64 xargs "$GO" build -gcflags=-S 2> "$work/listing" || { tail "$work/listing" && exit 1; }
grep -qw FMULD "$work/listing" || { echo "The listing has no floating-point instruction of arm64." && exit 1; }
if grep -wE 'FN?M(ADD|SUB)[DS]' "$work/listing"; then
	echo "These lines add a product without rounding it on arm64. Write a + float64(b*c)."
	failed=1
fi

recordings=(commands/ecg/testdata/files/*)
GOARCH=amd64 "$GO" run ./test/arm64 "${recordings[@]}" > "$work/amd64"
GOARCH=arm64 "$GO" run -exec qemu-aarch64-static ./test/arm64 "${recordings[@]}" > "$work/arm64"
beats=$(grep -c '"time_us"' "$work/amd64") || { echo "No recording has given a beat." && exit 1; }
diff -u -F '^===' "$work/amd64" "$work/arm64" || failed=1
echo "Compared ${#recordings[@]} files with $beats beats."
exit $failed
