/* The one-time boot override: PATCH, then read it back.
 *
 * Controllers disagree on the request, so its variants are tried in turn; the PATCH is idempotent.
 *   - Resource: the system, then its settings object (iDRAC 10, AMI, Nokia).
 *   - BootSourceOverrideMode: with it (some require it), then without (read-only on iLO).
 *   - If-Match: the forms of enum etag_form, one after each 412 or 428.
 *
 * Continuous is no substitute for Once: nothing would clear it, so every later start would boot the
 * host's usual profile instead of its disk.
 */
#include "node/outbound/power/redfish_impl.h"

#include <stdio.h>
#include <string.h>

#define BOOT_CHECKS 3 /* some controllers show a new value with a delay */

enum etag_form { ETAG_GIVEN, ETAG_REREAD, ETAG_OF_BODY, ETAG_STRONG, ETAG_NONE, ETAG_ANY };

/* ---- what the controller has */

/* An empty ETag is none: controllers that send one refuse it in If-Match. */
static void take_etag(const char *etag, char ret_etag[REDFISH_ETAG_BYTES])
{
	ret_etag[0] = '\0';
	if (etag == NULL || strlen(etag) >= REDFISH_ETAG_BYTES || strcmp(etag, "\"\"") == 0 ||
		strcmp(etag, "W/\"\"") == 0)
		return;
	for (const char *at = etag; *at != '\0'; at++)
		if (*at < ' ' || *at > '~')
			return;
	memcpy(ret_etag, etag, strlen(etag) + 1);
}

static void take_etags(struct redfish_boot *boot, const struct redfish_reply *reply)
{
	take_etag(reply->status == 200 ? reply->answer->etag : NULL, boot->header_etag);
	take_etag(redfish_reply_string(reply->body, "@odata.etag"), boot->body_etag);
}

static const char *property(const struct redfish_reply *reply, const char *name)
{
	return redfish_reply_string(json_object_get(reply->body, "Boot"), name);
}

/* "": the request leaves the mode out. */
static const char *mode_to_send(const struct redfish *redfish)
{
	if (redfish->boot.omits_mode)
		return "";
	if (redfish->goal.is_mode_given)
		return redfish->goal.mode == POWER_BOOT_BIOS ? "Legacy" : "UEFI";
	return redfish->boot.mode;
}

/* NULL if the resource shows the override, else what it shows instead. */
static const char *target_mismatch(const struct redfish_reply *reply)
{
	if (strcmp(property(reply, "BootSourceOverrideTarget"), "Pxe") != 0)
		return "BootSourceOverrideTarget is not Pxe";
	if (strcmp(property(reply, "BootSourceOverrideEnabled"), "Disabled") == 0)
		return "BootSourceOverrideEnabled is Disabled";
	return NULL;
}

/* The same, including a mode that the operator gave, if the system has that optional property. */
static const char *mismatch(const struct redfish *redfish, const struct redfish_reply *reply)
{
	const char *mode = property(reply, "BootSourceOverrideMode");

	if (target_mismatch(reply) != NULL)
		return target_mismatch(reply);
	if (redfish->goal.is_mode_given && (mode[0] != '\0' || redfish->boot.mode[0] != '\0') &&
		strcmp(mode, redfish->goal.mode == POWER_BOOT_BIOS ? "Legacy" : "UEFI") != 0)
		return "BootSourceOverrideMode is not the requested one";
	return NULL;
}

void redfish_boot_on_system(struct redfish *redfish, const struct redfish_reply *reply)
{
	struct redfish_boot *boot = &redfish->boot;
	const json_t *settings = json_object_get(reply->body, "@Redfish.Settings");
	const char *mode = property(reply, "BootSourceOverrideMode");

	take_etags(boot, reply);
	(void)redfish_reply_link(
		json_object_get(settings, "SettingsObject"), redfish->bmc, boot->settings);
	snprintf(boot->mode, sizeof boot->mode, "%s", strlen(mode) < sizeof boot->mode ? mode : "");
	/* Switching off can clear an override that was set before. */
	if (!boot->uses_settings && mismatch(redfish, reply) != NULL)
		boot->is_set = boot->was_shown = false;
}

