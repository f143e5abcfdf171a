/* tests/unit/store/model/random_command.h: commands by chance, of every kind, most of them sensible. */
#ifndef TESTS_UNIT_MODEL_RANDOM_COMMAND_H
#define TESTS_UNIT_MODEL_RANDOM_COMMAND_H

#include "proto/msg/msg_field.h"
#include "tests/unit/store/model/model_kit.h"

/* Owns every byte it points to, by being packed and unpacked. */
static Pxe__Command *own(Pxe__Command *command)
{
	size_t bytes = pxe__command__get_packed_size(command);
	uint8_t *packed = malloc(bytes + 1);
	assert_non_null(packed);
	pxe__command__pack(command, packed);
	Pxe__Command *copy = pxe__command__unpack(NULL, bytes, packed);
	assert_non_null(copy);
	free(packed);
	return copy;
}

struct maker {
	uint64_t seed;
	uint64_t seq;
	bool has_ip6; /* 10.0.0.0/23 becomes IPv6 */
	Pxe__Command command;
	Pxe__Offer offer;
	Pxe__Bind bind;
	Pxe__Release release;
	Pxe__Decline decline;
	Pxe__Sweep sweep;
	Pxe__Put put;
	Pxe__Delete remove;
	Pxe__Subnet subnet;
	Pxe__Pool pool;
	Pxe__Host host;
	Pxe__Profile profile;
	Pxe__Token token;
	Pxe__ImageStage stage;
	Pxe__ImageVersion version;
	Pxe__ImageFile file;
	Pxe__ImageFile *files[1];
	Pxe__ImageHeld held;
	Pxe__ImagePublish publish;
	Pxe__ImageTag tag;
	Pxe__BootOnce once;
	Pxe__BootCancel cancel;
	Pxe__BootClaim claim;
	Pxe__BootEnd end;
	Pxe__Seen seen;
	Pxe__Machine machine[2], *machines[2];
	Pxe__MemberJoin join;
	Pxe__MemberRemove leave;
	Pxe__MemberGone gone;
	Pxe__MemberSet set;
	Pxe__Recover recover;
	Pxe__LeasesKnown known;
	Pxe__ReserveGive give;
	Pxe__ReserveReturn given;
	Pxe__BlockPart part, *parts[1];
	Pxe__Merge merge;
	Pxe__IsolatedLease lease, *leases[1];
	Pxe__Settle settle;
	Pxe__PlaceMove move;
	Pxe__PlaceTaken taken;
	const Pxe__Place *place;
	Pxe__Settings settings;
	const struct model *model; /* settings and places are made from what is there */
	Pxe__Member member;
	Pxe__Group group;
	Pxe__Match match;
	Pxe__AddressRange range, *ranges[1];
	Pxe__LeaseImport import;
	Pxe__Lease imported;
	ProtobufCBinaryData service[5], macs[2], client_ids[1], circuits[1], more_ip[1];
	struct kit_who who;
	uint8_t ip[4], ip2[4], mac[2][6], id[16], hash[32], secret[16], key[32];
	uint8_t service_ip[5][4], ip3[4], client_id[2], circuit[2], asker_id[2], port[2];
	char name[16], name2[16], address[24], group_name[16], pattern[24], link[16];
	char *group_names[1], *patterns[1];
	char boot[8], image[32];
	Pxe__ChangeSet changes;
	Pxe__ChangeSet__Part change[6], *change_list[6];
	Pxe__Command *made[6]; /* that the parts are of */
};

/* Its keys sort among those of 10.0.2.0/24. */
#define RANDOM_IP6 IP6(0x0a00021000000000, 0)

static void widen_ip(ProtobufCBinaryData *field)
{
	ipaddr ip = msg_ip_get(*field);
	if (!ip_in(ip, 0x0a000000, 23))
		return;
	field->data = realloc(field->data, IP_BYTES_MAX);
	assert_non_null(field->data);
	field->len = ip_write(RANDOM_IP6 + (ip - 0x0a000000), field->data);
}

