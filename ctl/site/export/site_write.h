/* ctl/site/export/site_write.h: objects as a site file. Pure but for the stream. */
#ifndef CTL_SITE_SITE_WRITE_H
#define CTL_SITE_SITE_WRITE_H

#include "ctl/site/read/site.h"

/* Writes the objects of the lists, which are indexed by kind, as a site file. 0 or -EIO. */
int site_write(const Pxe__ObjectList *const lists[KIND_MAX], FILE *out);
/* The same with site_json_print(). */
int site_write_json(const struct ctl *ctl, const Pxe__ObjectList *const lists[KIND_MAX]);
/* Prints the hosts as a CSV table, unless reading it would not give the same hosts. Returns an exit code,
 * after printing any error. */
int site_write_csv(const struct ctl *ctl, const Pxe__ObjectList *hosts);

#endif
