#include "node/manage/select/inventory.h"

#include "node/manage/select/conditions.h"
#include "node/manage/select/order.h"
#include "node/manage/select/row.h"
#include "node/manage/select/row_values.h"
#include "proto/base/arena.h"
#include "proto/base/array.h"
#include "proto/base/hash_table.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/filter/filter_key.h"
#include "proto/filter/filter_value.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/selection.pb-c.h"
#include "proto/rule/variable/private_key.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_rollout.h"

#include <inttypes.h>
#include <string.h>

#define KEY_BYTES      128
#define ORDER_WORK     4 /* of adding an entry, or taking one */
#define BYTES_PER_WORK 64
#define LAST           UINT64_MAX /* the rank of rows without a value, in either direction */

/* ---- how many rows have each value of one key */

#define COUNTS_VALUES_MAX 1100 /* more than a site has groups or subnets */

struct counts {
	enum filter_key key;
	size_t rows;
	struct hash_table by_text;
	struct arena arena;
	Pxe__InventoryCounts message;
};

struct count {
	Pxe__InventoryValue message;
	size_t last_row; /* a row counts once, however often it has the value */
};

static void counts_init(struct counts *counts, enum filter_key key)
{
	*counts = (struct counts){.key = key, .message = PXE__INVENTORY_COUNTS__INIT};
	counts->message.key = (char *)(uintptr_t)filter_key_info(key)->name; /* only read */
}

static void counts_fini(struct counts *counts)
{
	for (size_t i = 0; i < counts->message.n_values; i++)
		free(counts->message.values[i]->term);
	free(counts->message.values);
	hash_table_fini(&counts->by_text);
	arena_fini(&counts->arena);
}

/* Texts are one value if one term selects both. NULL: there is no room for another value. */
static struct count *find_or_add(struct counts *counts, const char *text)
{
	const bool ignores_case = filter_key_ignores_case(counts->key);
	struct count *count;
	size_t cursor = 0;
	const uint32_t hash = row_values_hash(text);

	while ((count = hash_table_next(&counts->by_text, hash, &cursor)) != NULL)
		if ((ignores_case ? strcasecmp : strcmp)(count->message.value, text) == 0)
			return count;
	if (counts->message.n_values == COUNTS_VALUES_MAX)
		return NULL;
	count = arena_alloc(&counts->arena, sizeof *count);
	pxe__inventory_value__init(&count->message);
	count->message.value = arena_copy(&counts->arena, text, strlen(text));
	count->message.term = filter_value_term(counts->key, text, true);
	hash_table_put(&counts->by_text, hash, count);
	ARRAY_PUSH(counts->message.values, counts->message.n_values, &count->message);
	return count;
}

static void add_text(void *ctx, const char *text)
{
	struct counts *counts = ctx;
	struct count *count = find_or_add(counts, text);

	if (count == NULL) {
		counts->message.partial = true;
	} else if (count->last_row != counts->rows) {
		count->last_row = counts->rows;
		count->message.count++;
	}
}

static void counts_add(struct counts *counts, struct row *row)
{
	counts->rows++;
	if (row_values_each(row, counts->key, add_text, counts) == 0)
		add_text(counts, "");
}

static int compare_values(const void *a, const void *b)
{
	const char *one = (*(Pxe__InventoryValue *const *)a)->value;
	const char *other = (*(Pxe__InventoryValue *const *)b)->value;

	if (one[0] == '\0' || other[0] == '\0')
		return (one[0] == '\0') - (other[0] == '\0');
	return order_compare_naturally(one, other);
}

/* Sorts the values. The result is borrowed. */
static Pxe__InventoryCounts *counts_finish(struct counts *counts)
{
	ARRAY_SORT(counts->message.values, counts->message.n_values, compare_values);
	return &counts->message;
}

/* ---- the inventory */

enum sort { SORT_DEFAULT, SORT_KEY, SORT_IP6, SORT_LAST_SEEN };

struct inventory {
	struct selection *selection;
	struct filter_error error; /* of the other parameters */
	enum sort sort;
	enum filter_key sort_key;
	struct order order;
	struct counts counts[FILTER_KEYS];
	size_t count_keys, counts_sent;
	uint32_t total, to_skip, to_send;
	bool is_brief, is_selected;
	size_t work; /* besides that of the selection */
	inventory_part_cb *on_part;
	void *ctx;
};

/* ---- sorting and counting */

static void keep_first(void *ctx, const char *text)
{
	struct strbuf *key = ctx;

	if (key->bytes == 0)
		strbuf_add(key, text);
}

