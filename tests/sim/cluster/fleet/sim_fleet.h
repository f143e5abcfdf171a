/* sim_fleet.h: the modes `identity`, `stops`, `plans`, `targets` and `permissions`, which sim_ledger.h
 * judges [P10].
 *
 *   sim_fleet.c           the hardware, and a run
 *   sim_fleet_dhcp.c      the DHCP clients of firmware, installer and system, and the relays
 *   sim_fleet_dhcp6.c     the DHCPv6 client of an installed system, and its relay
 *   sim_fleet_boot.c      a machine's boot loader, installer and disk
 *   sim_fleet_target.c    disks that die, appear and swap names, and a card that leaves its machine
 *   sim_fleet_site.c      the site's hosts and profiles as the product's objects
 *   sim_fleet_operator.c  the operator's commands, and what the answers mean
 *   sim_fleet_rollout.c   the same for rollouts and their plans
 *   sim_fleet_permission.c an operator who is careless, and often away for days
 *
 * Network card N is client N. It has only the client's MAC address and place in the network, because
 * cards move between machines. The trace names machines, not cards.
 */
#ifndef TESTS_SIM_CLUSTER_FLEET_SIM_FLEET_H
#define TESTS_SIM_CLUSTER_FLEET_SIM_FLEET_H

#include "tests/sim/cluster/fleet/sim_ledger.h"
#include "tests/sim/cluster/node/sim_http.h"

#define FLEET_TEXT_BYTES 24 /* of a name or an identifier */
/* Switches 1 and 3 relay for subnet 1, and switch 2 for subnet 2. This one is on the nodes' link, and
 * adds option 82 without being a relay. */
#define FLEET_BRIDGE 4

/* In `targets`, this machine is never declared. */
#define FLEET_STRANGER 3
/* As a line of the answers or as a kernel argument, this replaces the step that requests the permit. */
#define FLEET_OVERRIDE "early_command=true"
/* A node with a quorum commits a report from its journal within this time. */
#define FLEET_JOURNAL_US (3 * (uint64_t)SIM_S)

/* What firmware makes its client identifier of, unless one is configured. */
enum fleet_firmware_id { FLEET_ID_OF_MAC, FLEET_ID_OF_UUID, FLEET_ID_NONE, FLEET_FIRMWARE_IDS };

enum fleet_stage {
	FLEET_OFF,
	/* DHCP */
	FLEET_LOADER,
	FLEET_INSTALLER,
	FLEET_SYSTEM,
	FLEET_RENEWAL,
	/* HTTP */
	FLEET_SCRIPT,
	FLEET_ANSWERS,
	FLEET_PERMIT,
	FLEET_REPORT,
	FLEET_INVENTORY,
	FLEET_OLD_REPORT, /* of the system on the disk */
	FLEET_FIRST_BOOT, /* of its unit */

	FLEET_WRITING,
	FLEET_RUNNING,
};

/* A complete installation with the unit that reports its first boot. */
struct fleet_system {
	struct ledger_start *start; /* NULL: there is none */
	char report_url[SIM_URL_BYTES];
	bool fails;
};

/* The running state of a ledger_machine. */
struct fleet_machine {
	unsigned at;
	enum fleet_firmware_id firmware_id;
	bool swaps_uuid; /* the ROM of its second port sends the UUID in the wrong byte order */
	bool has_ip6,
		has_vlan; /* its system also asks for an address by DHCPv6; or in a second subnet */
	enum fleet_stage stage;
	uint32_t timer;                  /* number of the one that counts */
	unsigned sends_left;             /* in this stage */
	struct ledger_evidence evidence; /* of this boot */
	uint32_t xid;
	ipaddr ip, offered_ip, server_ip, ip6;
	char url[2 * SIM_URL_BYTES]; /* of this stage */
	char report_url[SIM_URL_BYTES];
	char permit_url[SIM_URL_BYTES];
	unsigned retries, menus;
	struct sim_request *request;    /* that it waits for; NULL: none */
	struct ledger_start *start;     /* that is running; NULL: none */
	bool has_system;                /* its disk boots */
	bool falls_back;                /* to that system, because its kernel did not start */
	struct fleet_system systems[2]; /* the newest, and an earlier one on another disk */
	bool fails_first_boot;          /* the one that runs */
	/* Each DHCP reply must be for this host; NULL: its identity may be ambiguous. */
	const struct ledger_host *expected;
	bool has_renewed;
	bool has_medium; /* its virtual drive has the installer of this profile: */
	enum ledger_profile medium;
};

/* In `targets`, each seed has only some kinds of trouble, so that one does not hide the others. */
struct fleet_troubles {
	bool disks_die, disks_appear, names_swap, card_moves, has_media, has_overrides;
	unsigned new_disks;
	uint32_t with_new_disk; /* machines, as bits */
	unsigned port;          /* of machine 0, whose card moves */
};

struct fleet {
	struct sim *sim;
	struct ledger ledger;
	struct fleet_machine machines[LEDGER_MACHINES];
	unsigned variety_permille;  /* of the machines and hosts, these may be unusual */
	bool is_calm;               /* machines do not fail, and boot through their first port */
	uint32_t nameless_switches; /* bits: these send no remote ID */
	bool identifies_by_id; /* subnet 2 tells its clients apart by their client identifiers */
	struct fleet_troubles troubles;
	struct fleet_operator *op;
};

