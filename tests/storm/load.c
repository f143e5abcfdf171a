/* tests/storm/load.c: so many DHCP clients under way at once; each time one has its lease the next
 * one begins. How many leases a second are that, and how long does a client wait?
 *
 *     pxe_load --interface eth0 [--in-flight 50] [--clients N] [--seconds 5] [--within MS]
 *              [--renew-after SECONDS] [--first N] [--lease SECONDS] [--ipv6] [--leases FILE]
 *
 * Runs in a network namespace of its own, as root. Clients have numbers, from --first on, and
 * hardware addresses made of them. It ends after --seconds, or when --clients are through. --within:
 * they begin within that time, evenly, whatever becomes of each other. --renew-after: when all have
 * their leases it waits, lets each renew its own by broadcast, and tells of that only. Prints one
 * JSON object; exit code 0, or 2 if it could not begin.
 *
 * --ipv6: the clients use DHCPv6, without rapid commit; see STORM_LINK_IP6. --leases: writes a line
 * "MAC ADDRESS" for each client that got a lease. --lease: the lease time that DHCPv4 clients request.
 */
#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp4_build.h"
#include "proto/wire/dhcp/dhcp6_build.h"
#include "tests/client_packets.h"
#include "tests/storm/storm_dhcp.h"
#include "tests/storm/storm_link.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOAD_SLOTS_MAX   8192 /* the lower bits of an xid tell the slot */
#define LOAD_XID6_MASK   0xffffffu
#define LOAD_CLIENTS_MAX 1000000
#define LOAD_TICK_MS     10
#define LOAD_AGAIN_MS    1000  /* without an answer a client asks again, */
#define LOAD_TRIES       8     /* so often at most */
#define LOAD_LINGER_MS   10000 /* --within: so long after the last one began */

struct load_options {
	const char *interface, *leases;
	bool ipv6;
	uint64_t in_flight, clients, seconds, within_ms, renew_after_s, first, lease_s;
};

/* One client on its way: DISCOVER, OFFER, REQUEST, ACK; or REQUEST, ACK. In DHCPv6: SOLICIT,
 * ADVERTISE, REQUEST, REPLY; or REBIND, REPLY. */
struct load_slot {
	struct storm_dhcp_client client;
	ipaddr ip6;
	uint8_t server_id[DHCP6_DUID_MAX];
	size_t server_id_bytes;
	uint64_t began_us, sent_ms;
	uint32_t number; /* from 0 */
	unsigned tries;
	bool runs, requests;
};

struct load {
	struct load_options options;
	uv_loop_t loop;
	uv_timer_t ticker;
	struct storm_link *link;
	struct load_slot slot[LOAD_SLOTS_MAX];
	ipaddr *ip;        /* of each client */
	uint32_t *took_us; /* of each lease, as they came */
	size_t begun, acked, failed, naks, repeated;
	uint32_t xids;
	bool renews;
	uint64_t began_us, last_us; /* of this part of the run, and of its last ACK */
};

static int usage(const char *wrong)
{
	fprintf(stderr,
		"pxe_load: %s\n"
		"usage: pxe_load --interface NAME [--in-flight N] [--clients N] [--seconds N] "
		"[--within MS] [--renew-after SECONDS] [--first N] [--lease SECONDS] [--ipv6] "
		"[--leases FILE]\n",
		wrong);
	return 2;
}

/* 0, or 2 after saying what is wrong. */
static int read_options(int argc, char **argv, struct load_options *options)
{
	static const struct option known[] = {{"interface", required_argument, NULL, 'i'},
		{"in-flight", required_argument, NULL, 'n'},
		{"clients", required_argument, NULL, 'c'},
		{"seconds", required_argument, NULL, 's'}, {"within", required_argument, NULL, 'w'},
		{"renew-after", required_argument, NULL, 'r'},
		{"first", required_argument, NULL, 'f'}, {"ipv6", no_argument, NULL, '6'},
		{"leases", required_argument, NULL, 'l'}, {"lease", required_argument, NULL, 't'},
		{NULL, 0, NULL, 0}};
	int code, err = 0;

	*options =
		(struct load_options){.in_flight = 50, .clients = LOAD_CLIENTS_MAX, .seconds = 5};
	while (err == 0 && (code = getopt_long(argc, argv, "", known, NULL)) != -1) {
		switch (code) {
		case 'i': options->interface = optarg; break;
		case '6': options->ipv6 = true; break;
		case 'l': options->leases = optarg; break;
		case 'n': err = text_u64_parse(optarg, LOAD_SLOTS_MAX, &options->in_flight); break;
		case 'c': err = text_u64_parse(optarg, LOAD_CLIENTS_MAX, &options->clients); break;
		case 's': err = text_u64_parse(optarg, 3600, &options->seconds); break;
		case 'w': err = text_u64_parse(optarg, 60000, &options->within_ms); break;
		case 'r': err = text_u64_parse(optarg, 3600, &options->renew_after_s); break;
		case 'f': err = text_u64_parse(optarg, UINT32_MAX / 2, &options->first); break;
		case 't': err = text_u64_parse(optarg, UINT32_MAX, &options->lease_s); break;
		default: return usage("an option that is not known");
		}
	}
	if (err != 0 || optind != argc)
		return usage("a number is wrong, or there is a word too much");
	if (options->within_ms > 0 && options->clients > LOAD_SLOTS_MAX)
		return usage("--within needs --clients, 8192 at most");
	if (options->within_ms > 0)
		options->in_flight = options->clients;
	return options->interface != NULL ? 0 : usage("--interface is needed");
}

