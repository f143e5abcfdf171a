/* The warnings of a status that need more than the Status itself; proto/finding has the others. */
#include "node/boot/check/boot_survey.h"
#include "node/keys/cert/cert.h"
#include "node/keys/cert/cert_machines.h"
#include "node/keys/vault/vault.h"
#include "node/manage/admin/cluster/admin_authority.h"
#include "node/manage/admin/server/admin_impl.h"
#include "node/manage/admin/status/admin_status_impl.h"
#include "node/manage/admin/status/admin_uuid.h"
#include "node/outbound/webhook/hook_service.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/once.h"
#include "proto/diag/codes/security.h"
#include "proto/diag/remedy.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/https.h"
#include "proto/wording/server_names.h"
#include "store/migrate/migrate.h"
#include "store/migrate/old_key.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/state/levels.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define USUAL_WARNINGS_MAX 4 /* so that they do not displace other warnings */

/* Takes ownership of `line`. */
static void add_diagnostic(struct status *status, const char *kind, Pxe__Diagnostic *line)
{
	Pxe__Status *message = &status->message;
	const size_t i = message->n_warnings++;

	line->kind = mem_strdup(kind);
	status->diagnostics[i] = line;
	status->warning_list[i] = line->text;
	status->warning_kinds[i] = line->kind;
	status->warning_remedies[i] = line->remedy;
	message->n_diagnostics = message->n_warning_kinds = message->n_warning_remedies = i + 1;
}

__attribute__((format(printf, 3, 0))) static Pxe__Diagnostic *new_line(
	const struct status *status, struct diag_advice advice, const char *format, va_list args)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	const size_t count = admin_members(status->admin, members);
	const struct server_names names = server_names_of_members(members, count);
	char fact[4 * DIAG_TEXT_BYTES];

	vsnprintf(fact, sizeof fact, format, args);
	server_names_note(&names, "", fact, sizeof fact);
	return diagnostic_new(advice, "%s", fact);
}

void admin_status_advise(
	struct status *status, const char *kind, struct diag_advice advice, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	if (status->message.n_warnings - status->message.n_problems == STATUS_WARNINGS_MAX)
		status->omitted_warnings++;
	else
		add_diagnostic(status, kind, new_line(status, advice, format, args));
	va_end(args);
}

Pxe__Problem *admin_status_problem(
	struct status *status, const char *kind, struct diag_advice advice, const char *format, ...)
{
	va_list args;

	if (status->message.n_problems == STATUS_PROBLEMS_MAX) {
		status->omitted_problems++;
		return NULL;
	}
	Pxe__Problem *problem = &status->problems[status->message.n_problems];

	pxe__problem__init(problem);
	problem->kind = (char *)(uintptr_t)kind;
	va_start(args, format);
	Pxe__Diagnostic *line = new_line(status, advice, format, args);

	va_end(args);
	add_diagnostic(status, kind, line);
	problem->code = line->code;
	problem->text = line->text;
	problem->fact = line->fact;
	problem->remedy = line->remedy;
	status->problem_list[status->message.n_problems++] = problem;
	return problem;
}

void admin_status_note_omitted(struct status *status)
{
	if (status->omitted_problems + status->omitted_warnings == 0)
		return;
	add_diagnostic(status, "",
		diagnostic_new(CODE(omitted),
			"not shown: %zu more problems and %zu more warnings; they appear when those above are resolved",
			status->omitted_problems, status->omitted_warnings));
}

/* Disks that went back in time. */
static void warn_of_disks(struct status *status)
{
	const struct replica_view *view = &status->view;

	for (unsigned i = 0; i < view->member_count && !finding_is_out(&status->message); i++) {
		const struct replica_member_view *node = &view->member[i];
		const Pxe__Member *known = model_member(admin_model(status->admin), node->id);

		if (known != NULL && node->live && node->status.owed == UINT64_MAX)
			admin_status_problem(status, "rollback", CODE(node_ahead, known->name),
				"%s has changes that the other nodes lack, and has stopped serving: a disk was rolled back",
				known->name);
	}
}

static void warn_of_secrets(struct status *status)
{
	struct vault *vault = status->admin->config.vault;
	const char *names[4];
	size_t found = vault == NULL ? 0 : vault_lost(vault, names, 4), count = found;
	char text[4 * (MODEL_SECRET_NAME_MAX + 2)] = "";
	struct strbuf list = strbuf_over(text, sizeof text);

	if (found > 0 && vault_is_lost(vault, CERT_SECRET))
		count--; /* the leader sees to it (node/manage/api/api.c) */
	for (size_t i = 0, shown = 0; i < found && i < 4 && shown < 3; i++)
		if (strcmp(names[i], CERT_SECRET) != 0)
			strbuf_printf(&list, "%s%s", shown++ == 0 ? "" : ", ", names[i]);
	if (count > 0) {
		admin_status_warn(status, CODE_ONLY(secret_lost),
			"%zu secret%s from a backup cannot be decrypted, because it lacks their key; set again: %.200s%s",
			count, count == 1 ? "" : "s", text, count > 3 ? ", ..." : "");
	}
}

