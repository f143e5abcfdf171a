/* A way as the `match` of a group, and conditions in words. */
#include "ctl/import/source/old_ways.h"

#include "ctl/import/common/import_boot.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <string.h>

#define WORDS_MAX 8 /* conditions that a remark tells */

/* What groups match by. */

static const struct {
	struct old_field field;
	const char *key;
	bool is_text; /* else pairs of digits */
} keys[] = {{{0, 0}, "mac", false}, {{60, 0}, "vendor_class", true}, {{61, 0}, "client_id", false},
	{{77, 0}, "user_class", true}, {{82, 1}, "circuit_id", true}, {{82, 2}, "remote_id", true},
	{{93, 0}, "arch", true}, {{97, 0}, "uuid", true}};

/* ---- as a group's match */

static bool is_printable(const uint8_t *data, size_t size)
{
	for (size_t i = 0; i < size; i++)
		if (data[i] < ' ' || data[i] > '~')
			return false;
	return true;
}

/* As in patterns: '?' any character, '*' any text. */
static const char *pattern_of(struct old *old, const struct old_cond *cond, bool is_text)
{
	bool is_plain = is_text && is_printable(cond->data, cond->size);
	const char *text = is_plain ? import_copy(old->im, (const char *)cond->data, cond->size)
				    : yaml_pairs(import_tree(old->im), cond->data, cond->size);
	const char *any = is_plain ? "?" : "\?\?:", *more = is_plain ? "*" : ":*";

	if (cond->test == OLD_SENT)
		return "*";
	if (cond->test == OLD_CONTAINS)
		return import_text(old->im, "*%s*", text);
	char *front = import_alloc(old->im, cond->offset * strlen(any) + 1);
	for (size_t i = 0; i < cond->offset; i++)
		strcpy(front + i * strlen(any), any);
	text = import_text(old->im, "%s%s", front, text);
	return cond->is_begin ? import_text(old->im, "%s%s", text, more) : text;
}

static const char *arch_of(struct old *old, const struct old_cond *cond)
{
	if (cond->test == OLD_SENT || cond->size != 2 || cond->offset != 0)
		return NULL;
	unsigned arch = cond->data[0] * 256u + cond->data[1];
	/* The name of 9 means 7 as well. */
	return arch == DHCP4_ARCH_UEFI_EBC ? "9" : import_boot_arch(old->im, arch);
}

static const char *uuid_of(struct old *old, const struct old_cond *cond)
{
	char text[TEXT_UUID_BYTES];
	uint8_t swapped[16];

	if (cond->test != OLD_IS || cond->size + cond->offset != 17 || cond->offset > 1)
		return NULL;
	text_uuid_swap(cond->data + (cond->offset == 0 ? 1 : 0), swapped);
	return import_text(old->im, "%s", text_uuid_format(swapped, text));
}

/* In hexadecimal, "aa:bb:*" needs a third byte, so a prefix that may be the whole value takes a
 * second pattern. */
static void add_pattern(struct old *old, const struct old_cond *cond, bool is_text,
	struct yaml_node *match, const char *key)
{
	bool is_hex = !is_text || !is_printable(cond->data, cond->size);
	size_t end = cond->offset + cond->size;
	struct old_cond whole = *cond;

	whole.is_begin = false;
	if (cond->field.code != 0 || end != 6 || cond->test != OLD_IS)
		yaml_add(import_tree(old->im), match, key, pattern_of(old, cond, is_text));
	if (cond->test == OLD_IS && is_hex && (cond->field.code != 0 || end == 6))
		yaml_add(import_tree(old->im), match, key, pattern_of(old, &whole, is_text));
}

/* Groups match the entries of a user class without their length bytes (RFC 3004), and a vendor
 * class without a final NUL. A value with any unprintable byte is matched in hexadecimal. */
static void add_patterns(struct old *old, const struct old_cond *cond, bool is_text,
	struct yaml_node *match, const char *key)
{
	struct old_cond bare = *cond;

	if (cond->field.code == 77 && cond->offset == 0 && cond->size > 1 &&
		cond->data[0] == cond->size - 1) {
		bare.data++;
		bare.size--;
	} else if (cond->field.code == 77 && cond->offset == 1) {
		bare.offset = 0;
	}
	while (is_text && cond->field.code != 82 && bare.size > 1 && bare.data[bare.size - 1] == 0)
		bare.size--;
	add_pattern(old, &bare, is_text, match, key);
	if (cond->field.code == 82 && cond->test == OLD_IS && (cond->is_begin || cond->offset > 0))
		add_pattern(old, cond, false, match, key);
}

