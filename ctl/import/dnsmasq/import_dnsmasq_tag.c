/* dnsmasq's tags: classes of machines. */
#include "ctl/import/dnsmasq/import_dnsmasq.h"

#include <stdlib.h>
#include <string.h>

#define COST_MAX 256u /* tests that a tag made of others may take */

/* What is known of a tag besides its class. */
struct tag {
	struct old_cond *subnets; /* that have other ranges besides those that set it; NULL: none */
	bool is_of_range, is_set; /* by a dhcp-range; by others */
	bool is_asked;            /* by a tag-if: what sets it later does not count there */
	bool is_used;             /* by any line */
	unsigned cost;            /* besides its own test */
};

static struct tag *tag_of(struct dnsmasq *dn, const char *name)
{
	return import_get(dn->im, "dnsmasq tag", name, sizeof(struct tag));
}

/* --- lines for machines with tags --- */

/* Words have one of these in front, or none where they can be nothing else. */
static const char *name_in(const char *word)
{
	return strncmp(word, "tag:", 4) == 0 || strncmp(word, "net:", 4) == 0 ||
			       strncmp(word, "set:", 4) == 0
		       ? word + 4
		       : word;
}

void dnsmasq_add_tag(struct dnsmasq *dn, const char *word, struct dnsmasq_tags *tags)
{
	const char *text = name_in(word), *name = text + strspn(text, "!#");
	struct tag *tag = tag_of(dn, name);
	const bool is_not = name > text;
	struct old_cond *cond =
		old_in_class(dn->old, strcmp(name, "known") == 0 ? DNSMASQ_KNOWN : name);

	if (!tag->is_used)
		dnsmasq_check_builtin(dn, name);
	tag->is_used = true;
	if (dn->old->is_ip6 && strcmp(name, "dhcpv6") == 0) /* all of its clients have this one */
		cond = NULL;
	if (tags->is_by_subnet && tag->subnets != NULL)
		cond = tag->is_set ? old_any(dn->old, cond, tag->subnets) : tag->subnets;
	if (dnsmasq_is_interface(dn, name)) {
		cond = dnsmasq_interface_cond(dn, name, is_not);
	} else {
		cond = is_not ? old_not(dn->old, cond) : cond;
		tags->is_of_range |= tag->is_of_range && !is_not;
	}
	tags->when = old_all(dn->old, tags->when, cond);
	tags->text = tags->count++ == 0 ? text : import_text(dn->im, "%s %s", tags->text, text);
}

void dnsmasq_once(struct dnsmasq *dn, const struct dnsmasq_line *line, const char *what,
	const struct dnsmasq_tags *tags)
{
	const char *key = import_text(dn->im, "%s for %s", what, tags->text);
	const struct dnsmasq_line *before = import_recall(dn->im, "dnsmasq said", key);

	if (before != NULL)
		dnsmasq_note(dn, before, "%s is overridden by line %u", what, line->at.line);
	import_remember(dn->im, "dnsmasq said", key, (struct dnsmasq_line *)(uintptr_t)line);
}

struct dnsmasq_tags dnsmasq_tags(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	struct dnsmasq_tags tags = {
		.text = "", .is_by_subnet = strcmp(line->key, "dhcp-boot") == 0};

	while (tags.count < line->count &&
		(strncmp(line->words[tags.count], "tag:", 4) == 0 ||
			strncmp(line->words[tags.count], "net:", 4) == 0))
		dnsmasq_add_tag(dn, line->words[tags.count], &tags);
	return tags;
}

/* --- lines that set tags --- */

void dnsmasq_set(struct dnsmasq *dn, struct import_at at, const char *tag, struct old_cond *when)
{
	struct old_scope *class = old_scope(dn->old, OLD_CLASS, tag, at, NULL);

	tag_of(dn, tag)->is_set = true;
	if (dnsmasq_is_interface(dn, tag))
		import_remark(dn->im, IMPORT_LEFT_OUT, at, NULL,
			"the tag '%s' is imported only as the name of an interface. Give this line another tag, and import again",
			tag);
	if (when == NULL)
		when = old_everybody(dn->old);
	old_also(dn->old, &class->when, when);
}

