/* How the nodes log in to a host's management controller: tried first, then sealed in the vault. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/keys/vault/vault.h"
#include "node/outbound/power/power.h"
#include "proto/base/text.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/power.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define OTHER_KEY                                                                                  \
	"login verified and stored, but the BMC's key has changed. Unless its certificate was renewed, find out which device has that address, and change the password"

static bool is_text(const char *text, size_t size)
{
	unsigned line, column;

	if (strlen(text) >= size || !text_is_utf8(text, &line, &column))
		return false;
	for (; *text != '\0'; text += text_utf8_bytes(text))
		if (text_is_control(text))
			return false;
	return true;
}

/* Returns true if the login cannot be set. */
static bool refuse(const struct admin *admin, const Pxe__Host *host, const Pxe__PowerLogin *login,
	struct diag *ret_refusal)
{
	if (admin->config.power == NULL || admin->config.vault == NULL)
		diag_set(ret_refusal, CODE(power_unavailable),
			"power control is not available on this node");
	else if (login->user[0] != '\0' && host->bmc[0] == '\0')
		diag_set(ret_refusal, CODE(bmc_missing, "NAME", ""), "the host has no BMC");
	else if (login->user[0] == '-' ||
		 !is_text(login->user, sizeof((struct power_login *)0)->user))
		diag_set(ret_refusal, NO_CODE,
			"the user name must have at most 127 bytes, no control characters and no leading '-'");
	else if (!is_text(login->password, sizeof((struct power_login *)0)->password))
		diag_set(ret_refusal, NO_CODE,
			"the password must have at most 255 bytes and no control characters");
	else
		return false;
	return true;
}

/* It is kept: what the controller said goes to the client. */
static void on_kept(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct admin_pending *pending = ctx;
	struct admin *admin = pending->admin;
	Pxe__PowerReport report = PXE__POWER_REPORT__INIT;

	if (admin_is_applied(pending, outcome, result,
		    "a majority of the nodes did not respond, so the login may or may not be stored; run it again")) {
		report.host = pending->text;
		report.state = (Pxe__PowerState)pending->number;
		report.text = (char *)(uintptr_t)(pending->is_other_key /* only read */
							  ? OTHER_KEY
							  : "login verified and stored");
		report.server_key = pending->pin;
		report.at_ms = replica_now_ms(admin->config.replica);
		admin_reply_body(&pending->client, &report.base);
	}
	admin_pending_free(pending);
}

/* Takes the record over. */
static void keep(struct admin_pending *pending, const struct power_login *login)
{
	struct admin *admin = pending->admin;
	char name[MODEL_POWER_SECRET_BYTES], what[128];
	uint8_t data[POWER_LOGIN_BYTES];
	size_t bytes = power_login_encode(login, data);
	Pxe__Command *command = NULL;
	int rc;

	model_power_secret_name(pending->text, name);
	rc = vault_seal(admin->config.vault, name, data, bytes, &command);
	sodium_memzero(data, sizeof data);
	if (rc != 0) {
		admin_reply_unsealed(&pending->client, PXE__ADMIN_STATUS__ADMIN_REFUSED, rc);
		admin_pending_free(pending);
		return;
	}
	snprintf(what, sizeof what, "BMC login of host %.63s set", pending->text);
	admin_submit(pending, *command, what, on_kept);
	pxe__command__free_unpacked(command, NULL);
}

/* Does another one answer at the same address? */
static bool is_other_key(
	const struct admin *admin, const char *host, const struct power_login *login)
{
	struct power_login before;
	bool is_other = admin_power_read_login(admin, host, &before) == 0 &&
			strcmp(before.bmc, login->bmc) == 0 && strcmp(before.pin, login->pin) != 0;

	sodium_memzero(&before, sizeof before);
	return is_other;
}

static void on_tried(
	void *ctx, const struct power_outcome *outcome, const struct power_login *login)
{
	struct admin_pending *pending = ctx;

	if (pending->admin != NULL && outcome->error[0] == '\0') {
		pending->number = (uint64_t)outcome->state;
		memcpy(pending->pin, login->pin, sizeof pending->pin);
		pending->is_other_key = is_other_key(pending->admin, pending->text, login);
		keep(pending, login);
		return;
	}
	if (pending->admin != NULL)
		admin_reply_as(&pending->client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			CODE(power_failed), "%s: %s; the login was not stored", login->bmc,
			outcome->error);
	admin_pending_free(pending);
}

/* Checked first, so that a client that retries does not log in to the controller each time. */
static bool lacks_data_key(const struct admin *admin)
{
	Pxe__Command *command = NULL;
	int rc = vault_seal(admin->config.vault, "power/probe", "", 1, &command);

	if (rc == 0)
		pxe__command__free_unpacked(command, NULL);
	return rc == -EAGAIN;
}

static void try_login(struct admin *admin, const struct admin_client *client, const Pxe__Host *host,
	const Pxe__PowerLogin *login)
{
	struct admin_pending *pending = admin_pending_new(client, ADMIN_PENDING_POWER);
	struct power_wish wish = {.goal.action = PXE__POWER_ACTION__POWER_STATUS, .learn = true};

	if (pending == NULL)
		return;
	snprintf(pending->text, sizeof pending->text, "%s", host->name);
	snprintf(wish.login.bmc, sizeof wish.login.bmc, "%s", host->bmc);
	snprintf(wish.login.user, sizeof wish.login.user, "%s", login->user);
	snprintf(wish.login.password, sizeof wish.login.password, "%s", login->password);
	if (power_start(admin->config.power, &wish, on_tried, pending) != 0) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, CODE_ONLY(busy),
			"this node is already querying %d BMCs; run it again in a "
			"moment",
			POWER_JOBS_MAX);
		admin_pending_free(pending);
	}
	sodium_memzero(&wish, sizeof wish);
}

static void remove_login(struct admin *admin, const struct admin_client *client,
	const Pxe__Host *host, const Pxe__AdminRequest *request)
{
	char name[MODEL_POWER_SECRET_BYTES], what[128];

	model_power_secret_name(host->name, name);
	snprintf(what, sizeof what, "BMC login of host %.63s removed", host->name);
	admin_remove_secret(admin, client, name, &request->request_id, what);
}

void admin_on_power_login(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__PowerLogin *login = request->power_login;
	const Pxe__Host *host = model_host(admin_model(admin), login->host);
	struct diag refusal;

	if (host == NULL)
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
			CODE(object_not_found__host), "there is no such host");
	else if (refuse(admin, host, login, &refusal))
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_INVALID, DIAG_AS(&refusal));
	else if (login->user[0] == '\0')
		remove_login(admin, client, host, request);
	else if (lacks_data_key(admin))
		admin_reply_unsealed(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, -EAGAIN);
	else
		try_login(admin, client, host, login);
	sodium_memzero(login->password, strlen(login->password));
}
