/* Any bytes as a Windows program: never a crash, and each imported name is a plain file name. */
#include "ctl/image/efi/pe_imports.h"

#include <assert.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct pe_imports imports;

	if (!pe_imports_read(data, size, &imports))
		return 0;
	for (size_t i = 0; i < imports.count; i++) {
		size_t bytes = strcspn(imports.name[i], "/\\*?");

		assert(bytes > 0 && bytes < PE_IMPORTS_NAME_BYTES &&
			imports.name[i][bytes] == '\0');
	}
	return 0;
}
