/* ctl/import/compare/import_loader.h: where a boot loader looks for its configuration. Pure.
 *
 * A loader is recognised by its file name. GRUB's prefix is built into the program, so the usual
 * directories stand for it. Names that contain a UUID or a serial number are not tried.
 */
#ifndef CTL_IMPORT_COMPARE_IMPORT_LOADER_H
#define CTL_IMPORT_COMPARE_IMPORT_LOADER_H

#include <stdbool.h>
#include <stdint.h>

struct import_loader {
	const char *file;            /* the boot file, relative to the TFTP root */
	const char *config, *prefix; /* options 209 and 210; NULL: not sent */
	uint16_t arch;
	const uint8_t *mac; /* 6 bytes */
	uint32_t ip;        /* 0: unknown */
};

/* Returns true to end the search. `name` is a URL, or a path without a leading slash. */
typedef bool import_loader_visit(void *ctx, const char *name);

/* Visits the names in the loader's order. Returns false if the file is not a known loader. */
bool import_loader_search(
	const struct import_loader *loader, import_loader_visit *visit, void *ctx);
/* Does the loader stop if it finds none of these names? */
bool import_loader_needs_config(const struct import_loader *loader);

#endif
