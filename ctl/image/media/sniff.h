/* ctl/image/media/sniff.h: recognises, by its first bytes, a file that is not what a command expects. Pure
 * but for the functions that take a path. */
#ifndef CTL_IMAGE_MEDIA_SNIFF_H
#define CTL_IMAGE_MEDIA_SNIFF_H

#include <stdbool.h>
#include <stddef.h>

#define SNIFF_BYTES 4096 /* pass this much, or the whole file if it is shorter */

/* What a failed download leaves in place of a file. */
enum sniff {
	SNIFF_CONTENT,
	SNIFF_EMPTY, /* or only white space */
	SNIFF_WEB_PAGE,
};

enum sniff sniff_head(const void *head, size_t bytes);
/* A file that cannot be read counts as content. */
enum sniff sniff_path(const char *path);
/* Whether it is text in any encoding: it has no control characters other than those of layout. */
bool sniff_head_is_text(const void *head, size_t bytes);
/* False if it cannot be read. */
bool sniff_path_is_text(const char *path);
bool sniff_path_is_ipxe_script(const char *path);
/* "empty" or "a web page". */
const char *sniff_name(enum sniff sniff);
/* If the file is empty, a web page, or in a format that pxectl cannot unpack: a text to follow its
 * name, with the remedy. Otherwise NULL. */
const char *sniff_refusal(const void *head, size_t bytes);

#endif
