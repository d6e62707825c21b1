# The users of the ward's computer and the officer's stick, for the tests of the desk. It follows ward.sh.
# shellcheck shell=bash disable=SC2154,SC2034

icon=$(inside home sed -n 's/^Exec=//p' /usr/share/applications/statnet.desktop)

# add_users NAME… creates users who may not use sudo.
add_users() {
	local name
	for name; do inside home sh -ec "useradd --create-home $name; install -d -m 700 -o $name /run/user/$name"; done
}

# as USER LINES runs LINES on the ward's computer, as after a new login of USER.
as() {
	inside home setpriv --reuid "$1" --regid "$1" "${groups_of_login:---init-groups}" \
		env -i "HOME=/home/$1" "XDG_RUNTIME_DIR=/run/user/$1" PATH=/usr/local/bin:/usr/bin:/bin bash -c "set -euo pipefail; cd; $2"
}

# enrol_doctor makes the user "doctor" the querier dr-a.
enrol_doctor() {
	local token
	token=$(on home "$(line 'Add a doctor' 1 token)")
	as doctor "statnet enroll $token && statnet install dr-a" > /dev/null
	on home "$(line 'Add a doctor' 1 approve)" > /dev/null
}

# new_stick formats the stick with ext4. It is a loop device, which the kernel frees when the test ends.
new_stick() {
	truncate --size 16M "$base/stick"
	mkfs.ext4 -q -L OFFICER "$base/stick"
	local device
	device=$(losetup --find --show "$base/stick")
	exec {stick}< "$device"
	losetup --detach "$device" # takes effect when nothing has it open
	cp -a "$device" "/proc/$(cat "$base/home/pid")/root/dev/stick"
}

# insert_stick FOLDER mounts the stick as a desktop does. Only root can enter the folder of a user, who would have an ACL.
insert_stick() {
	mounted=$1
	inside home sh -ec "[ -d ${1%/*} ] || mkdir -m 750 ${1%/*}; mkdir -p $1; mount -o nosuid,nodev /dev/stick $1"
}

remove_stick() { inside home sh -ec "umount $mounted; rmdir $mounted"; }
