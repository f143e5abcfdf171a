/* The level of the state (store/model/state_level.h) as operators see it: how it stands, what it
 * waits for, and what cannot be done before it is raised.
 */
#include "node/manage/admin/server/admin_impl.h"

#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/version.h"
#include "proto/diag/codes/general.h"

#include <stdio.h>

/* ---- how it stands */

const char *admin_version_of(const struct replica_member_view *view)
{
	return view->status.version != NULL ? view->status.version : "";
}

static void add_held(
	struct admin_level *level, Pxe__LevelHold hold, const char *name, const char *what)
{
	snprintf(level->held_by[level->held_count], sizeof level->held_by[0], "%.63s%.40s", name,
		what);
	level->list[level->held_count] = level->held_by[level->held_count];
	level->holds[level->held_count++] = hold;
}

void admin_level_get(const struct admin *admin, struct admin_level *ret_level)
{
	char what[48];

	*ret_level = (struct admin_level){.held_count = 0};
	const struct replica_view view = admin_view(admin);
	replica_get_level(admin->config.replica, &ret_level->state);
	for (unsigned i = 0; i < ret_level->state.held_count; i++) {
		const struct duty_level_hold *hold = &ret_level->state.held[i];
		const Pxe__Member *member = model_member(admin_model(admin), hold->member);
		const struct replica_member_view *seen = replica_view_member(&view, hold->member);
		snprintf(what, sizeof what, hold->is_down ? " is down" : " has %.30s",
			seen != NULL ? admin_version_of(seen) : "");
		add_held(ret_level, PXE__LEVEL_HOLD__LEVEL_HOLD_NODE,
			member != NULL ? member->name : "a node", what);
	}
	ret_level->members_held = ret_level->held_count;
	if (ret_level->state.next != 0 && ret_level->state.is_held)
		add_held(ret_level, PXE__LEVEL_HOLD__LEVEL_HOLD_SETTING, "hold-upgrade=yes", "");
}

/* ---- what it does not let be done */

/* "pxe2 has 0.8.0, pxe3 is down" */
static char *members_held(const struct admin_level *level, char *ret_text, size_t text_bytes)
{
	struct strbuf text = strbuf_over(ret_text, text_bytes);

	for (size_t i = 0; i < level->members_held; i++)
		strbuf_item(&text, ", ", "%s", level->held_by[i]);
	return ret_text;
}

/* Who is at that level already hears it from the log, as does a retry. Without the quorum others
 * are to be asked. */
static const char *refuse_raise(
	const struct admin *admin, const Pxe__LevelRaise *raise, char *ret_text, size_t text_bytes)
{
	struct admin_level level;
	const struct replica_view view = admin_view(admin);
	char held[ADMIN_TEXT_BYTES / 2];

	admin_level_get(admin, &level);
	if (!view.has_quorum || raise->level <= level.state.now)
		return NULL;
	if (level.members_held > 0) {
		snprintf(ret_text, text_bytes,
			"not all nodes support feature level %u: %s. Install %s on them and start them; for a node that is permanently lost: pxectl node remove NAME --force",
			raise->level, members_held(&level, held, sizeof held),
			rule_level_needs(raise->level));
		return ret_text;
	}
	if (raise->level > level.state.next) {
		snprintf(ret_text, text_bytes,
			"not all nodes support feature level %u: the highest that they all support is %u",
			raise->level, level.state.next == 0 ? level.state.now : level.state.next);
		return ret_text;
	}
	return NULL;
}

char *admin_level_flaw_text(const struct state_level_flaw *flaw, const struct admin_level *level,
	uint64_t now_ms, char *ret_text, size_t text_bytes)
{
	uint64_t at_ms = level->state.raise_at_ms;
	char held[ADMIN_TEXT_BYTES / 2];

	if (flaw->level == 0) {
		snprintf(ret_text, text_bytes,
			"this node (version %s) does not support %s, because pxectl is newer; upgrade this node, or use a newer one: pxectl --node NAME",
			PXE_VERSION, flaw->what);
	} else if (level->members_held > 0 || level->state.next < flaw->level) {
		members_held(level, held, sizeof held);
		snprintf(ret_text, text_bytes, "%s needs %s on all nodes%s%s%s", flaw->what,
			rule_level_needs(flaw->level), held[0] == '\0' ? "" : " (", held,
			held[0] == '\0' ? "" : ")");
	} else if (at_ms == 0) {
		snprintf(ret_text, text_bytes, "%s: run pxectl cluster upgrade first", flaw->what);
	} else {
		snprintf(ret_text, text_bytes,
			"%s: run pxectl cluster upgrade first (automatic in %s)", flaw->what,
			TEXT_DURATION_SHORT(
				admin_whole_seconds(at_ms > now_ms ? at_ms - now_ms : 0)));
	}
	return ret_text;
}

const char *admin_level_refuse(
	const struct admin *admin, const Pxe__Command *command, char *ret_text, size_t text_bytes)
{
	struct state_level_flaw flaw;
	struct admin_level level;
	uint32_t now = model_state_level(admin_model(admin));

	if (command->op_case == PXE__COMMAND__OP_LEVEL_RAISE)
		return refuse_raise(admin, command->level_raise, ret_text, text_bytes);
	if (state_level_admits(&state_level_table, now, &command->base, &flaw))
		return NULL;
	admin_level_get(admin, &level);
	return admin_level_flaw_text(
		&flaw, &level, replica_now_ms(admin->config.replica), ret_text, text_bytes);
}

bool admin_refuse_level(const struct admin_client *client, const Pxe__Command *command)
{
	char text[ADMIN_TEXT_BYTES];

	return admin_refuse_as(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, CODE(level_too_low),
		admin_level_refuse(client->door->admin, command, text, sizeof text));
}
