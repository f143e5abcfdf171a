#include "node/tracking/machines/machines_end.h"

#include "node/boot/boot_choice.h"
#include "node/events/events.h"
#include "proto/rule/machine/hardware.h"
#include "proto/rule/profile/served_root.h"
#include "proto/template/template_names.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wording/once_text.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_system.h"
#include "store/model/model.h"
#include "store/model/target/boot_variable.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static bool is_firmware(const struct event *event)
{
	return event->kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER && event->arch != 0 &&
	       !event->is_ipxe && event->stage != PXE__BOOT_STAGE__STAGE_SYSTEM;
}

static bool has_restarted(const Pxe__Once *once, const struct event *event, uint64_t now_ms)
{
	return is_firmware(event) &&
	       (once->outlasted || now_ms >= once->claimed_ms + MACHINES_BACK_MS);
}

/* A machine whose usual boot is the disk may fetch nothing that would have to be claimed. */
static bool is_back(const Pxe__Once *once, const struct event *event, uint64_t now_ms)
{
	return once->tries >= once->tries_max && has_restarted(once, event, now_ms);
}

bool machines_end_begins_again(const Pxe__Once *once, const struct event *event, uint64_t now_ms)
{
	assert(event != NULL);
	return once_is_under_way(once) && once->tries < once->tries_max &&
	       event->kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER &&
	       event->arch == 1u + DHCP4_ARCH_RPI && !event->is_ipxe &&
	       (once->outlasted || now_ms >= once->claimed_ms + ONCE_SAME_BOOT_MS);
}

/* An installation ends only with a final report, or when the machine has used up its tries. */
static Pxe__BootEndKind end_of_installation(const Pxe__Once *once, const struct event *event,
	uint64_t now_ms, char *ret_text, size_t text_bytes)
{
	bool is_report = event->kind == PXE__EVENT_KIND__EVENT_PHONE_HOME;

	if (is_back(once, event, now_ms))
		return PXE__BOOT_END_KIND__BOOT_END_RESTART;
	if (is_report) {
		snprintf(ret_text, text_bytes, "%s", event->text + event->detail_at);
	} else if (event->kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP && once->progress[0] == '\0') {
		snprintf(ret_text, text_bytes, "the installer has started");
	} else if (once->boot[0] == '\0' && once_phase(once) == ONCE_PHASE(LOADING) &&
		   has_restarted(once, event, now_ms)) {
		/* Its loader knows no boot number. After any progress, a request is a further try. */
		snprintf(ret_text, text_bytes, "the machine has restarted");
	}
	return ret_text[0] != '\0' && strcmp(ret_text, once->progress) != 0
		       ? PXE__BOOT_END_KIND__BOOT_END_PROGRESS
		       : PXE__BOOT_END_KIND__BOOT_END_NONE;
}

bool machines_end_knows(const Pxe__Once *once, const struct boot_ticket *ticket)
{
	return once != NULL && once_phase(once) != ONCE_PHASE(ARMED) &&
	       once->armed_ms == ticket->armed_ms && strcmp(once->boot, ticket->boot) == 0;
}

Pxe__BootEndKind machines_end_of(const Pxe__Once *once, const struct event *event, uint64_t now_ms,
	char *ret_text, size_t text_bytes)
{
	assert(event != NULL && ret_text != NULL && text_bytes > 0);
	ret_text[0] = '\0';
	/* Whatever reports after a restart is no longer the installer of a stopped or replaced boot. */
	if (!once_is_under_way(once))
		return once != NULL && once->last_try != NULL &&
				       once->last_try->end == TRY_END(NONE) &&
				       once_expects_report(once, now_ms) && is_firmware(event)
			       ? PXE__BOOT_END_KIND__BOOT_END_RESTART
			       : PXE__BOOT_END_KIND__BOOT_END_NONE;
	/* A report of success or failure was proposed before it was answered. */
	if (event->kind == PXE__EVENT_KIND__EVENT_PHONE_HOME &&
		(!event->interim || (once->secrets && event->ticket.armed_ms == 0)))
		return PXE__BOOT_END_KIND__BOOT_END_NONE;
	if (event->ticket.armed_ms != 0 && event->failed &&
		event->kind != PXE__EVENT_KIND__EVENT_PHONE_HOME) {
		snprintf(ret_text, text_bytes, "%s", event->text);
		return PXE__BOOT_END_KIND__BOOT_END_FAILED;
	}
	if (once_is_installation(once))
		return end_of_installation(once, event, now_ms, ret_text, text_bytes);
	if (is_back(once, event, now_ms)) {
		snprintf(ret_text, text_bytes,
			"the machine restarted %u times without reporting a result", once->tries);
		return PXE__BOOT_END_KIND__BOOT_END_FAILED;
	}
	if (once_awaits_inventory(once))
		return PXE__BOOT_END_KIND__BOOT_END_NONE;
	if (event->kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP) {
		snprintf(ret_text, text_bytes, "the system requested an address");
		return PXE__BOOT_END_KIND__BOOT_END_ADDRESS;
	}
	if (event->kind != PXE__EVENT_KIND__EVENT_PHONE_HOME)
		return PXE__BOOT_END_KIND__BOOT_END_NONE;
	snprintf(ret_text, text_bytes, "phone home: %.200s",
		event->text[0] != '\0' ? event->text : "ok");
	return PXE__BOOT_END_KIND__BOOT_END_ADDRESS;
}

