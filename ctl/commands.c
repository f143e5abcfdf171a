/* The table of commands: what exists, how it is called, how it is explained. */
#include "ctl/cli/cmd.h"
#include "ctl/image/image_list.h"
#include "ctl/image/profile_root.h"
#include "ctl/object/objects.h"
#include "proto/base/array.h"

#define OPTIONS(array) array, ARRAY_COUNT(array), 0, NULL
#define FIELDS(of)     NULL, 0, (of), NULL
#define NO_OPTIONS     NULL, 0, 0, NULL

const struct command_option command_globals[] = {
	{"output", "FORMAT", false, "table, wide, json (stable field names) or name"},
	{"node", "NAME", false, "ask only this node"},
	{"dir", "DIR", false, "the node's configuration (default /etc/pxecluster, or $PXECTL_DIR)"},
	{"socket", "PATH", false, "the node's unix socket (default: as its node.yaml says)"},
	{"context", "NAME", false,
		"the cluster to ask, by its context (default: $PXECTL_CONTEXT, else the node on "
		"this machine, else the context in use)"},
	{"endpoint", "IP[:PORT]", true, "ask this address, with the keys of the context or node"},
	{"key", "FILE", false, "your key file, with --endpoint"},
	{"server-key", "KEY", false,
		"the cluster's API key (40 characters or a file), with --endpoint or after the "
		"key was changed"},
	{"timeout", "TIME", false, "give up after this time (default 10s)"},
	{"quiet", NULL, false, "print results only"},
	{"yes", NULL, false, "do not ask for confirmation"},
	{"no-header", NULL, false, "tables without a header line"},
	{"color", "WHEN", false, "auto, always or never (NO_COLOR is honoured)"},
	{"help", NULL, false, "show help for the command"},
};
const size_t command_global_count = ARRAY_COUNT(command_globals);

static const struct command_option init_options[] = {
	{"name", "NAME", false, "name of the cluster (required)"},
	{"interface", "IF", false,
		"network interface on the segment where machines boot (required)"},
	{"server-id", "IP", false,
		"DHCP server identifier of the cluster (default: this node's address)"},
	{"service", "IP[,IP...]", false,
		"unused addresses that the nodes share, for machines to load from; the first "
		"is also the DHCP server identifier"},
	{"address", "IP", false, "address of this node, if the interface has several"},
	{"node-name", "NAME", false, "name of this node (default pxe1)"},
	{"name-node", "NAME", false, "same as --node-name"},
	{"data", "DIR", false, "directory for the state (default /var/lib/pxecluster)"},
	{"http-port", "PORT", false, "HTTP port (default 80)"},
	{"tftp-port", "PORT", false, "TFTP port (default 69)"},
	{"dhcp", "on|proxy|off", false,
		"how the cluster answers DHCP (default: on, or off if another DHCP server "
		"answers)"},
	{"no-start", NULL, false, "write the files, but do not start pxed"},
};

static const struct command_option join_options[] = {
	{"name", "NAME", false, "name of this node (default: the token's, else the next pxeN)"},
	{"node-name", "NAME", false, "same as --name"},
	{"interface", "IF", false,
		"network interface on the segment where machines boot (default: the one "
		"towards the cluster)"},
	{"other-segment", NULL, false,
		"join although the other nodes are on another segment; only for clusters behind "
		"DHCP relays, without service addresses"},
	{"address", "IP", false, "address of this node, if the interface has several"},
	{"data", "DIR", false, "directory for the state (default /var/lib/pxecluster)"},
	{"http-port", "PORT", false, "HTTP port (default 80)"},
	{"tftp-port", "PORT", false, "TFTP port (default 69)"},
	{"no-start", NULL, false, "write the files, but do not start pxed"},
};

static const struct command_option health_options[] = {
	{"wait", NULL, false,
		"wait until all nodes are ready, for at most --timeout (here 10m by default)"},
};

static const struct command_option rotate_options[] = {
	{"keep-old", "TIME", false, "how long nodes still answer to the old key (default 7d)"},
	{"end-old", NULL, false, "end the old keys now instead"},
};

static const struct command_option token_options[] = {
	{"for", "NAME", false, "only a node with this name may use it"},
	{"name", "NAME", false, "same as --for"},
	{"witness", NULL, false, "for a witness, which votes but serves nothing"},
	{"valid", "TIME", false, "how long the token is valid (default 1h)"},
};

static const struct command_option node_remove_options[] = {
	{"force", NULL, false,
		"the node is gone for good: do not wait for it to hand back its addresses"},
};

static const struct command_option node_set_options[] = {
	{"address", "IP[:PORT]", false, "its new address"},
};

static const struct command_option node_drain_options[] = {
	{"force", NULL, false,
		"even if no other node can take over: it then serves until it stops"},
	{"no-wait", NULL, false, "return at once, do not wait until it is drained"},
};

#define PASSPHRASE_FILE                                                                            \
	{                                                                                          \
		"passphrase-file", "FILE", false,                                                  \
			"file whose first line is the passphrase of an encrypted backup "          \
			"(default: $PXECTL_PASSPHRASE, else it is asked for)"                      \
	}
static const struct command_option backup_options[] = {
	{"images", NULL, false, "include the files of images; needs a directory"},
	{"keep", "N", false,
		"then delete all but the newest N backups of this cluster in that directory"},
	{"encrypt", NULL, false, "encrypt the backup with a passphrase"},
	PASSPHRASE_FILE,
};
static const struct command_option backup_list_options[] = {
	{"passphrase-file", "FILE", false,
		"file whose first line is the passphrase: shows what is in encrypted backups, too "
		"(default: $PXECTL_PASSPHRASE)"},
};
static const struct command_option inspect_options[] = {PASSPHRASE_FILE};

static const struct command_option restore_options[] = {
	{"interface", "IF", false,
		"network interface on the segment where machines boot (required)"},
	{"address", "IP", false, "address of this node, if the interface has several"},
	{"node-name", "NAME", false, "name of this node (default pxe1)"},
	{"data", "DIR", false, "directory for the state (default /var/lib/pxecluster)"},
	{"http-port", "PORT", false, "HTTP port (default 80)"},
	{"tftp-port", "PORT", false, "TFTP port (default 69)"},
	{"silent", NULL, false,
		"a trial while the old cluster may still run: no DHCP and no service "
		"addresses until you turn them on"},
	{"partial", NULL, false, "go on if files of images are missing or damaged"},
	PASSPHRASE_FILE,
	{"no-start", NULL, false, "restore, but do not start pxed"},
};