/* ---- a client */

static uint64_t now_us(void)
{
	return uv_hrtime() / 1000;
}

/* Of a client that has its address (RFC 2131 §4.3.6, REBINDING). */
static size_t encode_renewal(const struct storm_dhcp_client *client, uint8_t *ret_message)
{
	struct dhcp4_header header = {.op = DHCP4_BOOTREQUEST,
		.htype = 1,
		.hlen = 6,
		.xid = client->xid,
		.flags = DHCP4_FLAG_BROADCAST,
		.ciaddr = client->ip};
	struct dhcp4_builder builder;

	memcpy(header.chaddr, client->mac, sizeof client->mac);
	dhcp4_build_init(&builder, ret_message, STORM_DHCP_BYTES, STORM_DHCP_BYTES);
	dhcp4_build_header(&builder, &header);
	dhcp4_build_u8(&builder, DHCP4_MESSAGE_TYPE, DHCP4_REQUEST);
	return dhcp4_build_finish(&builder);
}

/* As an operating system with a DUID-LL. */
static size_t encode6(const struct load *load, const struct load_slot *slot, uint8_t *ret_message)
{
	static const uint16_t wanted[] = {DHCP6_DNS_SERVERS, DHCP6_DOMAIN_SEARCH, DHCP6_SOL_MAX_RT};
	enum dhcp6_type type = load->renews     ? DHCP6_REBIND
			       : slot->requests ? DHCP6_REQUEST
						: DHCP6_SOLICIT;
	uint8_t duid[10] = {0, DHCP6_DUID_LL, 0, 1};
	struct dhcp6_builder builder;

	memcpy(duid + 4, slot->client.mac, sizeof slot->client.mac);
	dhcp6_build_init(&builder, ret_message, STORM_DHCP_BYTES);
	dhcp6_build_header(&builder, type, slot->client.xid & LOAD_XID6_MASK);
	dhcp6_build_option(&builder, DHCP6_CLIENT_ID, duid, sizeof duid);
	if (type == DHCP6_REQUEST)
		dhcp6_build_option(
			&builder, DHCP6_SERVER_ID, slot->server_id, slot->server_id_bytes);
	dhcp6_build_u16(&builder, DHCP6_ELAPSED_TIME, (uint16_t)((slot->tries - 1) * 100));
	dhcp6_build_u16_list(
		&builder, DHCP6_OPTION_REQUEST, wanted, sizeof wanted / sizeof *wanted);
	dhcp6_build_open_ia(&builder, DHCP6_IA_NA, 1, 0, 0);
	if (slot->requests)
		dhcp6_build_address(&builder, slot->ip6, 0, 0);
	return dhcp6_build_finish(&builder);
}

static void send_message(struct load *load, struct load_slot *slot)
{
	uint8_t message[STORM_DHCP_BYTES];
	enum dhcp4_type type = slot->requests ? DHCP4_REQUEST : DHCP4_DISCOVER;
	size_t bytes = load->options.ipv6 ? encode6(load, slot, message)
		       : load->renews     ? encode_renewal(&slot->client, message)
					  : storm_dhcp_encode(&slot->client, type, message);

	slot->sent_ms = uv_now(&load->loop);
	if (load->options.ipv6)
		storm_link_multicast(load->link, slot->client.mac, message, bytes);
	else
		storm_link_broadcast(load->link, message, bytes);
}

