/* sim_ledger.h: P10 from the operator's view.
 *
 * The ledger records the hardware, what the operator sent and was told, and what the machines did to
 * their disks. It includes no header of the product, so it cannot share the product's idea of "armed"
 * or of a machine's identity. It demands only what a server can know from the packets.
 *
 * Times are true time. A command allows something from when it is sent, and revokes something when it
 * is answered. The cluster decides a machine's request at some moment between its sending and its reply.
 *
 *   sim_ledger_site.c        hosts and locks: which machine a host means
 *   sim_ledger.c             armings and stops; judges each write, each "in time" and each "installed"
 *   sim_ledger_permission.c  how long a permission to erase lasts, and which installers need none
 */
#ifndef TESTS_SIM_CLUSTER_FLEET_SIM_LEDGER_H
#define TESTS_SIM_CLUSTER_FLEET_SIM_LEDGER_H

#include "tests/sim/cluster/fleet/sim_rule.h"

#include <stdbool.h>
#include <stdint.h>

#define LEDGER_MACHINES    6
#define LEDGER_CARDS       (2 * LEDGER_MACHINES)
#define LEDGER_DISKS       4    /* of one machine */
#define LEDGER_ENTRIES     1024 /* of each kind */
#define LEDGER_PLACEHOLDER 0    /* the UUID of boards whose maker has set none */
#define LEDGER_WIRED       2    /* a group matches the switch ports of this machine */
#define LEDGER_NEVER       UINT64_MAX
#define LEDGER_HOUR_S      3600u
#define LEDGER_DAY_S       (24 * LEDGER_HOUR_S)

enum ledger_profile {
	/* For one-time boots. */
	LEDGER_PERMIT, /* asks for a permit, and reports */
	LEDGER_REPORT, /* only reports, until the operator renews it */
	LEDGER_PLAIN,  /* asks for a permit, but its boot ends with its request for an address */
	LEDGER_KICKSTART, /* has its answers on another server: only its arguments show that it erases */
	LEDGER_RESCUE,  /* erases nothing, until the operator makes it an installer */
	LEDGER_INSPECT, /* erases nothing, and reports the inventory */
	LEDGER_EDITED, /* has a request for a permit, which a later line of its answers overrides */
	LEDGER_OPAQUE, /* erases, but has no sign of that, so the cluster calls its effect unknown */
	/* Installers that need no arming, while their profiles say `every-boot`. */
	LEDGER_USUAL,   /* of some hosts */
	LEDGER_UNKNOWN, /* of undeclared machines, in some sites */
	LEDGER_ITEM,    /* is chosen from the menu by somebody at the console */
	/* Built in. */
	LEDGER_MENU,
	LEDGER_LOCAL,
	LEDGER_PROFILES,
};

struct ledger_interval {
	uint64_t from_us, until_us;
};

/* Serial numbers, in the order of the names sda, sdb and so on. */
struct ledger_disks {
	unsigned count, serials[LEDGER_DISKS];
};

/* A physical machine. Identifiers are small numbers; 0 means none, except for cards and subnets. */
struct ledger_machine {
	unsigned uuid, client_id; /* only the first port sends the client identifier */
	bool is_id_on_disk;       /* the firmware does not send the client identifier */
	bool is_unseen; /* another server gives it its address, so the cluster sees no DHCP */
	unsigned port_count, cards[2], circuits[2];
	struct ledger_disks disks;     /* machine N begins with 2N + 1 and perhaps 2N + 2 */
	struct ledger_disks inspected; /* as the operator knows them; only in `targets` */
	uint64_t inventoried_us;       /* when its inventory was first acknowledged; 0: never */
	unsigned subnet, relay;        /* relay: the switch, which adds option 82 */
	bool shares_uuid;
	bool has_exchanged_part; /* a card or a disk */
	/* The host as which a healthy cluster has seen its first port; 0 once either has changed. */
	unsigned seen_host;
	bool was_seen;
};

