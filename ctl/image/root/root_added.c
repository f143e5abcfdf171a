#include "ctl/image/root/root_added.h"

#include "ctl/image/root/root_client_bytes.h"
#include "proto/base/array.h"
#include "proto/rule/profile/root_args.h"

#define ROOT_SERVER   "usr/lib/pxecluster/root-server"
#define NETWORKD_KEEP "usr/lib/pxecluster/networkd-keep"
#define UNITS         "usr/lib/systemd/system/"
#define WANTED        UNITS "multi-user.target.wants/"
#define KEYS_UNIT     "pxecluster-ssh-keys.service"
#define CLIENT_UNIT   "pxecluster-files.service"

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

/* The unit must not precede ssh.socket: that is an ordering cycle through sockets.target. An early
 * connection waits in the socket until the service has started. */
static const char keys_unit[] = "# For a machine that has not received its host key.\n"
				"[Unit]\n"
				"Description=Host keys of the SSH server\n"
				"ConditionPathExists=!/etc/ssh/ssh_host_ed25519_key\n"
				"Before=ssh.service sshd.service\n"
				"\n"
				"[Service]\n"
				"Type=oneshot\n"
				"RemainAfterExit=yes\n"
				"ExecStart=/usr/bin/ssh-keygen -A\n";

static const char client_unit[] = "[Unit]\n"
				  "Description=This machine's files from pxecluster\n"
				  "ConditionKernelCommandLine=pxe.nodes\n"
				  "After=multi-user.target network.target\n"
				  "\n"
				  "[Service]\n"
				  "ExecStart=/" ROOT_CLIENT " run\n"
				  "ExecReload=/bin/sh -c 'kill -HUP $MAINPID'\n"
				  "ExecStop=-/" ROOT_CLIENT " stop\n"
				  "TimeoutStopSec=10\n"
				  "Restart=always\n"
				  "RestartSec=10\n";

static const struct root_added_file files[] = {
	{ROOT_SERVER, 0755, root_server, ROOT_ADDED_ALWAYS},
	{NETWORKD_KEEP, 0755, networkd_keep, ROOT_ADDED_ALWAYS},
	{ROOT_NETWORK_GENERATOR, 0755, generator, ROOT_ADDED_ALWAYS},
	{"etc/dhcp/dhclient-enter-hooks.d/pxecluster-root", 0644, dhclient_hook, ROOT_ADDED_ALWAYS},
	{UNITS KEYS_UNIT, 0644, keys_unit, ROOT_ADDED_FOR_SSH},
	{WANTED KEYS_UNIT, 0, "../" KEYS_UNIT, ROOT_ADDED_FOR_SSH},
	{ROOT_CLIENT, 0755, (const char *)root_client_bytes, ROOT_ADDED_FOR_CLIENT},
	{UNITS CLIENT_UNIT, 0644, client_unit, ROOT_ADDED_FOR_CLIENT},
	{WANTED CLIENT_UNIT, 0, "../" CLIENT_UNIT, ROOT_ADDED_FOR_CLIENT},
};

const struct root_added_file *root_added_file(size_t index)
{
	return index < ARRAY_COUNT(files) ? &files[index] : NULL;
}
