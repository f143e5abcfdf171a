#include "node/boot/boot_memory.h"

#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/boot.h"
#include "proto/msg/msg_ip.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/state/levels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Boot loaders load less than this on any machine. */
#define LARGE_BYTES MEMORY_MIB(256)

static uint64_t file_bytes(const void *image, const char *path)
{
	uint64_t bytes = 0;

	return boot_image_file(image, path, &bytes) == 1 ? bytes : 0;
}

struct memory_need boot_memory_need(
	const struct boot_source *source, const Pxe__Profile *profile, const char *reference)
{
	struct boot_image image;
	struct diag problem;

	if (!boot_image_open(source, reference, &image, &problem))
		image.version = NULL;
	return memory_need_of(profile, file_bytes, &image);
}

/* ---- before a boot is armed */

static bool exceeds_bios(const Pxe__Profile *profile, const struct memory_need *need)
{
	return boot_is_set(profile->kernel) && need->loaded_bytes >= MEMORY_BIOS_INITRD_BYTES;
}

/* The host's scopes may add an argument such as copytoram=n. The host must have a MAC address. */
static struct memory_need need_of_host(const struct model *model, struct boot_lists lists,
	const Pxe__Host *host, const Pxe__Profile *profile)
{
	struct boot_client client = {
		.arch = UINT16_MAX, .ip = msg_ip_get(host->ip), .subnet_ip = msg_ip_get(host->ip)};
	Pxe__Profile complete = *profile;
	struct boot_source source;
	struct model_levels room;
	struct strbuf args = {0};

	boot_source_of_model(model, &source);
	source.lists = lists;
	if (host->mac[0].len <= sizeof client.mac) {
		client.mac_bytes = (uint8_t)host->mac[0].len;
		memcpy(client.mac, host->mac[0].data, client.mac_bytes);
	}
	const struct model_levels *levels = boot_levels(&source, &client, &room);

	strbuf_add(&args, profile->args);
	for (size_t i = 0; !profile->uki && i < levels->count; i++)
		if (boot_is_set(levels->level[i].more_args))
			strbuf_item(&args, " ", "%s", levels->level[i].more_args);
	complete.args = strbuf_take(&args);
	const struct memory_need need = boot_memory_need(&source, &complete, profile->image);

	free(complete.args);
	return need;
}

enum boot_memory_fit boot_memory_check(const struct model *model, struct boot_lists lists,
	const char *host, const char *profile, struct diag *ret_problem)
{
	const Pxe__Host *machine = model_host(model, host);
	const Pxe__Profile *wanted = model_profile(model, profile);
	const Pxe__Hardware *hardware =
		machine != NULL ? model_host_inventory(model, machine) : NULL;

	if (wanted == NULL || hardware == NULL || hardware->memory_bytes == 0)
		return BOOT_MEMORY_FITS;
	const struct memory_need need = need_of_host(model, lists, machine, wanted);
	const uint64_t bytes = hardware->memory_bytes;

	/* Without SMBIOS, the inventory lacks what the firmware and the kernel have reserved. */
	if (bytes < need.bytes - need.bytes / 17) {
		diag_set(ret_problem, CODE(memory_short),
			"it has %.8s of memory, and the profile needs %.8s%s%s", MEMORY_SIZE(bytes),
			MEMORY_SIZE(need.bytes), need.reason[0] != '\0' ? ": " : "", need.reason);
		return bytes < need.least_bytes ? BOOT_MEMORY_IMPOSSIBLE : BOOT_MEMORY_DOUBTFUL;
	}
	if (strcmp(hardware->firmware, "bios") != 0 || !exceeds_bios(wanted, &need))
		return BOOT_MEMORY_FITS;
	diag_set(ret_problem, CODE(memory_bios),
		"it last booted by BIOS, which cannot load %s of initrds. Boot it by UEFI",
		TEXT_SIZE(need.loaded_bytes));
	return BOOT_MEMORY_DOUBTFUL;
}

/* ---- after a boot loader has failed */

struct boot_memory_cause boot_memory_cause(
	const Pxe__Profile *profile, const struct boot_image *image, uint16_t arch)
{
	const struct memory_need need = memory_need_of(profile, file_bytes, image);
	struct boot_memory_cause cause = {""};

	if (arch == DHCP4_ARCH_BIOS && exceeds_bios(profile, &need))
		snprintf(cause.text, sizeof cause.text,
			"%s of files are too large for a BIOS machine: boot it by UEFI",
			TEXT_SIZE(need.loaded_bytes));
	else if (need.loaded_bytes >= LARGE_BYTES)
		snprintf(cause.text, sizeof cause.text,
			"%s of files may not fit in memory: the machine needs %s",
			TEXT_SIZE(need.loaded_bytes), MEMORY_SIZE(need.bytes));
	return cause;
}
