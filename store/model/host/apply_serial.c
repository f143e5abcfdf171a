/* store/model/host/apply_serial.c: begins and ends the doubt about serials; see lookup_serial.h. Pure. */
#include "store/model/update/mutate.h"

#include "proto/diag/codes/once.h"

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

void apply_serial_on_loss(struct apply *a)
{
	forget_all(a);
	a->model->serials_lost_ms = internal_max(a->now_ms, a->model->serials_lost_ms + 1);
}

/* The file that has stated a host's serial remains the host's file. */
static void note_host(struct apply *a, const Pxe__KnownHost *host)
{
	const Pxe__KnownHost *old = find_known(a->model, host->host);
	Pxe__KnownHost draft = *host;

	if (old != NULL && old->file[0] != '\0' && (host->file[0] == '\0' || !host->has_serial))
		draft.file = old->file;
	draft.has_serial = host->has_serial || (old != NULL && old->has_serial);
	mutate_put(a, RECORD_KNOWN_HOST, msg_copy(&draft.base));
}

void apply_serial_on_stated(struct apply *a, const char *host)
{
	Pxe__KnownHost known = PXE__KNOWN_HOST__INIT;

	known.host = (char *)(uintptr_t)host; /* only read */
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
	if (a->model->serials_lost_ms == 0)
		return OK;
	if (known->lost_ms != a->model->serials_lost_ms)
		return internal_refuse_as(a, CONFLICT, CODE(serial_in_doubt),
			"the cluster has been restored or recovered again: apply the site files again");
	for (size_t i = 0; i < known->n_hosts; i++)
		if (strlen(known->hosts[i]->file) > MODEL_NAME_MAX)
			return internal_refuse(a, INVALID,
				"the name of a site file has at most %d bytes", MODEL_NAME_MAX);
	for (size_t i = 0; i < known->n_hosts; i++)
		if (rule_is_name(known->hosts[i]->host) &&
			model_host(a->model, known->hosts[i]->host) != NULL)
			note_host(a, known->hosts[i]);
	if (known->all) {
		forget_all(a);
		a->model->serials_lost_ms = 0;
		mutate_next_revision(a);
	}
	return OK;
}
