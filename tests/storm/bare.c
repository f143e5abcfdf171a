/* tests/storm/bare.c: the least that servers of DHCP can do, to tell how fast this machine could be
 * at all. No pools, no profiles, no fail-over: each client gets the next address.
 *
 *     pxe_bare --interface eth0 --address IP [--store DIR --peer IP --peer IP] [--probe]
 *     pxe_bare --interface eth0 --address IP --store DIR        who follows the one that answers
 *
 * With --store a lease is acknowledged once it is on the disk here and at one peer, by the means
 * that nodes have: LMDB, synced, and ZeroMQ with CURVE; who waits for that is written together.
 * Without, it only answers. With --probe it sends the two ARP probes of each lease, and waits for
 * no answer. All read what clients broadcast, and answers leave as frames, as at nodes. Ends when
 * it is killed.
 */
#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp4_build.h"
#include "proto/wire/packet/arp.h"
#include "proto/wire/packet/udp4.h"
#include "tests/client_packets.h"

#include <arpa/inet.h>
#include <errno.h>
#include <getopt.h>
#include <lmdb.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <zmq.h>

#define BARE_PORT         7440
#define BARE_PACKETS      64 /* taken, and sent, at once */
#define BARE_PEERS        2
#define BARE_FIRST_IP     0x0a4e0001u /* 10.78.0.1 */
#define BARE_MTU          1500
#define BARE_BUFFER_BYTES (4 << 20) /* no request is lost */
#define BARE_MAP_BYTES    ((size_t)1 << 30)

/* What is kept of a lease. */
struct bare_record {
	uint8_t mac[6];
	uint8_t filler[2];
	uint32_t ip, lease_s;
	uint8_t rest[48]; /* a lease of pxed has about so much */
};

struct bare_packets {
	uint8_t bytes[BARE_PACKETS][BARE_MTU];
	struct iovec part[BARE_PACKETS];
	struct mmsghdr message[BARE_PACKETS];
	unsigned count;
};

struct bare {
	const char *interface;
	uint32_t address, peer[BARE_PEERS];
	unsigned peer_count;
	int udp, frames;
	bool probes;
	MDB_env *env; /* NULL: leases are not stored */
	MDB_dbi leases;
	void *zmq, *link[BARE_PEERS];
	uint64_t written, told[BARE_PEERS]; /* leases: by us, and as the peers say */
	uint32_t next_ip;
	struct sockaddr_ll everybody, everybody_arp;
	struct bare_packets heard, offers, acks, arp;
	struct bare_record record[BARE_PACKETS];
};

static void fail(const char *what)
{
	fprintf(stderr, "pxe_bare: %s: %s\n", what, strerror(errno));
	exit(1);
}

static void check(const char *what, int error)
{
	if (error == 0)
		return;
	fprintf(stderr, "pxe_bare: %s: %s\n", what, mdb_strerror(error));
	exit(1);
}

static void open_store(struct bare *bare, const char *directory)
{
	MDB_txn *txn;

	check("--store", mdb_env_create(&bare->env));
	check("--store", mdb_env_set_mapsize(bare->env, BARE_MAP_BYTES));
	check("--store", mdb_env_open(bare->env, directory, 0, 0600));
	check("--store", mdb_txn_begin(bare->env, NULL, 0, &txn));
	check("--store", mdb_dbi_open(txn, NULL, 0, &bare->leases));
	check("--store", mdb_txn_commit(txn));
}

static void read_options(int argc, char **argv, struct bare *bare)
{
	static const struct option known[] = {{"interface", required_argument, NULL, 'i'},
		{"address", required_argument, NULL, 'a'}, {"peer", required_argument, NULL, 'p'},
		{"store", required_argument, NULL, 's'}, {"probe", no_argument, NULL, 'r'},
		{NULL, 0, NULL, 0}};
	bool is_wrong = false;
	int code;

	while ((code = getopt_long(argc, argv, "", known, NULL)) != -1)
		if (code == 'i')
			bare->interface = optarg;
		else if (code == 'a')
			is_wrong |= text_ip4_parse(optarg, &bare->address) != 0;
		else if (code == 'p' && bare->peer_count < BARE_PEERS)
			is_wrong |= text_ip4_parse(optarg, &bare->peer[bare->peer_count++]) != 0;
		else if (code == 's')
			open_store(bare, optarg);
		else if (code == 'r')
			bare->probes = true;
		else
			is_wrong = true;
	if (is_wrong || bare->interface == NULL || bare->address == 0) {
		fprintf(stderr, "pxe_bare: --interface and --address are needed, --store, "
				"--peer and --probe allowed\n");
		exit(2);
	}
}

/* ---- packets */

static void prepare(struct bare_packets *packets, struct sockaddr_ll *to)
{
	for (size_t i = 0; i < BARE_PACKETS; i++) {
		packets->part[i] = (struct iovec){packets->bytes[i], BARE_MTU};
		packets->message[i].msg_hdr =
			(struct msghdr){.msg_iov = &packets->part[i], .msg_iovlen = 1};
		if (to != NULL) {
			packets->message[i].msg_hdr.msg_name = to;
			packets->message[i].msg_hdr.msg_namelen = sizeof *to;
		}
	}
}

