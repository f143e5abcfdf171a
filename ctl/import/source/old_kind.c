/* The kinds of clients: which architectures a configuration is queried as, and what they send. */
#include "ctl/import/source/old_client.h"

#include "proto/base/array.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <stdlib.h>
#include <string.h>

#define ARCH_UBOOT_ARM32 21
#define FEATURE_FIRST    16 /* of iPXE's features, sub-options of option 175 */
#define FEATURE_LAST     41
#define FEATURE_EFI      36

/* ---- architectures */

static void add_arch(struct old *old, unsigned long arch)
{
	if (arch < OLD_NO_ARCH && dhcp4_arch_name((uint16_t)arch) != NULL &&
		old_kind_index(old, (uint16_t)arch) == 0 && old->arch_count < OLD_ARCHS_MAX)
		old->arch[old->arch_count++] = (uint16_t)arch;
}

/* A test names one as a number, or in the text "PXEClient:Arch:00007". */
static void add_arch_of_test(struct old *old, const struct old_cond *test)
{
	if (test->test == OLD_IS && test->field.code == 93 && test->size == 2)
		add_arch(old, test->data[0] * 256u + test->data[1]);
	if ((test->test == OLD_IS || test->test == OLD_CONTAINS) && test->field.code == 60) {
		const char *text = (const char *)test->data, *arch = strstr(text, "Arch:");
		const char *digits = arch != NULL ? arch + 5 : text;

		if (strspn(digits, "0123456789") == 5)
			add_arch(old, strtoul(digits, NULL, 10));
	}
}

static void add_archs(struct old *old, const struct old_cond *cond)
{
	if (cond == NULL)
		return;
	add_arch_of_test(old, cond);
	for (const struct old_cond *at = cond->first; at != NULL; at = at->next)
		add_archs(old, at);
}

void old_kind_find(struct old *old)
{
	static const uint16_t common[] = {OLD_NO_ARCH, DHCP4_ARCH_BIOS, DHCP4_ARCH_UEFI_X64,
		DHCP4_ARCH_UEFI_X86, DHCP4_ARCH_UEFI_ARM64, DHCP4_ARCH_UEFI_ARM32,
		DHCP4_ARCH_RISCV64, DHCP4_ARCH_X64_HTTP, DHCP4_ARCH_ARM64_HTTP,
		DHCP4_ARCH_UBOOT_ARM64};

	memcpy(old->arch, common, sizeof common);
	old->arch_count = ARRAY_COUNT(common);
	for (size_t level = 0; level < OLD_LEVELS; level++) {
		for (const struct old_scope *scope = old->first[level]; scope != NULL;
			scope = scope->next) {
			add_archs(old, scope->when);
			for (const struct old_value *at = scope->first; at != NULL; at = at->next)
				add_archs(old, at->when);
		}
	}
}

size_t old_kind_index(const struct old *old, uint16_t arch)
{
	for (size_t i = 0; i < old->arch_count; i++)
		if (old->arch[i] == arch)
			return i;
	return 0;
}

bool old_kind_is_pxe(uint16_t arch)
{
	return arch != OLD_NO_ARCH && arch != ARCH_UBOOT_ARM32 && arch != DHCP4_ARCH_UBOOT_ARM64;
}

bool old_kind_has_ipxe(uint16_t arch)
{
	return old_kind_is_pxe(arch) && !dhcp4_arch_is_http(arch) && arch != DHCP4_ARCH_RPI;
}

uint16_t old_kind_base(uint16_t arch)
{
	char base[32];

	if (!dhcp4_arch_is_http(arch))
		return arch;
	const char *name = dhcp4_arch_name(arch);
	snprintf(base, sizeof base, "%.*s", (int)(strlen(name) - strlen("-http")), name);
	int32_t number = dhcp4_arch_parse(base);
	return number < 0 ? arch : (uint16_t)number;
}