static bool is_over(const struct load *load)
{
	uint64_t ran_us = now_us() - load->began_us;

	if (load->acked + load->failed >= load->options.clients)
		return true;
	if (load->options.within_ms > 0)
		return ran_us > (load->options.within_ms + LOAD_LINGER_MS) * 1000;
	return !load->renews && load->options.renew_after_s == 0 &&
	       ran_us > load->options.seconds * 1000000;
}

static void mac_of(const struct load *load, size_t number, uint8_t ret_mac[6])
{
	uint32_t named = (uint32_t)(load->options.first + number);
	const uint8_t mac[6] = {0x02, 0x4c, (uint8_t)(named >> 24), (uint8_t)(named >> 16),
		(uint8_t)(named >> 8), (uint8_t)named};

	memcpy(ret_mac, mac, sizeof mac);
}

static void begin(struct load *load, struct load_slot *slot)
{
	uint32_t number = (uint32_t)load->begun;

	slot->runs = load->begun < load->options.clients;
	if (!slot->runs)
		return;
	load->begun++;
	slot->client = (struct storm_dhcp_client){.who = STORM_DHCP_SYSTEM,
		.xid = ++load->xids * LOAD_SLOTS_MAX + (uint32_t)(slot - load->slot),
		.lease_s = (uint32_t)load->options.lease_s,
		.ip = ip_v4(load->ip[number])};
	mac_of(load, number, slot->client.mac);
	slot->ip6 = load->ip[number];
	slot->number = number;
	slot->tries = 1;
	slot->requests = load->renews;
	slot->began_us = now_us();
	send_message(load, slot);
}

static void on_leased(struct load *load, struct load_slot *slot, ipaddr ip)
{
	load->ip[slot->number] = ip;
	load->last_us = now_us();
	load->took_us[load->acked++] = (uint32_t)(load->last_us - slot->began_us);
	slot->runs = false;
	if (load->options.within_ms == 0)
		begin(load, slot);
}

static void on_message(void *ctx, const struct dhcp4_message *message)
{
	struct load *load = ctx;
	struct load_slot *slot = &load->slot[message->header.xid % LOAD_SLOTS_MAX];
	struct storm_dhcp_answer answer;

	if (!slot->runs || !storm_dhcp_read(&slot->client, message, &answer))
		return;
	if (answer.type == DHCP4_OFFER && !slot->requests) {
		slot->client.ip = answer.ip;
		slot->client.server = answer.server;
		slot->requests = true;
		send_message(load, slot);
	} else if (answer.type == DHCP4_NAK && slot->requests && !load->renews) {
		load->naks++;
		slot->requests = false;
		send_message(load, slot);
	} else if (answer.type == DHCP4_ACK && slot->requests) {
		on_leased(load, slot, answer.ip);
	}
}

/* 0 if the message gives no usable address. */
static ipaddr address_in(const struct dhcp6_message *message)
{
	struct dhcp6_bytes rest = message->options;
	struct dhcp6_address address;
	struct dhcp6_ia ia;

	if (!dhcp6_next_ia(&rest, DHCP6_IA_NA, &ia) || dhcp6_status(ia.options) != DHCP6_SUCCESS)
		return 0;
	while (dhcp6_next_address(&ia.options, &address))
		if (address.preferred_seconds > 0)
			return address.ip;
	return 0;
}

static void on_message6(void *ctx, const struct dhcp6_message *message)
{
	struct load *load = ctx;
	struct load_slot *slot = &load->slot[message->xid % LOAD_SLOTS_MAX];
	ipaddr ip = address_in(message);
	uint8_t mac[6];

	if (!slot->runs || message->xid != (slot->client.xid & LOAD_XID6_MASK) ||
		!dhcp6_duid_mac(message->client_id, mac) ||
		memcmp(mac, slot->client.mac, sizeof mac) != 0 || message->server_id.size == 0)
		return;
	if (ip == 0) {
		load->naks++; /* the client retransmits */
	} else if (message->type == DHCP6_ADVERTISE && !slot->requests) {
		memcpy(slot->server_id, message->server_id.data, message->server_id.size);
		slot->server_id_bytes = message->server_id.size;
		slot->ip6 = ip;
		slot->requests = true;
		slot->client.xid += LOAD_SLOTS_MAX; /* a new transaction (RFC 9915 §18.2.2) */
		send_message(load, slot);
	} else if (message->type == DHCP6_REPLY && slot->requests) {
		on_leased(load, slot, ip);
	}
}

/* ---- all of them */

