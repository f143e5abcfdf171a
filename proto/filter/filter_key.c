#include "proto/filter/filter_key.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/suggest.h"
#include "proto/msg/once_status.h"

#include <string.h>

_Static_assert(ONCE_STATUSES <= FILTER_WORDS_MAX, "all phases are words");

/* The facts of the hardware have the names that templates and the rules of groups use. */
static const struct filter_key_info keys[FILTER_KEYS] = {
	[FILTER_KIND] = {"kind", FILTER_TYPE_WORD, true},
	[FILTER_NAME] = {"name", FILTER_TYPE_PATTERN, true},
	[FILTER_DHCP_NAME] = {"dhcp_name", FILTER_TYPE_PATTERN, false},
	[FILTER_MAC] = {"mac", FILTER_TYPE_PATTERN, false},
	[FILTER_IP] = {"ip", FILTER_TYPE_IP, false},
	[FILTER_UUID] = {"uuid", FILTER_TYPE_PATTERN, false},
	[FILTER_BMC] = {"bmc", FILTER_TYPE_PATTERN, false},
	[FILTER_GROUP] = {"group", FILTER_TYPE_OBJECT, true},
	[FILTER_PROFILE] = {"profile", FILTER_TYPE_OBJECT, true},
	[FILTER_PHASE] = {"phase", FILTER_TYPE_WORD, true},
	[FILTER_SYSTEM] = {"system", FILTER_TYPE_WORD, true},
	[FILTER_LOCKED] = {"locked", FILTER_TYPE_WORD, true},
	[FILTER_SUBNET] = {"subnet", FILTER_TYPE_OBJECT, false},
	[FILTER_ARCH] = {"arch", FILTER_TYPE_PATTERN, false},
	[FILTER_BOOTED] = {"booted", FILTER_TYPE_PATTERN, false},
	[FILTER_SERIAL] = {"serial", FILTER_TYPE_PATTERN, false},
	[FILTER_VENDOR] = {"vendor", FILTER_TYPE_PATTERN, false},
	[FILTER_MODEL] = {"model", FILTER_TYPE_PATTERN, false},
	[FILTER_CPU] = {"cpu", FILTER_TYPE_PATTERN, false},
	[FILTER_FIRMWARE] = {"firmware", FILTER_TYPE_WORD, false},
	[FILTER_SWITCH] = {"switch", FILTER_TYPE_PATTERN, false},
	[FILTER_SWITCH_PORT] = {"switch_port", FILTER_TYPE_PATTERN, false},
	[FILTER_CPU_SOCKETS] = {"cpu_sockets", FILTER_TYPE_NUMBER, false},
	[FILTER_CPU_THREADS] = {"cpu_threads", FILTER_TYPE_NUMBER, false},
	[FILTER_MEMORY_GIB] = {"memory_gib", FILTER_TYPE_NUMBER, false},
	[FILTER_DISKS] = {"disks", FILTER_TYPE_NUMBER, false},
	[FILTER_NICS] = {"nics", FILTER_TYPE_NUMBER, false},
	[FILTER_DISK_TYPE] = {"disk_type", FILTER_TYPE_WORD, false},
	[FILTER_TEXT] = {"text", FILTER_TYPE_PART, true},
};

const struct filter_key_info *filter_key_info(enum filter_key key)
{
	return &keys[key];
}

bool filter_key_ignores_case(enum filter_key key)
{
	return keys[key].type == FILTER_TYPE_PATTERN && key != FILTER_NAME;
}

bool filter_key_parse(const char *name, enum filter_key *ret_key, struct filter_error *ret_error)
{
	const char *names[FILTER_KEYS];

	for (size_t i = 0; i < FILTER_KEYS; i++) {
		names[i] = keys[i].name;
		if (strcmp(name, names[i]) == 0) {
			*ret_key = (enum filter_key)i;
			return true;
		}
	}
	const char *nearest = suggest_nearest(name, names, FILTER_KEYS);

	filter_error_set(ret_error, FILTER_INVALID, "there is no key '%.63s'", name);
	struct strbuf fact = strbuf_resume(ret_error->fact, sizeof ret_error->fact);

	for (size_t i = 0; nearest == NULL && i < FILTER_KEYS; i++)
		strbuf_printf(&fact, "%s %s", i == 0 ? "; the keys are" : ",", names[i]);
	return filter_error_suggest(ret_error, nearest);
}

size_t filter_key_words(enum filter_key key, const char *ret_words[FILTER_WORDS_MAX])
{
	static const char *const words[FILTER_KEYS][8] = {
		/* In the order of enum SystemState. */
		[FILTER_SYSTEM] = {"none", "current", "old-root", "failed", "down", "behind",
			"starting"},
		[FILTER_KIND] = {"host", "unknown"},
		[FILTER_LOCKED] = {"yes", "no"},
		[FILTER_FIRMWARE] = {"bios", "uefi", "uefi-secure", "none"},
		[FILTER_DISK_TYPE] = {"hdd", "ssd", "nvme", "usb", "none"},
	};
	size_t count = 0;

	for (; words[key][count] != NULL; count++)
		ret_words[count] = words[key][count];
	for (; key == FILTER_PHASE && count < ONCE_STATUSES; count++)
		ret_words[count] = once_status_name((Pxe__OnceStatus)count);
	return count;
}

bool filter_key_is_reserved(const char *word)
{
	if (ARRAY_FIND(keys, FILTER_KEYS, name, word) != NULL)
		return true;
	for (size_t i = 0; i < ONCE_STATUSES; i++)
		if (strcmp(word, once_status_name((Pxe__OnceStatus)i)) == 0)
			return true;
	return false;
}
