#include "node/manage/admin/review/admin_effect.h"

#include "node/lease/dhcp/protocol/dhcp_obstacle.h"
#include "node/manage/admin/cluster/admin_authority.h"
#include "node/manage/admin/cluster/admin_segment.h"
#include "node/manage/admin/server/admin_impl.h"
#include "node/manage/admin/server/admin_once.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/base/text_set.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/network.h"
#include "proto/diag/codes/once.h"
#include "proto/diag/codes/review.h"
#include "proto/diag/codes/security.h"
#include "proto/filter/filter_notes.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_host.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/field/defaults.h"
#include "proto/rule/kind.h"
#include "proto/rule/review/review_list.h"
#include "store/model/state/levels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* ---- cards */

void admin_effect_warn_of_card(const Pxe__Host *owner, const Pxe__Host *host,
	ProtobufCBinaryData mac, const struct warning_check *check)
{
	warning_add(check, WARNING_CARD_TAKEN, "mac", 0, CODE(card_taken),
		"host %s loses the card %s to host %s, so an installation of %s can erase the machine of %s",
		owner->name, TEXT_HWADDR(mac.data, mac.len), host->name, host->name, owner->name);
}

/* ---- static addresses */

struct static_hosts {
	const Pxe__Subnet *subnet;
	const char *example;
	size_t count;
};

static bool count_static_host(void *ctx, const void *object)
{
	struct static_hosts *found = ctx;
	const Pxe__Host *host = object;

	for (size_t i = 0; msg_host_ip(host, i) != 0; i++)
		if (msg_subnet_has(found->subnet, msg_host_ip(host, i)) && found->count++ == 0)
			found->example = host->name;
	return true;
}

void admin_effect_check_subnet(
	const struct model *model, const Pxe__Subnet *subnet, const struct warning_check *check)
{
	struct static_hosts found = {.subnet = subnet};

	if (subnet != NULL &&
		subnet->addressing == PXE__SUBNET_ADDRESSING__SUBNET_ADDRESSING_STATIC)
		model_each(model, KIND(HOST), count_static_host, &found);
	if (found.count > 0)
		warning_add(check, WARNING_ADDRESS_STATIC, "", 0,
			ABOUT("subnet", subnet->name, CODE(address_static__subnet)),
			"subnet %s had the static address of %zu host%s, such as %s. Installed systems "
			"keep using these addresses, but a new installation will not get them",
			subnet->name, found.count, found.count == 1 ? "" : "s", found.example);
}

/* ---- pools */

void admin_effect_check_pool(const struct model *model, const Pxe__Pool *before, uint64_t now_ms,
	const struct warning_check *check)
{
	const ipaddr last_ip = msg_ip_get(before->last_ip);
	ipaddr example_ip = 0;
	size_t count = 0;
	struct lease lease;

	for (ipaddr ip = msg_ip_get(before->first_ip); ip <= last_ip && ip != 0; ip++) {
		if (!model_lease_of_ip(model, ip, &lease) ||
			lease_state_at(&lease, now_ms) != PXE__LEASE_STATE__LEASE_BOUND)
			continue;
		const Pxe__Pool *pool = model_pool_of(model, ip);

		if ((pool == NULL || msg_pool_excludes(pool, ip)) &&
			!msg_pool_excludes(before, ip) && model_host_of_ip(model, ip) == NULL &&
			count++ == 0)
			example_ip = ip;
	}
	if (count > 0)
		warning_add(check, WARNING_ADDRESS_UNUSABLE, "first_ip", 0, CODE(pool_has_leases),
			"pool %s loses %zu leased address%s, such as %s. Such a lease is not renewed, so its machine needs another address",
			before->name, count, count == 1 ? "" : "es", TEXT_IP(example_ip));
}

/* ---- the nodes */

static void warn_of_other_segments(const struct admin *admin, const struct warning_check *check)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	const size_t count = admin_members(admin, members);
	struct diag fault;
	const struct replica_view view = admin_view(admin);

	for (size_t i = 0; i < count; i++)
		if (admin_segment_describe(admin_model(admin), &view, members[i]->id, &fault) !=
				ADMIN_SEGMENT_OK ||
			admin_segment_describe_ip6(admin_model(admin), &view, members[i]->id,
				&fault) != ADMIN_SEGMENT_OK)
			warning_add(check, WARNING_CLUSTER, "service_ip", 0,
				CODE_ONLY(node_off_segment),
				"%s. A node that can own no service address stops serving. To remove the addresses again: pxectl cluster set service=none",
				fault.text);
}

struct proxied_count {
	const struct model *model;
	const Pxe__Subnet *subnet; /* NULL: those that have the cluster's mode */
	size_t count;
};

static bool count_proxied(void *ctx, const void *host)
{
	struct proxied_count *proxied = ctx;
	struct diag why;
	ipaddr ip;

	for (size_t i = 0; (ip = msg_host_ip(host, i)) != 0; i++) {
		const Pxe__Subnet *subnet = model_subnet_of(proxied->model, ip);

		proxied->count +=
			dhcp_obstacle_of_proxy(proxied->model, ip, &why) &&
			(proxied->subnet != NULL
					? strcmp(subnet->name, proxied->subnet->name) == 0
					: subnet->dhcp != PXE__SUBNET_DHCP__SUBNET_DHCP_PROXY);
	}
	return true;
}

