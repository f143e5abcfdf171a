/* The operator of one-time boots in a scenario: profiles, armings and rollouts, and what is shown of them. */
#include "tests/sim/cluster/interpreter/scenario_words.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_http.h"

#include "node/manage/admin/server/admin_once.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_oneof.h"
#include "proto/msg/once_status.h"
#include "store/model/lookup/lookup_rollout.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

/* ---- reading */

static bool take_numbered(struct words *words, const char *noun, char ret_name[16])
{
	const char *end;
	unsigned at;

	if (!words_numbered(words_peek(words), noun[0], 99, &at, &end) || *end != '\0')
		return false;
	words->at++;
	snprintf(ret_name, 16, "%s%u", noun, at);
	return true;
}

static void read_options(struct words *words, struct scenario_once *once)
{
	const struct {
		const char *word;
		bool *is_given;
	} flags[] = {{"partitions", &once->partitions}, {"asks", &once->asks},
		{"promised", &once->is_promised}, {"reports", &once->reports},
		{"first-boot", &once->has_unit}, {"canary", &once->has_canary},
		{"inspects", &once->inspects}, {"harmless", &once->is_harmless},
		{"edited", &once->is_edited}, {"together", &once->together}, {"wake", &once->wakes},
		{"followed", &once->is_followed}};

	for (unsigned before = UINT_MAX; before != words->at;) {
		before = words->at;
		for (size_t i = 0; i < ARRAY_COUNT(flags); i++)
			*flags[i].is_given |= words_take(words, flags[i].word);
		if (words_take(words, "tries"))
			once->tries = words_number(words, 1, 10);
		if (words_take(words, "limit"))
			once->limit_s = words_seconds(words);
	}
}

bool scenario_once_read(struct words *words, struct scenario_once *ret_once)
{
	static const char *const verbs[] = {[SCENARIO_PROFILE] = "profile",
		[SCENARIO_ARM] = "arm",
		[SCENARIO_CANCEL] = "cancel",
		[SCENARIO_ROLL_OUT] = "roll-out",
		[SCENARIO_PAUSE_ROLLOUT] = "pause-rollout",
		[SCENARIO_RESUME_ROLLOUT] = "resume-rollout",
		[SCENARIO_CANCEL_ROLLOUT] = "cancel-rollout"};
	size_t verb = 0;

	while (verb < ARRAY_COUNT(verbs) && !words_take(words, verbs[verb]))
		verb++;
	if (verb == ARRAY_COUNT(verbs))
		return false;
	ret_once->verb = (enum scenario_once_verb)verb;
	words->scenario->has_boots = true;
	if (verb >= SCENARIO_PAUSE_ROLLOUT)
		ret_once->rollout = words_number(words, 1, 99);
	else if (verb != SCENARIO_PROFILE && !take_numbered(words, "host", ret_once->hosts[0]))
		words_complain(
			words, "a host such as h1 was expected, not '%s'", words_peek(words));
	if (verb == SCENARIO_ROLL_OUT)
		(void)take_numbered(words, "host", ret_once->hosts[1]);
	if (!take_numbered(words, "profile", ret_once->profile))
		snprintf(ret_once->profile, sizeof ret_once->profile, "%s",
			scenario_boot_installer());
	read_options(words, ret_once);
	return true;
}

void scenario_once_read_shown(struct words *words, struct scenario_shown *ret_shown)
{
	struct strbuf text = strbuf_over(ret_shown->text, sizeof ret_shown->text);

	if (!take_numbered(words, "host", ret_shown->host))
		words_complain(
			words, "a host such as h1 was expected, not '%s'", words_peek(words));
	if (words_take_two(words, "in", "rollout"))
		ret_shown->rollout = words_number(words, 1, 99);
	snprintf(ret_shown->status, sizeof ret_shown->status, "%s", words_next(words));
	if (!words_take(words, "saying"))
		return;
	while (words->at < words->count)
		strbuf_printf(
			&text, "%s%s", ret_shown->text[0] != '\0' ? " " : "", words_next(words));
}

/* ---- commands */

static Pxe__Command *command_of(const ProtobufCMessage *operation)
{
	const Pxe__Command command = msg_command(operation);

	return msg_copy(&command.base);
}

/* The script and the answers both have the URL for reports. */
static Pxe__Command *put_profile(struct scenario_once *once)
{
	char name[] = "answers", always[] = "always", answers[100];
	char script[] = "#!ipxe\ninstall {{phone_home}}\n";
	Pxe__Template template = PXE__TEMPLATE__INIT, *templates[] = {&template};
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	struct sim_first_boot unit;

	snprintf(answers, sizeof answers, "report {{phone_home}}\n%s%s%s",
		once->partitions ? "clearpart\n" : "", once->asks ? "permit {{permit_url}}\n" : "",
		once->is_edited ? "timezone UTC\n" : "");
	template.name = name;
	template.text = answers;
	profile.name = once->profile;
	profile.script = profile.grub_script = script;
	profile.templates = templates;
	profile.n_templates = 1;
	profile.ends = once->reports ? PXE__ENDS__ENDS_REPORT : PXE__ENDS__ENDS_ADDRESS;
	if (once->inspects)
		profile.ends = PXE__ENDS__ENDS_INVENTORY;
	profile.erases = once->is_harmless ? PXE__ERASES__ERASES_NO : PXE__ERASES__ERASES_UNKNOWN;
	if (once->has_unit)
		sim_http_add_first_boot(&profile, &unit);
	if (once->is_promised)
		profile.permit = always;
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.level = state_level_max();
	put.profile = &profile;
	return command_of(&put.base);
}

