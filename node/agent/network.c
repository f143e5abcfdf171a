#include "node/agent/network.h"

#include "node/agent/lldp.h"
#include "node/agent/sysfs.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/host/process.h"
#include "proto/value/edit_message.h"

#include <arpa/inet.h>
#include <glob.h>
#include <linux/if_ether.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CARDS        "/sys/class/net/"
#define CARD_WAIT_S  60
#define LLDP_WAIT_MS 40000 /* switches advertise every 30 s, and a link takes time to come up */

/* Returns whether the first card is the one that booted. */
static bool list_cards(const struct job *job, Pxe__Hardware *hardware)
{
	bool is_found = false;
	uint8_t mac[6];
	glob_t cards;

	glob(CARDS "*", 0, NULL, &cards);
	for (size_t i = 0; i < cards.gl_pathc; i++) {
		const char *card = cards.gl_pathv[i], *driver = SYSFS_LINK(card, "device/driver");
		if (driver[0] == '\0' || text_mac_parse(SYSFS_TEXT(card, "address"), mac) != 0)
			continue;
		bool has_booted = !is_found && strcmp(TEXT_MAC(mac), job->mac) == 0;
		size_t at = has_booted ? 0 : hardware->n_nics;
		ARRAY_INSERT(hardware->nics, hardware->n_nics, at);
		Pxe__Nic *nic = hardware->nics[at] = edit_new(&pxe__nic__descriptor);
		edit_set_text(&nic->name, basename(card));
		edit_set_text(&nic->driver, driver);
		edit_set_bytes(&nic->mac, mac, sizeof mac);
		is_found = is_found || has_booted;
	}
	globfree(&cards);
	return is_found;
}

void network_start(struct job *job)
{
	bool is6 = strchr(job->nodes[0], '[') != NULL;
	char name[IF_NAMESIZE] = "";

	for (unsigned waited_s = 0; name[0] == '\0'; waited_s++) {
		Pxe__Hardware *hardware = edit_new(&pxe__hardware__descriptor);

		if (list_cards(job, hardware))
			snprintf(name, sizeof name, "%s", hardware->nics[0]->name);
		else if (waited_s == CARD_WAIT_S)
			job_fail(job,
				"no network card has the address %s: its driver or firmware is missing",
				job->mac);
		else
			clock_sleep_ms(1000);
		pxe__hardware__free_unpacked(hardware, NULL);
	}
	printf("pxe-agent: waiting for an IPv%c address on %s (%s)\n", is6 ? '6' : '4', name,
		job->mac);
	/* The daemon would keep our pipe open. */
	free(job_run(job, PROCESS_WORDS("sh", "-c", "exec dhcpcd \"$@\" >&2", "sh",
				  is6 ? "-6" : "-4", "--waitip", "--timeout", "0", name)));
	free(job_request(job, "", NULL));
}

/* Only the card that booted may get addresses and routes. */
static void listen_on(int fd, const Pxe__Nic *nic, bool has_booted)
{
	struct packet_mreq group = {(int)if_nametoindex(nic->name), PACKET_MR_MULTICAST, ETH_ALEN,
		{0x01, 0x80, 0xc2, 0, 0, 0x0e}};
	char *setting = mem_printf("net.ipv6.conf.%s.disable_ipv6=1", nic->name);

	if (!has_booted) {
		process_run(PROCESS_WORDS("sysctl", "-w", setting), NULL, NULL, NULL);
		process_run(PROCESS_WORDS("ip", "link", "set", nic->name, "up"), NULL, NULL, NULL);
	}
	setsockopt(fd, SOL_PACKET, PACKET_ADD_MEMBERSHIP, &group, sizeof group);
	free(setting);
}

/* Returns whether every card has a neighbour now. */
static bool receive(int fd, Pxe__Hardware *hardware)
{
	struct sockaddr_ll from = {0};
	uint8_t data[ETH_DATA_LEN];
	bool is_complete = true;

	poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 500);
	ssize_t bytes = recvfrom(fd, data, sizeof data, MSG_DONTWAIT, (struct sockaddr *)&from,
		&(socklen_t){sizeof from});
	for (size_t i = 0; i < hardware->n_nics; i++) {
		Pxe__Nic *nic = hardware->nics[i];

		if (bytes > 0 && (int)if_nametoindex(nic->name) == from.sll_ifindex)
			lldp_decode(data, (size_t)bytes, nic);
		is_complete = is_complete && nic->switch_port[0] != '\0';
	}
	return is_complete;
}

void network_inspect(struct job *job, Pxe__Hardware *hardware)
{
	int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, htons(ETH_P_LLDP));
	uint64_t wait_ms = LLDP_WAIT_MS, speed;

	if (fd < 0)
		job_fail(job, "cannot open a packet socket");
	if (job->lldp_wait[0] != '\0' && text_duration_parse(job->lldp_wait, &wait_ms) != 0)
		job_fail(job, "lldp_wait=%s is not a duration such as 40s", job->lldp_wait);
	list_cards(job, hardware);
	for (size_t i = 0; i < hardware->n_nics; i++)
		listen_on(fd, hardware->nics[i], i == 0);
	job_log(job, "listening for LLDP for up to %s", TEXT_DURATION(wait_ms));
	for (uint64_t end_ms = clock_now_ms() + wait_ms;
		!receive(fd, hardware) && clock_now_ms() < end_ms;) {
	}
	close(fd);
	for (size_t i = 0; i < hardware->n_nics; i++) {
		Pxe__Nic *nic = hardware->nics[i];
		char *card = mem_printf(CARDS "%s", nic->name);

		nic->link = strcmp(SYSFS_TEXT(card, "carrier"), "1") == 0;
		if (text_u64_parse(SYSFS_TEXT(card, "speed"), INT32_MAX, &speed) == 0)
			nic->speed_mbps = (uint32_t)speed;
		free(card);
	}
}
