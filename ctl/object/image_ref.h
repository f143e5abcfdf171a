/* ctl/object/image_ref.h: NAME, NAME@DIGITS and NAME@prev: which version of an image is meant. Pure but
 * for image_lists_load() and image_lists_load_one(). */
#ifndef CTL_OBJECT_IMAGE_REF_H
#define CTL_OBJECT_IMAGE_REF_H

#include "ctl/cli/ctl.h"

#define IMAGE_REF_DIGITS_MIN 6

struct image_ref {
	char name[64];
	char digits[65]; /* lower case; "" none */
	bool previous;
};

/* "NAME", "NAME@prev", "NAME@DIGITS", "NAME@sha256:DIGITS". 0, or -EINVAL with what is wrong. */
int image_ref_parse(
	const char *text, struct image_ref *ret_ref, char *ret_error, size_t error_bytes);

/* The images and versions that the cluster holds, as listed. */
struct image_lists {
	const Pxe__ObjectList *images, *versions, *members;
};
/* The client owns the lists. Returns an exit code, and prints the error. */
int image_lists_load(struct ctl *ctl, struct image_lists *ret_lists);
/* Without members, and of images whose names begin so; that there is none is no error. */
int image_lists_load_one(struct ctl *ctl, const char *name, struct image_lists *ret_lists);

const Pxe__Image *image_lists_image(const struct image_lists *lists, const char *name);
/* "current", "previous", "staged", "replaced" (it stays for a while, for machines that boot it) or
 * "" of a version. */
const char *image_lists_role(const struct image_lists *lists, const Pxe__ImageVersion *version);
/* Until when it stays for machines that boot it or read from it; 0: it need not for them. */
uint64_t image_lists_until_ms(const struct image_lists *lists, const Pxe__ImageVersion *version);
/* The version that is meant; NULL with the reason in ret_error. */
const Pxe__ImageVersion *image_lists_find(const struct image_lists *lists,
	const struct image_ref *ref, char *ret_error, size_t error_bytes);
/* The same from the text of a reference, without a reason. */
const Pxe__ImageVersion *image_lists_version(
	const struct image_lists *lists, const char *reference);

#endif
