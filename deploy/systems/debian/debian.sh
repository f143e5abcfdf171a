#!/bin/sh
# Runs inside Debian's installer. preseed/run starts it without arguments: it then installs itself
# as hooks of the partitioner and of the last step, and starts a watcher that reports.
# shellcheck disable=SC1091
set -u

home=/lib/pxecluster
log=/var/log/syslog

# hook FILE FUNCTION: the installer runs the scripts in FILE's directory in the order of their names.
hook() {
	mkdir -p "${1%/*}" && printf '#!/bin/sh\nexec sh %s %s\n' "$home/debian.sh" "$2" >"$1" &&
		chmod +x "$1"
}

start() {
	mkdir -p $home && cp "$0" $home/debian.sh &&
		preseed_fetch install.sh $home/install.sh && preseed_fetch keys $home/keys &&
		hook /lib/partman/init.d/31pxecluster hide_other_disks &&
		hook /usr/lib/finish-install.d/94pxecluster complete_target &&
		hook /usr/lib/finish-install.d/96pxecluster report_result || exit 1
	# To read a file of the initrd, the installer mounts the first disk that it can, and leaves it so.
	if grep -qs ' /media ' /proc/mounts; then umount /media; fi
	# A preseed in the initrd is loaded by the start-up scripts, whose end hangs up their terminal.
	trap '' HUP
	# The installer waits until all pipes that it gave to this script are closed.
	sh $home/debian.sh watch </dev/null >/dev/null 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&- &
}

# Report the first failure only: later ones are its consequences.
fail() {
	logger -t pxecluster "$1"
	if mkdir $home/failed 2>/dev/null; then report failed "$1"; fi
}

# Show the text on the console, and never return.
stop() {
	printf 'Template: pxecluster/stop\nType: error\nDescription: Installation stopped\n %s\n' \
		"$1" >$home/templates
	debconf-loadtemplate pxecluster $home/templates
	set +u
	. /usr/share/debconf/confmodule
	while sleep 1; do
		db_input critical pxecluster/stop
		db_go
	done
	exit 1
}

# ---- The watcher

# The installer has no hook for failures, and most of them end in a dialog before anything is
# logged. Its front end reads a pipe while a step runs, and polls the terminal during a dialog.
shows_dialog() {
	for pid in $front_end; do
		read -r waits_in <"/proc/$pid/wchan"
		case $waits_in in
		*poll* | *select*) return 0 ;;
		esac
	done
	return 1
}

# The last complaint that the current step has logged, or else its last line. A step's summary of a
# failure does not replace the message of the program that failed.
last_complaint() {
	awk '/main-menu.*Menu item .* selected/ { complaint = last = ""; next }
		$4 ~ /^(kernel|main-menu)/ { next }
		{ $1 = $2 = $3 = $4 = ""; sub(/^ */, ""); last = $0 }
		complaint != "" && /^error: (exiting on error|Running .* failed)/ { next }
		/(^|[ :])(WARNING|ERROR|[Ee]rrors?|[Ff]ailed|E:)([ :.,]|$)/ { complaint = $0 }
		END { print (complaint != "" ? complaint : last) }' $log
}

watch() {
	# With a preseed in the initrd, this starts before the network and the front end do, and the
	# step network-preseed is skipped.
	until grep -Eqs "Menu item '(network-preseed|choose-mirror)' selected" $log; do sleep 5; done
	front_end=$(pidof debconf) reported='' dialogs=0
	until [ -e $home/failed ] || [ -e $home/complete ]; do
		event=$(grep -E "main-menu.*Menu item '.*' (selected|failed)" $log)
		event=${event##*Menu item \'}
		step=${event%%\'*}
		if shows_dialog; then dialogs=$((dialogs + 1)); else dialogs=0; fi
		if [ "${event##* }" = failed. ]; then
			fail "step $step failed: $(last_complaint)"
		elif [ $dialogs -ge 4 ]; then
			fail "dialog in step $step: $(last_complaint)"
		elif [ "$step" != "$reported" ]; then
			report installing "$step"
			reported=$step
		fi
		sleep 10
	done
}

# ---- The disk

# The partitioner's own removal of RAID and LVM also erases members on other disks. So it finds
# none on this disk, and the two flag files keep it from activating those on the others.
clear_disk() {
	mkdir -p /var/lib/partman && touch /var/lib/partman/md /var/lib/partman/lvm || return 1
	if grep -qs '^md' /proc/mdstat; then mdadm --stop --scan; fi
	wipe_disk "$1" || { mkdir -p $home/failed && return 1; } # it has reported the reason
}

disk() {
	if ! chosen=$(one_disk 2>$home/refusal); then
		mkdir -p $home/failed
		logger -t pxecluster "$(cat $home/refusal)"
		stop "No disk was changed: $(cat $home/refusal)"
	fi
	report installing "erasing $chosen"
	echo "$chosen" >$home/disk
	printf 'd-i %s string %s\n' partman-auto/disk "$chosen" grub-installer/bootdev "$chosen" \
		>$home/disk.cfg
	if ! debconf-set-selections $home/disk.cfg || ! clear_disk "$chosen"; then
		fail "cannot erase $chosen"
		stop "Cannot erase $chosen."
	fi
}

# The partitioner would format the swap partitions of every disk that it knows, and use the first
# EFI system partition that it finds.
hide_other_disks() {
	[ -e $home/disk ] || return 0
	for directory in /var/lib/partman/devices/*; do
		[ "$(cat "$directory/device")" = "$(cat $home/disk)" ] || rm -rf "$directory"
	done
}

# ---- The end

install_keys() (
	grep -q '[^[:space:]]' $home/keys || exit 0
	umask 077
	mkdir -p /target/root/.ssh && cat $home/keys >>/target/root/.ssh/authorized_keys
)

# Runs while the new system is still mounted. The last step ignores errors of its own scripts.
complete_target() {
	broken=$(grep -E 'finish-install.*(user-setup|preseed|initramfs|netcfg-copy-config) returned error' $log)
	if [ -n "$broken" ]; then
		fail "${broken##*/}"
	elif [ ! -s /target/boot/grub/grub.cfg ] && [ ! -s /target/boot/boot.scr ]; then
		fail "no boot loader was installed"
	elif ! install_keys; then
		fail "cannot write root's SSH keys"
	elif ! store_join_token /target; then
		fail "cannot store the join token"
	else
		touch $home/complete
	fi
}

# Runs after the new system is unmounted, and before the installer releases its address.
report_result() {
	sync
	if [ ! -e $home/complete ]; then
		fail "the last step did not complete"
	elif [ ! -e $home/failed ]; then
		report ok
	fi
}

if [ $# -eq 0 ]; then
	start
else
	. $home/install.sh
	"$1"
fi
