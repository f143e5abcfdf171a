#include "ctl/site/import_machine.h"

#include "ctl/object/edit_field.h"
#include "proto/value/identity.h"
#include "proto/wire/text.h"

#include <string.h>

#define MAC_BYTES_MAX 16

void import_machine_stranger(
	const struct old_scope *subnet, const char *name, struct import_machine *ret_machine)
{
	static uint8_t mac[] = {0x0e, 0x00, 0x5e, 0x00, 0x53, 0x01};

	*ret_machine =
		(struct import_machine){.name = name, .subnet = subnet, .mac = {sizeof mac, mac}};
}

/* Of what a host is known by, one after the other. */
static const struct old_cond *first_identity(const struct old_scope *host)
{
	return host->when != NULL && host->when->test == OLD_ANY ? host->when->first : host->when;
}

/* The first of each kind; false: the cluster does not go by it. */
static bool add_identity(struct import_machine *machine, const struct old_cond *is)
{
	const ProtobufCBinaryData data = {is->size, (uint8_t *)(uintptr_t)is->data};
	ProtobufCBinaryData *place = NULL;

	if (is->test != OLD_IS)
		return false;
	if (is->field.code == 61)
		place = &machine->client_id;
	else if (is->field.code == 82 && is->field.part == 1)
		place = &machine->circuit_id;
	if (is->field.code == 97 && is->size == 17) /* behind its type */
		machine->uuid = (ProtobufCBinaryData){16, data.data + 1};
	else if (place == NULL)
		return false;
	else if (place->len == 0)
		*place = data;
	return true;
}

static const char *name_of(struct import *im, const struct old_scope *host)
{
	const struct old_cond *is = first_identity(host);
	char mac[TEXT_HWADDR_BYTES];

	if (host->name[0] != '\0')
		return host->name;
	if (is->field.code == 0 && is->size <= MAC_BYTES_MAX)
		return import_text(im, "%s", text_hwaddr_format(is->data, is->size, mac));
	char *hex = import_alloc(im, 2 * is->size + 1);
	return import_text(
		im, "hex:%s", text_hex_format(is->data, is->size, hex, 2 * is->size + 1));
}

bool import_machine_of(const struct old *old, const struct old_scope *host, const char *name,
	struct import_machine *ret_machine)
{
	const struct old_scope *subnet =
		host->range == NULL ? NULL : old_subnet_of(old, host->range->first);
	bool has_mac = false, is_known = false;

	import_machine_stranger(
		subnet != NULL ? subnet : old->first[OLD_SUBNET], name, ret_machine);
	ret_machine->host = host;
	for (const struct old_cond *is = first_identity(host); is != NULL; is = is->next) {
		bool is_mac =
			is->test == OLD_IS && is->field.code == 0 && is->size <= MAC_BYTES_MAX;

		if (is_mac && !has_mac)
			ret_machine->mac =
				(ProtobufCBinaryData){is->size, (uint8_t *)(uintptr_t)is->data};
		has_mac = has_mac || is_mac;
		is_known = is_mac || add_identity(ret_machine, is) || is_known;
	}
	if (is_known && name == NULL)
		ret_machine->name = name_of(old->im, host);
	return is_known;
}

const struct old_scope *import_machine_find(const struct old *old, const char *text)
{
	const struct old_scope *host = NULL;
	uint8_t data[255];
	size_t size;

	if (text_hwaddr_parse(text, data, &size) == 0)
		host = old_host_of(old, (struct old_field){0, 0}, data, size);
	if (host == NULL && identity_parse(text + (strncmp(text, "id:", 3) == 0 ? 3 : 0), data,
				    sizeof data, &size) == 0)
		host = old_host_of(old, (struct old_field){61, 0}, data, size);
	for (const struct old_scope *at = old->first[OLD_HOST]; at != NULL && host == NULL;
		at = at->next)
		host = strcmp(at->name, text) == 0 ? at : NULL;
	return host;
}

/* An option with these bytes behind some in front; nothing for none. */
static void ask_with(struct old_asker *asker, uint8_t code, const uint8_t *front, size_t front_size,
	const ProtobufCBinaryData *data)
{
	uint8_t option[UINT8_MAX];

	if (data->len == 0 || data->len > sizeof option - front_size)
		return;
	memcpy(option, front, front_size);
	memcpy(option + front_size, data->data, data->len);
	old_asker_send(asker, code, option, front_size + data->len);
}

void import_machine_ask(const struct import_machine *machine, struct old_asker *ret_asker)
{
	const uint8_t uuid_type = 0, circuit[] = {1, (uint8_t)machine->circuit_id.len};

	*ret_asker = (struct old_asker){
		.subnet = machine->subnet, .host = machine->host, .mac_bytes = machine->mac.len};
	memcpy(ret_asker->mac, machine->mac.data, machine->mac.len);
	ask_with(ret_asker, 61, circuit, 0, &machine->client_id);
	ask_with(ret_asker, 82, circuit, sizeof circuit, &machine->circuit_id);
	ask_with(ret_asker, 97, &uuid_type, 1, &machine->uuid);
}
