#include "node/tracking/timeline/timeline_finding.h"

#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/rule/profile/nbp.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wording/event_text.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#define EXCHANGE(name) TIMELINE_EXCHANGE_##name

#define LOOP_LOADS      4    /* a working boot may load a file once in each address family */
#define SAME_REQUEST_MS 1000 /* between the error of a script and that script's delivery */
#define OVERLAP_MS      100 /* by which the end of one transfer may be stamped after the next began */

static void advance(struct timeline_finding *finding, const Pxe__Event *event)
{
	if (event->at_ms > finding->since_ms)
		finding->since_ms = event->at_ms;
}

static void find(struct timeline_finding *finding, Pxe__BootCause cause, const char *detail)
{
	finding->cause = cause;
	finding->label_bytes = 0;
	event_text_clean(detail, finding->detail, sizeof finding->detail);
}

/* The cause of a machine that is not expected to request anything now. */
static bool is_idle(Pxe__BootCause cause)
{
	return cause == BOOT_CAUSE(MENU) || cause == BOOT_CAUSE(WAITING) ||
	       cause == BOOT_CAUSE(HANDED_OVER) || cause == BOOT_CAUSE(LOCAL_DISK);
}

/* ---- DHCP */

struct answer {
	enum timeline_exchange exchange; /* NONE: the event says nothing */
	Pxe__BootCause cause;
};

static struct answer answer_without_file(const Pxe__Event *event, unsigned traits)
{
	const Pxe__BootCause cause = event->cause != BOOT_CAUSE(NONE)
					     ? event->cause
					     : timeline_event_cause_of_traits(traits);

	return (struct answer){
		cause == BOOT_CAUSE(NONE) ? EXCHANGE(NONE) : EXCHANGE(NO_FILE), cause};
}

static struct answer answer_of(
	const struct timeline_finding *finding, const Pxe__Event *event, unsigned traits)
{
	const bool is_ack = event->kind == EVENT_KIND(DHCP_ACK);
	struct answer answer = {is_ack ? EXCHANGE(ACKNOWLEDGED) : EXCHANGE(OFFERED),
		finding->by_ipxe ? BOOT_CAUSE(SCRIPT_NOT_REQUESTED)
				 : BOOT_CAUSE(LOADER_NOT_REQUESTED)};

	if (event->kind == EVENT_KIND(DHCP_DISCOVER))
		return (struct answer){EXCHANGE(REQUESTED), BOOT_CAUSE(NO_OFFER)};
	/* The machine has accepted the offer, and may get another one. */
	if (event->kind == EVENT_KIND(DHCP_NAK) && finding->exchange == EXCHANGE(OFFERED))
		return (struct answer){EXCHANGE(OFFERED), BOOT_CAUSE(DHCP_REFUSED)};
	if (timeline_event_is_refusal(event->kind))
		return (struct answer){EXCHANGE(REFUSED),
			event->cause != BOOT_CAUSE(NONE) ? event->cause : BOOT_CAUSE(DHCP_REFUSED)};
	if (!timeline_event_is_reply(event->kind))
		return (struct answer){EXCHANGE(NONE), BOOT_CAUSE(NONE)};
	if (event->facts->file[0] == '\0')
		return answer_without_file(event, traits);
	if (event->kind == EVENT_KIND(DHCP_OFFER))
		answer.cause = BOOT_CAUSE(OFFER_IGNORED);
	else if ((traits & TIMELINE_HANDS_OVER) != 0)
		answer.cause = BOOT_CAUSE(HANDED_OVER);
	else if (strncmp(event->facts->file, "https://", strlen("https://")) == 0)
		answer.cause = BOOT_CAUSE(HTTPS_NOT_REQUESTED);
	else if (!is_ack)
		answer.cause = BOOT_CAUSE(PROXY_IGNORED);
	return answer;
}