/* Hexadecimal digits do not sort naturally, so addresses become decimal numbers. */
static void write_key(const struct inventory *inventory, struct row *row, struct strbuf *key)
{
	if (inventory->sort == SORT_LAST_SEEN) {
		if (row->last_ms != 0)
			strbuf_printf(key, "%" PRIu64, row->last_ms);
	} else if (inventory->sort == SORT_IP6 || inventory->sort_key == FILTER_IP) {
		const ipaddr ip = row_ip(row, inventory->sort == SORT_IP6);

		if (ip != 0)
			strbuf_printf(
				key, "%" PRIu64 ".%" PRIu64, (uint64_t)(ip >> 64), (uint64_t)ip);
	} else if (inventory->sort_key == FILTER_MAC) {
		for (size_t i = 0; i < row->mac.len; i++)
			strbuf_printf(key, "%u.", row->mac.data[i]);
	} else {
		(void)row_values_each(row, inventory->sort_key, keep_first, key);
	}
}

static void add_row(void *ctx, struct row *row, uint32_t failed)
{
	struct inventory *inventory = ctx;
	char id[ROW_ID_BYTES], text[KEY_BYTES];
	struct strbuf key = strbuf_over(text, sizeof text);
	uint64_t rank = row->host != NULL ? LAST : LAST - 1 - row->last_ms;

	for (size_t i = 0; i < inventory->count_keys; i++)
		if ((failed & ~CONDITIONS_KEY(inventory->counts[i].key)) == 0)
			counts_add(&inventory->counts[i], row);
	if (failed != 0)
		return;
	if (inventory->sort != SORT_DEFAULT) {
		write_key(inventory, row, &key);
		rank = key.bytes > 0 ? 0 : LAST;
	}
	(void)order_add(&inventory->order, rank, text, row_id(row->host, row->machine, id));
	inventory->total++;
	row->work += ORDER_WORK;
}

/* ---- the query */

static bool parse_sort(struct inventory *inventory, const char *text)
{
	const char *name = text + (text[0] == '-');

	inventory->order.is_descending = name != text;
	inventory->order.has_natural_ids = true;
	inventory->sort = text[0] == '\0'                  ? SORT_DEFAULT
			  : strcmp(name, "ip6") == 0       ? SORT_IP6
			  : strcmp(name, "last_seen") == 0 ? SORT_LAST_SEEN
							   : SORT_KEY;
	return inventory->sort != SORT_KEY ||
	       filter_key_parse(name, &inventory->sort_key, &inventory->error);
}

static void parse_counts(struct inventory *inventory, const char *text)
{
	char *copy = mem_strdup(text), *rest = text[0] != '\0' ? copy : NULL;
	uint32_t counted = 0;
	enum filter_key key;

	while (rest != NULL && filter_key_parse(strsep(&rest, ","), &key, &inventory->error)) {
		if (key == FILTER_TEXT || (counted & CONDITIONS_KEY(key)) != 0) {
			filter_error_set(&inventory->error, FILTER_INVALID,
				"counts: name each key once, and do not name text");
			break;
		}
		counted |= CONDITIONS_KEY(key);
		counts_init(&inventory->counts[inventory->count_keys++], key);
	}
	free(copy);
}

struct inventory *inventory_new(
	const Pxe__InventoryQuery *query, inventory_part_cb *on_part, void *ctx)
{
	struct inventory *inventory = mem_calloc(1, sizeof *inventory);

	inventory->selection = selection_of_lines_new(query->filter, query->search);
	selection_include_unknown(inventory->selection);
	selection_set_visitor(inventory->selection, add_row, inventory);
	inventory->to_skip = query->offset;
	inventory->to_send = query->limit != 0 ? query->limit : INVENTORY_LIMIT_DEFAULT;
	inventory->is_brief = query->brief;
	inventory->on_part = on_part;
	inventory->ctx = ctx;
	if (query->limit > INVENTORY_LIMIT_MAX)
		filter_error_set(&inventory->error, FILTER_INVALID,
			"limit: a page has at most %d rows; continue with offset",
			INVENTORY_LIMIT_MAX);
	else if (parse_sort(inventory, query->sort))
		parse_counts(inventory, query->counts);
	return inventory;
}

void inventory_free(struct inventory *inventory)
{
	for (size_t i = 0; i < inventory->count_keys; i++)
		counts_fini(&inventory->counts[i]);
	order_fini(&inventory->order);
	selection_free(inventory->selection);
	free(inventory);
}

/* ---- the result */

/* The messages are only read. */
static void *borrow(const void *pointer)
{
	return (void *)(uintptr_t)pointer;
}

static ProtobufCBinaryData ip_field(ipaddr ip, uint8_t storage[IP_BYTES_MAX])
{
	return ip != 0 ? msg_ip_field(ip, storage) : (ProtobufCBinaryData){0, NULL};
}

