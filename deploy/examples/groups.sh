#!/bin/sh
# Groups for the subnet `lab` of first-site.sh. Later scopes override earlier ones: cluster, subnet, pool, groups in their order, host.
# `pxectl option list` shows the names of DHCP options. The script can be run again.
set -eu

# Run a command; "already exists" (exit code 7) is ignored, any other error ends the script.
once() {
	code=0
	"$@" || code=$?
	[ "$code" = 0 ] || [ "$code" = 7 ] || exit "$code"
}

# For all machines in all subnets.
pxectl cluster set option.ntp-servers=10.20.0.2

# Match by MAC address and architecture. Every key must match, with any of its values.
once pxectl group add dell --order 10 --match 'mac=d4:be:d9:*' --match 'mac=18:66:da:*' --match arch=uefi-x64 --option mtu=9000

# Phones that find their server by option 150, which is sent even if they do not request it.
once pxectl group add phones --order 20 --match 'vendor-class=Cisco*' --option '!150=ip:10.20.0.11' --lease 1d

# Unknown clients get short leases from a separate pool.
once pxectl group add guests --order 30 --match known=no --lease 10m
once pxectl pool add guests --subnet lab --range 10.20.3.200-10.20.3.254 --exclude 10.20.3.250 --only unknown
pxectl pool set lab --except unknown

# Firmware that receives only broadcast replies.
once pxectl group add deaf --order 40 --match 'vendor-class=PXEClient:Arch:00006*' --quirk broadcast=yes

pxectl group list