/* Of an unpacked message and those in it. */
static void widen(struct maker *m, ProtobufCMessage *message)
{
	const ProtobufCMessageDescriptor *type = message->descriptor;
	for (const ProtobufCFieldDescriptor *field = type->fields;
		field < type->fields + type->n_fields; field++) {
		void *values = msg_field_at(message, field->offset);
		void *quantifier = msg_field_at(message, field->quantifier_offset);
		size_t count = 1;
		if (field->label == PROTOBUF_C_LABEL_REPEATED) {
			count = *(size_t *)quantifier;
			values = *(void **)values;
		} else if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
			count = *(uint32_t *)quantifier == field->id;
		}
		for (size_t i = 0; i < count; i++) {
			ProtobufCMessage **inner = values;
			if (field->type == PROTOBUF_C_TYPE_MESSAGE && inner[i] != NULL)
				widen(m, inner[i]);
			if (field->type == PROTOBUF_C_TYPE_BYTES &&
				msg_field_text(field->name) == MSG_BYTES_IP &&
				type != &pxe__settings__descriptor)
				widen_ip((ProtobufCBinaryData *)values + i);
		}
	}
	Pxe__Subnet *subnet = (Pxe__Subnet *)message;
	if (type == &pxe__subnet__descriptor && subnet->network_ip.len == IP_BYTES_MAX)
		subnet->prefix_len = subnet->prefix_len == 23 ? 64 : subnet->prefix_len + 96;
	if (type == &pxe__bind__descriptor)
		((Pxe__Bind *)message)->choose = kit_below(&m->seed, 2) == 0;
}

static void pick_ip(struct maker *m, uint8_t bytes[4])
{
	msg_ip4_put(0x0a000000u + (uint32_t)kit_below(&m->seed, 600), bytes);
}

static char *pick_name(struct maker *m, char *name, const char *stem, unsigned count)
{
	snprintf(name, 16, "%s%u", stem, (unsigned)kit_below(&m->seed, count));
	return name;
}

static ProtobufCBinaryData pick_identity(struct maker *m, uint8_t bytes[2], char kind)
{
	bytes[0] = (uint8_t)kind;
	bytes[1] = (uint8_t)kit_below(&m->seed, 6);
	return kit_bytes(bytes, 2);
}

static char **pick_group(struct maker *m)
{
	static const char *const names[] = {"group0", "group1", "group2", "known", "unknown"};
	snprintf(m->group_name, sizeof(m->group_name), "%s", names[kit_below(&m->seed, 5)]);
	m->group_names[0] = m->group_name;
	return m->group_names;
}

/* A lease that another server gave. */
static void make_import(struct maker *m)
{
	pxe__lease_import__init(&m->import);
	pxe__lease__init(&m->imported);
	kit_mac((unsigned)kit_below(&m->seed, 40), m->mac[0]);
	m->imported.ip = kit_bytes(m->ip, 4);
	m->imported.mac = kit_bytes(m->mac[0], 6);
	m->imported.expires_ms = KIT_START_MS + kit_below(&m->seed, 2000000);
	m->imported.hostname = m->name2;
	m->import.lease = &m->imported;
	m->command.op_case = PXE__COMMAND__OP_LEASE_IMPORT;
	m->command.lease_import = &m->import;
}