bool timeline_finding_is_superseded(
	const struct timeline_finding *finding, const Pxe__Event *event, unsigned traits)
{
	const struct answer answer = answer_of(finding, event, traits);

	return answer.exchange >= EXCHANGE(OFFERED) ||
	       (answer.exchange >= finding->exchange && answer.cause != finding->cause);
}

/* After a file was requested, only a loaded iPXE begins an exchange that belongs to the same attempt.
 * Another node may report the exchange that led to a script after that script. */
static bool reopens_exchange(const struct timeline_finding *finding, const Pxe__Event *event)
{
	const bool has_script =
		finding->rank == TIMELINE_RANK_SCRIPT || finding->cause == BOOT_CAUSE(QUEUED);
	/* While DHCP is off, the event may be a REQUEST, which a transfer follows at once. */
	const bool may_be_late = has_script || event->kind == EVENT_KIND(DHCP_IGNORED);

	return timeline_event_opens_exchange(event) && event->facts->by_ipxe &&
	       finding->cause != BOOT_CAUSE(LOADER_LOOP) && finding->rank <= TIMELINE_RANK_SCRIPT &&
	       (!may_be_late ||
		       timeline_event_began_ms(event) > finding->since_ms + TIMELINE_SKEW_MS);
}

static bool take_dhcp(struct timeline_finding *finding, const Pxe__Event *event, unsigned traits)
{
	if (reopens_exchange(finding, event)) {
		finding->by_ipxe = true;
		if (finding->exchange == EXCHANGE(OVER))
			finding->exchange = EXCHANGE(NONE);
	}
	finding->by_proxy = finding->by_proxy || event->kind == EVENT_KIND(DHCP_PROXY);

	const struct answer answer = answer_of(finding, event, traits);
	const bool is_repeated = answer.cause == finding->cause;
	if (answer.exchange == EXCHANGE(NONE) || answer.exchange < finding->exchange ||
		(answer.exchange == finding->exchange && is_repeated))
		return false;
	finding->exchange = answer.exchange;
	/* The proxy's event has no reason, but the refusal before it has. */
	if (!is_repeated)
		find(finding, answer.cause, timeline_event_detail(event));
	return true;
}

/* ---- files */

static const char *path_of(const Pxe__Event *event)
{
	return event->text + (event->facts->file[0] == '/' && event->text[0] != '\0');
}

static bool file_name_has(const Pxe__Event *event, const char *word)
{
	return strcasestr(basename(event->facts->file), word) != NULL;
}

static bool is_config(const Pxe__Event *event)
{
	return strcasestr(event->facts->file, "pxelinux.cfg/") != NULL ||
	       (file_name_has(event, "grub.cfg") && !file_name_has(event, ".sig"));
}

/* If the event is the delivery of the firmware's boot file, and that is for other firmware, returns which. */
static const char *other_firmware(const struct timeline_finding *finding, const Pxe__Event *event)
{
	const bool is_first =
		finding->done_ms == 0 || finding->cause == BOOT_CAUSE(LOADER_MISMATCH);

	return finding->is_pxe && !finding->by_ipxe && finding->rank == TIMELINE_RANK_LOADER &&
			       event->kind == EVENT_KIND(TFTP_DONE) &&
			       (event->stage == EVENT_STAGE(LOADER) ? is_first
								    : finding->done_ms == 0)
		       ? nbp_other_firmware(event->facts->file, finding->arch)
		       : NULL;
}

static Pxe__BootCause cause_after_loader(struct timeline_finding *finding, const Pxe__Event *event)
{
	const uint32_t hash =
		hash_fnv32(HASH_FNV32_START, event->facts->file, strlen(event->facts->file));
	const bool is_loader = event->stage == EVENT_STAGE(LOADER) ||
			       (finding->done_ms == 0 && file_name_has(event, ".efi"));

	finding->has_shim = finding->has_shim || file_name_has(event, "shim");
	finding->loads = hash == finding->loaded_hash ? finding->loads + 1 : 1;
	finding->loaded_hash = hash;
	/* A Raspberry Pi repeats its requests too, and goes on (FIELD 58). */
	if (finding->loads >= LOOP_LOADS && strstr(event->facts->file, "ipxe/") != NULL)
		return BOOT_CAUSE(LOADER_LOOP);
	if (finding->by_proxy && file_name_has(event, "grub"))
		return BOOT_CAUSE(GRUB_PROXY);
	if (finding->has_shim && file_name_has(event, ".efi"))
		return BOOT_CAUSE(SHIM_STOPPED);
	return dhcp4_arch_is_uefi(finding->arch) && is_loader ? BOOT_CAUSE(SECURE_BOOT)
							      : BOOT_CAUSE(LOADER_STOPPED);
}

