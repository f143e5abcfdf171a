/* What addresses are called in DNS: by their hosts, else by what machines say, as far as that can be a
 * name and is nobody's. */
#include "proto/value/edit_message.h"
#include "tests/unit/store/model/model_kit.h"

#include "node/outbound/dns/dns_called.h"
#include "node/outbound/dns/dns_plan.h"

#define LEASE_S   600
#define FIRST_IP  "10.0.0.10"
#define SECOND_IP "10.0.0.11"

static void a_label_is_what_names_can_have(void **state)
{
	static const struct {
		const char *text, *label;
		bool joins;
	} cases[] = {{"n07", "n07", true}, {"N07", "n07", true}, {"Ann's PC", "ann-s-pc", false},
		{"N07.LAB.Example", "n07", false}, {"rack2.n07", "rack2-n07", true},
		{"n07.elsewhere.example", "n07", false}, {"-_x_-", "x", false},
		{"xn--bcher-kva", "xn--bcher-kva", false}, {"\xc3\xa4", "", false}, {"", "", false},
		{"...", "", false}, {"wpad", "", false}, {"localhost", "", true}};
	char label[DNS_LABEL_MAX + 1], longest[100];
	(void)state;

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		dns_label(cases[i].text, cases[i].joins, label);
		assert_string_equal(label, cases[i].label);
	}
	memset(longest, 'a', sizeof longest - 1);
	longest[sizeof longest - 1] = '\0';
	dns_label(longest, false, label);
	assert_int_equal(strlen(label), DNS_LABEL_MAX);
}

static void bind_in(
	struct kit *kit, const char *subnet, unsigned n, const char *ip, const char *hostname)
{
	struct kit_who who;
	uint8_t bytes[IP_BYTES_MAX];
	Pxe__Bind bind = PXE__BIND__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;

	bind.who = kit_who(n, &who);
	who.info.hostname = (char *)(uintptr_t)hostname;
	bind.subnet = (char *)(uintptr_t)subnet;
	bind.ip = msg_ip_field(kit_address(ip), bytes);
	bind.lease_s = LEASE_S;
	bind.create = true;
	command.op_case = PXE__COMMAND__OP_BIND;
	command.bind = &bind;
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
}

static void bind_as(struct kit *kit, unsigned n, const char *ip, const char *hostname)
{
	bind_in(kit, "lab", n, ip, hostname);
}

static void set_domain_of(struct kit *kit, const char *name, const char *domain)
{
	Pxe__Subnet subnet = *model_subnet(kit->model, name);

	subnet.domain = (char *)(uintptr_t)domain;
	kit_expect(kit, kit_put_subnet(kit, &subnet), V(OK), "");
}

static void set_domain(struct kit *kit, const char *domain)
{
	set_domain_of(kit, "lab", domain);
}

static const char *called(const struct kit *kit, const char *ip, uint64_t *ret_rank)
{
	static struct dns_called is;

	if (!dns_called(kit->model, kit_ip(ip), kit->now_ms, false, &is))
		return NULL;
	if (ret_rank != NULL)
		*ret_rank = is.rank;
	return is.name;
}

static void machines_and_hosts_have_their_names(void **state)
{
	struct kit *kit = *state;
	uint64_t rank = 99;

	bind_as(kit, 1, FIRST_IP, "Laptop");
	assert_string_equal(called(kit, FIRST_IP, NULL), ""); /* no domain */
	set_domain(kit, "Lab.Example.");
	assert_string_equal(called(kit, FIRST_IP, &rank), "laptop.lab.example");
	assert_true(rank == UINT64_MAX - kit->now_ms);
	assert_null(called(kit, SECOND_IP, NULL));
	assert_int_equal(kit_host(kit, "n1", 1, 0, NULL), V(OK));
	assert_string_equal(called(kit, FIRST_IP, &rank), "n1.lab.example");
	assert_int_equal(rank, DNS_DECLARED);
}

static void a_host_keeps_a_subdomain_of_the_site(void **state)
{
	static const char *const cases[][3] = {{"M1.ocp.Lab.example", "m1.ocp.lab.example", ""},
		{"n07.lab.example", "n07.lab.example", ""},
		{"a_b.lab.example", "a-b.lab.example", "a_b"},
		{"r2.n07", "r2-n07.lab.example", "r2.n07"},
		{"db.notlab.example", "db-notlab-example.lab.example", "db.notlab.example"}};
	struct kit *kit = *state;
	struct dns_called is;

	set_domain(kit, "lab.example");
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_int_equal(kit_host(kit, cases[i][0], 3, 0, SECOND_IP), V(OK));
		assert_true(dns_called(kit->model, kit_ip(SECOND_IP), kit->now_ms, false, &is));
		assert_string_equal(is.name, cases[i][1]);
		assert_string_equal(is.spelling, cases[i][2]);
		assert_int_equal(
			kit_delete(kit, PXE__OBJECT_KIND__OBJECT_HOST, cases[i][0], false), V(OK));
	}
}