static void make_lease_op(struct maker *m)
{
	Pxe__ClientInfo *who = kit_who((unsigned)kit_below(&m->seed, 40), &m->who);
	who->hostname = pick_name(m, m->name2, "h", 5);
	if (kit_below(&m->seed, 3) == 0)
		who->client_id = pick_identity(m, m->asker_id, 'i');
	if (kit_below(&m->seed, 3) == 0)
		who->circuit_id = pick_identity(m, m->port, 'p');
	pick_ip(m, m->ip);
	switch (kit_below(&m->seed, 7)) {
	case 6: make_import(m); break;
	case 0:
	case 1:
		pxe__offer__init(&m->offer);
		m->offer.who = who;
		m->offer.subnet = pick_name(m, m->name, "net", 3);
		m->offer.wanted_ip = kit_bytes(m->ip, kit_below(&m->seed, 2) * 4);
		m->command.op_case = PXE__COMMAND__OP_OFFER;
		m->command.offer = &m->offer;
		break;
	case 2:
	case 3:
		pxe__bind__init(&m->bind);
		m->bind.who = who;
		m->bind.subnet = pick_name(m, m->name, "net", 3);
		m->bind.ip = kit_bytes(m->ip, 4);
		m->bind.create = kit_below(&m->seed, 4) != 0;
		m->bind.lease_s = (uint32_t)kit_below(&m->seed, 200);
		m->bind.bootp = kit_below(&m->seed, 10) == 0;
		m->command.op_case = PXE__COMMAND__OP_BIND;
		m->command.bind = &m->bind;
		break;
	case 4:
		pxe__release__init(&m->release);
		m->release.client = who->client;
		m->release.ip = kit_bytes(m->ip, 4);
		m->release.by_operator = kit_below(&m->seed, 2) != 0;
		m->command.op_case = PXE__COMMAND__OP_RELEASE;
		m->command.release = &m->release;
		break;
	default:
		pxe__decline__init(&m->decline);
		m->decline.client = who->client;
		m->decline.ip = kit_bytes(m->ip, 4);
		m->decline.by_probe = kit_below(&m->seed, 2) != 0;
		m->command.op_case = PXE__COMMAND__OP_DECLINE;
		m->command.decline = &m->decline;
		break;
	}
}

static void make_put_net(struct maker *m)
{
	if (kit_below(&m->seed, 2) == 0) {
		unsigned n = (unsigned)kit_below(&m->seed, 3);
		pxe__subnet__init(&m->subnet);
		snprintf(m->name, sizeof(m->name), "net%u", n);
		m->subnet.name = m->name;
		msg_ip4_put(0x0a000000u + n * 256, m->ip);
		m->subnet.network_ip = kit_bytes(m->ip, 4);
		m->subnet.prefix_len = 23 + (uint32_t)kit_below(&m->seed, 4);
		if (kit_below(&m->seed, 2) == 0)
			m->subnet.shared_network = pick_name(m, m->link, "wire", 2);
		if (kit_below(&m->seed, 8) == 0)
			m->subnet.dhcp = (Pxe__SubnetDhcp)kit_below(&m->seed, 5);
		m->put.object_case = PXE__PUT__OBJECT_SUBNET;
		m->put.subnet = &m->subnet;
		return;
	}
	uint32_t first = 0x0a000000u + (uint32_t)kit_below(&m->seed, 600);
	pxe__pool__init(&m->pool);
	m->pool.name = pick_name(m, m->name, "pool", 5);
	m->pool.subnet = pick_name(m, m->name2, "net", 3);
	msg_ip4_put(first, m->ip);
	msg_ip4_put(first + (uint32_t)kit_below(&m->seed, 50), m->ip2);
	m->pool.first_ip = kit_bytes(m->ip, 4);
	m->pool.last_ip = kit_bytes(m->ip2, 4);
	if (kit_below(&m->seed, 3) == 0) {
		pxe__address_range__init(&m->range);
		m->range.first_ip = m->pool.first_ip;
		msg_ip4_put(first + (uint32_t)kit_below(&m->seed, 10), m->ip3);
		m->range.last_ip = kit_bytes(m->ip3, 4);
		m->ranges[0] = &m->range;
		m->pool.exclude = m->ranges;
		m->pool.n_exclude = 1;
	}
	m->pool.only = m->pool.except = pick_group(m);
	uint64_t guard = kit_below(&m->seed, 4);
	m->pool.n_only = guard == 1;
	m->pool.n_except = guard == 2;
	m->put.object_case = PXE__PUT__OBJECT_POOL;
	m->put.pool = &m->pool;
}

