#include "proto/rule/machine/hardware.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/msg/msg_field.h"
#include "proto/msg/msg_ip.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void hardware_clean_text(char *text)
{
	static const char harmless[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 ()+,-./:@_";

	if (strlen(text) >= HARDWARE_TEXT_BYTES)
		text[HARDWARE_TEXT_BYTES - 1] = '\0';
	for (text += strspn(text, harmless); *text != '\0'; text += strspn(text, harmless))
		*text = '_';
}

static void clean_message(ProtobufCMessage *message)
{
	for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];

		if (field->type == PROTOBUF_C_TYPE_STRING)
			hardware_clean_text(*(char **)msg_field_at(message, field->offset));
	}
}

void hardware_clean(Pxe__Hardware *hardware)
{
	clean_message(&hardware->base);
	for (size_t i = 0; i < hardware->n_disks; i++)
		clean_message(&hardware->disks[i]->base);
	for (size_t i = 0; i < hardware->n_nics; i++)
		clean_message(&hardware->nics[i]->base);
}

bool hardware_is_within_limits(const Pxe__Hardware *hardware)
{
	for (size_t i = 0; i < hardware->n_nics; i++)
		if (hardware->nics[i]->mac.len > 16)
			return false;
	return hardware->n_disks <= HARDWARE_PARTS_MAX && hardware->n_nics <= HARDWARE_PARTS_MAX &&
	       (hardware->bmc_ip.len == 0 || hardware->bmc_ip.len == 4) &&
	       pxe__hardware__get_packed_size(hardware) <= HARDWARE_BYTES_MAX;
}

const Pxe__Hardware *hardware_trusted(const Pxe__Machine *machine, bool is_declared)
{
	if (machine == NULL || machine->hardware == NULL ||
		(is_declared && !machine->hardware->requested))
		return NULL;
	return machine->hardware;
}

const Pxe__Hardware *hardware_preferred(const Pxe__Hardware *a, const Pxe__Hardware *b)
{
	if (a == NULL || b == NULL)
		return a != NULL ? a : b;
	if (a->requested != b->requested)
		return a->requested ? a : b;
	return b->reported_ms > a->reported_ms ? b : a;
}

static const char *text_fact(const Pxe__Hardware *hardware, const char *name)
{
	const struct {
		const char *name, *value;
	} facts[] = {
		{"vendor", hardware->vendor},
		{"model", hardware->model},
		{"serial", hardware->serial},
		{"cpu", hardware->cpu},
		{"firmware", hardware->firmware},
		{"switch", hardware->n_nics > 0 ? hardware->nics[0]->switch_name : ""},
		{"switch_port", hardware->n_nics > 0 ? hardware->nics[0]->switch_port : ""},
	};

	for (size_t i = 0; i < ARRAY_COUNT(facts); i++)
		if (strcmp(facts[i].name, name) == 0 && facts[i].value[0] != '\0')
			return facts[i].value;
	return NULL;
}

/* NULL unless one non-removable disk is smaller than all others. */
static const char *smallest_disk(const Pxe__Hardware *hardware)
{
	uint64_t bytes = UINT64_MAX;
	const char *path = "";

	for (size_t i = 0; i < hardware->n_disks; i++) {
		const Pxe__Disk *disk = hardware->disks[i];

		if (!disk->removable && disk->bytes <= bytes) {
			path = disk->bytes < bytes ? disk->path : "";
			bytes = disk->bytes;
		}
	}
	return path[0] != '\0' ? path : NULL;
}

const char *hardware_fact(
	const Pxe__Hardware *hardware, const char *name, char buffer[HARDWARE_TEXT_BYTES])
{
	if (hardware == NULL)
		return NULL;
	const struct {
		const char *name;
		uint64_t value;
	} numbers[] = {
		{"cpu_sockets", hardware->cpu_sockets},
		{"cpu_threads", hardware->cpu_threads},
		{"memory_gib", ((hardware->memory_bytes >> 29) + 1) / 2},
		{"disks", hardware->n_disks},
		{"nics", hardware->n_nics},
	};

	for (size_t i = 0; i < ARRAY_COUNT(numbers); i++) {
		if (strcmp(numbers[i].name, name) == 0) {
			snprintf(buffer, HARDWARE_TEXT_BYTES, "%" PRIu64, numbers[i].value);
			return buffer;
		}
	}
	if (strcmp(name, "bmc_ip") == 0 && hardware->bmc_ip.len > 0)
		return text_ip_format(msg_ip_get(hardware->bmc_ip), buffer);
	return strcmp(name, "smallest_disk") == 0 ? smallest_disk(hardware)
						  : text_fact(hardware, name);
}

/* Firmware describes the field, or says that it is not set. Some real serial numbers consist of letters
 * only, but none has several words. */
static bool is_prose(const char *text, const char *plain)
{
	static const char *const parts[] = {"serial", "default", "filled", "specified", "unknown",
		"invalid", "available", "applicable", "undefined", "configid"};
	static const char *const words[] = {
		"na", "none", "null", "oem", "tbd", "empty", "unset", "notset"};

	if (ARRAY_HAS_TEXT(words, ARRAY_COUNT(words), plain))
		return true;
	/* The digit in "Type2 - Board Serial Number" is that of the SMBIOS table. */
	if (strpbrk(plain + (strncmp(plain, "type", 4) == 0 && plain[4] != '\0' ? 5 : 0),
		    "0123456789") != NULL)
		return false;
	return text_contains_any(plain, parts, ARRAY_COUNT(parts)) ||
	       strchr(text + strspn(text, " "), ' ') != NULL;
}

bool serial_number_is_placeholder(const char *text)
{
	char plain[HARDWARE_TEXT_BYTES] = {0}; /* its letters in lower case, and its digits */
	size_t count = 0;

	for (const char *at = text; *at != '\0' && count < sizeof plain - 1; at++)
		if (isalnum((unsigned char)*at))
			plain[count++] = (char)tolower((unsigned char)*at);
	bool is_repeated = strspn(plain, (char[]){plain[0], '\0'}) == count;
	bool is_counting =
		strstr("0123456789", plain) != NULL || strstr(plain, "123456789") != NULL;
	return is_repeated || is_counting || is_prose(text, plain);
}

const char *serial_number_choose(const char *system, const char *board, const char *chassis)
{
	const char *const candidates[] = {system, board, chassis};

	for (size_t i = 0; i < ARRAY_COUNT(candidates); i++)
		if (!serial_number_is_placeholder(candidates[i]))
			return candidates[i];
	return system;
}