static void send_all(struct bare *bare, struct bare_packets *packets)
{
	if (packets->count > 0 && sendmmsg(bare->frames, packets->message, packets->count, 0) < 0)
		fail("sendmmsg");
	packets->count = 0;
}

static void put_answer(struct bare *bare, struct bare_packets *packets,
	const struct dhcp4_message *request, enum dhcp4_type type, uint32_t ip)
{
	struct dhcp4_header header = request->header;
	struct dhcp4_builder builder;
	const struct udp4_flow flow = {.source = bare->address,
		.destination = INADDR_BROADCAST,
		.source_port = DHCP4_SERVER_PORT,
		.destination_port = DHCP4_CLIENT_PORT};
	unsigned at = packets->count++;
	uint8_t *payload = packets->bytes[at] + UDP4_HEADERS_BYTES;

	header.op = DHCP4_BOOTREPLY;
	header.yiaddr = ip;
	header.siaddr = bare->address;
	dhcp4_build_init(
		&builder, payload, BARE_MTU - UDP4_HEADERS_BYTES, BARE_MTU - UDP4_HEADERS_BYTES);
	dhcp4_build_header(&builder, &header);
	dhcp4_build_u8(&builder, DHCP4_MESSAGE_TYPE, (uint8_t)type);
	dhcp4_build_ip4(&builder, DHCP4_SERVER_ID, bare->address);
	dhcp4_build_u32(&builder, DHCP4_LEASE_SECONDS, 3600);
	dhcp4_build_ip4(&builder, DHCP4_SUBNET_MASK, 0xfff00000u);
	size_t bytes = dhcp4_build_finish(&builder);
	udp4_headers_encode(&flow, 0, payload, bytes, packets->bytes[at]);
	packets->part[at].iov_len = UDP4_HEADERS_BYTES + bytes;
}

static void put_probe(struct bare *bare, uint32_t ip)
{
	static const uint8_t mac[ARP_MAC_BYTES] = {0x02};
	struct arp_packet probe = arp_probe(mac, ip);
	unsigned at = bare->arp.count++;

	arp_encode(&probe, bare->arp.bytes[at]);
	bare->arp.part[at].iov_len = ARP_BYTES;
}

/* ---- the disks of a majority */

static bool has_majority(const struct bare *bare)
{
	for (unsigned i = 0; i < bare->peer_count; i++)
		if (bare->told[i] == bare->written)
			return true;
	return bare->peer_count == 0;
}

static void hear_peers(struct bare *bare)
{
	zmq_pollitem_t wait[BARE_PEERS];

	for (unsigned i = 0; i < bare->peer_count; i++)
		wait[i] = (zmq_pollitem_t){.socket = bare->link[i], .events = ZMQ_POLLIN};
	if (zmq_poll(wait, (int)bare->peer_count, -1) < 0)
		fail("zmq_poll");
	for (unsigned i = 0; i < bare->peer_count; i++)
		while (zmq_recv(bare->link[i], &bare->told[i], sizeof bare->told[i], ZMQ_DONTWAIT) >
			0)
			;
}

static void store(struct bare *bare, struct bare_record *record, size_t count)
{
	MDB_txn *txn;

	check("a lease", mdb_txn_begin(bare->env, NULL, 0, &txn));
	for (size_t i = 0; i < count; i++) {
		MDB_val key = {sizeof record[i].ip, &record[i].ip};
		MDB_val value = {sizeof record[i], &record[i]};
		check("a lease", mdb_put(txn, bare->leases, &key, &value, 0));
	}
	check("a lease", mdb_txn_commit(txn));
	bare->written += count;
}

static void store_with_peers(struct bare *bare)
{
	size_t count = bare->acks.count;

	if (bare->env == NULL || count == 0)
		return;
	for (unsigned i = 0; i < bare->peer_count; i++)
		if (zmq_send(bare->link[i], bare->record, count * sizeof *bare->record, 0) < 0)
			fail("a peer");
	store(bare, bare->record, count);
	while (!has_majority(bare))
		hear_peers(bare);
}

/* ---- what comes */

static void answer(struct bare *bare, const struct dhcp4_message *request)
{
	uint32_t ip = 0;

	if (bare->probes) /* one with the DISCOVER, one with the REQUEST */
		put_probe(bare, bare->next_ip);
	if (request->type == DHCP4_DISCOVER) {
		put_answer(bare, &bare->offers, request, DHCP4_OFFER, bare->next_ip++);
	} else if (request->type == DHCP4_REQUEST &&
		   dhcp4_ip4(request, DHCP4_REQUESTED_ADDRESS, &ip)) {
		struct bare_record *record = &bare->record[bare->acks.count];
		*record = (struct bare_record){.ip = ip, .lease_s = 3600};
		memcpy(record->mac, request->header.chaddr, sizeof record->mac);
		put_answer(bare, &bare->acks, request, DHCP4_ACK, ip);
	}
}