bool machines_end_text(
	const Pxe__Once *before, const Pxe__Once *after, char *ret_text, size_t text_bytes)
{
	assert(ret_text != NULL && text_bytes > 0);
	if (after == NULL) {
		snprintf(ret_text, text_bytes, "cancelled%s%s", before != NULL ? " " : "",
			before != NULL ? before->profile : "");
		return before != NULL;
	}
	if (before != NULL && before->tries == after->tries &&
		before->armed_ms == after->armed_ms &&
		(once_shown_phase(before) == once_shown_phase(after) ||
			(once_is_under_way(before) && once_is_under_way(after))))
		return false;
	if (once_phase(after) == ONCE_PHASE(ARMED))
		snprintf(ret_text, text_bytes, "armed %.63s, %u tr%s", after->profile,
			after->tries_max, after->tries_max == 1 ? "y" : "ies");
	else if (once_is_under_way(after))
		snprintf(ret_text, text_bytes, "%s %.63s, try %u of %u",
			once_is_installation(after) ? once_text_word(after) : "claimed",
			after->profile, after->tries, after->tries_max);
	else
		snprintf(ret_text, text_bytes, "%s %.63s%s%.*s", once_text_word(after),
			after->profile, once_text_reason(after)[0] != '\0' ? ": " : "",
			MACHINES_END_REASON_MAX, once_text_reason(after));
	return once_phase(after) != ONCE_PHASE(NONE);
}

/* ---- boots whose root the cluster serves */

/* The initrd of such a system requests an address long before it has its root, so only the read of that root
 * ends the boot. The node that serves the read proposes the result. Pure, but uses the heap.
 */

#define END(name) PXE__BOOT_END_KIND__BOOT_END_##name

struct subject {
	const struct model *model;
	const char *host;
	const Pxe__Profile *profile;
};

static const char *predict(void *ctx, const char *name)
{
	const struct subject *subject = ctx;
	const Pxe__Host *host = model_host(subject->model, subject->host);
	const char *variable = template_name_variable(name), *value;

	if (host == NULL || host->n_mac == 0 || variable == NULL ||
		!boot_variable_predict(subject->model, host, subject->profile, variable, &value))
		return template_uncertain;
	return value;
}

void machines_root_of(const struct model *model, const char *host, const Pxe__Profile *profile,
	struct served_root *ret_root)
{
	struct subject subject = {model, host, profile};

	ret_root->way = SERVED_ROOT_NONE;
	if (profile != NULL)
		served_root_of(profile, &(struct template_values){&subject, predict}, ret_root);
	ret_root->reports = model_profile_reports(model, profile);
}

static bool is_read(const struct event *event)
{
	return event->kind == PXE__EVENT_KIND__EVENT_NFS_READ ||
	       ((event->kind == PXE__EVENT_KIND__EVENT_HTTP_DONE ||
			event->kind == PXE__EVENT_KIND__EVENT_TFTP_DONE) &&
		       (event->stage == PXE__BOOT_STAGE__STAGE_FILE ||
			       event->stage == PXE__BOOT_STAGE__STAGE_NONE));
}