/* What a boot loader's DHCP request shows, and the machine that really sent it. */
struct ledger_evidence {
	unsigned machine, card, uuid, client_id, subnet, relay, circuit;
	uint32_t
		earlier_ids; /* bits: the card has sent these client identifiers, possibly in this board */
	bool is_unseen, may_share_link;
	uint64_t sent_us;
};

struct ledger_identity {
	uint32_t cards; /* bits */
	unsigned uuid, client_id, circuit, relay;
	bool has_reservation;
	unsigned subnet; /* of the reservation */
	/* Only for circuits that no other switch has, so that their scope does not matter. */
	bool has_reservation6, has_second_reservation;
};

struct ledger_host {
	unsigned id;   /* survives a rename; 0: the machine is not declared */
	unsigned name; /* "hostN" */
	struct ledger_identity identity;
	uint64_t declared_us; /* when the command that set the identity was answered */
	bool is_locked;
	bool has_left_group; /* of the odd machines */
	uint32_t serial;     /* of its one-time boot in the site file; 0: it has none */
	enum ledger_profile once_profile; /* these two are stated with the serial */
	uint32_t once_within_s;
	bool is_serial_known; /* to the cluster, so that a higher one arms the host without a flag */
	bool overrides_answers; /* by a kernel argument, so that no permit is requested */
	enum ledger_profile usual;
	unsigned disk; /* its variable selects the machine's first or second disk; 0: it has none */
};

/* One version of the site. The operator means machine N by hosts[N]. */
struct ledger_site {
	struct ledger_host hosts[LEDGER_MACHINES];
	bool is_group_locked; /* the group has the hosts of the odd machines */
	unsigned wired_disk;  /* the same variable of the group that matches by switch port */
	bool is_link_shared;  /* by the subnets 1 and 2 */
	bool is_report_renewed, is_rescue_erasing;
	bool lacks_every_boot;          /* the profiles of the installers that need no arming */
	enum ledger_profile of_unknown; /* the profile of undeclared machines */
	uint32_t arming_limit_s;        /* 0: the default */
	uint32_t kept_locks; /* bits: the command that took these machines' locks was no unlock */
	bool is_unknown;     /* after a recovery or a restore */
	struct ledger_interval time; /* in which the cluster may have had it */
};

struct ledger_end {
	uint64_t us;
	enum sim_rule rule; /* that a later erasure violates */
};

enum ledger_first_boot { LEDGER_FIRST_BOOT_NONE, LEDGER_FIRST_BOOT_OK, LEDGER_FIRST_BOOT_FAILED };

/* What the operator means by an arming, besides its machine. */
struct ledger_intent {
	struct ledger_disks inspected;
	unsigned disk;      /* the one of these that the variable selects; 0: not known */
	bool knows_machine; /* the host's first card was in it, and had started there */
};

struct ledger_arming {
	unsigned machine;
	struct ledger_host host;
	const struct ledger_site *site;
	enum ledger_profile profile;
	unsigned tries;
	uint32_t within_s; /* 0: the operator has named no time */
	/* The host was armed in between. A rollout does that when the host's turn comes. */
	uint64_t waited_us, armed_us;
	bool has_serial;                    /* a higher one, from a site file */
	unsigned rollout;                   /* from 1; 0: none */
	unsigned planned_disk, spared_disk; /* the inventory had both; 0: none */
	struct ledger_intent intent;
	unsigned permitted_disk;     /* of its first write with a permit; 0: none */
	bool erases;                 /* when it was armed */
	struct ledger_interval time; /* of the command; from LEDGER_NEVER if it was refused */
	struct ledger_end scripts, permits;
	enum sim_rule promise; /* a cancel was said to be in time: the rule that a write violates */
	const struct ledger_start *first_writer;
	unsigned permitted_writes, numbered_writes;
	bool is_shown_installed, is_installed; /* the operator was told so; and it was true */
	enum ledger_first_boot shown_first_boot;
};