#define SITE_FILE                                                                                  \
	{                                                                                          \
		"file", "FILE", false,                                                             \
			"the site file or CSV table (or -f FILE); - is standard input"             \
	}
#define SITE_PRUNE                                                                                 \
	{                                                                                          \
		"prune", NULL, false, "also remove what this file created and no longer names"     \
	}
#define SITE_MERGE                                                                                 \
	{                                                                                          \
		"merge", NULL, false, "hosts of a CSV table keep the settings that have no column" \
	}
static const struct command_option site_options[] = {SITE_FILE};
static const struct command_option diff_options[] = {SITE_FILE, SITE_PRUNE, SITE_MERGE};
static const struct command_option apply_options[] = {
	SITE_FILE,
	SITE_PRUNE,
	SITE_MERGE,
	{"dry-run", NULL, false, "show what would change, change nothing"},
	{"if-revision", "N", false,
		"only if the cluster is still at revision N, which diff prints"},
};

/* What is no field of a profile. */
static const struct command_option profile_options[] = {
	{"root", "IMAGE", false,
		"a diskless machine's root file system, an image pushed with --root; kernel, "
		"initrd and arguments come from it, --args adds more"},
	{"in-memory", NULL, false,
		"with --root: copy all of it into memory at each start; the machine then runs "
		"without the nodes"},
	{"by", "nfs|http", false,
		"with --root: nfs (default) reads what is needed, http fetches all of it "
		"into memory"},
	{"local", NULL, false, "boot from the local disk"},
	{"menu", "none", false, "remove the menu"},
};
static const struct command_profile profile_of_images = {profile_root_edit, image_list_try};
#define PROFILE_OPTIONS                                                                            \
	profile_options, ARRAY_COUNT(profile_options), OF_PROFILE | OF_MENU, &profile_of_images

static const struct command_option profile_show_options[] = {
	{"template", "NAME", false, "print this template as it is stored"},
};

static const struct command_option push_options[] = {
	{"only", "PATTERN", true, "only files that match, such as \"*.efi\""},
	{"as-file", NULL, false, "keep an ISO image or archive as one file, do not unpack it"},
	{"keep-iso", NULL, false, "also store the whole ISO, as image.iso beside its files"},
	{"root", NULL, false, "a root file system for diskless machines, packed into one file"},
	{"kernel", "PATH", false, "with --root: use this kernel of the tree, not the newest"},
	{"initrd", "PATH", false, "with --root: use this initial RAM disk of the tree"},
};

static const struct command_option add_os_options[] = {
	{"image", "NAME", false,
		"image that holds the installer (default: the one named like the profile or "
		"the system)"},
	{"ask", NULL, false, "no answer file: the installer asks its questions"},
	{"answers", "FILE", false,
		"your own answer file (preseed, kickstart, autoinstall) instead of the recipe's"},
	{"preseed", "FILE", false, "the same as --answers"},
	{"args", "TEXT", false, "more kernel arguments"},
	{"var", "NAME=VALUE", true, "variable for the answer file; --list shows them"},
	{"chain", "ipxe|grub|shim|pxelinux", false,
		"what starts the kernel; shim is the medium's own, if the recipe names it"},
	{"replace", NULL, false,
		"replace the profile if it exists, keeping its image, chain and variables"},
	{"recipe", "DIR", false, "use the recipe in this folder, or prefer the recipes below it"},
	{"list", NULL, false, "list the recipes, or those for OS, with their variables"},
};

static const struct command_option gc_options[] = {
	{"dry-run", NULL, false, "show what would be removed, remove nothing"},
};

static const struct command_option image_add_options[] = {
	{"sha256", "HEX", true, "SHA-256 that the file must have; one for each URL, in order"},
	{"only", "PATTERN", true, "only files that match, such as \"*.efi\""},
	{"as-file", NULL, false, "keep an ISO image or archive as one file, do not unpack it"},
	{"keep-iso", NULL, false, "also store the whole ISO, as image.iso beside its files"},
};

static const struct command_option import_options[] = {
	{"compare", NULL, false,
		"show instead what the cluster would tell machines differently; for one machine "
		"in full, add its MAC, client identifier or name after the files"},
	{"tftp-server", "ADDRESS", false,
		"the next-server whose files the cluster takes over, or none; other next-servers "
		"are kept (default: the old server, if its address is known, else a guess)"},
};

static const struct command_option explain_options[] = {
	{"arch", "ARCH", false,
		"architecture, by name as above or by number (default: what it last sent, "
		"else uefi-x64)"},
	{"class", "TEXT", false, "as if it sent this vendor class (default: what it last sent)"},
	{"user-class", "TEXT", false, "as if it sent this user class"},
	{"render", "NAME", false,
		"print only this file, as the machine would get it: a template of its "
		"profile, boot.ipxe, grub.cfg, pxelinux.cfg or extlinux.conf"},
	{"uuid", "UUID", false, "the machine's UUID"},
	{"script", NULL, false, "show the iPXE script, too"},
};

static const struct command_option machine_list_options[] = {
	{"unknown", NULL, false, "only those that are not declared as hosts"},
};

#define BATCH_OPTION                                                                               \
	{                                                                                          \
		"batch", "N", false,                                                               \
			"start at most N machines at a time (default 10): the next one when one "  \
			"is heard from, or after 5 minutes"                                        \
	}
#define BOOT_MODE_OPTION                                                                            \
	{                                                                                           \
		"boot-mode", "MODE", false,                                                         \
			"uefi or bios, for this network boot (default: Redfish keeps its setting; " \
			"IPMI uses that of the last boot, or uefi)"                                 \
	}
static const struct command_option power_start_options[] = {
	{"pxe", NULL, false, "boot from the network this time, whatever the firmware is set to"},
	BOOT_MODE_OPTION,
	BATCH_OPTION,
};

static const struct command_option power_login_options[] = {
	{"user", "NAME", false, "the user that the controllers know"},
	{"password-file", "FILE", false,
		"file whose first line is the password, or - for standard input (default: it is "
		"asked for)"},
	{"remove", NULL, false, "forget the login instead"},
};

#define WAIT_FOR_BOOT_OPTION                                                                                                  \
	{                                                                                                                     \
		"wait", NULL, false,                                                                                          \
			"show progress until the boot has ended; exit code 1 if it failed, or has not ended within --timeout" \
	}