static Pxe__Command *roll_out(struct scenario_once *once, ProtobufCBinaryData request_id)
{
	char *hosts[] = {once->hosts[0], once->hosts[1]}, who[] = "operator";
	Pxe__RolloutOptions options = PXE__ROLLOUT_OPTIONS__INIT;
	Pxe__RolloutAdd add = PXE__ROLLOUT_ADD__INIT;

	options.profile = once->profile;
	options.tries = once->tries;
	options.time_limit_s = once->limit_s;
	options.canaries = once->has_canary;
	options.together = once->together;
	options.followed = once->is_followed;
	options.wake = once->wakes;
	add.request_id = request_id;
	add.options = &options;
	add.who = who;
	add.hosts = hosts;
	add.n_hosts = add.total = once->hosts[1][0] != '\0' ? 2 : 1;
	return command_of(&add.base);
}

Pxe__Command *scenario_once_command(struct scenario_once once, ProtobufCBinaryData request_id)
{
	Pxe__BootOnce arming = PXE__BOOT_ONCE__INIT;
	Pxe__BootCancel cancel = PXE__BOOT_CANCEL__INIT;
	Pxe__RolloutChange change = PXE__ROLLOUT_CHANGE__INIT;

	arming.host = cancel.host = once.hosts[0];
	arming.profile = once.profile;
	arming.tries = once.tries;
	arming.within_s = once.limit_s;
	change.number = once.rollout;
	change.retry_failed = once.verb == SCENARIO_RESUME_ROLLOUT;
	switch (once.verb) {
	case SCENARIO_PROFILE: return put_profile(&once);
	case SCENARIO_ARM: return command_of(&arming.base);
	case SCENARIO_CANCEL: return command_of(&cancel.base);
	case SCENARIO_ROLL_OUT: return roll_out(&once, request_id);
	case SCENARIO_PAUSE_ROLLOUT: change.action = ROLLOUT_ACTION(PAUSE); break;
	case SCENARIO_RESUME_ROLLOUT: change.action = ROLLOUT_ACTION(RESUME); break;
	case SCENARIO_CANCEL_ROLLOUT: change.action = ROLLOUT_ACTION(CANCEL); break;
	}
	return command_of(&change.base);
}

/* ---- what the leader shows */

static const char *show_boot(const struct model *model, const char *host, struct strbuf *text)
{
	const Pxe__Once *once = model_once(model, host);
	char cancelled[ADMIN_ONCE_TEXT_BYTES] = "";

	if (once != NULL) {
		(void)admin_once_cancelled(model, host, cancelled);
		strbuf_printf(text, "try %u of %u; %s; %s", once->tries, once->tries_max,
			once->text, cancelled);
	}
	return once_status_name(once_status(once));
}

/* A host that has ended keeps a copy of its boot, whose status is the more precise one. */
static const char *show_in_rollout(
	const struct model *model, const struct scenario_shown *shown, struct strbuf *text)
{
	struct model_rollout_hosts hosts = model_rollout_hosts(model, shown->rollout, shown->host);
	const Pxe__RolloutHost *host = model_rollout_next(&hosts);

	if (host == NULL)
		return "none";
	strbuf_printf(text, "%s", host->text);
	if (host->state == ROLLOUT_HOST(DONE))
		return once_status_name(once_status(host->boot));
	const ProtobufCEnumValue *state = protobuf_c_enum_descriptor_get_value(
		&pxe__rollout_host_state__descriptor, (int)host->state);

	return strrchr(state->name, '_') + 1;
}

bool scenario_once_is_shown(
	struct sim *sim, const struct scenario_shown *shown, char *ret_why, size_t why_bytes)
{
	const struct sim_node *leader = sim_node_leader(sim);
	char text[2 * ADMIN_ONCE_TEXT_BYTES];
	struct strbuf out = strbuf_over(text, sizeof text);

	snprintf(ret_why, why_bytes, "there is no leader");
	if (leader == NULL)
		return false;
	const struct model *model = replica_model(leader->replica);
	const char *status = shown->rollout != 0 ? show_in_rollout(model, shown, &out)
						 : show_boot(model, shown->host, &out);

	snprintf(ret_why, why_bytes, "%s: %s", status, text);
	return strcasecmp(status, shown->status) == 0 && strstr(text, shown->text) != NULL;
}