static void make_put_host(struct maker *m)
{
	pxe__host__init(&m->host);
	m->host.name = pick_name(m, m->name, "host", 12);
	for (unsigned i = 0; i < 2; i++) {
		kit_mac((unsigned)kit_below(&m->seed, 40), m->mac[i]);
		m->macs[i] = kit_bytes(m->mac[i], 6);
	}
	m->host.mac = m->macs;
	m->host.n_mac = kit_below(&m->seed, 3);
	m->client_ids[0] = pick_identity(m, m->client_id, 'i');
	m->host.client_id = m->client_ids;
	m->host.n_client_id = kit_below(&m->seed, 3) == 0;
	m->circuits[0] = pick_identity(m, m->circuit, 'p');
	m->host.circuit_id = m->circuits;
	m->host.n_circuit_id = kit_below(&m->seed, 4) == 0;
	pick_ip(m, m->ip2);
	m->more_ip[0] = kit_bytes(m->ip2, 4);
	m->host.more_ip = m->more_ip;
	m->host.n_more_ip = kit_below(&m->seed, 3) == 0;
	m->host.groups = pick_group(m);
	m->host.n_groups = kit_below(&m->seed, 3) == 0;
	pick_ip(m, m->ip);
	m->host.ip = kit_bytes(m->ip, kit_below(&m->seed, 2) * 4);
	m->id[0] = (uint8_t)(1 + kit_below(&m->seed, 9));
	m->host.uuid = kit_bytes(m->id, kit_below(&m->seed, 2) * 16);
	m->host.ignore = kit_below(&m->seed, 10) == 0;
	m->host.profile =
		kit_below(&m->seed, 3) == 0 ? pick_name(m, m->name2, "prof", 3) : m->name + 15;
	m->put.object_case = PXE__PUT__OBJECT_HOST;
	m->put.host = &m->host;
}

static void make_put_other(struct maker *m)
{
	if (kit_below(&m->seed, 2) == 0) {
		pxe__profile__init(&m->profile);
		m->profile.name = pick_name(m, m->name, "prof", 3);
		m->profile.image = pick_name(m, m->name2, "img", 2);
		m->profile.kernel = m->name2;
		m->profile.ends = (Pxe__Ends)kit_below(&m->seed, 2);
		m->profile.time_limit_s = 30 * (uint32_t)kit_below(&m->seed, 3);
		m->put.object_case = PXE__PUT__OBJECT_PROFILE;
		m->put.profile = &m->profile;
		return;
	}
	pxe__token__init(&m->token);
	m->id[0] = (uint8_t)kit_below(&m->seed, 4);
	m->secret[0] = m->id[0];
	crypto_generichash(m->hash, 32, m->secret, 16, NULL, 0);
	m->token.id = kit_bytes(m->id, 8);
	m->token.secret_hash = kit_bytes(m->hash, 32);
	m->token.expires_ms = KIT_START_MS + kit_below(&m->seed, 400000);
	m->put.object_case = PXE__PUT__OBJECT_TOKEN;
	m->put.token = &m->token;
}

static void make_put_group(struct maker *m)
{
	pxe__group__init(&m->group);
	pxe__match__init(&m->match);
	m->group.name = pick_name(m, m->group_name, "group", 3);
	snprintf(m->pattern, sizeof(m->pattern), "*%x", (unsigned)kit_below(&m->seed, 16));
	m->patterns[0] = m->pattern;
	m->match.mac = m->patterns;
	m->match.n_mac = 1;
	m->match.known = (Pxe__Known)kit_below(&m->seed, 4);
	m->group.match = &m->match;
	m->group.order = (uint32_t)kit_below(&m->seed, 3);
	m->group.lease_s = (uint32_t)kit_below(&m->seed, 2) * 50;
	m->group.ignore = kit_below(&m->seed, 10) == 0;
	m->put.object_case = PXE__PUT__OBJECT_GROUP;
	m->put.group = &m->group;
}

static void make_put(struct maker *m)
{
	pxe__put__init(&m->put);
	m->put.precondition = (Pxe__Precondition)kit_below(&m->seed, 3);
	uint64_t what = kit_below(&m->seed, 4);
	if (what == 3)
		make_put_group(m);
	else if (what == 0)
		make_put_net(m);
	else if (what == 1)
		make_put_host(m);
	else
		make_put_other(m);
	m->command.op_case = PXE__COMMAND__OP_PUT;
	m->command.put = &m->put;
}

