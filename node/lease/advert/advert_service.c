#include "node/lease/advert/advert_service.h"

#include "node/lease/advert/advert.h"
#include "node/lease/advert/advert_memory.h"
#include "node/link/packet/packet.h"
#include "node/log/log.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "store/transport/handles.h"

#include <errno.h>
#include <ifaddrs.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#define FRAMES_PER_TURN 64
#define FRAME_BYTES_MAX 9216
#define NEXT_HEADER_AT  6

#define FILE_BYTES_MAX (1u << 20)
#define ERROR_BYTES    256

struct boot_interface {
	int index;
	bool has_link;
	ipaddr link_local;
	uint8_t mac[IP6_MAC_BYTES];
};

struct advert_service {
	uv_loop_t *loop;
	struct replica *replica;
	const char *interface, *additional;
	int index;       /* of the interface that the sockets belong to; 0: they are closed */
	int packet_fd;   /* sends and receives */
	int group_fd;    /* only joins the routers' group, for switches that snoop MLD */
	uv_poll_t *poll; /* freed when it has closed */
	int error;       /* the errno that keeps this node from advertising; 0: none */
	Pxe__AdvertState logged;
	struct advert advert;
	struct advert_file *file;
};

/* ---- the file */

/* Keeps advert_memory.h across restarts, in the file `adverts` of an
 * interface's data directory. The file exists only while the memory has items.
 *
 * Edge. A worker thread writes the file. A change in the last second before a stop may be lost.
 */

struct advert_file {
	uv_loop_t *loop;
	uv_work_t work;
	char *path;
	char *text; /* what the file has, or is about to have; the worker reads it */
	bool is_writing, is_closed;
};

static void free_file(struct advert_file *file)
{
	free(file->path);
	free(file->text);
	free(file);
}

static void write_file(uv_work_t *work)
{
	const struct advert_file *file = work->data;
	char error[ERROR_BYTES];

	if (file->text[0] == '\0')
		(void)unlink(file->path);
	else if (file_replace_text(file->path, 0600, file->text, error, sizeof error) != 0)
		log_warn(
			"cannot save the advertised prefixes, so this node could not withdraw them "
			"after a restart: %s",
			error);
}

static void on_written(uv_work_t *work, int status)
{
	struct advert_file *file = work->data;
	(void)status;

	file->is_writing = false;
	if (file->is_closed)
		free_file(file);
}

/* Reads the file into `memory`. */
static struct advert_file *advert_file_open(
	uv_loop_t *loop, const char *directory, struct advert_memory *memory)
{
	struct advert_file *file = mem_calloc(1, sizeof *file);
	char error[ERROR_BYTES];

	file->loop = loop;
	file->work.data = file;
	file->path = mem_printf("%s/adverts", directory);
	int result = file_read_text(file->path, FILE_BYTES_MAX, &file->text, error, sizeof error);
	if (result != 0)
		file->text = mem_strdup("");
	if (result != 0 && result != -ENOENT)
		log_warn("cannot load the prefixes that were advertised before the restart: %s",
			error);
	advert_memory_read(memory, file->text, uv_now(loop));
	return file;
}

/* Writes the file if its text has changed. Call it about once a second. */
static void advert_file_save(struct advert_file *file, const struct advert_memory *memory)
{
	if (file->is_writing)
		return;
	char *text = advert_memory_text(memory, uv_now(file->loop));
	const bool has_changed = strcmp(text, file->text) != 0;

	free(file->text);
	file->text = text;
	if (has_changed)
		file->is_writing =
			uv_queue_work(file->loop, &file->work, write_file, on_written) == 0;
}

static void advert_file_close(struct advert_file *file)
{
	file->is_closed = true;
	if (!file->is_writing)
		free_file(file);
}

/* ---- the sockets */

static bool send_frame(
	void *ctx, const uint8_t mac[IP6_MAC_BYTES], const uint8_t *packet, size_t size)
{
	const struct advert_service *service = ctx;

	return packet_send(service->packet_fd, service->index, IP6_ETHERTYPE, mac, packet, size) ==
	       0;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct advert_service *service = poll->data;
	uint8_t body[FRAME_BYTES_MAX];
	struct packet_frame frame;
	bool more = true;
	(void)events;

	if (status < 0)
		packet_watch_on(poll, on_readable);
	for (unsigned i = 0; i < FRAMES_PER_TURN && more; i++)
		if (packet_receive(service->packet_fd, body, sizeof body, &frame, &more) > 0)
			advert_on_packet(&service->advert, frame.mac, body, frame.bytes,
				frame.has_checksum, uv_now(service->loop));
}

