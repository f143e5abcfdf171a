#include "node/files/nfs/nfs_ports.h"

#include "node/log/log.h"
#include "proto/base/array.h"
#include "proto/base/net.h"
#include "proto/host/packet_info.h"
#include "proto/host/port_holder.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#define AGAIN_TICKS  30u
#define ANSWER_TICKS 5u /* systemd may have to start rpcbind first */
#define BACKLOG      1024
#define BATCH        64u /* connections or datagrams that one thread takes before others may */

/* ---- this host's rpcbind */

#define CALL_BYTES     56
#define RESERVED_FIRST 600
#define RESERVED_END   1024

static const uint32_t programs[] = {NFS_PROGRAM, NFS_MOUNT_PROGRAM};
#define PROGRAMS (ARRAY_COUNT(programs))
_Static_assert(NFS_RPCBIND_ALL == (1u << PROGRAMS) - 1, "a bit for each");

static int open_socket(uint16_t portmap_port)
{
	struct sockaddr_in address = net_address4(INADDR_LOOPBACK, 0);
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -1;
	/* Without the right to, from any port: then it can be registered, and not withdrawn. */
	for (uint16_t port = RESERVED_FIRST; port < RESERVED_END; port++) {
		address.sin_port = htons(port);
		if (bind(fd, (struct sockaddr *)&address, sizeof address) == 0)
			break;
	}
	address.sin_port = htons(portmap_port);
	if (connect(fd, (struct sockaddr *)&address, sizeof address) == 0)
		return fd;
	close(fd);
	return -1;
}

/* The number of the call is the program for GETPORT, whose answer counts, and else 0. */
static void ask(int fd, uint32_t procedure, uint32_t program)
{
	const uint32_t words[CALL_BYTES / 4] = {procedure == NFS_PORTMAP_GETPORT ? program : 0, 0,
		2, NFS_PORTMAP, 2, procedure, 0, 0, 0, 0, program, NFS_VERSION, IPPROTO_TCP,
		NFS_PORT};
	uint8_t call[CALL_BYTES];
	struct cursor_writer writer;
	cursor_writer_init(&writer, call, sizeof call);
	for (unsigned i = 0; i < CALL_BYTES / 4; i++)
		cursor_put_u32(&writer, words[i]);
	(void)send(fd, call, sizeof call, MSG_NOSIGNAL);
}

/* SET is refused where there is a port already: so the one that is there then is asked for. */
int nfs_rpcbind_begin(uint16_t portmap_port)
{
	int fd = open_socket(portmap_port);
	for (unsigned i = 0; i < PROGRAMS && fd >= 0; i++) {
		ask(fd, NFS_PORTMAP_SET, programs[i]);
		ask(fd, NFS_PORTMAP_GETPORT, programs[i]);
	}
	return fd;
}

unsigned nfs_rpcbind_end(int fd)
{
	uint8_t answer[64];
	unsigned registered = 0;
	ssize_t got;
	while ((got = recv(fd, answer, sizeof answer, 0)) > 0) {
		struct cursor_reader reader;
		cursor_reader_init(&reader, answer, (size_t)got);
		uint32_t program = cursor_u32(&reader);
		/* REPLY, ACCEPTED, no verifier, SUCCESS; then the port. */
		const uint32_t expected[] = {1, 0, 0, 0, 0, NFS_PORT};
		bool is_ours = true;
		for (unsigned i = 0; i < ARRAY_COUNT(expected); i++)
			is_ours = is_ours && cursor_u32(&reader) == expected[i];
		for (unsigned i = 0; i < PROGRAMS; i++)
			registered |= (unsigned)(is_ours && program == programs[i]) << i;
	}
	close(fd);
	return registered;
}

void nfs_rpcbind_withdraw(uint16_t portmap_port, unsigned which)
{
	int fd = open_socket(portmap_port);
	if (fd < 0)
		return;
	for (unsigned i = 0; i < PROGRAMS; i++)
		if ((which >> i & 1) != 0)
			ask(fd, NFS_PORTMAP_UNSET, programs[i]);
	close(fd);
}

/* ---- the ports */

static bool is_udp(enum nfs_port port)
{
	return port == NFS_PORT_MAP_UDP || port == NFS_PORT_MAP_UDP6;
}

