#include "node/manage/select/selection.h"

#include "node/manage/select/conditions.h"
#include "node/manage/select/order.h"
#include "node/manage/select/row.h"
#include "node/manage/select/row_values.h"
#include "node/manage/select/walk.h"
#include "proto/base/arena.h"
#include "proto/base/array.h"
#include "proto/base/hash_table.h"
#include "proto/base/mem.h"
#include "proto/base/text_set.h"
#include "proto/filter/filter_notes.h"
#include "proto/filter/filter_value.h"
#include "proto/msg/msg_host.h"
#include "store/model/state/levels.h"

#include <string.h>

/* ---- words that are not host names */

/* The words of a list that are no host names, and so may be other names,
 * addresses or serial numbers. One pass over the rows serves all words. Pure, but uses the heap.
 *
 * Machines report many of these values, so a change never selects by them without a key. Scripts pass
 * a list on to a change, so even there a word does not find a host by the name that it sends by DHCP. */

/* All zero has no words. */
struct identities {
	struct identity *words;
	size_t count;
	struct hash_table spellings;
	struct arena arena;
	bool finds_dhcp_names; /* of hosts too */
};

struct identity {
	const char *word;
	bool is_found, is_dhcp_name;
};

struct spelling {
	const char *text;
	size_t index; /* of its word */
};

static void identities_fini(struct identities *identities)
{
	free(identities->words);
	hash_table_fini(&identities->spellings);
	arena_fini(&identities->arena);
}

static void add_spelling(struct identities *identities, const char *text, size_t bytes)
{
	struct spelling *spelling = arena_alloc(&identities->arena, sizeof *spelling);

	spelling->text = arena_copy(&identities->arena, text, bytes);
	spelling->index = identities->count - 1;
	hash_table_put(&identities->spellings, row_values_hash(spelling->text), spelling);
}

/* Borrows the word, which must not be empty. */
static void identities_add(
	struct identities *identities, const struct model *model, const char *word)
{
	static const enum filter_key keys[] = {FILTER_MAC, FILTER_BMC}; /* they respell addresses */
	const size_t bytes = strlen(word);
	char mac[TEXT_HWADDR_BYTES];
	struct filter_value value;
	struct filter_error error;
	struct lease lease;

	ARRAY_PUSH(identities->words, identities->count, (struct identity){.word = word});
	for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
		if (filter_value_parse(keys[i], word, &identities->arena, &value, &error))
			add_spelling(identities, value.text, strlen(value.text));
	if (word[bytes - 1] == '.') /* an absolute DNS name */
		add_spelling(identities, word, bytes - 1);
	if (row_find_lease(model, word, &lease)) {
		text_hwaddr_format(lease.mac, lease.mac_len, mac);
		add_spelling(identities, mac, strlen(mac));
	}
}

struct search {
	struct identities *identities;
	const char *host_name; /* in which letter case matters */
	bool only_notes;       /* the texts are DHCP names that select nothing */
	bool is_found;
};

static void look_up(void *ctx, const char *text)
{
	struct search *search = ctx;
	struct identities *identities = search->identities;
	const uint32_t hash = row_values_hash(text);
	const struct spelling *spelling;
	size_t cursor = 0;

	while ((spelling = hash_table_next(&identities->spellings, hash, &cursor)) != NULL) {
		struct identity *identity = &identities->words[spelling->index];

		if ((text == search->host_name ? strcmp : strcasecmp)(spelling->text, text) != 0)
			continue;
		if (search->only_notes)
			identity->is_dhcp_name = true;
		else
			search->is_found = identity->is_found = true;
	}
}

/* Does any word identify the row? */
static bool identities_match(struct identities *identities, struct row *row)
{
	struct search search = {
		.identities = identities, .host_name = row->host != NULL ? row->host->name : NULL};

	row_values_each_identity(row, look_up, &search);
	search.only_notes = row->host != NULL && !identities->finds_dhcp_names;
	(void)row_values_each(row, FILTER_DHCP_NAME, look_up, &search);
	return search.is_found;
}

