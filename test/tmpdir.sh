#!/bin/sh
# Prints the folder for the tests' temporary files. That is /dev/shm if it is suitable, because the tests call fsync often,
# which costs nothing in memory. It needs 8 GB of free space: the tests' binaries and clusters take several, and a
# verifier refuses blobs when less than 2 GiB are left.
is_large_and_executable() {
	findmnt --bytes --noheadings --output AVAIL,OPTIONS /dev/shm 2> /dev/null |
		awk '{ ok = $1 > 8e9 && !/noexec/ } END { exit !ok }' # the last of several mounts is the visible one
}

if [ -w /dev/shm ] && is_large_and_executable; then
	echo /dev/shm
else
	echo "${TMPDIR:-/tmp}"
fi
