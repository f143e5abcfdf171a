/* The format is that of Microsoft's "FAT32 File System Specification" 1.03. */
#include "proto/wire/disk/efi_fat.h"

#include "proto/base/array.h"
#include "proto/base/little_endian.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <string.h>
#include <strings.h>

#define CHUNK_BYTES          512u
#define DIRECTORY_CHUNKS_MAX 64u /* 1024 entries */
#define ENTRY_BYTES          32u
#define LONG_PART_CHARS      13u
#define NAME_BYTES           (2 * LONG_PART_CHARS + 1) /* longer names are of no interest */
#define FAT12_CLUSTERS_MAX   4084u
#define CLUSTER_FIRST        2u

/* Offsets in the boot sector and in a directory entry. */
enum {
	BOOT_SECTOR_BYTES = 11,
	BOOT_CLUSTER_SECTORS = 13,
	BOOT_RESERVED_SECTORS = 14,
	BOOT_TABLES = 16,
	BOOT_ROOT_ENTRIES = 17,
	BOOT_SECTORS_16 = 19,
	BOOT_TABLE_SECTORS_16 = 22,
	BOOT_SECTORS_32 = 32,
	BOOT_TABLE_SECTORS_32 = 36,
	BOOT_ROOT_CLUSTER = 44,
};
enum { ENTRY_EXTENSION = 8, ENTRY_FLAGS = 11, ENTRY_CLUSTER_HIGH = 20, ENTRY_CLUSTER = 26 };
enum { FLAG_LABEL = 0x08, FLAG_DIRECTORY = 0x10, FLAGS_LONG_NAME = 0x0f };
enum { MARK_END = 0x00, MARK_DELETED = 0xe5, MARK_PART_MASK = 0x1f };

/* A row's index is its bit. U-Boot starts UEFI programs too. */
static const struct {
	const char *program, *arch, *uboot_arch;
} programs[] = {
	{"BOOTIA32.EFI", "uefi-x86", NULL},
	{"BOOTX64.EFI", "uefi-x64", NULL},
	{"BOOTIA64.EFI", "uefi-itanium", NULL},
	{"BOOTARM.EFI", "uefi-arm32", "uboot-arm32"},
	{"BOOTAA64.EFI", "uefi-arm64", "uboot-arm64"},
	{"BOOTRISCV64.EFI", "uefi-riscv64", NULL},
	{"BOOTLOONGARCH64.EFI", "uefi-loongarch64", NULL},
};

/* Offsets are those of the input. */
struct volume {
	const struct efi_fat_input *input;
	uint64_t bytes, table_offset, root_offset, data_offset;
	uint32_t root_bytes;   /* FAT32: 0 */
	uint32_t root_cluster; /* FAT12 and FAT16: 0 */
	uint32_t cluster_bytes, cluster_count;
	unsigned table_bits;
};

/* A position in a directory. */
struct directory {
	const struct volume *volume;
	uint32_t cluster; /* 0: the root directory of FAT12 and FAT16 */
	uint32_t at;      /* within that */
	unsigned chunk_count;
	uint8_t chunk[CHUNK_BYTES];
};

/* ---- the volume */

static bool is_power_of_two(uint32_t number)
{
	return number != 0 && (number & (number - 1)) == 0;
}

/* A number that has a short field, and a long one that counts if the short one is zero. */
static uint64_t short_or_long(const uint8_t *short_field, const uint8_t *long_field)
{
	uint16_t number = little_endian_16(short_field);

	return number != 0 ? number : little_endian_32(long_field);
}