static void put_untold(struct kit *kit, const char *name)
{
	Pxe__Host host = *model_host(kit->model, name);
	Pxe__Quirks quirks = PXE__QUIRKS__INIT;

	quirks.tell_name = PXE__TOGGLE__TOGGLE_NO;
	host.quirks = &quirks;
	assert_int_equal(kit_put_host(kit, &host), V(OK));
}

static void a_name_that_an_import_has_invented_is_not_registered(void **state)
{
	struct kit *kit = *state;

	set_domain(kit, "lab.example");
	assert_int_equal(kit_host(kit, "h-020000000001", 1, 0, FIRST_IP), V(OK));
	assert_string_equal(called(kit, FIRST_IP, NULL), "h-020000000001.lab.example");
	put_untold(kit, "h-020000000001");
	assert_string_equal(called(kit, FIRST_IP, NULL), "");
	bind_as(kit, 1, FIRST_IP, "mail");
	assert_string_equal(called(kit, FIRST_IP, NULL), "mail.lab.example");
	assert_int_equal(kit_host(kit, "h-02", 2, 0, SECOND_IP), V(OK));
	put_untold(kit, "h-02");
	assert_string_equal(called(kit, SECOND_IP, NULL), "h-02.lab.example");
}

static void a_reserved_address_has_its_name_without_a_lease(void **state)
{
	struct kit *kit = *state;

	set_domain(kit, "lab.example");
	assert_int_equal(kit_host(kit, "n3", 3, 0, SECOND_IP), V(OK));
	assert_string_equal(called(kit, SECOND_IP, NULL), "n3.lab.example");
	assert_int_equal(kit_delete(kit, PXE__OBJECT_KIND__OBJECT_HOST, "n3", false), V(OK));
	assert_null(called(kit, SECOND_IP, NULL));
}

static void who_gave_its_lease_back_has_no_name(void **state)
{
	struct kit *kit = *state;

	set_domain(kit, "lab.example");
	bind_as(kit, 1, FIRST_IP, "laptop");
	kit_at(kit, 5000);
	assert_int_equal(kit_release(kit, 1, kit_ip(FIRST_IP), false), V(OK));
	assert_true(called(kit, FIRST_IP, NULL) == NULL || called(kit, FIRST_IP, NULL)[0] == '\0');
}

static void a_lease_that_ended_while_no_node_ran_leaves_no_name(void **state)
{
	struct kit *kit = *state;
	struct dns_plan plan;

	set_domain(kit, "lab.example");
	bind_as(kit, 1, FIRST_IP, "laptop");
	dns_plan_init(&plan);
	dns_look(&plan, kit->model, kit_ip(FIRST_IP), model_stamp_ms(kit->model));
	dns_plan_filled(&plan);
	assert_int_equal(plan.gone, 0);
	dns_look(&plan, kit->model, kit_ip(FIRST_IP), kit->now_ms + 86400000);
	assert_int_equal(plan.gone, 2);
	dns_plan_fini(&plan);
}

static void a_name_leads_to_one_machine_in_both_families(void **state)
{
	struct kit *kit = *state;
	const ipaddr own = kit_address("2001:db8::11"), other = kit_address("2001:db8::12");
	struct dns_plan plan;

	set_domain(kit, "lab.example");
	assert_int_equal(kit_subnet(kit, "six", "2001:db8::", 64, NULL), V(OK));
	set_domain_of(kit, "six", "lab.example");
	assert_int_equal(kit_pool(kit, "six-1", "six", "2001:db8::10", "2001:db8::1f"), V(OK));
	bind_in(kit, "six", 2, "2001:db8::12", "laptop");
	kit_at(kit, 1000);
	bind_as(kit, 1, FIRST_IP, "laptop");
	/* After a restart the newer lease has the name, whichever is read first. */
	dns_plan_init(&plan);
	dns_look(&plan, kit->model, other, kit->now_ms);
	dns_look(&plan, kit->model, kit_ip(FIRST_IP), kit->now_ms);
	dns_plan_filled(&plan);
	dns_look(&plan, kit->model, other, kit->now_ms);
	assert_true(dns_address_holds(dns_plan_address(&plan, kit_ip(FIRST_IP))));
	assert_int_equal(dns_plan_address(&plan, other)->denial, DNS_DENIED_MACHINE);
	bind_in(kit, "six", 1, "2001:db8::11", "laptop");
	dns_look(&plan, kit->model, own, kit->now_ms);
	assert_true(dns_address_holds(dns_plan_address(&plan, own)));
	dns_plan_drop(&plan, own, 1);
	dns_plan_drop(&plan, kit_ip(FIRST_IP), 1);
	kit_at(kit, 2000);
	bind_in(kit, "six", 2, "2001:db8::12", "laptop");
	dns_look(&plan, kit->model, other, kit->now_ms);
	assert_true(dns_address_holds(dns_plan_address(&plan, other)));
	dns_plan_fini(&plan);
}

