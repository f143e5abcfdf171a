#include "proto/rule/machine/disk_rule.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"

struct rule {
	char *path, *serial, *type, *size, *smallest; /* NULL: not given */
	uint64_t min_bytes, max_bytes;
	char device[PATH_MAX]; /* what `path` resolves to */
};

/* One unit of the last digit that text_size_format() prints for this size. */
static uint64_t printed_step(uint64_t bytes)
{
	uint64_t unit = 1;

	while (bytes / unit >= 1000)
		unit *= 1000;
	return unit > 1 && bytes / unit < 10 ? unit / 10 : unit;
}

static uint64_t printed_size(uint64_t bytes)
{
	return bytes - bytes % printed_step(bytes);
}

/* A size of text_size_parse(). It may also have a fraction and a space, as in "1.92 TB". */
static bool parse_bound(const char *text, uint64_t *ret_bytes)
{
	size_t whole = strspn(text, DIGITS);
	size_t decimals = text[whole] == '.' ? strspn(text + whole + 1, DIGITS) : 0;
	const char *end = text + whole + (decimals > 0 ? 1 + decimals : 0);
	char *scaled = mem_printf(
		"%.*s%.*s%s", (int)whole, text, (int)decimals, end - decimals, end + (*end == ' '));
	bool is_valid = whole > 0 && decimals <= 3 && !isdigit((unsigned char)end[*end == ' ']) &&
			text_size_parse(scaled, ret_bytes) == 0;

	free(scaled);
	for (size_t i = 0; is_valid && i < decimals; i++)
		*ret_bytes /= 10;
	return is_valid;
}

/* Drives are slightly larger than their labels, and sizes are printed rounded down. An upper bound
 * therefore includes the sizes that round down to it: 1TB up to 1.099 TB, 1.92TB up to 1.929 TB. */
static uint64_t last_included(uint64_t bound)
{
	uint64_t step = printed_step(bound);

	while (bound % step != 0)
		step /= 10;
	return bound <= UINT64_MAX - step ? bound + step - 1 : UINT64_MAX;
}

static bool parse_size(struct rule *rule)
{
	char *dots = strstr(rule->size, "..");

	if (dots == NULL)
		return false;
	*dots = '\0';
	if ((rule->size[0] != '\0' && !parse_bound(rule->size, &rule->min_bytes)) ||
		(dots[2] != '\0' && !parse_bound(dots + 2, &rule->max_bytes)) ||
		rule->min_bytes > rule->max_bytes)
		return false;
	rule->max_bytes = last_included(rule->max_bytes);
	return true;
}

static bool is_type(const char *text)
{
	return strcmp(text, "hdd") == 0 || strcmp(text, "ssd") == 0 || strcmp(text, "nvme") == 0 ||
	       strcmp(text, "usb") == 0;
}

static bool parse_condition(char *text, struct rule *rule)
{
	char *key = strsep(&text, "="), **field = NULL;

	if (text == NULL)
		field = strcmp(key, "smallest") == 0 ? &rule->smallest : &rule->path;
	else if (strcmp(key, "serial") == 0)
		field = &rule->serial;
	else if (strcmp(key, "type") == 0)
		field = &rule->type;
	else if (strcmp(key, "size") == 0)
		field = &rule->size;
	if (field == NULL || *field != NULL)
		return false;
	*field = text != NULL ? text : key;
	return **field != '\0';
}

/* `path` is absolute, or relative to /dev. */
static void make_absolute(const char *path, char ret_absolute[PATH_MAX])
{
	snprintf(ret_absolute, PATH_MAX, "%s%s", path[0] == '/' ? "" : "/dev/", path);
}

static bool parse(char *text, bool is_path, struct rule *rule)
{
	if (text[0] == '\0')
		return true;
	if (is_path) {
		rule->path = text;
		return true;
	}
	for (char *rest = text; rest != NULL;) {
		rest += strspn(rest, " ");
		if (!parse_condition(strsep(&rest, ","), rule))
			return false;
	}
	return (rule->size == NULL || parse_size(rule)) &&
	       (rule->type == NULL || is_type(rule->type));
}

static bool is_device(const Pxe__Disk *disk, const char *path)
{
	return strncmp(path, "/dev/", 5) == 0 && strcmp(path + 5, disk->name) == 0;
}

static bool is_named(const struct rule *rule)
{
	return rule->path != NULL || rule->serial != NULL;
}

