#include "ctl/site/plan/site_serial.h"

#include "ctl/client/client.h"
#include "ctl/site/plan/site_state.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/once.h"
#include "proto/msg/msg_oneof.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/rule_level.h"
#include "store/model/lookup/lookup_serial.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define CONFIRMED_AT_ONCE 1024 /* hosts in one command */
#define NOTED_MAX         100  /* serials that arm nothing */

static const Pxe__Once *stored_once(const struct site_have *have, const char *host)
{
	return have->once != NULL ? (const void *)kind_find(have->once, KIND(ONCE), host) : NULL;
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

static void note_offered(struct site_plan *plan, const struct site_object *host)
{
	strbuf_printf(&plan->offered_hosts, "%s%s", plan->offered++ > 0 ? ", " : "", host->name);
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

/* The revision of the file's newest serials; that of the plan if it has new ones. --arm-after-restore
 * arms only these, or a machine that is added to the file of a rebuilt site would erase all others. */
static uint64_t newest_revision(const struct site *site, const struct site_have *have)
{
	uint64_t newest = 0;

	for (size_t i = 0; i < site_count(site); i++) {
		const struct site_object *host = site_at(site, i);

		if (host->once_profile == NULL)
			continue;
		const Pxe__Once *own = stored_once(have, host->name);

		if (own == NULL || own->serial < host->once_serial)
			return have->revision;
		newest = own->serial_revision > newest ? own->serial_revision : newest;
	}
	return newest;
}

/* Would --arm-after-restore arm the serial that the record holds? */
static bool is_offered(const struct site_plan *plan, const Pxe__Once *own, uint64_t newest)
{
	return model_serial_is_offered(own, model_stamp_ms(plan->state)) &&
	       own->serial_revision == newest;
}

/* The cluster trusts serial_is_new, so a serial that the machine has had under another name is never new. */
static void add_serial(struct site_step step, uint64_t newest, struct site_plan *plan)
{
	const struct site_object *host = step.object;
	const Pxe__Once *own = model_once(plan->state, host->name);
	const bool is_higher = own == NULL || own->serial < host->once_serial;
	const struct plan_former former = find_former(plan->state, (const void *)host->message,
		is_higher ? host->once_serial : own->serial);

	step.serial_is_new = step.serial_is_new && former.once == NULL &&
			     (is_higher || is_offered(plan, own, newest));
	/* A renamed host keeps its boot, so the model has to judge an edit of it. */
	if (former.once != NULL && !model_serial_is_edited(step.armed, host->once_serial,
					   host->once_profile, host->once_within_s))
		note_former(plan, host, &former);
	else
		ARRAY_PUSH(plan->steps, plan->count, step);
}

/* The boot that a serial has armed for the host. A host that the plan renames keeps it. */
static const Pxe__Once *find_armed(
	const struct site_have *have, const struct site_object *host, const struct site_plan *plan)
{
	const Pxe__Once *once = stored_once(have, host->name);
	struct plan_former former = {0};

	if (site_plan_find(have, KIND(HOST), host->name) == NULL)
		while (once == NULL &&
			plan_state_next_former(plan->state, (const void *)host->message, &former))
			once = former.host != NULL ? stored_once(have, former.host->name) : NULL;
	return once != NULL && model_serial_is_armed(once, have->once->now_ms) ? once : NULL;
}

/* A copy of a file may have any name, so a lower serial counts in every file. But only the file that
 * has stated the serial can delete it: an export or a table has none. */
static bool takes_back(const struct site *site, const struct site_have *have,
	const struct site_object *host, const Pxe__Once *armed)
{
	const Pxe__Host *stored = (const void *)site_plan_find(have, KIND(HOST), armed->host);

	if (host->once_profile != NULL)
		return host->once_serial < armed->serial &&
		       strcmp(armed->serial_source, MODEL_SOURCE_API) != 0;
	if (strcmp(armed->serial_source, MODEL_SOURCE_ANY) != 0)
		return strcmp(armed->serial_source, site_owner(site)) == 0;
	return host->table == NULL && stored != NULL &&
	       (stored->owner[0] == '\0' || strcmp(stored->owner, site_owner(site)) == 0);
}

void site_serials_add(const struct site *site, const struct site_have *have, bool arms_all,
	struct site_plan *plan)
{
	const bool has_sources = have->level >= STATE_LEVEL_SERIAL_SOURCES;
	const uint64_t newest = newest_revision(site, have);

	for (size_t i = 0; i < site_count(site); i++) {
		const struct site_object *host = site_at(site, i);

		if (host->kind != KIND(HOST))
			continue;
		const bool has_once = host->once_profile != NULL;
		struct site_step step = {.step = SITE_ARM,
			.kind = KIND(HOST),
			.name = host->name,
			.object = host,
			.serial_is_new = arms_all,
			.revision = has_sources ? have->revision : 0,
			.file = has_sources && has_once ? site_owner(site) : "",
			.armed = find_armed(have, host, plan)};

		if (step.armed != NULL && takes_back(site, have, host, step.armed)) {
			step.step = SITE_DISARM;
			ARRAY_PUSH(plan->steps, plan->count, step);
			plan->changed++;
		} else if (has_once && host->once_serial != 0) { /* serial 0 would always arm */
			add_serial(step, newest, plan);
		}
	}
}

/* A serial that has simply had its boot, or was recorded more than a day ago, needs no note. */
static void note_spent(const struct site_have *have, const struct site_object *host,
	uint64_t newest, struct site_plan *plan)
{
	const Pxe__Once *own = stored_once(have, host->name);

	if (own == NULL || own->serial < host->once_serial) {
		note_unused(plan, host, model_once(plan->state, host->name), false);
	} else if (own->serial == host->once_serial && model_serial_is_recorded(own)) {
		if (model_serial_is_offered(own, model_stamp_ms(plan->state)))
			note_unused(plan, host, own, false);
		if (is_offered(plan, own, newest))
			note_offered(plan, host);
	} else if (own->serial > host->once_serial || was_withdrawn(own, host)) {
		note_unused(plan, host, own, false);
	}
}

void site_serials_settle(const struct site *site, const struct site_have *have,
	const Pxe__Plan *tried, struct site_plan *plan)
{
	const uint64_t newest = newest_revision(site, have);
	size_t kept = 0;

	for (size_t i = 0; i < plan->count; i++) {
		struct site_step step = plan->steps[i];

		if (tried->steps[i]->action == PLAN_ACTION(NOTHING)) {
			note_spent(have, step.object, newest, plan);
			continue;
		}
		if (step.step == SITE_ARM) {
			step.only_records = tried->steps[i]->action == PLAN_ACTION(RECORD_SERIAL);
			step.erases = tried->steps[i]->erases;
			plan->armed++;
			plan->recorded += step.only_records;
			plan->erasing += step.erases == ERASES(YES);
			if (step.only_records &&
				is_offered(plan, model_once(plan->state, step.name), step.revision))
				note_offered(plan, step.object);
		}
		plan->steps[kept++] = step;
	}
	plan->count = kept;
	if (plan->unused > NOTED_MAX)
		strbuf_printf(&plan->notes, "%zu more once serials arm nothing\n",
			plan->unused - NOTED_MAX);
}

/* ---- serials that the cluster has already */

static bool is_news(
	const struct site *site, const struct site_have *have, const struct site_object *host)
{
	const Pxe__Once *own = host->once_profile != NULL ? stored_once(have, host->name) : NULL;

	return own != NULL && own->serial == host->once_serial &&
	       !model_serial_is_from(own, site_owner(site));
}

void site_serials_confirm(struct ctl *ctl, const struct site *site, const struct site_have *have)
{
	if (have->once == NULL ||
		(have->level < STATE_LEVEL_SERIAL_SOURCES && have->once->serials_lost_ms == 0))
		return;
	Pxe__KnownHost *hosts = mem_calloc(CONFIRMED_AT_ONCE, sizeof *hosts);
	Pxe__SerialsKnown known = PXE__SERIALS_KNOWN__INIT;
	Pxe__Command command = msg_command(&known.base);
	struct client_done done;
	int result = CTL_OK;

	known.lost_ms = have->once->serials_lost_ms;
	known.hosts = mem_calloc(CONFIRMED_AT_ONCE, sizeof(Pxe__KnownHost *));
	for (size_t at = 0; at < site_count(site) && result == CTL_OK;) {
		for (known.n_hosts = 0; at < site_count(site) && known.n_hosts < CONFIRMED_AT_ONCE;
			at++) {
			const struct site_object *object = site_at(site, at);
			Pxe__KnownHost *host = &hosts[known.n_hosts];

			if (!is_news(site, have, object))
				continue;
			pxe__known_host__init(host);
			host->host = (char *)(uintptr_t)object->name; /* both are only read */
			host->file = (char *)(uintptr_t)site_owner(site);
			host->has_serial = true;
			known.hosts[known.n_hosts++] = host;
		}
		if (known.n_hosts > 0)
			result = client_try_change(ctl, &command, &done, NULL, 0);
	}
	if (result != CTL_OK)
		ctl_warn(ctl, "serial", CODE(serial_in_doubt),
			"the cluster has not noted that this file has these serials, so apply it "
			"again before you raise one: %s",
			client_error(ctl));
	free(known.hosts);
	free(hosts);
}
