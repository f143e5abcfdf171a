/* ctl/image/named/origin.h: where a version of an image came from, and how it was verified. Pure. */
#ifndef CTL_IMAGE_NAMED_ORIGIN_H
#define CTL_IMAGE_NAMED_ORIGIN_H

#include "ctl/system/catalog.h"

#define ORIGIN_TEXT_BYTES 400

#define VERIFIED_BY(what) PXE__VERIFIED_BY__VERIFIED_BY_##what

/* "verified by the signature of ...", without control characters. Returns ret_text. */
char *origin_verification(const Pxe__ImageOrigin *origin, char ret_text[ORIGIN_TEXT_BYTES]);
/* `origin` may be NULL. */
bool origin_is_of(const Pxe__ImageOrigin *origin, const struct catalog_download *download);
/* Two indented lines for `image show`; nothing if `origin` is NULL. */
void origin_print(const Pxe__ImageOrigin *origin, FILE *out);

#endif