/* ---- the request */

const char *redfish_boot_path(const struct redfish *redfish)
{
	const struct redfish_boot *boot = &redfish->boot;
	/* A change to the settings object may show only at the system. */
	bool checks_system = redfish->step == REDFISH_BOOT_CHECK && boot->checks % 2 == 1;

	return boot->uses_settings && !checks_system ? boot->settings : redfish->system;
}

const char *redfish_boot_etag(const struct redfish *redfish)
{
	const struct redfish_boot *boot = &redfish->boot;
	const char *given = boot->header_etag[0] != '\0' ? boot->header_etag : boot->body_etag;

	switch ((enum etag_form)boot->etag_form) {
	case ETAG_GIVEN:
	case ETAG_REREAD: break;
	case ETAG_OF_BODY: return boot->body_etag[0] != '\0' ? boot->body_etag : given;
	case ETAG_STRONG: return strncmp(given, "W/", 2) == 0 ? given + 2 : given;
	case ETAG_NONE: return "";
	case ETAG_ANY: return "*";
	}
	return given;
}

json_t *redfish_boot_body(const struct redfish *redfish)
{
	json_t *boot = json_pack("{s:s, s:s}", "BootSourceOverrideTarget", "Pxe",
		"BootSourceOverrideEnabled", "Once");

	if (mode_to_send(redfish)[0] != '\0')
		json_object_set_new(
			boot, "BootSourceOverrideMode", json_string(mode_to_send(redfish)));
	return json_pack("{s:o}", "Boot", boot);
}

/* Errors are ignored: AMI's settings object exists only after its first PATCH. */
void redfish_boot_on_read(struct redfish *redfish, const struct redfish_reply *reply)
{
	struct redfish_boot *boot = &redfish->boot;

	take_etags(boot, reply);
	while (boot->is_etag_refused && boot->etag_form < ETAG_ANY &&
		strcmp(redfish_boot_etag(redfish), boot->refused_etag) == 0)
		boot->etag_form++;
	boot->is_etag_refused = false;
	redfish->step = REDFISH_BOOT;
}

/* ---- its result */

static void fail(struct redfish *redfish)
{
	const struct redfish_boot *boot = &redfish->boot;
	bool has_two = boot->uses_settings && strcmp(boot->problem[0], boot->problem[1]) != 0;

	power_outcome_fail(&redfish->outcome, "next boot from the network: %s%s%s",
		boot->problem[0], has_two ? "; at the settings object: " : "",
		has_two ? boot->problem[1] : "");
}

static void try_next_variant(struct redfish *redfish)
{
	struct redfish_boot *boot = &redfish->boot;

	redfish->step = REDFISH_BOOT_READ;
	if (mode_to_send(redfish)[0] != '\0') {
		boot->omits_mode = true;
	} else if (!boot->uses_settings && boot->settings[0] != '\0') {
		boot->uses_settings = true;
		boot->omits_mode = false;
		boot->etag_form = ETAG_GIVEN;
	} else {
		fail(redfish);
	}
}

/* iLO: UnableToModifyDuringSystemPOST. A machine that retries its network boot stays in POST. */
static bool is_refused_during_post(const struct redfish_reply *reply)
{
	return reply->verdict != REDFISH_ACCEPTED && reply->status != 405 &&
	       (redfish_reply_has_id(reply, "POST") ||
		       strstr(reply->message, "during POST") != NULL ||
		       strstr(reply->message, "in POST") != NULL);
}

