#include "node/outbound/webhook/hook_kind.h"

#include "proto/base/array.h"

#include <string.h>

enum group {
	BOOTS = 1,
	MACHINES = 2,
	NODES = 4,
	IMAGES = 8,
	CHANGES = 16,
	ALARMS = 32,
	POWER = 64,
};

static const struct {
	const char *name;
	uint32_t groups;
} names[] = {
	{"boots", BOOTS},
	{"machines", MACHINES | POWER}, /* as in 0.2.0, which had no group for power */
	{"power", POWER},
	{"nodes", NODES},
	{"images", IMAGES},
	{"changes", CHANGES},
	{"alarms", ALARMS},
	{"all", BOOTS | MACHINES | NODES | IMAGES | CHANGES | ALARMS | POWER},
};

static const uint32_t groups[] = {
	[PXE__EVENT_KIND__EVENT_SCRIPT] = BOOTS,
	[PXE__EVENT_KIND__EVENT_PHONE_HOME] = BOOTS,
	[PXE__EVENT_KIND__EVENT_SYSTEM_UP] = BOOTS,
	[PXE__EVENT_KIND__EVENT_BOOT_ONCE] = BOOTS,
	[PXE__EVENT_KIND__EVENT_BOOT_STALLED] = BOOTS,
	[PXE__EVENT_KIND__EVENT_TEMPLATE_FAILED] = BOOTS,
	[PXE__EVENT_KIND__EVENT_MACHINE_NEW] = MACHINES,
	[PXE__EVENT_KIND__EVENT_DHCP_REFUSED] = MACHINES,
	[PXE__EVENT_KIND__EVENT_ADDRESS_TAKEN] = MACHINES,
	[PXE__EVENT_KIND__EVENT_POWER] = POWER,
	[PXE__EVENT_KIND__EVENT_NODE_LEADER] = NODES,
	[PXE__EVENT_KIND__EVENT_NODE_UP] = NODES,
	[PXE__EVENT_KIND__EVENT_NODE_DOWN] = NODES,
	[PXE__EVENT_KIND__EVENT_NODE_JOINED] = NODES,
	[PXE__EVENT_KIND__EVENT_NODE_REMOVED] = NODES,
	[PXE__EVENT_KIND__EVENT_QUORUM_LOST] = NODES,
	[PXE__EVENT_KIND__EVENT_QUORUM_BACK] = NODES,
	[PXE__EVENT_KIND__EVENT_ISOLATED] = NODES,
	[PXE__EVENT_KIND__EVENT_MERGED] = NODES,
	[PXE__EVENT_KIND__EVENT_SERVICE_HELD] = NODES,
	[PXE__EVENT_KIND__EVENT_SERVICE_LEFT] = NODES,
	[PXE__EVENT_KIND__EVENT_IMAGE_STAGED] = IMAGES,
	[PXE__EVENT_KIND__EVENT_IMAGE_HELD] = IMAGES,
	[PXE__EVENT_KIND__EVENT_IMAGE_PUBLISHED] = IMAGES,
	[PXE__EVENT_KIND__EVENT_CONFIG_CHANGED] = CHANGES,
	[PXE__EVENT_KIND__EVENT_ALARM] = ALARMS,
};

uint32_t hook_kind_group(Pxe__EventKind kind)
{
	return (size_t)kind < ARRAY_COUNT(groups) ? groups[kind] : 0;
}

static uint32_t groups_of(const char *name, size_t bytes)
{
	for (size_t i = 0; i < ARRAY_COUNT(names); i++)
		if (strlen(names[i].name) == bytes && memcmp(names[i].name, name, bytes) == 0)
			return names[i].groups;
	return 0;
}

uint32_t hook_kind_parse(const char *text)
{
	uint32_t found = 0;

	for (;;) {
		size_t bytes = strcspn(text, ",");
		uint32_t more = groups_of(text, bytes);
		if (more == 0)
			return 0;
		found |= more;
		if (text[bytes] == '\0')
			return found;
		text += bytes + 1;
	}
}