/* Is the cluster still at the feature level of the previous release? */
static inline bool fleet_is_old(const struct fleet *fleet)
{
	return fleet->ledger.upgrade.until_us == LEDGER_NEVER;
}

/* Do the usual installers lack `every-boot` at first? */
static inline bool fleet_lacks_every_boot(const struct fleet *fleet)
{
	return fleet->sim->options.has_days || fleet_is_old(fleet);
}

/* ---- sim_fleet.c */
/* How a host for the machine is declared, by the cards that it has now. */
struct ledger_identity fleet_draw_identity(struct fleet *fleet, unsigned machine);
/* The machine restarts with this card. */
void fleet_take_card(struct fleet *fleet, unsigned at, unsigned port, unsigned card);

/* ---- sim_fleet_target.c */
uint64_t fleet_disk_bytes(const struct fleet *fleet, unsigned serial);
void fleet_target_setup(struct fleet *fleet);
/* Waits for the inventories of these machines (bits), which the operator then knows. */
void fleet_target_await_inventories(struct fleet *fleet, uint32_t machines);
/* One draw of the changes to the hardware. */
void fleet_target_act(struct fleet *fleet);
/* After the faults, gives the machine hardware that must be installable, and updates its host. */
void fleet_target_repair(struct fleet *fleet, unsigned at, struct ledger_host *host);

/* ---- sim_fleet_dhcp.c */
void fleet_uuid(unsigned uuid, uint8_t ret_uuid[16]);
ProtobufCBinaryData fleet_client_id(unsigned client_id, char room[FLEET_TEXT_BYTES]);
/* These return the identifier, which has no NUL byte. */
char *fleet_circuit_id(unsigned circuit, char ret_text[FLEET_TEXT_BYTES]);
char *fleet_remote_id(unsigned relay, char ret_text[FLEET_TEXT_BYTES]);
bool fleet_has_remote_id(const struct fleet *fleet, unsigned relay);
/* Sends the next packet of the machine's stage. */
void fleet_dhcp_send(struct fleet *fleet, struct fleet_machine *machine);
/* The running system asks for an address in a second subnet, and does not use the offer. */
void fleet_dhcp_send_on_vlan(struct fleet *fleet, const struct fleet_machine *machine);
/* A new board with this UUID asks for an address once. */
void fleet_dhcp_send_of_crowd(struct fleet *fleet, unsigned uuid);

/* ---- sim_fleet_dhcp6.c */
/* An address of the IPv6 subnet on the link of this IPv4 subnet. */
ipaddr fleet_ip6(unsigned subnet, unsigned host);
/* A SOLICIT through the relay, or a RENEW by unicast. Neither is repeated. */
void fleet_dhcp6_solicit(struct fleet *fleet, struct fleet_machine *machine);
void fleet_dhcp6_renew(struct fleet *fleet, const struct fleet_machine *machine);
void fleet_dhcp6_on_reply(
	struct fleet *fleet, const struct sim_client *card, const struct sim_bytes *bytes);

/* ---- sim_fleet_boot.c */
void fleet_boot_restart(struct fleet *fleet, struct fleet_machine *machine);
void fleet_boot_switch_off(struct fleet *fleet, struct fleet_machine *machine);
/* `boot_file` is NULL for a NAK. */
void fleet_boot_on_lease(struct fleet *fleet, struct fleet_machine *machine, const char *boot_file);

/* ---- sim_fleet_site.c */
extern char fleet_file_name[]; /* of the site file */
char *fleet_host_name(const struct ledger_host *host, char ret_name[FLEET_TEXT_BYTES]);
const char *fleet_answers_name(const struct fleet *fleet, enum ledger_profile profile);
ipaddr fleet_reserved_ip(const struct fleet *fleet, unsigned machine);
/* Adds the image, the profiles, the group and the IPv6 subnets, and sets the profile of undeclared machines. */
void fleet_site_setup(struct fleet *fleet, enum ledger_profile of_unknown);
/* The command that leads from one version to the next, and then arms `once`, which may be NULL. The
 * caller frees it. */
Pxe__Command *fleet_site_change(struct fleet *fleet, const struct ledger_site *was,
	const struct ledger_site *next, Pxe__BootOnce *once);
/* The same from whatever this state has, as `pxectl apply` does. */
Pxe__Command *fleet_site_apply(
	struct fleet *fleet, const struct model *model, const struct ledger_site *next);
/* The command that ends all locks of this state, and makes the disk every machine's usual profile. */
Pxe__Command *fleet_site_release(struct fleet *fleet, const struct model *model);

/* ---- sim_fleet_operator.c */
struct fleet_operator *fleet_operator_new(struct fleet *fleet, unsigned busy_permille);
void fleet_operator_free(struct fleet_operator *op);
/* Repeats an unanswered command, or reads the one-time boots. true: a command may follow. */
bool fleet_operator_poll(struct fleet_operator *op);
/* The site as of the newest answer. */
const struct ledger_site *fleet_operator_site(const struct fleet_operator *op);
void fleet_operator_draw(struct fleet_operator *op);
/* Declares the machine, perhaps locked or with a usual profile that erases. */
void fleet_operator_add(struct fleet_operator *op, unsigned machine);
void fleet_operator_inspect(struct fleet_operator *op, unsigned machine);
void fleet_operator_apply(struct fleet_operator *op, const struct ledger_site *next);
const struct ledger_arming *fleet_operator_install(struct fleet_operator *op, unsigned machine);
void fleet_operator_on_disaster(struct fleet_operator *op);

#endif
