#include "node/manage/admin/cluster/admin_segment.h"

#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/remedy.h"
#include "proto/msg/msg_ip.h"
#include "proto/wire/packet/neighbour.h"
#include "proto/wording/reach_text.h"
#include "store/model/lookup/lookup_interface.h"

/* NULL if the member is down. */
static const Pxe__PeerStatus *status_of(
	const struct replica_view *view, uint64_t id, const char *interface)
{
	const struct replica_member_view *seen = replica_view_member(view, id);

	return seen != NULL && seen->live ? replica_status_on(seen, interface) : NULL;
}

bool admin_segment_is_off(const struct model *model, const Pxe__PeerStatus *status)
{
	uint32_t slots = model_slots_on(model, "");

	return slots != 0 && (slots & ~status->barred_slots) == 0;
}

uint64_t admin_segment_separated_from(const struct replica_view *view, uint64_t id,
	const char *interface, const Pxe__PeerStatus *status)
{
	const Pxe__PeerStatus *other = status_of(view, status->segment_unheard, interface);

	if (status->segment_unheard != 0) {
		bool loses =
			status->barred_slots != 0 ||
			(other != NULL && other->barred_slots == 0 && other->segment_unheard != 0 &&
				other->segment_weight > status->segment_weight);
		return loses ? status->segment_unheard : 0;
	}
	for (unsigned i = 0; i < view->member_count; i++) {
		const struct replica_member_view *member = &view->member[i];
		other = replica_status_on(member, interface);
		if (member->live && !other->is_routed && other->segment_unheard == id &&
			other->barred_slots == 0)
			return member->id;
	}
	return 0;
}

static bool has_service_addresses(const struct model *model)
{
	return model_slots_on(model, "") != 0;
}

static bool share_subnet(const struct model *model, const Pxe__Member *a, const Pxe__Member *b)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, msg_ip_get(a->serve_ip));

	return subnet != NULL && subnet == model_subnet_of(model, msg_ip_get(b->serve_ip));
}

static void describe_split(const struct model *model, const Pxe__Member *member,
	const Pxe__Member *other, const Pxe__PeerStatus *status, struct diag *ret_fault)
{
	const char *effect = "Machines may not reach the service addresses";
	const char *remedy =
		". Check cables, VLANs and `interface` in node.yaml, or remove the node "
		"that is on the wrong segment; a witness may be anywhere";

	if (!has_service_addresses(model)) {
		effect = "This works only if relays forward requests to both";
		remedy = ". The cluster cannot use service addresses";
	} else if (admin_segment_is_off(model, status)) {
		effect = "It owns no service address and serves no clients";
	} else if (status->barred_slots != 0) {
		effect = "It owns only the service addresses of its own segment";
	}
	diag_set(ret_fault, REMEDY(remedy),
		"%.63s is not on the segment of %.63s: %s does not pass between their boot interfaces. %s",
		member->name, other->name, neighbour_protocol(msg_ip_get(other->serve_ip)), effect);
}

static enum admin_segment describe_remote(const struct model *model, const Pxe__Member *member,
	const Pxe__PeerStatus *status, struct diag *ret_fault)
{
	diag_set(ret_fault, NO_CODE,
		"%.63s joined with --other-segment, and is in another network. %sThe DHCP relays must "
		"forward requests to all nodes",
		member->name,
		admin_segment_is_off(model, status)
			? "It owns no service address, and takes over new boots if the other servers fail. "
			: "");
	return ADMIN_SEGMENT_NOTE;
}

/* A node without IPv6 has a finding of its own. */
static enum admin_segment describe_port6(
	const Pxe__Member *member, const Pxe__PeerStatus *status, struct diag *ret_fault)
{
	if (status->unserved_port6 == 0 || status->ip6_disabled)
		return ADMIN_SEGMENT_OK;
	diag_set(ret_fault,
		REMEDY(". Its log has the reason; if another program uses the port, stop it"),
		"%.63s cannot listen on IPv6 port %u, so IPv6 machines cannot use that service there",
		member->name, status->unserved_port6);
	return ADMIN_SEGMENT_PROBLEM;
}

/* The member for which a loss in this report is listed. Two nodes report the same loss, unless it
 * keeps one's status from the other. */
