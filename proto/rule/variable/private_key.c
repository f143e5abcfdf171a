#include "proto/rule/variable/private_key.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/rollout.pb-c.h"
#include "proto/rule/field/field.h"
#include "proto/rule/variable/ssh_key.h"

#include <stdlib.h>
#include <string.h>

bool private_key_is_in_text(const char *text)
{
	static const char *const signs[] = {"PRIVATE KEY-----", "PRIVATE KEY ----",
		"PRIVATE KEY BLOCK-----", "PRIVATE KEY FILE", "PuTTY-User-Key-File",
		"Private-Lines:", "b3BlbnNzaC1rZXktdjE" /* "openssh-key-v1" in base64 */};

	for (size_t i = 0; i < ARRAY_COUNT(signs); i++)
		if (strstr(text, signs[i]) != NULL)
			return true;
	return false;
}

/* Returns NULL unless recipes serve the variable to machines as a public key. */
static const char *refusal_for(const char *name)
{
	if (strcmp(name, SSH_KEY_VARIABLE) == 0)
		return "ssh_key is a private key: give the content of its .pub file";
	if (strcmp(name, "mirror_key") == 0)
		return "mirror_key is a private key: give the output of gpg --export --armor";
	return NULL;
}

const char *private_key_refuse(const char *name, const char *value)
{
	const char *refusal = refusal_for(name);

	return refusal != NULL && private_key_is_in_text(value) ? refusal : NULL;
}

bool private_key_was_in_variable(const Pxe__Variable *variable)
{
	return refusal_for(variable->name) != NULL &&
	       (private_key_is_in_text(variable->value) ||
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

	for (size_t i = 0; i < count; i++) {
		if (!private_key_was_in_variable(vars[i]))
			continue;
		free(vars[i]->value);
		vars[i]->value = mem_strdup(PRIVATE_KEY_HIDDEN);
	}
	return copy;
}
