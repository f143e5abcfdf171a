/* ctl/image/cmd_push.h: what `image push` and `image add` share. */
#ifndef CTL_IMAGE_CMD_PUSH_H
#define CTL_IMAGE_CMD_PUSH_H

#include "ctl/cli/command.h"
#include "ctl/image/download/checksum.h"

/* Validate the name and the options; push `paths`, one for each
 * argument after the name. A download is unpacked even if its name does not say that it is an archive. */
int cmd_push_check(const struct ctl *ctl, const struct invocation *in);
int cmd_push_paths(
	struct ctl *ctl, const struct invocation *in, const char *const *paths, bool are_downloads);
/* Prints that the file has its checksum, if there is one. */
void cmd_push_note_verified(
	const struct ctl *ctl, const char *path, const struct checksum *checksum);

#define FILES_OPTION                                                                                                           \
	{                                                                                                                      \
		"files", NULL, false,                                                                                          \
			"files and templates for diskless machines, with their modes, owners and links; later pushes imply it" \
	}

#endif
