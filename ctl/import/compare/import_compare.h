/* ctl/import/compare/import_compare.h: `import ... --compare`: what the old server tells machines, by its
 * files, beside what the cluster would tell them now.
 */
#ifndef CTL_IMPORT_COMPARE_IMPORT_COMPARE_H
#define CTL_IMPORT_COMPARE_IMPORT_COMPARE_H

#include "ctl/cli/ctl.h"
#include "ctl/import/source/old.h"

/* machines: to show with all that they are told: hardware addresses, or client identifiers and names
 * of hosts of the files; none: every client of old_client_each(), and only what
 * differs. CTL_OK: nothing does; CTL_NO: something. */
int import_compare(struct ctl *ctl, struct old *old, const char *const *machines, size_t count);
/* By hardware address, client identifier (as in site files, or "id:...") or name; NULL: none. */
const struct old_scope *import_compare_host(const struct old *old, const char *text);

#endif