static bool open_volume(
	const struct efi_fat_input *input, uint64_t offset, struct volume *ret_volume)
{
	struct volume volume = {.input = input};
	uint8_t boot[CHUNK_BYTES];

	if (!input->read(input->ctx, offset, boot, sizeof boot))
		return false;
	uint32_t sector_bytes = little_endian_16(boot + BOOT_SECTOR_BYTES);
	uint64_t reserved = little_endian_16(boot + BOOT_RESERVED_SECTORS);
	uint64_t table = short_or_long(boot + BOOT_TABLE_SECTORS_16, boot + BOOT_TABLE_SECTORS_32);

	if (!is_power_of_two(sector_bytes) || sector_bytes < CHUNK_BYTES || sector_bytes > 4096 ||
		!is_power_of_two(boot[BOOT_CLUSTER_SECTORS]) || reserved == 0 || table == 0 ||
		boot[BOOT_TABLES] == 0)
		return false;
	volume.bytes = short_or_long(boot + BOOT_SECTORS_16, boot + BOOT_SECTORS_32) * sector_bytes;
	volume.cluster_bytes = boot[BOOT_CLUSTER_SECTORS] * sector_bytes;
	volume.table_offset = offset + reserved * sector_bytes;
	volume.root_offset = volume.table_offset + boot[BOOT_TABLES] * table * sector_bytes;
	volume.root_bytes = little_endian_16(boot + BOOT_ROOT_ENTRIES) * ENTRY_BYTES;
	volume.data_offset =
		volume.root_offset + ((volume.root_bytes + sector_bytes - 1) & ~(sector_bytes - 1));
	if (volume.data_offset >= offset + volume.bytes)
		return false;
	volume.cluster_count =
		(uint32_t)((offset + volume.bytes - volume.data_offset) / volume.cluster_bytes);
	volume.table_bits = volume.cluster_count <= FAT12_CLUSTERS_MAX ? 12 : 16;
	if (little_endian_16(boot + BOOT_TABLE_SECTORS_16) == 0) {
		volume.table_bits = 32;
		volume.root_cluster = little_endian_32(boot + BOOT_ROOT_CLUSTER);
	}
	*ret_volume = volume;
	return true;
}

/* The mark that ends a chain, like a failure, is a number that no cluster has. */
static uint32_t next_cluster(const struct volume *volume, uint32_t cluster)
{
	uint64_t bit = (uint64_t)cluster * volume->table_bits;
	unsigned value_bits = volume->table_bits == 32 ? 28 : volume->table_bits;
	uint8_t data[4];

	if (!volume->input->read(
		    volume->input->ctx, volume->table_offset + bit / 8, data, sizeof data))
		return UINT32_MAX;
	uint32_t next = little_endian_32(data) >> bit % 8 & ((UINT32_C(1) << value_bits) - 1);

	return next >= CLUSTER_FIRST ? next : UINT32_MAX;
}

/* ---- directories */

static bool read_chunk(struct directory *directory)
{
	const struct volume *volume = directory->volume;
	uint64_t offset = volume->root_offset;

	if (directory->cluster != 0 && directory->at == volume->cluster_bytes) {
		directory->cluster = next_cluster(volume, directory->cluster);
		directory->at = 0;
	}
	if (directory->cluster != 0) {
		uint32_t index = directory->cluster - CLUSTER_FIRST;
		if (index >= volume->cluster_count)
			return false;
		offset = volume->data_offset + (uint64_t)index * volume->cluster_bytes;
	} else if (directory->at >= volume->root_bytes) {
		return false;
	}
	return directory->chunk_count++ < DIRECTORY_CHUNKS_MAX &&
	       volume->input->read(
		       volume->input->ctx, offset + directory->at, directory->chunk, CHUNK_BYTES);
}

/* Characters outside ASCII become '?'. */
static void take_long_part(const uint8_t *entry, char name[NAME_BYTES])
{
	static const uint8_t at[LONG_PART_CHARS] = {1, 3, 5, 7, 9, 14, 16, 18, 20, 22, 24, 28, 30};
	size_t part = entry[0] & MARK_PART_MASK;

	for (size_t i = 0; (part == 1 || part == 2) && i < LONG_PART_CHARS; i++) {
		uint16_t code = little_endian_16(entry + at[i]);
		name[(part - 1) * LONG_PART_CHARS + i] = (char)(code < 0x80 ? code : '?');
	}
}

