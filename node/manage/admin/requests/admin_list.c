/* Lists: the model's objects, packed as they are visited and sent in parts of PART_BYTES, so that a
 * hundred thousand leases are neither held twice nor one message. Each part is an AdminReply whose
 * ObjectList holds some of the objects; the client joins them. A large list takes several turns
 * of the loop (admin_long.c): its objects are of one moment, but the hosts of leases and the locks and
 * scopes of hosts are looked up when each is packed. With a filter, so are the hosts themselves. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/manage/admin/requests/admin_pack.h"
#include "node/manage/admin/requests/admin_select.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "proto/rule/kind.h"
#include "store/model/lookup/lookup_serial.h"
#include "store/model/lookup/still.h"
#include "store/model/state/levels.h"
#include "store/model/state/recent.h"
#include "store/model/state/record.h"
#include "store/replica/replica.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PIECE_NS         3000000 /* a piece ends early if its objects are costly to select or pack */
#define KEEPALIVE_PIECES 32

static bool has_page(const Pxe__ListQuery *query)
{
	return query->after[0] != '\0' || query->limit != 0 || query->group[0] != '\0';
}

/* The `filter` of leases is a text to search for, and needs no selection. */
static bool has_filter(const Pxe__ListQuery *query)
{
	return query->select != NULL || (query->filter[0] != '\0' && query->kind != KIND(LEASE));
}

/* A cursor (ListQuery.cursor) names a version of this process's copy of the state
 * (store/model/state/recent.h), so it means nothing to any other process. */

static char *format_cursor(
	const struct replica *replica, uint64_t version, char ret_text[ADMIN_CURSOR_BYTES])
{
	struct replica_view view;

	replica_get_view(replica, &view);
	snprintf(ret_text, ADMIN_CURSOR_BYTES, "%" PRIx64 "-%" PRIx64 "-%" PRIx64, version,
		view.self, replica_incarnation(replica));
	return ret_text;
}

/* 0: the changes since that cursor are not known here. */
static uint64_t admin_cursor_version(
	const struct replica *replica, enum record_kind kind, const char *cursor)
{
	const uint64_t version = strtoull(cursor, NULL, 16);
	char own[ADMIN_CURSOR_BYTES];

	return version != 0 && model_knows_version(replica_model(replica), kind, version) &&
			       strcmp(cursor, format_cursor(replica, version, own)) == 0
		       ? version
		       : 0;
}

static void add_removed(void *ctx, const uint8_t *name, size_t name_bytes)
{
	struct list *list = ctx;

	ARRAY_PUSH(list->tail.removed, list->tail.n_removed,
		list->kind == KIND(MACHINE) ? mem_strdup(TEXT_HWADDR(name, name_bytes))
					    : mem_strndup((const char *)name, name_bytes));
}

/* The records that a list has to look at. Not for leases. */
static struct still_part part_of(const struct admin *admin, const Pxe__ListQuery *query)
{
	const bool is_filtered = query->name[0] != '\0' || query->group[0] != '\0';
	const enum record_kind kind = record_kind_of_object(query->kind);

	return (struct still_part){.kind = kind,
		.after = query->after[0] != '\0' ? query->after : NULL,
		.version = admin_cursor_version(admin->config.replica, kind, query->cursor),
		.max = is_filtered ? 0 : query->limit};
}

/* Holds what has to come from the moment of the list, besides its objects. */
static void hold_others(struct list *list, const struct model *model)
{
	if (!list->query->serials || list->kind != KIND(ONCE))
		return;
	list->tail.serials_lost_ms = model_serials_lost_ms(model);
	still_add(list->still, model, (struct still_part){.kind = RECORD_DETACHED_ONCE});
	still_add(list->still, model, (struct still_part){.kind = RECORD_KNOWN_HOST});
}

static void hold(struct list *list)
{
	const struct model *model = admin_model(list->admin);
	const struct still_part part = part_of(list->admin, list->query);

	if (list->kind == KIND(LEASE)) {
		list->alone = admin_alone_new(list->admin, 0, list->tail.now_ms);
		list->still = still_of_leases_new(model);
		return;
	}
	list->still = still_empty_new();
	still_add(list->still, model, part);
	hold_others(list, model);
	if (list->query->cursor[0] != '\0')
		list->tail.cursor = format_cursor(
			list->admin->config.replica, model_version(model), list->cursor);
	list->tail.changes_only = part.version != 0;
	if (list->tail.changes_only)
		model_each_removed(model, part.kind, part.version, add_removed, list);
}