/* A descriptor, or a negative errno. */
static int join_routers(int index)
{
	struct ipv6_mreq group = {.ipv6mr_interface = (unsigned)index};
	int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -errno;
	ip_write(IP6_ALL_ROUTERS, group.ipv6mr_multiaddr.s6_addr);
	if (setsockopt(fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, &group, sizeof group) == 0)
		return fd;
	int result = -errno;
	close(fd);
	return result;
}

static void close_sockets(struct advert_service *service)
{
	if (service->poll != NULL)
		handles_close(free, service->poll, service->poll, NULL);
	if (service->packet_fd >= 0)
		packet_close_soon(service->loop, service->packet_fd);
	if (service->group_fd >= 0)
		close(service->group_fd);
	service->poll = NULL;
	service->packet_fd = service->group_fd = -1;
	service->index = 0;
}

/* 0, or a negative errno; then the caller closes what was opened. */
static int open_sockets(struct advert_service *service, int index)
{
	static const struct packet_filter filter = {.count = 7,
		.code = {BPF_STMT(BPF_LD | BPF_B | BPF_ABS, NEXT_HEADER_AT),
			BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IP6_ICMP, 0, 4),
			BPF_STMT(BPF_LD | BPF_B | BPF_ABS, IP6_HEADER_BYTES),
			BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ND_RS, 1, 0),
			BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ND_RA, 0, 1),
			BPF_STMT(BPF_RET | BPF_K, UINT16_MAX), BPF_STMT(BPF_RET | BPF_K, 0)}};

	service->group_fd = join_routers(index);
	if (service->group_fd < 0)
		return service->group_fd;
	service->packet_fd = packet_open(index, IP6_ETHERTYPE, &filter);
	if (service->packet_fd < 0)
		return service->packet_fd;
	uv_poll_t *poll = mem_calloc(1, sizeof *poll);
	int result = uv_poll_init(service->loop, poll, service->packet_fd);
	if (result < 0) {
		free(poll);
		return result;
	}
	poll->data = service;
	service->poll = poll;
	service->index = index;
	return uv_poll_start(poll, UV_READABLE, on_readable);
}

/* ---- the interface */

static void read_address(const struct ifaddrs *entry, struct boot_interface *found)
{
	if (entry->ifa_addr->sa_family == AF_PACKET) {
		const struct sockaddr_ll *link = (const void *)entry->ifa_addr;
		if (link->sll_halen != IP6_MAC_BYTES)
			return;
		found->index = link->sll_ifindex;
		found->has_link = (entry->ifa_flags & IFF_RUNNING) != 0;
		memcpy(found->mac, link->sll_addr, IP6_MAC_BYTES);
	} else if (entry->ifa_addr->sa_family == AF_INET6) {
		const struct sockaddr_in6 *address = (const void *)entry->ifa_addr;
		ipaddr ip = ip_read(address->sin6_addr.s6_addr, IP6_ADDRESS_BYTES);
		if (ip_is_link_local(ip))
			found->link_local = ip;
	}
}

/* Opens or closes the sockets, and sets the addresses in `view` if they are open. Returns 0 or an
 * errno. An interface without a link is no error here: node/failover/segment reports it. */
static int follow_interface(struct advert_service *service, struct advert_view *view)
{
	struct boot_interface found = {.index = 0};
	struct ifaddrs *list = NULL;

	if ((view->link.key != 0 || view->withdraws) && getifaddrs(&list) < 0)
		return errno;
	for (const struct ifaddrs *entry = list; entry != NULL; entry = entry->ifa_next)
		if (entry->ifa_addr != NULL && strcmp(entry->ifa_name, service->interface) == 0)
			read_address(entry, &found);
	if (list != NULL)
		freeifaddrs(list);
	if (!found.has_link || found.link_local == 0 || found.index != service->index)
		close_sockets(service);
	if (!found.has_link)
		return 0;
	if (found.link_local == 0)
		return EADDRNOTAVAIL;
	int result = service->index == 0 ? open_sockets(service, found.index) : 0;
	if (result < 0) {
		close_sockets(service);
		return -result;
	}
	view->link_local = found.link_local;
	memcpy(view->mac, found.mac, sizeof view->mac);
	return 0;
}

/* ---- the cluster */

static void add_peers(
	const struct replica_view *cluster, const char *additional, struct advert_view *view)
{
	for (unsigned i = 0; i < cluster->member_count; i++) {
		const struct replica_member_view *member = &cluster->member[i];
		const Pxe__PeerStatus *status = replica_status_on(member, additional);
		if (member->id == cluster->self || status->link_mac.len != IP6_MAC_BYTES)
			continue;
		struct advert_peer *peer = &view->peers[view->peer_count++];
		peer->id = member->id;
		memcpy(peer->mac, status->link_mac.data, sizeof peer->mac);
		peer->is_advertising = member->live && member->status.serving && status->serving &&
				       status->advert_link == view->link.key &&
				       status->advert_state == PXE__ADVERT_STATE__ADVERT_SENDING;
	}
}