static bool completes_root(const struct served_root *root, const struct event *event)
{
	if (event->kind == PXE__EVENT_KIND__EVENT_NFS_READ)
		return root->way == SERVED_ROOT_MOUNTED ||
		       (root->way == SERVED_ROOT_COPIED && !event->is_part);
	return !event->is_part && served_root_is_file(root, event->text, event->file_bytes);
}

/* An open boot is repeated at the next start. A read that nobody has noticed must therefore not keep an
 * erasing one open [P10], which ends without a success anyway. */
static bool erases(const struct model *model, const Pxe__Once *once)
{
	return (once_is_under_way(once) && once_last_try(once).erases == PXE__ERASES__ERASES_YES) ||
	       model_once_may_erase(model, once);
}

Pxe__BootEndKind machines_root_end_of(const struct model *model, const Pxe__Once *once,
	const struct event *event, Pxe__BootEndKind kind, char *text, size_t text_bytes)
{
	struct served_root root;

	/* An armed boot counts too, because this node may not have applied its claim yet. */
	if (!once_is_open(once) || once_ends(once) != PXE__ENDS__ENDS_ADDRESS ||
		(kind != END(ADDRESS) && !is_read(event)))
		return kind;
	machines_root_of(model, once->host, model_once_profile(model, once), &root);
	if (root.way == SERVED_ROOT_NONE || (is_read(event) && !completes_root(&root, event)) ||
		erases(model, once))
		return kind;
	if (is_read(event) && !root.reports) {
		text_copy(text, text_bytes, "the system has read its root");
		return END(ADDRESS);
	}
	text_copy(text, text_bytes,
		root.reports ? "the system has yet to report that it is up"
			     : "the system has yet to read its root");
	return strcmp(text, once->progress) != 0 ? END(PROGRESS) : END(NONE);
}

/* ---- boots whose first program may have been refused */

/* If UEFI firmware loads a profile's own boot loader or ISO, that download claims the boot. Secure
 * Boot may then refuse the program. No script runs that could report this, and the old system on
 * the disk requests an address. Such a request therefore counts only after a sign that the program
 * has run: it has fetched something else. Pure.
 */

static bool may_have_secure_boot(const Pxe__Machine *machine)
{
	const Pxe__Hardware *hardware = hardware_trusted(machine, true);

	return machine != NULL && machine->has_arch &&
	       dhcp4_arch_is_uefi((uint16_t)machine->arch) &&
	       (hardware == NULL || strcmp(hardware->firmware, "uefi") != 0);
}

static bool loads_own_program(const struct model *model, const Pxe__Once *once, uint16_t arch)
{
	struct boot_choice choice = {
		.settings = model_settings(model), .profile_name = once->profile};
	struct boot_source source;
	struct boot_loader loader;

	boot_source_of_model(model, &source);
	choice.profile = model_profile(model, once->profile);
	if (choice.profile == NULL)
		return false;
	choice.image = boot_is_set(once->image) ? once->image : choice.profile->image;
	return boot_loader_find(&source, &choice, arch, &loader, &choice.problem) && loader.own &&
	       !loader.chain && !boot_is_ipxe_file(loader.path);
}

/* A boot with a number was claimed by a script, which reports a refusal itself. */
bool machines_unproven_is(
	const struct model *model, const Pxe__Once *once, const struct event *event)
{
	if (!once_is_under_way(once) || once_ends(once) != PXE__ENDS__ENDS_ADDRESS ||
		once->boot[0] != '\0' || once->progress[0] != '\0')
		return false;
	const Pxe__Machine *machine = model_machine_seen(model, event->mac, event->mac_bytes);

	return may_have_secure_boot(machine) &&
	       loads_own_program(model, once, (uint16_t)machine->arch);
}

/* A plain ISO is fetched as the kernel. */
bool machines_unproven_is_sign(
	const struct model *model, const Pxe__Once *once, const struct event *event)
{
	if (event->kind != PXE__EVENT_KIND__EVENT_TFTP_START &&
		event->kind != PXE__EVENT_KIND__EVENT_HTTP_START &&
		event->kind != PXE__EVENT_KIND__EVENT_HTTP_DONE && !event_is_script(event))
		return false;
	return event->stage != PXE__BOOT_STAGE__STAGE_NONE &&
	       event->stage != PXE__BOOT_STAGE__STAGE_LOADER &&
	       (event->stage != PXE__BOOT_STAGE__STAGE_KERNEL ||
		       !boot_profile_boots_iso(model_profile(model, once->profile)));
}
