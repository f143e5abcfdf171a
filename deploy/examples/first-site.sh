#!/bin/sh
# Configures a first site. Adjust the values below, and run it on a node once `pxectl status` shows a leader.
# The script can be run again: existing objects are left unchanged.
set -eu

network=10.20.0.0/22
gateway=10.20.0.1
dns=10.20.0.2
service=10.20.0.5,10.20.0.6,10.20.0.7    # unused addresses, one for each node; without them, a boot fails with its node
range=10.20.2.0-10.20.3.199    # for machines without a reservation; keep your servers' addresses out of it
image=${1:?usage: first-site.sh DIRECTORY    (with the files vmlinuz and initrd.img)}

# Run a command; "already exists" (exit code 7) is ignored, any other error ends the script.
once() {
	code=0
	"$@" || code=$?
	[ "$code" = 0 ] || [ "$code" = 7 ] || exit "$code"
}

once pxectl subnet add lab "$network" --gateway "$gateway" --dns "$dns" --lease 1h
once pxectl pool add lab --subnet lab --range "$range"
pxectl status | grep -q '^SERVICE ' || pxectl cluster set service="$service"

# The boot loaders from Debian's package `ipxe`, then the system to boot. A push uploads only new files.
pxectl image add-loaders ipxe
pxectl image push linux "$image"

once pxectl profile add linux --image linux --kernel vmlinuz --initrd initrd.img --args 'console=tty0 console=ttyS0'
pxectl subnet set lab --profile linux          # the default for machines without their own profile

# A host with a reservation, and one that boots from its disk.
once pxectl profile add disk --local
once pxectl host add n01 --mac 52:54:00:aa:00:01 --ip 10.20.0.101
once pxectl host add n02 --mac 52:54:00:aa:00:02 --ip auto --profile disk

# Show what each would get, and from which scope.
pxectl boot explain 52:54:00:aa:00:01 --arch uefi-x64
pxectl boot explain 52:54:00:aa:00:02 --arch bios
pxectl status
