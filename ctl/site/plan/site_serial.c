#include "ctl/site/plan/site_serial.h"

#include "ctl/client/client.h"
#include "ctl/site/plan/site_state.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/once.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/profile/erases.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define CONFIRMED_AT_ONCE 1024 /* hosts in one command */
#define NOTED_MAX         100  /* serials that arm nothing */

struct site_serials {
	const struct site *site;
	const struct site_have *have;
	const struct model *state;
	bool is_applied; /* the file has been applied since the restore */
};

/* ---- the doubt after a restore */

static int by_host(const void *name, const void *record)
{
	return strcmp(name, (*(Pxe__KnownHost *const *)record)->host);
}

static const Pxe__KnownHost *find_known(const struct site_have *have, const char *host)
{
	Pxe__KnownHost *const *found =
		have->once->n_known_hosts == 0
			? NULL
			: bsearch(host, have->once->known_hosts, have->once->n_known_hosts,
				  sizeof(Pxe__KnownHost *), by_host);

	return found != NULL ? *found : NULL;
}

static bool was_in_file(const struct site_serials *serials, const char *host)
{
	const Pxe__KnownHost *known = find_known(serials->have, host);

	return known != NULL && strcmp(known->file, site_owner(serials->site)) == 0;
}

static bool has_known_serial(const struct site_serials *serials, const char *host)
{
	const Pxe__KnownHost *known = find_known(serials->have, host);

	return known != NULL && known->has_serial;
}

static bool proves_file(const struct site_serials *serials, const Pxe__Host *host)
{
	struct plan_former former = {0};

	while (plan_state_next_former(serials->state, host, &former))
		if (former.host != NULL && was_in_file(serials, former.host->name))
			return true;
	return was_in_file(serials, host->name);
}

/* A host that came from the backup stays in doubt until a file has named it. */
static bool is_in_doubt(const struct site_serials *serials, const Pxe__Host *host)
{
	struct plan_former former = {0};

	if (!site_have_doubts(serials->have) || has_known_serial(serials, host->name))
		return false;
	while (plan_state_next_former(serials->state, host, &former))
		if (former.host != NULL && !was_in_file(serials, former.host->name) &&
			!has_known_serial(serials, former.host->name))
			return true;
	return kind_find(serials->have->list[KIND(HOST)], KIND(HOST), host->name) != NULL
		       ? !was_in_file(serials, host->name)
		       : !serials->is_applied;
}

/* ---- serials that arm nothing */

static void note_unused(struct site_plan *plan, const struct site_object *host,
	const Pxe__Once *record, bool is_brought)
{
	struct strbuf *notes = &plan->notes;

	if (plan->unused++ >= NOTED_MAX)
		return;
	strbuf_printf(notes, "host %s: once serial %" PRIu32 " arms nothing, because ", host->name,
		host->once_serial);
	if (is_brought)
		strbuf_printf(notes, "its machine has already had serial %" PRIu32 " as host %s",
			record->serial, record->host);
	else if (record->serial > host->once_serial)
		strbuf_printf(
			notes, "it is lower than the recorded serial %" PRIu32, record->serial);
	else
		strbuf_printf(notes, "it is recorded already (%s)", once_published(record).text);
	if (!is_brought && once_is_open(record))
		strbuf_printf(notes, ". The host is still armed with %s", record->profile);
	strbuf_printf(notes, ". To boot %s again, use serial %" PRIu64 "\n", host->once_profile,
		(uint64_t)record->serial + 1);
}

static void note_former(
	struct site_plan *plan, const struct site_object *host, const struct plan_former *former)
{
	/* The record that a removed host leaves behind keeps its phase. */
	if (former->host == NULL || !once_is_open(former->once) ||
		model_once(plan->state, host->name) != NULL)
		note_unused(plan, host, former->once, true);
	else if (plan->unused++ < NOTED_MAX)
		strbuf_printf(&plan->notes,
			"host %s: once serial %" PRIu32
			" arms nothing new, but its machine is still armed as host %s, and a renamed host stays armed. To check it: pxectl boot show %s\n",
			host->name, host->once_serial, former->host->name, host->name);
}

/* A cancelled boot of another profile was armed later by an operator, and has only kept the serial. */
static bool was_withdrawn(const Pxe__Once *own, const struct site_object *host)
{
	return once_phase(own) == ONCE_PHASE(NOT_ARMED) ||
	       (once_is_withdrawn(own) && strcmp(own->profile, host->once_profile) == 0);
}

/* ---- steps */

/* Of the host's machines under other names, the one with the highest serial, if that is at least `serial`. */
static struct plan_former find_former(
	const struct model *state, const Pxe__Host *host, uint32_t serial)
{
	struct plan_former former = {0}, highest = {0};

	while (plan_state_next_former(state, host, &former))
		if (former.once != NULL && former.once->serial >= serial) {
			highest = former;
			serial = former.once->serial;
		}
	return highest;
}