void nfs_ports_init(
	struct nfs_ports *ports, int epoll, ipaddr address, uint16_t port, uint16_t portmap_port)
{
	*ports = (struct nfs_ports){.epoll = epoll,
		.address = address,
		.number = {port, portmap_port, portmap_port, port, portmap_port, portmap_port},
		.rpcbind = -1};
	pthread_mutex_init(&ports->lock, NULL);
	for (unsigned i = 0; i < NFS_PORTS; i++) {
		ports->watch[i].fd = -1;
		ports->watch[i].kind = is_udp(i) ? NFS_WATCH_DATAGRAM : NFS_WATCH_ACCEPT;
	}
}

/* ---- opening and closing */

static void complain(struct nfs_ports *ports, enum nfs_port port, int error)
{
	char holder[128] = "";
	int protocol = port == NFS_PORT_MAP_UDP ? IPPROTO_UDP : IPPROTO_TCP;
	if (ports->told[port])
		return;
	ports->told[port] = true;
	if (error == -EADDRINUSE)
		(void)port_holder(protocol, ports->number[port], holder, sizeof holder);
	log_warn("cannot serve images by NFS on %s port %u: %s%s%s; stop that program, or "
		 "disable NFS: pxectl cluster set nfs=no",
		protocol == IPPROTO_UDP ? "UDP" : "TCP", ports->number[port], strerror(-error),
		holder[0] != '\0' ? ", used by " : "", holder);
}

static int open_port(struct nfs_ports *ports, enum nfs_port port, ipaddr address)
{
	struct nfs_watch *watch = &ports->watch[port];
	struct epoll_event event = {.events = EPOLLIN | EPOLLONESHOT, .data.ptr = watch};
	uint16_t number = ports->number[port];
	int fd = is_udp(port) ? net_bind_udp(address, &number, NET_PACKET_INFO)
			      : net_listen_tcp(address, &number, NET_REUSE_ADDRESS, BACKLOG);
	if (fd < 0)
		return fd;
	pthread_mutex_lock(&ports->lock);
	watch->fd = fd;
	pthread_mutex_unlock(&ports->lock);
	(void)epoll_ctl(ports->epoll, EPOLL_CTL_ADD, fd, &event);
	ports->told[port] = false;
	return 0;
}

static void close_from(struct nfs_ports *ports, enum nfs_port first)
{
	pthread_mutex_lock(&ports->lock);
	for (unsigned i = first; i < NFS_PORTS; i++) {
		if (ports->watch[i].fd >= 0)
			close(ports->watch[i].fd);
		ports->watch[i].fd = -1;
		ports->rests[i] = ports->told[i] = false;
	}
	pthread_mutex_unlock(&ports->lock);
}

static void close_all(struct nfs_ports *ports)
{
	close_from(ports, NFS_PORT_FILES);
	if (ports->rpcbind >= 0)
		close(ports->rpcbind);
	ports->rpcbind = -1;
	if (ports->registered != 0)
		nfs_rpcbind_withdraw(ports->number[NFS_PORT_MAP_UDP], ports->registered);
	ports->registered = 0;
	ports->wait = 0;
}

/* Port 111 is taken: by an rpcbind, which is to name our port. */
static void look_at_rpcbind(struct nfs_ports *ports)
{
	if (ports->rpcbind < 0 || ports->wait > AGAIN_TICKS - ANSWER_TICKS)
		return;
	bool was_complete = ports->registered == NFS_RPCBIND_ALL;
	ports->registered = nfs_rpcbind_end(ports->rpcbind);
	ports->rpcbind = -1;
	if (ports->registered == NFS_RPCBIND_ALL && !was_complete)
		log_info("port %u is used by rpcbind; the NFS server is registered with it",
			ports->number[NFS_PORT_MAP_UDP]);
	if (ports->registered != NFS_RPCBIND_ALL && !was_complete)
		complain(ports, NFS_PORT_MAP_UDP, -EADDRINUSE);
}

static void open_missing(struct nfs_ports *ports)
{
	bool mapped = true;
	for (unsigned i = 0; i < NFS_PORT_FILES6; i++) {
		int error = ports->watch[i].fd >= 0 ? 0 : open_port(ports, i, ports->address);
		if (error < 0 && (i == NFS_PORT_FILES || error != -EADDRINUSE))
			complain(ports, i, error);
		if (i == NFS_PORT_FILES && error < 0)
			return; /* nobody is to be told of a port that is not ours */
		mapped = mapped && error == 0;
	}
	if (!mapped)
		ports->rpcbind = nfs_rpcbind_begin(ports->number[NFS_PORT_MAP_UDP]);
}

