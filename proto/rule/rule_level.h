/* proto/rule/rule_level.h: the levels of the replicated state (store/model/state_level.h) that this
 * program knows, for nodes and for pxectl. Pure.
 */
#ifndef PROTO_RULE_RULE_LEVEL_H
#define PROTO_RULE_RULE_LEVEL_H

#include <stdint.h>

/* The feature levels, and what each one changes in `apply`. The first commit after a release raises
 * STATE_LEVEL_MIN to the level of that release, and removes its names and their gates. */
enum state_level {
	/* The previous release. No command is applied to an older state (store/migrate). */
	STATE_LEVEL_MIN = 8,
	/* Every record has its current form. */
	STATE_LEVEL_CURRENT_RECORDS = 9,
	/* Put.keep_protection. */
	STATE_LEVEL_KEEP_FLAGS = 9,
	/* Profile.every_boot, without which an unattended installer is no usual profile. */
	STATE_LEVEL_EVERY_BOOT = 9,
	/* Only its own report shows that an installed system has booted. BootOnce.until_booted. */
	STATE_LEVEL_BOOT_REPORT = 9,
	/* The first serial of a host is only recorded, and a site file disarms what it has armed. */
	STATE_LEVEL_SERIAL_SOURCES = 9,
	/* Armings and idle rollouts lapse by default, and every try has a time limit. */
	STATE_LEVEL_LAPSE = 9,
	/* Only `locked: no` ends a lock, and a lock also covers profiles whose effect is unknown. */
	STATE_LEVEL_FIRM_LOCKS = 9,
	/* A late report gives a one-time boot whose result was unknown its result. */
	STATE_LEVEL_LATE_RESULTS = 9,
	/* A replaced version stays while a machine that may have mounted it has a lease. */
	STATE_LEVEL_MOUNTED_VERSIONS = 9,
	/* A pool that reuses addresses retains only the leases of residents. retain-leases is on by default. */
	STATE_LEVEL_RESIDENTS = 9,
	/* A machine's previous address is recalled from a fallback pool, outlasts an unused offer, and can be imported. */
	STATE_LEVEL_RECALL = 9,
	/* Diskless machines get files and report. A secret of templates is part of the configuration's revision. */
	STATE_LEVEL_FILES = 9,
	/* Of several machines that bar an erasure, the reason names the same one on every node. */
	STATE_LEVEL_ORDERED_BARS = 9,
};

/* The highest one. */
uint32_t rule_level_max(void);
/* The release that brought a level, or else "an earlier version" or "a newer version". */
const char *rule_level_release(uint32_t level);
/* What is to be installed to know it: "0.9.0 or newer". */
const char *rule_level_needs(uint32_t level);

#endif
