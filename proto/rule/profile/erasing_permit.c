/* Whether a profile's installer asks for a permit [P10]. */
#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/rule/profile/agent.h"
#include "proto/rule/profile/erases.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ALWAYS          "always"
#define UNKNOWN         "unknown"
#define CHECKSUM_PREFIX "recipe-"

/* ---- what is promised */

static uint64_t hash_text(uint64_t hash, const char *text)
{
	return hash_fnv64(hash, text, strlen(text) + 1);
}

void erasing_permit_checksum(const Pxe__Profile *profile, char ret_text[ERASING_CHECKSUM_BYTES])
{
	const char *const texts[] = {profile->kernel, profile->args, profile->script,
		profile->grub_script, profile->pxelinux_script};
	uint64_t hash = HASH_FNV64_START;

	for (size_t i = 0; i < ARRAY_COUNT(texts); i++)
		hash = hash_text(hash, texts[i]);
	for (size_t i = 0; i < profile->n_initrd; i++)
		hash = hash_text(hash, profile->initrd[i]);
	/* A site file may list the following in another order. */
	for (size_t i = 0; i < profile->n_seed; i++)
		hash += hash_text(HASH_FNV64_START, profile->seed[i]);
	for (size_t i = 0; i < profile->n_loaders; i++)
		hash += hash_text(HASH_FNV64_START, profile->loaders[i]->path);
	for (size_t i = 0; i < profile->n_templates; i++)
		hash += hash_text(hash_text(HASH_FNV64_START, profile->templates[i]->name),
			profile->templates[i]->text);
	snprintf(ret_text, ERASING_CHECKSUM_BYTES, CHECKSUM_PREFIX "%016" PRIx64, hash);
}

bool erasing_permit_is_valid(const char *permit)
{
	const size_t prefix_bytes = strlen(CHECKSUM_PREFIX);

	if (strncmp(permit, CHECKSUM_PREFIX, prefix_bytes) != 0)
		return permit[0] == '\0' || strcmp(permit, ALWAYS) == 0 ||
		       strcmp(permit, UNKNOWN) == 0;
	return strlen(permit) == ERASING_CHECKSUM_BYTES - 1 &&
	       prefix_bytes + strspn(permit + prefix_bytes, "0123456789abcdef") == strlen(permit);
}

bool erasing_permit_is_promised(const Pxe__Profile *profile)
{
	char checksum[ERASING_CHECKSUM_BYTES];

	if (profile->disk_image[0] != '\0' || strcmp(profile->permit, ALWAYS) == 0)
		return true;
	erasing_permit_checksum(profile, checksum);
	return strcmp(profile->permit, checksum) == 0;
}

bool erasing_is_harmless_argument(const char *word)
{
	static const char *const names[] = {"---", "console", "earlycon", "earlyprintk", "quiet",
		"splash", "loglevel", "nomodeset", "vga", "video", "inst.text", "net.ifnames",
		"biosdevname", "ipv6.disable", "iommu", "intel_iommu", "amd_iommu", "pci", "acpi",
		"pcie_aspm", "mitigations", "nosmt", "isolcpus", "hugepages", "hugepagesz",
		"default_hugepagesz", "transparent_hugepage", "crashkernel", "panic",
		"modprobe.blacklist"};
	const size_t bytes = strcspn(word, "= \t");

	for (size_t i = 0; i < ARRAY_COUNT(names); i++)
		if (strlen(names[i]) == bytes && memcmp(word, names[i], bytes) == 0)
			return true;
	return false;
}

/* Debian's installer takes any answer as an argument, so only the harmless ones can be listed. A
 * template can expand to further arguments. */
bool erasing_args_keep_answers(const char *args)
{
	if (args == NULL)
		return true;
	for (const char *at = args; *at != '\0'; at += strcspn(at, " \t")) {
		at += strspn(at, " \t");
		if (*at != '\0' && !erasing_is_harmless_argument(at))
			return false;
	}
	return strstr(args, "{{") == NULL;
}

/* ---- what the text suggests. The templates are searched, not executed. */

/* The recipes' scripts that do nothing unless the answer file uses them. */
static const char *const libraries[] = {"install.sh", "debian.sh", "agama-disk.sh"};

bool erasing_has_command(const char *text, const char *command)
{
	for (const char *line = text; *line != '\0'; line += strcspn(line, "\n")) {
		line += strspn(line, " \t\r\n");
		if (*line != '#' &&
			memmem(line, strcspn(line, "\n"), command, strlen(command)) != NULL)
			return true;
	}
	return false;
}

static bool is_in(const Pxe__Profile *profile, bool in_libraries, const char *command)
{
	for (size_t i = 0; i < profile->n_templates; i++)
		if (ARRAY_HAS_TEXT(libraries, ARRAY_COUNT(libraries),
			    profile->templates[i]->name) == in_libraries &&
			erasing_has_command(profile->templates[i]->text, command))
			return true;
	return !in_libraries && (erasing_has_command(profile->args, command) ||
					erasing_has_command(profile->script, command));
}

bool erasing_calls_one_disk(const Pxe__Profile *profile)
{
	static const char *const calls[] = {
		"one_disk", "debian.sh disk", "/tmp/pxe-one-disk", "/tmp/pxe-wiped-disk"};

	for (size_t i = 0; i < ARRAY_COUNT(calls); i++)
		if (is_in(profile, false, calls[i]))
			return true;
	return false;
}

bool erasing_asks_permit(const Pxe__Profile *profile)
{
	return profile->disk_image[0] != '\0' || is_in(profile, false, "permit_url") ||
	       is_in(profile, false, "status=permit") ||
	       (erasing_calls_one_disk(profile) && is_in(profile, true, "status=permit"));
}

bool erasing_selects_disk(const Pxe__Template *template)
{
	const char *text = template->text;

	return erases_partitions_disk(template) || strstr(text, "vars.disk") != NULL ||
	       (strstr(text, "permit_url") != NULL && strstr(text, "vars.") != NULL);
}

/* The agent of 0.3.0 asks for no permit, and only a profile of 0.5.0 or later shows that the site has
 * gone past that release. */
Pxe__Toggle erasing_permit_forecast(const Pxe__Profile *profile)
{
	if (profile == NULL || !erasing_asks_permit(profile))
		return PXE__TOGGLE__TOGGLE_NO;
	for (size_t i = 0; profile->disk_image[0] != '\0' && i < profile->n_templates; i++)
		if (strcmp(profile->templates[i]->name, AGENT_JOB) == 0 &&
			strstr(profile->templates[i]->text, "\"" AGENT_JOB_KEY "\":") == NULL)
			return PXE__TOGGLE__TOGGLE_UNSET;
	return PXE__TOGGLE__TOGGLE_YES;
}