static void rivals_in_both_families_come_to_rest(void **state)
{
	struct kit *kit = *state;
	const ipaddr ips[] = {kit_address("2001:db8::11"), kit_ip(SECOND_IP), kit_ip(FIRST_IP)};
	struct dns_plan plan;

	set_domain(kit, "lab.example");
	assert_int_equal(kit_subnet(kit, "six", "2001:db8::", 64, NULL), V(OK));
	set_domain_of(kit, "six", "lab.example");
	assert_int_equal(kit_pool(kit, "six-1", "six", "2001:db8::10", "2001:db8::1f"), V(OK));
	bind_in(kit, "six", 1, "2001:db8::11", "ubuntu");
	kit_at(kit, 1000);
	bind_as(kit, 2, SECOND_IP, "ubuntu");
	kit_at(kit, 2000);
	bind_as(kit, 1, FIRST_IP, "ubuntu");
	dns_plan_init(&plan);
	for (unsigned scan = 0; scan < 4; scan++) {
		plan.scan_due = false;
		for (size_t i = 0; i < 3; i++)
			dns_look(&plan, kit->model, ips[i], kit->now_ms);
	}
	assert_false(plan.scan_due);
	kit_at(kit, 3000);
	bind_in(kit, "six", 1, "2001:db8::11", "ubuntu");
	dns_look(&plan, kit->model, ips[0], kit->now_ms);
	for (size_t i = 0; i < 3; i++)
		assert_int_equal(dns_address_holds(dns_plan_address(&plan, ips[i])), i != 1);
	dns_plan_fini(&plan);
}

static void a_name_does_not_return_to_a_machine_that_may_be_gone(void **state)
{
	struct kit *kit = *state;
	struct dns_plan plan;
	char ip[16];

	set_domain(kit, "lab.example");
	dns_plan_init(&plan);
	for (unsigned n = 0; n < 10; n++) {
		kit_at(kit, 1000 * (n + 1));
		snprintf(ip, sizeof ip, "10.0.0.%u", 10 + n);
		bind_as(kit, 1 + n, ip, "build");
		dns_look(&plan, kit->model, kit_ip(ip), kit->now_ms);
		const struct dns_name *name = dns_plan_name(&plan, "build.lab.example", false);
		assert_true(name->first->ip == kit_ip(ip) && name->first->next == NULL);
	}
	dns_plan_drop(&plan, kit_ip(ip), 1);
	for (unsigned renews = 0; renews < 2; renews++) {
		dns_look(&plan, kit->model, kit_ip(FIRST_IP), kit->now_ms);
		assert_int_equal(
			dns_address_holds(dns_plan_address(&plan, kit_ip(FIRST_IP))), renews);
		bind_as(kit, 1, FIRST_IP, "build");
	}
	dns_plan_fini(&plan);
}

