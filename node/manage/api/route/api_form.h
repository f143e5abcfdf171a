/* node/manage/api/route/api_form.h: objects as the values that an operator types (view=form). Pure.
 *
 * Every value is a string, or an array or object of values, and is read and written by the same code
 * as in site files (proto/value). A field that is not set is omitted.
 */
#ifndef NODE_MANAGE_API_API_FORM_H
#define NODE_MANAGE_API_API_FORM_H

#include <jansson.h>
#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>

/* A host's address is "auto" or "auto:SUBNET". */
struct api_auto_ip {
	bool is_wanted;
	char subnet[64];
};

/* {"kinds": [{"noun", "plural", "fields": [...]}]}, from the field table. */
json_t *api_form_fields(void);
/* The object as JSON text, on the heap. */
char *api_form_text(const ProtobufCMessage *object);
/* Replaces the fields that `form` has; null clears one. Returns the errors (api_flaws_add()), which the
 * caller frees. */
json_t *api_form_read(json_t *form, ProtobufCMessage *object, struct api_auto_ip *ret_auto);

#endif
