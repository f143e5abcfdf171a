/* The forecast of `boot explain` is compared with the engine's reply to a real packet, and automatic
 * addresses with the pools' rules, in generated sites of both address families. */
#include "node/lease/dhcp/protocol/dhcp_forecast.h"

#include "node/boot/boot_choice.h"
#include "node/tracking/machines/machines_inventory.h"
#include "proto/base/array.h"
#include "proto/msg/msg_address.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/state/host_of.h"
#include "tests/unit/node/lease/dhcp6/dhcp6_rig.h"

#define SITES   120
#define STEPS   80
#define SUBNETS 3 /* the nodes are in the first one, and one more link has no subnet */
#define CLIENTS 8
#define HOSTS   4

static char subnet_names[SUBNETS][4] = {"lab", "b", "c"};
static const char *const outcomes[] = {"reservation", "own", "pool", "address_leased",
	"address_pending", "address_off_link", "pool_restricted", "pool_full", "subnet_missing",
	"last link", "auto", "auto refused"};

struct site {
	struct rig rig;
	struct boot_source source;
	unsigned seed;
	uint64_t random;
	bool is6;
	unsigned shared;  /* subnets in the shared network */
	unsigned *counts; /* of each outcome */
};

static unsigned draw(struct site *site, unsigned bound)
{
	site->random = site->random * 6364136223846793005u + 1442695040888963407u;
	return (unsigned)(site->random >> 33) % bound;
}

static void count_outcome(const struct site *site, const char *outcome)
{
	for (size_t i = 0; outcome != NULL && i < ARRAY_COUNT(outcomes); i++)
		site->counts[i] += strcmp(outcomes[i], outcome) == 0;
}

static ipaddr address_in(const struct site *site, unsigned subnet, unsigned low)
{
	return site->is6 ? IP6(0x20010db800200000u + subnet, low) : IP(10, 0, subnet, low);
}

static bool try_put(struct site *site, Pxe__Put *put)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	struct model_result result;

	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = put;
	return rig_apply(&site->rig, &command, &result) == PXE__VERDICT__VERDICT_OK;
}

static void put_some_pool(struct site *site, unsigned subnet, unsigned number)
{
	static char known[] = "known", unknown[] = "unknown";
	char name[16], *group = draw(site, 2) == 0 ? known : unknown;
	const unsigned rule = draw(site, 4);
	uint8_t bytes[2][IP_BYTES_MAX];
	Pxe__Pool pool = PXE__POOL__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	snprintf(name, sizeof name, "p%u%u", number, subnet);
	pool.name = name;
	pool.subnet = subnet_names[subnet];
	pool.first_ip = msg_ip_field(address_in(site, subnet, 100 + 3 * number), bytes[0]);
	pool.last_ip =
		msg_ip_field(address_in(site, subnet, 100 + 3 * number + draw(site, 3)), bytes[1]);
	pool.only = pool.except = &group;
	pool.n_only = rule == 0;
	pool.n_except = rule == 1;
	put.object_case = PXE__PUT__OBJECT_POOL;
	put.pool = &pool;
	(void)try_put(site, &put);
}

static void remove_lab(struct site *site, Pxe__ObjectKind kind)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Delete removal = PXE__DELETE__INIT;
	struct model_result result;

	removal.kind = kind;
	removal.name = subnet_names[0];
	command.op_case = PXE__COMMAND__OP_REMOVE;
	command.remove = &removal;
	assert_int_equal(rig_apply(&site->rig, &command, &result), PXE__VERDICT__VERDICT_OK);
}

static void generate_site(struct site *site)
{
	static char office[] = "office";

	rig_init(&site->rig);
	boot_source_of_model(site->rig.model, &site->source);
	site->shared = 0;
	remove_lab(site, PXE__OBJECT_KIND__OBJECT_POOL);
	remove_lab(site, PXE__OBJECT_KIND__OBJECT_SUBNET);
	for (unsigned i = 0; i < SUBNETS; i++) {
		uint8_t bytes[IP_BYTES_MAX];
		Pxe__Subnet subnet;

		rig_subnet6_fill(&subnet, subnet_names[i], address_in(site, i, 0), bytes);
		subnet.prefix_len = site->is6 ? 64 : 24;
		if (draw(site, 2) == 0)
			subnet.shared_network = office;
		site->shared += subnet.shared_network == office;
		rig_put_subnet(&site->rig, &subnet);
		for (unsigned number = draw(site, 3); number-- > 0;)
			put_some_pool(site, i, number);
	}
	if (site->is6)
		rig_node_ip6(&site->rig, RIG_NODE6);
}

