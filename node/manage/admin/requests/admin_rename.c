/* Renaming a host. Its power login is sealed together with its name, so this node seals it again
 * and adds it to the command. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/keys/vault/vault.h"
#include "proto/msg/msg_oneof.h"

#include <errno.h>
#include <sodium.h>

/* *ret_sealed stays NULL if no node can open the login. Returns 0 or an error of the vault. */
static int reseal(
	struct vault *vault, const char *old_name, const char *host, Pxe__Command **ret_sealed)
{
	char name[MODEL_POWER_SECRET_BYTES];
	uint8_t data[VAULT_SECRET_MAX];
	size_t bytes = 0;
	int rc = vault_open(vault, old_name, data, &bytes);

	model_power_secret_name(host, name);
	if (rc == 0)
		rc = vault_seal(vault, name, data, bytes, ret_sealed);
	sodium_memzero(data, sizeof data);
	return rc == -ENOKEY ? 0 : rc;
}

void admin_on_rename(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	Pxe__HostRename rename = PXE__HOST_RENAME__INIT;
	Pxe__Command command = msg_command(&rename.base), *sealed = NULL;
	char secret[MODEL_POWER_SECRET_BYTES], what[ADMIN_TEXT_BYTES];
	const Pxe__Secret *login;
	int rc = 0;

	rename.host = request->change->command->host_rename->host;
	rename.name = request->change->command->host_rename->name;
	model_power_secret_name(rename.host, secret);
	login = model_secret(admin_model(admin), secret);
	if (login != NULL && admin->config.vault != NULL) {
		rename.old_login = login->box;
		rc = reseal(admin->config.vault, secret, rename.name, &sealed);
	}
	if (rc != 0) {
		admin_reply_unsealed(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, rc);
		return;
	}
	rename.login = sealed != NULL ? sealed->secret_put->secret : NULL;
	admin_describe(admin_model(admin), &command, what, sizeof what);
	admin_propose(admin, client, &command, &request->request_id, what);
	pxe__command__free_unpacked(sealed, NULL);
}
