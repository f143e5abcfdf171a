/* The vault's commands go to the log: once a second, and as soon as the last one is done. */
#include "node/daemon/daemon_impl.h"

#include "node/boot/boot_ticket.h"
#include "node/events/events.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/root_args.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

/* ---- the key of boot tickets */

/* The key exists only in clusters that have a profile with secrets. */
static bool find_user(void *is_found, const void *profile)
{
	*(bool *)is_found = rule_profile_uses_secrets(profile) || root_args_are_used(profile);
	return !*(bool *)is_found;
}

/* The command that the leader must propose, or NULL; the caller frees it. A key that was lost in a
 * restore is replaced. ret_text describes the change. */
static Pxe__Command *ticket_key_next(
	struct vault *vault, const struct model *model, char *ret_text, size_t text_bytes)
{
	bool is_needed = vault_is_lost(vault, BOOT_TICKET_SECRET);
	uint8_t key[BOOT_TICKET_KEY_BYTES];
	Pxe__Command *command = NULL;

	if (model_secret(model, BOOT_TICKET_SECRET) == NULL)
		model_each(model, PXE__OBJECT_KIND__OBJECT_PROFILE, find_user, &is_needed);
	if (!is_needed)
		return NULL;
	randombytes_buf(key, sizeof key);
	if (vault_seal(vault, BOOT_TICKET_SECRET, key, sizeof key, &command) == 0)
		snprintf(
			ret_text, text_bytes, "created the key for boot tickets and SSH host keys");
	sodium_memzero(key, sizeof key);
	return command;
}

/* ---- proposing */

static const struct model *model_of(void *ctx)
{
	const struct daemon *daemon = ctx;

	return replica_model(daemon->replica);
}

void daemon_vault_open(struct daemon *daemon)
{
	const struct vault_config config = {.self = daemon->conf.id,
		.public_key = daemon->node_key.public_key,
		.secret_key = daemon->node_key.secret_key,
		.ctx = daemon,
		.model = model_of};

	daemon->vault = vault_new(&config);
	uv_timer_init(&daemon->loop, &daemon->vault_soon);
	daemon->vault_soon.data = daemon;
}

static void on_done(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct daemon *daemon = ctx;

	daemon->vault_busy = false;
	if (outcome != REPLICA_APPLIED || result->verdict != PXE__VERDICT__VERDICT_OK)
		return; /* the next second sees why */
	if (daemon->vault_news[0] != '\0')
		events_printf(daemon->events, PXE__EVENT_KIND__EVENT_CONFIG_CHANGED, 0, "%s",
			daemon->vault_news);
	daemon_vault_tick(daemon);
}

void daemon_vault_tick(struct daemon *daemon)
{
	struct replica_view view;
	Pxe__Command *command;
	struct cluster_key own;

	replica_get_view(daemon->replica, &view);
	if (daemon->vault_busy || daemon->stopping || !view.has_quorum ||
		replica_is_suspended(&view))
		return;
	command = vault_next(
		daemon->vault, view.leader, daemon->vault_news, sizeof daemon->vault_news);
	if (command == NULL && view.is_leader) {
		memcpy(own.public_key, daemon->api_key.public_key, 32);
		memcpy(own.secret_key, daemon->api_key.secret_key, 32);
		command = cluster_key_next(daemon->vault, replica_model(daemon->replica),
			replica_now_ms(daemon->replica), &own, daemon->vault_news,
			sizeof daemon->vault_news);
		explicit_bzero(&own, sizeof own);
	}
	if (command == NULL && view.is_leader) {
		command = ticket_key_next(daemon->vault, replica_model(daemon->replica),
			daemon->vault_news, sizeof daemon->vault_news);
	}
	if (command == NULL)
		return;
	daemon->vault_busy =
		replica_propose(daemon->replica, command, 0, on_done, daemon) == REPLICA_APPLIED;
	pxe__command__free_unpacked(command, NULL);
}

static void on_soon(uv_timer_t *timer)
{
	daemon_vault_tick(timer->data);
}

void daemon_vault_tick_soon(struct daemon *daemon)
{
	if (!daemon->stopping)
		uv_timer_start(&daemon->vault_soon, on_soon, 0, 0);
}
