#include "proto/wire/disk/el_torito.h"

#include "proto/base/array.h"
#include "proto/base/little_endian.h"
#include "proto/base/strbuf.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <string.h>

#define BLOCK_BYTES      2048u
#define SECTOR_BYTES     512u
#define DESCRIPTOR_FIRST 16u
#define DESCRIPTORS_MAX  64u
#define ENTRY_BYTES      32u

/* Offsets in the boot record, in the validation entry or a section header, and in a boot entry. */
enum { RECORD_SYSTEM = 7, RECORD_CATALOGUE = 71, RECORD_BYTES = 75 };
enum { HEADER_PLATFORM = 1, HEADER_KEY = 30 };
enum { ENTRY_MEDIA = 1, ENTRY_SECTORS = 6, ENTRY_BLOCK = 8 };
/* The first byte of an entry. */
enum { ID_VALIDATION = 0x01, ID_BOOTABLE = 0x88, ID_SECTION = 0x90, ID_LAST_SECTION = 0x91 };
enum { PLATFORM_X86 = 0x00, PLATFORM_UEFI = 0xef };
enum { MEDIA_NATIVE = 0, MEDIA_HARD_DISK = 4, MEDIA_MASK = 0x0f };

static void extend(struct el_torito *disc, uint64_t end_bytes)
{
	if (end_bytes > disc->end_bytes)
		disc->end_bytes = end_bytes;
}

/* The offset of the catalogue; 0: there is none. Sets disc->is_iso. */
static uint64_t find_catalogue(const struct efi_fat_input *image, struct el_torito *disc)
{
	static const char system[] = "EL TORITO SPECIFICATION";
	uint8_t record[RECORD_BYTES];

	for (uint64_t block = DESCRIPTOR_FIRST; block < DESCRIPTORS_MAX; block++) {
		if (!image->read(image->ctx, block * BLOCK_BYTES, record, sizeof record) ||
			memcmp(record + 1, "CD001", 5) != 0)
			break;
		disc->is_iso = true;
		if (record[0] == 0 && memcmp(record + RECORD_SYSTEM, system, strlen(system)) == 0)
			return (uint64_t)little_endian_32(record + RECORD_CATALOGUE) * BLOCK_BYTES;
	}
	return 0;
}

static bool is_compressed(const struct efi_fat_input *image)
{
	static const char *const magics[] = {
		"\x1f\x8b", "\3757zXZ", "\x28\xb5\x2f\xfd", "BZh", "PK\3\4"};
	char head[8];

	if (!image->read(image->ctx, 0, head, sizeof head))
		return false;
	for (size_t i = 0; i < ARRAY_COUNT(magics); i++)
		if (memcmp(head, magics[i], strlen(magics[i])) == 0)
			return true;
	return false;
}

/* The catalogue has only the size of what a BIOS loads first, unless that is a floppy disk. */
static uint64_t least_bytes(const uint8_t *entry)
{
	static const unsigned floppy_kib[MEDIA_MASK + 1] = {0, 1200, 1440, 2880};
	uint64_t bytes = (uint64_t)floppy_kib[entry[ENTRY_MEDIA] & MEDIA_MASK] * 1024;

	return bytes > 0 ? bytes : (uint64_t)little_endian_16(entry + ENTRY_SECTORS) * SECTOR_BYTES;
}

/* A BIOS, iPXE and MEMDISK boot only the default entry. UEFI firmware looks for its program in every
 * entry, whatever the platform, and some discs rely on that. A UEFI entry whose file system cannot be
 * read here is left for the firmware to judge. */
static void take_entry(const struct efi_fat_input *image, const uint8_t *entry, uint8_t platform,
	bool is_default, struct el_torito *disc)
{
	uint64_t offset = (uint64_t)little_endian_32(entry + ENTRY_BLOCK) * BLOCK_BYTES;
	uint8_t media = entry[ENTRY_MEDIA] & MEDIA_MASK;
	struct efi_fat fat = efi_fat_read(image, offset);

	extend(disc, offset + least_bytes(entry));
	if (fat.bytes > 0 && media == MEDIA_NATIVE)
		extend(disc, offset + fat.bytes);
	disc->uefi |= fat.bytes == 0 && platform == PLATFORM_UEFI ? EFI_FAT_ANY_ARCH : fat.archs;
	if (!is_default || platform != PLATFORM_X86 || media > MEDIA_HARD_DISK)
		return;
	if (media != MEDIA_NATIVE)
		disc->bios = EL_TORITO_BIOS_EMULATED;
	else if (fat.archs == 0)
		disc->bios = EL_TORITO_BIOS_NATIVE;
}

struct el_torito el_torito_read(const struct efi_fat_input *image)
{
	struct el_torito disc = {0};
	uint64_t offset = find_catalogue(image, &disc);
	uint8_t catalogue[BLOCK_BYTES];

	disc.is_compressed = !disc.is_iso && is_compressed(image);
	if (offset == 0)
		return disc;
	extend(&disc, offset + BLOCK_BYTES);
	if (!image->read(image->ctx, offset, catalogue, sizeof catalogue) ||
		catalogue[0] != ID_VALIDATION || memcmp(catalogue + HEADER_KEY, "\x55\xaa", 2) != 0)
		return disc;
	uint8_t platform = catalogue[HEADER_PLATFORM];

	for (size_t at = ENTRY_BYTES; at < BLOCK_BYTES; at += ENTRY_BYTES) {
		const uint8_t *entry = catalogue + at;
		if (entry[0] == ID_SECTION || entry[0] == ID_LAST_SECTION)
			platform = entry[HEADER_PLATFORM];
		else if (entry[0] == ID_BOOTABLE)
			take_entry(image, entry, platform, at == ENTRY_BYTES, &disc);
	}
	return disc;
}

bool el_torito_supports(const struct el_torito *disc, uint16_t arch)
{
	const char *name = dhcp4_arch_name(arch);

	if (!disc->is_iso)
		return !disc->is_compressed;
	if (arch == UINT16_MAX)
		return disc->bios != EL_TORITO_BIOS_NONE || disc->uefi != 0;
	if (name != NULL && strncmp(name, "bios", strlen("bios")) == 0)
		return disc->bios != EL_TORITO_BIOS_NONE;
	return (disc->uefi & efi_fat_arch_bit(arch)) != 0;
}

const char *el_torito_text(const struct el_torito *disc, char ret_text[EL_TORITO_TEXT_BYTES])
{
	struct strbuf out = strbuf_over(ret_text, EL_TORITO_TEXT_BYTES);

	if (disc->bios != EL_TORITO_BIOS_NONE)
		strbuf_add(&out, "bios");
	efi_fat_arch_names(disc->uefi, &out);
	return ret_text;
}
