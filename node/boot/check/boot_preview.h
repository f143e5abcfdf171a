/* node/boot/check/boot_preview.h: what a machine would boot, and whether that would work. Pure, except
 * through the source's lists, but uses the heap.
 *
 * A preview is the work from which a node writes the machine's script (boot_config.h): `work.choice` has
 * the profile and its scope, and `work.vars` the values and theirs. boot_erases.h tells for the same
 * client whether the profile erases a disk.
 *
 * Only certain failures count. What is not known until the machine boots, such as its address or the
 * node that serves it, is assumed to be defined. So is a file whose presence the lists cannot tell.
 */
#ifndef NODE_BOOT_CHECK_BOOT_PREVIEW_H
#define NODE_BOOT_CHECK_BOOT_PREVIEW_H

#include "node/boot/script/boot_script.h"
#include "proto/rule/variable/login.h"

/* The parts of a boot that can fail, as bits. */
enum boot_part {
	/* Without an architecture, any one will do, and the other parts then assume that one. */
	BOOT_PART_LOADER = 1 << 0,
	BOOT_PART_COPIES =
		1 << 1, /* a node stores the image; after a restore, that takes a while */
	BOOT_PART_NFS = 1 << 2,
	BOOT_PART_VALUES = 1 << 3, /* the installed system can use them (boot_accept.h) */
	BOOT_PART_FILES = 1 << 4,
	BOOT_PART_ARGS = 1 << 5,
	BOOT_PART_TEXTS = 1 << 6, /* the loader's script, and the templates that the boot loads */
	BOOT_PART_OTHER_TEXTS = 1 << 7,  /* those that only some machines may fetch */
	BOOT_PART_SYSTEM_FILES = 1 << 8, /* the templates among the files of a diskless machine */
};

/* The variable without which a text cannot be rendered. */
struct boot_missing {
	char variable[TEMPLATE_NAME_MAX + 1]; /* without "vars."; "": the cause is another one */
	char text[96]; /* "args", "script", "template NAME", "file IMAGE/PATH" */
};

struct boot_preview {
	struct boot_source source;
	struct boot_client client;
	struct boot_script_work *work;
	struct boot_missing missing; /* of the last check */
	const struct model *model;
	const struct model *
		records; /* has the secrets and groups for BOOT_PART_SYSTEM_FILES; `model` at first */
	bool is_in_file;
	struct template_values guesses;
	const char *unknown; /* the value of a guess */
};

/* Copies the source and the client. With a `model`, the client is a host whose card and subnet are not
 * known yet, and a variable counts as set if any of these would set it. */
struct boot_preview *boot_preview_new(const struct boot_source *source,
	const struct boot_client *client, const struct model *model);
/* NULL is allowed. */
void boot_preview_free(struct boot_preview *preview);

/* Returns false with the first problem of these parts. The caller examines work->choice.problem. */
bool boot_preview_check(struct boot_preview *preview, unsigned parts, struct diag *ret_problem);
/* For a preview with a model and a profile. */
enum login_verdict boot_preview_login(struct boot_preview *preview, struct diag *ret_problem);

/* Does the profile's system mount an image from the nodes? */
bool boot_preview_needs_nfs(const Pxe__Profile *profile);

#endif
