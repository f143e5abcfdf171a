/* ctl/cli/var_file.h: variables whose values are read from files. Blocks on the disk. */
#ifndef CTL_CLI_VAR_FILE_H
#define CTL_CLI_VAR_FILE_H

#include "ctl/cli/command.h"
#include "proto/base/arena.h"

#define VAR_FILE_OPTION    "var-file"
#define VAR_FILE_BYTES_MAX 65536 /* more than the longest value has with CR LF */
#define VAR_FILE_WHY_BYTES 200
/* For each command that has --var. */
#define VAR_FILE_ROW                                                                               \
	{                                                                                          \
		VAR_FILE_OPTION, "NAME=FILE", true,                                                \
			"variable from a file, such as ssh_key or the script first_boot"           \
	}

/* Returns the length of the value in a file's decoded text, which excludes the white space at its end.
 * Returns 0 with the reason if the text cannot be a value. Pure. */
size_t var_file_value_bytes(const char *text, char ret_why[VAR_FILE_WHY_BYTES]);

/* Replaces each --var-file NAME=FILE by --var NAME=VALUE, and the setting var-file.NAME=FILE by
 * var.NAME=VALUE. The new texts are in `arena`. Returns CTL_OK, or CTL_USAGE after printing the error. */
int var_file_expand(const struct ctl *ctl, struct invocation *in, struct arena *arena);

#endif