static void hear_clients(struct bare *bare, bool answers)
{
	int count = recvmmsg(bare->udp, bare->heard.message, BARE_PACKETS, MSG_WAITFORONE, NULL);

	for (int i = 0; i < count; i++) {
		struct dhcp4_message request;
		if (dhcp4_decode(bare->heard.bytes[i], bare->heard.message[i].msg_len, &request) ==
				DHCP4_OK &&
			answers)
			answer(bare, &request);
	}
}

static void lead(struct bare *bare)
{
	for (;;) {
		hear_clients(bare, true);
		send_all(bare, &bare->offers);
		store_with_peers(bare);
		send_all(bare, &bare->acks);
		send_all(bare, &bare->arp);
	}
}

static void follow(struct bare *bare)
{
	zmq_pollitem_t wait[] = {{.fd = bare->udp, .events = ZMQ_POLLIN},
		{.socket = bare->link[0], .events = ZMQ_POLLIN}};

	while (zmq_poll(wait, 2, -1) > 0) {
		if (wait[0].revents != 0)
			hear_clients(bare, false);
		int bytes = wait[1].revents == 0 ? 0
						 : zmq_recv(bare->link[0], bare->record,
							   sizeof bare->record, ZMQ_DONTWAIT);
		if (bytes > 0) {
			store(bare, bare->record, (size_t)bytes / sizeof *bare->record);
			if (zmq_send(bare->link[0], &bare->written, sizeof bare->written, 0) < 0)
				return;
		}
	}
}

/* ---- sockets */

static void open_clients(struct bare *bare)
{
	struct sockaddr_in all = {.sin_family = AF_INET, .sin_port = htons(DHCP4_SERVER_PORT)};
	int bytes = BARE_BUFFER_BYTES;

	bare->everybody = (struct sockaddr_ll){.sll_family = AF_PACKET,
		.sll_protocol = htons(ETHERTYPE_IP),
		.sll_ifindex = (int)if_nametoindex(bare->interface),
		.sll_halen = ARP_MAC_BYTES,
		.sll_addr = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff}};
	bare->everybody_arp = bare->everybody;
	bare->everybody_arp.sll_protocol = htons(ARP_ETHERTYPE);
	bare->frames = socket(AF_PACKET, SOCK_DGRAM, 0);
	bare->udp = socket(AF_INET, SOCK_DGRAM, 0);
	if (bare->udp < 0 || bare->frames < 0 ||
		setsockopt(bare->udp, SOL_SOCKET, SO_BINDTODEVICE, bare->interface,
			(socklen_t)strlen(bare->interface)) < 0 ||
		setsockopt(bare->udp, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof bytes) < 0 ||
		bind(bare->udp, (struct sockaddr *)&all, sizeof all) < 0)
		fail("DHCP's port");
	prepare(&bare->heard, NULL);
	prepare(&bare->offers, &bare->everybody);
	prepare(&bare->acks, &bare->everybody);
	prepare(&bare->arp, &bare->everybody_arp);
}

/* Who answers connects to who follows it. The server's keys are those of ZeroMQ's manual: nothing is
 * kept from anybody here, only the work is the same. */
static void link_nodes(struct bare *bare)
{
	static const char server[] = "rq:rM>}U?@Lns47E1%kR.o@n%FcmmsL/@{H8]yf7";
	static const char secret[] = "JTKVSB%%)wK0E.X)V>+}o?pNmC{O&4W4b!Ni{Lh6";
	char public[41], own[41], where[64];
	int on = 1;
	bool leads = bare->peer_count > 0;

	bare->zmq = zmq_ctx_new();
	for (unsigned i = 0; i < (leads ? bare->peer_count : 1); i++) {
		uint32_t ip = htonl(leads ? bare->peer[i] : bare->address);
		void *link = bare->link[i] = zmq_socket(bare->zmq, ZMQ_PAIR);
		snprintf(where, sizeof where, "tcp://%s:%d", inet_ntoa((struct in_addr){ip}),
			BARE_PORT);
		if (leads && (zmq_curve_keypair(public, own) != 0 ||
				     zmq_setsockopt(link, ZMQ_CURVE_PUBLICKEY, public, 41) != 0 ||
				     zmq_setsockopt(link, ZMQ_CURVE_SECRETKEY, own, 41) != 0 ||
				     zmq_setsockopt(link, ZMQ_CURVE_SERVERKEY, server, 41) != 0))
			fail("CURVE");
		if (!leads && (zmq_setsockopt(link, ZMQ_CURVE_SERVER, &on, sizeof on) != 0 ||
				      zmq_setsockopt(link, ZMQ_CURVE_SECRETKEY, secret, 41) != 0))
			fail("CURVE");
		if ((leads ? zmq_connect(link, where) : zmq_bind(link, where)) != 0)
			fail(where);
	}
}

int main(int argc, char **argv)
{
	static struct bare bare = {.next_ip = BARE_FIRST_IP};

	read_options(argc, argv, &bare);
	open_clients(&bare);
	if (bare.env != NULL)
		link_nodes(&bare);
	if (bare.env != NULL && bare.peer_count == 0)
		follow(&bare);
	else
		lead(&bare);
	return 0;
}
