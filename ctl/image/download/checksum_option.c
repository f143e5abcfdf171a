#include "ctl/image/download/checksum_option.h"

#include "ctl/cli/text_file.h"
#include "ctl/image/download/checksum.h"
#include "ctl/image/download/fetch_file.h"
#include "ctl/image/media/sniff.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/url_mask.h"
#include "proto/host/task_child.h"

#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#define NAMES_SHOWN 5
#define LENGTHS     "SHA-256 has 64 hexadecimal digits, and SHA-512 has 128"

/* One value of the option. */
struct given {
	const struct ctl *ctl;
	const char *option, *value;
	const char *place; /* the path or URL of its list; NULL: the value itself is the list */
	struct checksum_list list;
};

#define REFUSE(given, code, ...) ctl_fail_field((given)->ctl, (given)->option, (code), __VA_ARGS__)

static bool is_checksum_option(const char *name)
{
	return strcmp(name, "checksum") == 0 || strcmp(name, "sha256") == 0;
}

bool checksum_option_is_given(const struct invocation *in)
{
	return command_text(in, "checksum") != NULL || command_text(in, "sha256") != NULL;
}

static bool matches(const char *pattern, const char *text)
{
	return fnmatch(pattern, text, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

/* ---- reading a list */

/* Takes over `data`. */
static int parse_file(struct given *given, char *data, size_t bytes)
{
	const enum sniff sniff = sniff_head(data, bytes < SNIFF_BYTES ? bytes : SNIFF_BYTES);
	char why[200], *text;

	if (text_file_decode(data, bytes, &text, &bytes, why, sizeof why) != 0)
		return REFUSE(
			given, CTL_USAGE, "%s is not a list of checksums: %s", given->place, why);
	given->list = checksum_list_parse(text);
	free(text);
	if (sniff != SNIFF_CONTENT)
		return REFUSE(given, CTL_USAGE, "%s is %s, not a list of checksums", given->place,
			sniff_name(sniff));
	if (given->list.count > 0)
		return CTL_OK;
	if (given->list.unsupported_line != 0)
		return REFUSE(given, CTL_USAGE,
			"%s, line %u: this checksum is of another kind or length; " LENGTHS,
			given->place, given->list.unsupported_line);
	return REFUSE(given, CTL_USAGE,
		"%s contains no checksum; expected lines such as 'HEX  NAME' or 'SHA256 (NAME) = HEX'",
		given->place);
}

/* The API passes its caller's text, which must not name a file of the node. */
static bool is_readable_place(const char *place)
{
	char *url_path = fetch_file_url_path(place);
	const bool is_url = url_path != NULL;

	free(url_path);
	if (task_child_memory_mib() != 0)
		return is_url && matches("http?(s)://*", place);
	return is_url || strcmp(place, "-") == 0 || access(place, F_OK) == 0;
}

static int refuse_value(const struct given *given)
{
	char *shown = url_mask_invalid(given->value);
	int result = REFUSE(given, CTL_USAGE,
		"--%s '%.300s' is neither a checksum nor %s; " LENGTHS, given->option, shown,
		task_child_memory_mib() != 0 ? "an http or https URL"
					     : "an existing file or a URL");

	free(shown);
	return result;
}

static int load(struct given *given)
{
	char error[FETCH_ERROR_BYTES], *data;
	size_t bytes;

	given->list = checksum_list_parse(given->value);
	if (given->list.count > 0)
		return CTL_OK;
	/* Ansible writes "sha256:URL". */
	given->place = given->value + (matches("sha@(256|512):?*", given->value) ? 7 : 0);
	if (!is_readable_place(given->place))
		return refuse_value(given);
	int result = fetch_file_read(
		given->ctl, given->place, CHECKSUM_LIST_BYTES_MAX, &data, &bytes, error);
	return result == CTL_OK
		       ? parse_file(given, data, bytes)
		       : REFUSE(given, (enum ctl_exit)result, "--%s: %s", given->option, error);
}

/* ---- choosing an entry */

static bool has_file_name(const struct checksum_entry *entry, const char *path)
{
	return strcmp(basename(entry->name), basename(path)) == 0;
}

/* A list that describes one file applies whatever that file is called here. */
static bool describes_one_file(const struct checksum_list *list)
{
	for (size_t i = 1; i < list->count; i++)
		if (strcmp(list->entries[i].name, list->entries[0].name) != 0)
			return false;
	return true;
}

static enum checksum_match find_only(
	const struct checksum_list *list, const struct checksum_entry **ret_entry)
{
	*ret_entry = &list->entries[0];
	for (size_t i = 1; i < list->count; i++)
		if (list->entries[i].checksum.kind == (*ret_entry)->checksum.kind &&
			!checksum_equal(&list->entries[i].checksum, &(*ret_entry)->checksum))
			return CHECKSUM_AMBIGUOUS;
	return CHECKSUM_FOUND;
}

/* Debian lists netboot.tar.gz in several directories, and a saved copy may be any of them. */
static enum checksum_match find_by_content(
	const struct checksum_list *list, const char *path, const struct checksum_entry **entry)
{
	struct checksum found;

	if (checksum_of_path((*entry)->checksum.kind, path, &found) != 0)
		return CHECKSUM_AMBIGUOUS;
	for (size_t i = 0; i < list->count; i++) {
		const struct checksum_entry *candidate = &list->entries[i];

		if (has_file_name(candidate, path) && checksum_equal(&candidate->checksum, &found))
			return checksum_list_find(list, candidate->name, entry);
	}
	return CHECKSUM_AMBIGUOUS;
}

static int refuse_choice(const struct given *given, const char *path, enum checksum_match match)
{
	const bool shows_all = match == CHECKSUM_MISSING || describes_one_file(&given->list);
	struct strbuf lines = {0};
	size_t count = 0;

	for (size_t i = 0; i < given->list.count; i++) {
		const struct checksum_entry *entry = &given->list.entries[i];

		if ((shows_all || has_file_name(entry, path)) && count++ < NAMES_SHOWN)
			strbuf_printf(&lines, "\n  line %u: %.12s...  %.150s", entry->line,
				entry->checksum.hex, entry->name);
	}
	if (count > NAMES_SHOWN)
		strbuf_printf(&lines, "\n  and %zu more", count - NAMES_SHOWN);
	char *text = strbuf_take(&lines);
	int result = REFUSE(given, CTL_USAGE,
		"%s has %s for '%s'. Check the list, or give the file's own checksum with --%s.%s",
		given->place != NULL ? given->place : "the list",
		match == CHECKSUM_MISSING ? "no SHA-256 or SHA-512" : "different checksums",
		basename(path), given->option, text);

	free(text);
	return result;
}

static int choose(const struct given *given, const char *source, bool is_shared,
	struct checksum *ret_checksum)
{
	char *url_path = fetch_file_url_path(source);
	const char *path = url_path != NULL ? url_path : source;
	const struct checksum_entry *entry = NULL;
	enum checksum_match match = !is_shared && describes_one_file(&given->list)
					    ? find_only(&given->list, &entry)
					    : checksum_list_find(&given->list, path, &entry);

	if (match == CHECKSUM_AMBIGUOUS && (url_path == NULL || matches("file:*", source)))
		match = find_by_content(&given->list, path, &entry);
	if (match == CHECKSUM_FOUND)
		*ret_checksum = entry->checksum;
	int result = match == CHECKSUM_FOUND ? CTL_OK : refuse_choice(given, path, match);

	free(url_path);
	return result;
}

/* ---- the option */

static int refuse_count(
	const struct given *given, size_t given_count, const char *const *sources, size_t count)
{
	const char *noun = strstr(sources[0], "://") != NULL ? "URL" : "file";

	return REFUSE(given, CTL_USAGE,
		"%zu --%s for %zu %s%s: give one for each %s, in the same order, or one list for all",
		given_count, given->option, count, noun, count == 1 ? "" : "s", noun);
}

/* Applies one value to `count` files. */
static int apply(struct given *given, const char *const *sources, size_t count,
	struct checksum *ret_checksums)
{
	int result = load(given);

	if (result == CTL_OK && count > 1 && given->list.entries[0].name[0] == '\0')
		result = refuse_count(given, 1, sources, count);
	for (size_t i = 0; i < count && result == CTL_OK; i++)
		result = choose(given, sources[i], count > 1, &ret_checksums[i]);
	checksum_list_fini(&given->list);
	return result;
}

int checksum_option_read(const struct ctl *ctl, const struct invocation *in,
	const char *const *sources, size_t count, struct checksum *ret_checksums)
{
	struct given givens[COMMAND_GIVEN_MAX];
	size_t given_count = 0;
	int result = CTL_OK;

	for (size_t i = 0; i < in->given_count; i++)
		if (is_checksum_option(in->given[i].option))
			givens[given_count++] = (struct given){.ctl = ctl,
				.option = in->given[i].option,
				.value = in->given[i].value};
	if (given_count == 1)
		return apply(&givens[0], sources, count, ret_checksums);
	if (given_count != 0 && given_count != count)
		return refuse_count(&givens[0], given_count, sources, count);
	for (size_t i = 0; i < given_count && result == CTL_OK; i++)
		result = apply(&givens[i], &sources[i], 1, &ret_checksums[i]);
	return result;
}
