/* node/outbound/webhook/hook_kind.h: events by the groups that webhooks are for. Pure. */
#ifndef NODE_OUTBOUND_WEBHOOK_HOOK_KIND_H
#define NODE_OUTBOUND_WEBHOOK_HOOK_KIND_H

#include "proto/msg/event.pb-c.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HOOK_GROUPS_TEXT "boots, machines, power, nodes, images, changes, alarms, all"

/* The bit of the group; 0: of none, as each DHCP message and file, which would be thousands. */
uint32_t hook_kind_group(Pxe__EventKind kind);
/* "boots,nodes" as bits; 0: it names one that there is not. */
uint32_t hook_kind_parse(const char *text);

#endif