static bool admits_hosts(const Pxe__Pool *pool)
{
	return (pool->n_only == 0 || strcmp(pool->only[0], "known") == 0) &&
	       (pool->n_except == 0 || strcmp(pool->except[0], "unknown") == 0);
}

static void check_automatic(struct site *site, const Pxe__Put *put, const Pxe__Subnet *link)
{
	const struct model *model = site->rig.model;
	const ipaddr ip = msg_ip_get(model_host(model, put->host->name)->ip);
	const Pxe__Pool *pool = model_pool_of(model, ip);
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;
	struct lease lease;

	assert_true(ip != msg_ip_get(put->used_ip[0]));
	if (model_lease_of_ip(model, ip, &lease))
		assert_memory_equal(lease.mac, put->host->mac[0].data, 6);
	if (put->choose_subnet[0] != '\0')
		assert_string_equal(subnet->name, put->choose_subnet);
	/* A worse pool is chosen only if a better one has no free address but the device's. */
	who.mac = put->host->mac[0];
	const ipaddr used_ip = msg_ip_get(put->used_ip[0]);
	const Pxe__Subnet *better =
		put->choose_subnet[0] == '\0' && link != NULL && !model_is_same_link(link, subnet)
			? link
		: pool != NULL && !admits_hosts(pool) ? subnet
						      : NULL;

	for (pool = NULL;
		better != NULL && (pool = model_next_usable_pool(model, better,
					   model_client_of(model, better, &who), pool)) != NULL;)
		for (ipaddr other = msg_ip_get(pool->first_ip); other <= msg_ip_get(pool->last_ip);
			other++)
			assert_true(other == used_ip || !model_is_free(model, other));
	count_outcome(site, "auto");
}

static void put_some_host(struct site *site)
{
	char name[8];
	uint8_t mac[6], bytes[IP_BYTES_MAX];
	const unsigned subnet = draw(site, SUBNETS), kind = draw(site, 4);
	ProtobufCBinaryData card = {sizeof mac, mac};
	ProtobufCBinaryData ip = msg_ip_field(address_in(site, subnet, 98 + draw(site, 6)), bytes);
	Pxe__Host host = PXE__HOST__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	snprintf(name, sizeof name, "h%u", draw(site, HOSTS));
	rig_mac(1 + draw(site, CLIENTS), mac);
	const Pxe__Host *old = model_host(site->rig.model, name);

	host.name = name;
	host.mac = &card;
	host.n_mac = 1;
	host.ignore = draw(site, 16) == 0;
	if (kind < 2)
		host.ip =
			kind == 0 && old != NULL ? old->ip : ip; /* the former replaces its card */
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	put.choose_ip = kind == 2 && (old == NULL || old->ip.len == 0);
	put.used_ip = &ip;
	put.n_used_ip = put.choose_ip ? 1 : 0;
	if (put.choose_ip && draw(site, 2) == 0)
		put.choose_subnet = subnet_names[subnet];
	const bool is_done = try_put(site, &put);

	if (put.choose_ip && is_done)
		check_automatic(site, &put,
			model_subnet_of(site->rig.model,
				model_seen_link_ip(site->rig.model, card, site->is6)));
	else if (put.choose_ip)
		count_outcome(site, "auto refused");
}

/* Sends a DISCOVER or SOLICIT, or else the request for `ip`. Returns the reply's address, or 0. */
static ipaddr exchange(
	struct site *site, unsigned client, unsigned link, ipaddr ip, const char **ret_code)
{
	struct rig *rig = &site->rig;
	const ipaddr relay = link == 0 ? 0 : address_in(site, link, 1);
	const uint32_t xid = 1 + draw(site, 1000000);

