#include "node/link/confine/confine.h"

#include "node/log/log.h"
#include "proto/base/array.h"
#include "proto/base/array_value.h"
#include "proto/base/ip_port.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/host/packet_info.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_interface.h"

#include <net/if.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <uv.h>

#define CONFINE_LOG_NS     (UINT64_C(10) * 1000 * 1000 * 1000)
#define CONFINE_MEMBER_IPS (4 * MODEL_MEMBERS_MAX)

struct confine {
	char interface[IF_NAMESIZE];
	atomic_bool is_on;
	atomic_int interface_index;
	atomic_uint_least64_t refused[CONFINE_PROTOCOLS];
	atomic_uint_least64_t log_due_ns[CONFINE_PROTOCOLS];
	pthread_mutex_t lock; /* of the rest */
	ipaddr member_ip[CONFINE_MEMBER_IPS];
	size_t member_ip_count;
	char additional[MSG_INTERFACES_MAX][IF_NAMESIZE];
	size_t additional_count;
	struct {
		ipaddr ip;
		char interface[IF_NAMESIZE];
	} service[MODEL_SERVICE_MAX];
	size_t service_count;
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
static ipaddr ip_of_endpoint(const char *endpoint)
{
	uint16_t port;
	ipaddr ip;

	return ip_port_parse(endpoint, &ip, &port) ? ip : 0;
}

static void follow_interfaces(struct confine *confine, const struct model *model)
{
	struct model_interfaces all = model_interfaces(model);
	const Pxe__Place *places[MODEL_SERVICE_MAX];

	confine->additional_count = all.count;
	for (size_t i = 0; i < all.count; i++)
		snprintf(confine->additional[i], IF_NAMESIZE, "%s", all.name[i]);
	confine->service_count = model_places(model, places);
	for (size_t i = 0; i < confine->service_count; i++) {
		confine->service[i].ip = msg_ip_get(places[i]->ip);
		snprintf(confine->service[i].interface, IF_NAMESIZE, "%s",
			model_interface_of(model, confine->service[i].ip));
	}
}

void confine_follow(struct confine *confine, const struct model *model)
{
	const Pxe__Settings *settings = model_settings(model);
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);

	pthread_mutex_lock(&confine->lock);
	for (size_t i = 0; i < count; i++) {
		confine->member_ip[4 * i] = msg_ip_get(members[i]->serve_ip);
		confine->member_ip[4 * i + 3] = msg_ip_get(members[i]->serve_ip6);
		confine->member_ip[4 * i + 1] = ip_of_endpoint(members[i]->peer_address);
		confine->member_ip[4 * i + 2] = ip_of_endpoint(members[i]->api_address);
	}
	confine->member_ip_count = 4 * count;
	follow_interfaces(confine, model);
	pthread_mutex_unlock(&confine->lock);
	if (settings != NULL)
		atomic_store(&confine->is_on,
			toggle_is_on(settings->boot_interface_only, DEFAULT_BOOT_INTERFACE_ONLY));
}

static bool is_member(struct confine *confine, ipaddr ip)
{
	pthread_mutex_lock(&confine->lock);
	const bool found = ARRAY_HAS(confine->member_ip, confine->member_ip_count, ip);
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

static bool is_additional_interface(struct confine *confine, int index)
{
	char name[IF_NAMESIZE];

	if (index <= 0 || if_indextoname((unsigned)index, name) == NULL)
		return false;
	pthread_mutex_lock(&confine->lock);
	const bool found = ARRAY_HAS_TEXT(confine->additional, confine->additional_count, name);
	pthread_mutex_unlock(&confine->lock);
	return found;
}

static void refuse(
	struct confine *confine, enum confine_protocol protocol, int index, ipaddr client_ip)
{
	static const char *const names[CONFINE_PROTOCOLS] = {"HTTP", "TFTP", "NFS", "syslog"};
	uint64_t count = atomic_fetch_add(&confine->refused[protocol], 1) + 1;
	uint64_t now_ns = uv_hrtime(), due_ns = atomic_load(&confine->log_due_ns[protocol]);
	char name[IF_NAMESIZE];

	if (now_ns < due_ns || !atomic_compare_exchange_strong(&confine->log_due_ns[protocol],
				       &due_ns, now_ns + CONFINE_LOG_NS))
		return;
	log_warn("%s: refused a request from %s (%llu so far): it arrived on %s, and boot content "
		 "is served on %s only, and on the interfaces that subnets name. To serve every "
		 "interface: pxectl cluster set "
		 "boot-interface-only=no",
		names[protocol], TEXT_IP(client_ip), (unsigned long long)count,
		if_indextoname((unsigned)index, name) != NULL ? name : "an unknown interface",
		confine->interface);
}

bool confine_admits(struct confine *confine, enum confine_protocol protocol, int interface_index,
	ipaddr client_ip, ipaddr local_ip)
{
	/* A reply to one of this host's addresses never leaves the host. */
	bool is_local = client_ip == local_ip || ip_is_loopback(client_ip);

	if (confine == NULL || !atomic_load(&confine->is_on) || is_local ||
		is_boot_interface(confine, interface_index) || is_member(confine, client_ip) ||
		is_additional_interface(confine, interface_index))
		return true;
	refuse(confine, protocol, interface_index, client_ip);
	return false;
}

int confine_interface_of_connection(int fd, bool is6)
{
	_Alignas(struct cmsghdr) uint8_t control[PACKET_INFO_BYTES];
	int level = is6 ? IPPROTO_IPV6 : IPPROTO_IP;
	socklen_t bytes = sizeof control;
	const int on = 1;

	if (setsockopt(fd, level, is6 ? IPV6_RECVPKTINFO : IP_PKTINFO, &on, sizeof on) != 0 ||
		getsockopt(fd, level, is6 ? IPV6_2292PKTOPTIONS : IP_PKTOPTIONS, control, &bytes) !=
			0)
		return 0;
	struct msghdr message = {.msg_control = control, .msg_controllen = bytes};
	return packet_info_get(&message).interface_index;
}

bool confine_admits_connection(struct confine *confine, enum confine_protocol protocol, int fd,
	const struct tcp_connection *ends)
{
	if (confine == NULL || !atomic_load(&confine->is_on))
		return true;
	return confine_admits(confine, protocol,
		confine_interface_of_connection(fd, ip_is6(ends->local_ip)), ends->client_ip,
		ends->local_ip);
}

int confine_interface_index(struct confine *confine, ipaddr service_ip)
{
	char name[IF_NAMESIZE] = "";

	if (confine == NULL)
		return 0;
	pthread_mutex_lock(&confine->lock);
	for (size_t i = 0; i < confine->service_count; i++)
		if (confine->service[i].ip == service_ip)
			memcpy(name, confine->service[i].interface, sizeof name);
	pthread_mutex_unlock(&confine->lock);
	return (int)if_nametoindex(name[0] != '\0' ? name : confine->interface);
}

uint64_t confine_refused(struct confine *confine, enum confine_protocol protocol)
{
	return atomic_load(&confine->refused[protocol]);
}