static uint64_t listed_for(const struct replica_view *view, uint64_t id, const char *interface,
	const Pxe__PeerStatus *status)
{
	const Pxe__PeerStatus *other = status_of(view, status->lost_frame_peer, interface);

	if (status->lost_frame_suspect != 0)
		return status->lost_frame_suspect;
	if (other == NULL || other->lost_frame_peer != id)
		return id;
	return other->lost_frame_suspect == 0 && id < status->lost_frame_peer ? id : 0;
}

struct unrouted {
	uint32_t hash;
	const Pxe__Subnet *subnet;
};

static bool find_unrouted(void *ctx, const void *object)
{
	struct unrouted *unrouted = ctx;
	const Pxe__Subnet *subnet = object;
	ipaddr network = msg_ip_get(subnet->network_ip);

	if (ip_hash(network) == unrouted->hash)
		unrouted->subnet = subnet;
	return true;
}

bool admin_segment_describe_reach(const struct model *model, const struct replica_view *view,
	uint64_t id, const char *interface, struct diag *ret_fault)
{
	const Pxe__Member *member = model_member(model, id);
	const Pxe__PeerStatus *own = status_of(view, id, interface);
	struct diag part;

	if (member != NULL && own != NULL && (own->firewall_ports | own->firewall_ports6) != 0) {
		char remedy[DIAG_TEXT_BYTES];

		reach_text_firewall(own, &part);
		diag_set(ret_fault,
			diag_advise(NULL, remedy,
				"%s. The command is in the line 'firewall' of `sudo pxectl doctor` on that node",
				ADVICE_OF(&part).tail),
			"the firewall of %.63s %.*s", member->name, DIAG_FACT(&part));
		return true;
	}
	for (unsigned i = 0; i < view->member_count; i++) {
		const Pxe__Member *reporter = model_member(model, view->member[i].id);
		const Pxe__PeerStatus *status = status_of(view, view->member[i].id, interface);
		const Pxe__Member *peer =
			status == NULL ? NULL : model_member(model, status->lost_frame_peer);

		if (reporter != NULL && peer != NULL &&
			listed_for(view, reporter->id, interface, status) == id) {
			reach_text_frames(status, reporter, peer, ret_fault);
			return true;
		}
	}
	if (member == NULL || own == NULL || own->serve_fault == PXE__SERVE_FAULT__SERVE_FAULT_NONE)
		return false;
	struct unrouted unrouted = {.hash = own->pathless_subnet};

	model_each(model, PXE__OBJECT_KIND__OBJECT_SUBNET, find_unrouted, &unrouted);
	reach_text_serve(own, unrouted.subnet, &part);
	diag_set(ret_fault, ADVICE_OF(&part), "%.63s %.*s", member->name, DIAG_FACT(&part));
	return true;
}

bool admin_segment_describe_ports(const struct model *model, const struct replica_view *view,
	uint64_t id, struct diag *ret_fault)
{
	const Pxe__Member *member = model_member(model, id);
	const Pxe__PeerStatus *status = status_of(view, id, "");
	char ports[80];
	struct strbuf list = strbuf_over(ports, sizeof ports);

	if (member == NULL || status == NULL ||
		(status->busy_tftp_port | status->busy_http_port) == 0)
		return false;
	if (status->busy_tftp_port != 0)
		strbuf_printf(&list, "TFTP port (UDP %u)", status->busy_tftp_port);
	if (status->busy_http_port != 0)
		strbuf_item(&list, " and its ", "HTTP port (TCP %u)", status->busy_http_port);
	diag_set(ret_fault,
		REMEDY(". Stop that program; to find it, run there: sudo pxectl doctor"),
		"%.63s serves no machines: another program has its %s", member->name, ports);
	return true;
}

static enum admin_segment describe_silence(const Pxe__Member *member, struct diag *ret_fault)
{
	diag_set(ret_fault,
		REMEDY(". Spanning tree may block its switch port: make that an edge port, and check its VLAN"),
		"%.63s has received no traffic since its boot interface came up, so it owns no service address",
		member->name);
	return ADMIN_SEGMENT_PROBLEM;
}

