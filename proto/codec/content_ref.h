/* proto/codec/content_ref.h: the name of a file of an image. Pure; the input is untrusted. */
#ifndef PROTO_CODEC_CONTENT_REF_H
#define PROTO_CODEC_CONTENT_REF_H

#include <stdbool.h>

#define CONTENT_PATH_MAX 512

struct content_ref {
	char image[64];
	char pin[65]; /* digits of the version's digest; "": the current version */
	char file[CONTENT_PATH_MAX];
};

/* Replaces '\\' by '/', and drops empty and "." parts. With `allows_parents`, a ".." removes the part
 * before it. Returns 0, or -EINVAL for any other "..", a control byte, or a path that is too long. */
int content_ref_normalise(const char *path, bool allows_parents, char ret_path[CONTENT_PATH_MAX]);
/* Parses a normalised "IMAGE/PATH", "IMAGE@DIGEST/PATH" or "IMAGE@sha256:DIGEST/PATH". */
bool content_ref_parse(const char *text, struct content_ref *ret_ref);
/* Normalises and parses such a name, whose PATH may be missing. Returns 0, -EINVAL or -ENOENT. */
int content_ref_parse_folder(const char *path, struct content_ref *ret_ref);

#endif