void dnsmasq_set_by_range(struct dnsmasq *dn, struct old_scope *scope, const char *name)
{
	struct tag *tag = tag_of(dn, name);

	old_give(dn->old, scope, name);
	tag->is_of_range = true;
	if (scope->level == OLD_POOL)
		old_also(dn->old, &tag->subnets, old_inside(dn->old, scope->inside));
}

size_t dnsmasq_hex(const char *word, uint8_t *ret_data, bool *ret_any, size_t max)
{
	size_t count = 0;

	for (bool is_first = true;; is_first = false) {
		size_t digits = strspn(word, "0123456789abcdefABCDEF");
		bool is_any = digits == 0 && *word == '*';
		const char *end = word + digits + (is_any ? 1 : 0);

		if (*end != '\0' && strchr(":- ", *end) == NULL)
			return 0;
		if (is_first && *end == '-') /* a hardware type */
			digits = 0;
		for (size_t i = 0; i < digits || is_any; i += 2) {
			char pair[3] = {word[i], i + 1 < digits ? word[i + 1] : '\0', '\0'};

			if (count == max)
				return 0;
			ret_any[count] = is_any;
			ret_data[count++] = is_any ? 0 : (uint8_t)strtoul(pair, NULL, 16);
			is_any = false;
		}
		if (*end == '\0')
			return count;
		word = end + 1;
	}
}

struct old_cond *dnsmasq_pattern(struct dnsmasq *dn, struct old_field field, const uint8_t *data,
	const bool *any, size_t count, bool is_begin)
{
	struct old_cond *all = NULL;

	for (size_t from = 0, end; from < count; from = end) {
		for (end = from + 1; end < count && any[end] == any[from];)
			end++;
		if (!any[from])
			all = old_all(dn->old, all,
				old_is(dn->old, field, from, data + from, end - from,
					is_begin || end < count));
	}
	return all != NULL ? all : old_sent(dn->old, field);
}

/* The tag that the line sets; "": it is too short. */
static const char *set_name(const struct dnsmasq_line *line)
{
	return line->count > 1 ? name_in(line->words[0]) : "";
}

/* The condition of dhcp-match=set:X,OPTION[,VALUE]; NULL: it is for the other address
 * family, or a remark says what is wrong. */
static struct old_cond *match_cond(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	struct import_bytes bytes = {.size = 0};
	uint8_t data[255];
	bool any[255];
	enum import_type type;

	if (strncmp(line->words[1], "vi-encap:", 9) == 0)
		return old_strange(dn->old, line->words[1]);
	if (dnsmasq_is_option6(line->words[1]) != dn->old->is_ip6)
		return NULL;
	if (dn->old->is_ip6)
		return old_strange(dn->old, import_text(dn->im, "%s %s", line->words[1],
						    line->count > 2 ? line->words[2] : "sent"));
	struct old_field field = {(uint8_t)dnsmasq_option(dn, line, line->words[1], &type), 0};
	if (field.code == 0)
		return NULL;
	if (line->count == 2)
		return old_sent(dn->old, field);
	/* Pairs of digits stand at the beginning, anything else anywhere. */
	size_t count = line->count == 3 && line->quoted < 3 && strchr(line->words[2], ':') != NULL
			       ? dnsmasq_hex(line->words[2], data, any, sizeof data)
			       : 0;
	if (count > 0)
		return dnsmasq_pattern(dn, field, data, any, count, true);
	if (!dnsmasq_value(dn, line, 2, type, &bytes))
		return NULL;
	if (field.code == 93 && bytes.size == 2)
		return old_is(dn->old, field, 0, bytes.data, bytes.size, false);
	/* One byte of iPXE's own option is the number of a feature. */
	if (field.code == 175 && bytes.size == 1)
		return old_sent(dn->old, (struct old_field){175, bytes.data[0]});
	return old_contains(dn->old, field, bytes.data, bytes.size);
}

void dnsmasq_on_match(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	const char *tag = set_name(line);
	struct old_cond *when;

	if (tag[0] == '\0') {
		dnsmasq_left_out(dn, line, "dhcp-match: expected set:TAG,OPTION[,VALUE]");
		return;
	}
	when = match_cond(dn, line);
	if (when != NULL)
		dnsmasq_set(dn, line->at, tag, when);
}

