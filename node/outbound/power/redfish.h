/* node/outbound/power/redfish.h: a power job as a sequence of Redfish requests (DMTF DSP0266).
 *
 *   root -> log in -> systems -> system -> plan -> log out
 *                                          |  ^
 *                       set the boot override, read it back   (redfish_boot.c)
 *                       reset, read the power state back      (redfish_reset.c)
 *
 * Either change may become a task, which is followed. A success is what was read
 * back, not what the controller acknowledged. A restart is sent once; when its result cannot be
 * established, the outcome is unsure. Controllers have few sessions, so the job logs out whatever
 * has gone wrong.
 *
 * Pure: redfish_next() takes a response and returns the next request.
 */
#ifndef NODE_OUTBOUND_POWER_REDFISH_H
#define NODE_OUTBOUND_POWER_REDFISH_H

#include "node/outbound/power/power_goal.h"
#include "node/outbound/power/redfish_reply.h"

#define REDFISH_BODY_BYTES 4096 /* a login whose every byte is escaped */
#define REDFISH_ETAG_BYTES 128

struct redfish_request {
	unsigned delay_ms; /* before it is sent */
	const char *method;
	char path[REDFISH_PATH_BYTES];
	char body[REDFISH_BODY_BYTES];  /* JSON; "": none */
	char token[REDFISH_PATH_BYTES]; /* X-Auth-Token; "": none */
	bool is_basic;                  /* with the user and password, by HTTP Basic */
	char etag[REDFISH_ETAG_BYTES];  /* If-Match; "": none */
};

enum redfish_step {
	REDFISH_ROOT,
	REDFISH_LOGIN,
	REDFISH_SYSTEMS,
	REDFISH_SYSTEM,
	REDFISH_RESET_INFO,
	REDFISH_PLAN,      /* no request: redfish_reset_plan() chooses the next step */
	REDFISH_BOOT_READ, /* for a current ETag */
	REDFISH_BOOT,
	REDFISH_BOOT_CHECK,
	REDFISH_RESET,
	REDFISH_RESET_CHECK,
	REDFISH_TASK,
	REDFISH_LOGOUT,
	REDFISH_OVER,
};

enum redfish_power {
	REDFISH_POWER_UNKNOWN,
	REDFISH_ON,
	REDFISH_OFF,
	REDFISH_POWERING_ON,
	REDFISH_POWERING_OFF,
};

/* The search in the collection of systems, which may have several pages. */
struct redfish_systems {
	char page[REDFISH_PATH_BYTES];
	unsigned pages;
	size_t count;
	char ids[120];
};

struct redfish_boot {
	char settings[REDFISH_PATH_BYTES]; /* the system's settings object; "": none */
	char mode[16];                     /* BootSourceOverrideMode as the system had it */
	char header_etag[REDFISH_ETAG_BYTES], body_etag[REDFISH_ETAG_BYTES];
	char refused_etag[REDFISH_ETAG_BYTES];
	bool is_etag_refused;
	unsigned etag_form, retries, checks;
	bool uses_settings, omits_mode;
	bool needs_off;  /* it was refused during the power-on self-test */
	bool is_doubted; /* the response to the last PATCH reported a problem */
	bool is_set;     /* and read back */
	bool is_open;    /* a PATCH may be in effect, and its result was not read yet */
	bool was_shown;  /* the network was read back as the target, in whatever mode */
	bool is_queued;  /* its task waits for the restart */
	bool is_legacy, lacks_mode, is_continuous;
	char problem[2][REDFISH_TEXT_BYTES]; /* of the system, and of its settings object */
};

struct redfish_reset {
	char target[REDFISH_PATH_BYTES], info[REDFISH_PATH_BYTES];
	unsigned allowed;  /* a bit for each ResetType that is of use here */
	unsigned rejected; /* the same for those that the controller turned out not to have */
	bool has_list;     /* of allowed types */
	unsigned type;     /* of the request */
	enum redfish_power power;
	bool in_two_steps; /* a cycle by switching off and on */
	bool was_cut;      /* the first of the two is done */
	bool is_open;      /* a request may be in effect, and its result was not read yet */
	bool sends_etag;
	unsigned refusals, checks, waits;
	char rejection[REDFISH_TEXT_BYTES]; /* of the first rejected type of this step; "": none */
	char doubt[REDFISH_TEXT_BYTES];     /* why it may not have been accepted; "": it was */
};

struct redfish_task {
	enum redfish_step of; /* BOOT or RESET */
	/* The task monitor is read first, then the Task resource; "": none, or finished with. */
	char monitor[REDFISH_PATH_BYTES], resource[REDFISH_PATH_BYTES];
	bool has_ended;     /* according to the monitor */
	unsigned queued_ms; /* for which it has not started */
};

struct redfish {
	/* Set by the caller; pointers are borrowed. */
	struct power_goal goal;
	const struct bmc *bmc;
	const char *user, *password; /* UTF-8; at most 127 and 255 bytes */

	enum redfish_step step;
	unsigned delay_ms, redirects, retries; /* of the step's request */
	char redirect[REDFISH_PATH_BYTES];     /* replaces the step's path; "": none */
	char sessions[REDFISH_PATH_BYTES], session[REDFISH_PATH_BYTES], token[REDFISH_PATH_BYTES];
	bool is_basic;
	char login_message[REDFISH_TEXT_BYTES]; /* why no session was created */
	char system[REDFISH_PATH_BYTES];
	struct redfish_systems systems;
	struct redfish_boot boot;
	struct redfish_reset reset;
	struct redfish_task task;

	struct power_outcome outcome;
};

/* The first request. All that the caller does not set must be 0. */
void redfish_begin(struct redfish *redfish, struct redfish_request *ret_request);
/* False: the job is over, and `outcome` is final. */
bool redfish_next(struct redfish *redfish, const struct redfish_answer *answer,
	struct redfish_request *ret_request);
/* Time is up, and the request returned last was not sent. Only the logout remains, if any. */
bool redfish_stop(struct redfish *redfish, struct redfish_request *ret_request);

#endif
