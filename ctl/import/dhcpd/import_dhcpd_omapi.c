/* Tools such as Foreman, xCAT and MAAS add hosts and groups by OMAPI, and dhcpd stores those in its lease
 * file. That file is a journal: the last entry of a name counts, and it may also delete a host of
 * dhcpd.conf. */
#include "ctl/import/dhcpd/import_dhcpd.h"

#include "proto/base/text.h"

#include <string.h>

/* The last entry of a name. */
struct entry {
	const char *from; /* in the file's text */
	struct import_at at;
	bool is_deleted;
	bool has_deletion;       /* this entry or an earlier one */
	struct old_scope *group; /* created at its first use */
	bool is_read;
};

static bool opens_lease(const struct dhcpd *dd)
{
	return dd->statement.end == '{' && dhcpd_is_among(dd, 0, " lease ia-na ia-ta ia-pd ");
}

static const char *kind_of(const struct dhcpd *dd)
{
	return dhcpd_is(dd, 0, "host")    ? "omapi host"
	       : dhcpd_is(dd, 0, "group") ? "omapi group"
					  : NULL;
}

/* ---- the survey */

/* Its memory is that of its `im`, which the caller frees. */
static struct dhcpd *open_scratch(const struct import_source *source)
{
	struct import *im = import_new();
	struct dhcpd *scratch = import_alloc(im, sizeof *scratch);

	scratch->im = im;
	dhcpd_push(scratch, source->path, source->text, (struct import_at){NULL, 0});
	return scratch;
}

static bool is_lease_file(const struct import_source *source)
{
	static const char header[] =
		"# The format of this file is documented in the dhcpd.leases(5)";
	struct dhcpd *scratch = open_scratch(source);
	/* The file may have no entry yet. */
	bool found = strncmp(source->text, header, sizeof header - 1) == 0;

	while (!found && dhcpd_next(scratch) && !dhcpd_is_among(scratch, 0, " subnet subnet6 "))
		found = opens_lease(scratch) || dhcpd_is_among(scratch, 0, " dynamic deleted ");
	import_free(scratch->im);
	return found;
}

bool dhcpd_omapi_survey(struct dhcpd *dd, const struct import_source *source)
{
	if (source->text == NULL || !is_lease_file(source))
		return false;
	struct dhcpd *scratch = open_scratch(source);
	const struct dhcpd_statement *statement = &scratch->statement;
	struct entry *entry = NULL;

	if (dd->has_lease_file)
		import_remark(dd->im, IMPORT_TODO, (struct import_at){source->path, 0}, NULL,
			"this is a second lease file, and its hosts replace those of the first. An older "
			"copy, such as dhcpd.leases~, restores deleted hosts; name only the current file");
	while (dhcpd_next(scratch)) {
		if (statement->end == '{' && kind_of(scratch) != NULL) {
			entry = import_get(
				dd->im, kind_of(scratch), dhcpd_word(scratch, 1), sizeof *entry);
			entry->from = statement->word[0].from;
			entry->at = (struct import_at){source->path, statement->at.line};
			entry->is_deleted = false;
		} else if (statement->end == '}') {
			entry = NULL;
		} else if (entry != NULL && dhcpd_is(scratch, 0, "deleted")) {
			entry->is_deleted = entry->has_deletion = true;
		}
	}
	import_free(scratch->im);
	return true;
}

/* ---- hosts and groups */

bool dhcpd_omapi_skips(struct dhcpd *dd)
{
	const char *name = dhcpd_word(dd, 1);

	if (opens_lease(dd)) {
		import_ignore(dd->im, "leases ignored (pxectl lease import reads them)");
		return true;
	}
	struct entry *entry = kind_of(dd) != NULL ? import_recall(dd->im, kind_of(dd), name) : NULL;

	if (entry == NULL)
		return false;
	if (dd->is_in_lease_file) {
		entry->is_read = entry->from == dd->statement.word[0].from;
		return !entry->is_read || entry->is_deleted;
	}
	if (dhcpd_is(dd, 0, "group")) /* what it encloses keeps its settings */
		return false;
	if (entry->has_deletion)
		dhcpd_note(dd, "host %s was %s by OMAPI (%s:%u)", name,
			entry->is_deleted ? "deleted" : "replaced", entry->at.file, entry->at.line);
	else
		import_remark(dd->im, IMPORT_TODO, dd->statement.at, NULL,
			"host %s is also declared at %s:%u, which was imported instead. dhcpd may have "
			"used either; check the host",
			name, entry->at.file, entry->at.line);
	return true;
}

