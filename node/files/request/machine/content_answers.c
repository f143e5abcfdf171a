/* A boot's templates stay available after it has ended, because its system may still need them:
 * cloud-init reads its data after the first DHCP request, and an installed system may fetch a script.
 * An installer that asks for no permit, however, erases a disk as soon as it has its answers, even if
 * it was started from another medium [P10].
 */
#include "node/files/request/machine/content_answers.h"

#include "node/boot/boot_erases.h"
#include "node/boot/vars/boot_accept.h"
#include "node/boot/vars/boot_installed.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/security.h"
#include "proto/diag/codes/variable.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/profile/erases.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_secret.h"

#include <errno.h>
#include <string.h>

/* Once.last_try is removed when the machine starts an installer as its usual profile or from a menu. */
static bool has_ended(const struct boot_choice *choice)
{
	return choice->is_once && once_is_installation(choice->once) &&
	       once_may_run(choice->once) && !once_is_open(choice->once);
}

/* Has the host been armed again while an installer of an earlier arming may wait for its permit? A
 * cancel may have promised that this installer erases nothing, and no try would count its erasure. An
 * arming with another profile does not allow the earlier installer either, whether or not that asks. */
static bool has_earlier_installer(const struct boot_choice *choice)
{
	const Pxe__OnceTry last = once_last_try(choice->once);

	return choice->is_once && once_phase(choice->once) == ONCE_PHASE(ARMED) &&
	       last.number > 0 && last.erases == ERASES(YES) &&
	       (last.asks_permit != PXE__TOGGLE__TOGGLE_NO ||
		       strcmp(last.profile, choice->once->profile) != 0) &&
	       !last.has_permit && last.end == TRY_END(NONE);
}

/* A boot that needs no report has ended before its installer asks, so only the time tells. A machine
 * that has booted since the deadline has got the profile in another way. */
static bool is_past_deadline(const struct content_boot *boot)
{
	const Pxe__Once *once = boot->choice.once;

	return boot->choice.is_once && once->erases != ERASES(NO) && once_may_run(once) &&
	       once->deadline_ms != 0 && boot->client.now_ms >= once->deadline_ms &&
	       (once_is_open(once) || boot->client.last_boot_ms < once->deadline_ms);
}

/* Until its try's deadline, a guess withholds answers only from a barred machine, because an installed
 * system may read them again. */
static bool is_barred(const struct content_boot *boot, const Pxe__Template *template)
{
	const struct boot_choice *choice = &boot->choice;

	if (choice->is_locked || choice->is_held || choice->bar[0] != '\0')
		return erases_is_answer_file(choice->profile, template) &&
		       boot_erases_is_barred(&boot->source, &boot->client, choice, choice->profile);
	return (is_past_deadline(boot) || ((has_ended(choice) || has_earlier_installer(choice)) &&
						  erases_for_certain(choice->profile))) &&
	       erases_partitions_disk(template);
}

/* A medium that stays in its drive starts the installer again after the boot has ended. */
static bool repeats_medium(const struct content_boot *boot, const Pxe__Template *template)
{
	const Pxe__Once *once = boot->choice.once;

	if (!boot->choice.is_once || once_is_open(once) ||
		!(once->tries == 0 ? once->served_ms != 0 : once_last_try(once).by_answers))
		return false;
	/* A boot that needs no report has ended with the first request for these answers. */
	return (once_is_installation(once) ||
		       boot->client.now_ms >= once->claimed_ms + ONCE_SAME_BOOT_MS) &&
	       erases_is_answer_file(boot->choice.profile, template);
}

static bool needs_permit(const struct content_boot *boot)
{
	struct model_levels room;

	return boot->choice.profile->disk_image[0] != '\0' ||
	       model_needs_permit(boot->state->model,
		       boot_levels(&boot->source, &boot->client, &room), boot->choice.profile);
}

