/* sim_firmware.c: how boot firmware gets an address: its timers, its `secs` field
 * and its reaction to a NAK. The values are those of tests/lab/rack.py.
 *
 *                 UEFI (EDK2)                        iPXE
 *   DISCOVER      waits 3 to 4, 8, 16 and 32 s       waits 1, 2, 4 and 8 s
 *   takes the     first OFFER, when the wait ends    first OFFER, but not in the first 2 s
 *   REQUEST       waits 4, 8, 16 and 32 s            waits 0.25 s, doubled up to 8 s
 *   secs          of the last DISCOVER or retry      4 per packet sent, plus 2 after an OFFER
 *   NAK           ends the boot                      starts again with a DISCOVER
 *
 * In DHCPv6 both take the first ADVERTISE at once, and iPXE repeats a SOLICIT like a REQUEST.
 *
 * Both use one transaction id for the whole exchange. From the ACK on, the client is an ordinary
 * one (sim_client.c) until it is switched on again or starts its next boot stage, which is iPXE.
 */
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_setup.h"
#include "tests/sim/cluster/sim_trace.h"

#define PROXY_WAIT_US (2 * (uint64_t)SIM_S) /* iPXE waits so long for proxy offers */
#define TRIES_MAX     6

struct kind {
	const char *vendor_class;
	uint16_t architecture;
	unsigned discover_ms[TRIES_MAX + 1], request_ms[TRIES_MAX + 1]; /* 0 ends the list */
};

static const struct kind kinds[] = {
	[SIM_FIRMWARE_UEFI] = {"PXEClient:Arch:00007:UNDI:003001", 7, {4000, 8000, 16000, 32000},
		{4000, 8000, 16000, 32000}},
	[SIM_FIRMWARE_IPXE] = {"PXEClient:Arch:00000:UNDI:002001", 0, {1000, 2000, 4000, 8000},
		{250, 500, 1000, 2000, 4000, 8000}},
};

static bool is_uefi(const struct sim_client *client)
{
	return client->firmware.running == SIM_FIRMWARE_UEFI;
}

static uint64_t elapsed_us(const struct sim *sim, const struct sim_client *client)
{
	return sim->now_us - client->firmware.started_us;
}

/* The machine falls through its boot order and tries the network again later. */
static void fail_boot(struct sim *sim, struct sim_client *client, const char *why)
{
	sim_trace(sim, SIM_TRACE_CLIENT, -1, (int)client->at, client->offered_ip, 0, why);
	client->firmware.failures++;
	client->firmware.lost_offer |= client->offered_ip != 0;
	sim_client_off(sim, client);
	sim_client_on(sim, client, sim_between(sim, 1000, 5000) * (uint64_t)SIM_MS);
}

static void update_secs(const struct sim *sim, struct sim_client *client)
{
	struct sim_firmware *firmware = &client->firmware;

	if (!is_uefi(client))
		firmware->secs = (uint16_t)(4 * firmware->sent + (client->offered_ip != 0 ? 2 : 0));
	else if (client->state == SIM_CLIENT_DISCOVER || client->tries > 0)
		firmware->secs = (uint16_t)((elapsed_us(sim, client) + SIM_S / 2) / SIM_S);
}

static void transmit(struct sim *sim, struct sim_client *client)
{
	const struct kind *kind = &kinds[client->firmware.running];
	bool requests = client->state == SIM_CLIENT_REQUEST;
	bool is_quick = !is_uefi(client) && sim_is_ipv6(sim, client->subnet);
	unsigned wait_ms =
		(requests || is_quick ? kind->request_ms : kind->discover_ms)[client->tries];
	struct sim_saying packet = {.type = requests ? DHCP4_REQUEST : DHCP4_DISCOVER,
		.requested = requests ? client->offered_ip : 0,
		.server = requests ? sim_ip(sim, 0, 1) : 0,
		.only = -1,
		.vendor_class = kind->vendor_class,
		.architecture = kind->architecture};

	if (wait_ms == 0) {
		fail_boot(sim, client, requests ? "boot fails: no ACK" : "boot fails: no OFFER");
		return;
	}
	bool is_first = ++client->firmware.sent == 1;
	/* EDK2 counts the ticks of a one-second timer that is already running. */
	if (is_first && is_uefi(client))
		wait_ms -= sim_random(sim, 1000);
	update_secs(sim, client);
	client->tries++;
	/* Some switch ports do not forward yet when the first packet is sent. */
	if (!is_first || !sim_chance(sim, 100))
		sim_client_say(sim, client, &packet);
	sim_client_set_timer(sim, client, wait_ms * (uint64_t)SIM_MS);
}

static void enter(struct sim *sim, struct sim_client *client, enum sim_client_state state)
{
	client->state = state;
	client->tries = 0;
	client->asked_us = sim->now_us;
	transmit(sim, client);
}

void sim_firmware_start(struct sim *sim, struct sim_client *client, enum sim_firmware_kind kind)
{
	client->firmware.running = kind;
	client->firmware.sent = 0;
	client->firmware.started_us = client->began_us = sim->now_us;
	client->offered_ip = 0;
	client->xid = (uint32_t)sim_random64(sim) | 1;
	enter(sim, client, SIM_CLIENT_DISCOVER);
}

void sim_firmware_on_timer(struct sim *sim, struct sim_client *client)
{
	if (client->state == SIM_CLIENT_DISCOVER && client->offered_ip != 0 &&
		(is_uefi(client) || elapsed_us(sim, client) > PROXY_WAIT_US))
		enter(sim, client, SIM_CLIENT_REQUEST);
	else
		transmit(sim, client);
}

void sim_firmware_on_offer(struct sim *sim, struct sim_client *client, ipaddr ip)
{
	if (client->offered_ip == 0) {
		sim->counts.offers++;
		client->offered_ip = ip;
	}
	if (sim_is_ipv6(sim, client->subnet) ||
		(!is_uefi(client) && elapsed_us(sim, client) > PROXY_WAIT_US))
		enter(sim, client, SIM_CLIENT_REQUEST);
}

void sim_firmware_on_nak(struct sim *sim, struct sim_client *client)
{
	if (is_uefi(client))
		fail_boot(sim, client, "boot fails: NAK");
	else
		sim_firmware_start(sim, client, SIM_FIRMWARE_IPXE);
}

void sim_firmware_install(struct sim *sim, unsigned permille, unsigned uefi_permille)
{
	for (unsigned i = 0; i < sim->client_count; i++)
		if (sim->client[i].booting == NULL && sim_chance(sim, permille))
			sim->client[i].firmware.installed = sim_chance(sim, uefi_permille)
								    ? SIM_FIRMWARE_UEFI
								    : SIM_FIRMWARE_IPXE;
}

void sim_firmware_remove(struct sim *sim)
{
	for (unsigned i = 0; i < sim->client_count; i++) {
		struct sim_client *client = &sim->client[i];

		if (client->firmware.running != SIM_FIRMWARE_NONE)
			sim_client_set_timer(sim, client, 1 + sim_random(sim, SIM_S));
		client->firmware.installed = client->firmware.running = SIM_FIRMWARE_NONE;
	}
}
