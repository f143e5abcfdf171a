/* Machines switched on and off, and asked for their power.
 *
 *   question -> the controller is asked -> answer
 *   on, off, cycle -> decided by the log: who, and that this node is to do it -> done -> answer
 *
 * So each is in the audit before it happens, and a request that comes twice, here or elsewhere, switches
 * once. admin_power_result.c answers the second one. Only `on` also works without a quorum, because
 * repeating it does no harm, and the machine may be the server that the quorum lacks. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/keys/vault/vault.h"
#include "node/outbound/power/power.h"
#include "node/outbound/power/wake.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/power.h"
#include "proto/wording/event_text.h"
#include "proto/wording/power_report.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_bmc.h"
#include "store/model/lookup/lookup_interface.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define ON     PXE__POWER_ACTION__POWER_ON
#define OFF    PXE__POWER_ACTION__POWER_OFF
#define CYCLE  PXE__POWER_ACTION__POWER_CYCLE
#define STATUS PXE__POWER_ACTION__POWER_STATUS

/* "n07 is switched on" ... */
static const char *const done_words[] = {[STATUS] = "",
	[ON] = "switched on",
	[OFF] = "switched off",
	[CYCLE] = "switched off and on"};

/* ---- whether it can be done */

int admin_power_read_login(
	const struct admin *admin, const char *host, struct power_login *ret_login)
{
	char name[MODEL_POWER_SECRET_BYTES];
	uint8_t data[VAULT_SECRET_MAX];
	size_t bytes = 0;
	int rc;

	model_power_secret_name(host, name);
	rc = vault_open(admin->config.vault, name, data, &bytes);
	if (rc == 0 && !power_login_decode(data, bytes, ret_login))
		rc = -EBADMSG;
	sodium_memzero(data, sizeof data);
	return rc;
}

/* The same if it is for the host's current BMC; on failure the reason is in ret_refusal. */
static int open_login(const struct admin *admin, const Pxe__Host *host,
	struct power_login *ret_login, struct diag *ret_refusal)
{
	int rc = admin_power_read_login(admin, host->name, ret_login);

	if (rc == 0 && strcmp(ret_login->bmc, host->bmc) != 0) {
		sodium_memzero(ret_login, sizeof *ret_login);
		rc = -ENOENT;
	}
	if (rc == -ENOENT)
		diag_set(ret_refusal, diag_field("bmc", CODE(bmc_login_missing, host->name)),
			"no login is stored for %s", host->bmc);
	else if (rc != 0)
		diag_set(ret_refusal, diag_field("bmc", CODE(bmc_login_unreadable)),
			"the login for %s cannot be read on this node: %s", host->bmc,
			vault_error(rc));
	return rc;
}

static bool can_wake(const Pxe__Host *host)
{
	for (size_t i = 0; i < host->n_mac; i++)
		if (host->mac[i].len == 6)
			return true;
	return false;
}

/* A line that was copied switches the machine of somebody else. */
static bool refuse_twin(const struct admin *admin, const Pxe__Host *host, struct diag *ret_refusal)
{
	const Pxe__Host *twin = model_bmc_twin(admin_model(admin), host);

	if (twin == NULL)
		return false;
	diag_set(ret_refusal, diag_field("bmc", CODE(bmc_shared)),
		"%s is also the BMC of host %s, so the wrong machine might be switched", host->bmc,
		twin->name);
	return true;
}

bool admin_power_refuse(const struct admin *admin, const Pxe__Host *host, Pxe__PowerAction action,
	struct diag *ret_refusal)
{
	struct power_login login;
	int rc;

	if (action != STATUS && action != ON && action != OFF && action != CYCLE)
		return diag_fail(true, ret_refusal, CODE(unsupported),
			"this node does not support that action; is pxectl newer than the node?");
	if (admin->config.power == NULL || admin->config.vault == NULL)
		return diag_fail(true, ret_refusal, CODE(power_unavailable),
			"power control is not available on this node");
	if (host->bmc[0] != '\0') {
		rc = open_login(admin, host, &login, ret_refusal);
		sodium_memzero(&login, sizeof login);
		return rc != 0 || (action != STATUS && refuse_twin(admin, host, ret_refusal));
	}
	if (action == ON && can_wake(host))
		return false;
	diag_set(ret_refusal,
		diag_field("bmc",
			CODE(bmc_missing, host->name,
				can_wake(host)
					? " (without one it can only be switched on, by Wake-on-LAN)"
					: "")),
		"the host has no BMC");
	return true;
}