static Pxe__Toggle forecast_permit(const struct content_boot *boot)
{
	struct model_levels room;

	return boot->choice.profile->disk_image[0] != '\0'
		       ? PXE__TOGGLE__TOGGLE_YES
		       : model_asks_permit(boot_levels(&boot->source, &boot->client, &room),
				 boot->choice.profile);
}

/* An installer that has its permit may finish, even after a stop. */
static bool is_permitted(const struct content_boot *boot)
{
	const Pxe__Once *once = boot->choice.once;

	return boot->choice.is_once && once_last_try(once).has_permit &&
	       once_may_be_writing(once, boot->client.now_ms) &&
	       forecast_permit(boot) == PXE__TOGGLE__TOGGLE_YES;
}

static bool withhold_erasure(
	const struct content_boot *boot, const Pxe__Template *template, struct content *content)
{
	const struct boot_choice *choice = &boot->choice;

	if (!(is_barred(boot, template) || repeats_medium(boot, template)) || needs_permit(boot) ||
		is_permitted(boot))
		return false;
	content_boot_refuse(boot,
		choice->bar[0] != '\0' ? CODE_NAME(barred)
		: choice->is_locked    ? CODE_NAME(locked)
				       : CODE_NAME(erasure_withheld),
		choice->bar[0] != '\0' ? choice->bar
		: choice->is_locked
			? "these answers erase a disk, and the host or one of its groups is locked"
		: choice->needs_arming
			? "these answers erase a disk, and the machine is not armed. To install it, run "
			  "pxectl boot once"
		: choice->is_held
			? "these answers erase a disk, and the cluster has the setting hold-installers"
		: has_earlier_installer(choice)
			? "these answers erase a disk, and the host was armed again after this "
			  "installer started. Restart the machine"
			: "these answers erase a disk, and the installation has ended. To repeat "
			  "it, run pxectl boot once",
		content);
	return true;
}

/* An installer that has its permit is not interrupted because a variable changes. */
static bool has_begun_erasing(const struct boot_choice *choice)
{
	return choice->is_once && once_last_try(choice->once).has_permit &&
	       once_phase(choice->once) != ONCE_PHASE(ARMED);
}

/* Fails the one-time boot if it finds such a value. `only` is as for boot_accept_check(). */
static bool finds_unusable_value(const struct content_boot *boot, const Pxe__Template *only,
	struct content *content, struct diag *ret_error)
{
	const struct boot_choice *choice = &boot->choice;
	struct boot_vars vars;

	if (choice->profile == NULL || has_begun_erasing(choice))
		return false;
	boot_vars_init(&vars, &boot->source, &boot->client, choice, NULL, 0);
	if (boot_accept_check(&vars, only, ret_error))
		return false;
	if (choice->is_once && once_is_under_way(choice->once)) {
		content->ticket = content_ticket_of(choice->once);
		content_boot_fail(boot, ret_error, content);
	}
	return true;
}

static bool withhold_value(
	const struct content_boot *boot, const Pxe__Template *template, struct content *content)
{
	struct diag error;

	if (!finds_unusable_value(boot, template, content, &error))
		return false;
	content_set_unsound(content, error.code, mem_printf("%s\n", error.text),
		PXE__BOOT_STAGE__STAGE_TEMPLATE);
	return true;
}

bool content_answers_bar_permit(
	const struct content_boot *boot, struct content *content, struct diag *ret_reason)
{
	return finds_unusable_value(boot, NULL, content, ret_reason);
}

/* This only spares the client a wait that would be in vain. */
static bool is_long_isolated(const struct content_boot *boot)
{
	const uint64_t until_ms = atomic_load(&boot->owner->current_until_ms);

	return until_ms != 0 && boot->client.now_ms >= until_ms;
}

static bool is_card_of_machine(const struct content_boot *boot, const uint8_t *mac, size_t bytes)
{
	const Pxe__Host *host = boot->choice.host;

	return (bytes == boot->client.mac_bytes && memcmp(mac, boot->client.mac, bytes) == 0) ||
	       (host != NULL && model_host_of_mac(boot->state->model, mac, bytes) == host);
}