/* Under the lock. */
static void watch_again(const struct nfs_ports *ports, struct nfs_watch *watch)
{
	struct epoll_event event = {.events = EPOLLIN | EPOLLONESHOT, .data.ptr = watch};
	if (watch->fd >= 0)
		(void)epoll_ctl(ports->epoll, EPOLL_CTL_MOD, watch->fd, &event);
}

static void wake_rested(struct nfs_ports *ports)
{
	pthread_mutex_lock(&ports->lock);
	for (unsigned i = 0; i < NFS_PORTS; i++) {
		if (ports->rests[i])
			watch_again(ports, &ports->watch[i]);
		ports->rests[i] = false;
	}
	pthread_mutex_unlock(&ports->lock);
}

void nfs_ports_tick(struct nfs_ports *ports, bool wanted)
{
	if (!wanted) {
		close_all(ports);
		return;
	}
	wake_rested(ports);
	look_at_rpcbind(ports);
	if (ports->wait == 0 || --ports->wait == 0) {
		open_missing(ports);
		ports->wait = AGAIN_TICKS;
	}
}

int nfs_ports_set_ip6(struct nfs_ports *ports, ipaddr address)
{
	if (address == 0) {
		close_from(ports, NFS_PORT_FILES6);
		return 0;
	}
	for (unsigned i = NFS_PORT_FILES6; i < NFS_PORTS; i++) {
		int error = ports->watch[i].fd >= 0 ? 0 : open_port(ports, i, address);
		if (error < 0 && i == NFS_PORT_FILES6)
			return error;
	}
	return 0;
}

void nfs_ports_fini(struct nfs_ports *ports)
{
	close_all(ports);
	pthread_mutex_destroy(&ports->lock);
}

/* ---- what comes in; any thread */

/* The client stays in the queue, and epoll would tell of it again at once. */
static bool lacks_room(int error)
{
	return error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM;
}

void nfs_ports_accept(struct nfs_ports *ports, struct nfs_watch *watch,
	void (*on_accepted)(void *ctx, int fd), void *ctx)
{
	bool rests = false;
	pthread_mutex_lock(&ports->lock);
	for (unsigned i = 0; i < BATCH && watch->fd >= 0; i++) {
		int fd = accept4(watch->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
		if (fd < 0) {
			rests = lacks_room(errno);
			break;
		}
		on_accepted(ctx, fd);
	}
	ports->rests[watch - ports->watch] = rests;
	if (!rests)
		watch_again(ports, watch);
	pthread_mutex_unlock(&ports->lock);
}

/* One datagram; its answer leaves from the address that was asked. False: there is none. */
static bool answer_one(struct confine *confine, int fd, struct nfs_answer *answer)
{
	_Alignas(struct cmsghdr) uint8_t control[PACKET_INFO_BYTES];
	uint8_t call[1024];
	union net_address client;
	struct iovec part = {call, sizeof call};
	struct msghdr message = {.msg_name = &client,
		.msg_namelen = sizeof client,
		.msg_iov = &part,
		.msg_iovlen = 1,
		.msg_control = control,
		.msg_controllen = sizeof control};
	ssize_t got = recvmsg(fd, &message, 0);
	if (got < 0)
		return false;
	struct packet_info info = packet_info_get(&message);
	if (!confine_admits(confine, CONFINE_NFS, info.interface_index, net_address_ip(&client.any),
		    info.local_ip) ||
		nfs_answer_portmap(info.local_ip, call, (size_t)got, answer) != 0)
		return true;
	part = (struct iovec){answer->head + NFS_MARK_BYTES, answer->head_bytes - NFS_MARK_BYTES};
	(void)sendmsg(fd, &message, MSG_NOSIGNAL);
	return true;
}

void nfs_ports_answer(struct nfs_ports *ports, struct nfs_watch *watch, struct nfs_answer *answer)
{
	pthread_mutex_lock(&ports->lock);
	for (unsigned i = 0;
		i < BATCH && watch->fd >= 0 && answer_one(ports->confine, watch->fd, answer); i++)
		;
	watch_again(ports, watch);
	pthread_mutex_unlock(&ports->lock);
}