/* A row's message, and what it points to. */
struct shown {
	Pxe__InventoryRow message;
	uint8_t ip[IP_BYTES_MAX], ip6[IP_BYTES_MAX];
	struct model_lock by;
	Pxe__HostLock lock;
	Pxe__NextBoot next_boot;
	Pxe__Machine machine;
	ProtobufCMessage *host; /* on the heap; NULL: the stored one has nothing to hide */
};

static void show_details(struct shown *shown, struct row *row)
{
	Pxe__InventoryRow *out = &shown->message;
	const struct row_scopes *scopes = row_scopes(row);

	out->ip = ip_field(row_ip(row, false), shown->ip);
	out->ip6 = ip_field(row_ip(row, true), shown->ip6);
	out->subnet = row->subnet != NULL ? row->subnet->name : out->subnet;
	out->groups = borrow(scopes->groups);
	out->n_groups = scopes->group_count;
	out->profile = borrow(scopes->profile);
	out->profile_scope = borrow(scopes->profile_scope);
	out->profile_from = borrow(scopes->profile_from);
	out->phase = borrow(row_phase(row));
	out->system = borrow(row_system(row));
	shown->next_boot = model_next_boot(row->model, out->name);
	out->next_boot = shown->next_boot.status != ONCE_STATUS(NONE) ? &shown->next_boot : NULL;
	out->last_ms = row->last_ms;
	out->hardware = borrow(row->hardware);
	shown->host = row->host != NULL ? private_key_hide(&row->host->base) : NULL;
	out->host = shown->host != NULL ? borrow(shown->host) : borrow(row->host);
	if (row_find_lock(row, &shown->by)) {
		out->lock = &shown->lock;
		out->lock->host = out->name;
		out->lock->by = shown->by.text;
		out->lock->by_kind = shown->by.kind;
		out->lock->by_name = borrow(shown->by.name);
	}
	if (row->machine != NULL) {
		shown->machine = *row->machine;
		out->machine = &shown->machine;
		out->machine->hardware = NULL;
		out->machine->usual_claim = NULL;
		out->machine->last_disk = NULL;
		out->machine->n_traits = 0;
		out->machine->host = out->name;
	}
}

static void send_row(struct inventory *inventory, const struct model *model, const char *id)
{
	struct shown shown = {.message = PXE__INVENTORY_ROW__INIT, .lock = PXE__HOST_LOCK__INIT};
	Pxe__InventoryRow *out = &shown.message;
	Pxe__Inventory part = PXE__INVENTORY__INIT;
	struct row row;

	if (!row_init_by_id(&row, model, id))
		return;
	out->name = row.host != NULL ? row.host->name : out->name;
	out->mac = row.mac;
	if (!inventory->is_brief)
		show_details(&shown, &row);
	part.rows = &out;
	part.n_rows = 1;
	inventory->on_part(inventory->ctx, &part);
	inventory->work += row.work + pxe__inventory_row__get_packed_size(out) / BYTES_PER_WORK;
	protobuf_c_message_free_unpacked(shown.host, NULL);
}

static void send_counts(struct inventory *inventory)
{
	Pxe__InventoryCounts *counts = counts_finish(&inventory->counts[inventory->counts_sent++]);
	Pxe__Inventory part = PXE__INVENTORY__INIT;

	part.counts = &counts;
	part.n_counts = 1;
	inventory->on_part(inventory->ctx, &part);
	inventory->work += counts->n_values;
}

/* False: nothing is left. */
static bool send_next(struct inventory *inventory, const struct model *model)
{
	const char *id = inventory->to_send > 0 ? order_take(&inventory->order) : NULL;

	inventory->work += ORDER_WORK;
	if (id != NULL && inventory->to_skip > 0) {
		inventory->to_skip--;
	} else if (id != NULL) {
		inventory->to_send--;
		send_row(inventory, model, id);
	} else if (inventory->counts_sent < inventory->count_keys) {
		send_counts(inventory);
	} else {
		return false;
	}
	return true;
}

bool inventory_step(struct inventory *inventory, const struct model *model)
{
	const size_t end = inventory->work + SELECTION_STEP_WORK;

	if (inventory_error(inventory) != NULL)
		return false;
	if (!inventory->is_selected) {
		inventory->is_selected = !selection_step(inventory->selection, model);
		return true;
	}
	while (inventory->work < end)
		if (!send_next(inventory, model))
			return false;
	return true;
}

size_t inventory_work(const struct inventory *inventory)
{
	return inventory->work + selection_work(inventory->selection);
}

const struct filter_error *inventory_error(const struct inventory *inventory)
{
	return inventory->error.problem != FILTER_OK ? &inventory->error
						     : selection_error(inventory->selection);
}

Pxe__Inventory inventory_summary(const struct inventory *inventory)
{
	Pxe__Inventory summary = PXE__INVENTORY__INIT;

	summary.total = inventory->total;
	summary.revision = selection_revision(inventory->selection);
	return summary;
}