static void make_delete(struct maker *m)
{
	static const char *const stems[] = {"net", "net", "pool", "host", "prof", "img"};
	pxe__delete__init(&m->remove);
	m->remove.kind = (Pxe__ObjectKind)kit_below(&m->seed, 6);
	m->remove.name = pick_name(m, m->name, stems[m->remove.kind], 4);
	if (kit_below(&m->seed, 8) == 0) {
		m->remove.kind = PXE__OBJECT_KIND__OBJECT_GROUP;
		pick_name(m, m->name, "group", 3);
	}
	if (kit_below(&m->seed, 8) == 0) {
		m->remove.kind = PXE__OBJECT_KIND__OBJECT_MACHINE;
		snprintf(m->address, sizeof(m->address), "02:00:00:00:00:%02x",
			(unsigned)kit_below(&m->seed, 40));
		m->remove.name = m->address;
	}
	m->remove.even_if_used = kit_below(&m->seed, 3) == 0;
	m->command.op_case = PXE__COMMAND__OP_REMOVE;
	m->command.remove = &m->remove;
}

/* Several of the two above, judged together. */
static void make_set(struct maker *m)
{
	pxe__change_set__init(&m->changes);
	m->changes.parts = m->change_list;
	m->changes.n_parts = 2 + kit_below(&m->seed, 3);
	for (size_t i = 0; i < m->changes.n_parts; i++) {
		Pxe__ChangeSet__Part *part = m->change_list[i] = &m->change[i];
		pxe__command__init(&m->command);
		if (kit_below(&m->seed, 4) == 0)
			make_delete(m);
		else
			make_put(m);
		m->made[i] = own(&m->command);
		pxe__change_set__part__init(part);
		if (m->made[i]->op_case == PXE__COMMAND__OP_PUT) {
			part->change_case = PXE__CHANGE_SET__PART__CHANGE_PUT;
			part->put = m->made[i]->put;
			part->put->choose_ip = kit_below(&m->seed, 4) == 0;
			part->put->precondition = (Pxe__Precondition)(kit_below(&m->seed, 12) / 10);
		} else {
			part->change_case = PXE__CHANGE_SET__PART__CHANGE_REMOVE;
			part->remove = m->made[i]->remove;
		}
	}
	pxe__command__init(&m->command);
	m->command.op_case = PXE__COMMAND__OP_CHANGE_SET;
	m->command.change_set = &m->changes;
}

static void make_image_op(struct maker *m)
{
	m->hash[0] = (uint8_t)kit_below(&m->seed, 5);
	pick_name(m, m->name, "img", 2);
	switch (kit_below(&m->seed, 4)) {
	case 3:
		pxe__image_tag__init(&m->tag);
		m->tag.image = m->name;
		m->tag.name = pick_name(m, m->name2, "img", 3);
		m->tag.digest = kit_bytes(m->hash, 32);
		m->command.op_case = PXE__COMMAND__OP_IMAGE_TAG;
		m->command.image_tag = &m->tag;
		break;
	case 0:
		pxe__image_stage__init(&m->stage);
		pxe__image_version__init(&m->version);
		pxe__image_file__init(&m->file);
		m->file.path = m->name;
		m->file.sha256 = kit_bytes(m->key, 32);
		m->files[0] = &m->file;
		m->version.image = m->name;
		m->version.digest = kit_bytes(m->hash, 32);
		m->version.files = m->files;
		m->version.n_files = 1;
		m->stage.version = &m->version;
		m->command.op_case = PXE__COMMAND__OP_IMAGE_STAGE;
		m->command.image_stage = &m->stage;
		break;
	case 1:
		pxe__image_held__init(&m->held);
		m->held.image = m->name;
		m->held.digest = kit_bytes(m->hash, 32);
		m->held.member = 1 + kit_below(&m->seed, 5);
		m->held.no_room = kit_below(&m->seed, 4) == 0;
		m->command.op_case = PXE__COMMAND__OP_IMAGE_HELD;
		m->command.image_held = &m->held;
		break;
	default:
		pxe__image_publish__init(&m->publish);
		m->publish.image = m->name;
		m->publish.digest = kit_bytes(m->hash, 32);
		m->command.op_case = PXE__COMMAND__OP_IMAGE_PUBLISH;
		m->command.image_publish = &m->publish;
		break;
	}
}