static void a_machine_that_moved_takes_its_name_along(void **state)
{
	struct kit *kit = *state;
	const uint32_t old = kit_ip(FIRST_IP), new = kit_ip("10.0.1.10"), other = kit_ip(SECOND_IP);
	struct dns_plan plan;

	set_domain(kit, "lab.example");
	assert_int_equal(kit_subnet(kit, "far", "10.0.1.0", 24, NULL), V(OK));
	set_domain_of(kit, "far", "lab.example");
	assert_int_equal(kit_pool(kit, "far-1", "far", "10.0.1.10", "10.0.1.19"), V(OK));
	dns_plan_init(&plan);
	dns_plan_filled(&plan);
	bind_as(kit, 1, FIRST_IP, "laptop");
	dns_look(&plan, kit->model, old, kit->now_ms);
	kit_at(kit, 5000);
	bind_as(kit, 2, SECOND_IP, "laptop");
	dns_look(&plan, kit->model, other, kit->now_ms);
	assert_true(dns_address_holds(dns_plan_address(&plan, other)));
	kit_at(kit, 6000);
	bind_in(kit, "far", 1, "10.0.1.10", "laptop");
	dns_look(&plan, kit->model, new, kit->now_ms);
	assert_true(dns_address_holds(dns_plan_address(&plan, new)));
	assert_false(dns_address_holds(dns_plan_address(&plan, old)));
	dns_look(&plan, kit->model, old, kit->now_ms);
	assert_true(dns_address_holds(dns_plan_address(&plan, new)));
	dns_plan_fini(&plan);
}

static void a_machine_in_two_domains_has_both_names_after_a_renewal(void **state)
{
	struct kit *kit = *state;
	const uint32_t near = kit_ip(FIRST_IP), far = kit_ip("10.0.1.10");
	struct dns_plan plan;

	set_domain(kit, "lab.example");
	assert_int_equal(kit_subnet(kit, "far", "10.0.1.0", 24, NULL), V(OK));
	set_domain_of(kit, "far", "far.example");
	assert_int_equal(kit_pool(kit, "far-1", "far", "10.0.1.10", "10.0.1.19"), V(OK));
	dns_plan_init(&plan);
	for (unsigned step = 0; step < 4; step++) {
		kit_at(kit, 1000 + step * 10000);
		bind_in(kit, step % 2 == 0 ? "lab" : "far", 1,
			step % 2 == 0 ? FIRST_IP : "10.0.1.10", "laptop");
		dns_look(&plan, kit->model, near, kit->now_ms);
		dns_look(&plan, kit->model, far, kit->now_ms);
		assert_int_equal(dns_address_holds(dns_plan_address(&plan, near)), step != 1);
		assert_true(step == 0 || dns_address_holds(dns_plan_address(&plan, far)));
	}
	dns_plan_fini(&plan);
}

static void a_lease_that_ran_out_keeps_its_name_but_gets_none(void **state)
{
	struct kit *kit = *state;
	const uint32_t ip = kit_ip(FIRST_IP);
	struct dns_plan plan;
	struct lease lease;
	uint64_t later_ms;

	set_domain(kit, "lab.example");
	bind_as(kit, 1, FIRST_IP, "laptop");
	dns_plan_init(&plan);
	dns_look(&plan, kit->model, ip, kit->now_ms);
	assert_true(model_lease_of_ip(kit->model, ip, &lease));
	later_ms = lease.expires_ms + 1;
	dns_look(&plan, kit->model, ip, later_ms);
	assert_non_null(dns_plan_address(&plan, ip)->name);
	dns_plan_set(&plan, ip, NULL, 0, 0, (uint32_t)(later_ms / 1000)); /* given back */
	dns_look(&plan, kit->model, ip, later_ms);
	assert_null(dns_plan_address(&plan, ip)->name);
	dns_plan_fini(&plan);
}

static void put_host(struct kit *kit, const char *name, const char *hostname)
{
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Host host;

	assert_int_equal(kit_host(kit, name, 9, 0, NULL), V(OK));
	host = *model_host(kit->model, name);
	host.hostname = (char *)(uintptr_t)hostname;
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
}

static void an_unknown_client_gets_no_name_of_a_host_or_node(void **state)
{
	static const struct {
		const char *host, *hostname, *client;
		enum dns_denial denial;
	} cases[] = {{"db1", "", "DB1", DNS_DENIED_HOST}, {"DB1", "", "db1", DNS_DENIED_HOST},
		{"db_1", "", "db-1", DNS_DENIED_HOST}, {"r2.db1", "", "r2_db1", DNS_DENIED_HOST},
		{"db1.Lab.example", "", "db1", DNS_DENIED_HOST},
		{"x", "Mail", "mail.elsewhere.example", DNS_DENIED_HOST},
		{"x", "mail", "x", DNS_DENIED_HOST}, {"x", "", "PXE1", DNS_DENIED_NODE},
		{"db1", "", "db10", DNS_DENIED_NONE}};
	struct kit *kit = *state;
	const uint32_t ip = kit_ip(FIRST_IP);
	struct dns_plan plan;

	set_domain(kit, "lab.example");
	dns_plan_init(&plan);
	dns_plan_filled(&plan);
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		put_host(kit, cases[i].host, cases[i].hostname);
		bind_as(kit, 1, FIRST_IP, cases[i].client);
		dns_look(&plan, kit->model, ip, kit->now_ms);
		assert_int_equal(dns_plan_address(&plan, ip)->denial, cases[i].denial);
		assert_int_equal(dns_plan_address(&plan, ip)->name != NULL,
			cases[i].denial == DNS_DENIED_NONE);
		assert_int_equal(
			kit_delete(kit, PXE__OBJECT_KIND__OBJECT_HOST, cases[i].host, false),
			V(OK));
	}
	dns_plan_fini(&plan);
}

