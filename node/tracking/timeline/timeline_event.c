#include "node/tracking/timeline/timeline_event.h"

#include "node/boot/boot_tree.h"
#include "node/tracking/timeline/timeline_cause.h"
#include "proto/base/array.h"
#include "proto/rule/profile/nbp.h"
#include "proto/rule/profile/profile_job.h"

#include <fnmatch.h>
#include <string.h>

bool timeline_event_is_reply(Pxe__EventKind kind)
{
	return kind == EVENT_KIND(DHCP_OFFER) || kind == EVENT_KIND(DHCP_ACK) ||
	       kind == EVENT_KIND(DHCP_PROXY);
}

bool timeline_event_is_refusal(Pxe__EventKind kind)
{
	return kind == EVENT_KIND(DHCP_REFUSED) || kind == EVENT_KIND(DHCP_IGNORED);
}

bool timeline_event_opens_exchange(const Pxe__Event *event)
{
	return event->kind == EVENT_KIND(DHCP_DISCOVER) ||
	       (event->kind == EVENT_KIND(DHCP_IGNORED) && event->cause == BOOT_CAUSE(DHCP_OFF));
}

bool timeline_event_is_dhcp(Pxe__EventKind kind)
{
	return (kind >= EVENT_KIND(DHCP_DISCOVER) && kind <= EVENT_KIND(DHCP_REFUSED)) ||
	       kind == EVENT_KIND(DHCP_PROXY) || kind == EVENT_KIND(DHCP_OBSERVED) ||
	       kind == EVENT_KIND(DHCP_IGNORED);
}

bool timeline_event_is_start(Pxe__EventKind kind)
{
	return kind == EVENT_KIND(TFTP_START) || kind == EVENT_KIND(HTTP_START);
}

bool timeline_event_is_done(Pxe__EventKind kind)
{
	return kind == EVENT_KIND(TFTP_DONE) || kind == EVENT_KIND(HTTP_DONE) ||
	       kind == EVENT_KIND(SCRIPT);
}

bool timeline_event_is_failure(Pxe__EventKind kind)
{
	return kind == EVENT_KIND(TFTP_FAILED) || kind == EVENT_KIND(HTTP_FAILED) ||
	       kind == EVENT_KIND(TEMPLATE_FAILED);
}

/* Another DHCP server may name a boot file that no profile has, and that therefore has no stage. */
static bool names_boot_program(const char *path)
{
	static const char *const patterns[] = {"*.efi", "*.*pxe"};

	for (size_t i = 0; i < ARRAY_COUNT(patterns); i++)
		if (fnmatch(patterns[i], path, FNM_CASEFOLD) == 0)
			return true;
	return false;
}

bool timeline_event_is_download(const Pxe__Event *event)
{
	return (event->kind == EVENT_KIND(HTTP_START) || event->kind == EVENT_KIND(HTTP_DONE)) &&
	       timeline_event_rank(event) == TIMELINE_RANK_LOADER &&
	       event->stage != EVENT_STAGE(LOADER) && !names_boot_program(event->facts->file);
}

/* An event names no profile if its node did not know the machine, so the file's name counts too. */
bool timeline_event_is_about_root(const Pxe__Event *event, unsigned traits)
{
	const char *file = event->facts->file;

	if (event->kind == EVENT_KIND(NFS_READ))
		return true;
	return (timeline_event_is_start(event->kind) || event->kind == EVENT_KIND(PROGRESS) ||
		       timeline_event_is_done(event->kind) ||
		       timeline_event_is_failure(event->kind)) &&
	       (event->stage == EVENT_STAGE(FILE) || event->stage == EVENT_STAGE(NONE)) &&
	       ((traits & TIMELINE_IS_ROOT) != 0 || served_root_is_packed(file, strlen(file)));
}

bool timeline_event_is_system(Pxe__EventKind kind)
{
	return kind == EVENT_KIND(SYSTEM_UP) || kind == EVENT_KIND(PHONE_HOME) ||
	       kind == EVENT_KIND(SYSTEM_REPORT);
}

uint64_t timeline_event_began_ms(const Pxe__Event *event)
{
	return event->at_ms > event->took_ms ? event->at_ms - event->took_ms : 0;
}

enum timeline_rank timeline_event_rank(const Pxe__Event *event)
{
	if (event->kind == EVENT_KIND(PHONE_HOME) || event->kind == EVENT_KIND(SYSTEM_REPORT))
		return TIMELINE_RANK_REPORT;
	if (event->kind == EVENT_KIND(SYSTEM_UP))
		return TIMELINE_RANK_SYSTEM;
	if (!timeline_event_is_start(event->kind) && !timeline_event_is_done(event->kind))
		return TIMELINE_RANK_ADDRESS;
	if (event->kind == EVENT_KIND(SCRIPT) || event->stage == EVENT_STAGE(SCRIPT))
		return TIMELINE_RANK_SCRIPT;
	if (event->stage == EVENT_STAGE(KERNEL))
		return TIMELINE_RANK_KERNEL;
	return event->stage == EVENT_STAGE(INITRD) ? TIMELINE_RANK_INITRD : TIMELINE_RANK_LOADER;
}