static bool append_selected(struct list *list)
{
	const char *name = selection_take(list->selection);

	if (name == NULL)
		return false;
	const Pxe__Host *host = model_host(admin_model(list->admin), name);

	return host == NULL || strcmp(name, list->query->after) <= 0 ||
	       admin_pack_object(list, host);
}

/* False: the list is complete, or has failed. */
static bool append_next(struct list *list)
{
	if (list->still == NULL)
		return append_selected(list);
	const ProtobufCMessage *message = still_next_message(list->still);

	return message != NULL && admin_pack_record(list, message);
}

/* A list of this moment. It borrows from the client and the query. */
static void list_init(struct list *list, struct admin *admin, const struct admin_client *client,
	const Pxe__ListQuery *query)
{
	Pxe__ObjectList *tail = &list->tail;

	*list = (struct list){.admin = admin,
		.client = client,
		.query = query,
		.kind = query->kind,
		.field = admin_pack_is_resolved(query) ? RESOLVED_FIELD
						       : kind_list_field(kind_of(query->kind))->id,
		.pattern = query->name,
		.tail = PXE__OBJECT_LIST__INIT,
		.search = lease_search_of(query->filter),
		.brief = query->brief,
		.readers = query->readers && query->kind == KIND(IMAGE_VERSION)};
	if (text_cidr_parse(list->pattern, &list->network, &list->prefix) != 0 &&
		text_ip_parse(list->pattern, &list->network) == 0)
		list->prefix = ip_bits(list->network);
	if (text_hwaddr_parse(list->pattern, list->mac, &list->mac_bytes) != 0)
		list->mac_bytes = 0;
	if (query->kind != KIND(LEASE) || text_ip_parse(query->after, &list->after_ip) != 0)
		list->after_ip = 0;
	tail->revision = model_revision(admin_model(admin));
	tail->level = model_state_level(admin_model(admin));
	tail->knows_next_boots = query->next_boots;
	tail->stale = !admin_is_current(admin);
	tail->now_ms = replica_now_ms(admin->config.replica);
	tail->as_of_ms = tail->stale ? model_stamp_ms(admin_model(admin)) : tail->now_ms;
}

static void list_fini(struct list *list)
{
	for (size_t i = 0; i < list->tail.n_removed; i++)
		free(list->tail.removed[i]);
	free(list->tail.removed);
	selection_free(list->selection);
	still_free(list->still);
	admin_alone_free(list->alone);
	free(list->data);
}

static bool is_prefix_filter(const struct list *list)
{
	return list->network != 0 && strchr(list->pattern, '/') != NULL &&
	       (list->kind == KIND(LEASE) || list->kind == KIND(MACHINE));
}

/* Distinguishes a mistyped name from a host that only lacks such a record. */
static bool is_unknown_host(const struct list *list)
{
	return (list->kind == KIND(LEASE) || list->kind == KIND(MACHINE) ||
		       list->kind == KIND(ONCE)) &&
	       list->network == 0 && list->mac_bytes == 0 && rule_is_name(list->pattern) &&
	       model_host(admin_model(list->admin), list->pattern) == NULL;
}

/* The last reply. */
static void finish(struct list *list)
{
	if (!list->failed && list->count == 0 && list->pattern[0] != '\0' &&
		strpbrk(list->pattern, "*?[") == NULL && !is_prefix_filter(list) &&
		!has_page(list->query) && !has_filter(list->query)) {
		admin_reply_as(list->client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
			CODE_ONLY(object_not_found), "there is no %s%s '%s'%s",
			kind_noun(list->kind == KIND(IMAGE_VERSION) ? KIND(IMAGE) : list->kind),
			list->kind == KIND(ONCE) ? " of host" : "", list->pattern,
			is_unknown_host(list) ? ", and no host has that name" : "");
		return;
	}
	admin_pack_send_last(list);
	if (list->failed) {
		admin_reply_text(list->client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"the list was aborted: this node is out of memory, or the client reads "
			"too slowly");
	}
}

/* ---- piece by piece */

static void begin_selection(struct list *list)
{
	const Pxe__ListQuery *query = list->query;

	list->selection = query->select != NULL ? selection_new(query->select)
						: selection_of_lines_new(query->filter, "");
	list->is_selecting = true;
	if (list->kind == KIND(MACHINE) || list->kind == KIND(LEASE))
		selection_include_unknown(list->selection);
	if (list->kind == KIND(MACHINE))
		selection_find_dhcp_names(list->selection);
	if (list->kind != KIND(HOST))
		hold(list);
}