void admin_effect_check_proxy(const struct model *model, const ProtobufCMessage *before,
	const struct warning_check *check)
{
	const bool is_subnet = before->descriptor == &pxe__subnet__descriptor;
	struct proxied_count proxied = {model, is_subnet ? (const void *)before : NULL, 0};
	const Pxe__DhcpMode old_mode = is_subnet ? model_dhcp_mode(model, proxied.subnet)
						 : ((const Pxe__Settings *)before)->dhcp;
	const Pxe__Subnet *after = is_subnet ? model_subnet(model, proxied.subnet->name) : NULL;

	if (old_mode != PXE__DHCP_MODE__DHCP_ON ||
		model_dhcp_mode(model, after) != PXE__DHCP_MODE__DHCP_PROXY)
		return;
	model_each(model, KIND(HOST), count_proxied, &proxied);
	if (proxied.count > 0)
		warning_add(check, WARNING_ADDRESS_UNUSABLE, "dhcp", 0,
			CODE(address_not_assigned__all),
			"as a DHCP proxy, the cluster no longer assigns %zu reserved address%s",
			proxied.count, proxied.count == 1 ? "" : "es");
}

void admin_effect_check_settings(const struct admin *admin, const Pxe__Settings *before,
	const Pxe__Settings *after, const struct warning_check *check)
{
	char names[ADMIN_AUTHORITY_NAMES_BYTES];

	if (before->n_service_ip == 0 && after->n_service_ip > 0)
		warn_of_other_segments(admin, check);
	if (toggle_is_on(after->api, DEFAULT_API) && admin_authority_lacks(admin, after, names))
		warning_add(check, WARNING_CLUSTER, "", 0, CODE(authority_names),
			"the HTTP API's certificate authority cannot certify %s, so HTTPS clients cannot verify a node there",
			names);
}

/* ---- servers that are down */

bool admin_effect_check_waits(
	const struct admin_waits *waits, const Pxe__Host *host, const struct warning_check *check)
{
	struct diag wait;
	bool is_waiting = false;

	for (size_t i = 0; msg_host_ip(host, i) != 0; i++) {
		if (!admin_wait_of_reservation(waits, host, msg_host_ip(host, i), &wait))
			continue;
		warning_add(check, WARNING_CLUSTER, i == 0 ? "ip" : "more_ip", i == 0 ? 0 : i - 1,
			DIAG_AS(&wait));
		is_waiting = true;
	}
	return is_waiting;
}

void admin_effect_check_tag(const struct admin_waits *waits, const Pxe__ImageTag *tag,
	const struct warning_check *check)
{
	struct diag wait;

	if (tag->digest.len == 32 &&
		admin_wait_of_version(waits,
			model_image_version(waits->model, tag->image, tag->digest.data),
			"machines cannot get it", &wait))
		warning_add(check, WARNING_CLUSTER, "", 0, DIAG_AS(&wait));
}

/* ---- one-time boots */

static void add_disarmed(void *list, const Pxe__Once *once, uint64_t revision, const char *why)
{
	const struct warning_check check =
		review_list_about(list, (struct review_subject){KIND(HOST), once->host, 0});

	(void)revision;
	if (why == NULL)
		admin_once_warn_of_plan(once, true, &check);
	else
		warning_add(&check, WARNING_DISARMED, "", 0, CODE(disarmed),
			"the one-time boot of host %s (%s) would be disarmed: %s", once->host,
			once->profile, why);
}

void admin_effect_list_disarmed(
	const struct model *model, uint64_t revision, struct review_list *list)
{
	admin_once_each_disarmed(model, revision + 1, model_revision(model), add_disarmed, list);
}

/* ---- roots on NFS */

/* Finds the running machines from which a command would take the
 * files that they read by NFS: it removes their image or their service address, or turns NFS off. */

struct search {
	const struct model *model;
	/* What is taken away. If neither is set, that is all of NFS. */
	const char *image; /* NAME, or NAME@DIGITS */
	ipaddr service_ip;

	/* Also those that have mounted another image since, which may have left their root mounted. */
	struct nfs_reader *readers;
	size_t reader_count;
	const Pxe__ImageVersion *version; /* that is being examined */
	struct text_set machines;
	bool has_idle; /* machines that have read nothing for a day, and so have no name here */
};

static bool has_restarted(const struct model *model, const struct nfs_reader *reader)
{
	struct lease lease;
	const Pxe__Machine *machine = model_lease_of_ip(model, reader->ip, &lease)
					      ? model_machine_seen(model, lease.mac, lease.mac_len)
					      : NULL;

	/* The time of a read is that of the last tick, which may be two seconds earlier. */
	return machine != NULL && machine->boot_ms / 1000 > (uint64_t)reader->read_s + 2;
}

static bool uses_address(const struct nfs_reader *reader, ipaddr ip)
{
	return ip_same_family(reader->ip, ip) &&
	       (reader->server == 0 || reader->server == (uint32_t)ip);
}