/* The first word that has identified no row; or NULL. It may still be the DHCP name of a host. */
static const char *identities_missing(const struct identities *identities, bool *ret_is_dhcp_name)
{
	for (size_t i = 0; i < identities->count; i++) {
		*ret_is_dhcp_name = identities->words[i].is_dhcp_name;
		if (!identities->words[i].is_found)
			return identities->words[i].word;
	}
	return NULL;
}

/* ---- the selection */

#define USE(name) PXE__SELECT_FOR__SELECT_##name
/* Other long requests wait meanwhile, so thousands of patterns must not each visit all hosts. */
#define WORK_MAX ((size_t)500 * MODEL_HOSTS_MAX)

enum stage {
	STAGE_BEGIN,
	STAGE_SELECT,
	STAGE_IDENTIFY,
	STAGE_LEFT_OUT,
	STAGE_VALUES,
	STAGE_NAMES,
	STAGE_DONE
};

struct selection {
	struct filter filter;
	Pxe__SelectFor use;
	bool with_unknown;
	void (*visit)(void *ctx, struct row *row, uint32_t failed);
	void *ctx;

	enum stage stage;
	size_t at; /* the selector that is being visited */
	struct walk walk;
	bool has_hosts[FILTER_HOSTS_MAX]; /* for each number of that selector */
	struct conditions conditions;
	struct identities identities;
	struct text_set visited;    /* ids */
	struct hash_table selected; /* ids */
	struct order order;
	size_t work;

	uint64_t revision;
	struct filter_error error;
	Pxe__Selected result;
};

static struct selection *selection_alloc(Pxe__SelectFor use)
{
	struct selection *selection = mem_calloc(1, sizeof *selection);

	selection->use = use;
	pxe__selected__init(&selection->result);
	return selection;
}

struct selection *selection_new(const Pxe__Select *select)
{
	struct selection *selection = selection_alloc(select->use);

	(void)filter_parse(&selection->filter, select, &selection->error);
	return selection;
}

struct selection *selection_of_lines_new(const char *filter, const char *search)
{
	struct selection *selection = selection_alloc(USE(LIST));

	if (filter[0] == '\0' || filter_add_line(&selection->filter, filter, &selection->error))
		(void)filter_add_search(&selection->filter, search, &selection->error);
	return selection;
}

void selection_free(struct selection *selection)
{
	if (selection == NULL)
		return;
	filter_notes_fini(&selection->result);
	free(selection->result.names);
	identities_fini(&selection->identities);
	order_fini(&selection->order);
	text_set_fini(&selection->visited);
	hash_table_fini(&selection->selected);
	filter_fini(&selection->filter);
	free(selection);
}

void selection_include_unknown(struct selection *selection)
{
	selection->with_unknown = true;
}

void selection_find_dhcp_names(struct selection *selection)
{
	selection->identities.finds_dhcp_names = true;
}

void selection_set_visitor(struct selection *selection,
	void (*visit)(void *ctx, struct row *row, uint32_t failed), void *ctx)
{
	selection->visit = visit;
	selection->ctx = ctx;
}

/* ---- one row */

/* Several selectors may mean the same host. */
static bool is_first_visit(struct selection *selection, const char *id)
{
	return selection->filter.selector_count <= 1 || text_set_add(&selection->visited, id);
}

/* A change has its hosts in the order of the selectors and of their numbers. */
static void keep(struct selection *selection, const char *id, uint32_t number)
{
	const bool is_list = selection->use == USE(LIST);
	const uint64_t rank = is_list ? 0 : (uint64_t)selection->at << 32 | number;

	selection->work++;
	hash_table_put(
		&selection->selected, hash_string(id), order_add(&selection->order, rank, "", id));
	if (!is_list && selection->order.count > FILTER_HOSTS_MAX)
		filter_error_set(&selection->error, FILTER_INVALID,
			"more than %d hosts are selected", FILTER_HOSTS_MAX);
}

