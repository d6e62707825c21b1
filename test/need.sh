#!/usr/bin/env bash
# Makes sure that programs are installed. As root on Debian, it installs the missing ones. Elsewhere it names them and fails.
#   need.sh PROGRAM[=PACKAGE[,PACKAGE...]]...
# A program without a package comes from the package of its own name.
set -euo pipefail

programs=() packages=()
for wanted; do
	program=${wanted%%=*}
	if ! command -v "$program" > /dev/null; then
		IFS=, read -ra its_packages <<< "${wanted#*=}"
		programs+=("$program")
		packages+=("${its_packages[@]}")
	fi
done
[ ${#programs[@]} != 0 ] || exit 0

missing() {
	echo "Not installed: ${programs[*]}. $1" >&2
	exit 1
}

if [ "$UID" != 0 ] || ! command -v apt-get > /dev/null; then
	missing "On Debian, run: sudo apt-get install ${packages[*]}"
fi

# Targets may run side by side, and apt-get update does not wait for another one to end.
exec 9< "$0"
flock 9
echo "Installing ${packages[*]}" >&2
export DEBIAN_FRONTEND=noninteractive
apt-get update -qq 9<&- || missing "apt-get update failed."
apt-get -o DPkg::Lock::Timeout=600 install -y -qq --no-install-recommends "${packages[@]}" > /dev/null 9<&- ||
	missing "apt-get could not install ${packages[*]}."
for program in "${programs[@]}"; do
	command -v "$program" > /dev/null || missing "The packages ${packages[*]} put no $program on the PATH."
done