static Pxe__BootCause cause_after_script(const Pxe__Event *event, unsigned traits)
{
	if ((traits & TIMELINE_LOCAL) != 0)
		return BOOT_CAUSE(LOCAL_DISK);
	if ((traits & TIMELINE_MENU) != 0)
		return BOOT_CAUSE(MENU);
	if ((traits & TIMELINE_WAITS) != 0)
		return BOOT_CAUSE(WAITING);
	return event->profile[0] == '\0' ? BOOT_CAUSE(NO_PROFILE)
					 : BOOT_CAUSE(KERNEL_NOT_REQUESTED);
}

static Pxe__BootCause cause_after_kernel(const struct timeline_finding *finding, unsigned traits)
{
	if (finding->rank == TIMELINE_RANK_KERNEL && (traits & TIMELINE_NEEDS_INITRD) != 0)
		return BOOT_CAUSE(INITRD_NOT_REQUESTED);
	/* What a person has chosen may wait for that person, as an interactive installer does. */
	if ((finding->has_menu || (traits & TIMELINE_MENU) != 0) &&
		(traits & TIMELINE_INSTALLS) == 0)
		return BOOT_CAUSE(HANDED_OVER);
	return BOOT_CAUSE(SYSTEM_SILENT);
}

/* Returns BOOT_CAUSE(NONE) if the file changes nothing. */
static Pxe__BootCause cause_after_file(
	struct timeline_finding *finding, const Pxe__Event *event, unsigned traits)
{
	const enum timeline_rank rank = timeline_event_rank(event);
	const uint64_t began_ms = timeline_event_began_ms(event);

	/* GRUB also loads lists and modules without a configuration. */
	if (finding->cause == BOOT_CAUSE(CONFIG_MISSING) &&
		(file_name_has(event, ".lst") || file_name_has(event, ".mod")))
		return BOOT_CAUSE(NONE);
	if ((traits & TIMELINE_HANDS_OVER) != 0)
		return BOOT_CAUSE(HANDED_OVER);
	if (rank >= TIMELINE_RANK_KERNEL)
		return cause_after_kernel(finding, traits);
	if (finding->cause == BOOT_CAUSE(SCRIPT_ERROR) &&
		began_ms <= finding->since_ms + SAME_REQUEST_MS)
		return BOOT_CAUSE(NONE);
	if (rank == TIMELINE_RANK_SCRIPT)
		return finding->rank == rank ? cause_after_script(event, traits) : BOOT_CAUSE(NONE);
	if (finding->cause == BOOT_CAUSE(QUEUED)) /* the script that told it to wait */
		return BOOT_CAUSE(NONE);
	/* Nothing has shown that a boot loader is running. */
	if (finding->cause == BOOT_CAUSE(NONE) && timeline_event_is_download(event))
		return BOOT_CAUSE(NONE);
	/* A transfer whose last acknowledgement is lost ends long after the loader has started. */
	if (finding->rank == TIMELINE_RANK_LOADER)
		return finding->exchange == EXCHANGE(OVER) ? cause_after_loader(finding, event)
							   : BOOT_CAUSE(NONE);
	if (is_idle(finding->cause) || event->stage == EVENT_STAGE(LOADER))
		return BOOT_CAUSE(NONE);
	/* A custom script is a template, and the files that it loads have no stage. */
	return event->stage == EVENT_STAGE(TEMPLATE) && finding->rank == TIMELINE_RANK_SCRIPT
		       ? BOOT_CAUSE(KERNEL_NOT_REQUESTED)
		       : BOOT_CAUSE(SYSTEM_SILENT);
}

