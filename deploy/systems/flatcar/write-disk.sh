#!/bin/sh
# Runs in the live system: writes Flatcar to one disk.
# shellcheck source=/dev/null
. /etc/pxecluster/install.sh

# Without -f, flatcar-install downloads the running version from Flatcar's servers.
set -- -i /tmp/config.ign
if curl -fsS --retry 3 -o /tmp/image.bin.bz2 "@{url}/flatcar_production_image.bin.bz2"; then
	set -- "$@" -f /tmp/image.bin.bz2
fi
if ! fetch config.ign /tmp/config.ign; then
	report failed "cannot fetch config.ign"
	exit 1
fi
disk=$(one_disk) || exit 1
report installing "erasing $disk"
wipe_disk "$disk" || exit 1
run_installer flatcar-install -d "$disk" "$@" || exit 1
report ok && systemctl --no-block reboot
