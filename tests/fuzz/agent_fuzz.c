/* Any bytes as each input of the agent: an LLDP frame, the map of a disk image, and a disk rule. */
#include "node/agent/lldp.h"
#include "proto/base/mem.h"
#include "proto/rule/machine/disk_rule.h"
#include "proto/rule/machine/hardware.h"
#include "proto/value/edit_message.h"
#include "proto/wire/disk/disk_map.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_lldp(const uint8_t *data, size_t size)
{
	Pxe__Nic *nic = edit_new(&pxe__nic__descriptor);

	lldp_decode(data, size, nic);
	assert(strlen(nic->switch_name) < HARDWARE_TEXT_BYTES);
	assert(strlen(nic->switch_port) < HARDWARE_TEXT_BYTES);
	assert((nic->switch_name[0] == '\0') == (nic->switch_port[0] == '\0'));
	pxe__nic__free_unpacked(nic, NULL);
}

/* Two disks that differ only in their names: a rule can choose one only by naming it. */
static void check_rule(const char *text)
{
	Pxe__Disk first = PXE__DISK__INIT, second, *disks[] = {&first, &second};
	Pxe__Hardware hardware = PXE__HARDWARE__INIT;
	char names[][4] = {"sda", "sdb"}, type[] = "ssd";
	struct disk_choice choice;

	first.type = type;
	first.bytes = UINT64_C(500000000000);
	second = first;
	first.name = first.serial = names[0];
	second.name = second.serial = names[1];
	hardware.disks = disks;
	hardware.n_disks = 2;
	disk_rule_choose(text, &hardware, disk_rule_resolve_stored, &choice);
	assert(choice.disk != NULL ? choice.is_named : choice.error[0] != '\0');
}

/* The chunks of an accepted map cover the image exactly, and fit the agent's buffers. */
static void check_map(char *text)
{
	struct disk_map map;
	uint64_t bytes = 0;

	if (disk_map_decode(text, &map)) {
		for (size_t i = 0; i < map.count; i++) {
			assert(map.chunks[i].frame_bytes <= DISK_MAP_FRAME_MAX);
			assert(disk_map_chunk_bytes(&map, i) <= DISK_MAP_CHUNK_BYTES);
			bytes += disk_map_chunk_bytes(&map, i);
		}
		assert(bytes == map.bytes);
	}
	free(map.chunks);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = memcpy(mem_calloc(size + 1, 1), data, size);

	check_lldp(data, size);
	check_rule(text);
	check_map(text);
	free(text);
	return 0;
}