/* Who does not come by until the first of them ends may know the cluster no more. */
static void warn_of_api_key(struct status *status)
{
	const Pxe__ApiKeys *keys = model_api_keys(admin_model(status->admin));
	uint64_t now_ms = status->message.cluster_ms, until_ms = UINT64_MAX;

	for (size_t i = 0; keys != NULL && i < keys->n_old; i++)
		if (keys->old[i]->until_ms > now_ms && keys->old[i]->until_ms < until_ms)
			until_ms = keys->old[i]->until_ms;
	if (until_ms == UINT64_MAX)
		return;
	admin_status_warn(status, CODE(api_key_changed),
		"the API key was changed%s; the old key is valid for %s more",
		keys->by_removal ? " because a node was removed" : "",
		TEXT_DURATION_SHORT(admin_whole_seconds(until_ms - now_ms)));
}

static bool count_suspended(void *count, const void *key)
{
	*(size_t *)count += old_key_read(key).suspended != 0;
	return true;
}

static void warn_of_suspended_keys(struct status *status)
{
	size_t count = 0;

	model_each(admin_model(status->admin), PXE__OBJECT_KIND__OBJECT_OPERATOR, count_suspended,
		&count);
	if (count > 0)
		admin_status_warn(status, CODE(keys_suspended),
			"%zu key%s suspended since a restore or a recovery", count,
			count == 1 ? " is" : "s are");
}

struct usual_warnings {
	struct status *status;
	size_t erasing_count, uncovered_count, tie_count, fault_count;
};

static void on_finding(void *ctx, enum warning_kind kind, const struct diag *warning)
{
	struct usual_warnings *warnings = ctx;
	size_t *count = kind == WARNING_LOCK_UNCOVERED    ? &warnings->uncovered_count
			: kind == WARNING_ERASING_PROFILE ? &warnings->erasing_count
			: kind == WARNING_GROUP_TIE       ? &warnings->tie_count
							  : &warnings->fault_count;

	/* A site may intend that unknown machines, or some hosts, cannot get a text. */
	if (kind == WARNING_VARIABLE_UNSET || ++*count > USUAL_WARNINGS_MAX)
		return;
	if (count == &warnings->fault_count)
		admin_status_problem(warnings->status, "boot", DIAG_AS(warning));
	else
		admin_status_advise(warnings->status, warning_kind_name(kind), DIAG_AS(warning));
}

static void warn_of_usual_boots(struct status *status)
{
	const struct model *model = admin_model(status->admin);
	struct usual_warnings warnings = {.status = status};

	if (model_settings(model)->hold_installers)
		admin_status_warn(status, CODE(installers_held),
			"usual profiles that erase a disk are withheld, because a restore may have lost locks, or a conversion of old data may have changed which machines get them");
	boot_survey_report(admin_warn_survey(status->admin, true), NULL, on_finding, &warnings);
	if (warnings.fault_count > USUAL_WARNINGS_MAX)
		admin_status_problem(status, "boot", CODE(omitted),
			"more machines cannot boot; they are listed when those above are repaired");
	if (warnings.erasing_count > USUAL_WARNINGS_MAX)
		admin_status_warn(status, CODE(erasing_profile__many),
			"%zu erasing profiles are usual profiles", warnings.erasing_count);
	if (warnings.uncovered_count > USUAL_WARNINGS_MAX)
		admin_status_warn(status, CODE(lock_uncovered__many),
			"locks do not cover %zu profiles that locked hosts get",
			warnings.uncovered_count);
}

/* Nobody has seen it stop if no client was following it, or if that client was lost. */
static void warn_of_rollouts(struct status *status)
{
	const Pxe__Rollout *rollout;

	for (size_t i = 0; (rollout = model_rollout_at(admin_model(status->admin), i)) != NULL; i++)
		if (rollout->state == ROLLOUT_STATE(PAUSED) &&
			rollout->stop != ROLLOUT_STOP(OPERATOR) &&
			(rollout->stop == ROLLOUT_STOP(CLIENT_LOST) ||
				!rollout->options->followed || rollout->run > 0))
			admin_status_advise(status, warning_kind_name(WARNING_ROLLOUT),
				CODE(rollout_paused, rollout->number),
				"rollout %" PRIu64 " of %s is paused, because %s", rollout->number,
				rollout->options->profile, rollout->reason);
}

static void warn_of_conversion(struct status *status)
{
	const char *texts[MIGRATE_REFUSED_MAX + 1];
	size_t count =
		migrate_refused(admin_model(status->admin), status->message.cluster_ms, texts);

	while (count > 0)
		admin_status_warn(status, CODE(conversion_refused),
			"the conversion of old data has %s", texts[--count]);
}