/* Any machine can send an inventory, or what a group matches. Neither may add a host to a change. */
static bool leave_out(struct selection *selection, struct row *row)
{
	const char *group = NULL;

	if (selection->use == USE(INTERRUPT))
		group = conditions_unnamed_group(&selection->conditions, row);
	if (group == NULL && selection->use != USE(LIST) && row->hardware != NULL &&
		!row->hardware->requested) {
		row->hardware = NULL;
		group = conditions_test(&selection->conditions, row) != 0 ? "" : NULL;
	}
	if (group != NULL)
		filter_notes_leave_out(&selection->result, group, row->host->name, true);
	return group != NULL;
}

static void consider(struct selection *selection, const struct model *model, struct walk_item item,
	uint32_t number)
{
	char buffer[ROW_ID_BYTES];
	const char *id = row_id(item.host, item.unknown, buffer);
	struct row row;

	if (!is_first_visit(selection, id))
		return;
	if (selection->filter.condition_count == 0 && selection->visit == NULL) {
		keep(selection, id, number);
		return;
	}
	row_init(&row, model, item.host, item.unknown);
	const uint32_t failed = conditions_test(&selection->conditions, &row);

	if (selection->visit != NULL)
		selection->visit(selection->ctx, &row, failed);
	else if (failed == 0 && !leave_out(selection, &row))
		keep(selection, id, number);
	selection->work += row.work;
}

/* ---- selectors */

/* NULL: there is no further selector. */
static const struct filter_selector *current(const struct selection *selection)
{
	return selection->at < selection->filter.selector_count
		       ? &selection->filter.selectors[selection->at]
		       : NULL;
}

/* `name` and the result may be NULL. */
static const Pxe__Match *rules_of(const struct model *model, const char *name)
{
	const Pxe__Group *group = name != NULL ? model_group(model, name) : NULL;

	return group != NULL ? group->match : NULL;
}

static void enter(struct selection *selection, enum stage stage)
{
	selection->stage = stage;
	selection->at = 0;
	selection->walk = (struct walk){.with_machines = selection->with_unknown};
}

static void begin_selector(struct selection *selection, const struct model *model)
{
	const struct filter_selector *selector = current(selection);
	const Pxe__Match *rules = rules_of(model, selector->group);
	const bool visits_all = rules != NULL && selection->use != USE(INTERRUPT);

	selection->walk = (struct walk){.selector = visits_all ? NULL : selector};
	memset(selection->has_hosts, 0, selector->pattern.last - selector->pattern.first + 1);
	filter_notes_add_rules(&selection->result, rules);
	if (selector->group != NULL)
		(void)conditions_check_group(model, selector->group, &selection->error);
}

static void visit_member(
	struct selection *selection, const struct model *model, struct walk_item item)
{
	const char *group = current(selection)->group;
	const Pxe__Match *rules = rules_of(model, group);
	bool is_member = msg_host_names_group(item.host, group);
	struct row row;

	if (!is_member && rules != NULL) {
		row_init(&row, model, item.host, NULL);
		is_member = row_matches(&row, rules);
		selection->work += row.work;
	}
	if (is_member) {
		selection->has_hosts[0] = true;
		consider(selection, model, item, 0);
	}
}

static void visit_match(
	struct selection *selection, const struct model *model, struct walk_item item)
{
	const struct filter_pattern *pattern = &current(selection)->pattern;
	const char *name = item.host->name;
	const size_t work = pattern->suffix != NULL ? strlen(name) : 1;
	uint32_t number = filter_pattern_number(pattern, name, 0);

	selection->work += work;
	if (number != FILTER_NO_NUMBER)
		consider(selection, model, item, number);
	for (; number != FILTER_NO_NUMBER;
		number = filter_pattern_number(pattern, name, number + 1)) {
		selection->has_hosts[number - pattern->first] = true;
		selection->work += work;
	}
}

