/* proto/patch/patch.h: applies the options of a command to an object. Pure, except through `io`.
 *
 * Only the named fields change. Each option becomes the node that a site file would have for its field,
 * and is read as that (proto/value/value.h). Objects own their fields, as unpacked messages do.
 * A function that returns false has reported one error, and may have changed the object in part. */
#ifndef PROTO_PATCH_PATCH_H
#define PROTO_PATCH_PATCH_H

#include "proto/rule/field/field.h"

#define PATCH_ITEMS_MAX 128

struct patch_io {
	const void *ctx;
	/* `option` is NULL if no single option is at fault. */
	void (*fail)(const void *ctx, const char *option, const char *text);
	/* Returns a file's text on the heap, or NULL after reporting the error. Hosts do not need it. */
	char *(*read_script)(const void *ctx, const char *option, const char *path);
};

/* It borrows its strings. */
struct patch {
	struct patch_io io;
	struct patch_item {
		const char *option; /* without its dashes */
		const char *value;
	} items[PATCH_ITEMS_MAX];
	size_t count;
};

/* Returns the next value of an option, or NULL. *iterator starts as 0. */
const char *patch_next(const struct patch *patch, const char *option, size_t *iterator);
/* Returns the last value of an option, or NULL. */
const char *patch_text(const struct patch *patch, const char *option);
/* Reports an error, and returns false. */
bool patch_fail(const struct patch_io *io, const char *option, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* Applies all options that are fields of the message, and ignores the others. */
bool patch_fields(const struct patch *patch, ProtobufCMessage *message);
bool patch_field(const struct patch *patch, ProtobufCMessage *message, const struct field *field);
/* A list or map takes all texts, and another field the last one. Errors quote `word`, such as
 * "mclt=5m", or the field's option if it is NULL. */
bool patch_values(const struct patch_io *io, ProtobufCMessage *message, const struct field *field,
	const char *word, const char *const *texts, size_t count);

/* Returns NULL if the template is well-formed and all of its names exist. Otherwise it returns the
 * error, which begins with `source`, on the heap. */
char *patch_template_error(const char *source, const char *text);

#endif
