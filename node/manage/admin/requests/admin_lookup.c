/* Small lookups in the state and in the replica's view, shared by the handlers. */
#include "node/manage/admin/server/admin_impl.h"

#include "proto/cred/token.h"

#include <stdio.h>
#include <string.h>

const struct model *admin_model(const struct admin *admin)
{
	return replica_model(admin->config.replica);
}

struct replica_view admin_view(const struct admin *admin)
{
	struct replica_view view;

	replica_get_view(admin->config.replica, &view);
	return view;
}

size_t admin_members(const struct admin *admin, const Pxe__Member *ret_members[MODEL_MEMBERS_MAX])
{
	return model_members(admin_model(admin), ret_members, MODEL_MEMBERS_MAX);
}

bool admin_is_listed(const uint64_t *ids, size_t count, uint64_t id)
{
	for (size_t i = 0; i < count; i++)
		if (ids[i] == id)
			return true;
	return false;
}

const Pxe__Member *admin_self(const struct admin *admin)
{
	return model_member(admin_model(admin), admin->config.self);
}

const Pxe__Member *admin_member_of_key(
	const struct admin *admin, const uint8_t key[32], bool with_leaving)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = admin_members(admin, members);

	for (size_t i = 0; i < count; i++)
		if ((with_leaving || !members[i]->removing) && members[i]->public_key.len == 32 &&
			memcmp(members[i]->public_key.data, key, 32) == 0)
			return members[i];
	return NULL;
}

struct token_search {
	const uint8_t *id;
	const Pxe__Token *found;
};

static bool find_token(void *ctx, const void *object)
{
	struct token_search *search = ctx;
	const Pxe__Token *token = object;

	if (token->id.len == TOKEN_ID_BYTES &&
		memcmp(token->id.data, search->id, TOKEN_ID_BYTES) == 0)
		search->found = token;
	return search->found == NULL;
}

const Pxe__Token *admin_token_of(const struct admin *admin, const uint8_t *id)
{
	struct token_search search = {id, NULL};

	model_each(admin_model(admin), PXE__OBJECT_KIND__OBJECT_TOKEN, find_token, &search);
	return search.found;
}

void admin_name_machine(const struct admin *admin, const char *name, struct event *event)
{
	const Pxe__Host *host = model_host(admin_model(admin), name);

	snprintf(event->host, sizeof event->host, "%.63s", name);
	if (host != NULL && host->n_mac > 0 && host->mac[0].len <= sizeof event->mac) {
		event->mac_bytes = (uint8_t)host->mac[0].len;
		memcpy(event->mac, host->mac[0].data, host->mac[0].len);
	}
}

void admin_isolation(const struct admin *admin, struct dhcp_isolation *ret_isolation)
{
	*ret_isolation = (struct dhcp_isolation){.isolated = false};
	if (admin->config.isolation != NULL)
		admin->config.isolation(admin->config.ctx, ret_isolation);
}

struct admin_waits admin_waits(const struct admin *admin)
{
	const struct replica_view view = admin_view(admin);

	return admin_waits_of(admin_model(admin), &view, replica_now_ms(admin->config.replica));
}