/* dhcp-vendorclass and others: set:X,VALUE, of an option that the name of the line tells. */
void dnsmasq_on_class(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	static const struct {
		const char *key;
		struct old_field field;
		bool is_hex, is_whole;
	} kinds[] = {{"dhcp-mac", {0, 0}, true, true}, {"dhcp-vendorclass", {60, 0}, false, false},
		{"dhcp-userclass", {77, 0}, false, false}, {"dhcp-circuitid", {82, 1}, true, true},
		{"dhcp-remoteid", {82, 2}, true, true}, {"dhcp-subscrid", {82, 6}, true, true},
		{"dhcp-name-match", {12, 0}, false, true}};
	const char *tag = set_name(line),
		   *value = line->count > 1 ? line->words[line->count - 1] : "";
	size_t kind = 0, size = strlen(value), count = 0;
	uint8_t data[255];
	bool any[255], is_begin = false;

	while (strcmp(kinds[kind].key, line->key) != 0)
		kind++;
	if (tag[0] == '\0' || size == 0 || size > 255) {
		dnsmasq_left_out(dn, line, "%s: expected set:TAG,VALUE", line->key);
		return;
	}
	if (kinds[kind].is_hex && strchr(value, ':') != NULL)
		count = dnsmasq_hex(value, data, any, kind == 0 ? 16 : sizeof data);
	if (kind == 0 && count == 0) {
		dnsmasq_left_out(dn, line, "'%s' is not a MAC address", value);
	} else if (count > 0) {
		dnsmasq_set(dn, line->at, tag,
			dnsmasq_pattern(dn, kinds[kind].field, data, any, count, false));
	} else if (kinds[kind].is_whole) {
		is_begin = kinds[kind].field.code == 12 && value[size - 1] == '*';
		dnsmasq_set(dn, line->at, tag,
			old_is(dn->old, kinds[kind].field, 0, value, size - (is_begin ? 1 : 0),
				is_begin));
	} else {
		dnsmasq_set(
			dn, line->at, tag, old_contains(dn->old, kinds[kind].field, value, size));
	}
}

/* tag-if=set:X,tag:Y,tag:!Z. They are looked at in their order, so that none can lead to itself. */
void dnsmasq_on_tag_if(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	struct dnsmasq_tags tags = {.text = ""};
	unsigned cost = 1;

	for (size_t i = 0; i < line->count; i++) {
		const char *word = line->words[i], *name = word + 4;

		if (strncmp(word, "tag:", 4) == 0 && name[0] != '\0') {
			struct tag *tag = tag_of(dn, name + strspn(name, "!#"));

			tag->is_asked = true;
			cost += 1 + tag->cost;
			dnsmasq_add_tag(dn, word, &tags);
		} else if (strncmp(word, "set:", 4) != 0 || name[0] == '\0') {
			dnsmasq_left_out(dn, line, "tag-if: '%s' is not understood", word);
			return;
		}
	}
	for (size_t i = 0; i < line->count; i++) {
		const char *name = line->words[i] + 4;
		struct tag *tag = tag_of(dn, name);

		if (strncmp(line->words[i], "set:", 4) != 0)
			continue;
		if (tag->is_asked || tag->cost + cost >= COST_MAX) {
			dnsmasq_left_out(dn, line, "tag-if sets '%s', which %s", name,
				tag->is_asked
					? "an earlier tag-if already tests; move this line before it"
					: "depends on too many other tags");
			continue;
		}
		tag->cost += cost;
		tag->is_of_range |= tags.is_of_range;
		dnsmasq_set(dn, line->at, name, tags.when);
	}
}

bool dnsmasq_is_tag_used(struct dnsmasq *dn, const char *name)
{
	return tag_of(dn, name)->is_used;
}

void dnsmasq_note_unused(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	for (size_t i = 0; i < line->count; i++) {
		const char *name = strncmp(line->words[i], "set:", 4) == 0 ? line->words[i] + 4
				   : i == 0                                ? set_name(line)
									   : "";

		if (name[0] != '\0' && !tag_of(dn, name)->is_used)
			dnsmasq_note(dn, line, "no imported setting uses the tag '%s'", name);
	}
}
