#include "ctl/site/apply/site_kept.h"

#include "ctl/site/read/site_impl.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/site.h"
#include "proto/value/value_write.h"
#include "proto/yaml/yaml_make.h"

#include <stdlib.h>
#include <string.h>

#define NAMED_MAX 5

struct kept {
	struct strbuf text;
	size_t count;
};

static void add_item(struct kept *kept, const char *prefix, const char *noun, const char *name)
{
	if (kept->count++ < NAMED_MAX)
		strbuf_item(&kept->text, ", ", "%s%s %s", prefix, noun, name);
}

static const char *finish_text(struct kept *kept)
{
	if (kept->count > NAMED_MAX)
		strbuf_printf(&kept->text, " and %zu more", kept->count - NAMED_MAX);
	return kept->text.text;
}

/* Adds the objects of one kind that the file omits, except those that --prune removes.
 * That option does not apply to images. */
static void add_kind(struct kept *kept, const struct site *site, const Pxe__ObjectList *list,
	Pxe__ObjectKind kind, bool prunes)
{
	size_t count;
	ProtobufCMessage *const *objects = kind_objects(list, kind, &count);

	for (size_t i = 0; i < count; i++) {
		const char *name = kind_object_name(objects[i]);

		if (site_find(site, kind, name) == NULL &&
			!(prunes && (kind == KIND(IMAGE) || site_owns(site, objects[i]))))
			add_item(kept, "", kind_noun(kind), name);
	}
}

/* Hosts come first, because they are what a file loses most often. */
static struct kept list_objects(const struct site *site, const struct site_have *have, bool prunes)
{
	struct kept kept = {0};

	add_kind(&kept, site, have->list[KIND(HOST)], KIND(HOST), prunes);
	for (const struct kind *kind = NULL;
		site->root != NULL && (kind = site_next_kind(kind)) != NULL;)
		if (kind->id != KIND(HOST))
			add_kind(&kept, site, have->list[kind->id], kind->id, prunes);
	return kept;
}

/* Deleting the line of a lock or of `erases` does not remove that protection. */
static void add_protection(
	struct kept *kept, const struct site_object *object, const struct site_have *have)
{
	const ProtobufCMessage *stored = site_plan_find(have, object->kind, object->name);
	const protobuf_c_boolean *locked = stored != NULL ? field_at(stored, "locked", NULL) : NULL;
	const Pxe__Erases *erases = stored != NULL ? field_at(stored, "erases", NULL) : NULL;

	if (locked != NULL && *locked &&
		!*(protobuf_c_boolean *)field_at(object->message, "locked", NULL))
		add_item(kept, "the lock of ", kind_noun(object->kind), object->name);
	if (erases != NULL && *erases != *(Pxe__Erases *)field_at(object->message, "erases", NULL))
		add_item(kept, "the setting erases of ", kind_noun(object->kind), object->name);
}

/* The settings of the cluster that are neither in the file's section nor at their defaults. Every
 * cluster has a name and a server identifier. */
static void add_settings(
	struct kept *kept, const struct yaml_node *section, const Pxe__Settings *settings)
{
	struct yaml_tree *tree = yaml_tree_new();

	for (const struct field *field = NULL; (field = field_next(OF(SETTINGS), field)) != NULL;) {
		struct yaml_node *map = yaml_tree_add(tree, NULL, YAML_MAP);
		char buffer[FIELD_DEFAULT_BYTES];
		const char *usual = field_default(field, buffer);

		value_write(tree, map, field, &settings->base, false);
		if (map->first == NULL || yaml_tree_get(section, field->key) != NULL ||
			strcmp(field->key, "name") == 0 || strcmp(field->key, "server_id") == 0)
			continue;
		if (usual == NULL || map->first->text == NULL ||
			strcmp(usual, map->first->text) != 0)
			add_item(kept, "the ", "setting", field->key);
	}
	yaml_tree_free(tree);
}

void site_kept_print(const struct site *site, const struct site_have *have, FILE *out)
{
	struct kept kept = list_objects(site, have, false);

	for (size_t i = 0; i < site_count(site); i++) {
		const struct site_object *object = site_at(site, i);

		if (object->kind == KIND(SETTINGS))
			add_settings(&kept, object->node, have->list[KIND(SETTINGS)]->settings);
		else if (object->kind != KIND(IMAGE))
			add_protection(&kept, object, have);
	}
	if (kept.count == 0)
		fputs("the cluster matches the file", out);
	else
		fprintf(out, "the cluster has all that the file sets, and also keeps %s",
			finish_text(&kept));
	free(kept.text.text);
}

void site_kept_note_unpruned(
	const struct ctl *ctl, const struct site *site, const struct site_have *have)
{
	struct kept kept = list_objects(site, have, true);

	if (kept.count > 0)
		ctl_advise(ctl, CTL_HINT, CODE(not_pruned),
			"--prune removes only what this file has created, so the cluster keeps %s",
			finish_text(&kept));
	free(kept.text.text);
}
