/* ctl/image/efi/efi_set.h: a set of EFI programs with their pe_info, read from local files or downloaded
 * from the nodes. Blocks on the disk and the network; prints nothing.
 *
 * Start with a zeroed set, and call efi_set_fini() in every case. Programs stay valid until then. */
#ifndef CTL_IMAGE_EFI_EFI_SET_H
#define CTL_IMAGE_EFI_EFI_SET_H

#include "ctl/image/efi/pe_info.h"
#include "ctl/object/image_ref.h"

#define EFI_PATH_BYTES  400
#define EFI_FILE_MAX    ((size_t)512 << 20) /* a unified kernel image contains its initrd */
#define EFI_LOADERS_MAX 32                  /* read from one image */

struct efi_program {
	char path[EFI_PATH_BYTES];    /* IMAGE/PATH */
	uint8_t sha256[SHA256_BYTES]; /* zero for a local file */
	bool is_kernel;               /* of a profile, and not a boot loader */
	struct pe_info info;
};

struct efi_set {
	struct efi_program **programs;
	size_t count;
	/* Why a download failed. No more are tried then, because each may take seconds. */
	char error[EFI_PATH_BYTES];
	size_t skipped; /* loaders beyond EFI_LOADERS_MAX */
};

/* A version of an image, with its files. */
struct efi_image {
	const struct ctl *ctl;
	const Pxe__ObjectList *members;
	const Pxe__ImageVersion *version;
	const char *name; /* NAME or NAME@DIGITS */
};

/* Is the file an EFI boot loader, judging by its name? */
bool efi_is_loader_name(const char *path);
/* The path of the file that a shim loads; false if that is not known. */
bool efi_second_stage(const struct efi_program *shim, char ret_path[EFI_PATH_BYTES]);
/* Returns 0 or a negative errno. */
int efi_read_file(const char *source, struct pe_info *ret_info);

/* NULL if the set has no such program. Case is ignored, as the nodes ignore it. */
const struct efi_program *efi_set_find(const struct efi_set *set, const char *path);
struct efi_program *efi_set_add(
	struct efi_set *set, const char *image, const char *path, const struct pe_info *info);
void efi_set_fini(struct efi_set *set);

/* Find the version that `name` refers to; `lists` must include the members. False: there is none. */
bool efi_image_find(const struct ctl *ctl, struct image_lists *lists, const char *name,
	struct efi_image *ret_image);
/* Download one file, unless the set has it. NULL if the image lacks it, or with set->error. */
const struct efi_program *efi_set_fetch(
	struct efi_set *set, const struct efi_image *image, const char *path, bool is_kernel);
/* The same for a boot loader, and for its second stage if it is a shim. */
const struct efi_program *efi_set_fetch_loader(
	struct efi_set *set, const struct efi_image *image, const char *path);
/* Download all files for which efi_is_loader_name() is true. */
void efi_set_fetch_all(struct efi_set *set, const struct efi_image *image);

#endif
