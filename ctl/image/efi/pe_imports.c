#include "ctl/image/efi/pe_imports.h"

#include "proto/base/little_endian.h"
#include "proto/rule/profile/initrd.h"

#include <string.h>

#define PE_HEADER_POINTER_AT 0x3c
/* From the signature "PE": */
#define PE_SECTION_COUNT_AT  6
#define PE_OPTIONAL_BYTES_AT 20
#define PE_OPTIONAL_AT       24
#define PE_IMPORT_TABLE_AT   (PE_OPTIONAL_AT + 120)

#define PE_MAGIC_64         0x20b
#define PE_SECTION_BYTES    40
#define PE_DESCRIPTOR_BYTES 20
#define PE_DESCRIPTOR_NAME  12

struct program {
	const uint8_t *data, *sections;
	size_t bytes, section_count;
};

/* NULL unless all of the range is in the file. */
static const uint8_t *at_offset(const struct program *program, uint64_t offset, uint64_t bytes)
{
	return offset + bytes <= program->bytes ? program->data + offset : NULL;
}

/* The same for an address relative to the loaded program. */
static const uint8_t *at_address(const struct program *program, uint64_t address, size_t bytes)
{
	for (size_t i = 0; i < program->section_count; i++) {
		const uint8_t *section = program->sections + i * PE_SECTION_BYTES;
		uint64_t start = little_endian_32(section + 12);

		if (address >= start && address + bytes <= start + little_endian_32(section + 16))
			return at_offset(
				program, little_endian_32(section + 20) + (address - start), bytes);
	}
	return NULL;
}

static const char *name_at(const struct program *program, uint32_t address)
{
	const uint8_t *first = at_address(program, address, 1);
	const char *name = (const char *)first;
	size_t left = first != NULL ? program->bytes - (size_t)(first - program->data) : 0;
	size_t limit = left < PE_IMPORTS_NAME_BYTES ? left : PE_IMPORTS_NAME_BYTES;

	if (first == NULL || strnlen(name, limit) == limit)
		return NULL;
	return initrd_is_name(name) && strchr(name, '/') == NULL ? name : NULL;
}

/* The table ends with an empty descriptor. */
static bool read_table(const struct program *program, uint64_t address, struct pe_imports *imports)
{
	for (; imports->count < PE_IMPORTS_MAX; address += PE_DESCRIPTOR_BYTES) {
		const uint8_t *descriptor = at_address(program, address, PE_DESCRIPTOR_BYTES);
		const char *name;

		if (descriptor == NULL)
			return false;
		if (little_endian_32(descriptor + PE_DESCRIPTOR_NAME) == 0)
			return true;
		name = name_at(program, little_endian_32(descriptor + PE_DESCRIPTOR_NAME));
		if (name == NULL)
			return false;
		imports->name[imports->count++] = name;
	}
	return false;
}

bool pe_imports_read(const uint8_t *data, size_t bytes, struct pe_imports *ret_imports)
{
	struct program program = {.data = data, .bytes = bytes};
	const uint8_t *header;
	uint64_t offset;
	uint32_t table;

	ret_imports->count = 0;
	if (bytes < PE_HEADER_POINTER_AT + 4 || memcmp(data, "MZ", 2) != 0)
		return false;
	offset = little_endian_32(data + PE_HEADER_POINTER_AT);
	header = at_offset(&program, offset, PE_IMPORT_TABLE_AT + 4);
	if (header == NULL || memcmp(header, "PE\0", 4) != 0 ||
		little_endian_16(header + PE_OPTIONAL_AT) != PE_MAGIC_64)
		return false;
	program.section_count = little_endian_16(header + PE_SECTION_COUNT_AT);
	program.sections = at_offset(&program,
		offset + PE_OPTIONAL_AT + little_endian_16(header + PE_OPTIONAL_BYTES_AT),
		program.section_count * PE_SECTION_BYTES);
	table = little_endian_32(header + PE_IMPORT_TABLE_AT);
	return program.sections != NULL && (table == 0 || read_table(&program, table, ret_imports));
}