/* The nodes cannot know whether the switch suppresses ARP, so this is only a warning. */
static enum admin_segment describe_beacons(const struct model *model, const Pxe__Member *member,
	const Pxe__PeerStatus *status, struct diag *ret_fault)
{
	const Pxe__Member *other = model_member(model, status->beacons_unheard);

	if (other == NULL || status->segment_weight == 0 || status->segment_unheard != 0 ||
		!has_service_addresses(model))
		return ADMIN_SEGMENT_OK;
	diag_set(ret_fault,
		REMEDY(". If the switch also suppresses ARP, a node that is cut off can share a service address with another. Let that EtherType pass between the nodes"),
		"%.63s receives no frames of EtherType 0x88B5 from %.63s", member->name,
		other->name);
	return ADMIN_SEGMENT_WARNING;
}

enum admin_segment admin_segment_describe(const struct model *model,
	const struct replica_view *view, uint64_t id, struct diag *ret_fault)
{
	const Pxe__Member *member = model_member(model, id), *other;
	const Pxe__PeerStatus *status = status_of(view, id, "");
	bool has_service = has_service_addresses(model);

	*ret_fault = (struct diag){0};
	if (admin_segment_describe_reach(model, view, id, "", ret_fault))
		return ADMIN_SEGMENT_PROBLEM;
	if (member == NULL || member->role != PXE__MEMBER_ROLE__MEMBER_FULL || status == NULL)
		return ADMIN_SEGMENT_OK;
	if (status->lacks_address) {
		diag_set(ret_fault,
			REMEDY(". Configure the address on its boot interface again, or change it in node.yaml, restart the node and run pxectl node set --address"),
			"%.63s does not have its address %s, to which machines are sent",
			member->name, TEXT_IP(msg_ip_get(member->serve_ip)));
		return ADMIN_SEGMENT_PROBLEM;
	}
	if (status->link_mac.len > 0 && status->segment_weight == 0) {
		diag_set(ret_fault, REMEDY(". Check its cable and switch port"),
			"the boot interface of %.63s has no link", member->name);
		return has_service ? ADMIN_SEGMENT_PROBLEM : ADMIN_SEGMENT_WARNING;
	}
	if (status->is_routed)
		return describe_port6(member, status, ret_fault) != ADMIN_SEGMENT_OK
			       ? ADMIN_SEGMENT_PROBLEM
			       : describe_remote(model, member, status, ret_fault);
	other = model_member(model, admin_segment_separated_from(view, id, "", status));
	if (other == NULL && status->link_silent)
		return describe_silence(member, ret_fault);
	if (other == NULL)
		return describe_port6(member, status, ret_fault) != ADMIN_SEGMENT_OK
			       ? ADMIN_SEGMENT_PROBLEM
			       : describe_beacons(model, member, status, ret_fault);
	describe_split(model, member, other, status, ret_fault);
	if (has_service)
		return ADMIN_SEGMENT_PROBLEM;
	return share_subnet(model, member, other) ? ADMIN_SEGMENT_WARNING : ADMIN_SEGMENT_NOTE;
}

enum admin_segment admin_segment_describe_ip6(const struct model *model,
	const struct replica_view *view, uint64_t id, struct diag *ret_fault)
{
	const Pxe__Member *member = model_member(model, id);
	const Pxe__PeerStatus *status = status_of(view, id, "");

	if (member == NULL || status == NULL)
		return ADMIN_SEGMENT_OK;
	if (status->ip6_disabled) {
		diag_set(ret_fault,
			REMEDY(". On that node, set the sysctl net.ipv6.conf.INTERFACE.disable_ipv6=0, and boot without ipv6.disable=1"),
			"IPv6 is disabled on the boot interface of %.63s, so it serves no IPv6 clients and owns no IPv6 service address",
			member->name);
		return ADMIN_SEGMENT_PROBLEM;
	}
	struct unrouted unrouted = {.hash = status->unrouted_subnet};

	if (unrouted.hash != 0)
		model_each(model, PXE__OBJECT_KIND__OBJECT_SUBNET, find_unrouted, &unrouted);
	if (unrouted.subnet == NULL)
		return ADMIN_SEGMENT_OK;
	diag_set(ret_fault,
		REMEDY(". If the subnet is behind a relay, add a route on that node. If it is on the nodes' segment, add a service address in it, or give it the shared network of the nodes' subnet"),
		"%.63s has no route to subnet %.63s (%s), so machines there cannot load files from it",
		member->name, unrouted.subnet->name,
		TEXT_CIDR(msg_ip_get(unrouted.subnet->network_ip), unrouted.subnet->prefix_len));
	return ADMIN_SEGMENT_WARNING;
}
