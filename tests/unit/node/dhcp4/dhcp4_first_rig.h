/* tests/unit/node/dhcp4/dhcp4_first_rig.h: three nodes that make first OFFERs without the log. */
#ifndef TESTS_UNIT_NODE_DHCP4_DHCP4_FIRST_RIG_H
#define TESTS_UNIT_NODE_DHCP4_DHCP4_FIRST_RIG_H

#include "node/dhcp4/dhcp4_ahead.h"
#include "tests/unit/node/dhcp4/dhcp4_rig.h"

#define NODES 3

struct cluster {
	struct rig node[NODES];
};

/* Little is kept for declared hosts: the pool has plenty. */
static inline void put_settings(struct rig *rig, uint32_t reserve_percent)
{
	Pxe__Settings settings;
	uint8_t server_ip[4];
	Pxe__Put put = PXE__PUT__INIT;
	rig_settings_fill(&settings, PXE__DHCP_MODE__DHCP_ON, server_ip);
	settings.known_percent = 1;
	settings.next_member_id = 4;
	settings.reserve_percent = reserve_percent;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	rig_put(rig, &put);
}

static inline int setup(void **state)
{
	struct cluster *cluster = calloc(1, sizeof *cluster);
	assert_non_null(cluster);
	rig_init(&cluster->node[0]);
	rig_join(&cluster->node[0], 2);
	rig_join(&cluster->node[0], 3);
	for (size_t i = 1; i < NODES; i++)
		rig_init_peer(&cluster->node[i], &cluster->node[0], i + 1);
	put_settings(&cluster->node[0], 1); /* none is to be given */
	*state = cluster;
	return 0;
}

static inline int teardown(void **state)
{
	struct cluster *cluster = *state;
	for (size_t i = NODES; i > 0; i--)
		rig_fini(&cluster->node[i - 1]);
	free(cluster);
	return 0;
}

static inline const Pxe__Subnet *put_large(struct rig *rig)
{
	Pxe__Subnet subnet = PXE__SUBNET__INIT;
	uint8_t network_ip[4];
	Pxe__Put put = PXE__PUT__INIT;
	msg_ip4_put(IP(10, 64, 0, 0), network_ip);
	subnet.name = (char *)(uintptr_t) "large";
	subnet.network_ip = (ProtobufCBinaryData){4, network_ip};
	subnet.prefix_len = 12;
	put.object_case = PXE__PUT__OBJECT_SUBNET;
	put.subnet = &subnet;
	rig_put(rig, &put);
	rig_pool(rig, "large", "large", IP(10, 64, 0, 1), IP(10, 79, 255, 254));
	return model_subnet(rig->model, "large");
}

static inline uint32_t offer(struct rig *rig, unsigned client)
{
	struct ask ask = {.type = DHCP4_DISCOVER, .client = client, .xid = client};
	rig_send(rig, &ask);
	assert_false(rig->effects.has_proposal);
	rig_expect_reply(rig, DHCP4_OFFER);
	return rig->reply.header.yiaddr;
}

/* How many addresses are asked for; `ticket` gets their questions. */
static inline size_t ask_ahead(struct rig *rig, uint64_t *ticket)
{
	size_t count = 0;
	rig->keeps_probes = true;
	while (dhcp4_engine_ask_ahead(rig->engine, &rig->view, &rig->effects)) {
		assert_true(rig->effects.has_probe && count < DHCP4_AHEAD_READY_MAX);
		ticket[count++] = rig->effects.probe_ticket;
	}
	return count;
}

static inline void tell(struct rig *rig, uint64_t ticket, bool in_use)
{
	const struct dhcp4_heard heard = {.asked = true, .in_use = in_use, .mac = {2}};
	dhcp4_engine_on_probe(rig->engine, &rig->view, ticket, &heard, &rig->effects);
	rig_note_effects(rig);
}

#endif
