#!/usr/bin/env bash
# Runs the tests of this directory in a QEMU guest with Debian's kernel, systemd and BlueZ.
#   run.sh [TEST FLAG...]
# TAGS=e2e,long adds the long tests. OLD_DEB and NEW_DEB name the packages for the update tests.
# SUITE=trixie boots Debian 13 in place of Debian 12. The guest has no network, needs no KVM, and leaves its
# journal and its btmon captures in dist/bluez/SUITE. Its clock counts instructions, skips idle time and always starts at
# the same date, so neither the load of the host nor the time of day affects a test.
set -euo pipefail
cd "$(dirname "$0")/../.."
PATH=$PATH:/usr/sbin:/sbin
suite=${SUITE:-bookworm}
image=$PWD/.cache/bluez/$suite # delete it to get newer packages
out=$PWD/dist/bluez/$suite
packages=(systemd dbus bluez kmod mount dpkg dash coreutils diffutils findutils grep sed libc-bin)
modules=(crypto lib net/{bluetooth,rfkill,9p} fs/{9p,netfs,fscache} drivers/{virtio,bluetooth/hci_vhci,char/hw_random/virtio})
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

# download fetches the guest's packages from this machine's Debian mirror. It installs nothing.
download() {
	local mirror options
	apt-get indextargets | grep -x 'Label: Debian' >/dev/null || apt-get update -qq
	mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | sed -n 1p)
	mkdir -p "$tmp"/apt/{lists,archives}/partial
	: >"$tmp/apt/status"
	echo "deb [arch=amd64 signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite main" >"$tmp/apt/sources.list"
	options=(-o Dir::State="$tmp/apt" -o Dir::State::status="$tmp/apt/status" -o Dir::Cache="$tmp/apt" -o Dir::Cache::pkgcache=pkgcache.bin
		-o Dir::Etc::SourceList="$tmp/apt/sources.list" -o Dir::Etc::SourceParts=/dev/null -o APT::Architecture=amd64
		-o APT::Sandbox::User="$(id -un)" -o Acquire::Languages=none -o Acquire::GzipIndexes=false -o Acquire::Retries=3)
	apt-get -qq "${options[@]}" update
	apt-get -qq "${options[@]}" install --download-only --no-install-recommends "${packages[@]}" >/dev/null
	cd "$tmp/apt/archives"
	apt-get -qq "${options[@]}" download "$(apt-cache "${options[@]}" depends linux-image-amd64 | awk '/Depends: linux-image/ { print $2 }')"
}

# archive DIRECTORY prints it as an initramfs.
archive() { (cd "$1" && find . | cpio --create --format newc --owner 0:0 --quiet); }

# unpack_kernel FILE prints the ELF file inside a compressed kernel. The guest would need seconds to unpack it.
unpack_kernel() {
	local setup_sectors offset length
	setup_sectors=$(od -An -tu1 -j 497 -N 1 "$1") offset=$(od -An -tu4 -j 584 -N 4 "$1") # Linux/x86 boot protocol 2.08
	length=$(od -An -tu4 -j 588 -N 4 "$1")
	dd if="$1" of="$tmp/payload" iflag=skip_bytes,count_bytes skip=$(((setup_sectors + 1) * 512 + offset)) count=$((length - 4)) status=none # the last 4 are its size
	xz --decompress <"$tmp/payload" 2>/dev/null || zstd --decompress <"$tmp/payload"
}

# build_image unpacks the packages. It leaves out Perl, udev and most kernel modules, which would only slow the boot.
build_image() {
	local root=$tmp/root deb
	(download)
	mkdir -p "$root"/{usr/{bin,sbin,lib,lib64},proc,sys,dev,tmp,root,out,var/tmp} "$image"
	ln -s usr/{bin,sbin,lib,lib64} "$root"
	for deb in "$tmp"/apt/archives/*.deb; do
		case ${deb##*/} in
		*perl* | udev_* | dmsetup_* | passwd_*) ;;
		linux-image-*)
			dpkg-deb --fsys-tarfile "$deb" | tar -x --keep-directory-symlink -C "$tmp" --one-top-level=kernel --exclude={sound,gpu,media,scsi,infiniband,drivers/net}
			(cd "$tmp/kernel" && find . -type f | grep -F "$(printf '/kernel/%s\n' "${modules[@]}")"$'\n/modules.' | xargs cp --parents -t "$root")
			unpack_kernel "$tmp"/kernel/boot/vmlinuz-* >"$image/kernel"
			rm -r "$tmp/kernel"
			;;
		*) dpkg-deb --fsys-tarfile "$deb" | tar -x --keep-directory-symlink -C "$root" --exclude=./usr/share/{doc,man,info,locale} --exclude=gconv ;;
		esac
	done
	depmod --basedir "$root" "$(ls "$root/lib/modules")"
	archive "$root" >"$image/partial"
	mv "$image/partial" "$image/root.cpio"
	rm -r "$root" "$tmp/apt"
}

# add_tests prints a second initramfs with the program, its units, the tests and their flags.
add_tests() {
	local root=$tmp/tests
	mkdir -p "$root"/{rig,etc/systemd/system}
	go build -ldflags '-s -w' -o "$root/rig/statnet" .
	go test -c -tags "${TAGS:-e2e}" -ldflags '-s -w' -o "$root/rig/tests" ./test/bluez
	cp -r deploy/systemd "$root/rig"
	[ -z "${OLD_DEB:-}" ] || { cp "$OLD_DEB" "$root/rig/old.deb" && cp "$NEW_DEB" "$root/rig/new.deb"; }
	printf '%s\n' -test.v "$@" >"$root/rig/flags"
	cp test/bluez/guest/init "$root"
	cp test/bluez/guest/tests.service "$root/etc/systemd/system"
	archive "$root"
}

test/need.sh qemu-system-x86_64=qemu-system-x86 cpio depmod=kmod xz=xz-utils zstd
[ "$image/root.cpio" -nt test/bluez/run.sh ] || build_image
cp "$image/root.cpio" "$tmp/initramfs"
CGO_ENABLED=0 GOOS=linux GOARCH=amd64 add_tests "$@" >>"$tmp/initramfs"
mkdir -p "$out"
rm -f "$out/status"

timeout --foreground 30m qemu-system-x86_64 -accel tcg -icount shift=0,sleep=off -rtc base=2030-01-07T12:03:00,clock=vm -m 1024 \
	-nodefaults -nic none -display none -no-reboot -kernel "$image/kernel" -initrd "$tmp/initramfs" \
	-append 'console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests init_on_alloc=0 audit=0 nowatchdog tsc=reliable statnet.guest' \
	-device virtio-rng-pci -virtfs "local,path=$out,mount_tag=out,security_model=none" \
	-serial "file:$out/console.txt" -serial stdio </dev/null || true
if [ ! -s "$out/status" ]; then
	echo "The tests did not finish. The guest's console ends with:"
	tail -n 40 "$out/console.txt"
	exit 1
fi
[ "$(cat "$out/status")" = 0 ]
