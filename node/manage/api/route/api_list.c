#include "node/manage/api/route/api_list.h"

#include "node/manage/api/route/api_form.h"
#include "node/manage/api/route/api_hosts.h"
#include "proto/base/mem.h"
#include "proto/codec/msg_json.h"

#include <inttypes.h>

bool api_list_is_route(const struct api_route *route)
{
	return route->what == API_LIST || api_hosts_is_route(route);
}

void api_list_fini(struct api_list *list)
{
	free(list->derived.text);
	free(list->next_boots.text);
}

static void put_item(struct api_list *list, FILE *out, const ProtobufCMessage *item)
{
	fputs(list->count++ > 0 ? ", " : "", out);
	if (list->route->what == API_TARGETS) {
		api_hosts_put_target(out, (const void *)item, list->target_port);
	} else if (list->is_form) {
		char *text = api_form_text(item);

		fputs(text, out);
		free(text);
	} else {
		msg_json_put(out, item);
	}
}

static void add_derived(struct strbuf *items, const ProtobufCMessage *message)
{
	char *text = mem_check(msg_json(message, false));

	strbuf_item(items, ", ", "%s", text);
	free(text);
}

static void put_derived(const struct strbuf *items, FILE *out, const char *name)
{
	fprintf(out, ", \"%s\": [%s]", name, items->text != NULL ? items->text : "");
}

static void put_revision(FILE *out, uint64_t revision, bool is_stale)
{
	fprintf(out, "], \"revision\": %" PRIu64 ", \"stale\": %s", revision,
		is_stale ? "true" : "false");
}

static void put_changes(FILE *out, const Pxe__ObjectList *list)
{
	fprintf(out, ", \"cursor\": \"%s\", \"changes_only\": %s, \"removed\": [", list->cursor,
		list->changes_only ? "true" : "false");
	for (size_t i = 0; i < list->n_removed; i++) {
		char *name = mem_check(msg_json_string(list->removed[i]));

		fprintf(out, "%s%s", i > 0 ? ", " : "", name);
		free(name);
	}
	fputc(']', out);
}

static void put_end(const struct api_list *list, FILE *out, const Pxe__ObjectList *last)
{
	if (list->route->what == API_TARGETS) {
		fputc(']', out);
		return;
	}
	put_revision(out, last->revision, last->stale);
	if (list->route->what == API_LIST)
		fprintf(out, ", \"as_of_ms\": %" PRIu64 ", \"now_ms\": %" PRIu64, last->as_of_ms,
			last->now_ms);
	if (last->cursor[0] != '\0')
		put_changes(out, last);
	if (list->route->kind == KIND(PROFILE))
		put_derived(&list->derived, out, "effects");
	else if (list->derived.text != NULL)
		put_derived(&list->derived, out, "locks");
	if (list->route->kind == KIND(HOST) && last->knows_next_boots)
		put_derived(&list->next_boots, out, "next_boots");
	fputc('}', out);
}

static bool put_objects(struct api_list *list, FILE *out, const struct api_part *part)
{
	Pxe__ObjectList *objects = pxe__object_list__unpack(NULL, part->body_bytes, part->body);
	size_t count;

	if (objects == NULL)
		return false;
	ProtobufCMessage *const *items = kind_objects(objects, list->route->kind, &count);

	for (size_t i = 0; i < count; i++)
		put_item(list, out, items[i]);
	for (size_t i = 0; i < objects->n_resolved_hosts; i++)
		put_item(list, out, &objects->resolved_hosts[i]->base);
	for (size_t i = 0; i < objects->n_effects; i++)
		add_derived(&list->derived, &objects->effects[i]->base);
	for (size_t i = 0; i < objects->n_locks; i++)
		add_derived(&list->derived, &objects->locks[i]->base);
	for (size_t i = 0; i < objects->n_next_boots; i++)
		add_derived(&list->next_boots, &objects->next_boots[i]->base);
	if (!part->more)
		put_end(list, out, objects);
	pxe__object_list__free_unpacked(objects, NULL);
	return true;
}

static bool put_inventory(struct api_list *list, FILE *out, const struct api_part *part)
{
	Pxe__Inventory *inventory = pxe__inventory__unpack(NULL, part->body_bytes, part->body);

	if (inventory == NULL)
		return false;
	for (size_t i = 0; i < inventory->n_rows; i++)
		put_item(list, out, &inventory->rows[i]->base);
	for (size_t i = 0; i < inventory->n_counts; i++)
		add_derived(&list->derived, &inventory->counts[i]->base);
	if (!part->more) {
		put_revision(out, inventory->revision, inventory->stale);
		put_derived(&list->derived, out, "counts");
		fprintf(out, ", \"total\": %" PRIu32 "}", inventory->total);
	}
	pxe__inventory__free_unpacked(inventory, NULL);
	return true;
}

static bool put_part(struct api_list *list, FILE *out, const struct api_part *part)
{
	const struct api_route *route = list->route;

	if (part->status != PXE__ADMIN_STATUS__ADMIN_OK)
		return false;
	if (!list->has_begun && route->what == API_TARGETS)
		fputc('[', out);
	else if (!list->has_begun)
		fprintf(out, "{\"%s\": [",
			route->what == API_INVENTORY ? "rows" : kind_plural(kind_of(route->kind)));
	list->has_begun = true;
	return route->what == API_INVENTORY ? put_inventory(list, out, part)
					    : put_objects(list, out, part);
}

char *api_list_write(
	struct api_list *list, const struct api_replies *replies, size_t *at, size_t bytes)
{
	char *text = NULL;
	size_t written = 0;
	FILE *out = open_memstream(&text, &written);
	struct api_part part;
	bool is_whole = true;

	if (out == NULL)
		return NULL;
	while (is_whole && *at < replies->bytes && written < bytes)
		is_whole = api_replies_next(replies, at, &part) && put_part(list, out, &part) &&
			   fflush(out) == 0 && ferror(out) == 0;
	if (fclose(out) == 0 && is_whole)
		return text;
	free(text);
	return NULL;
}
