/* Any bytes as a GRUB program: no read beyond them, and no overflow of the version. */
#include "node/boot/boot_grub_info.h"

#include <assert.h>
#include <stddef.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct boot_grub_info info = boot_grub_info_of(data, size);

	assert(info.major < 10000 && info.minor < 10000);
	return 0;
}