/* Whether the disk meets all conditions but `smallest`, with `type` in place of the rule's. */
static bool admits(const struct rule *rule, const char *type, const Pxe__Disk *disk)
{
	return (!disk->removable || is_named(rule)) &&
	       (rule->path == NULL || is_device(disk, rule->device)) &&
	       (rule->serial == NULL || strcmp(rule->serial, disk->serial) == 0) &&
	       (type == NULL || strcmp(type, disk->type) == 0) && disk->bytes >= rule->min_bytes &&
	       disk->bytes <= rule->max_bytes;
}

/* Returns the number of disks that match, and one of them in *ret_disk. */
static size_t match(const struct rule *rule, const char *type, const Pxe__Hardware *hardware,
	const Pxe__Disk **ret_disk)
{
	uint64_t least = UINT64_MAX;
	size_t count = 0;

	for (size_t i = 0; i < hardware->n_disks; i++) {
		const Pxe__Disk *disk = hardware->disks[i];
		uint64_t size = rule->smallest != NULL ? printed_size(disk->bytes) : 0;

		if (!admits(rule, type, disk) || size > least)
			continue;
		count = size < least ? 1 : count + 1;
		least = size;
		*ret_disk = disk;
	}
	return count;
}

/* type=ssd excludes NVMe disks, but an operator who asks for the smallest SSD may mean one. */
static const Pxe__Disk *smaller_nvme(
	const struct rule *rule, const Pxe__Hardware *hardware, const Pxe__Disk *chosen)
{
	const Pxe__Disk *nvme = NULL;

	if (rule->smallest == NULL || rule->type == NULL || strcmp(rule->type, "ssd") != 0 ||
		match(rule, "nvme", hardware, &nvme) == 0)
		return NULL;
	return printed_size(nvme->bytes) < printed_size(chosen->bytes) ? nvme : NULL;
}

static void add_disks(struct strbuf *error, const Pxe__Hardware *hardware)
{
	strbuf_add(error, ". Found:");
	for (size_t i = 0; i < hardware->n_disks; i++) {
		const Pxe__Disk *disk = hardware->disks[i];

		strbuf_printf(error, "%s %s (%s %s%s)", i > 0 ? "," : "", disk->name,
			TEXT_SIZE(disk->bytes), disk->type, disk->removable ? ", removable" : "");
	}
	if (hardware->n_disks == 0)
		strbuf_add(error, " none");
}

static const Pxe__Disk *choose(const struct rule *rule, const char *text,
	const Pxe__Hardware *hardware, struct strbuf *error)
{
	const Pxe__Disk *chosen = NULL;
	size_t count = match(rule, rule->type, hardware, &chosen);
	const Pxe__Disk *nvme = count == 1 ? smaller_nvme(rule, hardware, chosen) : NULL;

	if (nvme != NULL)
		strbuf_printf(error,
			"type=ssd excludes the smaller NVMe disk %s: use type=nvme, or add a size",
			nvme->name);
	else if (count == 1)
		return chosen;
	else if (text[0] == '\0')
		strbuf_printf(error, "%zu non-removable disks: set the variable disk", count);
	else
		strbuf_printf(error, "%zu disks match disk=%s", count, text);
	add_disks(error, hardware);
	return NULL;
}

void disk_rule_choose(const char *text, const Pxe__Hardware *hardware, disk_rule_resolve *resolve,
	struct disk_choice *ret_choice)
{
	struct rule rule = {.max_bytes = UINT64_MAX};
	char *copy = mem_strdup(text), whole[PATH_MAX];

	*ret_choice = (struct disk_choice){0};
	struct strbuf error = strbuf_over(ret_choice->error, sizeof ret_choice->error);
	make_absolute(text, whole); /* the name of a link may contain ',' and '=' */
	ret_choice->is_malformed = !parse(copy, resolve(hardware, whole, rule.device), &rule);
	ret_choice->is_named = is_named(&rule);
	if (rule.path != NULL) {
		make_absolute(rule.path, ret_choice->path);
		if (!resolve(hardware, ret_choice->path, rule.device))
			memcpy(rule.device, ret_choice->path, sizeof rule.device);
	}
	if (ret_choice->is_malformed)
		strbuf_printf(&error,
			"disk=%s is not a rule: use a path, serial=TEXT, type=hdd|ssd|nvme, size=400GB..1TB or smallest",
			text);
	else
		ret_choice->disk = choose(&rule, text, hardware, &error);
	free(copy);
}

bool disk_rule_resolve_stored(
	const Pxe__Hardware *hardware, const char *path, char ret_resolved[PATH_MAX])
{
	for (size_t i = 0; i < hardware->n_disks; i++) {
		const Pxe__Disk *disk = hardware->disks[i];

		if (is_device(disk, path) || strcmp(disk->path, path) == 0) {
			snprintf(ret_resolved, PATH_MAX, "/dev/%s", disk->name);
			return true;
		}
	}
	return false;
}