static void take_short_name(const uint8_t *entry, char name[NAME_BYTES])
{
	size_t bytes = 0;

	for (size_t i = 0; i < ENTRY_FLAGS; i++) {
		if (i == ENTRY_EXTENSION && entry[i] != ' ')
			name[bytes++] = '.';
		if (entry[i] != ' ')
			name[bytes++] = (char)entry[i];
	}
	name[bytes] = '\0';
}

/* The next file or directory, valid until the next call; NULL after the last. */
static const uint8_t *next_entry(struct directory *directory, char ret_name[NAME_BYTES])
{
	memset(ret_name, 0, NAME_BYTES);
	while (directory->at % CHUNK_BYTES != 0 || read_chunk(directory)) {
		const uint8_t *entry = directory->chunk + directory->at % CHUNK_BYTES;
		directory->at += ENTRY_BYTES;
		if (entry[0] == MARK_END)
			break;
		if (entry[0] != MARK_DELETED && entry[ENTRY_FLAGS] == FLAGS_LONG_NAME) {
			take_long_part(entry, ret_name);
		} else if (entry[0] == MARK_DELETED || (entry[ENTRY_FLAGS] & FLAG_LABEL)) {
			memset(ret_name, 0, NAME_BYTES);
		} else {
			if (ret_name[0] == '\0')
				take_short_name(entry, ret_name);
			return entry;
		}
	}
	return NULL;
}

/* Continues at the start of the subdirectory `wanted`. False: there is none. */
static bool descend(struct directory *directory, const char *wanted)
{
	char name[NAME_BYTES];

	for (const uint8_t *entry; (entry = next_entry(directory, name)) != NULL;) {
		if (!(entry[ENTRY_FLAGS] & FLAG_DIRECTORY) || strcasecmp(name, wanted) != 0)
			continue;
		uint32_t cluster = little_endian_16(entry + ENTRY_CLUSTER);
		if (directory->volume->table_bits == 32)
			cluster |= (uint32_t)little_endian_16(entry + ENTRY_CLUSTER_HIGH) << 16;
		*directory = (struct directory){.volume = directory->volume, .cluster = cluster};
		return true;
	}
	return false;
}

struct efi_fat efi_fat_read(const struct efi_fat_input *input, uint64_t offset)
{
	struct volume volume;
	char name[NAME_BYTES];

	if (!open_volume(input, offset, &volume))
		return (struct efi_fat){0};
	struct directory directory = {.volume = &volume, .cluster = volume.root_cluster};
	struct efi_fat fat = {.bytes = volume.bytes};

	if (!descend(&directory, "EFI") || !descend(&directory, "BOOT"))
		return fat;
	while (next_entry(&directory, name) != NULL)
		for (size_t i = 0; i < ARRAY_COUNT(programs); i++)
			if (strcasecmp(name, programs[i].program) == 0)
				fat.archs |= UINT32_C(1) << i;
	return fat;
}

/* ---- architectures */

/* The name may continue with "-http". */
static bool is_named(const char *name, const char *arch)
{
	return name != NULL && arch != NULL && strncmp(name, arch, strlen(arch)) == 0;
}

uint32_t efi_fat_arch_bit(uint16_t arch)
{
	const char *name = dhcp4_arch_name(arch);

	for (size_t i = 0; i < ARRAY_COUNT(programs); i++)
		if (is_named(name, programs[i].arch) || is_named(name, programs[i].uboot_arch))
			return UINT32_C(1) << i;
	return 0;
}

void efi_fat_arch_names(uint32_t archs, struct strbuf *out)
{
	if (archs == EFI_FAT_ANY_ARCH) {
		strbuf_item(out, ", ", "uefi");
		return;
	}
	for (size_t i = 0; i < ARRAY_COUNT(programs); i++)
		if (archs & UINT32_C(1) << i)
			strbuf_item(out, ", ", "%s", programs[i].arch);
}
