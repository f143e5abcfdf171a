#include "proto/rule/variable/private_key.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/rollout.pb-c.h"
#include "proto/rule/field/field.h"
#include "proto/rule/variable/ssh_key.h"

#include <stdlib.h>
#include <string.h>

#define MIRROR_KEY_VARIABLE "mirror_key"
#define OPENPGP_SIGN        "PRIVATE KEY BLOCK-----"

bool private_key_is_in_text(const char *text)
{
	static const char *const signs[] = {"PRIVATE KEY-----", "PRIVATE KEY ----", OPENPGP_SIGN,
		"PRIVATE KEY FILE", "PuTTY-User-Key-File",
		"Private-Lines:", "b3BlbnNzaC1rZXktdjE" /* "openssh-key-v1" in base64 */};

	return text_contains_any(text, signs, ARRAY_COUNT(signs));
}

static bool is_for_public_keys(const char *name)
{
	return strcmp(name, SSH_KEY_VARIABLE) == 0 || strcmp(name, MIRROR_KEY_VARIABLE) == 0;
}

const char *private_key_refuse(const char *name, const char *value)
{
	if (strcmp(name, SSH_KEY_VARIABLE) == 0 && private_key_is_in_text(value))
		return "ssh_key is a private key: give the content of its .pub file";
	/* Sites had this name before the recipe did, so a key of another kind is their own. */
	if (strcmp(name, MIRROR_KEY_VARIABLE) == 0 && strstr(value, OPENPGP_SIGN) != NULL)
		return "mirror_key is a private key: give the output of gpg --export --armor";
	return NULL;
}

bool private_key_was_in_variable(const Pxe__Variable *variable)
{
	return private_key_refuse(variable->name, variable->value) != NULL ||
	       (is_for_public_keys(variable->name) &&
		       strcmp(variable->value, PRIVATE_KEY_HIDDEN) == 0);
}

static Pxe__Variable **variables_of(const ProtobufCMessage *object, size_t *ret_count)
{
	size_t *count = NULL;

	if (object->descriptor == &pxe__rollout_profile__descriptor)
		object = (const void *)((const Pxe__RolloutProfile *)object)->profile;
	Pxe__Variable ***vars = object != NULL ? field_at(object, "vars", &count) : NULL;

	*ret_count = count != NULL ? *count : 0;
	return count != NULL ? *vars : NULL;
}

const char *private_key_refuse_object(const ProtobufCMessage *object)
{
	size_t count;
	Pxe__Variable *const *vars = variables_of(object, &count);
	const char *refusal = NULL;

	for (size_t i = 0; i < count && refusal == NULL; i++)
		refusal = private_key_refuse(vars[i]->name, vars[i]->value);
	return refusal;
}

const char *private_key_find(const ProtobufCMessage *object)
{
	size_t count;
	Pxe__Variable *const *vars = variables_of(object, &count);

	for (size_t i = 0; i < count; i++)
		if (private_key_was_in_variable(vars[i]))
			return vars[i]->name;
	return NULL;
}

ProtobufCMessage *private_key_hide(const ProtobufCMessage *object)
{
	if (private_key_refuse_object(object) == NULL)
		return NULL;
	ProtobufCMessage *copy = msg_copy(object);
	size_t count;
	Pxe__Variable *const *vars = variables_of(copy, &count);

	for (size_t i = 0; i < count; i++)
		if (private_key_was_in_variable(vars[i]))
			edit_set_text(&vars[i]->value, PRIVATE_KEY_HIDDEN);
	return copy;
}