static void make_claim(struct maker *m)
{
	char digits[65];
	pxe__boot_claim__init(&m->claim);
	m->claim.host = m->name;
	snprintf(m->boot, sizeof(m->boot), "%s", "");
	if (kit_below(&m->seed, 4) != 0)
		snprintf(m->boot, sizeof(m->boot), "b%u", (unsigned)kit_below(&m->seed, 5));
	m->claim.boot = m->boot;
	m->hash[0] = (uint8_t)kit_below(&m->seed, 5);
	text_hex_format(m->hash, 32, digits, sizeof(digits));
	snprintf(m->image, sizeof(m->image), "img%u@%.16s", (unsigned)kit_below(&m->seed, 2),
		digits);
	m->claim.image = m->image;
	m->command.op_case = PXE__COMMAND__OP_BOOT_CLAIM;
	m->command.boot_claim = &m->claim;
}

static void make_boot_op(struct maker *m)
{
	pick_name(m, m->name, "host", 12);
	switch (kit_below(&m->seed, 8)) {
	case 0:
	case 1:
	case 2:
		pxe__boot_once__init(&m->once);
		m->once.host = m->name;
		m->once.profile = pick_name(m, m->name2, "prof", 3);
		m->once.tries = (uint32_t)kit_below(&m->seed, 4);
		m->once.serial = (uint32_t)kit_below(&m->seed, 6);
		m->once.serial_is_new = m->once.serial % 2 == 1;
		m->command.op_case = PXE__COMMAND__OP_BOOT_ONCE;
		m->command.boot_once = &m->once;
		break;
	case 3:
		pxe__boot_cancel__init(&m->cancel);
		m->cancel.host = m->name;
		m->command.op_case = PXE__COMMAND__OP_BOOT_CANCEL;
		m->command.boot_cancel = &m->cancel;
		break;
	case 4:
		pxe__boot_end__init(&m->end);
		m->end.host = m->name;
		m->end.kind = (Pxe__BootEndKind)kit_below(&m->seed, 5);
		m->end.text = m->name;
		m->end.arrived_ms = KIT_START_MS + kit_below(&m->seed, 2000000);
		m->command.op_case = PXE__COMMAND__OP_BOOT_END;
		m->command.boot_end = &m->end;
		break;
	default: make_claim(m); break;
	}
}

static void make_seen(struct maker *m)
{
	pxe__seen__init(&m->seen);
	for (unsigned i = 0; i < 2; i++) {
		pxe__machine__init(&m->machine[i]);
		kit_mac((unsigned)kit_below(&m->seed, 40), m->mac[i]);
		m->machine[i].mac = kit_bytes(m->mac[i], 6);
		m->machine[i].last_ms = KIT_START_MS + kit_below(&m->seed, 2000000);
		m->machine[i].boot_ms = kit_below(&m->seed, 3) * m->machine[i].last_ms;
		m->machine[i].has_arch = kit_below(&m->seed, 2) == 0;
		m->machine[i].arch = (uint32_t)kit_below(&m->seed, 20);
		m->machine[i].hostname = m->machine[i].profile = m->name2;
		m->machines[i] = &m->machine[i];
	}
	pick_name(m, m->name2, "h", 5);
	m->seen.machines = m->machines;
	m->seen.n_machines = 1 + kit_below(&m->seed, 2);
	m->command.op_case = PXE__COMMAND__OP_SEEN;
	m->command.seen = &m->seen;
}

