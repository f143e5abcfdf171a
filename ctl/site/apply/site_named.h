/* ctl/site/apply/site_named.h: the images of a site file whose `from` is the name of a system.
 *
 * Such an image is downloaded if the cluster lacks it, or has it from another name. The publisher is never
 * asked for a newer file, and only a push uses the network. */
#ifndef CTL_SITE_SITE_NAMED_H
#define CTL_SITE_SITE_NAMED_H

#include "ctl/site/apply/site_apply.h"

/* Reports unknown names, and keys that do not go together, as errors of the site. */
void site_named_check(const struct ctl *ctl, struct site *site);
/* As site_apply_images(), for one such image. */
int site_named_image(struct ctl *ctl, const struct site_object *object, bool push, FILE *out,
	struct site_images *images);

#endif
