#include "proto/host/port_holder.h"

#include <assert.h>
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pwd.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The inode of a socket bound to the port and its user, from one of /proc/self/net/{tcp,udp}{,6}
 * (proc(5); /proc/net is not there under ProcSubset=pid); 0: none. TCP: listeners only. */
static unsigned long inode_of_port(
	const char *table, uint16_t port, bool listening_only, unsigned *ret_uid)
{
	char line[512];
	unsigned long inode = 0;
	FILE *file = fopen(table, "re");

	if (file == NULL)
		return 0;
	while (inode == 0 && fgets(line, sizeof line, file) != NULL) {
		unsigned local_port, state, uid;
		unsigned long found;
		if (sscanf(line,
			    " %*d: %*[0-9A-Fa-f]:%x %*[0-9A-Fa-f]:%*x %x %*x:%*x %*x:%*x %*x %u "
			    "%*u %lu",
			    &local_port, &state, &uid, &found) == 4 &&
			local_port == port && (!listening_only || state == 0x0A)) {
			inode = found;
			*ret_uid = uid;
		}
	}
	fclose(file);
	return inode;
}

static bool process_has_socket(const char *pid, const char *socket_name)
{
	char path[300], link[300], target[64];
	bool has = false;
	DIR *dir;

	snprintf(path, sizeof path, "/proc/%.16s/fd", pid);
	dir = opendir(path);
	if (dir == NULL)
		return false;
	for (struct dirent *entry = readdir(dir); entry != NULL && !has; entry = readdir(dir)) {
		ssize_t bytes;
		snprintf(link, sizeof link, "/proc/%.16s/fd/%.16s", pid, entry->d_name);
		bytes = readlink(link, target, sizeof target - 1);
		if (bytes > 0) {
			target[bytes] = '\0';
			has = strcmp(target, socket_name) == 0;
		}
	}
	closedir(dir);
	return has;
}

static void process_name(const char *pid, char name[64])
{
	char path[64];
	FILE *file;

	snprintf(path, sizeof path, "/proc/%.16s/comm", pid);
	file = fopen(path, "re");
	if (file == NULL || fgets(name, 64, file) == NULL)
		strcpy(name, "process");
	if (file != NULL)
		fclose(file);
	name[strcspn(name, "\n")] = '\0';
}

/* What is known of a process that /proc does not show (ProtectProc=invisible). */
static void user_name(unsigned uid, char *ret_text, size_t text_bytes)
{
	struct passwd entry, *found = NULL;
	char strings[1024];

	if (getpwuid_r(uid, &entry, strings, sizeof strings, &found) == 0 && found != NULL)
		snprintf(ret_text, text_bytes, "a process of user %.32s", entry.pw_name);
	else
		snprintf(ret_text, text_bytes, "a process of user %u", uid);
}

static unsigned long find_socket(int protocol, uint16_t port, unsigned *ret_uid)
{
	const bool tcp = protocol == IPPROTO_TCP;
	unsigned long inode = inode_of_port(
		tcp ? "/proc/self/net/tcp" : "/proc/self/net/udp", port, tcp, ret_uid);

	return inode != 0 ? inode
			  : inode_of_port(tcp ? "/proc/self/net/tcp6" : "/proc/self/net/udp6", port,
				    tcp, ret_uid);
}

static void name_holder(unsigned long inode, unsigned uid, struct port_holder *holder)
{
	char socket_name[64];
	DIR *proc;

	holder->user = uid;
	user_name(uid, holder->text, sizeof holder->text);
	snprintf(socket_name, sizeof socket_name, "socket:[%lu]", inode);
	proc = opendir("/proc");
	if (proc == NULL)
		return;
	for (struct dirent *entry = readdir(proc); entry != NULL; entry = readdir(proc)) {
		if (isdigit((unsigned char)entry->d_name[0]) &&
			process_has_socket(entry->d_name, socket_name)) {
			process_name(entry->d_name, holder->process);
			holder->pid = (pid_t)strtol(entry->d_name, NULL, 10);
			snprintf(holder->text, sizeof holder->text, "%.63s (pid %.16s)",
				holder->process, entry->d_name);
			break;
		}
	}
	closedir(proc);
}

