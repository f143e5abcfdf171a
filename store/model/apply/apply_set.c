/* store/model/apply/apply_set.c: changes that are judged together, by what there is when all are made.
 * Pure.
 *
 *   1. hosts and pools that are removed go;
 *   2. what changes makes way: hosts give up what another one of the set gets, pools and subnets
 *      with other addresses leave their shelf, service addresses that go are given up;
 *   3. what the set puts is put, kind by kind, so that what is named is there before who names it;
 *   4. the next boots are armed or cancelled, then groups and profiles are removed, unless somebody
 *      names them still;
 *   5. what step 2 or 3 did not look at is looked at: what lies in subnets that changed, and profiles.
 *
 * The first refusal takes all of it back (undo.h), except in a trial (trial.h). Each object
 * stands in a set once.
 */
#include "proto/base/mem.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_field.h"
#include "store/model/apply/object.h"
#include "store/model/host/put_circuit.h"
#include "store/model/trial.h"
#include "store/model/update/check_installer.h"
#include "store/model/update/put.h"
#include "store/model/update/undo.h"
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

typedef Pxe__ChangeSet__Part set_change;

/* In the order in which they are made. */
enum set_turn {
	SET_REMOVE_FIRST,
	SET_PUT,         /* from here on all has made way */
	SET_CHOOSE_HOST, /* gets what nobody has then */
	SET_BOOT_ONCE,
	SET_REMOVE_LAST,
	SET_NO_TURN, /* no part of a set */
};

struct set_part {
	enum set_turn turn;
	const struct object_kind *kind; /* NULL: a one-time boot, or no part of a set */
	size_t index;                   /* in the command */
	const char *name;
	Pxe__Put put;             /* with `whole` in place of its object */
	ProtobufCMessage *whole;  /* ours; NULL: the object is as its writer says */
	ProtobufCMessage *before; /* ours: a subnet that is off its shelf for now */
	bool was_installer;       /* check_installer_is_stored() before the set */
	bool is_skipped;          /* a trial has refused it */
};

struct set {
	const Pxe__ChangeSet *command;
	struct set_part *parts; /* by turn, then kind, then name */
	size_t count;
};

/* ---- who is in it */

static struct set_part set_part_of_put(const Pxe__Put *put)
{
	const struct object_kind *kind = object_kind_of_put(put);
	if (kind == NULL || kind->in_set == OBJECT_NOT_IN_SETS)
		return (struct set_part){.turn = SET_NO_TURN, .name = ""};
	struct set_part part = {.turn = SET_PUT, .kind = kind, .name = "", .put = *put};
	if (record_type_of(kind->record).form == RECORD_KEY_NAME)
		part.name = *(char **)msg_field_at(
			put_message(put), record_type_of(kind->record).offset);
	if (kind->record == RECORD_HOST && put->choose_ip && put->host->ip.len == 0 &&
		put->host->n_more_ip == 0)
		part.turn = SET_CHOOSE_HOST;
	return part;
}

static struct set_part set_part_of_removal(const Pxe__Delete *remove)
{
	const struct object_kind *kind = object_kind_of_delete(remove);
	if (kind == NULL || kind->in_set < OBJECT_REMOVED_FIRST)
		return (struct set_part){
			.turn = SET_NO_TURN, .name = remove != NULL ? remove->name : ""};
	enum set_turn turn =
		kind->in_set == OBJECT_REMOVED_FIRST ? SET_REMOVE_FIRST : SET_REMOVE_LAST;
	return (struct set_part){.turn = turn, .kind = kind, .name = remove->name};
}

static struct set_part set_part_of(const set_change *change)
{
	if (change->change_case == PXE__CHANGE_SET__PART__CHANGE_PUT)
		return set_part_of_put(change->put);
	if (change->change_case == PXE__CHANGE_SET__PART__CHANGE_REMOVE)
		return set_part_of_removal(change->remove);
	if (change->change_case == PXE__CHANGE_SET__PART__CHANGE_BOOT_ONCE &&
		change->boot_once != NULL)
		return (struct set_part){.turn = SET_BOOT_ONCE, .name = change->boot_once->host};
	if (change->change_case == PXE__CHANGE_SET__PART__CHANGE_BOOT_CANCEL &&
		change->boot_cancel != NULL && change->boot_cancel->serial != 0)
		return (struct set_part){.turn = SET_BOOT_ONCE, .name = change->boot_cancel->host};
	return (struct set_part){.turn = SET_NO_TURN, .name = ""};
}

static bool set_is(const struct set_part *part, enum set_turn turn, enum record_kind record)
{
	return part->turn == turn && part->kind->record == record;
}

static bool set_is_removal(const struct set_part *part)
{
	return part->turn == SET_REMOVE_FIRST || part->turn == SET_REMOVE_LAST;
}

