/* ctl/system/catalog.h: the systems that can be downloaded by name, from the files downloads.yaml beside
 * the recipes. deploy/docs/names.md describes the format.
 *
 * Nothing here uses the network. All memory belongs to the catalogue. */
#ifndef CTL_SYSTEM_CATALOG_H
#define CTL_SYSTEM_CATALOG_H

#include "ctl/cli/command.h"
#include "ctl/system/recipe_set.h"
#include "proto/diag/diag.h"

enum catalog_kind { CATALOG_INSTALLER, CATALOG_DISK, CATALOG_KINDS };

/* One medium of one release, for one architecture. */
struct catalog_download {
	const char *name; /* "debian:13" or "debian:13:arm64" */
	const char *system, *release, *arch;
	const char *codename; /* may be NULL */
	enum catalog_kind kind;
	const char *image; /* unless the operator names one: "debian-13-arm64-disk" */

	const char *base; /* a URL, which --mirror replaces */
	const char
		*directory; /* below the base; it has the list, and the files that the list names */
	struct recipe_texts files; /* patterns, in order of preference */
	const char *list;
	const char
		*index; /* below the base: a signed list that has the checksum of `list`; or NULL */
	/* Names of a detached signature beside the signed file, in order of preference. */
	struct recipe_texts signatures;
	struct recipe_texts keys; /* paths; none: the publisher does not sign */
	const char *needs; /* what a machine must have, as phrases separated by "; "; may be "" */
	const char *early_dhcp; /* a pattern for catalog_has_early_dhcp(); may be NULL */
};

struct catalog {
	struct recipe_set recipes;
	struct catalog_download *downloads;
	size_t count;
};

/* Reads the catalogue, with the command's --recipe and --var if it has them; `in` may be NULL. Blocks on
 * the disk. Returns an exit code and prints the error. Call catalog_fini() in either case. */
int catalog_load(const struct ctl *ctl, const struct invocation *in, struct catalog *ret_catalog);
/* The same for a command that also works without the catalogue. An invalid file only causes a warning,
 * and the catalogue is then incomplete. */
void catalog_load_optional(const struct ctl *ctl, struct catalog *ret_catalog);
void catalog_fini(struct catalog *catalog);

/* Does `word` have the form of a name, and is there no such file? `word` may be NULL. */
bool catalog_is_name(const char *word);

/* Is `word` the download's name, in any spelling, or only its system? */
bool catalog_is_selected(const struct catalog_download *download, const char *word);
/* NULL, with the reason and the known names in ret_error. */
const struct catalog_download *catalog_find(const struct catalog *catalog, const char *name,
	enum catalog_kind kind, struct diag *ret_error);
/* Why `word` selects nothing, and what is available. */
void catalog_explain_unknown(
	const struct catalog *catalog, const char *word, struct diag *ret_error);

/* Is this the name of a system, file or image whose initrd starts DHCP? `name` may be NULL. */
bool catalog_has_early_dhcp(const struct catalog *catalog, const char *name);

/* "installer" or "disk": the key in downloads.yaml and in JSON. */
const char *catalog_kind_key(enum catalog_kind kind);
/* "installer" or "disk image". */
const char *catalog_kind_text(enum catalog_kind kind);

#endif
