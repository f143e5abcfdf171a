/* Objects and remarks of a site. */
#include "ctl/site/read/site_impl.h"

#include "ctl/site/read/site_table.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/url_mask.h"
#include "proto/diag/codes/review.h"
#include "proto/rule/field/field.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/review/review_list.h"
#include "proto/value/edit_message.h"
#include "proto/yaml/yaml_make.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

/* ---- remarks */

/* Does the cluster, as a site, have the same error (site_excuse())? */
static bool is_excused(const struct site *site, const char *text)
{
	const struct site *cluster = site->excused;

	return cluster != NULL && bsearch(&text, cluster->told, cluster->told_count,
					  sizeof *cluster->told, text_compare) != NULL;
}

/* What is wrong with the name of a column is found again in each line of the table. */
static bool is_told(const struct site *site, const struct site_remark *remark)
{
	for (size_t i = 0; i < site->remark_count; i++) {
		const struct site_remark *told = &site->remarks[i];
		if (told->line == remark->line && told->column == remark->column &&
			told->is_warning == remark->is_warning && told->file == remark->file &&
			strcmp(told->text, remark->text) == 0)
			return true;
	}
	return false;
}

/* Returns the index of the first listed error with this text, or else remark_count. */
static size_t find_error(const struct site *site, const char *text)
{
	size_t i = 0;

	while (i < site->remark_count &&
		(site->remarks[i].is_warning || strcmp(site->remarks[i].text, text) != 0))
		i++;
	return i;
}

/* In a full list, a new error is exchanged for a repeated one, so that one fault of many rows hides no other. */
static void replace_repeated_error(struct site *site, struct site_remark *remark)
{
	if (remark->is_warning || find_error(site, remark->text) < site->remark_count)
		return;
	for (size_t i = site->remark_count; i-- > site->before.remarks;) {
		const struct site_remark listed = site->remarks[i];

		if (!listed.is_warning && find_error(site, listed.text) < i) {
			site->remarks[i] = *remark;
			*remark = listed;
			return;
		}
	}
}

__attribute__((format(printf, 4, 0))) static void add_remark(struct site *site,
	struct site_remark remark, const char *tail, const char *format, va_list args)
{
	struct strbuf text = {0};
	size_t *count;

	strbuf_vprintf(&text, format, args);
	strbuf_add(&text, tail);
	char *plain = strbuf_take(&text);

	remark.text = url_mask_text(plain);
	free(plain);
	/* What was read goes to terminals: nothing that acts. */
	for (char *at = remark.text; *at != '\0'; at++)
		*at = (unsigned char)*at < 0x20 || *at == 0x7f ? '?' : *at;
	if (is_told(site, &remark)) {
		free(remark.text);
		return;
	}
	if (!remark.is_warning) {
		if (site->told != NULL && site->told_count < SITE_KNOWN_ERRORS_MAX)
			site->told[site->told_count++] = yaml_format(site->tree, "%s", remark.text);
		remark.is_warning = is_excused(site, remark.text);
	}
	count = remark.is_warning ? &site->warning_count : &site->error_count;
	if (++*count > SITE_ERRORS_MAX) {
		replace_repeated_error(site, &remark);
		if (remark.object_kind != NULL && site->unlisted_count < REVIEW_LIST_MAX)
			ARRAY_PUSH(site->unlisted, site->unlisted_count, remark);
		else
			free(remark.text);
		return;
	}
	assert(site->remark_count < 2 * SITE_ERRORS_MAX);
	site->remarks[site->remark_count++] = remark;
}

/* The keys that lead from an object, which is a map in a list, to the node. */
static void name_field(const struct yaml_node *node, char ret_field[SITE_REF_BYTES])
{
	const char *keys[YAML_TREE_DEPTH_MAX];
	struct strbuf field = strbuf_over(ret_field, SITE_REF_BYTES);
	size_t count = 0;

	for (; node != NULL && count < ARRAY_COUNT(keys); node = node->parent)
		if (node->key != NULL && node->key->text != NULL)
			keys[count++] = node->key->text;
		else if (node->kind == YAML_MAP)
			break;
	while (count > 0)
		strbuf_item(&field, ".", "%s", keys[--count]);
}