void redfish_boot_on_patch(struct redfish *redfish, const struct redfish_reply *reply)
{
	struct redfish_boot *boot = &redfish->boot;
	bool is_in_post = is_refused_during_post(reply);

	boot->checks = 0;
	boot->is_doubted = reply->verdict != REDFISH_ACCEPTED;
	boot->is_open |= reply->verdict != REDFISH_REFUSED;
	memcpy(boot->problem[boot->uses_settings], reply->problem, sizeof reply->problem);
	if (redfish_reply_needs_etag(reply) && boot->etag_form < ETAG_ANY) {
		snprintf(boot->refused_etag, sizeof boot->refused_etag, "%.*s",
			REDFISH_ETAG_BYTES - 1, redfish_boot_etag(redfish));
		boot->is_etag_refused = true;
		boot->etag_form++;
		redfish->step = REDFISH_BOOT_READ;
	} else if (is_in_post && redfish->goal.action == PXE__POWER_ACTION__POWER_CYCLE &&
		   redfish->reset.power != REDFISH_OFF && !boot->needs_off) {
		boot->needs_off = true;
		redfish->step = REDFISH_PLAN;
	} else if ((is_in_post || redfish_reply_is_busy(reply) ||
			   redfish_reply_is_conflict(reply)) &&
		   boot->retries++ < REDFISH_RETRIES) {
		redfish->delay_ms = redfish_reply_delay_ms(reply, REDFISH_RETRY_MS);
		redfish->step = REDFISH_BOOT_READ;
	} else if (reply->verdict == REDFISH_REFUSED) {
		try_next_variant(redfish);
	} else {
		redfish->step = REDFISH_BOOT_CHECK;
	}
}

void redfish_boot_on_check(struct redfish *redfish, const struct redfish_reply *reply)
{
	struct redfish_boot *boot = &redfish->boot;
	const char *shown = reply->status == 200 ? mismatch(redfish, reply) : reply->problem;
	unsigned checks = boot->is_doubted ? 1u + boot->uses_settings : BOOT_CHECKS;

	if (reply->status == 200) {
		boot->is_open = false;
		boot->was_shown |= target_mismatch(reply) == NULL;
	}
	if (shown == NULL) {
		boot->is_set = true;
		boot->is_legacy = strcmp(property(reply, "BootSourceOverrideMode"), "Legacy") == 0;
		boot->lacks_mode = property(reply, "BootSourceOverrideMode")[0] == '\0';
		boot->is_continuous =
			strcmp(property(reply, "BootSourceOverrideEnabled"), "Continuous") == 0;
		redfish->step = REDFISH_PLAN;
	} else if (++boot->checks < checks) {
		redfish->delay_ms = POWER_POLL_MS;
	} else {
		if (!boot->is_doubted)
			snprintf(boot->problem[boot->uses_settings], REDFISH_TEXT_BYTES,
				"accepted, but reading it back failed: %.260s", shown);
		try_next_variant(redfish);
	}
}

void redfish_boot_report(struct redfish *redfish)
{
	const struct redfish_boot *boot = &redfish->boot;
	struct power_outcome *outcome = &redfish->outcome;
	bool has_failed = outcome->error[0] != '\0';

	if (has_failed && boot->was_shown && !outcome->is_unsure)
		power_outcome_add(outcome, "the next boot remains set to the network");
	else if (has_failed && (boot->was_shown || boot->is_open || boot->is_queued))
		power_outcome_add(outcome, "the next boot may be set to the network");
	if (boot->is_queued)
		power_outcome_note(
			outcome, "the BMC's task for the boot device had not started yet");
	if (boot->is_legacy && redfish->goal.mode != POWER_BOOT_BIOS)
		power_outcome_note(outcome,
			"the BMC is set to a legacy BIOS boot; for UEFI, add --boot-mode uefi");
	if (boot->lacks_mode && redfish->goal.is_mode_given)
		power_outcome_note(outcome, "the BMC has no setting for the boot mode");
	if (boot->is_continuous)
		power_outcome_note(outcome, "the BMC keeps the network boot for later boots, too");
}