static void make_member_op(struct maker *m)
{
	uint8_t n = (uint8_t)kit_below(&m->seed, 4);
	switch (kit_below(&m->seed, 8)) {
	case 0:
	case 5:
	case 6:
		pxe__member_join__init(&m->join);
		pxe__member__init(&m->member);
		m->id[0] = m->secret[0] = n;
		m->key[0] = (uint8_t)(0x80 + n);
		snprintf(m->name, sizeof(m->name), "node%u", n);
		snprintf(m->address, sizeof(m->address), "10.0.2.%u:7440", n + 100u);
		msg_ip4_put(0x0a000200u + n + 100u, m->ip);
		m->member.name = m->name;
		m->member.peer_address = m->member.api_address = m->address;
		m->member.serve_ip = kit_bytes(m->ip, 4);
		m->member.public_key = kit_bytes(m->key, 32);
		m->join.member = &m->member;
		m->join.token_id = kit_bytes(m->id, 8);
		m->join.token_secret = kit_bytes(m->secret, 16);
		m->command.op_case = PXE__COMMAND__OP_MEMBER_JOIN;
		m->command.member_join = &m->join;
		break;
	case 1:
		pxe__member_remove__init(&m->leave);
		m->leave.name = pick_name(m, m->name, "node", 4);
		m->leave.force = kit_below(&m->seed, 3) == 0;
		m->command.op_case = PXE__COMMAND__OP_MEMBER_REMOVE;
		m->command.member_remove = &m->leave;
		break;
	case 2:
		pxe__member_set__init(&m->set);
		m->set.name = pick_name(m, m->name, "node", 4);
		m->set.mode = (Pxe__MemberMode)kit_below(&m->seed, 6);
		m->command.op_case = PXE__COMMAND__OP_MEMBER_SET;
		m->command.member_set = &m->set;
		break;
	case 3:
		pxe__recover__init(&m->recover);
		m->recover.survivor = 1 + kit_below(&m->seed, 12);
		m->recover.epoch = kit_below(&m->seed, 6);
		m->recover.drop_blocks = kit_below(&m->seed, 2) == 0;
		m->recover.unknown_s = (uint32_t)kit_below(&m->seed, 60);
		m->command.op_case = PXE__COMMAND__OP_RECOVER;
		m->command.recover = &m->recover;
		break;
	case 4:
		pxe__leases_known__init(&m->known);
		m->known.until_ms = model_unknown_until_ms(m->model);
		m->command.op_case = PXE__COMMAND__OP_LEASES_KNOWN;
		m->command.leases_known = &m->known;
		break;
	default:
		pxe__member_gone__init(&m->gone);
		m->gone.id = 1 + kit_below(&m->seed, 9);
		m->command.op_case = PXE__COMMAND__OP_MEMBER_GONE;
		m->command.member_gone = &m->gone;
		break;
	}
}

static void make_merge(struct maker *m)
{
	pxe__merge__init(&m->merge);
	pxe__isolated_lease__init(&m->lease);
	pick_ip(m, m->ip);
	m->lease.ip = kit_bytes(m->ip, 4);
	m->lease.who = kit_who((unsigned)kit_below(&m->seed, 40), &m->who);
	m->lease.subnet = pick_name(m, m->name, "net", 3);
	m->lease.serial = kit_below(&m->seed, 30);
	m->lease.expires_ms = KIT_START_MS + kit_below(&m->seed, 2000000);
	if (kit_below(&m->seed, 4) == 0)
		m->lease.expires_ms = 0;
	m->lease.declined = kit_below(&m->seed, 5) == 0;
	m->leases[0] = &m->lease;
	m->merge.lease = m->leases;
	m->merge.n_lease = 1;
	m->command.op_case = PXE__COMMAND__OP_MERGE;
	m->command.merge = &m->merge;
}

static void make_reserve_op(struct maker *m)
{
	switch (kit_below(&m->seed, 5)) {
	case 0:
	case 1:
		pxe__reserve_give__init(&m->give);
		m->give.owner = 1 + kit_below(&m->seed, 4);
		m->give.subnet = pick_name(m, m->name, "net", 3);
		m->give.count = (uint32_t)kit_below(&m->seed, 40);
		m->command.op_case = PXE__COMMAND__OP_RESERVE_GIVE;
		m->command.reserve_give = &m->give;
		break;
	case 2:
		pxe__reserve_return__init(&m->given);
		pxe__block_part__init(&m->part);
		m->part.serial = kit_below(&m->seed, 30);
		m->part.mask = kit_random(&m->seed) & kit_random(&m->seed);
		m->parts[0] = &m->part;
		m->given.part = m->parts;
		m->given.n_part = 1;
		m->command.op_case = PXE__COMMAND__OP_RESERVE_RETURN;
		m->command.reserve_return = &m->given;
		break;
	case 3:
		pxe__settle__init(&m->settle);
		m->settle.settled_ms = KIT_START_MS + kit_below(&m->seed, 1000000);
		m->command.op_case = PXE__COMMAND__OP_SETTLE;
		m->command.settle = &m->settle;
		break;
	default: make_merge(m); break;
	}
}

