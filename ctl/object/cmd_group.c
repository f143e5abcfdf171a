/* group show: the group's settings, and the machines that belong to it. */
#include "ctl/object/objects.h"
#include "ctl/talk/client.h"
#include "ctl/talk/cmd.h"
#include "ctl/talk/select.h"
#include "ctl/talk/show.h"
#include "proto/msg/msg_ip4.h"
#include "proto/rule/match.h"
#include "proto/wire/text.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define GROUP_LINE_BYTES 86

/* The lists that membership is judged by. */
enum { GROUP, HOSTS, MACHINES, SUBNETS, LIST_COUNT };

struct members {
	struct ctl *ctl;
	Pxe__ObjectList *list[LIST_COUNT];
	const Pxe__Group *group;
	bool *is_declared; /* for each machine that was seen */
	const char *key;   /* of the line that is being filled */
	char line[GROUP_LINE_BYTES + 80];
	size_t count;
};

/* ---- lines of names */

static void begin_names(struct members *members, const char *key)
{
	members->key = key;
	members->line[0] = '\0';
	members->count = 0;
}

static void add_name(struct members *members, const char *name)
{
	size_t used = strlen(members->line);

	if (used > 0 && used + strlen(name) >= GROUP_LINE_BYTES) {
		show_pair(members->ctl, members->key, members->line);
		members->key = "";
		used = 0;
	}
	snprintf(members->line + used, sizeof members->line - used, "%s%.63s", used > 0 ? " " : "",
		name);
	members->count++;
}

static void end_names(const struct members *members)
{
	show_pair(members->ctl, members->key, members->count > 0 ? members->line : "none");
}

/* ---- matching */

static int compare_machine(const void *key, const void *element)
{
	const ProtobufCBinaryData *mac = key, *other = &(*(Pxe__Machine *const *)element)->mac;
	size_t common = mac->len < other->len ? mac->len : other->len;
	int order = common > 0 ? memcmp(mac->data, other->data, common) : 0;

	return order != 0 ? order : (mac->len > other->len) - (mac->len < other->len);
}

static int order_machines(const void *a, const void *b)
{
	return compare_machine(&(*(Pxe__Machine *const *)a)->mac, b);
}

/* Marks it as declared. NULL: the machine was not seen. */
static const Pxe__Machine *take_machine(struct members *members, const ProtobufCBinaryData *mac)
{
	const Pxe__ObjectList *list = members->list[MACHINES];
	Pxe__Machine **found = list->n_machines == 0
				       ? NULL
				       : bsearch(mac, list->machines, list->n_machines,
						 sizeof(Pxe__Machine *), compare_machine);

	if (found == NULL)
		return NULL;
	members->is_declared[found - list->machines] = true;
	return *found;
}

static const char *subnet_of(const struct members *members, ProtobufCBinaryData ip)
{
	const Pxe__ObjectList *list = members->list[SUBNETS];

	for (size_t i = 0; ip.len == 4 && i < list->n_subnets; i++) {
		const Pxe__Subnet *subnet = list->subnets[i];
		if ((msg_ip4_get(ip) & text_ip4_mask(subnet->prefix_len)) ==
			msg_ip4_get(subnet->network_ip))
			return subnet->name;
	}
	return NULL;
}

/* Either of `host` and `machine` may be NULL. What the machine sent overrides what is declared. */
static bool matches(const struct members *members, const Pxe__Host *host,
	const Pxe__Machine *machine, ProtobufCBinaryData mac)
{
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;
	const char *subnet = NULL;

	who.mac = mac;
	if (host != NULL) {
		who.uuid = host->uuid;
		who.client_id = host->n_client_id > 0 ? host->client_id[0] : who.client_id;
		who.circuit_id = host->n_circuit_id > 0 ? host->circuit_id[0] : who.circuit_id;
		subnet = subnet_of(members, host->ip);
	}
	if (machine != NULL) {
		who.uuid = machine->uuid.len > 0 ? machine->uuid : who.uuid;
		who.has_arch = machine->has_arch;
		who.arch = machine->arch;
		who.vendor_class = (ProtobufCBinaryData){
			strlen(machine->vendor_class), (uint8_t *)machine->vendor_class};
		subnet = machine->subnet[0] != '\0' ? machine->subnet : subnet;
	}
	return match_holds(members->group->match, subnet, &who, host != NULL);
}

