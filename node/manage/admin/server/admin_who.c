/* Who asks: whose key the connection has, now, and what its role lets be asked. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/manage/admin/server/admin_right.h"
#include "proto/cred/keyfile.h"
#include "store/migrate/old_key.h"

#include <stdio.h>
#include <string.h>

#define WHO_EXPIRED                                                                                \
	"this key has expired: an admin can renew it with pxectl key set NAME --expires TIME"

bool admin_knows_key(const struct admin *admin, const uint8_t key[32])
{
	return model_operator_of_key(admin_model(admin), key) != NULL ||
	       admin_member_of_key(admin, key, false) != NULL;
}

const char *admin_refuse_client(const struct admin *admin, struct admin_client *client)
{
	const Pxe__Operator *operator_key;
	const Pxe__Member *member;
	uint8_t key[32];

	client->role = PXE__KEY_ROLE__KEY_ADMIN;
	if (client->door->kind == ADMIN_DOOR_IPC) {
		snprintf(client->user, sizeof client->user, "local");
		return NULL;
	}
	/* "" if no ZAP handler was asked: that is no key. */
	if (keyfile_z85_decode(client->key, key) != 0)
		return ADMIN_KEY_UNKNOWN;
	operator_key = model_operator_of_key(admin_model(admin), key);
	if (operator_key != NULL) {
		snprintf(client->user, sizeof client->user, "operator:%.63s", operator_key->name);
		client->role = operator_key->role;
		if (old_key_read(operator_key).suspended)
			return ADMIN_KEY_SUSPENDED;
		return operator_key->expires_ms != 0 &&
				       operator_key->expires_ms <=
					       replica_real_ms(admin->config.replica)
			       ? WHO_EXPIRED
			       : NULL;
	}
	member = admin_member_of_key(admin, key, false);
	if (member == NULL)
		return ADMIN_KEY_UNKNOWN;
	snprintf(client->user, sizeof client->user, "node:%.63s", member->name);
	return NULL;
}

const char *admin_refuse_right(const struct admin_client *client, const Pxe__AdminRequest *request,
	char *ret_text, size_t text_bytes)
{
	enum admin_right needed = admin_right_of(request);
	const char *colon = strchr(client->user, ':');

	if (admin_right_has(client->role, needed))
		return NULL;
	return admin_right_refusal(colon != NULL ? colon + 1 : client->user, client->role, needed,
		ret_text, text_bytes);
}