static struct site_remark at_node(
	const struct site *site, const struct yaml_node *node, bool is_warning)
{
	struct site_remark remark = {.is_warning = is_warning,
		.node = node,
		.file = site->path,
		.line = 1,
		.column = 1,
		.width = 1};

	if (node != NULL) {
		remark.file = node->file;
		remark.line = node->line;
		remark.column = node->column;
		remark.width = node->width;
		name_field(node, remark.field);
	}
	return remark;
}

void site_error(struct site *site, const struct yaml_node *node, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	add_remark(site, at_node(site, node, false), "", format, args);
	va_end(args);
}

void site_error_coded(
	struct site *site, const struct yaml_node *node, const char *code, const char *format, ...)
{
	struct site_remark remark = at_node(site, node, false);
	va_list args;

	remark.code = code;
	va_start(args, format);
	add_remark(site, remark, "", format, args);
	va_end(args);
}

void site_warn(struct site *site, const struct yaml_node *node, struct diag_advice advice,
	const char *format, ...)
{
	struct site_remark remark = at_node(site, node, true);
	va_list args;

	remark.code = advice.code;
	va_start(args, format);
	add_remark(site, remark, diag_tail(advice), format, args);
	va_end(args);
}

__attribute__((format(printf, 3, 4))) static void add_warning(
	struct site *site, struct site_remark remark, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	add_remark(site, remark, "", format, args);
	va_end(args);
}

/* Scripts know these warnings by the kind "file". */
static bool has_kind_file(const Pxe__Diagnostic *warning)
{
	return review_kind_of(warning) == WARNING_LETTER_CASE ||
	       strcmp(warning->code, CODE_NAME(gateway_reserved)) == 0 ||
	       strcmp(warning->code, CODE_NAME(variable_of_some_hosts)) == 0;
}

void site_warn_of(struct site *site, const struct yaml_node *node, const Pxe__Diagnostic *warning)
{
	struct site_remark remark = at_node(site, node, true);
	char *fact = url_mask_text(warning->fact), *remedy = url_mask_text(warning->remedy);

	remark.code = yaml_format(site->tree, "%s", warning->code);
	remark.kind =
		has_kind_file(warning) ? "file" : yaml_format(site->tree, "%s", warning->kind);
	remark.text_bytes = strlen(fact);
	remark.remedy_bytes = strlen(remedy);
	if (warning->object != NULL) {
		remark.object_kind = yaml_format(site->tree, "%s", warning->object->kind);
		remark.object_name = yaml_format(site->tree, "%s", warning->object->name);
	}
	add_warning(site, remark, "%s", warning->text);
	free(remedy);
	free(fact);
}

void site_error_at(struct site *site, const char *file, unsigned line, unsigned column,
	const char *format, ...)
{
	va_list args;

	va_start(args, format);
	add_remark(site,
		(struct site_remark){.file = file, .line = line, .column = column, .width = 1}, "",
		format, args);
	va_end(args);
}

void site_bad(struct site *site, struct site_object *object, const struct yaml_node *node,
	const char *format, ...)
{
	va_list args;

	object->broken = true;
	va_start(args, format);
	add_remark(site, at_node(site, node, false), "", format, args);
	va_end(args);
}

bool site_next_error(const struct site *site, size_t *index, const struct yaml_node **ret_node,
	const char **ret_text)
{
	while (*index < site->remark_count && site->remarks[*index].is_warning)
		++*index;
	if (*index == site->remark_count)
		return false;
	*ret_node = site->remarks[*index].node;
	*ret_text = site->remarks[*index].text;
	++*index;
	return true;
}

size_t site_errors(const struct site *site)
{
	return site->error_count;
}

size_t site_warnings(const struct site *site)
{
	return site->warning_count;
}

