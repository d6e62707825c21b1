# Machines for run.sh and ward.sh. Each has a systemd as its process 1, a network namespace, and a root
# directory of its own above this machine's, in which nothing changes. Its user "ada" may use
# sudo. $base is an empty folder, $cgroup an empty control group.
# shellcheck shell=bash disable=SC2154

mount -t tmpfs tmpfs "$base"
mkdir "$base"/{image,work,root,homes}
ip link add br0 type bridge
ip link set br0 up

# Build the image that all machines share, without the host's services or package lists.
mount -t overlay image -o "lowerdir=/,upperdir=$base/image,workdir=$base/work" "$base/root"
chroot "$base/root" bash -euo pipefail <<-'IMAGE'
	shopt -s nullglob
	rm -rf /etc/systemd/system/* /lib/systemd/system/*.{wants,requires} /lib/systemd/system-generators /etc/statnet /var/lib/statnet \
		/etc/apt/sources.list /etc/apt/sources.list.d/* /var/lib/apt/lists/*_* /var/lib/man-db/auto-update
	mkdir /etc/systemd/system/sysinit.target.wants /homes
	ln -s /lib/systemd/system/systemd-journald.service /etc/systemd/system/sysinit.target.wants
	: > /etc/machine-id
	useradd --home-dir /home/ada --no-create-home ada
	echo 'ada ALL=NOPASSWD: ALL' > /etc/sudoers.d/ada
IMAGE
ada=$(chroot "$base/root" id -u ada)
umount "$base/root"

# boot NAME becomes the machine's systemd, which may change neither the kernel's settings nor its clock.
boot() {
	local root=$base/$1/root
	mount -t overlay "$1" -o "lowerdir=$base/image:/,upperdir=$base/$1/upper,workdir=$base/$1/work" "$root"
	cd "$root" || exit
	mount -t proc proc proc
	mount --bind -o ro proc/sys proc/sys
	mount -t sysfs -o ro sysfs sys
	mount -t cgroup2 cgroup2 sys/fs/cgroup
	mount -t tmpfs -o mode=755 tmpfs dev
	cp -a /dev/{null,zero,full,random,urandom,tty} dev
	mkdir -p dev/pts home/ada
	mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
	ln -s pts/ptmx dev/ptmx
	mount --bind "$base/homes/$1" home/ada
	mount --bind "$base/homes" homes
	cp "$base/hosts" etc/hosts
	echo "$1" > etc/hostname
	pivot_root . mnt
	umount --lazy /mnt
	mount --make-rshared /
	exec env -i container=statnet setpriv --bounding-set -sys_time,-sys_module,-sys_boot /lib/systemd/systemd --unit multi-user.target
}

# inside NAME COMMAND… runs a program on a machine, as root.
inside() { nsenter --target "$(cat "$base/$1/pid")" --mount --net --uts --ipc --pid "${@:2}"; }

# on NAME LINES runs LINES on machine NAME as the user ada.
on() {
	[ -n "$2" ] || { echo "on $1: no command; has the manual lost it?" >&2 && exit 1; }
	inside "$1" setpriv --reuid ada --regid ada --init-groups \
		env -i HOME=/home/ada PATH=/usr/local/bin:/usr/bin:/bin bash -c "set -euo pipefail; cd; $2"
}

# booted NAME: its systemd takes orders.
booted() { pgrep --parent "$(cat "$base/$1/parent")" --exact systemd > "$base/$1/pid" && inside "$1" systemctl is-active multi-user.target; }

# machines NAME… starts them, as NAME.home.lan.
machines() {
	local name number=0
	echo "127.0.0.1 localhost" > "$base/hosts"
	for name; do echo "10.78.0.$((++number)) $name.home.lan $name"; done >> "$base/hosts"
	for name; do
		mkdir -p "$base/$name"/{upper,work,root} "$cgroup/$name"
		install -d -o "$ada" "$base/homes/$name"
		(
			echo 0 > "$cgroup/$name/cgroup.procs"
			exec unshare --cgroup --mount --net --uts --ipc --pid --fork bash -euc "$(declare -p base; declare -f boot); boot $name"
		) < /dev/null &
		echo $! > "$base/$name/parent"
	done
	number=0
	for name; do
		await booted "$name"
		ip link add "h$name" master br0 up type veth peer name eth0 netns "$(cat "$base/$name/pid")"
		inside "$name" sh -ec "ip link set eth0 up; ip address add 10.78.0.$((++number))/24 dev eth0"
	done
}