/* Machines read a version by its digest, so another image with the same one keeps their files. */
static bool lacks_copy(void *ctx, const void *object)
{
	struct search *search = ctx;
	const Pxe__Image *image = object;

	if (strcmp(image->name, search->version->image) != 0 &&
		model_image_version(search->model, image->name, search->version->digest.data) !=
			NULL)
		search->version = NULL;
	return search->version != NULL;
}

static bool is_removed(struct search *search, const Pxe__ImageVersion *version)
{
	const size_t bytes = strcspn(search->image, "@");
	const char *digits = search->image + bytes + (search->image[bytes] == '@');
	char digest[2 * 32 + 1] = "";

	text_hex_format(version->digest.data, version->digest.len, digest, sizeof digest);
	if (strlen(version->image) != bytes || strncmp(version->image, search->image, bytes) != 0 ||
		strncasecmp(digest, digits, strlen(digits)) != 0)
		return false;
	search->version = version;
	model_each(search->model, KIND(IMAGE), lacks_copy, search);
	return search->version != NULL;
}

static bool add_readers(void *ctx, const void *object)
{
	struct search *search = ctx;
	const Pxe__ImageVersion *version = object;
	bool is_listed = false;

	if (search->image != NULL && !is_removed(search, version))
		return true;
	for (size_t i = 0; i < search->reader_count; i++) {
		const struct nfs_reader *reader = &search->readers[i];

		if (memcmp(reader->id, version->digest.data, NFS_ID_BYTES) != 0)
			continue;
		is_listed = true;
		if ((search->service_ip != 0 && !uses_address(reader, search->service_ip)) ||
			has_restarted(search->model, reader))
			continue;
		const Pxe__Host *host = model_host_of_ip(search->model, reader->ip);

		text_set_add(&search->machines, host != NULL ? host->name : TEXT_IP(reader->ip));
	}
	search->has_idle |= !is_listed && model_version_is_mounted(search->model, version);
	return true;
}

static void warn_of_readers(const struct admin *admin, struct search search, const char *source,
	const struct warning_check *check)
{
	const struct diag_advice advice =
		search.service_ip != 0 ? CODE(root_in_use__address) : CODE(root_in_use);
	char names[FILTER_NAMES_BYTES];

	search.readers = mem_calloc(NFS_READERS_MAX, sizeof *search.readers);
	search.reader_count = admin->config.readers(admin->config.ctx, search.readers);
	model_each(search.model, KIND(IMAGE_VERSION), add_readers, &search);
	if (search.machines.count > 0)
		warning_add(check, WARNING_ROOT_IN_USE, "", 0, advice,
			"machines that read from %s will fail if it is their root file system: %s",
			source,
			filter_notes_names(search.machines.texts, search.machines.count,
				search.machines.count, names));
	else if (search.has_idle && search.service_ip == 0) /* their address is not known */
		warning_add(check, WARNING_ROOT_IN_USE, "", 0, advice,
			"idle machines that still have a lease may have their root file system on %s, and would fail",
			source);
	text_set_fini(&search.machines);
	free(search.readers);
}

static void check_settings(const struct admin *admin, const struct model *model,
	const Pxe__Settings *after, const struct warning_check *check)
{
	const Pxe__Settings *before = model_settings(model);
	char source[64];

	if (!toggle_is_on(before->nfs, DEFAULT_NFS))
		return;
	if (!toggle_is_on(after->nfs, DEFAULT_NFS)) {
		warn_of_readers(
			admin, (struct search){.model = model}, "the cluster's NFS service", check);
		return;
	}
	for (size_t i = 0; i < before->n_service_ip; i++) {
		const ipaddr ip = msg_ip_get(before->service_ip[i]);

		snprintf(source, sizeof source, "service address %s", TEXT_IP(ip));
		if (!msg_is_service_ip(after, ip))
			warn_of_readers(admin, (struct search){.model = model, .service_ip = ip},
				source, check);
	}
}

void admin_roots_check(const struct admin *admin, const struct model *model,
	const Pxe__Command *command, size_t index, struct review_list *list)
{
	if (admin->config.readers == NULL)
		return;
	if (command->op_case == PXE__COMMAND__OP_PUT &&
		command->put->object_case == PXE__PUT__OBJECT_SETTINGS) {
		const struct warning_check check =
			review_list_about(list, (struct review_subject){KIND(SETTINGS), "", index});

		check_settings(admin, model, command->put->settings, &check);
	} else if (command->op_case == PXE__COMMAND__OP_REMOVE &&
		   (command->remove->kind == KIND(IMAGE) ||
			   command->remove->kind == KIND(IMAGE_VERSION))) {
		const char *name = command->remove->name;
		const struct warning_check check =
			review_list_about(list, (struct review_subject){KIND(IMAGE), name, index});
		char source[96];

		snprintf(source, sizeof source, "image %.*s", (int)strcspn(name, "@") + 13, name);
		warn_of_readers(
			admin, (struct search){.model = model, .image = name}, source, &check);
	}
}