/* The cluster trusts serial_is_new, so a serial that the machine has had under another name is never sent. */
static void add_serial(const struct site_serials *serials, const struct site_object *object,
	bool arms_all, struct site_plan *plan)
{
	const Pxe__Host *host = (const void *)object->message;
	const Pxe__Once *own = model_once(plan->state, object->name);
	const bool is_raised = own == NULL || own->serial < object->once_serial;
	const struct plan_former former =
		find_former(plan->state, host, is_raised ? object->once_serial : own->serial);
	const bool is_new = arms_all || (is_raised && !is_in_doubt(serials, host));

	if (former.once != NULL)
		note_former(plan, object, &former);
	else
		ARRAY_PUSH(plan->steps, plan->count,
			(struct site_step){.step = SITE_ARM,
				.kind = KIND(HOST),
				.name = object->name,
				.object = object,
				.serial_is_new = is_new});
}

void site_serials_add(const struct site *site, const struct site_have *have, bool arms_all,
	struct site_plan *plan)
{
	struct site_serials serials = {site, have, plan->state, false};

	for (size_t i = 0; site_have_doubts(have) && !serials.is_applied && i < site_count(site);
		i++)
		serials.is_applied = site_at(site, i)->kind == KIND(HOST) &&
				     proves_file(&serials, (const void *)site_at(site, i)->message);
	/* To the cluster, serial 0 is an operator's command, which always arms. */
	for (size_t i = 0; i < site_count(site); i++)
		if (site_at(site, i)->once_profile != NULL && site_at(site, i)->once_serial != 0)
			add_serial(&serials, site_at(site, i), arms_all, plan);
}

/* A serial that has simply had its boot needs no note. */
static void note_spent(
	const struct site_have *have, const struct site_object *host, struct site_plan *plan)
{
	const Pxe__Once *own = (const void *)kind_find(have->once, KIND(ONCE), host->name);

	if (own == NULL || own->serial < host->once_serial)
		note_unused(plan, host, model_once(plan->state, host->name), false);
	else if (own->serial > host->once_serial || was_withdrawn(own, host))
		note_unused(plan, host, own, false);
}

void site_serials_settle(
	const struct site_have *have, const Pxe__Plan *tried, struct site_plan *plan)
{
	size_t kept = 0;

	for (size_t i = 0; i < plan->count; i++) {
		struct site_step step = plan->steps[i];

		if (tried->steps[i]->action == PLAN_ACTION(NOTHING)) {
			note_spent(have, step.object, plan);
			continue;
		}
		if (step.step == SITE_ARM) {
			step.only_records = tried->steps[i]->action == PLAN_ACTION(RECORD_SERIAL);
			step.erases = tried->steps[i]->erases;
			plan->armed++;
			plan->recorded += step.only_records;
			plan->erasing += step.erases == ERASES(YES);
		}
		plan->steps[kept++] = step;
	}
	plan->count = kept;
	if (plan->unused > NOTED_MAX)
		strbuf_printf(&plan->notes, "%zu more once serials arm nothing\n",
			plan->unused - NOTED_MAX);
}

/* ---- ending the doubt */

static bool is_news(const struct site *site, const struct site_have *have,
	const struct site_object *host, bool is_merged)
{
	const Pxe__KnownHost *known = find_known(have, host->name);

	if (host->once_profile != NULL)
		return known == NULL || !known->has_serial ||
		       strcmp(known->file, site_owner(site)) != 0;
	/* A merged table may leave the serial to another file. */
	return !(is_merged && host->table != NULL) && (known == NULL || known->file[0] == '\0');
}

void site_serials_confirm(
	struct ctl *ctl, const struct site *site, const struct site_have *have, bool is_merged)
{
	if (!site_have_doubts(have))
		return;
	Pxe__KnownHost *hosts = mem_calloc(CONFIRMED_AT_ONCE, sizeof *hosts);
	Pxe__SerialsKnown known = PXE__SERIALS_KNOWN__INIT;
	Pxe__Command command = client_command(&known.base);
	struct client_done done;
	int result = CTL_OK;

	known.lost_ms = have->once->serials_lost_ms;
	known.hosts = mem_calloc(CONFIRMED_AT_ONCE, sizeof(Pxe__KnownHost *));
	for (size_t at = 0; at < site_count(site) && result == CTL_OK;) {
		for (known.n_hosts = 0; at < site_count(site) && known.n_hosts < CONFIRMED_AT_ONCE;
			at++) {
			const struct site_object *object = site_at(site, at);
			Pxe__KnownHost *host = &hosts[known.n_hosts];

			if (object->kind != KIND(HOST) || !is_news(site, have, object, is_merged))
				continue;
			pxe__known_host__init(host);
			host->host = (char *)(uintptr_t)object->name; /* both are only read */
			host->file = (char *)(uintptr_t)site_owner(site);
			host->has_serial = object->once_profile != NULL;
			known.hosts[known.n_hosts++] = host;
		}
		if (known.n_hosts > 0)
			result = client_try_change(ctl, &command, &done, NULL, 0);
	}
	if (result != CTL_OK)
		ctl_warn(ctl, "serial", CODE(serial_in_doubt),
			"the cluster has not noted that this file was applied after the restore "
			"or recovery, so apply it again before you raise a serial: %s",
			client_error(ctl));
	free(known.hosts);
	free(hosts);
}