static int set_compare(const void *a, const void *b)
{
	const struct set_part *one = a, *other = b;
	if (one->turn != other->turn)
		return one->turn < other->turn ? -1 : 1;
	if (one->kind != other->kind)
		return (one->kind < other->kind) != set_is_removal(one) ? -1 : 1;
	int order = strcmp(one->name, other->name);
	return order != 0 ? order : (one->index > other->index) - (one->index < other->index);
}

static struct set_part *set_find(
	const struct set *set, enum set_turn turn, const struct object_kind *kind, const char *name)
{
	const struct set_part wanted = {.turn = turn, .kind = kind, .name = name, .index = 0};
	size_t low = 0, high = set->count;
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (set_compare(&set->parts[middle], &wanted) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low < set->count && set->parts[low].turn == turn && set->parts[low].kind == kind &&
			       strcmp(set->parts[low].name, name) == 0
		       ? &set->parts[low]
		       : NULL;
}

/* The part that puts this object; NULL: none. */
static struct set_part *set_find_put(
	const struct set *set, const struct object_kind *kind, const char *name)
{
	struct set_part *part = set_find(set, SET_PUT, kind, name);
	return part != NULL ? part : set_find(set, SET_CHOOSE_HOST, kind, name);
}

/* ---- is it one? */

/* Another change of the same object; NULL: there is none before it, or of another kind. */
static const struct set_part *set_twin(const struct set *set, const struct set_part *part)
{
	if (part > set->parts && part[-1].turn == part->turn && part[-1].kind == part->kind &&
		strcmp(part[-1].name, part->name) == 0)
		return part - 1;
	if (part->turn == SET_CHOOSE_HOST)
		return set_find(set, SET_PUT, part->kind, part->name);
	return set_is_removal(part) ? set_find_put(set, part->kind, part->name) : NULL;
}

static bool set_is_whole_site(const struct apply *a)
{
	return a->trial != NULL && a->trial->is_whole_site;
}

/* Returns false if the part is to be left out. */
static bool set_begin_part(struct apply *a, const struct set_part *part)
{
	if (a->trial == NULL)
		return true;
	a->trial->part = part->index;
	a->trial->is_skipped = false;
	return !part->is_skipped && !a->trial->has_ended;
}

/* Returns OK if the set continues. */
static Pxe__Verdict set_end_part(struct apply *a, struct set_part *part, Pxe__Verdict verdict)
{
	if (verdict == OK)
		return OK;
	a->result->id = part->index + 1;
	part->is_skipped = true;
	return check_is_skipped(a) ? OK : check_unique(a, NULL, 0, verdict);
}

/* What is asked of an object as it was before the set. */
static Pxe__Verdict set_admit(struct apply *a, struct set_part *part)
{
	if (part->put.object_case == PXE__PUT__OBJECT__NOT_SET)
		return OK;
	if (!check_revision(a, part->put.if_revision))
		return CONFLICT;
	if (!set_is(part, SET_PUT, RECORD_SETTINGS)) {
		Pxe__Verdict verdict =
			put_admit(a, &part->put, SIZE_MAX, part->kind->noun, part->name);
		if (verdict != OK)
			return verdict;
	}
	part->was_installer = set_is(part, SET_PUT, RECORD_PROFILE) &&
			      check_installer_is_stored(a->model, part->name);
	part->put.precondition = PXE__PRECONDITION__PUT_ANY;
	part->put.if_revision = 0;
	part->whole = put_keep_old(a, &part->put);
	if (part->whole != NULL)
		part->put.subnet = (Pxe__Subnet *)part->whole; /* in place of whichever it is */
	return OK;
}

static Pxe__Verdict set_check_part(struct apply *a, const struct set *set, struct set_part *part)
{
	const set_change *change = set->command->parts[part->index];
	if (part->turn == SET_NO_TURN)
		return internal_refuse(a, INVALID,
			"change %zu cannot be applied together with others", part->index + 1);
	/* It becomes a key before the rules of its kind are asked. */
	if (!set_is(part, SET_PUT, RECORD_SETTINGS) && !rule_is_name(part->name))
		return internal_refuse(
			a, INVALID, "change %zu has an invalid object name", part->index + 1);
	if (set_is(part, SET_REMOVE_LAST, RECORD_SUBNET) && change->remove->even_if_used)
		return internal_refuse_as(a, INVALID, CODE_ONLY(object_in_use),
			"a subnet that is in use must be removed in a separate command");
	const struct set_part *twin = set_twin(set, part);
	if (twin != NULL)
		return internal_refuse(a, INVALID,
			"change %zu affects the same object as change %zu: combine them",
			part->index + 1, twin->index + 1);
	return set_admit(a, part);
}

static Pxe__Verdict set_check(struct apply *a, struct set *set)
{
	Pxe__Verdict verdict = OK;
	for (size_t i = 0; verdict == OK && i < set->count; i++) {
		struct set_part *part = &set->parts[i];
		if (set_begin_part(a, part))
			verdict = set_end_part(a, part, set_check_part(a, set, part));
	}
	return verdict;
}

/* ---- making way */

/* Whoever has it of the hosts that the set changes gives it up, unless that is `name`. */
static void set_yield(struct apply *a, const struct set *set, const Pxe__Host *owner,
	const char *name, bool for_ip)
{
	if (owner == NULL || strcmp(owner->name, name) == 0)
		return;
	const struct set_part *part = set_find_put(set, object_kind_of(RECORD_HOST), owner->name);
	if (part != NULL)
		put_host_yield(a, owner, part->put.host, part->turn == SET_CHOOSE_HOST && !for_ip);
}

static void set_yield_ids(struct apply *a, const struct set *set, enum record_kind kind,
	const ProtobufCBinaryData *ids, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		set_yield(a, set, internal_host_by(a->model, kind, ids[i]), name, false);
}

static void set_make_way_for_host(struct apply *a, const struct set *set, const Pxe__Host *host)
{
	for (size_t i = 0; i < internal_host_ips(host); i++) {
		ProtobufCBinaryData ip = internal_host_ip(host, i);
		if (record_is_ip(ip))
			set_yield(a, set, model_host_of_ip(a->model, msg_ip_get(ip)), host->name,
				true);
	}
	set_yield_ids(a, set, RECORD_HOST_MAC, host->mac, host->n_mac, host->name);
	set_yield_ids(
		a, set, RECORD_HOST_CLIENT_ID, host->client_id, host->n_client_id, host->name);
	for (size_t i = 0; i < put_circuit_key_count(host); i++)
		set_yield(a, set, put_circuit_rival_at(a->model, host, i), host->name, false);
	if (host->uuid.len > 0)
		set_yield_ids(a, set, RECORD_HOST_UUID, &host->uuid, 1, host->name);
}

/* Until it comes again, or is gone. */
static void set_take_subnet(struct apply *a, struct set_part *part)
{
	const Pxe__Subnet *old = model_subnet(a->model, part->name);
	ipaddr first, last, next_first, next_last;
	if (old == NULL)
		return;
	internal_subnet_range(old, &first, &last);
	if (set_is(part, SET_PUT, RECORD_SUBNET)) {
		internal_subnet_range(part->put.subnet, &next_first, &next_last);
		if (first == next_first && last == next_last)
			return;
	}
	part->before = msg_copy(&old->base);
	mutate_remove(a, RECORD_SUBNET, part->name, strlen(part->name));
}

/* Service addresses that go may be what a host gets. */
static void set_drop_service(struct apply *a, const Pxe__Settings *next)
{
	Pxe__Settings *less = msg_copy(&model_settings(a->model)->base);
	size_t before = less->n_service_ip;
	less->n_service_ip =
		put_common(less->service_ip, before, next->service_ip, next->n_service_ip);
	if (less->n_service_ip == before) {
		pxe__settings__free_unpacked(less, NULL);
		return;
	}
	mutate_put(a, RECORD_SETTINGS, &less->base);
	internal_place_on_settings(a, less);
}

static void set_make_way(struct apply *a, const struct set *set)
{
	for (size_t i = 0; i < set->count; i++) {
		struct set_part *part = &set->parts[i];
		if (part->is_skipped)
			continue;
		if (set_is(part, SET_PUT, RECORD_POOL))
			mutate_remove(a, RECORD_POOL, part->name, strlen(part->name));
		if (set_is(part, SET_PUT, RECORD_SUBNET) && part->put.subnet->gateway_ip.len == 4)
			set_yield(a, set,
				model_host_of_ip(
					a->model, msg_ip_get(part->put.subnet->gateway_ip)),
				"", true);
		if (set_is(part, SET_PUT, RECORD_SUBNET) ||
			set_is(part, SET_REMOVE_LAST, RECORD_SUBNET))
			set_take_subnet(a, part);
		if (set_is(part, SET_PUT, RECORD_HOST) || part->turn == SET_CHOOSE_HOST)
			set_make_way_for_host(a, set, part->put.host);
		if (set_is(part, SET_PUT, RECORD_SETTINGS) && model_settings(a->model) != NULL)
			set_drop_service(a, part->put.settings);
	}
}

/* ---- making them */

static Pxe__Verdict set_make(struct apply *a, const struct set *set, const struct set_part *part)
{
	const set_change *change = set->command->parts[part->index];
	if (part->put.object_case != PXE__PUT__OBJECT__NOT_SET)
		return object_put(a, &part->put);
	if (change->change_case == PXE__CHANGE_SET__PART__CHANGE_BOOT_CANCEL)
		return apply_boot_cancel(a, change->boot_cancel);
	if (part->turn == SET_BOOT_ONCE && a->trial != NULL)
		a->trial->on_arming(a->trial->ctx, part->index);
	if (part->turn == SET_BOOT_ONCE)
		return apply_boot_once(a, change->boot_once);
	return part->before != NULL ? OK : object_delete(a, change->remove);
}

/* Of all that could not be looked at while the rest was missing. */
static Pxe__Verdict set_check_after(struct apply *a, const struct set_part *part)
{
	if (set_is(part, SET_PUT, RECORD_PROFILE))
		return object_check_profile(a, part->put.profile, part->was_installer) ? OK
										       : INVALID;
	if (part->before == NULL)
		return OK;
	const Pxe__Subnet *before = (const Pxe__Subnet *)part->before;
	const Pxe__Subnet *now = model_subnet(a->model, part->name);
	return now == NULL ? delete_check_subnet(a, before) : put_subnet_stays(a, before, now);
}

/* Of two objects that clash, a person expects the error at the later one. */
static int set_compare_given(const void *a, const void *b)
{
	struct set_part one = *(const struct set_part *)a, other = *(const struct set_part *)b;
	one.name = other.name = "";
	return set_compare(&one, &other);
}

static Pxe__Verdict set_make_range(struct apply *a, const struct set *set, size_t first, size_t end)
{
	Pxe__Verdict verdict = OK;
	for (size_t i = first; verdict == OK && i < end; i++)
		if (set_begin_part(a, &set->parts[i]))
			verdict = set_end_part(a, &set->parts[i], set_make(a, set, &set->parts[i]));
	return verdict;
}

static Pxe__Verdict set_make_all(struct apply *a, const struct set *set)
{
	bool has_looked = false;
	size_t removals = 0;
	while (removals < set->count && set->parts[removals].turn == SET_REMOVE_FIRST)
		removals++;
	a->in_set = true;
	Pxe__Verdict verdict = set_make_range(a, set, 0, removals);
	if (verdict != OK || (a->trial != NULL && a->trial->has_ended))
		return verdict;
	set_make_way(a, set);
	if (set_is_whole_site(a)) /* set_find() is no longer needed */
		qsort(set->parts, set->count, sizeof *set->parts, set_compare_given);
	verdict = set_make_range(a, set, removals, set->count);
	for (size_t i = 0; verdict == OK && i < set->count; i++) {
		struct set_part *part = &set->parts[i];
		if (!set_begin_part(a, part))
			continue;
		verdict = set_check_after(a, part);
		if (verdict == OK && part->before != NULL && !has_looked) {
			verdict = put_hosts_have_one(a);
			has_looked = true;
		}
		verdict = set_end_part(a, part, verdict);
	}
	return verdict;
}

static void set_fini(struct set *set)
{
	for (size_t i = 0; i < set->count; i++) {
		protobuf_c_message_free_unpacked(set->parts[i].whole, NULL);
		protobuf_c_message_free_unpacked(set->parts[i].before, NULL);
	}
	free(set->parts);
}

Pxe__Verdict apply_set(struct apply *a, const Pxe__ChangeSet *command)
{
	struct set set = {.command = command, .count = command->n_parts};
	struct undo undo;
	if (!check_revision(a, command->if_revision))
		return CONFLICT;
	if (set.count == 0 || (set.count > MODEL_SET_MAX && !set_is_whole_site(a)))
		return internal_refuse(
			a, INVALID, "a set has 1 to %d changes, not %zu", MODEL_SET_MAX, set.count);
	set.parts = mem_calloc(set.count, sizeof *set.parts);
	for (size_t i = 0; i < set.count; i++) {
		set.parts[i] = set_part_of(command->parts[i]);
		set.parts[i].index = i;
	}
	qsort(set.parts, set.count, sizeof *set.parts, set_compare);
	Pxe__Verdict verdict = set_check(a, &set);
	if (a->trial != NULL) {
		verdict = set_make_all(a, &set);
		mutate_next_revision(a);
	} else if (verdict == OK) {
		const struct model_sink *sink = a->sink;
		undo_open(&undo, a->model);
		a->sink = NULL;
		verdict = set_make_all(a, &set);
		a->sink = sink;
		if (verdict == OK) {
			mutate_next_revision(
				a); /* the sink hears of the clock here, and once more */
			undo_accept(&undo, a->model, sink);
		} else {
			mutate_revert(a->model, &undo);
		}
	}
	set_fini(&set);
	return verdict;
}
