/* ctl/object/edit_iso.h: how operators name a profile's ISO: FILE in its image, IMAGE/FILE, or an
 * IMAGE that has one. The profile always stores the image and the file apart. */
#ifndef CTL_OBJECT_EDIT_ISO_H
#define CTL_OBJECT_EDIT_ISO_H

#include "ctl/cli/command.h"
#include "ctl/cli/ctl.h"

/* Moves IMAGE of an `iso` that is IMAGE/FILE into `image`. False: it has no '/'. */
bool edit_iso_split(Pxe__Profile *profile);

/* After the command's fields were set: resolves --iso, and refuses an ISO as --kernel. May ask the
 * cluster for the image's files. An exit code, reported unless CTL_OK. */
int edit_iso(struct ctl *ctl, const struct invocation *in, Pxe__Profile *profile);

#endif