/* False: the client has its last reply. */
static bool continue_selection(struct list *list)
{
	const struct filter_error *error = NULL;

	list->is_selecting = admin_select_continue(list->selection, admin_model(list->admin));
	if (!list->is_selecting) {
		error = selection_error(list->selection);
		list->failed = list->query->select != NULL &&
			       admin_reply_part(list->client,
				       &selection_result(list->selection)->base, true) != 0;
	} else if (++list->pieces % KEEPALIVE_PIECES == 0) {
		admin_pack_send(list, true); /* or pxectl would turn to the next node */
	}
	if (error != NULL)
		admin_select_refuse(list->client, error);
	else if (list->failed)
		finish(list);
	return error == NULL && !list->failed;
}

static void *long_begin(struct admin_pending *pending)
{
	struct list *list = mem_alloc(sizeof *list);

	list_init(list, pending->admin, &pending->client, pending->list);
	if (has_filter(list->query))
		begin_selection(list);
	else
		hold(list);
	return list;
}

/* False: none is left. */
static bool append_piece(struct list *list)
{
	const uint64_t end_ns = uv_hrtime() + PIECE_NS;

	for (size_t i = 1; i <= ADMIN_PIECE_RECORDS; i++) {
		if (!append_next(list))
			return false;
		if ((i % 16 == 0 || admin_pack_is_resolved(list->query)) && uv_hrtime() > end_ns)
			break;
	}
	return true;
}

static bool long_next(void *work)
{
	struct list *list = work;

	if (list->is_selecting && !continue_selection(list))
		return false;
	if (list->is_selecting)
		return true;
	if (list->kind != KIND(LEASE) ? append_piece(list)
				      : still_next_leases(list->still, ADMIN_PIECE_RECORDS,
						admin_pack_object, list) ||
						admin_pack_alone(list))
		return true;
	finish(list);
	return false;
}

static void long_free(void *work)
{
	list_fini(work);
	free(work);
}

/* ---- requests */

/* Replies and returns true if the list cannot have such a page. */
static bool refuse_page(
	struct admin *admin, const struct admin_client *client, const Pxe__ListQuery *query)
{
	bool has_group = query->group[0] != '\0';
	ipaddr ip;

	if (has_group && query->kind != KIND(HOST))
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"only hosts can be filtered by group");
	else if (query->kind == KIND(LEASE) && query->after[0] != '\0' &&
		 text_ip_parse(query->after, &ip) != 0)
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"after: write the last address of the previous page");
	else if (has_page(query) && kind_of(query->kind)->columns == NULL &&
		 query->kind != KIND(LEASE))
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"this list has no pages: remove after and limit");
	else if (query->cursor[0] != '\0' && !recent_covers(record_kind_of_object(query->kind)))
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"this list cannot be limited to changes: remove cursor");
	else if (query->cursor[0] != '\0' &&
		 (has_page(query) || query->name[0] != '\0' || query->serials || query->locks))
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"a cursor is for a whole list: remove name, group, after, limit, serials and locks");
	else if (query->next_boots && query->kind == KIND(HOST) &&
		 (query->cursor[0] != '\0' || admin_pack_is_resolved(query)))
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"next_boots requires the plain list of hosts, without a cursor");
	else if (has_group && model_group(admin_model(admin), query->group) == NULL)
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
			ABOUT("group", query->group, CODE_ONLY(object_not_found)),
			"there is no group '%.63s'", query->group);
	else
		return false;
	return true;
}

/* NULL if the list can have its filter. */
static const char *check_filter(const Pxe__ListQuery *query)
{
	const bool is_list =
		query->select == NULL || query->select->use == PXE__SELECT_FOR__SELECT_LIST;
	const bool has_hosts = query->kind == KIND(MACHINE) ||
			       (query->select != NULL &&
				       (query->kind == KIND(LEASE) || query->kind == KIND(ONCE)));

	if (query->kind != KIND(HOST) && !(has_hosts && is_list))
		return "only hosts and machines have a filter";
	if (query->select != NULL && query->filter[0] != '\0')
		return "a list has either filter or select";
	return query->cursor[0] != '\0' ? "a cursor is for a whole list: remove filter" : NULL;
}

/* Appends the one object that the pattern can mean, if there is such an object. False: the pattern
 * may match others, so all have to be looked at. */