static void make_service(struct maker *m)
{
	m->settings = *model_settings(m->model);
	m->settings.n_service_ip = kit_below(&m->seed, 6);
	m->settings.service_ip = m->service;
	for (size_t i = 0; i < m->settings.n_service_ip; i++) {
		msg_ip4_put(0x0a000300u + (uint32_t)kit_below(&m->seed, 12), m->service_ip[i]);
		m->service[i] = kit_bytes(m->service_ip[i], 4);
	}
	pxe__put__init(&m->put);
	m->put.object_case = PXE__PUT__OBJECT_SETTINGS;
	m->put.settings = &m->settings;
	m->command.op_case = PXE__COMMAND__OP_PUT;
	m->command.put = &m->put;
}

/* Mostly of the newest placement. */
static void make_place_op(struct maker *m)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_places(m->model, places);
	size_t member_count = model_members(m->model, members, MODEL_MEMBERS_MAX);
	m->place = NULL;
	if (count == 0 || kit_below(&m->seed, 8) == 0) {
		make_service(m);
		return;
	}
	const Pxe__Place *place = m->place = places[kit_below(&m->seed, count)];
	uint64_t serial = place->serial - (kit_below(&m->seed, 6) == 0 ? 1 : 0);
	memcpy(m->ip, place->ip.data, 4);
	if (kit_below(&m->seed, 2) == 0) {
		pxe__place_move__init(&m->move);
		m->move.ip = kit_bytes(m->ip, 4);
		m->move.holder = kit_below(&m->seed, 5) == 0
					 ? kit_below(&m->seed, 12)
					 : members[kit_below(&m->seed, member_count)]->id;
		m->move.serial = serial;
		m->command.op_case = PXE__COMMAND__OP_PLACE_MOVE;
		m->command.place_move = &m->move;
		return;
	}
	pxe__place_taken__init(&m->taken);
	m->taken.ip = kit_bytes(m->ip, 4);
	m->taken.serial = serial;
	m->command.op_case = PXE__COMMAND__OP_PLACE_TAKEN;
	m->command.place_taken = &m->taken;
}

/* A command of its own, to be freed. */
static Pxe__Command *random_command(struct maker *m)
{
	pxe__command__init(&m->command);
	memset(m->id, 0, sizeof(m->id));
	memset(m->secret, 0, sizeof(m->secret));
	memset(m->hash, 0, sizeof(m->hash));
	memset(m->key, 0, sizeof(m->key));
	memset(m->name, 0, sizeof(m->name));
	uint64_t what = kit_below(&m->seed, m->model == NULL ? 28 : 34);
	if (what >= 28)
		make_place_op(m);
	else if (what >= 25)
		make_boot_op(m);
	else if (what >= 23)
		make_seen(m);
	else if (what >= 20)
		make_reserve_op(m);
	else if (what < 11)
		make_lease_op(m);
	else if (what < 13)
		make_put(m);
	else if (what < 15)
		make_set(m);
	else if (what < 16)
		make_delete(m);
	else if (what < 18)
		make_image_op(m);
	else if (what < 19)
		make_member_op(m);
	else {
		pxe__sweep__init(&m->sweep);
		m->sweep.max = (uint32_t)kit_below(&m->seed, 4);
		m->command.op_case = PXE__COMMAND__OP_SWEEP;
		m->command.sweep = &m->sweep;
	}
	m->command.origin = kit_below(&m->seed, 4);
	if (m->command.op_case == PXE__COMMAND__OP_PLACE_TAKEN && kit_below(&m->seed, 3) != 0)
		m->command.origin = m->place->holder;
	m->command.incarnation = 1 + m->seq / 500;
	m->command.seq = kit_below(&m->seed, 5) == 0 ? m->seq - kit_below(&m->seed, 10) : ++m->seq;
	uint8_t request[16] = {(uint8_t)kit_below(&m->seed, 40), 1};
	if (kit_below(&m->seed, 8) == 0)
		m->command.request_id = kit_bytes(request, 16);
	Pxe__Command *command = own(&m->command);
	if (m->has_ip6)
		widen(m, &command->base);
	for (size_t i = 0; i < sizeof m->made / sizeof m->made[0]; i++) {
		if (m->made[i] != NULL)
			pxe__command__free_unpacked(m->made[i], NULL);
		m->made[i] = NULL;
	}
	return command;
}

#endif