static bool match_field(struct old *old, const struct old_cond *cond, struct yaml_node *match)
{
	const char *key = NULL, *value = NULL;

	if (cond->field.code == 175 && cond->test == OLD_SENT) { /* iPXE, or a feature of it */
		yaml_add(import_tree(old->im), match, "user_class", "iPXE");
		return true;
	}
	if (cond->field.code == 93 && cond->test == OLD_SENT) { /* as all of these do */
		yaml_add(import_tree(old->im), match, "vendor_class", "PXEClient*");
		yaml_add(import_tree(old->im), match, "vendor_class", "HTTPClient*");
		yaml_add(import_tree(old->im), match, "vendor_class", "U-Boot*");
		return true;
	}
	for (size_t i = 0; i < ARRAY_COUNT(keys); i++) {
		if (keys[i].field.code != cond->field.code ||
			keys[i].field.part != cond->field.part)
			continue;
		key = keys[i].key;
		if (cond->field.code != 93 && cond->field.code != 97) {
			add_patterns(old, cond, keys[i].is_text, match, key);
			return true;
		}
		value = cond->field.code == 93 ? arch_of(old, cond) : uuid_of(old, cond);
	}
	if (value != NULL)
		yaml_add(import_tree(old->im), match, key, value);
	return value != NULL;
}

static bool match_inside(struct old *old, const struct old_scope *scope, struct yaml_node *match)
{
	bool found = false;

	for (const struct old_scope *subnet = old->first[OLD_SUBNET]; subnet != NULL;
		subnet = subnet->next) {
		if (!old_is_within(subnet, scope) || subnet->node == NULL)
			continue;
		yaml_add(import_tree(old->im), match, "subnet", yaml_get(subnet->node, "name"));
		found = true;
	}
	return found;
}

static bool match_term(struct old *old, const struct old_term *term, struct yaml_node *match)
{
	const struct old_cond *cond = term->cond, *at = NULL;
	bool said = true;

	if (cond->test == OLD_KNOWN) {
		yaml_set_plain(
			import_tree(old->im), match, "known", term->is_not ? "false" : "true");
		return true;
	}
	if (term->is_not || cond->test == OLD_IN_CLASS || cond->test == OLD_STRANGE)
		return false;
	while ((at = old_next(cond, at)) != NULL)
		said = (at->test == OLD_INSIDE ? match_inside(old, at->scope, match)
					       : match_field(old, at, match)) &&
		       said;
	return said;
}

/* dhcpd's "client identifier, or else the hardware address": a group takes machines by the address
 * whatever else they send. */
static bool is_without_id(const struct old_way *way, size_t at)
{
	const struct old_cond *cond = way->term[at].cond;

	if (!way->term[at].is_not || cond->test != OLD_SENT || cond->field.code != 61)
		return false;
	for (size_t i = 0; i < way->count; i++) {
		cond = old_next(way->term[i].cond, NULL);
		if (!way->term[i].is_not && cond->test == OLD_IS && cond->field.code == 0)
			return true;
	}
	return false;
}

bool old_way_match(struct old *old, const struct old_way *way, struct yaml_node *match)
{
	struct yaml_node *all = yaml_tree_add(import_tree(old->im), NULL, YAML_MAP);

	for (size_t i = 0; i < way->count; i++) {
		struct yaml_node *one = yaml_tree_add(import_tree(old->im), NULL, YAML_MAP);

		if (is_without_id(way, i))
			continue;
		if (!match_term(old, &way->term[i], one))
			return false;
		/* Two of one key would be "one of them". */
		if (one->first != NULL && yaml_child(all, one->first->key->text) != NULL)
			return false;
		yaml_inherit(import_tree(old->im), all, one);
	}
	yaml_inherit(import_tree(old->im), match, all);
	return true;
}

/* ---- in words */

static const char *field_text(struct old *old, const struct old_cond *cond)
{
	for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
		if (keys[i].field.code == cond->field.code &&
			keys[i].field.part == cond->field.part)
			return keys[i].key;
	return cond->field.part == 0
		       ? import_text(old->im, "option %u", cond->field.code)
		       : import_text(old->im, "option %u.%u", cond->field.code, cond->field.part);
}

const char *old_cond_text(struct old *old, const struct old_cond *cond)
{
	const char *text = "";
	unsigned count = 0;

	if (cond == NULL)
		return "all";
	switch (cond->test) {
	case OLD_ALL:
	case OLD_ANY:
		for (const struct old_cond *at = cond->first; at != NULL; at = at->next) {
			if (count == WORDS_MAX)
				return import_text(old->im, "%s ...", text);
			text = import_text(old->im, "%s%s%s", text,
				count++ == 0            ? ""
				: cond->test == OLD_ALL ? " and "
							: " or ",
				old_cond_text(old, at));
		}
		return text;
	case OLD_NOT: return import_text(old->im, "not %s", old_cond_text(old, cond->first));
	case OLD_SENT: return import_text(old->im, "any %s", field_text(old, cond));
	case OLD_IS:
	case OLD_CONTAINS:
		text = cond->field.code == 93 ? arch_of(old, cond) : NULL;
		return import_text(old->im, "%s %s", field_text(old, cond),
			text != NULL ? text : pattern_of(old, cond, cond->field.code != 0));
	case OLD_KNOWN: return "known";
	case OLD_IN_CLASS: return cond->text;
	case OLD_INSIDE:
		return cond->scope->name[0] != '\0' ? cond->scope->name
		       : cond->scope->node != NULL
			       ? yaml_get(cond->scope->node, "name")
			       : import_text(old->im, "subnet %u", cond->scope->order + 1);
	case OLD_STRANGE: return cond->text;
	}
	return text;
}
