/* ctl/image/named/named.h: a system that is named, such as debian:13: its verified file, and the image
 * that is made of it. Blocks on the network and the disk.
 *
 * Functions return an exit code and print the error. */
#ifndef CTL_IMAGE_NAMED_NAMED_H
#define CTL_IMAGE_NAMED_NAMED_H

#include "ctl/image/named/named_list.h"
#include "proto/rule/field/rule.h"

/* The row of --mirror in a command's options. */
#define NAMED_MIRROR_OPTION                                                                        \
	{                                                                                          \
		"mirror", "URL|DIR", false,                                                        \
			"for a system's name: use this copy of the publisher's files"              \
	}

struct named {
	struct ctl *ctl;
	struct catalog catalog;
	const struct catalog_download *download;
	const char *mirror; /* NULL: the publisher */
	struct named_list list;
	struct fetch_file file;
};

/* Finds the name in the catalogue, without using the network. `in` provides --mirror, --recipe and --var,
 * and may be NULL. Call named_close() in every case, with the command's result. */
int named_open(struct ctl *ctl, const struct invocation *in, const char *name,
	enum catalog_kind kind, struct named *ret_named);
void named_close(struct named *named, int result);

/* Prints a note if the catalogue states what a machine needs for this download. */
void named_print_needs(const struct ctl *ctl, const struct catalog_download *download);

/* Fails if the command has --mirror; for a command that has found no name among its arguments. */
int named_refuse_mirror(const struct ctl *ctl, const struct invocation *in);

/* Fails with `failure` if `word` is no file, but a system without its release, such as "debian". */
int named_refuse_incomplete(const struct ctl *ctl, const struct invocation *in, const char *word,
	enum ctl_exit failure);

/* Downloads and verifies the current file. It is then at `file.path`, and `list.origin` describes it. */
int named_fetch(struct named *named);

/* Makes the publisher's current file the current version of `image`. It downloads nothing if that is so
 * already. */
int named_push(struct named *named, const char *image);
/* The same within another command, whose result it is not. `current` is from named_current_version(). */
int named_push_as_step(struct named *named, const char *image, const Pxe__ImageVersion *current);

/* For a command that makes a profile: downloads `image` if it is missing, or with `updates` if there is a
 * newer file. An image that has another origin is never replaced. */
int named_provide(struct named *named, const char *image, bool updates);

/* The current version of an image, or NULL if it has none. */
int named_current_version(
	struct ctl *ctl, const char *image, const Pxe__ImageVersion **ret_version);

#endif