const char *timeline_event_detail(const Pxe__Event *event)
{
	return event->cause != BOOT_CAUSE(NONE) || event->failed ? event->facts->detail
								 : event->text;
}

/* ---- traits */

Pxe__BootCause timeline_event_cause_of_traits(unsigned traits)
{
	if ((traits & TIMELINE_LOCAL) != 0)
		return BOOT_CAUSE(LOCAL_DISK);
	if ((traits & TIMELINE_MENU) != 0)
		return BOOT_CAUSE(MENU);
	return (traits & TIMELINE_HANDS_OVER) != 0 ? BOOT_CAUSE(HANDED_OVER) : BOOT_CAUSE(NONE);
}

Pxe__BootCause timeline_event_cause(const Pxe__Event *event, unsigned traits)
{
	if (event->cause != BOOT_CAUSE(NONE) || !timeline_event_is_reply(event->kind) ||
		event->facts->file[0] != '\0' || event->text[0] == '\0')
		return event->cause;

	const Pxe__BootCause intended = timeline_event_cause_of_traits(traits);
	if (intended != BOOT_CAUSE(NONE))
		return intended;
	return event->profile[0] == '\0' ? BOOT_CAUSE(NO_PROFILE) : BOOT_CAUSE(NO_BOOT_FILE);
}

static bool names_other_server(const Pxe__Profile *profile, const Pxe__Event *reply)
{
	size_t bytes = strlen(reply->facts->file); /* a long name is cut off */

	for (size_t i = 0; bytes > 0 && i < profile->n_loaders; i++)
		if (nbp_is_remote(profile, profile->loaders[i]->path) &&
			strncmp(profile->loaders[i]->path, reply->facts->file, bytes) == 0)
			return true;
	return profile->n_loaders == 0 && nbp_names_server(profile) &&
	       !boot_profile_has_script(profile);
}

static bool has_own_script(const Pxe__Profile *profile)
{
	return boot_is_set(profile->script) || boot_is_set(profile->grub_script) ||
	       boot_is_set(profile->pxelinux_script);
}

/* These are further stages of a boot loader, which has yet to read its configuration. */
static bool is_loader_stage(const char *path)
{
	return strcasestr(basename(path), ".efi") != NULL ||
	       strcasestr(basename(path), "ldlinux.") != NULL;
}

static bool hands_over(const Pxe__Profile *profile, const Pxe__Event *event)
{
	if (timeline_event_is_reply(event->kind))
		return names_other_server(profile, event);
	if (!timeline_event_is_done(event->kind))
		return false;
	/* A memory test or a plain ISO need not use the network. */
	if (event->stage == EVENT_STAGE(KERNEL))
		return profile->n_initrd == 0 && profile->n_seed == 0 && !profile->uki &&
		       profile->chain != PXE__CHAIN__CHAIN_WIMBOOT;
	if (event->stage == EVENT_STAGE(SCRIPT))
		return has_own_script(profile) && !boot_is_set(profile->image);
	/* A tree's own configuration may wait at a menu, or start the local disk. */
	if (boot_tree_is_profile(profile) && event->stage == EVENT_STAGE(FILE) &&
		!is_loader_stage(event->facts->file))
		return true;
	/* A file for any client is, for example, the configuration of a switch. */
	return event->kind == EVENT_KIND(TFTP_DONE) && nbp_find(profile, NBP_ANY) != NULL &&
	       !boot_profile_has_script(profile);
}

static unsigned traits_of_root(const struct served_root *root, const Pxe__Event *event)
{
	const char *file = event->facts->file;

	return TIMELINE_NEEDS_ROOT | (root->reports ? TIMELINE_REPORTS : 0) |
	       (root->way != SERVED_ROOT_MOUNTED ? TIMELINE_COPIES_ROOT : 0) |
	       (served_root_is_file(root, file, strlen(file)) ? TIMELINE_IS_ROOT : 0);
}

static unsigned traits_of_builtin(const char *name)
{
	if (strcmp(name, "local") == 0)
		return TIMELINE_LOCAL;
	if (strcmp(name, "menu") == 0)
		return TIMELINE_MENU;
	return strcmp(name, "wait") == 0 ? TIMELINE_WAITS : TIMELINE_CUSTOM;
}

unsigned timeline_event_traits(
	const Pxe__Event *event, const Pxe__Profile *profile, const struct served_root *root)
{
	unsigned traits = 0;

	if (profile == NULL)
		return traits_of_builtin(event->profile);
	if (profile->local)
		return TIMELINE_LOCAL;
	if (profile_job_of(profile)->installs)
		traits |= TIMELINE_INSTALLS;
	else if (root->way != SERVED_ROOT_NONE)
		traits |= traits_of_root(root, event);
	else if (hands_over(profile, event))
		traits |= TIMELINE_HANDS_OVER;
	if (profile->menu != NULL)
		traits |= TIMELINE_MENU;
	if (has_own_script(profile) || profile->n_loaders > 0 ||
		!boot_profile_has_script(profile) || nbp_is_url(profile->kernel))
		traits |= TIMELINE_CUSTOM;
	else if (profile->n_initrd > 0 && !profile->uki &&
		 profile->chain != PXE__CHAIN__CHAIN_WIMBOOT)
		traits |= TIMELINE_NEEDS_INITRD;
	return traits;
}