	if (site->is6)
		rig_send6(rig, &(struct ask6){.type = ip == 0 ? DHCP6_SOLICIT : DHCP6_REQUEST,
				       .client = client,
				       .xid = xid,
				       .ip = {ip},
				       .relays = link != 0,
				       .link = relay});
	else
		rig_send(rig, &(struct ask){.type = ip == 0 ? DHCP4_DISCOVER : DHCP4_REQUEST,
				      .client = client,
				      .xid = xid,
				      .giaddr = ip_v4(relay),
				      .requested = ip_v4(ip),
				      .server = ip == 0 ? 0 : RIG_SERVER_IP});
	*ret_code = "";
	for (;; rig_commit(rig)) {
		for (size_t i = 0; i < rig->effects.event_count; i++)
			if (rig->effects.event[i].code != NULL)
				*ret_code = rig->effects.event[i].code;
		if (rig->command_bytes == 0 || rig->effects.has_reply)
			break;
	}
	for (size_t i = 0; i < rig->effects.event_count; i++)
		if (rig->effects.event[i].kind == (ip == 0 ? PXE__EVENT_KIND__EVENT_DHCP_OFFER
							   : PXE__EVENT_KIND__EVENT_DHCP_ACK))
			return site->is6 ? rig_address6(
						   rig, ip == 0 ? DHCP6_ADVERTISE : DHCP6_REPLY, 0)
						   .ip
					 : rig->reply.header.yiaddr;
	return 0;
}

static struct boot_client run_forecast(
	struct site *site, unsigned number, ipaddr named_ip, struct dhcp_forecast *ret_forecast)
{
	const struct model *model = site->rig.model;
	struct boot_client client = {
		.mac_bytes = 6, .arch = UINT16_MAX, .now_ms = site->rig.view.now_ms};
	uint8_t before[32], after[32];

	rig_mac(number, client.mac);
	*ret_forecast = (struct dhcp_forecast){.model = model,
		.source = &site->source,
		.self = model_member(model, 1),
		.named_ip = named_ip};
	model_digest(model, before);
	assert_null(dhcp_forecast_run(ret_forecast, &client));
	model_digest(model, after);
	assert_memory_equal(before, after, sizeof before);
	return client;
}

static void compare_boot(struct site *site)
{
	const struct model *model = site->rig.model;
	const unsigned number = 1 + draw(site, CLIENTS);
	const unsigned link = draw(site, 4) == 0 ? draw(site, SUBNETS + 1) : number % 2;
	struct dhcp_forecast forecast;
	const struct boot_client client =
		run_forecast(site, number, address_in(site, link, 1), &forecast);
	const char *expected =
		forecast.obstacle.code != NULL ? forecast.obstacle.code : forecast.refusal.code;
	const char *code;
	const ipaddr ip = exchange(site, number, link, 0, &code);
	const Pxe__Pool *pool = model_pool_of(model, ip);
	struct lease lease;

	if (forecast.pool_ip != 0 ? pool == NULL || strstr(forecast.pools, pool->name) == NULL
				  : ip != client.ip)
		fail_msg("site %u: client %u on link %u gets %s, not %s or pool '%s'", site->seed,
			number, link, TEXT_IP(ip), TEXT_IP(client.ip), forecast.pools);
	if (ip != 0) {
		assert_ptr_equal(
			model_subnet_of(model, ip), model_subnet_of(model, client.subnet_ip));
		assert_ip_equal(exchange(site, number, link, ip, &code), ip);
		count_outcome(site, ip == forecast.reserved_ip ? "reservation"
				    : ip == client.ip          ? "own"
							       : "pool");
	}
	const Pxe__Host *host = model_host_of_mac(model, client.mac, 6);

	if (host != NULL && host->ignore)
		return;
	assert_int_equal(forecast.refusal.code != NULL, ip == 0);
	assert_int_equal(forecast.obstacle.code != NULL,
		link < SUBNETS && host != NULL && host->ip.len > 0 && !msg_host_has_ip(host, ip));
	if (strcmp(code, expected != NULL ? expected : "") != 0)
		fail_msg("site %u: the event has '%s' instead of '%s'", site->seed, code,
			expected != NULL ? expected : "");
	count_outcome(site, expected);
	/* Without the machine's record, which this rig does not keep, only a new lease shows its link. */
	if (model_lease_of_ip(model, ip, &lease) && lease.started_ms == site->rig.view.now_ms) {
		assert_ip_equal(run_forecast(site, number, 0, &forecast).ip, ip);
		count_outcome(site, "last link");
	}
}

