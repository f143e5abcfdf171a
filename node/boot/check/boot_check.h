/* node/boot/check/boot_check.h: finds the profiles that machines are configured to boot and cannot.
 *
 * A profile is checked if the cluster, a subnet, a group, a host or a pending one-shot boot names
 * it, or if the menu of such a profile does. The checks are the parts of boot_preview.h that no machine changes. A profile
 * that is named for one architecture must boot on that one. Any other must boot on at least one,
 * because a site needs boot loaders only for the machines that it has.
 *
 * No clock and no I/O, except through `lists`. The cost is a few lookups for each profile in
 * use. The hosts are searched only to name the user of a profile that cannot boot.
 */
#ifndef NODE_BOOT_BOOT_CHECK_H
#define NODE_BOOT_BOOT_CHECK_H

#include "node/boot/boot.h"
#include "proto/diag/diag.h"
#include "proto/rule/warning/warning.h"

#define BOOT_CHECK_FAULTS_MAX 4

#define BOOT_CHECK_PIECE_USES 1024 /* pairs of a profile and an architecture */

struct boot_fault {
	char profile[64];  /* the first profile with this cause */
	char user[96];     /* what names it: "host n07", "the cluster" */
	struct diag cause; /* what is wrong, and what to do */
};

struct boot_report {
	struct boot_fault fault[BOOT_CHECK_FAULTS_MAX]; /* each has a different cause */
	size_t fault_count;
	bool has_more;   /* there are further causes */
	size_t next_use; /* where the next piece begins; 0: the report is complete */
};

/* Checks the next BOOT_CHECK_PIECE_USES, and adds to the report, which is all zero at first. If the
 * configuration changes between pieces, some may be left out. A file whose presence `lists` cannot
 * tell is assumed to exist. */
void boot_check(const struct model *model, struct boot_lists lists, struct boot_report *report);

/* Returns those of BOOT_PART_LOADER and BOOT_PART_FILES for which the profile has its files. */
unsigned boot_check_files(const struct model *model, struct boot_lists lists, const char *profile);
/* Warns if the profile is in use, and lacks a file of the parts `whole`, which it had before a change. */
void boot_check_lost_file(const struct model *model, struct boot_lists lists, const char *profile,
	unsigned whole, const struct warning_check *warnings);

#endif