static const struct command_option boot_once_options[] = {
	{"tries", "N", false,
		"how often the machine may start with it, 1 to 20 (default 3; 1 for systems "
		"that never report)"},
	{"power-cycle", NULL, false,
		"then restart the machines, or switch them on, to boot from the network; asks first"},
	{"wake", NULL, false,
		"then switch on the machines that are off; the others boot it when they next start"},
	BOOT_MODE_OPTION,
	BATCH_OPTION,
	WAIT_FOR_BOOT_OPTION,
};
static const struct command_option boot_show_options[] = {WAIT_FOR_BOOT_OPTION};

static const struct command_option boot_history_options[] = {
	{"limit", "N", false, "show at most N boots (default 100)"},
};

static const struct command_option boot_log_options[] = {
	{"limit", "N", false, "show the newest N lines (default 1000, at most 1900)"},
	{"follow", NULL, false, "keep showing new lines until Ctrl-C; asks one node"},
};

static const struct command_option adopt_options[] = {
	{"next", NULL, false, "the next unknown machine that asks; --timeout limits the wait"},
	{"mac", "MAC", false, "the machine with this hardware address"},
	{"ip", "IP,IP", true, "reserved address; auto: the one that it has, or a free one"},
	{"profile", "NAME", false, "what it boots"},
	{"group", "GROUP,GROUP", true, "groups that it belongs to"},
};

static const struct command_option option_list_options[] = {
	{"arch", NULL, false, "list architectures instead, for --arch, --loader and --match arch="},
};

static const struct command_option remove_options[] = {
	{"force", NULL, false, "even if it is in use, without asking"},
};

static const struct command_option lease_import_options[] = {
	{"from", "SERVER", false, "dnsmasq, dhcpd or kea (required)"},
	{"dry-run", NULL, false, "show what would become of each lease, change nothing"},
};

static const struct command_option ca_options[] = {
	{"new", NULL, false, "replace it with a new one; asks first"},
	{"allow", "NAME|NETWORK", true,
		"with --new: a further domain, node name or IPv4 network that it may certify"},
};

static const struct command_option key_options[] = {
	{"role", "ROLE", false,
		"viewer: may see everything; operator: may also change what machines get; "
		"admin: may also change nodes, settings and keys (required)"},
	{"expires", "TIME", false, "how long it is valid, such as 8h or 90d (default: forever)"},
	{"public-key", "KEY", false,
		"the public key that 'pxectl context key' printed on that person's machine; the "
		"token is then not secret"},
};

static const struct command_option key_set_options[] = {
	{"role", "ROLE", false, "viewer, operator or admin"},
	{"expires", "TIME|never", false, "how long it is valid from now, such as 8h or 90d"},
};

static const struct command_option audit_options[] = {
	{"since", "TIME", false, "only changes of the last 2h, 1d, ..."},
	{"who", "NAME", false,
		"only changes by this person, or by all whose names match a pattern"},
};

static const struct command_option dns_status_options[] = {
	{"all", NULL, false, "also show names that are right"},
};

static const struct command_option webhook_options[] = {
	{"events", "GROUP,...", false,
		"boots, machines, power, nodes, images, changes, alarms; default: all of them"},
	{"replace", NULL, false,
		"replace the webhook of that name; the events that wait for it are kept"},
};

#define HOST_WORDS                                                                                 \
	"Select hosts by name, range (n[01-16]), pattern (n0*), or @GROUP for the hosts that name this group."
#define MEMBER_WORDS                                                                               \
	"Select hosts by name, range (n[01-16]), pattern (n0*), or @GROUP for the hosts that name or match this group."

/* What can be done with every kind of object. */
#define LIST(noun)                                                                                 \
	{                                                                                          \
		noun, "list", "[PATTERN]", 0, 1, "list " noun "s", NULL, NULL, NO_OPTIONS,         \
			objects_list                                                               \
	}
#define SHOW(noun)                                                                                 \
	{                                                                                          \
		noun, "show", "NAME", 1, 1, "show one " noun, NULL, NULL, NO_OPTIONS, objects_show \
	}
#define REMOVE(noun)                                                                               \
	{                                                                                          \
		noun, "remove", "NAME ...", 1, COMMAND_ARGS_MAX,                                   \
			"remove " noun "s; asks if they are in use", NULL, NULL,                   \
			OPTIONS(remove_options), objects_remove                                    \
	}