/* As the leader does. In the moment before that, an offer in one subnet of a shared network also frees the
 * expired leases of the others, which the forecast does not foresee. */
static void sweep_leases(struct site *site)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Sweep sweep = PXE__SWEEP__INIT;
	struct model_result result;

	command.op_case = PXE__COMMAND__OP_SWEEP;
	command.sweep = &sweep;
	assert_int_equal(rig_apply(&site->rig, &command, &result), PXE__VERDICT__VERDICT_OK);
}

static void run_sites(bool is6)
{
	unsigned counts[ARRAY_COUNT(outcomes)] = {0};
	struct site *site = calloc(1, sizeof *site);

	assert_non_null(site);
	site->is6 = is6;
	site->counts = counts;
	for (site->seed = 1; site->seed <= SITES; site->seed++) {
		site->random = site->seed;
		generate_site(site);
		for (unsigned step = 0; step < STEPS; step++) {
			const unsigned action = draw(site, 16);

			rig_pass(&site->rig,
				action == 0 ? UINT64_C(2000000) : DHCP_REFUSED_MS + 1000);
			if (site->shared > 1)
				sweep_leases(site);
			if (action == 1)
				rig_settle(&site->rig);
			else if (action == 2)
				put_some_pool(site, draw(site, SUBNETS), step % 2);
			else if (action < 6)
				put_some_host(site);
			else
				compare_boot(site);
		}
		rig_fini(&site->rig);
	}
	free(site);
	for (size_t i = 0; i < ARRAY_COUNT(outcomes); i++)
		if (counts[i] == 0)
			fail_msg("no site had the outcome '%s'", outcomes[i]);
}

static void the_forecast_equals_the_dhcpv4_reply(void **state)
{
	(void)state;
	run_sites(false);
}

static void the_forecast_equals_the_dhcpv6_reply(void **state)
{
	(void)state;
	run_sites(true);
}

/* ---- profiles that depend on the user class or the client identifier */

static void put_some_group(struct site *site, unsigned number)
{
	static char patterns[][8] = {"iPXE", "red", "tan", "00:72:*", "00:74:*"};
	static char profiles[][8] = {"local", "p1", "p2"};
	const unsigned kind = draw(site, ARRAY_COUNT(patterns));
	char name[8], *pattern = patterns[kind];
	Pxe__Match match = PXE__MATCH__INIT;
	Pxe__Group group = PXE__GROUP__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	snprintf(name, sizeof name, "g%u", number % 10);
	match.user_class = match.client_id = &pattern;
	match.n_user_class = kind < 3;
	match.n_client_id = kind >= 3;
	group.name = name;
	group.match = &match;
	group.profile = profiles[draw(site, ARRAY_COUNT(profiles))];
	put.object_case = PXE__PUT__OBJECT_GROUP;
	put.group = &group;
	rig_put(&site->rig, &put);
}

/* Commits what the engine's events change in the machine's record. Returns the number of commits. */
static unsigned record_events(struct rig *rig, struct machines_inventory *inventory)
{
	struct machines_entry entry;
	Pxe__Machine machine = PXE__MACHINE__INIT, *machines = &machine;
	Pxe__Seen seen = PXE__SEEN__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	struct model_result result;

	for (size_t i = 0; i < rig->effects.event_count; i++) {
		struct event *event = &rig->effects.event[i];

		event->arrival_ip = 0;
		machines_inventory_step(inventory, event,
			model_machine_seen(rig->model, event->mac, 6), true, "", rig->view.now_ms);
	}
	if (machines_inventory_take(inventory, &entry, 1) == 0)
		return 0;
	machine.mac = (ProtobufCBinaryData){6, entry.mac};
	machine.has_arch = entry.has_arch;
	machine.vendor_class = entry.vendor_class;
	machine.traits = (ProtobufCBinaryData[]){{entry.traits[0].bytes, entry.traits[0].data},
		{entry.traits[1].bytes, entry.traits[1].data}};
	machine.n_traits = 2;
	seen.machines = &machines;
	seen.n_machines = 1;
	command.op_case = PXE__COMMAND__OP_SEEN;
	command.seen = &seen;
	assert_int_equal(rig_apply(rig, &command, &result), PXE__VERDICT__VERDICT_OK);
	return 1;
}

