#include "proto/rule/machine/traits.h"

#include <string.h>

static bool traits_append(struct traits *traits, ProtobufCBinaryData value)
{
	if (value.len >= sizeof traits->data - traits->bytes)
		return false;
	traits->data[traits->bytes++] = (uint8_t)value.len;
	if (value.len > 0)
		memcpy(traits->data + traits->bytes, value.data, value.len);
	traits->bytes = (uint8_t)(traits->bytes + value.len);
	return true;
}

void traits_encode(unsigned slot, const Pxe__ClientInfo *sent, struct traits *ret_traits)
{
	ret_traits->data[0] = (uint8_t)slot;
	ret_traits->bytes = 1;
	bool fits = traits_append(ret_traits, sent->client_id);

	for (size_t i = 0; fits && i < sent->n_user_class; i++)
		fits = traits_append(ret_traits, sent->user_class[i]);
	if (!fits)
		ret_traits->bytes = 1;
}

size_t traits_find(const Pxe__Machine *machine, unsigned slot)
{
	for (size_t i = 0; i < machine->n_traits; i++)
		if (machine->traits[i].len > 0 && machine->traits[i].data[0] == slot)
			return i;
	return machine->n_traits;
}

struct traits_values traits_decode(const Pxe__Machine *machine, unsigned slot)
{
	struct traits_values values = {.is_known = false};
	const size_t index = machine != NULL ? traits_find(machine, slot) : 0;

	if (machine == NULL || index == machine->n_traits)
		return values;
	const ProtobufCBinaryData stored = machine->traits[index];

	for (size_t at = 1; at < stored.len; at += 1u + stored.data[at]) {
		const ProtobufCBinaryData value = {stored.data[at], stored.data + at + 1};

		if (value.len >= stored.len - at || values.user_class_count == TRAITS_CLASSES_MAX)
			return (struct traits_values){.is_known = false};
		if (at == 1)
			values.client_id = value;
		else
			values.user_class[values.user_class_count++] = value;
		values.is_known = true;
	}
	return values;
}
