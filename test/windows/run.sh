#!/usr/bin/env bash
# Runs the Windows build of a doctor's commands under wine: it joins a cluster of Linux processes by
# token, runs a query and checks the receipt. It also takes part in a founding. Everything runs in a
# network namespace that has only loopback; testdata supplies the parts that wine lacks.
set -euo pipefail
trap "exit 130" INT TERM # which process 1 would ignore
cd "$(dirname "$0")/../.."

if [ $$ != 1 ]; then # all that follows ends with process 1 of its namespace
	test/need.sh wine=wine,wine64 x86_64-w64-mingw32-gcc=gcc-mingw-w64-x86-64-win32 ip=iproute2 curl
	base=$(mktemp -d)
	trap 'rm -rf "$base"' EXIT
	export CGO_ENABLED=0
	go build -trimpath -o "$base/statnet" .
	echo '{"Replace": {"delete.go": "test/windows/testdata/delete.go"}}' > "$base/overlay.json"
	GOOS=windows GOARCH=amd64 go build -trimpath -overlay "$base/overlay.json" -ldflags -checklinkname=0 -o "$base/statnet.exe" .
	x86_64-w64-mingw32-gcc -shared -o "$base/bcryptprimitives.dll" test/windows/testdata/prng.c -ladvapi32
	base=$base unshare --map-root-user --net --pid --fork --kill-child --mount-proc test/windows/run.sh
	exit
fi
cd "${base:?}"
linux=$base/statnet windows=$base/statnet.exe
ip link set lo up

step() { echo "== $SECONDS s: $*"; }
fail() { echo "FAILED: $*" && tail -n 5 "$base"/*.log; exit 1; } >&2

# await COMMAND… repeats it until it succeeds.
await() {
	local end=$((SECONDS + 300))
	until "$@" > "$base/said" 2>&1; do
		[ $SECONDS -lt $end ] || fail "five minutes of: $*"$'\n'"$(cat "$base/said")"
		sleep 0.5
	done
}

# prints WANT ARGUMENT…: statnet.exe succeeds and prints that. doctor is the same, or the end.
prints() { wine "$windows" "${@:2}" 2>&1 | cat > "$base/printed" && grep -E -- "$1" "$base/printed"; }
doctor() { prints "$@" || fail "statnet.exe ${*:2}: want '$1'"$'\n'"$(cat "$base/printed")"; }
operator() { "$linux" "$@" --log-level error --config "$base/ward/op-1/node.yaml"; }
all_ok() { operator status > "$base/status" && ! grep 'catching up' "$base/status"; }

step "a cluster with proofs"
"$linux" init ward --gateways 1 --servers 1 --verifiers 1 --patients 3 --history 10m > /dev/null
if [ -e "${STATNET_ZK_CACHE:-}/manifest.json" ]; then cp -r "$STATNET_ZK_CACHE" keys; fi # making them takes a minute
"$linux" ceremony insecure keys && "$linux" ceremony install keys ward
for node in verifier/v1 server/s1 gateway/gw-1 issuer/op-1; do
	"$linux" "${node%/*}" --config "ward/${node#*/}/node.yaml" 2> "${node#*/}.log" &
done

step "wine, not Windows itself: with a random source of ours, and files deleted as on older Windows"
export WINEPREFIX=$base/wine WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe=' # no Mono, no Gecko, no menus
export LC_ALL=C.UTF-8 TMPDIR=$base
unset DISPLAY WAYLAND_DISPLAY
mkdir wine
wineserver --persistent
wine wineboot --init > wine.log 2>&1
mv bcryptprimitives.dll wine/drive_c/windows/system32
mkdir "wine/drive_c/Dr Müller" && cd "wine/drive_c/Dr Müller"
doctor 'windows/amd64' version

step "she joins"
await all_ok
doctor 'roster approve dr-b' enroll "$(operator token create --role querier --id dr-b)"
doctor 'AppData' install dr-b
operator roster approve dr-b --yes
operator policy show | sed 's/dr-a/dr-b/' > "$base/policy.yaml"
operator policy propose --document "$base/policy.yaml" --out "$base/policy.json" > /dev/null
operator policy approve "$base/policy.json" --key "$base/ward/officers/dpo-1.key" --officer dpo-1 --yes > /dev/null

step "she asks"
doctor 'gateway/gw-1 +ok' status
doctor 'verified' query --stat variance --window 24h --receipt receipt.tar --with-key --report answer.html
cat "$base/printed"
id=$(awk '$1 == "query" { print substr($2, 1, 16) }' "$base/printed")
doctor '^OK' ledger verify receipt.tar
grep -q '</html>' answer.html
doctor 'verified' report "$id" --receipt receipt.tar --report answer.csv # over a file that is there
doctor 'dr-b' ledger log --patient p-0001
doctor 'ledger.bin' ledger export ledger.bin
doctor '^OK' ledger verify ledger.bin
doctor 'not checked on Windows' doctor

step "a new laptop"
doctor '^passphrase: ' backup dr-b.age > "$base/passphrase"
rm -r "$WINEPREFIX"/drive_c/users/*/AppData/Roaming/statnet
sed 's/^passphrase: //; s/$/\r/' "$base/passphrase" | doctor 'querier/dr-b is in' restore dr-b.age
doctor 'verified' query --stat mean --window 24h
await prints 'p-0001' status --patches # gateways report once a minute

step "her dashboard"
wine "$windows" dashboard --browser=false 2>&1 | cat > "$base/dashboard.log" &
await grep -Eo 'http://127.0.0.1:[^ ]+' "$base/dashboard.log"
address=$(head -n 1 "$base/said")
curl --noproxy '*' -fsSL -c cookies "$address" > /dev/null
curl --noproxy '*' -fsS -b cookies "$(cut -d / -f 1-3 <<< "$address")/answers" | grep -i 'mean\|average' > /dev/null

step "a researcher takes part in a founding"
cat > study.yaml <<- YAML
	version: 1
	name: study.example
	proofs: manual
	verifiers: [{id: v1, host: 127.0.0.2}]
	servers: [{id: s1, host: 127.0.0.2}]
	operators: [{id: op-a, host: 127.0.0.2}]
	queriers: [{id: res}]
	gateways: [{id: gw-a, host: 127.0.0.2, patients: [a1]}]
YAML
echo yes | "$linux" up -f study.yaml --dir "$base/study" > "$base/founding.log" 2>&1 &
await grep -o 'statnet1-[^ ]*' "$base/founding.log"
echo yes | doctor 'res has joined' enroll "$(cat "$base/said")" -f study.yaml --dir res
sed -n 's/^passphrase: //p' "$base/printed" > "$base/passphrase"
await prints 'verifier/v1 +ok' status --config res/node.yaml

step "her machine's file reaches the coordinator, and restores her"
held=$base/study/cluster/op-a/data/machines/res.age
has_file() { prints . status --config res/node.yaml; cp "$held" .; } # she hands it over beside a command
await has_file
rm -r res "$WINEPREFIX"/drive_c/users/*/AppData/Roaming/statnet
doctor 'querier/res is in' restore res.age < "$base/passphrase"
await prints 'cluster +study.example' status

if find "$WINEPREFIX/drive_c" -name 'statnet-*' -o -name '.statnet-*' -o -name '.tmp-*' | grep .; then fail "temporary files are left"; fi
step "all as on Linux"