const char *old_kind_name(struct old *old, uint16_t arch, bool is_ipxe)
{
	const char *name = arch == OLD_NO_ARCH           ? "no PXE"
			   : arch == DHCP4_ARCH_UEFI_EBC ? "uefi-x64 (9)"
							 : dhcp4_arch_name(arch);

	return is_ipxe ? import_text(old->im, "iPXE on %s", name) : name;
}

/* ---- what they send */

/* A build with every feature of its platform. */
static void send_ipxe(struct old_asker *asker, bool is_bios)
{
	static const uint8_t of_bios[] = {24, 25, 26, 33, 34, 35};
	uint8_t features[3 * (FEATURE_LAST - FEATURE_FIRST + 1)];
	size_t size = 0;

	for (uint8_t code = FEATURE_FIRST; code <= FEATURE_LAST; code++) {
		if (is_bios ? code == FEATURE_EFI : memchr(of_bios, code, sizeof of_bios) != NULL)
			continue;
		memcpy(features + size, (const uint8_t[]){code, 1, 1}, 3);
		size += 3;
	}
	old_asker_send(asker, 77, "iPXE", 4);
	old_asker_send(asker, 175, features, size);
}

void old_kind_asker(uint16_t arch, bool is_ipxe, struct old_asker *ret_asker)
{
	static const uint8_t mac[] = {0x0e, 0x00, 0x5e, 0x00, 0x53, 0x01};
	const bool is_bios = arch == DHCP4_ARCH_BIOS;
	const uint8_t number[] = {(uint8_t)(arch >> 8), (uint8_t)arch};
	const uint8_t ndi[] = {1, is_bios ? 2 : 3, is_bios ? 1 : 16};
	char class[64];

	*ret_asker = (struct old_asker){.mac_bytes = sizeof mac};
	memcpy(ret_asker->mac, mac, sizeof mac);
	if (arch == OLD_NO_ARCH)
		return;
	if (old_kind_is_pxe(arch))
		snprintf(class, sizeof class, "%s:Arch:%05u:UNDI:%03u%03u",
			dhcp4_arch_is_http(arch) ? "HTTPClient" : "PXEClient", arch, ndi[1],
			ndi[2]);
	else
		snprintf(
			class, sizeof class, "U-Boot.armv%c", arch == ARCH_UBOOT_ARM32 ? '7' : '8');
	old_asker_send(ret_asker, 60, class, strlen(class));
	old_asker_send(ret_asker, 93, number, sizeof number);
	old_asker_send(ret_asker, 94, ndi, sizeof ndi);
	if (is_ipxe)
		send_ipxe(ret_asker, is_bios);
}

bool old_kind_is_test(const struct old *old, const struct old_cond *test)
{
	static const uint8_t codes[] = {60, 77, 93, 94, 175};
	struct old_asker asker;

	if ((test->test != OLD_SENT && test->test != OLD_IS && test->test != OLD_CONTAINS) ||
		memchr(codes, test->field.code, sizeof codes) == NULL)
		return false;
	/* Clients without PXE send a vendor class, too. */
	if (test->test == OLD_SENT && test->field.code == 60)
		return false;
	for (size_t i = 0; i < 2 * old->arch_count; i++) {
		uint16_t arch = old->arch[i / 2];

		old_kind_asker(arch, i % 2 != 0, &asker);
		if ((old_kind_is_pxe(arch) || test->field.code == 93) &&
			old_holds(old, &asker, test))
			return true;
	}
	return false;
}

bool old_kind_decides(struct old *old, const struct old_cond *cond)
{
	const struct old_ways ways = old_ways_of(old, cond);
	const struct old_cond *at = NULL;

	for (size_t i = 0; i < ways.count; i++)
		for (size_t k = 0; k < ways.way[i].count; k++)
			while ((at = old_next(ways.way[i].term[k].cond, at)) != NULL)
				if (!old_kind_is_test(old, at))
					return false;
	return !ways.is_cut;
}
