#include "ctl/image/root/root_network.h"

#include "proto/base/array.h"

#define ROOT_SERVER   "usr/lib/pxecluster/root-server"
#define NETWORKD_KEEP "usr/lib/pxecluster/networkd-keep"

/* The arguments are those of profile_root.c. /proc/mounts would not do: dracut detaches the mount.
 */
static const char root_server[] =
	"#!/bin/sh\n"
	"# Prints the NFS server that the root is read from. Fails if there is none.\n"
	"set -f\n"
	"server=\n"
	"read -r arguments < /proc/cmdline\n"
	"for word in $arguments; do\n"
	"\tcase $word in\n"
	"\tnfsroot=*) server=${word#nfsroot=} ;;\n"
	"\troot=live:nfs://*) server=${word#root=live:nfs://} ;;\n"
	"\ttoram | rd.live.ram=1) exit 1 ;;\n"
	"\tesac\n"
	"done\n"
	"[ -n \"$server\" ] && echo \"${server%%[:/]*}\"\n";

/* All interfaces stay up, because the root may be read through a bridge, bond or VLAN. With
 * KillMode=process the DHCP client survives a restart of the unit. */
static const char generator[] =
	"#!/bin/sh\n"
	"# The root is read by NFS until the machine is off, so the network must stay up.\n"
	"/" ROOT_SERVER " > /dev/null || exit 0\n"
	"cd \"$1\" || exit 1\n"
	"drop_in() {\n"
	"\tmkdir -p \"$1.d\"\n"
	"\tfile=$1.d/pxecluster-root.conf\n"
	"\tshift\n"
	"\tprintf '%s\\n' '[Service]' \"$@\" > \"$file\"\n"
	"}\n"
	"drop_in networking.service KillMode=process ExecStop=\n"
	"drop_in ifup@.service KillMode=process ExecStop= \\\n"
	"\t'ExecStop=/bin/sh -c \"test -e /sys/class/net/%I || /sbin/ifdown %I\"'\n"
	"drop_in systemd-networkd.service ExecStartPre=-+/" NETWORKD_KEEP "\n";

/* Not part of the generator: netplan and systemd-network-generator write their files later. */
static const char networkd_keep[] =
	"#!/bin/sh\n"
	"# Makes systemd-networkd keep its addresses, which the NFS root is read through.\n"
	"umask 022\n"
	"for folder in /etc /run /usr/local/lib /usr/lib /lib; do\n"
	"\tfor file in \"$folder\"/systemd/network/*.network; do\n"
	"\t\t[ -f \"$file\" ] || continue\n"
	"\t\tdrop_ins=/run/systemd/network/${file##*/}.d\n"
	"\t\tmkdir -p \"$drop_ins\"\n"
	"\t\tprintf '%s\\n' '[Network]' KeepConfiguration=yes IgnoreCarrierLoss=yes \\\n"
	"\t\t\t> \"$drop_ins/pxecluster-root.conf\"\n"
	"\tdone\n"
	"done\n";

/* dhclient-script sources this. Without these variables it sets no lifetime and flushes nothing;
 * TIMEOUT would flush the interface if the router does not answer a ping. */
static const char dhclient_hook[] =
	"# The address that the NFS root is read through must outlast its lease.\n"
	"if root_server=$(/" ROOT_SERVER ") &&\n"
	"\tip -o route get \"$root_server\" | grep -qF \" dev $interface \"; then\n"
	"\tunset new_dhcp_lease_time\n"
	"\t[ \"$reason\" != TIMEOUT ] || unset new_routers\n"
	"\t[ \"$old_ip_address\" = \"$new_ip_address\" ] || unset old_ip_address\n"
	"fi\n"
	"true\n";

static const struct root_network_file files[] = {
	{ROOT_SERVER, 0755, root_server},
	{NETWORKD_KEEP, 0755, networkd_keep},
	{ROOT_NETWORK_GENERATOR, 0755, generator},
	{"etc/dhcp/dhclient-enter-hooks.d/pxecluster-root", 0644, dhclient_hook},
};

const struct root_network_file *root_network_file(size_t index)
{
	return index < ARRAY_COUNT(files) ? &files[index] : NULL;
}