static void log_state(struct advert_service *service)
{
	Pxe__PeerStatus status = PXE__PEER_STATUS__INIT;

	advert_service_fill_status(service, &status);
	if (status.advert_state == service->logged)
		return;
	service->logged = status.advert_state;
	if (status.advert_state == PXE__ADVERT_STATE__ADVERT_FAILED)
		log_warn("cannot send router advertisements on %s: %s", service->interface,
			service->error == EADDRNOTAVAIL ? "it has no IPv6 link-local address"
							: strerror(service->error));
	else if (status.advert_state == PXE__ADVERT_STATE__ADVERT_SENDING)
		log_info("sending router advertisements on %s, from %s", service->interface,
			TEXT_IP(service->advert.view.link.source));
	else if (status.advert_state == PXE__ADVERT_STATE__ADVERT_SILENT && status.router != 0)
		log_info("leaving router advertisements on %s to the router %s", service->interface,
			TEXT_IP(service->advert.routers.list[0].ip));
}

void advert_service_tick(
	struct advert_service *service, const struct replica_view *view, bool may_serve)
{
	const struct model *model = replica_model(service->replica);
	struct advert_view next = {.self = view->self};

	advert_review(&service->advert, model, may_serve ? model_member(model, view->self) : NULL,
		service->additional, &next, uv_now(service->loop));
	service->error = follow_interface(service, &next);
	add_peers(view, service->additional, &next);
	advert_step(&service->advert, &next, uv_now(service->loop));
	advert_file_save(service->file, &service->advert.memory);
	log_state(service);
}

void advert_service_on_firmware(struct advert_service *service, const uint8_t mac[6])
{
	advert_on_firmware(&service->advert, mac);
}

void advert_service_fill_status(const struct advert_service *service, Pxe__PeerStatus *status)
{
	advert_fill_status(&service->advert, status);
	if (service->error != 0 && status->advert_link != 0)
		status->advert_state = PXE__ADVERT_STATE__ADVERT_FAILED;
}

void advert_service_add_counts(const struct advert_service *service, uint64_t counts[ADVERT_COUNTS])
{
	for (size_t i = 0; i < ADVERT_COUNTS; i++)
		counts[i] += service->advert.counts[i];
}

void advert_service_each_counter(const uint64_t counts[ADVERT_COUNTS],
	void (*visit)(void *ctx, const char *name, uint64_t value), void *ctx)
{
	static const char *const names[ADVERT_COUNTS] = {
		[ADVERT_COUNT_SOLICITATIONS] = "advert_solicitations",
		[ADVERT_COUNT_ANSWERED] = "advert_answered",
		[ADVERT_COUNT_UNSOLICITED] = "advert_unsolicited",
		[ADVERT_COUNT_FIRMWARE] = "advert_to_firmware",
		[ADVERT_COUNT_FROM_ROUTERS] = "advert_from_routers",
		[ADVERT_COUNT_LIMITED] = "advert_rate_limited",
		[ADVERT_COUNT_MALFORMED] = "advert_malformed",
		[ADVERT_COUNT_SEND_FAILED] = "advert_send_failed",
	};

	for (size_t i = 0; i < ADVERT_COUNTS; i++)
		visit(ctx, names[i], counts[i]);
}

struct advert_service *advert_service_new(uv_loop_t *loop, struct replica *replica,
	const char *interface, const char *additional, const char *data_dir)
{
	struct advert_service *service = mem_calloc(1, sizeof *service);

	service->loop = loop;
	service->replica = replica;
	service->interface = interface;
	service->additional = additional;
	service->packet_fd = service->group_fd = -1;
	service->advert.ctx = service;
	service->advert.send = send_frame;
	service->file = advert_file_open(loop, data_dir, &service->advert.memory);
	return service;
}

/* An additional interface is closed as soon as its last subnet is removed. */
static void withdraw_last(struct advert_service *service)
{
	const struct model *model = replica_model(service->replica);
	struct advert_view last = {.self = service->advert.view.self};

	advert_review(&service->advert, model, model_member(model, last.self), service->additional,
		&last, uv_now(service->loop));
	if (last.withdraws && last.link.key == 0)
		advert_withdraw_now(&service->advert, uv_now(service->loop));
}

void advert_service_close(struct advert_service *service)
{
	if (service->additional[0] != '\0')
		withdraw_last(service);
	advert_file_close(service->file);
	close_sockets(service);
	free(service);
}