/* A list skips the gaps of a range. */
static void visit_name(
	struct selection *selection, const struct model *model, struct walk_item item)
{
	const char *name = selection->walk.name;
	const uint32_t number = selection->walk.count - 1;
	const struct filter_pattern *pattern = &current(selection)->pattern;

	selection->has_hosts[number] = true;
	if (item.host != NULL) {
		consider(selection, model, item, number);
	} else if (selection->use == USE(LIST)) {
		if (pattern->suffix == NULL)
			identities_add(&selection->identities, model, pattern->text);
	} else if (filter_needs_host(&selection->filter, name)) {
		filter_refuse_name(
			name, walk_nearest_name(model, name), selection->use, &selection->error);
	} else if (is_first_visit(selection, name)) {
		keep(selection, name, number);
	}
}

static void end_selector(struct selection *selection, const struct model *model)
{
	const struct filter_selector *selector = current(selection);

	for (uint32_t i = 0; selection->use != USE(LIST) &&
			     i <= selector->pattern.last - selector->pattern.first;
		i++) {
		if (!selection->has_hosts[i]) {
			filter_refuse_empty(selector, selector->pattern.first + i, selection->use,
				&selection->error);
			enter(selection, STAGE_LEFT_OUT); /* which may explain it */
			return;
		}
	}
	selection->at++;
	if (current(selection) != NULL)
		begin_selector(selection, model);
	else
		enter(selection, selection->identities.count > 0 ? STAGE_IDENTIFY : STAGE_LEFT_OUT);
}

/* ---- the stages; each call handles at most one row */

static void begin(struct selection *selection, const struct model *model)
{
	const struct filter *filter = &selection->filter;

	selection->revision = model_revision(model);
	if (!conditions_init(&selection->conditions, filter, selection->use == USE(LIST), model,
		    &selection->error))
		return;
	for (size_t i = 0; i < filter->value_count; i++)
		if (filter->values[i].key == FILTER_GROUP)
			filter_notes_add_rules(
				&selection->result, rules_of(model, filter->values[i].text));
	enter(selection, STAGE_SELECT);
	if (filter->selector_count > 0)
		begin_selector(selection, model);
}

static void select_next(struct selection *selection, const struct model *model)
{
	const struct filter_selector *selector = current(selection);
	struct walk_item item;
	const bool has_item = walk_next(&selection->walk, model, &item);

	if (selector == NULL) {
		if (!has_item)
			enter(selection, STAGE_VALUES);
		else if (item.host != NULL || item.unknown != NULL)
			consider(selection, model, item, 0);
	} else if (!has_item) {
		end_selector(selection, model);
	} else if (selector->group != NULL) {
		visit_member(selection, model, item);
	} else if (selector->pattern.has_wildcards) {
		visit_match(selection, model, item);
	} else {
		visit_name(selection, model, item);
	}
}

static void identify(struct selection *selection, const struct model *model)
{
	struct walk_item item;
	struct row row;

	if (!walk_next(&selection->walk, model, &item)) {
		bool is_dhcp_name = false;
		const char *word = identities_missing(&selection->identities, &is_dhcp_name);

		if (word != NULL && is_dhcp_name)
			filter_error_set(&selection->error, FILTER_UNKNOWN,
				"there is no host '%s'; to find the one whose machine sends this name by DHCP, write dhcp_name=%s",
				word, word);
		else if (word != NULL)
			filter_refuse_name(word, walk_nearest_name(model, word), selection->use,
				&selection->error);
		enter(selection, STAGE_VALUES);
	} else if (item.host != NULL || item.unknown != NULL) {
		row_init(&row, model, item.host, item.unknown);
		if (identities_match(&selection->identities, &row))
			consider(selection, model, item, 0);
		selection->work += row.work;
	}
}