static void repeat_who_waits(struct load *load)
{
	for (size_t i = 0; i < load->options.in_flight; i++) {
		struct load_slot *slot = &load->slot[i];
		if (!slot->runs || uv_now(&load->loop) - slot->sent_ms < LOAD_AGAIN_MS)
			continue;
		if (slot->tries++ < LOAD_TRIES) {
			load->repeated++;
			slot->client.secs = (uint16_t)slot->tries;
			send_message(load, slot);
			continue;
		}
		load->failed++;
		slot->runs = false;
		if (load->options.within_ms == 0)
			begin(load, slot);
	}
}

static void begin_who_is_due(struct load *load)
{
	uint64_t due = (now_us() - load->began_us) * load->options.clients /
		       (load->options.within_ms * 1000);

	while (load->begun < load->options.clients && load->begun <= due)
		begin(load, &load->slot[load->begun]);
}

static void on_tick(uv_timer_t *ticker)
{
	struct load *load = ticker->data;

	if (is_over(load)) {
		uv_timer_stop(ticker);
		uv_stop(&load->loop);
		return;
	}
	if (load->options.within_ms > 0)
		begin_who_is_due(load);
	repeat_who_waits(load);
}

static void run(struct load *load)
{
	load->begun = load->acked = load->failed = load->naks = load->repeated = 0;
	load->began_us = load->last_us = now_us();
	uv_update_time(&load->loop);
	uv_timer_start(&load->ticker, on_tick, LOAD_TICK_MS, LOAD_TICK_MS);
	for (size_t i = 0; load->options.within_ms == 0 && i < load->options.in_flight; i++)
		begin(load, &load->slot[i]);
	uv_run(&load->loop, UV_RUN_DEFAULT);
}

static int compare(const void *a, const void *b)
{
	uint32_t left = *(const uint32_t *)a, right = *(const uint32_t *)b;

	return (left > right) - (left < right);
}

static double percentile_ms(const struct load *load, size_t hundredths)
{
	size_t at = load->acked > 0 ? (load->acked - 1) * hundredths / 100 : 0;

	return load->acked > 0 ? load->took_us[at] / 1000.0 : 0;
}

static void report(struct load *load)
{
	double seconds = (double)(load->last_us - load->began_us) / 1e6;

	qsort(load->took_us, load->acked, sizeof *load->took_us, compare);
	printf("{\"acked\": %zu, \"seconds\": %.3f, \"per_s\": %.0f, \"failed\": %zu, "
	       "\"naks\": %zu, \"repeated\": %zu, \"p50_ms\": %.2f, \"p99_ms\": %.2f, "
	       "\"worst_ms\": %.2f}\n",
		load->acked, seconds, seconds > 0 ? (double)load->acked / seconds : 0, load->failed,
		load->naks, load->repeated, percentile_ms(load, 50), percentile_ms(load, 99),
		percentile_ms(load, 100));
}

static bool write_leases(const struct load *load)
{
	FILE *file = fopen(load->options.leases, "w");
	uint8_t mac[6];

	for (size_t i = 0; file != NULL && i < load->begun; i++) {
		mac_of(load, i, mac);
		if (load->ip[i] != 0)
			fprintf(file, "%s %s\n", TEXT_MAC(mac), TEXT_IP(load->ip[i]));
	}
	return file != NULL && fclose(file) == 0;
}

int main(int argc, char **argv)
{
	struct load *load = calloc(1, sizeof *load);
	int err = load == NULL ? 2 : read_options(argc, argv, &load->options);

	if (err != 0)
		return err;
	load->ip = calloc(load->options.clients, sizeof *load->ip);
	load->took_us = calloc(load->options.clients, sizeof *load->took_us);
	if (load->ip == NULL || load->took_us == NULL || uv_loop_init(&load->loop) != 0)
		return usage("no memory");
	uv_timer_init(&load->loop, &load->ticker);
	load->ticker.data = load;
	struct storm_link_config config = {.loop = &load->loop,
		.interface = load->options.interface,
		.ctx = load,
		.on_message = load->options.ipv6 ? NULL : on_message,
		.on_message6 = load->options.ipv6 ? on_message6 : NULL};
	err = storm_link_open(&config, &load->link);
	if (err != 0)
		return usage(strerror(-err));
	run(load);
	if (load->options.renew_after_s > 0) {
		uv_sleep((unsigned)load->options.renew_after_s * 1000);
		load->renews = true;
		run(load);
	}
	if (load->options.leases != NULL && !write_leases(load))
		return usage("cannot write the file of --leases");
	report(load);
	return 0;
}