static bool take_file(struct timeline_finding *finding, const Pxe__Event *event, unsigned traits)
{
	const enum timeline_rank rank = timeline_event_rank(event);
	const bool was_looping = finding->cause == BOOT_CAUSE(LOADER_LOOP);

	if (rank > finding->rank || !finding->by_ipxe ||
		timeline_event_began_ms(event) + OVERLAP_MS >= finding->since_ms)
		finding->exchange = EXCHANGE(OVER);
	if (rank > finding->rank)
		finding->rank = rank;
	if (rank == TIMELINE_RANK_SCRIPT && strcmp(event->profile, "menu") == 0)
		finding->has_menu = true;
	if (timeline_event_is_start(event->kind)) {
		finding->transfers++;
		return !was_looping;
	}
	if (event->kind != EVENT_KIND(SCRIPT) && finding->transfers > 0)
		finding->transfers--;

	const Pxe__BootCause cause = cause_after_file(finding, event, traits);
	const char *other = cause != BOOT_CAUSE(NONE) ? other_firmware(finding, event) : NULL;
	char detail[TIMELINE_DETAIL_BYTES];

	if (other != NULL) {
		snprintf(detail, sizeof detail, "%.160s is for %s, but the machine has %s",
			path_of(event), other,
			finding->arch == DHCP4_ARCH_BIOS ? "a BIOS" : "UEFI");
		find(finding, BOOT_CAUSE(LOADER_MISMATCH), detail);
	} else if (cause != BOOT_CAUSE(NONE)) {
		find(finding, cause, cause == BOOT_CAUSE(LOCAL_DISK) ? "" : path_of(event));
	} else if (finding->cause == BOOT_CAUSE(HANDED_OVER)) {
		find(finding, finding->cause, path_of(event));
	}
	finding->has_config = finding->has_config || is_config(event);
	if (event->at_ms > finding->done_ms)
		finding->done_ms = event->at_ms;
	return !was_looping || finding->cause != BOOT_CAUSE(LOADER_LOOP);
}

/* The event may arrive after those of the node that has admitted the machine. */
static bool take_queued(struct timeline_finding *finding, const Pxe__Event *event)
{
	if (finding->rank >= TIMELINE_RANK_KERNEL ||
		(finding->rank == TIMELINE_RANK_SCRIPT && event->at_ms <= finding->since_ms))
		return false;
	find(finding, BOOT_CAUSE(QUEUED), "");
	finding->exchange = EXCHANGE(OVER);
	return true;
}

/* ---- errors */

/* Boot loaders look for these, and continue without them. */
static bool is_optional(const char *path)
{
	static const char *const patterns[] = {"*autoexec.ipxe", "*revocations*.efi",
		"*shim_certificate*.efi", "*pxelinux.cfg/*", "*grub.cfg-*", "*.lst", "*.sig"};

	for (size_t i = 0; i < ARRAY_COUNT(patterns); i++)
		if (fnmatch(patterns[i], path, FNM_CASEFOLD) == 0)
			return true;
	return false;
}

/* The cluster cannot know which file of a boot tree is the last one that its loader needs. */
static bool reads_tree(const struct timeline_finding *finding)
{
	return finding->is_pxe && finding->cause == BOOT_CAUSE(HANDED_OVER) &&
	       finding->rank == TIMELINE_RANK_LOADER;
}