static void find_left_out(struct selection *selection, const struct model *model)
{
	const struct filter_selector *selector = current(selection);
	struct walk_item item;
	struct row row;

	if (selector == NULL || selection->use != USE(INTERRUPT)) {
		enter(selection, STAGE_VALUES);
		return;
	}
	const Pxe__Match *rules = rules_of(model, selector->group);

	if (rules == NULL || !walk_next(&selection->walk, model, &item)) {
		selection->at++;
		selection->walk = (struct walk){0};
		return;
	}
	row_init(&row, model, item.host, NULL);
	if (!msg_host_names_group(item.host, selector->group) && row_matches(&row, rules) &&
		conditions_test(&selection->conditions, &row) == 0 &&
		is_first_visit(selection, item.host->name))
		filter_notes_leave_out(&selection->result, selector->group, item.host->name,
			selection->filter.condition_count > 0);
	selection->work += row.work;
}

static void find_values(struct selection *selection, const struct model *model)
{
	struct walk_item item;
	struct row row;

	if (selection->conditions.missing == 0 || !walk_next(&selection->walk, model, &item)) {
		(void)conditions_check_values(&selection->conditions, &selection->error);
		enter(selection, selection->use == USE(LIST) ? STAGE_DONE : STAGE_NAMES);
	} else if (item.host != NULL || item.unknown != NULL) {
		row_init(&row, model, item.host, item.unknown);
		conditions_search(&selection->conditions, &row);
		selection->work += row.work;
	}
}

static void sort_names(struct selection *selection)
{
	char *name = order_take(&selection->order);

	if (name != NULL)
		ARRAY_PUSH(selection->result.names, selection->result.n_names, name);
	else if (selection->result.n_names == 0)
		filter_error_set(&selection->error, FILTER_NO_HOST,
			"no selected host satisfies the conditions");
	else
		enter(selection, STAGE_DONE);
}

bool selection_step(struct selection *selection, const struct model *model)
{
	const size_t end = selection->work + SELECTION_STEP_WORK;

	if (selection->work > WORK_MAX && selection->stage < STAGE_NAMES) {
		filter_error_set(&selection->error, FILTER_INVALID,
			"this filter takes too long: use fewer patterns and conditions");
		enter(selection, STAGE_DONE);
	}
	for (; selection->work < end; selection->work++) {
		if (selection->error.problem != FILTER_OK && selection->stage != STAGE_LEFT_OUT)
			return false;
		switch (selection->stage) {
		case STAGE_BEGIN: begin(selection, model); break;
		case STAGE_SELECT: select_next(selection, model); break;
		case STAGE_IDENTIFY: identify(selection, model); break;
		case STAGE_LEFT_OUT: find_left_out(selection, model); break;
		case STAGE_VALUES: find_values(selection, model); break;
		case STAGE_NAMES: sort_names(selection); break;
		case STAGE_DONE: return false;
		}
	}
	return true;
}

/* ---- results */

size_t selection_work(const struct selection *selection)
{
	return selection->work;
}

const struct filter_error *selection_error(const struct selection *selection)
{
	return selection->error.problem != FILTER_OK ? &selection->error : NULL;
}

const Pxe__Selected *selection_result(const struct selection *selection)
{
	return &selection->result;
}

uint64_t selection_revision(const struct selection *selection)
{
	return selection->revision;
}

const char *selection_take(struct selection *selection)
{
	return order_take(&selection->order);
}

bool selection_has(const struct selection *selection, const char *id)
{
	const uint32_t hash = hash_string(id);
	const char *other;
	size_t cursor = 0;

	while ((other = hash_table_next(&selection->selected, hash, &cursor)) != NULL)
		if (strcmp(other, id) == 0)
			return true;
	return false;
}

bool selection_has_unknown(
	struct selection *selection, const struct model *model, const Pxe__Machine *unknown)
{
	char id[ROW_ID_BYTES];
	struct row row;

	if (selection->filter.selector_count > 0)
		return selection_has(selection, row_id(NULL, unknown, id));
	row_init(&row, model, NULL, unknown);
	return conditions_test(&selection->conditions, &row) == 0;
}
