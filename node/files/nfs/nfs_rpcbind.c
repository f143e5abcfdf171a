#include "node/files/nfs/nfs_rpcbind.h"

#include "node/files/nfs/nfs_answer.h"
#include "proto/base/array.h"
#include "proto/base/net.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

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
