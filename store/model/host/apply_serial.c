/* store/model/host/apply_serial.c: notes who has stated a serial, and takes a serial back; see
 * lookup_serial.h. Pure. */
#include "store/model/update/once.h"

#include "proto/diag/codes/once.h"
#include "proto/msg/msg_copy.h"
#include "store/model/lookup/lookup_serial.h"

#include <string.h>

static const Pxe__KnownHost *find_known(const struct model *model, const char *host)
{
	return internal_find(model, RECORD_KNOWN_HOST, host, strlen(host));
}

static void forget_all(struct apply *a)
{
	const struct shelf *shelf = &a->model->shelf[RECORD_KNOWN_HOST];

	while (shelf->count > 0)
		mutate_remove_same(a, RECORD_KNOWN_HOST, shelf->records[shelf->count - 1]->message);
}

static void put_source(struct apply *a, const Pxe__Once *once, const char *source)
{
	Pxe__Once draft = *once;

	draft.serial_source = (char *)(uintptr_t)source; /* only read */
	if (strcmp(once->serial_source, source) != 0)
		mutate_put(a, RECORD_ONCE, msg_copy(&draft.base));
}

static void put_detached_sources(struct apply *a, const char *source)
{
	const Pxe__DetachedOnce *old;

	for (size_t i = 0; (old = internal_at(a->model, RECORD_DETACHED_ONCE, i)) != NULL; i++) {
		if (old->once->serial == 0)
			continue;
		Pxe__DetachedOnce *next = msg_copy(&old->base);

		edit_set_text(&next->once->serial_source, source);
		mutate_put(a, RECORD_DETACHED_ONCE, &next->base);
	}
}

void apply_serial_on_loss(struct apply *a)
{
	const Pxe__Once *once;

	forget_all(a);
	a->model->serials_lost_ms = internal_max(a->now_ms, a->model->serials_lost_ms + 1);
	if (!state_level_is(a->model, STATE_LEVEL_SERIAL_SOURCES))
		return;
	for (size_t i = 0; (once = internal_at(a->model, RECORD_ONCE, i)) != NULL; i++)
		put_source(a, once, "");
	put_detached_sources(a, "");
}

/* The records do not say whether a serial or an operator has armed a host. Taking it for the serial can
 * cost a boot, but no disk. */
void apply_serial_on_raise(struct apply *a)
{
	const Pxe__Once *once;

	for (size_t i = 0; (once = internal_at(a->model, RECORD_ONCE, i)) != NULL; i++) {
		Pxe__Once draft = *once;

		if (once->serial == 0 || model_serial_is_in_doubt(a->model, once->host))
			continue;
		if (once_is_open(once) && once->rollout == 0)
			draft.serial_use = SERIAL_USE(ARMED);
		put_source(a, &draft, MODEL_SOURCE_ANY);
	}
	if (a->model->serials_lost_ms == 0)
		put_detached_sources(a, MODEL_SOURCE_ANY);
	forget_all(a);
}

/* A boot that was stopped in time has not used its serial, so the same one may arm the host again. */
Pxe__Verdict apply_serial_cancel(struct apply *a, const Pxe__BootCancel *cancel)
{
	const Pxe__Once *once = model_once(a->model, cancel->host);

	if (!apply_serial_check_file(a, cancel->file))
		return INVALID;
	if (!model_serial_is_armed(once, a->now_ms) || once->serial != cancel->serial ||
		!once_stop(a, once, ONCE_STOP(CANCEL), NULL))
		return OK;
	Pxe__Once *next = msg_copy(&model_once(a->model, cancel->host)->base);
	const Pxe__Cancelled verdict =
		once_judge_cancel(next, model_once_may_erase(a->model, next));

	if (verdict == PXE__CANCELLED__CANCELLED_NOT_LOADED ||
		verdict == PXE__CANCELLED__CANCELLED_NO_PERMIT)
		next->serial--;
	next->serial_use = SERIAL_USE(SPENT);
	edit_set_text(&next->serial_source, cancel->file);
	mutate_put(a, RECORD_ONCE, &next->base);
	return OK;
}

bool apply_serial_check_file(struct apply *a, const char *file)
{
	if (strlen(file) <= MODEL_NAME_MAX)
		return true;
	(void)internal_refuse(
		a, INVALID, "the name of a site file has at most %d bytes", MODEL_NAME_MAX);
	return false;
}

static void note_host(struct apply *a, const Pxe__KnownHost *host)
{
	const Pxe__KnownHost *old = find_known(a->model, host->host);
	const Pxe__Once *once = model_once(a->model, host->host);
	Pxe__KnownHost draft = *host;

	if (state_level_is(a->model, STATE_LEVEL_SERIAL_SOURCES)) {
		if (host->has_serial && once != NULL && once->serial != 0 &&
			!model_serial_is_from(once, host->file))
			put_source(a, once, host->file);
		return;
	}
	if (old != NULL && old->file[0] != '\0' && (host->file[0] == '\0' || !host->has_serial))
		draft.file = old->file;
	draft.has_serial = host->has_serial || (old != NULL && old->has_serial);
	mutate_put(a, RECORD_KNOWN_HOST, msg_copy(&draft.base));
}

void apply_serial_on_stated(struct apply *a, const Pxe__BootOnce *once)
{
	Pxe__KnownHost known = PXE__KNOWN_HOST__INIT;

	known.host = once->host;
	if (state_level_is(a->model, STATE_LEVEL_SERIAL_SOURCES))
		known.file = (char *)(uintptr_t)model_serial_source(once); /* only read */
	known.has_serial = true;
	note_host(a, &known);
}

void apply_serial_move_host(struct apply *a, const char *host, const char *name)
{
	const Pxe__KnownHost *old = find_known(a->model, host);

	if (old != NULL && name != NULL) {
		Pxe__KnownHost moved = *old;

		moved.host = (char *)(uintptr_t)name; /* only read */
		mutate_put(a, RECORD_KNOWN_HOST, msg_copy(&moved.base));
	}
	mutate_remove(a, RECORD_KNOWN_HOST, host, strlen(host));
}

Pxe__Verdict apply_serials_known(struct apply *a, const Pxe__SerialsKnown *known)
{
	const bool has_sources = state_level_is(a->model, STATE_LEVEL_SERIAL_SOURCES);

	if (!has_sources && a->model->serials_lost_ms == 0)
		return OK;
	if (known->lost_ms != a->model->serials_lost_ms)
		return internal_refuse_as(a, CONFLICT, CODE(serial_in_doubt),
			"the cluster has been restored or recovered again: apply the site files again");
	for (size_t i = 0; i < known->n_hosts; i++)
		if (!apply_serial_check_file(a, known->hosts[i]->file))
			return INVALID;
	for (size_t i = 0; i < known->n_hosts; i++)
		if (rule_is_name(known->hosts[i]->host) &&
			model_host(a->model, known->hosts[i]->host) != NULL)
			note_host(a, known->hosts[i]);
	if (known->all && !has_sources) {
		forget_all(a);
		a->model->serials_lost_ms = 0;
		mutate_next_revision(a);
	}
	return OK;
}
