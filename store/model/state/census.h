/* store/model/state/census.h: what the hosts, one-time boots, subnets and profiles name or are, in sum.
 * Pure; derived from the records.
 *
 * There can be 100 000 hosts and boots. A check consults these counts first, and
 * searches the records only to name the one that it has to report. */
#ifndef STORE_MODEL_STATE_CENSUS_H
#define STORE_MODEL_STATE_CENSUS_H

#include "proto/msg/once_phase.h"
#include "store/model/model.h"
#include "store/model/state/record.h"
#include "store/model/state/shelf.h"
#include "store/model/state/tally.h"

struct census_boots {
	uint64_t installations[PXE__ONCE_STATE__ONCE_UNKNOWN + 1]; /* by state */
	uint64_t phases[ONCE_PHASES];                              /* all one-time boots */
};

/* All zero is the census of an empty state. */
struct census {
	struct tally host_profiles; /* for any architecture */
	/* Of hosts that are not ignored: the profile; for one architecture, also a NUL and its name. */
	struct tally host_boots;
	struct tally host_groups;
	struct tally host_variables;      /* their names */
	struct hash_table group_members;  /* the hosts that name each group */
	struct tally common_uuid_hosts;   /* those that have no MAC address, by name */
	struct hash_table hosts_by_label; /* Pxe__Host: see model_has_host_label() */
	struct hash_table
		subnets_by_interface; /* Pxe__Subnet, by hash_string() of an additional one */
	struct tally open_profiles, open_images; /* of boots that are armed or claimed */
	struct tally suspect_profiles; /* those that erase on every machine, by erases_of() */
	size_t locked_hosts;           /* by their own setting */
	size_t private_keys;           /* objects; see private_key_find() */
	/* Machines whose firmware is known, by the protocol with which it loads its boot file. */
	size_t tftp_machines, http_machines;
	struct census_boots boots;
	struct tally waiting_rollouts; /* the numbers of the open rollouts in which hosts wait */
	/* By the number of a rollout: its stalled boots, and its done hosts whose first boot has failed or
	 * whose result is unknown. */
	struct tally stalled_boots, failed_first_boots, unknown_results;
	struct shelf disarmed; /* see model_each_disarmed() */
};

void census_fini(struct census *census);
/* Adds a one-time boot to the counts, or subtracts it. */
void census_count_boot(struct census_boots *boots, const Pxe__Once *once, bool is_added);
/* A record has changed from `old` to `now`; either may be NULL. */
void census_on_record(struct census *census, enum record_kind kind, const ProtobufCMessage *old,
	const ProtobufCMessage *now);

const struct census *model_census(const struct model *model);
/* Does the name or the hostname of a host make the same DNS label as `text`, by dns_label() for a
 * declared host? */
bool model_has_host_label(const struct model *model, const char *text);

/* The first host that names the group and whose name sorts after `name`; NULL: there is none. */
const Pxe__Host *group_members_after(
	const struct hash_table *groups, const char *group, const char *name);

/* Visits the records of the revisions from `first` to `last`. `kind` is RECORD_ONCE, or
 * RECORD_DETACHED_ONCE for the boots that were open when they were detached. */
void model_each_disarmed(const struct model *model, enum record_kind kind, uint64_t first,
	uint64_t last, void (*visit)(void *ctx, const void *record), void *ctx);

#endif
