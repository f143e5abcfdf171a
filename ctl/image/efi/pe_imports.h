/* ctl/image/efi/pe_imports.h: the DLLs that a 64-bit Windows program needs in order to start. Pure.
 * See "PE Format", sections "Optional Header Data Directories" and "The .idata Section".
 */
#ifndef CTL_IMAGE_EFI_PE_IMPORTS_H
#define CTL_IMAGE_EFI_PE_IMPORTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PE_IMPORTS_MAX        256
#define PE_IMPORTS_NAME_BYTES 128

struct pe_imports {
	/* They point into the program, and consist of letters, digits and "._+-". */
	const char *name[PE_IMPORTS_MAX];
	size_t count;
};

/* False if the bytes are not a PE32+ program with a valid import table. DLLs that are loaded on
 * demand are not listed. */
bool pe_imports_read(const uint8_t *data, size_t bytes, struct pe_imports *ret_imports);

#endif
