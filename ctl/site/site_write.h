/* ctl/site/site_write.h: objects as a site file. Pure but for the stream. */
#ifndef CTL_SITE_SITE_WRITE_H
#define CTL_SITE_SITE_WRITE_H

#include "ctl/site/site.h"

/* All that the lists hold, as a site file. NULL: the kind is not written. 0 or -EIO. */
struct site_lists {
	const Pxe__ObjectList *settings, *profiles, *groups, *subnets, *pools, *hosts, *images;
};
int site_write(const struct site_lists *lists, const char *cluster, FILE *out);

#endif