static bool look_up(struct list *list)
{
	const struct model *model = admin_model(list->admin);
	const bool is_ip = list->network != 0 && strchr(list->pattern, '/') == NULL;
	const void *object;

	if (list->pattern[0] == '\0' || strpbrk(list->pattern, "*?[\\") != NULL ||
		has_page(list->query) || list->query->serials)
		return false;
	/* A host may be named like an address, and an EUI-64 looks like an IPv6 address. */
	if (list->kind == KIND(LEASE) && is_ip && model_host(model, list->pattern) == NULL &&
		!(ip_is6(list->network) && list->mac_bytes > 0)) {
		list->alone = admin_alone_new(list->admin, list->network, list->tail.now_ms);
		model_each_of_ip(model, list->network, admin_pack_object, list);
		while (admin_pack_alone(list))
			;
		return true;
	}
	if (list->kind == KIND(MACHINE) && list->mac_bytes > 0 && !is_ip &&
		strchr(list->pattern, ':') != NULL)
		object = model_machine_seen(model, list->mac, list->mac_bytes);
	else if (record_type_of(record_kind_of_object(list->kind)).form == RECORD_KEY_NAME)
		object = model_object(model, list->kind, list->pattern);
	else
		return false;
	if (object != NULL)
		(void)admin_pack_object(list, object);
	return true;
}

static bool is_small(const struct admin *admin, const Pxe__ListQuery *query)
{
	const struct model *model = admin_model(admin);
	const struct still_part parts[] = {
		part_of(admin, query), {.kind = RECORD_DETACHED_ONCE}, {.kind = RECORD_KNOWN_HOST}};
	bool is_within = query->kind != KIND(LEASE) && !admin_pack_is_resolved(query);

	for (size_t i = 0; i < (query->serials ? ARRAY_COUNT(parts) : 1); i++)
		is_within = is_within &&
			    still_part_is_within(model, parts[i], ADMIN_PIECE_RECORDS, PART_BYTES);
	return is_within;
}

/* A few hosts do not wait for a backup or a long list. False: nothing was sent, because it takes longer. */
static bool give_few_hosts(
	struct admin *admin, const struct admin_client *client, const Pxe__ListQuery *query)
{
	struct list list;

	if (query->kind != KIND(HOST) || admin_pack_is_resolved(query) ||
		(query->select != NULL && query->select->n_words > SELECTION_STEP_WORK))
		return false;
	list_init(&list, admin, client, query);
	begin_selection(&list);
	const bool is_short = !selection_step(list.selection, admin_model(admin));

	while (is_short && long_next(&list))
		;
	list_fini(&list);
	return is_short;
}

void admin_give_list(
	struct admin *admin, const struct admin_client *client, const Pxe__ListQuery *query)
{
	static const struct admin_maker in_pieces = {long_begin, long_next, long_free};
	struct list list;

	if (kind_of(query->kind) == NULL) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_INVALID, CODE(unsupported),
			"this node does not know that kind of object; "
			"is pxectl newer than the node?");
		return;
	}
	if (refuse_page(admin, client, query))
		return;
	if (has_filter(query)) {
		if (!admin_refuse(client, PXE__ADMIN_STATUS__ADMIN_INVALID, check_filter(query)) &&
			!give_few_hosts(admin, client, query))
			admin_long_ask(client, &in_pieces, query);
		return;
	}
	list_init(&list, admin, client, query);
	if (look_up(&list)) {
		finish(&list);
	} else if (is_small(admin, query)) {
		hold(&list);
		while (append_next(&list))
			;
		finish(&list);
	} else {
		admin_long_ask(client, &in_pieces, query);
	}
	list_fini(&list);
}

void admin_on_info(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__ApiKeys *keys = model_api_keys(admin_model(admin));
	Pxe__ListQuery query = PXE__LIST_QUERY__INIT;
	struct list list;

	(void)request;
	query.kind = KIND(SETTINGS);
	list_init(&list, admin, client, &query);
	if (model_settings(admin_model(admin)) != NULL)
		(void)admin_pack_object(&list, model_settings(admin_model(admin)));
	list.kind = KIND(MEMBER);
	list.field = kind_list_field(kind_of(list.kind))->id;
	model_each(admin_model(admin), list.kind, admin_pack_object, &list);
	for (size_t i = 0; keys != NULL && i < keys->n_old; i++)
		admin_pack_field(&list, OLD_API_KEYS_FIELD, &keys->old[i]->base);
	finish(&list);
	list_fini(&list);
}