const struct command command_table[] = {
	{"status", NULL, "", 0, 0, "show quorum, nodes, pools and what needs attention", NULL,
		"  pxectl status\n  pxectl -o json status | jq .nodes", NO_OPTIONS, cmd_status},
	{"health", NULL, "", 0, 0, "check that the cluster is healthy, for monitoring",
		"Exit code 0: healthy. 1: not healthy, or no node answers; the reasons are "
		"printed, one per line. (status exits with 0 whatever it shows.) A cluster is "
		"also not healthy when machines cannot boot, for example because a kernel is "
		"missing. --wait prints such reasons, but exits with 0 once the nodes are ready.",
		"  pxectl health\n  pxectl --timeout 5m health --wait", OPTIONS(health_options),
		cmd_health},
	{"watch", NULL, "[HOST|MAC]", 0, 1, "show boots on all nodes as they happen",
		"One line per event. A pattern such as 'n0*' selects hosts. Ends with Ctrl-C.",
		"  pxectl watch 52:54:00:aa:00:02", NO_OPTIONS, cmd_watch},
	{"top", NULL, "", 0, 0, "show the cluster and its boots on the whole terminal, live",
		"Like the web page: whether all is well, who leads, who has which address, and each "
		"boot with its stages. If its node dies, it goes on with another. Press ? for help, "
		"q to end it.",
		"  pxectl top", NO_OPTIONS, cmd_top},
	{"doctor", NULL, "", 0, 0, "find problems, and say what to do about them",
		"Checks the cluster and, on a node, this machine too: interface, "
		"ports, disk, clock. Each line is ok, a note (something is not set up or was not "
		"checked), a warning or bad. Exit code 1 if anything is bad.",
		"  sudo pxectl doctor", NO_OPTIONS, cmd_doctor},
	{"cluster", "init", "", 0, 0, "create a cluster; this machine becomes its first node",
		"Writes node.yaml and keys below --dir and starts pxed. Run it as root. If "
		"another DHCP server answers on the segment, the cluster stays silent until "
		"you say what to do about it.",
		"  sudo pxectl cluster init --name lab --interface eth1", OPTIONS(init_options),
		cmd_cluster_init},
	{"cluster", "token create", "", 0, 0, "create a token with which one machine can join",
		"The token works once. Whoever has it can make a machine a node: keep it secret.",
		"  sudo pxectl cluster token create --for pxe2", OPTIONS(token_options),
		cmd_cluster_token_create},
	{"cluster", "join", "TOKEN", 1, 1, "make this machine a node of an existing cluster",
		"Writes node.yaml and keys below --dir and starts pxed. Run it as root.",
		"  sudo pxectl cluster join pxe1.MFRGGZDF...", OPTIONS(join_options),
		cmd_cluster_join},
	{"cluster", "info", "", 0, 0, "show identity, keys and settings of the cluster", NULL, NULL,
		NO_OPTIONS, cmd_cluster_info},
	{"cluster", "ca", "", 0, 0,
		"print the certificate that other tools need to trust the HTTP API",
		"It is in PEM format and not secret. The cluster has one once the API is on. If "
		"you removed a node that you do not trust, make a new one: that node knows the "
		"key of the old one. An authority can certify only the cluster's own names and "
		"networks; -o json lists them.",
		"  pxectl cluster ca > lab-ca.pem\n"
		"  curl --cacert lab-ca.pem https://pxe1:7443/api/v1/status\n"
		"  pxectl cluster ca --new > new-ca.pem",
		OPTIONS(ca_options), cmd_cluster_ca},
	{"cluster", "set", "KEY=VALUE ...", 1, COMMAND_ARGS_MAX, "change settings of the cluster",
		NULL,
		"  pxectl cluster set mclt=5m reserve=30%\n"
		"  pxectl cluster set dhcp=off\n"
		"  pxectl cluster set option.ntp-servers=10.20.0.2 quirk.rapid-commit=yes",
		FIELDS(OF_CLUSTER), cmd_cluster_set},
	{"cluster", "upgrade", "", 0, 0,
		"finish an upgrade at once, when all nodes have the new version; asks first",
		"Without this command, the cluster begins to use what the new version brings "
		"one day after the last node was upgraded. Until then each node can go back "
		"to the previous version; afterwards none can. See: pxectl status",
		"  sudo pxectl cluster upgrade --yes", NO_OPTIONS, cmd_cluster_upgrade},
	{"cluster", "rotate-key", "", 0, 0, "change the API key by which pxectl knows the cluster",
		"Any pxectl that is used while the old key is still valid learns the new one by "
		"itself. Anyone who was away for all of that time needs the new key, which "
		"'pxectl cluster info' shows on a node. When a node is removed, the cluster "
		"changes the key by itself.",
		"  pxectl cluster rotate-key --keep-old 30d\n"
		"  pxectl cluster rotate-key --end-old",
		OPTIONS(rotate_options), cmd_cluster_rotate_key},
	{"cluster", "recover", "", 0, 0,
		"continue with this node alone after the others are lost for good; stop pxed "
		"first",
		"The other nodes must be off, and have to join again. What they agreed on "
		"without this node is lost. A copy of the database is kept.",
		"  sudo systemctl stop pxecluster && sudo pxectl cluster recover", NO_OPTIONS,
		cmd_cluster_recover},
	{"cluster", "known", "", 0, 0,
		"after recover or restore: confirm that all running leases are listed; asks first",
		"New machines then no longer have to wait (see: pxectl status). Use it when all "
		"machines are off, or when 'pxectl lease list' shows every one that is running: "
		"if one uses an address that is not listed, another machine may be given the "
		"same address.",
		"  sudo pxectl cluster known --yes", NO_OPTIONS, cmd_cluster_known},
	{"node", "list", "", 0, 0, "list the nodes and their state", NULL, NULL, NO_OPTIONS,
		cmd_node_list},
	{"node", "remove", "NAME", 1, 1, "remove a node from the cluster",
		"The node must be running, as it first hands back the addresses that it holds; "
		"the command ends when it is gone. To come back, it has to join again with a "
		"token. The leases that it gave stay. --force is for a node that is off for "
		"good: the addresses that it held are free after the MCLT.",
		"  pxectl node remove pxe3\n  pxectl node remove pxe3 --force",
		OPTIONS(node_remove_options), cmd_node_remove},
	{"node", "drain", "NAME", 1, 1,
		"prepare a node for maintenance: the others take over its work",
		"Leadership and service addresses move to other nodes, along with the TFTP "
		"transfers from these addresses. HTTP downloads from them have ten seconds to "
		"finish; after that their clients ask the next holder. Other transfers may "
		"finish. The command shows its progress and ends when the node can be stopped "
		"safely, or after --timeout, with exit code 1: not safe yet. The node keeps its "
		"vote.",
		"  pxectl node drain pxe1\n  pxectl node drain pxe1 --timeout 2m",
		OPTIONS(node_drain_options), cmd_node_drain},
	{"node", "undrain", "NAME", 1, 1, "let a drained node work again", NULL, NULL, NO_OPTIONS,
		cmd_node_undrain},
	{"node", "set", "NAME", 1, 1, "tell the cluster the new address of a node",
		"First change the address in that node's own node.yaml, then run this on "
		"another node. Until the others reach it at the new address, it serves nothing.",
		"  pxectl node set pxe2 --address 10.20.0.22", OPTIONS(node_set_options),
		cmd_node_set},
	{"node", "step-down", "NAME", 1, 1, "make the leader hand over to another node", NULL, NULL,
		NO_OPTIONS, cmd_node_step_down},
	{"node", "promote", "NAME", 1, 1, "give a demoted node its vote back", NULL, NULL,
		NO_OPTIONS, cmd_node_promote},
	{"node", "demote", "NAME", 1, 1, "take away a node's vote; it still serves machines",
		"For a node behind a bad link, which then no longer slows down the others.", NULL,
		NO_OPTIONS, cmd_node_demote},
	LIST("subnet"),
	SHOW("subnet"),
	{"subnet", "add", "NAME CIDR", 2, 2, "add a subnet", NULL,
		"  pxectl subnet add lab 10.20.0.0/22 --gateway 10.20.0.1 "
		"--dns 10.20.0.2 --lease 1h",
		FIELDS(OF_SUBNET), objects_add},
	{"subnet", "set", "NAME", 1, 1, "change the given settings, keep all others", NULL,
		"  pxectl subnet set lab --lease 2h --option root-path=/srv/nfs --quirk "
		"broadcast=yes",
		FIELDS(OF_SUBNET), objects_set},
	REMOVE("subnet"),
	LIST("pool"),
	SHOW("pool"),
	{"pool", "add", "NAME", 1, 1, "add a range of addresses for machines without a reservation",
		NULL,
		"  pxectl pool add lab --subnet lab --range 10.20.2.0-10.20.3.199 "
		"--exclude 10.20.2.7\n"
		"  pxectl pool add guests --subnet lab "
		"--range 10.20.3.200-10.20.3.254 --only unknown",
		FIELDS(OF_POOL), objects_add},
	{"pool", "set", "NAME", 1, 1, "change the given settings, keep all others", NULL, NULL,
		FIELDS(OF_POOL), objects_set},
	REMOVE("pool"),
	LIST("group"),
	{"group", "show", "NAME", 1, 1, "show one group and its members",
		"\"members\" are the hosts that name the group. \"matching\" "
		"are further hosts and machines that fit --match, judged by what is declared and "
		"what they last sent.",
		NULL, NO_OPTIONS, cmd_group_show},
	{"group", "add", "NAME", 1, 1, "add a group of machines with settings of their own",
		"A machine belongs to the group if it matches every KEY of --match; if a KEY "
		"has several values, any of them will do. Patterns may contain * and ?. Without "
		"--match, only hosts that name the group belong to it. Settings of later levels "
		"override those of earlier ones: cluster, subnet, pool, groups in their order, "
		"host. Pools can name the groups 'known' and 'unknown' without your adding "
		"them; to give their machines settings, add them with --match known=yes or "
		"known=no.",
		"  pxectl group add unknown --match known=no --profile discover --lease 5m\n"
		"  pxectl group add dell --match 'mac=d4:be:d9:*' --match arch=uefi-x64 "
		"--option mtu=9000\n"
		"  pxectl group add phones --match 'vendor-class=Cisco*' "
		"--option 150=ip:10.20.0.11",
		FIELDS(OF_GROUP), objects_add},
	{"group", "set", "NAME", 1, 1, "change the given settings, keep all others",
		"New values of a KEY replace its old ones; other keys stay.",
		"  pxectl group set dell --match arch=none --order 20", FIELDS(OF_GROUP),
		objects_set},
	REMOVE("group"),
	{"host", "list", "[PATTERN ...]", 0, COMMAND_ARGS_MAX, "list hosts", MEMBER_WORDS,
		"  pxectl host list 'n[01-16]' @storage", NO_OPTIONS, cmd_host_list},
	SHOW("host"),
	{"host", "add", "NAME", 1, 1, "add a machine", NULL,
		"  pxectl host add n20 --mac 52:54:00:aa:00:20 --ip auto --profile debian12",
		FIELDS(OF_HOST), objects_add},
	{"host", "adopt", "NAME", 1, 1,
		"add a machine that was seen, or the next unknown one that asks",
		"If the host already exists, this hardware address replaces its own.",
		"  pxectl host adopt n21 --next --ip auto --group compute", OPTIONS(adopt_options),
		cmd_host_adopt},
	{"host", "set", "NAME ...", 1, COMMAND_ARGS_MAX,
		"change the given settings, keep all others",
		MEMBER_WORDS " Several hosts are changed in one step: all of them, or none.",
		"  pxectl host set n07 --ip 10.20.0.117\n"
		"  pxectl host set 'n[01-16]' --profile debian12",
		FIELDS(OF_HOST), cmd_host_set},
	{"host", "rename", "NAME NEWNAME", 2, 2, "give a host another name",
		"The host keeps its settings, address and lease, a one-time boot or running "
		"installation, and its power login. Its name in DNS follows, unless it has a "
		"--hostname.",
		"  pxectl host rename n07 db2", NO_OPTIONS, cmd_host_rename},
	{"host", "remove", "NAME ...", 1, COMMAND_ARGS_MAX, "remove hosts; asks if they are in use",
		HOST_WORDS " Several hosts are listed, and you are asked first.",
		"  pxectl host remove 'n[01-16]'", OPTIONS(remove_options), objects_remove},
	{"host", "power status", "HOST ...", 1, COMMAND_ARGS_MAX, "show whether machines are on",
		"Asks their management controllers. To set one up: host set NAME --bmc URL, then "
		"host power login NAME.",
		"  pxectl host power status 'n[01-40]'", NO_OPTIONS, cmd_power_status},
	{"host", "power on", "HOST ...", 1, COMMAND_ARGS_MAX, "switch machines on",
		"Uses their management controllers. Machines without one are switched on by wake on "
		"LAN, which works only on the nodes' own segment.",
		"  pxectl host power on 'n[01-40]' --batch 5", OPTIONS(power_start_options),
		cmd_power_on},
	{"host", "power off", "HOST ...", 1, COMMAND_ARGS_MAX,
		"switch machines off at once; asks first",
		"Like pulling the plug: their operating systems are not shut down.",
		"  pxectl host power off n07", NO_OPTIONS, cmd_power_off},
	{"host", "power cycle", "HOST ...", 1, COMMAND_ARGS_MAX,
		"switch machines off and on again; asks first",
		"Machines that are off are switched on. Operating systems are not shut down.",
		"  pxectl host power cycle n07 --pxe", OPTIONS(power_start_options),
		cmd_power_cycle},
	{"host", "power login", "HOST ...", 1, COMMAND_ARGS_MAX,
		"let the nodes log in to machines' management controllers",
		"The login is tried before it is stored. The nodes keep it encrypted and show it to "
		"nobody. With Redfish, they also remember the controller's key and log in to no "
		"other: if its certificate was changed, set the login again.",
		"  pxectl host set n07 --bmc redfish://10.0.9.7\n"
		"  pxectl host power login n07 --user admin",
		OPTIONS(power_login_options), cmd_power_login},
	LIST("profile"),
	{"profile", "show", "NAME", 1, 1, "show one profile, or one of its templates", NULL, NULL,
		OPTIONS(profile_show_options), objects_show},
	{"profile", "add", "NAME", 1, 1, "add something to boot", NULL,
		"  pxectl profile add debian12 --image debian12 --kernel vmlinuz --initrd "
		"initrd.img \\\n"
		"      --args 'console=ttyS0 url={{base_url}}/t/{{mac}}/preseed.cfg'",
		PROFILE_OPTIONS, objects_add},
	{"profile", "set", "NAME", 1, 1, "change the given settings, keep all others",
		"A profile made with --root keeps its root: --args replaces only what was "
		"added to its arguments, unless the new ones say where the root is. Another "
		"--root keeps what was added, --by and --in-memory; --by nfs ends "
		"--in-memory.",
		"  pxectl profile set diskless --root node13", PROFILE_OPTIONS, objects_set},
	{"profile", "add-os", "[OS] NAME", 0, 2,
		"add a profile that installs or boots the system in an image",
		"A recipe recognises the system by the files of the image. With OS, such as "
		"debian-12, ubuntu or rhel, an image that holds another system or release is "
		"refused.\n\n"
		"Unless --ask is given, an installer runs unattended and erases one disk: the only "
		"one, or the one that the variable disk names. Try it on one machine first. "
		"Variables may also be set for a host, a group, a subnet or the cluster.",
		"  pxectl image push debian-12 /usr/lib/debian-installer/images/12/amd64/text\n"
		"  pxectl profile add-os install --image debian-12 "
		"--var ssh_key=\"$(cat key.pub)\"\n"
		"  pxectl profile add-os --list debian",
		OPTIONS(add_os_options), cmd_profile_add_os},
	REMOVE("profile"),
	{"lease", "list", "[IP|MAC|HOST]", 0, 1, "list leases: who has which address",
		"In a pattern, * stands for any characters and ? for one.",
		"  pxectl lease list '10.20.2.*'", NO_OPTIONS, cmd_lease_list},
	{"lease", "show", "IP|MAC|HOST", 1, 1, "show everything about one lease", NULL, NULL,
		NO_OPTIONS, cmd_lease_show},
	{"lease", "release", "IP", 1, 1, "end a lease; asks if it is still running",
		"The machine is not told: it keeps using the address until it renews.", NULL,
		NO_OPTIONS, cmd_lease_release},
	{"lease", "import", "FILE", 1, 1, "take over the leases of another server",
		"Stop the other server first, and import before you set dhcp=on. Refused leases "
		"are reported with their line. It is safe to run this again. Kea's older leases are "
		"read from FILE.2, FILE.1 or FILE.completed, so keep these beside FILE.",
		"  pxectl lease import --from dnsmasq /var/lib/misc/dnsmasq.leases",
		OPTIONS(lease_import_options), cmd_lease_import},
	{"validate", NULL, "[FILE]", 0, 1, "check a site file, without asking the cluster",
		"Errors are reported with file, line and column. Included files, scripts and "
		"templates are read, too. A name that the file does not define causes only a "
		"warning, as it may exist in the cluster; diff and apply look there.",
		"  pxectl validate -f site.yaml", OPTIONS(site_options), cmd_validate},
	{"diff", NULL, "[FILE]", 0, 1, "show what applying a site file would change",
		"Exit code 0: nothing would change. 1: something would.",
		"  pxectl diff -f site.yaml", OPTIONS(diff_options), cmd_diff},
	{"apply", NULL, "[FILE]", 0, 1, "make the cluster match a site file",
		"Objects that are not in the file stay. It is safe to run this again, even "
		"after an interruption.",
		"  pxectl apply -f site.yaml --dry-run\n"
		"  pxectl apply -f rack7.csv --merge\n"
		"  pxectl apply -f site.yaml --if-revision 18342",
		OPTIONS(apply_options), cmd_apply},
	{"export", NULL, "", 0, 0, "print the cluster's configuration as a site file",
		"Everything except nodes, keys, leases and the files of images.",
		"  pxectl export > site.yaml", NO_OPTIONS, cmd_export},
	{"import", "dnsmasq", "PATH ...", 1, COMMAND_ARGS_MAX,
		"print dnsmasq's configuration as a site file; changes nothing",
		"Takes files and directories; included files are read, too. What is not "
		"understood is reported with file and line. Exit code 1 if something needs "
		"your attention.",
		"  pxectl import dnsmasq /etc/dnsmasq.conf /etc/dnsmasq.d > site.yaml\n"
		"  pxectl import dnsmasq /etc/dnsmasq.conf --compare\n"
		"  pxectl import dnsmasq /etc/dnsmasq.conf --compare 52:54:00:aa:00:02",
		OPTIONS(import_options), cmd_import_dnsmasq},
	{"import", "dhcpd", "PATH ...", 1, COMMAND_ARGS_MAX,
		"print ISC dhcpd's configuration as a site file; changes nothing",
		"What is not understood is reported with file and line. Exit code 1 if "
		"something needs your attention.",
		"  pxectl import dhcpd /etc/dhcp/dhcpd.conf > site.yaml", OPTIONS(import_options),
		cmd_import_dhcpd},
	{"import", "kea", "PATH ...", 1, COMMAND_ARGS_MAX,
		"print Kea's DHCPv4 configuration as a site file; changes nothing",
		"What is not understood is reported with file and line. Exit code 1 if "
		"something needs your attention.",
		"  pxectl import kea /etc/kea/kea-dhcp4.conf > site.yaml", OPTIONS(import_options),
		cmd_import_kea},
	{"image", "push", "NAME DIR|FILE|ISO|TAR|- ...", 2, COMMAND_ARGS_MAX,
		"upload files for machines; they appear on all nodes at once",
		"ISO images, tar (also .gz .xz .zst .bz2) and zip archives are unpacked first, "
		"in $TMPDIR or /var/tmp. Several sources make one image. "
		"Only what the cluster does not have yet is sent. The "
		"command ends when every running node has the image; a node without room for it "
		"says so, and serves the files from the others.\n\n"
		"A root file system (--root) comes from a directory, a tar archive (- reads it "
		"from a pipe) or a finished squashfs file; squashfs-tools must be installed "
		"here. Then run: pxectl profile add --root.",
		"  pxectl image push debian12 ./images/debian12\n"
		"  pxectl image push rescue systemrescue.iso\n"
		"  podman export CONTAINER | pxectl image push rocky9 - --root",
		OPTIONS(push_options), cmd_image_push},
	{"image", "add", "NAME URL ...", 2, COMMAND_ARGS_MAX,
		"make an image from files on HTTP servers",
		"Several URLs make one image, such as a kernel and its initrd. ISO images, tar "
		"and zip archives are recognised by their content and unpacked.\n\n"
		"An interrupted download is continued by the next run; its part is kept in "
		"~/.cache/pxectl.",
		"  pxectl image add netboot "
		"https://deb.debian.org/debian/dists/bookworm/main/"
		"installer-amd64/current/images/netboot/netboot.tar.gz",
		OPTIONS(image_add_options), cmd_image_add},
	{"image", "list", "[PATTERN]", 0, 1, "list images and where they are", NULL, NULL,
		NO_OPTIONS, cmd_image_list},
	{"image", "show", "NAME", 1, 1, "show versions and files of an image", NULL, NULL,
		NO_OPTIONS, cmd_image_show},
	{"image", "tag", "NAME[@DIGEST|@prev] [NEWNAME]", 1, 2,
		"point a name at another version, on all nodes at once", NULL,
		"  pxectl image tag debian12@prev          back to what it was before\n"
		"  pxectl image tag debian12 debian12-stable",
		NO_OPTIONS, cmd_image_tag},
	{"image", "diff", "A B", 2, 2, "show which files differ; exit code 1 if any do",
		"A, B: NAME, NAME@prev, NAME@DIGEST, or a directory or archive (a path with "
		"a '/', or one that exists).",
		"  pxectl image diff debian12@prev debian12\n"
		"  pxectl image diff debian12 ./images/debian12",
		NO_OPTIONS, cmd_image_diff},
	{"image", "pull", "NAME[@DIGEST|@prev] DIR", 2, 2,
		"download the files of a version, from whichever node has them",
		"Each file is checked against its hash; files that are already there are not "
		"fetched again.",
		"  pxectl image pull debian12 ./debian12", NO_OPTIONS, cmd_image_pull},
	{"image", "verify", "[NAME]", 0, 1, "make every node check its copies",
		"Damaged files are set aside and fetched again. Exit code 1 if anything was "
		"damaged or missing, or if a node could not be asked.",
		"  pxectl image verify debian12", NO_OPTIONS, cmd_image_verify},
	{"image", "gc", "", 0, 0, "remove versions that nothing uses any more; asks first",
		"The current, previous and staged versions are kept, and so are those that a "
		"profile names, that a one-time boot still needs, or that machines may still "
		"use: for some hours after a version was replaced, and for a week after a "
		"machine last read from it by NFS.",
		"  pxectl image gc --dry-run", OPTIONS(gc_options), cmd_image_gc},
	{"image", "add-loaders", "[ipxe|grub|shim|pxelinux|memtest ...]", 0, COMMAND_ARGS_MAX,
		"make images from boot programs installed here",
		"From Debian's ipxe, grub-efi-amd64-signed, shim-signed, pxelinux, "
		"syslinux-common and memtest86+. Without names: from all that are installed.",
		"  pxectl image add-loaders ipxe", NO_OPTIONS, cmd_image_add_loaders},
	{"image", "remove", "NAME[@DIGEST] ...", 1, COMMAND_ARGS_MAX,
		"remove an image or one of its versions; asks if it is in use", NULL, NULL,
		OPTIONS(remove_options), cmd_image_remove},
	{"machine", "list", "[MAC|IP|HOST]", 0, 1,
		"list machines seen on the network, whether declared as hosts or not", NULL,
		"  pxectl machine list --unknown", OPTIONS(machine_list_options), cmd_machine_list},
	{"machine", "show", "MAC|HOST", 1, 1, "show everything that is known about a machine", NULL,
		NULL, NO_OPTIONS, cmd_machine_show},
	{"machine", "remove", "MAC ...", 1, COMMAND_ARGS_MAX,
		"forget machines; those that ask again are listed again", NULL, NULL,
		OPTIONS(remove_options), cmd_machine_remove},
	{"boot", "once", "HOST ... PROFILE", 2, COMMAND_ARGS_MAX,
		"boot something else once, at the next start",
		HOST_WORDS
		" The one-time boot is over when the booted system asks "
		"for an address or reports to its phone-home URL; an installation (a profile "
		"with --ends report) only when the installer reports its result. A machine "
		"that restarts before that boots the same again, up to --tries times. A "
		"profile that cannot be rendered for the host is refused.",
		"  pxectl boot once n[01-04] debian12-install\n"
		"  pxectl boot once n[01-40] debian12-install --power-cycle --wait",
		OPTIONS(boot_once_options), cmd_boot_once},
	{"boot", "cancel", "HOST ...", 1, COMMAND_ARGS_MAX, "cancel what was set with boot once",
		NULL, NULL, NO_OPTIONS, cmd_boot_cancel},
	{"boot", "show", "HOST", 1, 1, "show a host's one-time boot, and how it went", NULL, NULL,
		OPTIONS(boot_show_options), cmd_boot_show},
	{"boot", "history", "[HOST|MAC]", 0, 1, "list past boots, newest first",
		"Asks all nodes. -o json shows every step of each boot.",
		"  pxectl boot history 'n0*' --limit 20", OPTIONS(boot_history_options),
		cmd_boot_history},
	{"boot", "log", "HOST|MAC", 1, 1,
		"show the steps of a machine's boots, and what its system logged",
		"Log lines are received only while this is on: pxectl cluster set syslog=yes",
		"  pxectl boot log n07 --follow", OPTIONS(boot_log_options), cmd_boot_log},
	{"boot", "explain", "MAC|HOST", 1, 1, "show what a machine would boot, and why",
		"Each value comes from the last level that sets it: cluster, subnet, pool, "
		"groups in their order, host.\n\n"
		"Architectures: bios, uefi-x86, uefi-x64, uefi-arm32, uefi-arm64, "
		"uefi-riscv64, uefi-x64-http, uefi-arm64-http and the others of option 93; "
		"for all of them see: pxectl option list --arch",
		"  pxectl boot explain 52:54:00:aa:00:02 --arch bios", OPTIONS(explain_options),
		cmd_boot_explain},
	{"backup", "create", "[FILE|DIR|-]", 0, 1,
		"save everything that the cluster holds to a file or directory",
		"That is: settings, subnets, pools, hosts, profiles, leases, lists of images, "
		"public keys. Not included: secret keys and node.yaml. Profiles and variables "
		"may hold passwords: keep the backup safe, or --encrypt it.\n\n"
		"With --images, the files of images are saved, too. The directory holds each "
		"file once for all backups that need it, so only new files are fetched. Without "
		"FILE, the backup is CLUSTER-DATE.pxb in the current directory. Missing "
		"directories are created; a path that ends in / is a directory.",
		"  pxectl backup create lab.pxb\n"
		"  pxectl backup create - | ssh vault 'cat > lab.pxb'\n"
		"  pxectl backup create --images --keep 14 /srv/backups/lab",
		OPTIONS(backup_options), cmd_backup_create},
	{"backup", "list", "[DIR]", 0, 1, "list the backups in a directory, newest first",
		"Without DIR: /var/backups/pxecluster, where the nightly backups are. \"1 of "
		"3\" under IMAGES means that files of two images are missing.",
		NULL, OPTIONS(backup_list_options), cmd_backup_list},
	{"backup", "inspect", "FILE|DIR", 1, 1,
		"show what a backup holds, and whether it is complete",
		"For a directory: its newest backup, and every file of images that it needs.", NULL,
		OPTIONS(inspect_options), cmd_backup_inspect},
	{"backup", "restore", "FILE|DIR", 1, 1,
		"make a new first node from a backup, when all nodes are lost",
		"This machine, which must not be a node yet, becomes the only node of the "
		"cluster. From a directory, the newest backup is restored, with the files of "
		"images. The backup does not know the leases that were given after it: until "
		"those have run out, machines that are not in it may have to wait for an "
		"address. Run it as root.\n\n"
		"It is refused while a node of the cluster answers, because two clusters would "
		"give the same addresses to different machines. To try out a backup, use "
		"--silent.",
		"  sudo pxectl backup restore lab.pxb --interface eth1\n"
		"  sudo pxectl backup restore /srv/backups/lab --interface eth1 --silent",
		OPTIONS(restore_options), cmd_backup_restore},
	{"key", "list", "[PATTERN]", 0, 1,
		"list who may use pxectl from other machines, and with which role", NULL, NULL,
		NO_OPTIONS, cmd_key_list},
	{"key", "show", "NAME", 1, 1, "show one key", NULL, NULL, NO_OPTIONS, cmd_key_show},
	{"key", "add", "NAME", 1, 1, "let somebody use pxectl from their own machine",
		"Prints a token for 'pxectl context add', or for a tool that uses the HTTP API. "
		"The token contains the secret key, unless you give --public-key.",
		"  pxectl key add alice --role operator --expires 90d", OPTIONS(key_options),
		cmd_key_add},
	{"key", "set", "NAME", 1, 1, "change the role of a key, or when it expires",
		"The key and its token stay the same. Takes effect at once, on open connections, "
		"too. --expires also renews a key that has expired.",
		"  pxectl key set alice --role viewer --expires 30d", OPTIONS(key_set_options),
		cmd_key_set},
	{"key", "revoke", "NAME ...", 1, COMMAND_ARGS_MAX, "revoke keys",
		"Takes effect at once, on open connections, too.", NULL, NO_OPTIONS,
		cmd_key_revoke},
	{"context", "list", "", 0, 0, "list the clusters that you use from this machine", NULL,
		NULL, NO_OPTIONS, cmd_context_list},
	{"context", "add", "NAME TOKEN", 2, 2,
		"use a cluster from this machine, which is not a node",
		"TOKEN is what 'pxectl key add' printed for you. Give - to paste it: on the "
		"command line, others on this machine could see it. It is kept in "
		"~/.config/pxectl, which only you can read.",
		"  pxectl context add lab -", NO_OPTIONS, cmd_context_add},
	{"context", "use", "NAME", 1, 1, "use this cluster unless a command names another", NULL,
		NULL, NO_OPTIONS, cmd_context_use},
	{"context", "remove", "NAME", 1, 1, "forget a cluster and your key for it", NULL, NULL,
		NO_OPTIONS, cmd_context_remove},
	{"context", "key", "", 0, 0, "print your public key, for: key add --public-key",
		"Makes a key if you have none. The secret key does not leave this machine.", NULL,
		NO_OPTIONS, cmd_context_key},
	{"audit", "list", "", 0, 0, "show who changed what, when and from where",
		"The cluster remembers the newest 4096 requests; those that changed something "
		"are shown. To see what machines did: pxectl boot history",
		"  pxectl audit list --since 1d --who alice", OPTIONS(audit_options),
		cmd_audit_list},
	{"dns", "status", "", 0, 0,
		"show which names of machines are missing from DNS, and what to do about it",
		"Names go to the name server that you set with 'cluster set dns-update=IP'. "
		"Exit code 1: there is something for you to do.",
		"  pxectl dns status --all", OPTIONS(dns_status_options), cmd_dns_status},
	{"dns", "key set", "FILE", 1, 1, "set the key that signs updates for the name server",
		"FILE is what BIND's 'tsig-keygen NAME' or Knot's 'keymgr -t NAME' printed. The "
		"nodes keep the key and show it to nobody.",
		"  pxectl dns key set pxecluster.key", NO_OPTIONS, cmd_dns_key_set},
	{"dns", "key remove", "", 0, 0, "stop signing updates", NULL, NULL, NO_OPTIONS,
		cmd_dns_key_remove},
	{"webhook", "list", "", 0, 0, "list webhooks, and how many events are waiting for each",
		NULL, NULL, NO_OPTIONS, cmd_webhook_list},
	{"webhook", "show", "NAME", 1, 1, "show one webhook, and why it fails", NULL, NULL,
		NO_OPTIONS, cmd_webhook_show},
	{"webhook", "add", "NAME URL", 2, 2, "send events to another program, by HTTPS or HTTP",
		"Prints the secret with which the receiver can check who sent a request. It is shown "
		"once.",
		"  pxectl webhook add ops https://ops.example.net/pxe --events nodes,alarms",
		OPTIONS(webhook_options), cmd_webhook_add},
	{"webhook", "remove", "NAME", 1, 1, "remove a webhook", NULL, NULL, NO_OPTIONS,
		cmd_webhook_remove},
	{"webhook", "test", "NAME", 1, 1, "send a test event, and show the answer", NULL, NULL,
		NO_OPTIONS, cmd_webhook_test},
	{"option", "list", "[PATTERN]", 0, 1, "list DHCP options, and how their values are written",
		"These names are for --option NAME=VALUE. Options that are not listed, vendor.N "
		"(inside option 43) and 125.ENTERPRISE.N need hex:, text:, ip:, u8:, u16:, u32: "
		"or flag: before the value.",
		"  pxectl option list '*server*'", OPTIONS(option_list_options), cmd_option_list},
	{"version", NULL, "", 0, 0, "print the version, as --version does", NULL, NULL, NO_OPTIONS,
		cmd_version},
	{"help", NULL, "[NOUN [VERB]]", 0, 2, "show this help", NULL, NULL, NO_OPTIONS, cmd_help},
};
const size_t command_count = ARRAY_COUNT(command_table);

const struct command_topic command_topics[] = {
	{"status", "quorum, nodes, pools and what needs attention"},
	{"health, doctor", "find problems, and what to do about them"},
	{"top, watch", "the cluster and its boots as they happen"},
	{"cluster, node", "create a cluster, change it, add nodes"},
	{"subnet, pool", "networks, and the addresses that machines get"},
	{"host, group", "machines that you declare, and what they share"},
	{"machine, lease", "machines that were seen, and their addresses"},
	{"image, profile", "files for machines, and what to boot"},
	{"boot", "what machines boot, and why; one-time boots"},
	{"apply, diff, validate, export", "keep the whole configuration in a file"},
	{"import", "move from dnsmasq, ISC dhcpd or Kea"},
	{"backup", "save everything, and get it back"},
	{"key, context, audit", "who may use pxectl, and who changed what"},
	{"dns, webhook", "names in DNS; events for other programs"},
	{"option", "DHCP options by name"},
	{"version, help", "this program"},
};
const size_t command_topic_count = ARRAY_COUNT(command_topics);