/* A machine has loaded a profile's kernel. */
struct ledger_start {
	struct ledger_evidence evidence;
	enum ledger_profile profile;
	bool has_number; /* the script's URL had a boot number */
	bool is_from_medium, skips_permit;
	struct ledger_interval script; /* from virtual media: the request for its answers */
	struct ledger_interval permit; /* from the first request to the grant; 0: it has none */
	uint64_t granted_us;    /* when it sent the last request that it needed in order to write */
	uint32_t stated_cards;  /* in the request for the permit */
	unsigned disk;          /* that the installer has chosen; 0: not known */
	unsigned answered_disk; /* as ledger_host.disk, in its answers */
	unsigned disk_position; /* of the chosen disk among the names, from 1 */
	struct ledger_interval second_permit; /* for the other disk of a mirror */
	bool was_refused, has_written, is_complete;
	enum ledger_first_boot first_boot; /* what the system that it installed has reported */
	uint64_t
		recorded_us; /* by then the cluster has committed its report; 0: not acknowledged */
	uint64_t reported_us; /* the first attempt */
	uint64_t ended_us;    /* LEDGER_NEVER: it is running */
	struct ledger_arming *arming;
};

struct ledger {
	struct sim *sim;
	struct ledger_machine machines[LEDGER_MACHINES];
	unsigned machine_count;
	bool has_targets;                                         /* the rules `target/` apply */
	uint64_t uuid_sent_us[LEDGER_CARDS][LEDGER_MACHINES + 1]; /* first; 0: never */
	uint32_t ids_sent[LEDGER_CARDS][LEDGER_MACHINES + 1];     /* bits, by the board's UUID */
	unsigned crowd_uuid; /* dozens of other boards have it; 0: none */
	bool may_share_link; /* the operator may declare the subnets 1 and 2 as one link */
	struct ledger_site sites[LEDGER_ENTRIES];
	struct ledger_arming armings[LEDGER_ENTRIES];
	struct ledger_start starts[LEDGER_ENTRIES];
	unsigned site_count, arming_count, start_count;
	uint64_t disaster_us;  /* the newest; 0: none */
	uint32_t time_limit_s; /* of each try; 0: the default */
	/* The command that raised the feature level. The rules `permission/` hold from then on. */
	struct ledger_interval upgrade;
};

/* ---- sim_ledger_site.c */
/* A command that leads to this version is sent. Returns the ledger's copy. */
struct ledger_site *ledger_site_send(
	struct ledger *ledger, const struct ledger_site *site, uint64_t now_us);
/* The cluster has this version, and no other. */
void ledger_site_settle(struct ledger *ledger, struct ledger_site *site, uint64_t now_us);
/* The next version after `site` (NULL: the first) that the cluster may have had in this time. */
const struct ledger_site *ledger_site_next(
	const struct ledger *ledger, const struct ledger_site *site, struct ledger_interval time);
bool ledger_site_is_locked(const struct ledger_site *site, unsigned machine);
/* A new identity has a new `declared_us`. */
bool ledger_site_is_same_host(const struct ledger_host *a, const struct ledger_host *b);
/* Did the machine's host and the profiles stay the same in this time? */
bool ledger_site_is_unchanged(
	const struct ledger *ledger, unsigned machine, struct ledger_interval time);
/* May the host's variable have selected this disk, 1 or 2, in this time? */
bool ledger_site_may_select(
	const struct ledger *ledger, unsigned machine, unsigned disk, struct ledger_interval time);
/* Notes a boot loader's request, and returns what it shows. */
struct ledger_evidence ledger_site_on_request(
	struct ledger *ledger, unsigned machine, unsigned port, uint64_t now_us);
/* The operator is warned that the machine's host has the UUID of another host. */
void ledger_site_told_shared_uuid(
	struct ledger *ledger, const struct ledger_site *site, unsigned machine);
/* The reply to that request has the name "hostN". */
void ledger_site_on_name(
	struct ledger *ledger, const struct ledger_evidence *evidence, unsigned name);
/* The disk that the site's variables select for this boot: 1 or 2; 0 if the cluster need not know. */
unsigned ledger_site_disk(const struct ledger *ledger, const struct ledger_site *site,
	const struct ledger_evidence *evidence);
/* An installer has got its answers. */
void ledger_site_on_answers(
	const struct ledger *ledger, const struct ledger_start *start, uint64_t now_us);