/* The path names a machine, but anyone can request it. */
static bool is_from_machine(const struct content_boot *boot)
{
	const ipaddr ip = boot->request->client_ip;
	uint8_t mac[16];
	const size_t bytes = content_boot_mac_of_ip(boot, ip, mac);

	return bytes != 0 ? is_card_of_machine(boot, mac, bytes)
			  : model_ip_is_of_host(
				    boot->state->model, boot->choice.host, ip, boot->client.now_ms);
}

/* Behind a router and beside another DHCP server, the cluster may know no other address of the machine. */
static bool is_from_claiming_address(const struct content_boot *boot)
{
	const Pxe__Machine *machine = boot->client.machine;
	const Pxe__Once *once = boot->choice.once;
	const ipaddr ip = boot->request->client_ip;
	uint8_t mac[16];

	if (content_boot_mac_of_ip(boot, ip, mac) != 0)
		return false;
	if (boot->choice.is_once)
		return ip == msg_ip_get(once_last_try(once).ip) &&
		       once_last_try(once).armed_ms == once->armed_ms;
	return machine != NULL && machine->usual_claim != NULL &&
	       ip == msg_ip_get(machine->usual_claim->ip);
}

static bool find_neighbour(const struct content_boot *boot, uint8_t ret_mac[6])
{
	const struct request_context_config *config = &boot->owner->config;

	return config->neighbour != NULL && config->neighbour(boot->request->client_ip, ret_mac);
}

bool content_answers_is_from_machine(const struct content_boot *boot)
{
	uint8_t mac[6];

	return is_from_machine(boot) ||
	       (find_neighbour(boot, mac) && is_card_of_machine(boot, mac, sizeof mac));
}

/* A refusal fails the installation, so every sign of the machine counts: its installer may have a static
 * address, or one from another DHCP server. */
static bool may_read_answers(const struct content_boot *boot)
{
	return boot->is_other_port || (boot->client.mac_bytes == 0 && boot->choice.host == NULL) ||
	       is_from_claiming_address(boot) || content_answers_is_from_machine(boot);
}

static bool has_answers(const struct boot_choice *choice)
{
	return choice->erases ||
	       (choice->profile != NULL && erases_of(choice->profile, NULL).erases == ERASES(YES));
}

/* A guess must not fail a boot, so for a usual profile, whose claim is not recorded, it counts only
 * against a client whose card is known. */
static bool may_refuse(const struct content_boot *boot)
{
	uint8_t mac[16];

	return boot->choice.erases || boot->choice.is_once || boot->choice.needs_arming ||
	       content_boot_mac_of_ip(boot, boot->request->client_ip, mac) != 0 ||
	       find_neighbour(boot, mac);
}

/* An installer's answers usually contain a password hash or a token. An operator on the node itself may
 * read them. */
static bool withhold_from_others(const struct content_boot *boot, struct content *content)
{
	if (boot->request->client_ip == boot->request->local_ip || !has_answers(&boot->choice) ||
		(!boot->choice.needs_arming && may_read_answers(boot)) || !may_refuse(boot))
		return false;
	/* This node may not have applied the machine's arming, claim or lease yet. */
	if (!boot->request->claim_tried && atomic_load(&boot->owner->is_replica) &&
		!is_long_isolated(boot))
		content_answers_confirm(boot, content);
	else
		content_boot_refuse(boot, CODE_NAME(answers_private),
			boot->choice.needs_arming
				? "only a machine that is being installed may read these answers. To arm this one, run pxectl boot once"
				: "only the machine being installed may read these answers. If this is it, use pxectl host set --mac or --ip",
			content);
	return true;
}

