#include "proto/rule/machine/disk_rule.h"

#include "proto/base/array.h"
#include "proto/value/edit_message.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void add(Pxe__Hardware *hardware, const char *name, uint64_t gb, const char *type,
	const char *serial)
{
	Pxe__Disk *disk = edit_new(&pxe__disk__descriptor);

	edit_set_text(&disk->name, name);
	edit_set_text(&disk->type, type);
	edit_set_text(&disk->serial, serial);
	disk->bytes = gb * 1000200000; /* drives are larger than their labels */
	disk->removable = strcmp(type, "usb") == 0;
	edit_append_message(&hardware->disks, &hardware->n_disks, disk);
}

static void test_a_rule_names_exactly_one_disk_or_none(void **state)
{
	static const struct {
		const char *rule, *disk, *error;
	} cases[] = {
		{"smallest", "sdc", NULL},
		{"/dev/sdb", "sdb", NULL},
		{"sdd", "sdd", NULL},
		{"serial=C", "sdc", NULL},
		{"size=500GB.., smallest", "nvme0n1", NULL},
		{"size=..480GB", "sdc", NULL},
		{"type=nvme", "nvme0n1", NULL},
		{"", NULL, "4 non-removable disks"},
		{"type=hdd,smallest", NULL, "2 disks"},
		{"serial=TWIN", NULL, "2 disks"},
		{"size=..20GB", NULL, "0 disks"},
		{"sda1", NULL, "0 disks"},
		{"sda,type=ssd", NULL, "0 disks"},
		{"largest", NULL, "0 disks"},
		{"serial=", NULL, "not a rule"},
		{"sda,sdb", NULL, "not a rule"},
		{"smallest,", NULL, "not a rule"},
		{"size=480GB", NULL, "not a rule"},
		{"type=sdd", NULL, "not a rule"},
		{"size=1TB..400GB", NULL, "not a rule"},
		{"smallest,typo=ssd", NULL, "not a rule"},
	};
	Pxe__Hardware *hardware = edit_new(&pxe__hardware__descriptor);
	struct disk_choice choice;

	(void)state;
	add(hardware, "sda", 4000, "hdd", "TWIN");
	add(hardware, "sdb", 4000, "hdd", "TWIN");
	add(hardware, "sdc", 480, "ssd", "C");
	add(hardware, "sdd", 16, "usb", "");
	add(hardware, "nvme0n1", 960, "nvme", "E");
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		disk_rule_choose(cases[i].rule, hardware, disk_rule_resolve_stored, &choice);
		const char *found = choice.disk != NULL ? choice.disk->name : choice.error;

		if (cases[i].disk != NULL ? strcmp(found, cases[i].disk) != 0
					  : strstr(found, cases[i].error) == NULL)
			fail_msg("disk=%s: %s", cases[i].rule, found);
	}
	pxe__hardware__free_unpacked(hardware, NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_rule_names_exactly_one_disk_or_none),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
