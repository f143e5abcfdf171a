/* tests/unit/ctl/import/asker.h: machines that ask a server of before. */
#ifndef TESTS_UNIT_CTL_IMPORT_ASKER_H
#define TESTS_UNIT_CTL_IMPORT_ASKER_H

#include "ctl/import/source/old.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum kind { OS, ROM, IPXE }; /* an ordinary system; a BIOS machine's card, and iPXE there */

static struct old_asker asker_of(const struct old *old, enum kind kind, uint8_t last)
{
	static const char class[] = "PXEClient:Arch:00000:UNDI:002001";
	struct old_asker asker = {.mac = {0x52, 0x54, 0, 0xd, 0, last},
		.mac_bytes = 6,
		.subnet = old->first[OLD_SUBNET]};

	if (kind != OS) {
		assert_true(old_asker_send(&asker, 60, class, strlen(class)));
		assert_true(old_asker_send(&asker, 93, "\0\0", 2));
	}
	if (kind == IPXE)
		assert_true(old_asker_send(&asker, 77, "iPXE", 4));
	return asker;
}

#endif