static bool withhold_script(
	const struct content_boot *boot, const Pxe__Template *template, struct content *content)
{
	struct boot_vars vars;

	if (strstr(template->text, "installed.") == NULL || is_from_machine(boot))
		return false;
	boot_vars_init(&vars, &boot->source, &boot->client, &boot->choice, NULL, 0);
	if (!boot_installed_shows_script(&vars, template))
		return false;
	content_boot_refuse(boot, CODE_NAME(first_boot_needs_address),
		"only the host's own address may read answers with the script first_boot. If this is "
		"the host, declare its address with pxectl host set --ip",
		content);
	return true;
}

bool content_answers_withhold_private(
	const struct content_boot *boot, const Pxe__Template *template, struct content *content)
{
	/* A boot with secrets has already checked the address, by its own rules. */
	return !boot_choice_has_secrets(&boot->choice) &&
	       (withhold_script(boot, template, content) || withhold_from_others(boot, content));
}

bool content_answers_withhold(
	const struct content_boot *boot, const Pxe__Template *template, struct content *content)
{
	return withhold_erasure(boot, template, content) ||
	       content_answers_withhold_private(boot, template, content) ||
	       withhold_value(boot, template, content);
}

/* ---- answers that must be current */

/* The other nodes may have another `disk`, and would grant the permit for the former one. They may also
 * have a newer profile that requests a permit, and would then wrongly call a cancel "in time". A node that
 * has the claim of a try also has the configuration with which that try began. */
static bool must_be_current(const struct content_boot *boot, const Pxe__Template *template)
{
	const struct boot_choice *choice = &boot->choice;

	return erasing_selects_disk(template) && erases_for_certain(choice->profile) &&
	       !(choice->is_once && once_is_under_way(choice->once) &&
		       (needs_permit(boot) || is_permitted(boot)));
}

void content_answers_confirm(const struct content_boot *boot, struct content *content)
{
	const Pxe__Command read_barrier = PXE__COMMAND__INIT;

	content_boot_propose(&read_barrier, content);
	content->claim.ip = boot->request->client_ip;
	memcpy(content->claim.mac, boot->client.mac, sizeof content->claim.mac);
	content->claim.mac_bytes = boot->client.mac_bytes;
}

bool content_answers_wait(const struct content_boot *boot, const Pxe__Template *template,
	struct content *content, int *ret_err)
{
	const struct content_request *request = boot->request;

	*ret_err = 0;
	if (!atomic_load(&boot->owner->is_replica) ||
		(request->outcome != NULL && request->outcome->verdict == CONTENT_GRANTED) ||
		!must_be_current(boot, template))
		return false;
	/* A TFTP client that gets no answer repeats its request, but PXELINUX gives up after an error. */
	if ((request->claim_tried && !request->by_tftp) || is_long_isolated(boot))
		*ret_err = -EIO;
	else
		content_answers_confirm(boot, content);
	return true;
}

/* ---- answers that must be recorded */

static bool shows_installer(const struct content_boot *boot, const Pxe__Template *template)
{
	const struct boot_choice *choice = &boot->choice;

	/* A boot loader's configuration may have the weaker signs too. */
	if (!(once_is_under_way(choice->once) ? erases_partitions_disk(template)
					      : erases_is_answer_file(choice->profile, template)))
		return false;
	return is_from_machine(boot) && forecast_permit(boot) == PXE__TOGGLE__TOGGLE_NO;
}

bool content_answers_claim(const struct content_boot *boot, const Pxe__Template *template,
	struct content *content, int *ret_err)
{
	const Pxe__Once *once = boot->choice.once;
	const uint64_t now_ms = boot->client.now_ms;

	if (!boot->choice.is_once || once->erases != ERASES(YES) ||
		!atomic_load(&boot->owner->is_replica))
		return false;
	const bool by_installer =
		(once_answers_begin_try(once, now_ms) || once_answers_end_loading(once)) &&
		shows_installer(boot, template);

	if (!by_installer && (!once_answers_are_unrecorded(once, now_ms) || needs_permit(boot)))
		return false;
	*ret_err = is_long_isolated(boot) ? -EIO : content_boot_require_claim(boot, content);
	content->claim.for_answers = true;
	content->claim.by_installer = by_installer;
	return true;
}
