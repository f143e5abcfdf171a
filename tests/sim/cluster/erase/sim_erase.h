/* sim_erase.h: the modes that check P10 on the disks of simulated machines.
 *
 *   sim_loop.c         libuv's timers and wake-ups, events and the clock, in simulated time
 *   sim_http.c         a node's real node/files/request and node/tracking/machines, and requests to them
 *   sim_machine.c      machines: boot loader, installer and disk
 *   sim_site.c         the operator
 *   sim_site_profile.c the installers' profiles
 *   sim_erase_check.c  what the operator allowed, what the machines did, and the verdict
 *   sim_erase.c        a run
 */
#ifndef TESTS_SIM_CLUSTER_ERASE_SIM_ERASE_H
#define TESTS_SIM_CLUSTER_ERASE_SIM_ERASE_H

#include "tests/sim/cluster/node/sim_http.h"

#define SIM_MACHINES_MAX 6 /* machine N is client N; 2N and 2N + 1 share a UUID */
#define SIM_SPANS_MAX    1024
#define SIM_STARTS_MAX   1024
#define SIM_OPEN         UINT64_MAX
/* The time limit of a rollout's installer that asks for a permit. */
#define SIM_EDITION_LIMIT_S 90

enum sim_installer {
	SIM_INSTALLER_PERMIT, /* asks for a permit, and repeats its report */
	SIM_INSTALLER_REPORT, /* only reports, and asks for no permit */
	SIM_INSTALLER_SILENT, /* does neither */
	SIM_INSTALLERS,
};
/* The names of their profiles. */
extern const char *const sim_installer_names[SIM_INSTALLERS];

/* In true time. The cluster decided a request at some moment in between. */
struct sim_interval {
	uint64_t from_us, until_us;
};

enum sim_span_kind {
	SIM_SPAN_ARMED,
	SIM_SPAN_UNLOCKED,
	SIM_SPAN_USUAL,   /* the usual profile erases */
	SIM_SPAN_ATTEMPT, /* an arming by a rollout; sim_rollout_check.c judges its time */
};

/* Something that the operator allowed: from when the command was sent, until the answer to the
 * command that revoked it. */
struct sim_span {
	enum sim_span_kind kind;
	uint32_t machines; /* bits; two if a host has only a UUID */
	struct sim_interval time;
	/* The rest is of armings. */
	uint64_t armed_ms; /* as `boot show` said; 0: the operator got no answer */
	enum sim_installer installer;
	unsigned tries;
	unsigned erasures_shown; /* when it was cancelled; UINT_MAX: it was not */
	bool is_ended_by_lock;
	bool is_shown_installed;
};

/* One start of an installer. */
struct sim_start {
	unsigned machine;
	enum sim_installer installer;
	uint64_t armed_ms; /* in its script; 0: it is the usual profile */
	bool has_number;   /* the script was requested with a boot number */
	bool is_rerun;     /* of the start before, with a new boot id and without a new script */
	struct sim_interval script, permit;
	uint64_t first_permit_us; /* when it first asked */
	bool names_arming;        /* in its request for a permit */
	bool has_foreign_answers; /* that request names another machine */
	bool has_written, has_succeeded, has_reported;
	bool is_unbootable;             /* the system that it installs */
	const struct sim_span *attempt; /* NULL: no rollout has armed it */
	uint64_t acknowledged_us;       /* its result; 0: it was not */
	uint64_t reported_us;           /* the first attempt */
	/* The unit of that system. `has_booted` means that it has reported a success. */
	char first_boot_url[SIM_URL_BYTES]; /* empty: it has none */
	bool fails_first_boot, is_silent, has_booted, has_sent_failure;
	uint64_t first_boot_us; /* when its report was first acknowledged; 0: it was not */
};

enum sim_stage {
	SIM_STAGE_OFF,
	SIM_STAGE_LOADER_DHCP,
	SIM_STAGE_SCRIPT,
	SIM_STAGE_INSTALLER_DHCP,
	SIM_STAGE_ANSWERS,
	SIM_STAGE_PERMIT,
	SIM_STAGE_WRITING,
	SIM_STAGE_REPORT,
	SIM_STAGE_DISK, /* the system on its disk runs */
};