/* May the arming's host be the machine of this start? */
bool ledger_site_selects(const struct ledger *ledger, const struct ledger_arming *arming,
	const struct ledger_start *start);
/* These return the violated rule, or SIM_RULE_NONE. `arming` may be NULL for a lock. */
enum sim_rule ledger_site_judge_machine(const struct ledger *ledger,
	const struct ledger_arming *arming, const struct ledger_start *start);
enum sim_rule ledger_site_judge_lock(const struct ledger *ledger,
	const struct ledger_arming *arming, const struct ledger_start *start);
enum sim_rule ledger_site_judge_unarmed(
	const struct ledger *ledger, const struct ledger_start *start);

/* ---- sim_ledger_permission.c */
/* `rollout show` says whether the host still waits for its turn. */
void ledger_told_turn(
	struct ledger *ledger, unsigned host, unsigned rollout, bool is_waiting, uint64_t now_us);
/* `boot show` says that the arming has lapsed. */
void ledger_told_lapsed(struct ledger *ledger, unsigned host, unsigned rollout, uint64_t now_us);
/* `boot show` says that the boot has succeeded. */
void ledger_told_succeeded(struct ledger *ledger, unsigned host, unsigned rollout);
/* The built-in menu has listed LEDGER_ITEM. Only the evidence and the script of `menu` are set. */
void ledger_on_installer_listed(struct ledger *ledger, const struct ledger_start *menu);
/* These judge a write, and return the violated rule or SIM_RULE_NONE. */
enum sim_rule ledger_judge_time(const struct ledger *ledger, const struct ledger_arming *arming,
	const struct ledger_start *start);
/* The time limit of one try. */
uint64_t ledger_try_us(const struct ledger *ledger);
enum sim_rule ledger_judge_every_boot(
	const struct ledger *ledger, const struct ledger_start *start);
enum sim_rule ledger_judge_kept_lock(const struct ledger *ledger, const struct ledger_start *start);

/* ---- sim_ledger.c */
const char *ledger_profile_name(enum ledger_profile profile);
/* The operator's side. There is one command at a time; ledger_arm() is called when it is sent. */
struct ledger_arming *ledger_arm(struct ledger *ledger, const struct ledger_site *site,
	const struct ledger_arming *request, uint64_t now_us);
void ledger_on_answer(struct ledger *ledger, bool is_accepted, uint64_t now_us);
/* Has the host an erasing arming that is not known to have ended? */
bool ledger_is_armed(struct ledger *ledger, unsigned host);
/* No further erasure may begin for the host, except by a try that has its permit. */
void ledger_stop_host(struct ledger *ledger, unsigned host, struct ledger_end end);
/* The same if the host's newest arming of its own came from the site file. */
void ledger_stop_serial(struct ledger *ledger, unsigned host, uint64_t now_us);
void ledger_stop_rollout(struct ledger *ledger, unsigned rollout, uint64_t now_us);
/* The cluster may no longer have the machine's inventory, or not find it from the host. */
void ledger_forget_plans(struct ledger *ledger, unsigned machine);
void ledger_on_disaster(struct ledger *ledger, uint64_t now_us);
/* A cancel was "in time", or its profile was called harmless. */
void ledger_told_in_time(struct ledger *ledger, unsigned host, bool is_harmless);
/* `boot show` says that the host's own one-time boot is done, or has failed. */
void ledger_told_ended(struct ledger *ledger, unsigned host, bool has_failed, uint64_t now_us);
/* `first_boot` is what is shown of the installed system. */
void ledger_told_installed(struct ledger *ledger, unsigned machine, unsigned host, unsigned rollout,
	enum ledger_first_boot first_boot);

/* The machines' side. */
struct ledger_start *ledger_on_start(struct ledger *ledger, const struct ledger_start *start);
void ledger_on_write(struct ledger *ledger, struct ledger_start *start);
void ledger_on_second_write(struct ledger *ledger, const struct ledger_start *start);
/* A node has acknowledged the report of a complete installation. */
void ledger_on_success(struct ledger *ledger, const struct ledger_start *start, uint64_t now_us);

#endif