struct old_scope *dhcpd_omapi_group(struct dhcpd *dd, const char *name)
{
	struct entry *entry = import_recall(dd->im, "omapi group", name);

	if (entry == NULL || entry->is_deleted)
		return NULL;
	if (import_recall(dd->im, "dhcpd group", name) != NULL)
		name = import_text(dd->im, "%s-omapi", name);
	if (entry->group == NULL)
		entry->group = old_scope(dd->old, OLD_GROUP, name, entry->at, NULL);
	return entry->group;
}

bool dhcpd_omapi_join_group(struct dhcpd *dd)
{
	const char *name = dhcpd_word(dd, 1);
	const struct entry *entry = import_recall(dd->im, "omapi group", name);

	if (entry == NULL || !dd->is_in_lease_file || dd->block->kind != DHCPD_HOST)
		return false;
	dd->block->scope->inside = dhcpd_omapi_group(dd, name);
	if (!entry->is_read)
		old_look(dd->old, dd->block->scope, dd->statement.at,
			"group %s was %s later (line %u), but dhcpd may have kept its earlier settings "
			"for this host; check the host",
			name, entry->is_deleted ? "deleted" : "replaced", entry->at.line);
	return true;
}

/* ---- values */

/* dhcpd breaks long lines anywhere between bytes and colons, and writes a list as concat(A, B). */
const char *dhcpd_omapi_value(struct dhcpd *dd, size_t from, struct import_bytes *ret_bytes)
{
	const char *why = NULL;

	for (size_t i = from; i < dd->statement.count && why == NULL; i++) {
		const struct dhcpd_word *word = &dd->statement.word[i];
		const char *start = word->text + strspn(word->text, ":");
		size_t length = strlen(start);

		if (word->quoted) {
			if (!import_put_bytes(ret_bytes, word->text, word->size))
				return "it is too long";
		} else if (length > 0 && !import_is_among(dd->im, start, " concat ( , ) ")) {
			const char *hex =
				import_copy(dd->im, start, length - (start[length - 1] == ':'));

			if (strspn(hex, "0123456789abcdefABCDEF:") != strlen(hex))
				return "computed values are not supported";
			(void)import_encode(dd->im, IMPORT_HEX, &hex, 1, ret_bytes, &why);
		}
	}
	return why;
}

static void rewrite(struct dhcpd *dd, const char *keyword, const char *value)
{
	struct dhcpd_statement *statement = &dd->statement;
	const char *text = import_text(dd->im, "%s %s", keyword, value);

	statement->word[0] = (struct dhcpd_word){keyword, text, strlen(keyword), false};
	statement->word[1] =
		(struct dhcpd_word){value, text + strlen(keyword) + 1, strlen(value), false};
	statement->to = text + strlen(text);
	statement->count = 2;
}

bool dhcpd_omapi_translate(struct dhcpd *dd)
{
	struct import_bytes bytes = {.size = 0};
	uint32_t number = 0;

	if (dhcpd_is_among(dd, 0, " dynamic static authoring-byte-order "))
		return false;
	if (!dhcpd_is(dd, 0, "supersede") || strncmp(dhcpd_word(dd, 1), "server.", 7) != 0)
		return true;
	const char *name = dhcpd_word(dd, 1) + 7, *why = dhcpd_omapi_value(dd, 3, &bytes);

	if (why != NULL) {
		dhcpd_left_out(dd, "%s: %s", name, why);
		return false;
	}
	for (size_t i = 0; i < bytes.size; i++)
		number = number << 8 | bytes.data[i];
	if (strcmp(name, "allow-booting") == 0)
		rewrite(dd, number != 0 ? "allow" : "deny", "booting");
	else if (strcmp(name, "allow-bootp") == 0)
		rewrite(dd, number != 0 ? "allow" : "deny", "bootp");
	else if (strcmp(name, "boot-unknown-clients") == 0)
		rewrite(dd, number != 0 ? "allow" : "deny", "unknown-clients");
	else if (strcmp(name, "next-server") == 0 && bytes.size == 4)
		rewrite(dd, name, import_text(dd->im, "%s", TEXT_IP4(number)));
	else if (import_is_among(dd->im, name, " filename server-name next-server "))
		rewrite(dd, name, import_copy(dd->im, (const char *)bytes.data, bytes.size));
	else
		rewrite(dd, name, import_text(dd->im, "%u", number));
	return true;
}
