#include "node/failover/segment/segment_publish.h"

#include "node/failover/segment/segment_own.h"
#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "store/model/lookup/lookup_interface.h"

#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>

#define PASS_MS  1000u
#define FRESH_MS 400u
/* Both families of the configured interfaces and of as many former ones, and the boot interface. */
#define TARGETS_MAX (4 * MSG_INTERFACES_MAX + 1)

/* One family of one interface. */
struct target {
	char interface[MSG_INTERFACE_BYTES];
	struct segment_own_choice choice;
	struct segment_own own;
};

struct targets {
	struct target item[TARGETS_MAX];
	size_t count;
};

struct segment_publish {
	struct replica *replica;
	struct address_netlink *netlink;
	uint64_t due_ms, revision; /* the next pass is due then, or when the revision changes */
	struct targets targets;
	struct target *proposed; /* NULL: no proposal is pending */
	bool is_freed;
};

/* ---- the host's addresses */

static struct target *find_target(struct targets *targets, const char *interface, bool is6)
{
	for (size_t i = 0; i < targets->count; i++)
		if (targets->item[i].choice.is4 != is6 &&
			strcmp(targets->item[i].interface, interface) == 0)
			return &targets->item[i];
	return NULL;
}

static void add_target(struct segment_publish *publish, struct targets *next,
	const Pxe__Member *self, const char *interface, bool is6)
{
	const struct model *model = replica_model(publish->replica);
	const struct target *last = find_target(&publish->targets, interface, is6);
	ipaddr published = msg_member_ip_on(self, interface, is6);

	if (next->count == TARGETS_MAX || find_target(next, interface, is6) != NULL ||
		(published == 0 && model_subnet_on(model, interface, is6) == NULL))
		return;
	struct target *target = &next->item[next->count++];

	*target = (struct target){.choice = {.model = model, .published = published, .is4 = !is6}};
	snprintf(target->interface, sizeof target->interface, "%s", interface);
	if (last != NULL)
		target->own = last->own;
}

static void list_targets(struct segment_publish *publish, const Pxe__Member *self)
{
	struct model_interfaces all = model_interfaces(replica_model(publish->replica));
	struct targets next = {.count = 0};

	if (!ip_is6(msg_ip_get(self->serve_ip)))
		add_target(publish, &next, self, "", true);
	for (size_t i = 0; i < all.count; i++) {
		add_target(publish, &next, self, all.name[i], false);
		add_target(publish, &next, self, all.name[i], true);
	}
	for (size_t i = 0; i < self->n_interface_addresses; i++) {
		const Pxe__InterfaceAddress *address = self->interface_addresses[i];
		add_target(
			publish, &next, self, address->interface, ip_is6(msg_ip_get(address->ip)));
	}
	publish->targets = next;
}

static void on_address(void *ctx, const struct address_found *found)
{
	struct segment_publish *publish = ctx;
	const char *interface = model_interface_of(replica_model(publish->replica), found->ip);
	struct target *target = find_target(&publish->targets, interface, ip_is6(found->ip));
	struct address_found candidate = *found;
	char name[IF_NAMESIZE];

	if (target == NULL)
		return;
	if (interface[0] != '\0')
		candidate.is_here = !found->is_here &&
				    if_indextoname(found->interface_index, name) != NULL &&
				    strcmp(name, interface) == 0;
	segment_own_consider(&target->choice, &candidate);
}

/* ---- the member record */

static void note_verdict(
	struct target *target, uint64_t revision, const struct model_result *result)
{
	const char *family = target->choice.is4 ? "IPv4" : "IPv6";
	const char *on = target->interface[0] != '\0' ? " on " : "";
	ipaddr ip = target->choice.best;

	if (result->verdict != PXE__VERDICT__VERDICT_OK) {
		if (target->own.decided != ip)
			log_warn("cannot use %s as the %s address of this node%s%s: %s",
				TEXT_IP(ip), family, on, target->interface, result->detail);
	} else if (ip != 0) {
		log_info("the %s address of this node%s%s is %s", family, on, target->interface,
			TEXT_IP(ip));
	} else {
		log_info("this node no longer has an %s address in a subnet of the cluster%s%s",
			family, on, target->interface);
	}
	target->own.is_decided = true;
	target->own.decided = ip;
	target->own.decided_revision = revision;
}

static void on_decided(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct segment_publish *publish = ctx;

	if (publish->is_freed) {
		free(publish);
		return;
	}
	if (outcome == REPLICA_APPLIED)
		note_verdict(publish->proposed, publish->revision, result);
	publish->proposed = NULL;
}

static void propose(struct segment_publish *publish, const Pxe__Member *self, struct target *target)
{
	Pxe__MemberUpdate update = PXE__MEMBER_UPDATE__INIT;
	Pxe__InterfaceAddress address = PXE__INTERFACE_ADDRESS__INIT;
	Pxe__Member member = *self;
	ipaddr ip = target->choice.best;
	uint8_t bytes[IP_BYTES_MAX];

	if (target->interface[0] == '\0') {
		member.serve_ip6 = ip == 0 ? (ProtobufCBinaryData){0} : msg_ip_field(ip, bytes);
	} else {
		address.interface = target->interface;
		address.ip = msg_ip_field(ip != 0 ? ip : target->choice.published, bytes);
		update.interface_address = &address;
		update.withdraw = ip == 0;
	}
	update.member = &member;
	publish->proposed = target;
	if (!replica_propose_op(publish->replica, &update.base, on_decided, publish))
		publish->proposed = NULL;
}

void segment_publish_step(struct segment_publish *publish, uint64_t now_ms)
{
	const struct model *model = replica_model(publish->replica);
	struct replica_view view;

	if (publish->proposed != NULL ||
		(now_ms < publish->due_ms && model_revision(model) == publish->revision))
		return;
	publish->due_ms = now_ms + PASS_MS;
	publish->revision = model_revision(model);
	replica_get_view(publish->replica, &view);
	const Pxe__Member *self = model_member(model, view.self);

	if (self == NULL)
		return;
	list_targets(publish, self);
	if (publish->targets.count == 0 ||
		address_netlink_each(publish->netlink, on_address, publish) < 0)
		return;
	/* An update may repeat the member's other addresses, so the state must be up to date. */
	bool may_propose =
		view.fresh_age_ms <= FRESH_MS && !replica_is_suspended(&view) && !self->removing;

	for (size_t i = 0; i < publish->targets.count; i++) {
		struct target *target = &publish->targets.item[i];
		/* An IPv4 address that is missing for a while must not be leased meanwhile. */
		if (target->choice.is4 && target->choice.best == 0 &&
			model_ip_is_on(model, target->choice.published, target->interface))
			target->choice.best = target->choice.published;
		if (segment_own_step(&target->own, &target->choice, now_ms) && may_propose &&
			publish->proposed == NULL)
			propose(publish, self, target);
	}
}

struct segment_publish *segment_publish_new(
	struct replica *replica, struct address_netlink *netlink)
{
	struct segment_publish *publish = mem_calloc(1, sizeof *publish);

	publish->replica = replica;
	publish->netlink = netlink;
	return publish;
}

void segment_publish_free(struct segment_publish *publish)
{
	if (publish != NULL && publish->proposed != NULL)
		publish->is_freed = true;
	else
		free(publish);
}