/* A node that has just joined gets the vault's data key within moments. */
static bool lacks_data_key(const struct admin *admin, const Pxe__Host *host)
{
	struct power_login login;
	int rc = admin->config.vault != NULL ? open_login(admin, host, &login, NULL) : 0;

	sodium_memzero(&login, sizeof login);
	return rc == -EAGAIN;
}

/* A witness may be at another site. */
bool admin_power_is_ready(const struct admin *admin, const char *name)
{
	const Pxe__Host *host = model_host(admin_model(admin), name);
	const Pxe__Member *self = admin_self(admin);

	return host != NULL && self != NULL && self->role == PXE__MEMBER_ROLE__MEMBER_FULL &&
	       admin->config.power != NULL && !lacks_data_key(admin, host);
}

/* False: the boot mode is not valid. */
static bool read_goal(const Pxe__PowerQuery *query, struct power_goal *ret_goal)
{
	enum power_boot_mode mode = strcmp(query->boot_mode, "uefi") == 0   ? POWER_BOOT_UEFI
				    : strcmp(query->boot_mode, "bios") == 0 ? POWER_BOOT_BIOS
									    : POWER_BOOT_UNKNOWN;

	*ret_goal = (struct power_goal){.action = query->action,
		.pxe = query->pxe,
		.mode = mode,
		.is_mode_given = mode != POWER_BOOT_UNKNOWN};
	return query->boot_mode[0] == '\0' || (ret_goal->is_mode_given && query->pxe);
}

/* ---- what became of it */

/* `code` is that of a failure, or NULL. */
static void tell(const struct admin_pending *pending, const char *code, const char *what)
{
	struct admin *admin = pending->admin;
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_POWER, .code = code};
	char who[ADMIN_USER_BYTES + 8];

	admin_name_machine(admin, pending->text, &event);
	snprintf(event.text, sizeof event.text, "%.160s, %s", what,
		admin_asker(admin, &pending->client, who, sizeof who));
	events_post(admin->config.events, &event);
}

/* These four take the record over. */
static void conclude(struct admin_pending *pending, Pxe__AdminStatus status, const char *text)
{
	struct admin_power_result *result = &pending->power_result;

	result->status = status;
	result->at_ms = replica_now_ms(pending->admin->config.replica);
	event_text_clean(text, result->text, sizeof result->text);
	admin_power_conclude(pending);
}

static void conclude_error(
	struct admin_pending *pending, Pxe__AdminStatus status, const struct diag *error)
{
	struct admin_power_result *result = &pending->power_result;
	char fact[DIAG_TEXT_BYTES];

	result->code = error->code;
	if (error->text[error->fact_bytes] != '\0') {
		snprintf(fact, sizeof fact, "%.*s", DIAG_FACT(error));
		event_text_clean(fact, result->fact, sizeof result->fact);
		result->field = error->field;
	}
	conclude(pending, status, error->text);
}

__attribute__((format(printf, 3, 4))) static void fail(
	struct admin_pending *pending, struct diag_advice advice, const char *format, ...)
{
	char text[2 * ADMIN_TEXT_BYTES];
	struct diag why;
	va_list args;

	va_start(args, format);
	diag_vset(&why, advice, format, args);
	va_end(args);
	if (pending->power.action != STATUS) {
		snprintf(text, sizeof text, "could not be %s: %.640s",
			done_words[pending->power.action], why.text);
		tell(pending, why.code, text);
	}
	conclude_error(pending, PXE__ADMIN_STATUS__ADMIN_REFUSED, &why);
}

/* The controller may have got the request, and has not confirmed the result. */
static void fail_unsure(struct admin_pending *pending, const char *why)
{
	const char *done = done_words[pending->power.action];
	char text[2 * ADMIN_TEXT_BYTES];
	struct diag error;

	snprintf(text, sizeof text, "may have been %s: %.500s", done, why);
	tell(pending, CODE_NAME(power_unknown), text);
	diag_set(&error, CODE(power_unknown, pending->text),
		"%.480s; the machine may have been %s anyway", why, done);
	conclude_error(pending, PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME, &error);
}

static void succeed(struct admin_pending *pending, const struct power_outcome *outcome)
{
	struct admin_power_result *result = &pending->power_result;
	Pxe__PowerAction action = pending->power.action;
	const char *text = done_words[action];

	result->state = outcome->state;
	result->changed = outcome->changed;
	memcpy(result->note, outcome->note, sizeof result->note);
	if (outcome->changed)
		tell(pending, NULL, text);
	else if (action != STATUS)
		text = action == OFF ? "is already off" : POWER_TEXT_ALREADY_ON;
	conclude(pending, PXE__ADMIN_STATUS__ADMIN_OK, text);
}