static void a_stored_malformed_domain_takes_no_name_away(void **state)
{
	static const char *const domains[] = {".lab.example", "lab..example", "lab.example..", "."};
	const uint32_t ip = kit_ip(SECOND_IP);
	struct dns_plan plan;
	Pxe__Subnet subnet;
	struct kit kit;
	(void)state;

	kit_init(&kit);
	assert_int_equal(kit_subnet(&kit, "lab", "10.0.0.0", 24, NULL), V(OK));
	assert_int_equal(kit_host(&kit, "n3", 3, 0, SECOND_IP), V(OK));
	dns_plan_init(&plan);
	for (size_t i = 0; i < sizeof domains / sizeof domains[0]; i++) {
		Pxe__Subnet *stored = (Pxe__Subnet *)(uintptr_t)model_subnet(kit.model, "lab");

		edit_set_text(&stored->domain, domains[i]);
		dns_look(&plan, kit.model, ip, kit.now_ms);
		assert_string_equal(dns_plan_address(&plan, ip)->name->text, "n3.lab.example");
	}
	assert_int_equal(plan.bad_domains, 1); /* nothing can be made of the last one */
	dns_plan_fini(&plan);
	/* It may stay, but no other malformed one is accepted. */
	subnet = *model_subnet(kit.model, "lab");
	subnet.mtu = 9000;
	kit_expect(&kit, kit_put_subnet(&kit, &subnet), V(OK), "");
	subnet = *model_subnet(kit.model, "lab");
	subnet.domain = (char *)(uintptr_t)domains[0];
	kit_expect(&kit, kit_put_subnet(&kit, &subnet), V(INVALID), "empty label");
	kit_fini(&kit);
}

static struct kit kit_of_test;

static int kit_setup(void **state)
{
	kit_init(&kit_of_test);
	*state = &kit_of_test;
	return 0;
}

static int kit_teardown(void **state)
{
	kit_fini(*state);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_label_is_what_names_can_have),
		cmocka_unit_test_setup_teardown(
			a_host_keeps_a_subdomain_of_the_site, kit_setup, kit_teardown),
		cmocka_unit_test_setup_teardown(
			a_machine_in_two_domains_has_both_names_after_a_renewal, kit_setup,
			kit_teardown),
		cmocka_unit_test_setup_teardown(
			machines_and_hosts_have_their_names, kit_setup, kit_teardown),
		cmocka_unit_test_setup_teardown(
			a_name_that_an_import_has_invented_is_not_registered, kit_setup,
			kit_teardown),
		cmocka_unit_test_setup_teardown(
			a_reserved_address_has_its_name_without_a_lease, kit_setup, kit_teardown),
		cmocka_unit_test_setup_teardown(
			who_gave_its_lease_back_has_no_name, kit_setup, kit_teardown),
		cmocka_unit_test_setup_teardown(a_lease_that_ended_while_no_node_ran_leaves_no_name,
			kit_setup, kit_teardown),
		cmocka_unit_test_setup_teardown(
			a_machine_that_moved_takes_its_name_along, kit_setup, kit_teardown),
		cmocka_unit_test_setup_teardown(
			a_lease_that_ran_out_keeps_its_name_but_gets_none, kit_setup, kit_teardown),
		cmocka_unit_test_setup_teardown(
			an_unknown_client_gets_no_name_of_a_host_or_node, kit_setup, kit_teardown),
		cmocka_unit_test_setup_teardown(
			a_name_leads_to_one_machine_in_both_families, kit_setup, kit_teardown),
		cmocka_unit_test(a_stored_malformed_domain_takes_no_name_away),
		cmocka_unit_test_setup_teardown(
			rivals_in_both_families_come_to_rest, kit_setup, kit_teardown),
		cmocka_unit_test_setup_teardown(
			a_name_does_not_return_to_a_machine_that_may_be_gone, kit_setup,
			kit_teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
