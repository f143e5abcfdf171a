/* ctl/lease/lease_files.h: which files hold the leases of another server, and in which order.
 *
 * Kea's periodic cleanup renames NAME to NAME.1, merges NAME.2 and NAME.1 into NAME.completed, and
 * renames that to NAME.2. When Kea starts, it reads NAME.completed if that exists, else NAME.2 and
 * NAME.1, and then NAME. Later entries replace earlier ones.
 *
 * dnsmasq and dhcpd keep all leases in one file. dhcpd's NAME~ is the version before its last
 * rewrite, and dhcpd does not read it.
 */
#ifndef CTL_LEASE_LEASE_FILES_H
#define CTL_LEASE_LEASE_FILES_H

#include "ctl/import/common/import.h"

#define LEASE_FILES_MAX 3

/* All strings are the import's memory. */
struct lease_files {
	const char *path[LEASE_FILES_MAX]; /* oldest first */
	size_t count;                      /* at least 1; if it is 1, the file may not exist */
	const char *note;                  /* for the operator; NULL: none */
};

/* These look at the file system. For Kea, `path` may be any file of the set. */
void lease_files_of_kea(struct import *im, const char *path, struct lease_files *ret_files);
void lease_files_of_dhcpd(struct import *im, const char *path, struct lease_files *ret_files);
void lease_files_of_dnsmasq(struct import *im, const char *path, struct lease_files *ret_files);

#endif