/* ---- by interface, which only sock_diag(7) reports */

struct search {
	unsigned interface_index;
	uint32_t ip; /* network order; 0: any */
	uint16_t port;
	struct inet_diag_msg found; /* its inode is 0 until there is a match */
};

static void consider(struct search *search, const struct inet_diag_msg *entry)
{
	const struct inet_diag_sockid *id = &entry->id;

	if (ntohs(id->idiag_sport) == search->port &&
		(id->idiag_if == 0 || id->idiag_if == search->interface_index) &&
		(id->idiag_src[0] == 0 || search->ip == 0 || id->idiag_src[0] == search->ip))
		search->found = *entry;
}

/* Returns true if the whole list was read. */
static bool read_sockets(int fd, struct search *search)
{
	uint8_t buffer[32768];
	struct nlmsghdr header;
	struct inet_diag_msg entry;

	for (ssize_t bytes; (bytes = recv(fd, buffer, sizeof buffer, 0)) > 0;) {
		for (size_t at = 0; at + sizeof header + sizeof(int) <= (size_t)bytes;
			at += NLMSG_ALIGN(header.nlmsg_len)) {
			int error;

			memcpy(&header, buffer + at, sizeof header);
			memcpy(&error, buffer + at + sizeof header, sizeof error);
			if (header.nlmsg_type != SOCK_DIAG_BY_FAMILY ||
				header.nlmsg_len < sizeof header + sizeof entry ||
				header.nlmsg_len > (size_t)bytes - at)
				return header.nlmsg_type == NLMSG_DONE && error == 0;
			memcpy(&entry, buffer + at + sizeof header, sizeof entry);
			consider(search, &entry);
		}
	}
	return false;
}

/* Returns false if the kernel cannot list sockets. */
static bool find_socket_on(const char *interface, ipaddr ip, int protocol, uint16_t port,
	struct inet_diag_msg *ret_found)
{
	const struct {
		struct nlmsghdr header;
		struct inet_diag_req_v2 body;
	} request = {
		{.nlmsg_len = sizeof request,
			.nlmsg_type = SOCK_DIAG_BY_FAMILY,
			.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
		{.sdiag_family = AF_INET,
			.sdiag_protocol = (uint8_t)protocol,
			.idiag_states = protocol == IPPROTO_TCP ? 1u << TCP_LISTEN : UINT32_MAX},
	};
	struct search search = {.interface_index = if_nametoindex(interface),
		.ip = ip != 0 ? htonl(ip_v4(ip)) : 0,
		.port = port};
	int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
	bool is_listed =
		fd >= 0 && send(fd, &request, sizeof request, 0) > 0 && read_sockets(fd, &search);

	if (fd >= 0)
		close(fd);
	*ret_found = search.found;
	return is_listed;
}

bool port_holder_find(const char *interface, ipaddr ip, int protocol, uint16_t port,
	struct port_holder *ret_holder)
{
	struct inet_diag_msg found = {0};

	assert(protocol == IPPROTO_TCP || protocol == IPPROTO_UDP);
	const unsigned long inode =
		interface != NULL && find_socket_on(interface, ip, protocol, port, &found)
			? found.idiag_inode
			: find_socket(protocol, port, &found.idiag_uid);

	*ret_holder = (struct port_holder){0};
	if (inode != 0)
		name_holder(inode, found.idiag_uid, ret_holder);
	return inode != 0;
}

int port_holder_on(const char *interface, ipaddr ip, int protocol, uint16_t port, char *ret_text,
	size_t text_bytes)
{
	struct port_holder holder;
	const bool is_held = port_holder_find(interface, ip, protocol, port, &holder);

	snprintf(ret_text, text_bytes, "%s", holder.text);
	return is_held ? 0 : -ENOENT;
}

int port_holder(int protocol, uint16_t port, char *ret_text, size_t text_bytes)
{
	return port_holder_on(NULL, 0, protocol, port, ret_text, text_bytes);
}
