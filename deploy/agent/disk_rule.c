#include "deploy/agent/disk_rule.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

struct rule {
	char *path, *serial, *type, *size, *smallest; /* NULL: not given */
	uint64_t min_bytes, max_bytes;
};

static bool parse_size(struct rule *rule)
{
	char *dots = strstr(rule->size, "..");

	if (dots == NULL)
		return false;
	*dots = '\0';
	return (rule->size[0] == '\0' || text_size_parse(rule->size, &rule->min_bytes) == 0) &&
	       (dots[2] == '\0' || text_size_parse(dots + 2, &rule->max_bytes) == 0);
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

static bool parse(char *text, struct rule *rule)
{
	for (char *rest = text[0] != '\0' ? text : NULL; rest != NULL;) {
		rest += strspn(rest, " ");
		if (!parse_condition(strsep(&rest, ","), rule))
			return false;
	}
	return (rule->size == NULL || parse_size(rule)) && rule->min_bytes <= rule->max_bytes &&
	       (rule->type == NULL || is_type(rule->type));
}

static bool has_path(const Pxe__Disk *disk, const char *path)
{
	char resolved[PATH_MAX];

	if (path[0] == '/' && realpath(path, resolved) != NULL)
		path = resolved;
	return strcmp(path + (strncmp(path, "/dev/", 5) == 0 ? 5 : 0), disk->name) == 0;
}

static bool is_named(const struct rule *rule)
{
	return rule->path != NULL || rule->serial != NULL;
}

static bool admits(const struct rule *rule, const Pxe__Disk *disk)
{
	return (!disk->removable || is_named(rule)) &&
	       (rule->path == NULL || has_path(disk, rule->path)) &&
	       (rule->serial == NULL || strcmp(rule->serial, disk->serial) == 0) &&
	       (rule->type == NULL || strcmp(rule->type, disk->type) == 0) &&
	       disk->bytes >= rule->min_bytes && disk->bytes <= rule->max_bytes;
}

static void explain(const char *text, size_t count, const Pxe__Hardware *hardware, char *ret_error)
{
	struct strbuf error = strbuf_over(ret_error, DISK_RULE_ERROR_BYTES);

	if (text[0] == '\0')
		strbuf_printf(
			&error, "%zu non-removable disks: set the variable disk. Found:", count);
	else
		strbuf_printf(&error, "%zu disks match disk=%s. Found:", count, text);
	for (size_t i = 0; i < hardware->n_disks; i++)
		strbuf_printf(&error, "%s %s (%s %s)", i > 0 ? "," : "", hardware->disks[i]->name,
			TEXT_SIZE(hardware->disks[i]->bytes), hardware->disks[i]->type);
	if (hardware->n_disks == 0)
		strbuf_add(&error, " none");
}

const Pxe__Disk *disk_rule_choose(const char *text, const Pxe__Hardware *hardware,
	bool *ret_is_named, char ret_error[DISK_RULE_ERROR_BYTES])
{
	struct rule rule = {.max_bytes = UINT64_MAX};
	char *copy = mem_strdup(text);
	bool is_valid = parse(copy, &rule);
	const Pxe__Disk *chosen = NULL;
	size_t count = 0;

	for (size_t i = 0; is_valid && i < hardware->n_disks; i++) {
		if (!admits(&rule, hardware->disks[i]))
			continue;
		chosen = hardware->disks[i];
		if (rule.smallest != NULL && chosen->bytes < rule.max_bytes) {
			rule.max_bytes = chosen->bytes;
			count = 0;
		}
		count++;
	}
	*ret_is_named = is_named(&rule);
	free(copy);
	if (!is_valid)
		error_set(0, ret_error, DISK_RULE_ERROR_BYTES,
			"disk=%s is not a rule: use a path, serial=TEXT, type=hdd|ssd|nvme, size=400GB..1TB or smallest",
			text);
	else if (count != 1)
		explain(text, count, hardware, ret_error);
	return count == 1 ? chosen : NULL;
}