/* ---- objects */

const struct kind *site_next_kind(const struct kind *before)
{
	do
		before = kind_next(before);
	while (before != NULL && (before->section == NULL || before->id == KIND(SETTINGS)));
	return before;
}

const struct site_object *site_find(const struct site *site, Pxe__ObjectKind kind, const char *name)
{
	const uint32_t hash = hash_string(name);
	const struct site_object *object;
	size_t cursor = 0;

	while ((object = hash_table_next(&site->index, hash, &cursor)) != NULL)
		if (object->kind == kind && strcmp(object->name, name) == 0)
			return object;
	return NULL;
}

struct site_object *site_add(struct site *site, Pxe__ObjectKind kind, const struct yaml_node *node,
	const char *name, const struct yaml_node *name_node)
{
	const struct site_object *other = site_find(site, kind, name);
	struct site_object *object;
	if (kind != KIND(SETTINGS) && !rule_is_name(name)) {
		site_error(site, name_node,
			"'%.80s' cannot be the name of %s %s: write up to 63 letters, digits, '-', "
			"'_' or '.', a letter or digit first",
			name, kind == KIND(IMAGE) ? "an" : "a", kind_noun(kind));
		return NULL;
	}
	if (other != NULL) {
		site_error(site, name_node, "%s%s%s is defined twice, also at %s:%u",
			kind_noun(kind), name[0] != '\0' ? " " : "", name, other->node->file,
			other->node->line);
		return NULL;
	}
	object = yaml_tree_alloc(site->tree, sizeof *object);
	object->kind = kind;
	object->name = yaml_tree_copy(site->tree, name, strlen(name));
	object->node = node;
	object->message = edit_new(kind_of(kind)->type);
	if (kind != KIND(SETTINGS))
		edit_set_text(field_at(object->message, "name", NULL), name);
	ARRAY_PUSH(site->objects, site->object_count, object);
	hash_table_put(&site->index, hash_string(name), object);
	return object;
}

const struct yaml_node *site_key_node(const struct site_object *object, const char *key)
{
	const struct yaml_node *value = yaml_tree_get(object->node, key);

	return value != NULL ? value : object->node;
}

const char *site_owner(const struct site *site)
{
	return site->owner;
}

bool site_owns(const struct site *site, const ProtobufCMessage *stored)
{
	char *const *owner = field_at(stored, "owner", NULL);

	for (size_t i = 0; stored->descriptor == &pxe__host__descriptor && i < site->table_count;
		i++)
		if (site->tables[i]->owner != NULL && strcmp(*owner, site->tables[i]->owner) == 0)
			return true;
	return owner != NULL && strcmp(*owner, site->owner) == 0;
}

bool site_is_anonymous(const struct site *site)
{
	return site->from_stdin && yaml_tree_get(site->root, "name") == NULL;
}

size_t site_count(const struct site *site)
{
	return site->object_count;
}

size_t site_count_of(const struct site *site, Pxe__ObjectKind kind)
{
	size_t count = 0;

	for (size_t i = 0; i < site->object_count; i++)
		count += site->objects[i]->kind == kind;
	return count;
}

const struct site_object *site_at(const struct site *site, size_t index)
{
	assert(index < site->object_count);
	return site->objects[index];
}

void site_close(struct site *site)
{
	if (site == NULL)
		return;
	for (size_t i = 0; i < site->object_count; i++)
		protobuf_c_message_free_unpacked(site->objects[i]->message, NULL);
	for (size_t i = 0; i < site->file_count; i++)
		free(site->files[i].real);
	for (size_t i = 0; i < site->remark_count; i++)
		free(site->remarks[i].text);
	for (size_t i = 0; i < site->unlisted_count; i++)
		free(site->unlisted[i].text);
	free(site->unlisted);
	yaml_tree_free(site->tree);
	hash_table_fini(&site->index);
	free(site->tables);
	free(site->objects);
	free(site->texts);
	free(site);
}