void admin_status_warn_of_settings(struct status *status, const Pxe__Settings *settings)
{
	const struct model *model = admin_model(status->admin);
	struct hook_service *hooks = status->admin->config.hooks;
	char text[ADMIN_TEXT_BYTES];

	if (admin_is_removed(status->admin)) {
		admin_status_warn(status, CODE_FOR(node_removed, REMEDY(FINDING_REMOVED_REMEDY)),
			"this node " FINDING_REMOVED);
	} else if (status->view.left_behind) {
		admin_status_warn(status, CODE_FOR(node_fenced, REMEDY(FINDING_FENCED_REMEDY)),
			"this node " FINDING_FENCED);
	} else if (settings == NULL && status->view.healing) {
		admin_status_warn(status,
			CODE_FOR(node_healing,
				REMEDY(". Start those that are down, and run pxectl health there. Only if none of them has the state, restore a backup, such as before-damage.pxb in a node's data directory")),
			"this node's database was damaged, and it is waiting for the other nodes to send the state");
	} else if (settings == NULL) {
		admin_status_warn(status, CODE(node_without_state),
			"this node has no state yet: it is waiting for the other nodes to send it");
	}
	if (settings == NULL)
		return;
	if (!finding_is_out(&status->message) && !status->view.has_quorum) {
		admin_quorum_line(&status->view, model, text, sizeof text);
		admin_status_warn(status, CODE_ONLY(no_quorum), "%.390s", text);
		admin_quorum_advice(&status->view, model, text, sizeof text);
		if (admin_rollback_blocks(&status->view))
			admin_status_problem(
				status, "rollback", CODE(node_rolled_back), "%s", text);
		else
			admin_status_warn(status, CODE_ONLY(no_quorum), "%.390s", text);
	}
	warn_of_usual_boots(status);
	warn_of_rollouts(status);
	warn_of_secrets(status);
	warn_of_conversion(status);
	warn_of_api_key(status);
	warn_of_suspended_keys(status);
	if (hooks != NULL && hook_service_trouble(hooks)[0] != '\0')
		admin_status_warn(status, CODE(webhook_failing), "%s", hook_service_trouble(hooks));
	if (toggle_is_on(settings->api, DEFAULT_API) &&
		admin_authority_check_addresses(status->admin, text))
		admin_status_warn(status, CODE_ONLY(authority_names), "%.390s", text);
}

static void warn_of_uuid(void *status, const struct diag *warning)
{
	admin_status_warn(status, DIAG_AS(warning));
}

static void warn_of_leased_addresses(struct status *status, const Pxe__Member *member)
{
	const struct model *model = admin_model(status->admin);

	for (size_t i = 0; member->server != NULL && i < member->server->n_cards; i++) {
		const ipaddr ip = msg_ip_get(member->server->cards[i]->ip);

		if (member->server->cards[i]->leased &&
			model_dhcp_mode(model, model_subnet_of(model, ip)) ==
				PXE__DHCP_MODE__DHCP_ON)
			admin_status_warn(status,
				ABOUT("node", member->name, CODE(node_needs_own_dhcp)),
				FINDING_LEASED, member->name, TEXT_IP(ip));
	}
}

void admin_status_warn_of_nodes(struct status *status)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	const size_t count = admin_members(status->admin, members);

	warn_of_disks(status);
	for (size_t i = 0; i < count; i++)
		warn_of_leased_addresses(status, members[i]);
	admin_uuid_each(admin_model(status->admin), warn_of_uuid, status);
}

/* ---- HTTPS for machines */

#define DAY_S        86400u
#define WARNING_DAYS 30

static void warn_of_expiry(struct status *status)
{
	uint64_t now_s = replica_real_ms(status->admin->config.replica) / 1000;
	struct cert_machines_public authority;

	if (!admin_machine_authority_get(status->admin, &authority))
		return;
	if (authority.expires_s <= now_s) {
		admin_status_problem(status, "boot", CODE(authority_expired),
			"the machine authority has expired, so no node serves HTTPS");
	} else if (authority.expires_s - now_s < WARNING_DAYS * (uint64_t)DAY_S) {
		admin_status_warn(status, CODE(authority_expiring),
			"the machine authority expires within %u days, and HTTPS stops then",
			(unsigned)((authority.expires_s - now_s) / DAY_S + 1));
	}
}

void admin_status_warn_of_https(struct status *status, const Pxe__Settings *settings)
{
	uint16_t port = https_port_of(settings);

	if (port == 0)
		return;
	warn_of_expiry(status);
	for (unsigned i = 0; i < status->view.member_count; i++) {
		const struct replica_member_view *node = &status->view.member[i];
		const Pxe__Member *member = model_member(admin_model(status->admin), node->id);

		if (member == NULL || !node->live)
			continue;
		if (node->status.https_fault == PXE__HTTPS_FAULT__HTTPS_FAULT_PORT) {
			admin_status_warn(status, CODE(https_port_in_use),
				"%s does not serve HTTPS, because it cannot listen on port %u. Its log has the reason; stop the program that uses the port",
				member->name, port);
		} else if (node->status.https_fault != PXE__HTTPS_FAULT__HTTPS_FAULT_NONE) {
			admin_status_warn(status, CODE(https_no_certificate),
				"%s does not serve HTTPS, because it cannot set up its certificate. Its log has the reason",
				member->name);
		}
	}
}