struct sim_machine {
	struct sim_client *client;
	bool has_ipxe;         /* else GRUB, which has no boot number */
	uint32_t repeated_xid; /* of its loader, at every start; 0: a new one each time */
	enum sim_stage stage;
	uint32_t timer; /* number of the one that counts */
	ipaddr ip;
	char script_url[SIM_URL_BYTES], permit_url[SIM_URL_BYTES], report_url[SIM_URL_BYTES];
	unsigned retry; /* as in the URL of the script */
	unsigned requests_left;
	struct sim_request *request; /* that it waits for; NULL: none */
	struct sim_start *start;     /* the newest; NULL: none */
	struct sim_start *disk;      /* the newest that wrote; NULL: none */
	struct sim_start *old_disk;  /* an earlier complete system, on another disk; NULL: none */
	struct sim_start *system;    /* the one of these two that runs; NULL: none */
};

struct sim_erase {
	struct sim_machine machines[SIM_MACHINES_MAX];
	bool is_calm;           /* machines do not fail any more */
	unsigned stay_permille; /* that a running system is not restarted when its turn comes */
	struct sim_site *site;
	struct sim_rollouts *rollouts; /* NULL in other modes than those of sim_rollout.h */
	struct sim_span spans[SIM_SPANS_MAX];
	struct sim_start starts[SIM_STARTS_MAX];
	unsigned span_count, start_count;
	uint64_t disaster_us; /* of the newest recovery or restore; 0: none */
};

/* ---- sim_machine.c */
void sim_machine_setup(struct sim *sim);
void sim_machine_restart(struct sim *sim, struct sim_machine *machine);
/* Replaces the request that it was waiting for. With a body, the request is a POST. */
void sim_machine_request(
	struct sim *sim, struct sim_machine *machine, const char *url, const char *body);
/* It becomes an ordinary client. */
void sim_machine_retire(struct sim *sim, struct sim_machine *machine);

/* ---- sim_site.c */
void sim_site_setup(struct sim *sim);
/* Commits the object, during the setup. */
void sim_site_put(struct sim *sim, Pxe__Put *object);
/* Repeats an unanswered command, and reads the one-time boots. true: a command may follow. */
bool sim_site_poll(struct sim *sim);
void sim_site_draw(struct sim *sim);
/* Unlocks the machine, declares it by its MAC address and arms it, in one command. */
const struct sim_span *sim_site_install(struct sim *sim, unsigned machine);
/* Does the host of the machine's neighbour declare the UUID that both have? */
bool sim_site_declares_uuid(const struct sim *sim, unsigned machine);
/* Was the machine's host locked at any time since `since_us`? */
bool sim_site_was_locked(const struct sim *sim, unsigned machine, uint64_t since_us);
void sim_site_on_disaster(struct sim *sim);
void sim_site_free(struct sim_site *site);
/* The rest is for rollouts. One draw of the commands that meet a host in a rollout. */
void sim_site_interfere(struct sim *sim);
/* The command is answered by sim_rollout_on_answer(). */
void sim_site_send(struct sim *sim, Pxe__Command *command, const char *text);
/* false: the machine is not declared, and no host has the name. */
bool sim_site_name(const struct sim *sim, unsigned machine, char ret_name[16]);
bool sim_site_is_locked(const struct sim *sim, unsigned machine);

/* ---- sim_site_profile.c */
/* The part of sim_site_setup() that adds the installers and makes the disk the default. */
void sim_site_put_profiles(struct sim *sim);
/* As sim_site_send(). The script states the edition. */
void sim_site_send_profile(
	struct sim *sim, const char *name, enum sim_installer installer, unsigned edition);

/* ---- the files of sim_rollout.h. `model` is that of the node that has answered. */
void sim_rollout_on_answer(struct sim *sim, const struct model *model, bool is_ok);
/* Another command has succeeded. The machines are bits. */
void sim_rollout_on_site(
	struct sim *sim, const struct model *model, uint32_t withdrawn, uint32_t locked);
void sim_rollout_on_disaster(struct sim *sim);
/* A machine has got the script of a rollout. */
void sim_rollout_on_start(struct sim *sim, struct sim_start *start, unsigned edition);

/* ---- sim_erase_check.c */
struct sim_span *sim_span_open(struct sim *sim, enum sim_span_kind kind, uint32_t machines);
struct sim_start *sim_start_new(struct sim *sim, const struct sim_start *start);
/* Judges the whole history. No command of the operator may be unanswered. */
void sim_erase_check(struct sim *sim);

#endif
