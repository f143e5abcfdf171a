/* proto/compat/features.h: the feature level that has brought each feature. This is the only such table;
 * fields of messages have their level in store/model/update/state_level_fields.h.
 *
 * Compare a value with the level of the replicated state, or with the highest level that a node or a
 * client knows. The value of a released feature never changes.
 *
 *   | level | release | what is new
 *   | 1     | 0.1.0   | all that it did, with the words of its refusals, which are stored
 *   | 2     | 0.2.0   | the names below with that value
 *   | 3     | 0.3.0   | the names below with that value
 *   | 4     | 0.4.0   | the names below with that value
 *   | 5     | 0.5.0   | the names below with that value
 *   | 6     | 0.6.0   | the names below with that value
 *   | 7     | 0.7.0   | the names below with that value
 *   | 8     | 0.8.0   | not released yet: every further change to `apply` goes here
 */
#ifndef PROTO_COMPAT_FEATURES_H
#define PROTO_COMPAT_FEATURES_H

#include "proto/rule/rule_level.h"

enum {
	STATE_LEVEL_FIRST = 1,
	/* The words of a refusal are not stored: a version may say it better than the last. */
	STATE_LEVEL_QUIET_REFUSALS = 2,
	/* Fields, values and commands that the level does not have are refused when applied. */
	STATE_LEVEL_ADMITS = 2,
	/* Of an object, what its writer does not know stays as it was (Put.level). */
	STATE_LEVEL_KEEPS = 2,
	/* A state that was made from a backup says so (Clock.restored_ms). */
	STATE_LEVEL_RESTORED = 2,
	/* An operator may say that no lease runs that the state does not know (LeasesKnown). */
	STATE_LEVEL_KNOWN = 2,
	/* A DECLINE ends no lease that its client was told of since: by the cluster
	 * (Decline.arrived_ms), or by a node that was alone. */
	STATE_LEVEL_DATED_DECLINE = 2,
	/* Boards of one UUID are not one machine; a UUID that many boards have is no identity. */
	STATE_LEVEL_UUID_IS_NO_MACHINE = 2,
	/* A subnet may tell its clients apart by their identifiers. */
	STATE_LEVEL_IDENTIFY = 2,
	/* Who binds its new reservation gives its old lease back. */
	STATE_LEVEL_MOVES = 2,
	/* Of what a client has on one link, it is offered the lease that runs, not one that is
	 * over. */
	STATE_LEVEL_RUNNING_FIRST = 2,
	/* Templates know the names that later versions brought (template_name_level()). */
	STATE_LEVEL_NAMES = 2,
	/* A version of an image that machines read from stays for them (Seen.read). */
	STATE_LEVEL_READ = 2,
	/* Changes may be judged together (ChangeSet). */
	STATE_LEVEL_SETS = 2,
	/* The model may choose what a host reserves (Put.choose_ip). */
	STATE_LEVEL_CHOOSES = 2,
	/* A profile whose loader would change its kernel's arguments is refused. */
	STATE_LEVEL_ARGS_AS_WRITTEN = 2,
	/* The files of a version may stand in a blob instead of its record. */
	STATE_LEVEL_LISTS = 2,
	/* Leases of another server come many in a command, and their clients are told apart as
	 * their subnet says. */
	STATE_LEVEL_IMPORTS = 2,
	/* A lease that a node extended alone counts as granted when its client was told so. */
	STATE_LEVEL_MERGED_ANEW = 2,
	/* Not of what is applied, but every member does so: nodes leave to the leader what it
	 * decides. Nodes of 0.2.0 also make first OFFERs without the log. */
	STATE_LEVEL_FIRST_OFFERS = 2,
	/* Keys have roles and an end. */
	STATE_LEVEL_ROLES = 2,
	/* The state remembers who asked for a change (Command.asker). */
	STATE_LEVEL_AUDIT = 2,
	/* Secrets that the members share (Vault). */
	STATE_LEVEL_VAULT = 2,
	/* Not of what is applied, but the leader and each member must agree on it: reserves are sized
	 * so that nearly all of a pool can be leased while a member is down. */
	STATE_LEVEL_USABLE_POOLS = 3,
	/* A DECLINE that an isolated node received does not end an outstanding offer. */
	STATE_LEVEL_MERGE_KEEPS_OFFERS = 3,
	/* A host can be renamed (HostRename). */
	STATE_LEVEL_RENAMES = 3,
	/* Not of what is applied, but any leader must know it: webhooks have the group "power". */
	STATE_LEVEL_POWER_GROUP = 3,
	/* Every node states its claim to a service address in its ARP probes. */
	STATE_LEVEL_ADDRESS_CLAIMS = 3,
	/* The result of a power request is kept for its retries (RequestOutcome.power). */
	STATE_LEVEL_POWER_RESULTS = 3,
	/* Not of what is applied: a node that knows this level reports on its segment. */
	STATE_LEVEL_SEGMENTS = 3,
	/* Not of what is applied: DHCID records identify the record that they stand for, in a form
	 * that older nodes do not recognise (node/outbound/dns/dns_mark.h). */
	STATE_LEVEL_DNS_MARKS = 3,
	/* A one-time boot may be an installation, which ends with its report (Profile.ends). */
	STATE_LEVEL_INSTALLATIONS = 3,
	/* A subnet may have several gateways, and a host may reserve the address of one. */
	STATE_LEVEL_GATEWAYS = 3,
	/* A profile may name boot files on other servers; it cannot be booted once. */
	STATE_LEVEL_OTHER_SERVERS = 3,
	/* The audit keeps old and new values (Asker.changes). */
	STATE_LEVEL_AUDIT_VALUES = 3,
	/* New hosts, and new variables of one object, must differ by more than letter case. */
	STATE_LEVEL_ONE_SPELLING = 3,
	/* Once.text has the current wording (legacy_text.h). */
	STATE_LEVEL_PLAIN_TEXTS = 3,
	/* Addresses may be IPv6. Below this level, 16 bytes are not an address. */
	STATE_LEVEL_IP6 = 3,
	/* A one-time boot may receive secrets [P9]; hosts take their own secrets with them. */
	STATE_LEVEL_SECRETS = 3,
	/* Subnets name additional interfaces, and members publish their addresses on them. */
	STATE_LEVEL_INTERFACES = 3,
	/* Machines have inventories, and one-time boots may be inspections. */
	STATE_LEVEL_HARDWARE = 3,
	/* Templates have filters, and variables may be long or have several lines. */
	STATE_LEVEL_QUOTING = 3,
	/* Profiles may have secrets, seeds, shims and wimboot, and machines may use HTTPS. */
	STATE_LEVEL_TRUST = 3,
	/* Each label of a domain is checked. */
	STATE_LEVEL_LABELS = 3,
	/* The setting boot-interface-only exists. */
	STATE_LEVEL_CONFINEMENT = 3,
	/* A client knows Status.problems. */
	STATE_LEVEL_PROBLEMS = 3,
	/* With two voters, an isolated node may grant a committed offer [R10]. */
	STATE_LEVEL_FIRM_OFFERS = 4,
	/* A stateless subnet gives addresses to boot firmware alone, also in a shared network. */
	STATE_LEVEL_LINK_MODE = 4,
	/* MODEL_SET_WIDE_MAX no longer limits a set of changes. */
	STATE_LEVEL_WIDE_SETS = 4,
	/* Tasks of the HTTP API are remembered, so that a retry does not run them again. */
	STATE_LEVEL_TASKS = 4,
	/* The built-in menu has a default, which must be a profile that is not an installation. */
	STATE_LEVEL_MENU_DEFAULT = 4,
	/* A one-time boot belongs to a machine, erasures need permits, hosts may be locked [P10]. */
	STATE_LEVEL_PERMITS = 4,
	/* Every host has room for its machine records and its BMC login. */
	STATE_LEVEL_ROOM_FOR_HOSTS = 4,
	/* The cluster advances rollouts (lookup_rollout.h). */
	STATE_LEVEL_ROLLOUTS = 4,
	/* Committed offsets map cluster time to real time (real_time.h). */
	STATE_LEVEL_REAL_TIME = 4,
	/* A server identifier that is a member's address follows that member to a new one. */
	STATE_LEVEL_SERVER_IP_FOLLOWS = 4,
	/* A node can apply a plan to a copy of its state (TrialQuery). */
	STATE_LEVEL_TRIALS = 4,
	/* A node accepts the events of another node in batches. */
	STATE_LEVEL_EVENT_BATCHES = 4,
	/* The last level whose settings have CSV columns without a prefix. Raising it, like adding
	 * an alias, would change what existing tables mean. */
	STATE_LEVEL_PLAIN_COLUMNS = 4,
	/* Machines have bindings, circuits have scopes, and contradictions bar erasure [P10]. */
	STATE_LEVEL_BINDINGS = 5,
	/* A restore or a recovery suspends the operator keys and removes the join tokens. */
	STATE_LEVEL_SUSPENDED_KEYS = 5,
	/* A version of an image records the download that it was made of. */
	STATE_LEVEL_ORIGINS = 5,
	/* A profile declares whether it erases, or else the nodes guess (proto/rule/profile/erases.h). */
	STATE_LEVEL_ERASES = 5,
	/* A one-time boot stores its phase and its last try, and results carry the try's token [P10]. */
	STATE_LEVEL_PHASES = 5,
	/* A service address records its last moves, and its owner answers the probes of other nodes. */
	STATE_LEVEL_ADDRESS_MOVES = 5,
	/* A client gets no address that a relay uses (ClientInfo.relay_ip). */
	STATE_LEVEL_RELAY_ADDRESSES = 5,
	/* The last level whose settings may have such columns (ctl/site/read/site_table.h). */
	STATE_LEVEL_TENTATIVE_COLUMNS = 5,
	/* A rollout may arm all of its hosts at once. */
	STATE_LEVEL_ROLLOUTS_TOGETHER = 5,
	/* A client knows all states of a boot. */
	STATE_LEVEL_BOOT_CAUSES = 5,
	/* Templates have the filters spaces, commas and sh_list. */
	STATE_LEVEL_LIST_FILTERS = 5,
	/* Templates have the names installed.NAME and network.NAME. */
	STATE_LEVEL_SYSTEM_NAMES = 5,
	/* A host gives up a card of its inventory to a host that names it (proto/msg/msg_cards.h). */
	STATE_LEVEL_INVENTORY_CARDS = 6,
	/* Waiting for a turn to download uses up no time limit (Seen.waiting). */
	STATE_LEVEL_QUEUES = 6,
	/* A one-time boot records why its machine has stopped (Once.finding). */
	STATE_LEVEL_FINDINGS = 6,
	/* The result of a power command is stored with its diagnostic code. */
	STATE_LEVEL_POWER_CODES = 6,
	/* Not of what is applied: every node continues the HTTP downloads of the others. */
	STATE_LEVEL_TAKEOVER = 6,
	/* A rollout that arms its hosts together pins no profile. */
	STATE_LEVEL_UNPINNED = 6,
	/* `again` and `old_profile` are required only where a disk is at risk [P10]. */
	STATE_LEVEL_NARROW_GUARDS = 6,
	/* A rollout keeps its planned disks, and fails a host that would get no permit [P10]. */
	STATE_LEVEL_READY_HOSTS = 6,
	/* Every cancel and lock takes a host out of its rollouts, and a harmless boot does not [P10]. */
	STATE_LEVEL_TAKEN_OUT = 6,
	/* A card that is back in its first machine no longer counts as moved. */
	STATE_LEVEL_RETURNED_CARDS = 6,
	/* Decisions about a machine use model_resolve(), and a permit needs a reason [P10]. */
	STATE_LEVEL_RESOLVED = 6,
	/* Every node serves boot trees, so a boot file can keep its name (node/boot/boot_tree.h). */
	STATE_LEVEL_TREES = 6,
	/* Every node answers a HostsChange, so a retry of one may go to any node. A removal can require
	 * that its host is not locked. */
	STATE_LEVEL_HOSTS_CHANGES = 6,
	/* Every node answers the probes of its boot services. */
	STATE_LEVEL_REACH_PROBES = 6,
	/* Nodes recognise AGENT_NETWORK_CONFIG_UNNAMED as a generated text. */
	STATE_LEVEL_UNNAMED_CARDS = 6,
	/* A request for a fallback address ends the offers that the cluster has made to its client. */
	STATE_LEVEL_FALLBACK_CHOSEN = 6,
	/* An arming stores its machine and its disk, and a permit is granted only for these [P10]. */
	STATE_LEVEL_TARGETS = 7,
	/* In a pair, leases end by agreement. */
	STATE_LEVEL_PAIRS = 7,
	/* The database has checksums, and a node replaces a damaged one from its peers [P12]. */
	STATE_LEVEL_HEALING = 7,
	/* A cancel and a reset are judged by recorded facts, which include the answers served [P10]. */
	STATE_LEVEL_FACTS = 7,
	/* Settings.hold_installers. */
	STATE_LEVEL_HELD_INSTALLERS = 7,
	/* The refusal of a cancel says if no host has the name. */
	STATE_LEVEL_UNKNOWN_CANCEL = 7,
	/* pxectl knows ONCE_STATUS_WAITING. */
	STATE_LEVEL_WAITING_STATUS = 7,
	/* An image is published once every running server has it. */
	STATE_LEVEL_COPIED_IMAGES = 7,
	/* A push is refused if another one was accepted since it began. */
	STATE_LEVEL_ORDERED_PUSHES = 7,
	/* The refusal of a service address in a fallback pool names the pool's node. */
	STATE_LEVEL_NAMED_OWNERS = 7,
	/* A follower must prove with a receipt that another node was rolled back. */
	STATE_LEVEL_RECEIPTS = 7,
	/* A machine's record has its link, and an automatic address is one that the host can use. */
	STATE_LEVEL_LINKS = 7,
	/* Settings.arming_limit_s. */
	STATE_LEVEL_ARMING_LIMIT = 8,
	/* A request for answers uses no try and ends no arming. */
	STATE_LEVEL_UNCOUNTED_ANSWERS = 8,
	/* A repeated arming keeps the try of an installer that is still loading. */
	STATE_LEVEL_KEPT_TRIES = 8,
	/* A network boot to the local disk ends the guard against resets. */
	STATE_LEVEL_DISK_BOOTS = 8,
	/* A UUID that only DHCP has shown binds no arming. */
	STATE_LEVEL_UNBOUND_UUIDS = 8,
	/* A refused permit fails its one-time boot. */
	STATE_LEVEL_FINAL_REFUSALS = 8,
	/* The plan of a disk follows the variable `disk` and the machine's last installation [P10]. */
	STATE_LEVEL_LAST_DISKS = 8,
	/* Templates have the filters item_lines and item_array. */
	STATE_LEVEL_ITEM_FILTERS = 8,
	/* The drained server of a pair does not vote. */
	STATE_LEVEL_DRAINED_VOTES = 8,
	/* Reverted voters elect the newest of them, if all members answer. */
	STATE_LEVEL_REVERTED_VOTERS = 8,
	/* A node's address can be reserved for the host that has the node's network card. */
	STATE_LEVEL_SERVER_HOSTS = 8,
	/* The recipes of 0.8.0 are recognised in profiles without Profile.permit [P10]. */
	STATE_LEVEL_RECIPES_0_8 = 8,
	/* A node records the host name and the network cards of its server. */
	STATE_LEVEL_SERVERS = 8,
	/* An ended lease keeps its record, and leases end by agreement in any cluster [R11]. */
	STATE_LEVEL_ENDED_LEASES = 8,
	/* Member.other_segment. */
	STATE_LEVEL_REMOTE_NODES = 8,
	/* Settings.hosts_file. */
	STATE_LEVEL_HOSTS_FILE = 8,
	/* A node that knows this level sends its conditions, whatever the level of the state is. */
	STATE_LEVEL_CONDITIONS = 8,
	/* Every node sends EVENT_NFS_READ, so the history can wait for it. */
	STATE_LEVEL_NFS_EVENTS = 8,
};

#endif