static bool host_matches(struct members *members, const Pxe__Host *host)
{
	const Pxe__ObjectList *seen = members->list[MACHINES];
	bool any = host->n_mac == 0 && matches(members, host, NULL, (ProtobufCBinaryData){0, NULL});

	for (size_t i = 0; i < host->n_mac; i++)
		any |= matches(members, host, take_machine(members, &host->mac[i]), host->mac[i]);
	for (size_t i = 0; host->uuid.len == 16 && i < seen->n_machines; i++) {
		const Pxe__Machine *machine = seen->machines[i];
		if (machine->uuid.len == 16 &&
			memcmp(machine->uuid.data, host->uuid.data, 16) == 0) {
			members->is_declared[i] = true;
			any |= matches(members, host, machine, machine->mac);
		}
	}
	return any;
}

/* Hosts by their name, other machines by their hardware address. */
static void print_matching(struct members *members)
{
	const Pxe__ObjectList *hosts = members->list[HOSTS], *seen = members->list[MACHINES];
	char mac[SHOW_BYTES];

	members->is_declared = calloc(seen->n_machines + 1, sizeof *members->is_declared);
	assert(members->is_declared != NULL);
	if (seen->n_machines > 0)
		qsort(seen->machines, seen->n_machines, sizeof(Pxe__Machine *), order_machines);
	begin_names(members, "matching");
	for (size_t i = 0; i < hosts->n_hosts; i++)
		if (host_matches(members, hosts->hosts[i]) &&
			!select_names_group(hosts->hosts[i], members->group->name))
			add_name(members, hosts->hosts[i]->name);
	for (size_t i = 0; i < seen->n_machines; i++)
		if (!members->is_declared[i] &&
			matches(members, NULL, seen->machines[i], seen->machines[i]->mac))
			add_name(members, show_mac(&seen->machines[i]->mac, mac));
	end_names(members);
	free(members->is_declared);
}

/* ---- the command */

static void print_members(struct members *members)
{
	const Pxe__ObjectList *hosts = members->list[HOSTS];
	const Pxe__Match *match = members->group->match;

	begin_names(members, "members");
	for (size_t i = 0; i < hosts->n_hosts; i++)
		if (select_names_group(hosts->hosts[i], members->group->name))
			add_name(members, hosts->hosts[i]->name);
	end_names(members);
	if (match == NULL)
		return;
	print_matching(members);
	if (match->n_user_class + match->n_client_id + match->n_circuit_id + match->n_remote_id >
		0) {
		ctl_note(members->ctl,
			"note: more machines may match. The cluster does not remember the user classes, "
			"client identifiers and relay information that machines send");
	}
}

int cmd_group_show(struct ctl *ctl, const struct invocation *in)
{
	static const Pxe__ObjectKind kinds[LIST_COUNT] = {[GROUP] = PXE__OBJECT_KIND__OBJECT_GROUP,
		[HOSTS] = PXE__OBJECT_KIND__OBJECT_HOST,
		[MACHINES] = PXE__OBJECT_KIND__OBJECT_MACHINE,
		[SUBNETS] = PXE__OBJECT_KIND__OBJECT_SUBNET};
	struct members members = {.ctl = ctl};
	int result = objects_show(ctl, in);

	if (ctl->format == CTL_JSON)
		return result;
	for (size_t i = 0; i < LIST_COUNT && result == CTL_OK; i++)
		result =
			client_list(ctl, kinds[i], i == GROUP ? in->args[0] : "", &members.list[i]);
	if (result == CTL_OK && members.list[GROUP]->n_groups == 1) {
		members.group = members.list[GROUP]->groups[0];
		print_members(&members);
	}
	for (size_t i = 0; i < LIST_COUNT; i++)
		pxe__object_list__free_unpacked(members.list[i], NULL);
	return result;
}