/* The bits of the client's number select the values of each stage, and whether its ROM is iPXE.
 * Returns the profile that the last reply leads to. */
static const char *boot_in_stages(
	struct site *site, unsigned number, struct machines_inventory *inventory, unsigned *commits)
{
	static const char *const classes[2][2] = {{"red", "tan"}, {"iPXE", "\4iPXE\3red"}};
	struct rig *rig = &site->rig;

	for (unsigned stage = number >> 4 & 1; stage < 2; stage++) {
		struct ask ask = {
			.type = DHCP4_DISCOVER, .client = number, .xid = 1 + draw(site, 1000000)};

		ask_text(&ask, DHCP4_VENDOR_CLASS, "PXEClient");
		ask_option(&ask, DHCP4_CLIENT_ARCH, "\0", 2);
		ask_text(&ask, DHCP4_USER_CLASS, classes[stage][number >> stage & 1]);
		ask_option(&ask, DHCP4_CLIENT_ID, number >> (2 + stage) & 1 ? "\0red" : "\0tan", 4);
		rig_pass(rig, 2000);
		for (rig_send(rig, &ask);; rig_commit(rig)) {
			*commits += record_events(rig, inventory);
			if (rig->effects.has_reply)
				break;
		}
		if (rig->reply.header.file[0] == '\0')
			return "local";
	}
	const char *named = strstr((const char *)rig->reply.header.file, "profile=");

	return named != NULL ? named + strlen("profile=") : "p0";
}

static void the_forecast_has_the_profile_of_the_last_stage(void **state)
{
	struct site *site = calloc(1, sizeof *site);
	struct machines_inventory *inventory = calloc(1, sizeof *inventory);
	struct rig *rig = &site->rig;

	(void)state;
	for (site->seed = 1; site->seed <= SITES; site->seed++) {
		site->random = site->seed;
		rig_init(rig);
		boot_source_of_model(rig->model, &site->source);
		rig_image(rig, "ipxe", (const char *[]){"undionly.kpxe"}, 1, (uint64_t[]){1}, 1);
		rig_image(rig, "debian12", (const char *[]){"vmlinuz"}, 1, (uint64_t[]){1}, 1);
		rig_profile(rig, "p0");
		rig_profile(rig, "p1");
		rig_profile(rig, "p2");
		rig_subnet(rig, "lab", IP(10, 0, 0, 0), "p0");
		const unsigned number = 32 + draw(site, 32);
		unsigned first_commits = 0, commits = 0;

		assert_string_equal(boot_in_stages(site, number, inventory, &first_commits), "p0");
		for (unsigned step = 0; step < 8; step++) {
			struct dhcp_forecast forecast = {.model = rig->model,
				.source = &site->source,
				.self = model_member(rig->model, 1)};
			struct boot_client client = {
				.mac_bytes = 6, .is_pxe = true, .now_ms = rig->view.now_ms};
			struct boot_choice choice;

			put_some_group(site, step % 3);
			rig_mac(number, client.mac);
			assert_null(dhcp_forecast_run(&forecast, &client));
			boot_choose(&site->source, &client, &choice);
			const char *booted = boot_in_stages(site, number, inventory, &commits);

			assert_true(forecast.knows_traits);
			assert_string_equal(choice.profile_name, booted);
		}
		assert_int_equal(commits, 0);
		rig_fini(rig);
	}
	free(inventory);
	free(site);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_forecast_equals_the_dhcpv4_reply),
		cmocka_unit_test(the_forecast_equals_the_dhcpv6_reply),
		cmocka_unit_test(the_forecast_has_the_profile_of_the_last_stage),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