static void on_done(void *ctx, const struct power_outcome *outcome, const struct power_login *login)
{
	struct admin_pending *pending = ctx;
	struct diag diag;

	diag_set(&diag,
		outcome->is_login_old ? diag_field("bmc", CODE(bmc_login_rejected, pending->text))
				      : CODE(power_failed),
		"%s: %s", login->bmc, outcome->error);
	if (pending->admin == NULL)
		admin_pending_free(pending);
	else if (outcome->error[0] == '\0')
		succeed(pending, outcome);
	else if (outcome->is_unsure)
		fail_unsure(pending, diag.text);
	else
		fail(pending, DIAG_AS(&diag));
}

/* ---- doing it */

/* Sends on every interface, because the machine may have moved. The result is that of the interface
 * on which it is expected. */
static int wake_mac(const struct admin *admin, const Pxe__Host *host, const uint8_t mac[6])
{
	const struct model *model = admin_model(admin);
	const Pxe__Machine *seen = model_machine_seen(model, mac, 6);
	const char *expected = model_interface_of(
		model, msg_ip_get(host->ip.len > 0 || seen == NULL ? host->ip : seen->ip));
	struct model_interfaces all = model_interfaces(model);
	int rc = wake_send(admin->config.interface, mac);

	for (size_t i = 0; i < all.count; i++) {
		int sent = wake_send(all.name[i], mac);
		rc = strcmp(all.name[i], expected) == 0 ? sent : rc;
	}
	return rc;
}

/* Takes the record over. */
static void wake(struct admin_pending *pending, const Pxe__Host *host)
{
	int rc = -ENODEV;

	for (size_t i = 0; i < host->n_mac; i++)
		if (host->mac[i].len == 6)
			rc = wake_mac(pending->admin, host, host->mac[i].data);
	if (rc == 0) {
		tell(pending, NULL, POWER_TEXT_WOKEN);
		pending->power_result.changed = true;
		conclude(pending, PXE__ADMIN_STATUS__ADMIN_OK,
			pending->power.pxe ? POWER_TEXT_WOKEN "; its firmware decides what it boots"
					   : POWER_TEXT_WOKEN);
	} else {
		fail(pending, CODE(power_failed), "cannot send Wake-on-LAN: %s", strerror(-rc));
	}
}

static enum power_boot_mode last_boot_mode(const struct admin *admin, const Pxe__Host *host)
{
	for (size_t i = 0; i < host->n_mac; i++) {
		const Pxe__Machine *machine =
			model_machine_seen(admin_model(admin), host->mac[i].data, host->mac[i].len);
		if (machine != NULL && machine->has_arch) /* RFC 4578: 0 is BIOS */
			return machine->arch != 0 ? POWER_BOOT_UEFI : POWER_BOOT_BIOS;
	}
	const Pxe__Machine *bound = model_machine_bound_to(admin_model(admin), host);

	if (bound != NULL && bound->has_arch)
		return bound->arch != 0 ? POWER_BOOT_UEFI : POWER_BOOT_BIOS;
	return POWER_BOOT_UNKNOWN;
}

/* Takes the record over. The host, or its login, may have changed since it was looked at. */
static void start(struct admin_pending *pending)
{
	struct admin *admin = pending->admin;
	const Pxe__Host *host = model_host(admin_model(admin), pending->text);
	struct power_wish wish = {.goal = pending->power, .on_ready = pending->on_ready};
	struct diag diag;
	int rc;

	if (host == NULL) {
		fail(pending, CODE_ONLY(object_not_found), "the host was removed");
		return;
	}
	if (admin_power_refuse(admin, host, wish.goal.action, &diag)) {
		fail(pending, DIAG_AS(&diag));
		return;
	}
	if (host->bmc[0] == '\0') {
		pending->awaits_wake = pending->on_ready != NULL;
		if (pending->awaits_wake)
			pending->on_ready(pending);
		else
			wake(pending, host);
		return;
	}
	if (!wish.goal.is_mode_given)
		wish.goal.mode = last_boot_mode(admin, host);
	rc = open_login(admin, host, &wish.login, &diag);
	if (rc == 0) {
		rc = power_start(admin->config.power, &wish, on_done, pending);
		diag_set(&diag, rc == -EBUSY ? CODE_ONLY(busy) : CODE(power_unavailable),
			rc == -EBUSY
				? "this node is already switching %d machines; run it again in a "
				  "moment"
				: "this node cannot switch machines at the moment",
			POWER_JOBS_MAX);
	}
	sodium_memzero(&wish, sizeof wish);
	if (rc != 0)
		fail(pending, DIAG_AS(&diag));
}

