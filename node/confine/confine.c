#include "node/confine/confine.h"

#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"

#include <net/if.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <uv.h>

#define CONFINE_LOG_NS      (UINT64_C(10) * 1000 * 1000 * 1000)
#define CONFINE_MEMBER_IPS  (3 * MODEL_MEMBERS_MAX)
#define CONFINE_LOOPBACK_IP 127u /* the first byte */

struct confine {
	char interface[IF_NAMESIZE];
	atomic_bool is_on;
	atomic_int interface_index;
	atomic_uint_least64_t refused[CONFINE_PROTOCOLS];
	atomic_uint_least64_t log_due_ns[CONFINE_PROTOCOLS];
	pthread_mutex_t lock; /* of the next two */
	uint32_t member_ip[CONFINE_MEMBER_IPS];
	size_t member_ip_count;
};

struct confine *confine_new(const char *interface)
{
	struct confine *confine = mem_calloc(1, sizeof *confine);

	snprintf(confine->interface, sizeof confine->interface, "%s", interface);
	atomic_store(&confine->is_on, true);
	pthread_mutex_init(&confine->lock, NULL);
	return confine;
}

void confine_free(struct confine *confine)
{
	if (confine == NULL)
		return;
	pthread_mutex_destroy(&confine->lock);
	free(confine);
}

/* Of "10.20.0.11:7440"; 0 if there is none. */
static uint32_t ip_of_endpoint(const char *endpoint)
{
	char text[TEXT_IP4_BYTES];
	uint32_t ip;

	snprintf(text, sizeof text, "%.*s", (int)strcspn(endpoint, ":"), endpoint);
	return text_ip4_parse(text, &ip) == 0 ? ip : 0;
}

void confine_follow(struct confine *confine, const struct model *model)
{
	const Pxe__Settings *settings = model_settings(model);
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);

	pthread_mutex_lock(&confine->lock);
	for (size_t i = 0; i < count; i++) {
		confine->member_ip[3 * i] = msg_ip4_get(members[i]->serve_ip);
		confine->member_ip[3 * i + 1] = ip_of_endpoint(members[i]->peer_address);
		confine->member_ip[3 * i + 2] = ip_of_endpoint(members[i]->api_address);
	}
	confine->member_ip_count = 3 * count;
	pthread_mutex_unlock(&confine->lock);
	if (settings != NULL)
		atomic_store(&confine->is_on,
			toggle_is_on(settings->boot_interface_only, DEFAULT_BOOT_INTERFACE_ONLY));
}

static bool is_member(struct confine *confine, uint32_t ip)
{
	bool found = false;

	pthread_mutex_lock(&confine->lock);
	for (size_t i = 0; i < confine->member_ip_count && !found; i++)
		found = confine->member_ip[i] == ip;
	pthread_mutex_unlock(&confine->lock);
	return found && ip != 0;
}

/* The index is looked up again before each refusal: an interface that was created again has
 * another one. */
static bool is_boot_interface(struct confine *confine, int index)
{
	if (index <= 0)
		return false;
	if (index == atomic_load(&confine->interface_index))
		return true;
	int current = (int)if_nametoindex(confine->interface);

	atomic_store(&confine->interface_index, current);
	return index == current;
}

static void refuse(
	struct confine *confine, enum confine_protocol protocol, int index, uint32_t client_ip)
{
	static const char *const names[CONFINE_PROTOCOLS] = {"HTTP", "TFTP", "NFS"};
	uint64_t count = atomic_fetch_add(&confine->refused[protocol], 1) + 1;
	uint64_t now_ns = uv_hrtime(), due_ns = atomic_load(&confine->log_due_ns[protocol]);
	char name[IF_NAMESIZE];

	if (now_ns < due_ns || !atomic_compare_exchange_strong(&confine->log_due_ns[protocol],
				       &due_ns, now_ns + CONFINE_LOG_NS))
		return;
	log_warn("%s: refused a request from %s (%llu so far): it arrived on %s, and boot content "
		 "is served on %s only. To serve every interface: pxectl cluster set "
		 "boot-interface-only=no",
		names[protocol], TEXT_IP4(client_ip), (unsigned long long)count,
		if_indextoname((unsigned)index, name) != NULL ? name : "an unknown interface",
		confine->interface);
}

bool confine_admits(struct confine *confine, enum confine_protocol protocol, int interface_index,
	uint32_t client_ip, uint32_t local_ip)
{
	/* The kernel drops packets from outside that claim one of this host's addresses. */
	bool is_local = client_ip == local_ip || client_ip >> 24 == CONFINE_LOOPBACK_IP;

	if (confine == NULL || !atomic_load(&confine->is_on) || is_local ||
		is_boot_interface(confine, interface_index) || is_member(confine, client_ip))
		return true;
	refuse(confine, protocol, interface_index, client_ip);
	return false;
}

/* The interface on which the connection's handshake arrived; 0 if the kernel does not say. */
static int interface_of_connection(int fd)
{
	_Alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(struct in_pktinfo))];
	socklen_t bytes = sizeof control;
	struct cmsghdr header;
	struct in_pktinfo info;
	const int on = 1;

	if (setsockopt(fd, IPPROTO_IP, IP_PKTINFO, &on, sizeof on) != 0 ||
		getsockopt(fd, IPPROTO_IP, IP_PKTOPTIONS, control, &bytes) != 0 ||
		bytes < CMSG_LEN(sizeof info))
		return 0;
	memcpy(&header, control, sizeof header);
	memcpy(&info, control + CMSG_LEN(0), sizeof info);
	return header.cmsg_level == IPPROTO_IP && header.cmsg_type == IP_PKTINFO ? info.ipi_ifindex
										 : 0;
}

bool confine_admits_connection(struct confine *confine, enum confine_protocol protocol, int fd,
	const struct tcp4_connection *ends)
{
	if (confine == NULL || !atomic_load(&confine->is_on))
		return true;
	return confine_admits(
		confine, protocol, interface_of_connection(fd), ends->client_ip, ends->local_ip);
}

uint64_t confine_refused(struct confine *confine, enum confine_protocol protocol)
{
	return atomic_load(&confine->refused[protocol]);
}
