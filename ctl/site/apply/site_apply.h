/* ctl/site/apply/site_apply.h: compares and pushes the images of a site file. */
#ifndef CTL_SITE_SITE_APPLY_H
#define CTL_SITE_SITE_APPLY_H

#include "ctl/site/plan/site_plan.h"

#include <jansson.h>

struct site_images {
	size_t count;     /* that differ from the cluster's */
	bool has_suspect; /* without `push`: one would need a confirmation (image_guard.h) */
	json_t *changes;  /* an item of the report's `changes` for each; the caller frees it */
};

/* Images of the file whose files are not those that the cluster has: each is told on `out` and,
 * with `push`, pushed. An exit code. */
int site_apply_images(struct ctl *ctl, struct site *site, const struct site_have *have, bool push,
	FILE *out, struct site_images *ret_images);
/* Warns of files that profiles need and the file's images lack. Call it after all other changes,
 * which may adapt the profiles. */
void site_apply_check_images(struct ctl *ctl, struct site *site);

/* ---- the images of a site file whose `from` is the name of a system.
 *
 * Such an image is downloaded if the cluster lacks it, or has it from another name. The publisher is never
 * asked for a newer file, and only a push uses the network. */

/* Reports unknown names, and keys that do not go together, as errors of the site. */
void site_named_check(const struct ctl *ctl, struct site *site);

#endif