void admin_power_switch(struct admin_pending *pending, const Pxe__PowerQuery *query)
{
	snprintf(pending->text, sizeof pending->text, "%s", query->host);
	(void)read_goal(query, &pending->power);
	start(pending);
}

void admin_power_proceed(struct admin_pending *pending, bool is_allowed)
{
	const Pxe__Host *host = model_host(admin_model(pending->admin), pending->text);

	if (!pending->awaits_wake)
		power_proceed(pending->admin->config.power, pending, is_allowed);
	else if (is_allowed && host != NULL)
		wake(pending, host);
	else
		fail(pending, CODE(power_failed), "Wake-on-LAN was withheld");
}

static void on_decided(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct admin_pending *pending = ctx;

	if (!admin_is_applied(pending, outcome, result,
		    "a majority of the nodes did not respond, so nothing was switched; run it again"))
		admin_pending_free(pending);
	else if (result->verdict == PXE__VERDICT__VERDICT_OK &&
		 result->id == pending->admin->config.self && !result->was_known)
		start(pending);
	else
		admin_power_replay(pending); /* the log had it before this node knew */
}

/* ---- asked for */

static bool serves_without_quorum(const struct admin *admin)
{
	const struct replica_view view = admin_view(admin);

	return !view.has_quorum && !fitness_is(view.fitness, FITNESS_NO_FILES);
}

/* Takes the record over. */
static void propose(struct admin_pending *pending, const Pxe__AdminRequest *request)
{
	struct admin *admin = pending->admin;
	Pxe__HostPower power = PXE__HOST_POWER__INIT;
	Pxe__Command command = msg_command(&power.base);
	char what[128];

	power.host = pending->text;
	power.action = pending->power.action;
	power.again = request->power->again;
	if (admin_refuse_level(&pending->client, &command)) {
		admin_pending_free(pending);
		return;
	}
	if (request->power->only_check) {
		conclude(pending, PXE__ADMIN_STATUS__ADMIN_OK, "can be switched");
		return;
	}
	if (power.action == ON && serves_without_quorum(admin)) {
		pending->has_request_id = false; /* the result cannot be committed */
		start(pending);
		return;
	}
	command.request_id = request->request_id;
	snprintf(what, sizeof what, "host %.63s to be %s", pending->text,
		done_words[pending->power.action]);
	admin_submit(pending, command, what, on_decided);
}

/* False: the request was refused, and the client has its reply. */
static bool admit(
	struct admin *admin, const struct admin_client *client, const Pxe__PowerQuery *query)
{
	const Pxe__Host *host = model_host(admin_model(admin), query->host);
	struct diag refusal;

	if (host == NULL)
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
			CODE_ONLY(object_not_found), "there is no such host; see pxectl host list");
	else if (!admin_power_refuse(admin, host, query->action, &refusal))
		return true;
	else if (lacks_data_key(admin, host))
		admin_reply_unsealed(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, -EAGAIN);
	else
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_INVALID, DIAG_AS(&refusal));
	return false;
}

void admin_on_power(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__PowerQuery *query = request->power;
	bool has_id =
		query->action != STATUS && !query->only_check && request->request_id.len == 16;
	/* A retry gets the first result, even if the host has changed since. */
	bool is_retry = has_id && admin_power_is_retry(admin, request->request_id.data);
	struct admin_pending *pending;
	struct power_goal goal;

	if (!read_goal(query, &goal)) {
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"boot_mode must be uefi or bios, and requires pxe");
		return;
	}
	if (!is_retry && !admit(admin, client, query))
		return;
	pending = admin_pending_new(client, ADMIN_PENDING_POWER);
	if (pending == NULL)
		return;
	snprintf(pending->text, sizeof pending->text, "%s", query->host);
	pending->power = goal;
	pending->has_request_id = has_id;
	if (has_id)
		memcpy(pending->request_id, request->request_id.data, sizeof pending->request_id);
	if (is_retry)
		admin_power_replay(pending);
	else if (query->action == STATUS && !query->only_check)
		start(pending);
	else
		propose(pending, request);
}