static bool take_missing(struct timeline_finding *finding, const Pxe__Event *event)
{
	char detail[TIMELINE_DETAIL_BYTES];

	if (finding->cause == BOOT_CAUSE(SCRIPT_ERROR) || event->at_ms < finding->since_ms)
		return false;
	if (finding->cause == BOOT_CAUSE(HANDED_OVER) && finding->exchange == EXCHANGE(OVER)) {
		snprintf(detail, sizeof detail, "%.200s, which does not exist", path_of(event));
		find(finding, finding->cause, detail);
	}
	if (finding->rank >= TIMELINE_RANK_KERNEL ||
		(is_idle(finding->cause) && !reads_tree(finding)))
		return false;
	if (is_config(event) && !finding->has_config && !finding->is_rpi &&
		finding->rank == TIMELINE_RANK_LOADER) {
		find(finding, BOOT_CAUSE(CONFIG_MISSING), path_of(event));
	} else if (!is_optional(event->facts->file) && !finding->is_rpi) {
		find(finding, BOOT_CAUSE(FILE_MISSING), path_of(event));
	} else if (finding->cause == BOOT_CAUSE(SECURE_BOOT)) {
		finding->cause = BOOT_CAUSE(LOADER_STOPPED); /* the request proves that it runs */
		return true;
	} else if (finding->cause == BOOT_CAUSE(LOADER_MISMATCH)) {
		find(finding, BOOT_CAUSE(LOADER_STOPPED), "its boot loader");
		return true;
	} else {
		return false;
	}
	finding->exchange = EXCHANGE(OVER);
	return true;
}

/* Has the machine gone on without this transfer? It may have repeated it with another node. */
static bool is_abandoned(const struct timeline_finding *finding, const Pxe__Event *failure)
{
	if (finding->transfers > 0 ||
		finding->done_ms > timeline_event_began_ms(failure) + OVERLAP_MS)
		return true;
	if (reads_tree(finding))
		return false;
	/* The script that tells a machine to wait is requested again. If it is not, the wait stalls. */
	if (finding->cause == BOOT_CAUSE(QUEUED) && failure->stage == EVENT_STAGE(FILE))
		return true;
	return (finding->exchange != EXCHANGE(OVER) && finding->rank > TIMELINE_RANK_ADDRESS) ||
	       finding->cause == BOOT_CAUSE(HANDED_OVER) ||
	       (failure->stage == EVENT_STAGE(FILE) &&
		       (finding->rank >= TIMELINE_RANK_KERNEL || is_idle(finding->cause)));
}

static bool take_failure(struct timeline_finding *finding, const Pxe__Event *event)
{
	if (event->kind == EVENT_KIND(TEMPLATE_FAILED)) {
		find(finding, BOOT_CAUSE(SCRIPT_ERROR), event->text);
	} else if (event->cause == BOOT_CAUSE(SCRIPT_ERROR) ||
		   event->cause == BOOT_CAUSE(REQUEST_REFUSED)) {
		find(finding, event->cause, timeline_event_detail(event));
	} else {
		finding->transfers -= finding->transfers > 0;
		if (is_abandoned(finding, event))
			return false;
		find(finding, BOOT_CAUSE(TRANSFER_FAILED), path_of(event));
	}
	finding->exchange = EXCHANGE(OVER);
	return true;
}

bool timeline_finding_take(
	struct timeline_finding *finding, const Pxe__Event *event, unsigned traits)
{
	bool is_progress = false;

	if (event->arch != 0) {
		finding->is_pxe = true;
		finding->arch = (uint16_t)(event->arch - 1);
		finding->is_rpi = event->arch == 1u + DHCP4_ARCH_RPI;
	}
	if (timeline_event_is_dhcp(event->kind))
		is_progress = take_dhcp(finding, event, traits);
	else if (timeline_event_is_start(event->kind) || timeline_event_is_done(event->kind))
		is_progress = take_file(finding, event, traits);
	else if (timeline_event_is_failure(event->kind))
		is_progress = take_failure(finding, event);
	else if (event->kind == EVENT_KIND(FILE_MISSING))
		is_progress = take_missing(finding, event);
	else if (event->kind == EVENT_KIND(QUEUED))
		is_progress = take_queued(finding, event);
	else
		is_progress = event->kind == EVENT_KIND(PROGRESS);
	if (is_progress || finding->since_ms == 0)
		advance(finding, event);
	return is_progress;
}
