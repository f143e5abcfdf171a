#!/bin/sh
# Runs in the live system: writes Fedora CoreOS to one disk, from the image that it booted from.
# shellcheck source=/dev/null
. /etc/pxecluster/install.sh
disk=$(one_disk) || exit 1
report installing "erasing $disk"

# Volumes of an earlier system would keep the disk busy.
vgchange --activate n
mdadm --stop --scan

if fetch config.ign /tmp/config.ign &&
	coreos-installer install --offline --ignition-file /tmp/config.ign "$disk"; then
	report ok && systemctl --no-block reboot
else
	report failed "the installer failed; see journalctl -u write-disk on the machine"
	exit 1
fi
