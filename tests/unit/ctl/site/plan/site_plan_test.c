/* A site file beside what the cluster has: what is missing or in the way, and what would change. */
#include "ctl/site/check/site_warnings.h"
#include "ctl/site/plan/site_columns.h"
#include "ctl/site/plan/site_commit.h"
#include "ctl/site/plan/site_merge.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/rule_level.h"
#include "proto/value/edit_message.h"
#include "proto/value/value_diff.h"
#include "store/model/model.h"
#include "tests/unit/ctl/site/site_kit.h"

/* What a cluster has, written as a site file, names of each kind in their order; a node has
 * 10.0.0.11. */
struct cluster {
	struct site *site;
	Pxe__ObjectList list, members;
	Pxe__Settings *settings;
	Pxe__Member member, *only;
	uint8_t ip[4];
	struct site_have have;
};

static void cluster_open(struct cluster *cluster, const char *text)
{
	static char node[] = "pxe1";
	struct site *site = site_kit_open("cluster.yaml", text);
	Pxe__ObjectList *list = &cluster->list;

	memset(cluster, 0, sizeof *cluster);
	cluster->site = site;
	pxe__object_list__init(list);
	pxe__object_list__init(&cluster->members);
	pxe__member__init(&cluster->member);
	memcpy(cluster->ip, (const uint8_t[]){10, 0, 0, 11}, 4);
	cluster->member.name = node;
	cluster->member.serve_ip = (ProtobufCBinaryData){4, cluster->ip};
	cluster->only = &cluster->member;
	cluster->members.members = &cluster->only;
	cluster->members.n_members = 1;
	cluster->settings = pxe__settings__unpack(NULL, 0, (const uint8_t *)"");
	site_put_settings(site, cluster->settings);
	edit_set_text(&cluster->settings->cluster, "lab");
	list->settings = cluster->settings;
	site_kit_list(site, list);
	for (int kind = 0; kind < KIND_MAX; kind++)
		cluster->have.list[kind] = list;
	cluster->have.members = &cluster->members;
	cluster->have.level = STATE_LEVEL_MIN;
}

static void cluster_close(struct cluster *cluster)
{
	site_kit_list_fini(&cluster->list);
	pxe__settings__free_unpacked(cluster->settings, NULL);
	site_close(cluster->site);
}

static void add_warnings(struct site *site, const struct site_have *have)
{
	struct site_plan plan;

	site_plan_make(site, have, 0, &plan);
	Pxe__Review *review = site_warnings_of_plan(have, &plan);

	for (size_t i = 0; i < review->n_warnings; i++)
		site_warnings_place(site, &plan, review->warnings[i]);
	pxe__review__free_unpacked(review, NULL);
	site_plan_fini(&plan);
}

static void check_with(const struct cluster *cluster, const char *text, bool prune,
	const char *const *expected, size_t count)
{
	struct site *site = site_open("x.yaml", text, true);
	struct site_rest rest;

	site_plan_rest(site, &cluster->have, prune, &rest);
	site_check(site, &rest);
	site_plan_rest_fini(&rest);
	add_warnings(site, &cluster->have);
	site_kit_check_remarks(site, expected, count);
	site_close(site);
}

static const char cluster_text[] =
	"cluster: {vars: {mirror: m}, service_ip: 10.0.0.5}\n"
	"images: [{name: i, from: x}]\n"
	"profiles: [{name: p, image: i, kernel: k, args: \"{{vars.disk}} {{vars.mirror}}\"}]\n"
	"groups: [{name: disks, vars: {disk: sda}}]\n"
	"subnets:\n"
	"- {name: lab, cidr: 10.0.0.0/24, gateway: 10.0.0.1, pools: [{range: "
	"10.0.0.100-10.0.0.199}]}\n"
	"- {name: racks, cidr: 10.1.0.0/24, vars: {disk: sdb}}\n"
	"hosts: [{name: old, mac: \"52:54:00:00:00:09\", ip: 10.0.0.9}]\n";

static void what_the_cluster_has_is_not_missing_in_a_part_of_a_site(void **state)
{
	struct cluster cluster;

	(void)state;
	cluster_open(&cluster, cluster_text);
	check_with(&cluster,
		"profiles: [{name: q, script: \"#!ipxe\\necho {{vars.disk}} "
		"{{vars.mirror}}\\n\"}]\n"
		"hosts:\n"
		"- {name: a, mac: \"52:54:00:00:00:01\", boot: q, groups: [disks], ip: 10.0.0.2}\n"
		"- {name: b, mac: \"52:54:00:00:00:02\", boot: p, ip: 10.1.0.2}\n",
		false, NULL, 0);
	cluster_close(&cluster);
}

static void what_the_cluster_has_not_is_an_error(void **state)
{
	static const char *const expected[] = {
		"x.yaml:2:45: error: host a cannot boot profile p: {{vars.disk}} is in",
		"x.yaml:3:45: error: there is no profile 'pp'\n",
		"x.yaml:3:58: error: there is no group 'other'\n",
		"x.yaml:4:43: error: address 10.2.0.1 is in no subnet\n"};
	struct cluster cluster;

	(void)state;
	cluster_open(&cluster, cluster_text);
	check_with(&cluster,
		"hosts:\n"
		"- {name: a, mac: \"52:54:00:00:00:01\", boot: p, ip: 10.0.0.2}\n"
		"- {name: b, mac: \"52:54:00:00:00:02\", boot: pp, groups: [other]}\n"
		"- {name: c, mac: \"52:54:00:00:00:03\", ip: 10.2.0.1}\n",
		false, expected, sizeof expected / sizeof expected[0]);
	cluster_close(&cluster);
}

/* An exported file may be applied, whatever a forced removal or a missing push left in the cluster.
 */
static void what_is_wrong_in_the_cluster_already_refuses_nobody(void **state)
{
	static const char *const expected[] = {"x.yaml:2:23: warning: there is no image 'gone'\n",
		"x.yaml:5:45: error: there is no profile 'pp'\n"};
	static const char was[] = "profiles:\n"
				  "- {name: late, image: gone, kernel: k}\n"
				  "- {name: p, kernel: k, image: i}\n";
	struct site *cluster = site_open("cluster", was, true);
	struct site *site = site_open("x.yaml",
		"profiles:\n"
		"- {name: late, image: gone, kernel: k}\n"
		"images: [{name: i, from: x}]\n"
		"hosts:\n"
		"- {name: a, mac: \"52:54:00:00:00:01\", boot: pp}\n",
		true);
	struct cluster empty;
	struct site_rest rest, nothing;

	(void)state;
	cluster_open(&empty, "images: [{name: i, from: x}]\n");
	site_plan_rest(site, &empty.have, false, &rest);
	site_plan_rest(cluster, &empty.have, false, &nothing);
	site_check(site, &rest);
	assert_int_equal(site_errors(site), 2);
	site_check_known(cluster, &nothing);
	site_excuse(site, &rest, cluster);
	assert_int_equal(site_errors(site), 1);
	site_kit_check_remarks(site, expected, 2);
	site_plan_rest_fini(&rest);
	site_plan_rest_fini(&nothing);
	site_close(site);
	site_close(cluster);
	cluster_close(&empty);
}

static void what_others_in_the_cluster_have_is_told_before_anything_is_sent(void **state)
{
	static const char *const expected[] = {
		"x.yaml:2:19: error: mac 52:54:00:00:00:09 is used twice: host old also has it (in the cluster)",
		"x.yaml:3:43: error: address 10.0.0.9 is used twice: host old also has it (in the cluster)",
		"x.yaml:4:43: error: address 10.0.0.5 of host c is a service address",
		"x.yaml:5:43: error: address 10.0.0.11 of host d is the address of a node",
		"x.yaml:6:29: error: subnet new (10.0.0.128/25) overlaps subnet lab (10.0.0.0/24) (in the cluster)"};
	static const char *const moved[] = {
		"x.yaml:1:29: error: pool lab would lie outside of subnet lab"};
	static const char text[] = "hosts:\n"
				   "- {name: a, mac: \"52:54:00:00:00:09\"}\n"
				   "- {name: b, mac: \"52:54:00:00:00:02\", ip: 10.0.0.9}\n"
				   "- {name: c, mac: \"52:54:00:00:00:03\", ip: 10.0.0.5}\n"
				   "- {name: d, mac: \"52:54:00:00:00:04\", ip: 10.0.0.11}\n"
				   "subnets: [{name: new, cidr: 10.0.0.128/25}]\n";
	struct cluster cluster;

	(void)state;
	cluster_open(&cluster, cluster_text);
	check_with(&cluster, text, false, expected, sizeof expected / sizeof expected[0]);
	check_with(&cluster, "subnets: [{name: lab, cidr: 10.0.0.0/25}]\n", false, moved, 1);
	cluster_close(&cluster);
}

static void what_is_pruned_is_in_nobodys_way(void **state)
{
	struct cluster cluster;
	static char owner[] = "x";
	char **field;

	(void)state;
	cluster_open(&cluster, cluster_text);
	field = &cluster.list.hosts[0]->owner;
	char *before = *field;
	*field = owner;
	check_with(&cluster, "hosts: [{name: new, mac: \"52:54:00:00:00:09\", ip: 10.0.0.9}]\n",
		true, NULL, 0);
	*field = before;
	cluster_close(&cluster);
}

static void changes_of_others_are_seen_whatever_the_images_did(void **state)
{
	static const char other_image[] = "cluster: {lease: 1h}\nimages: [{name: j, from: x}]\n"
					  "hosts: [{name: a, mac: \"52:54:00:00:00:01\"}]\n";
	struct cluster before, same, host, settings;

	(void)state;
	cluster_open(
		&before, "cluster: {lease: 1h}\nhosts: [{name: a, mac: \"52:54:00:00:00:01\"}]\n");
	cluster_open(&same, other_image);
	cluster_open(
		&host, "cluster: {lease: 1h}\nhosts: [{name: a, mac: \"52:54:00:00:00:02\"}]\n");
	cluster_open(&settings,
		"cluster: {lease: 2h}\nhosts: [{name: a, mac: \"52:54:00:00:00:01\"}]\n");
	same.have.revision = 7;
	assert_true(site_plan_is_same(&before.have, &same.have));
	assert_false(site_plan_is_same(&before.have, &host.have));
	assert_false(site_plan_is_same(&before.have, &settings.have));
	cluster_close(&before);
	cluster_close(&same);
	cluster_close(&host);
	cluster_close(&settings);
}

static void removals_are_named_alone_when_there_is_too_much_else(void **state)
{
	static char owner[] = "x";
	struct cluster cluster;
	struct site *site = site_open("x.yaml", "groups: [{name: new}]\n", true);
	struct site_plan plan;
	char *text = NULL, *before;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	(void)state;
	cluster_open(&cluster, cluster_text);
	before = cluster.list.hosts[0]->owner;
	cluster.list.hosts[0]->owner = owner;
	site_plan_make(site, &cluster.have, SITE_PRUNES, &plan);
	site_plan_show(&plan, true, out);
	fclose(out);
	assert_int_equal(plan.added, 1);
	assert_string_equal(text, "- host old            \n");
	cluster.list.hosts[0]->owner = before;
	site_plan_fini(&plan);
	site_close(site);
	cluster_close(&cluster);
	free(text);
}

static const char full_host[] =
	"subnets: [{name: a, cidr: 10.0.0.0/24}, {name: b, cidr: 10.0.1.0/24}]\n"
	"hosts: [{name: h, mac: \"52:54:00:00:00:01\", ip: [10.0.0.7, 10.0.1.7], lease: 2h,\n"
	"  boot: {bios: menu, default: local}, vars: {Slot: 1, disk: sda, gone: x},\n"
	"  options: {interface-mtu: 9000, ntp-servers: 10.0.0.2},\n"
	"  quirks: {broadcast: true, overload: true}}]\n";
static const char few_columns[] =
	"NAME,MAC,PROFILE,VARS.SLOT,vars.gone,options.26,quirks.overload\n"
	"h,52:54:00:00:00:01,local,2,,1500,no\n";

static void a_bond_column_is_read_as_the_setting(void **state)
{
	(void)state;
	struct site *site = site_open("x.csv", "name,mac,bond\nh,52:54:00:00:00:01,lacp\n", true);
	const Pxe__Host *host = (const void *)site_find(site, KIND(HOST), "h")->message;

	site_columns_settle(site, &(struct site_have){.level = STATE_LEVEL_MIN});
	assert_int_equal(host->bond, PXE__BOND__BOND_LACP);
	assert_int_equal(site_warnings(site), 0);
	assert_int_equal(site_errors(site), 0);
	site_close(site);
}

static void merging_changes_only_what_has_a_column(void **state)
{
	struct site *site = site_open("x.csv", few_columns, true);
	struct cluster cluster;
	struct site_plan plan;
	char *text = NULL;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	(void)state;
	cluster_open(&cluster, full_host);
	site_merge_spellings(site, &cluster.have);
	site_merge(site, &cluster.have);
	site_merge(site, &cluster.have); /* as for a second plan */
	site_plan_make(site, &cluster.have, 0, &plan);
	site_plan_show(&plan, false, out);
	fclose(out);
	assert_string_equal(text, "~ host h              options.interface-mtu: 9000 -> 1500\n"
				  "~ host h              quirks.overload: true -> false\n"
				  "~ host h              vars.Slot: 1 -> 2\n"
				  "~ host h              vars.gone: x -> (none)\n");
	free(text);
	site_plan_fini(&plan);
	site_close(site);
	cluster_close(&cluster);
}

static const char dual_stack[] =
	"subnets:\n"
	"- {name: lab, cidr: 10.0.0.0/24}\n"
	"- {name: lab6, cidr: 2001:db8::/64}\n"
	"hosts: [{name: h, mac: \"52:54:00:00:00:01\", ip: [10.0.0.7, 2001:db8::7]}]\n";

static void print_change(void *out, const char *key, const char *before, const char *after)
{
	(void)before;
	fprintf(out, "%s: %s\n", key, after);
}

static void check_dual_stack_plan(const char *file, const char *text, const char *expected)
{
	struct site *site = site_open(file, text, true);
	struct cluster cluster;
	struct site_plan plan;
	char *shown = NULL;
	size_t bytes;
	FILE *out = open_memstream(&shown, &bytes);

	cluster_open(&cluster, dual_stack);
	site_merge(site, &cluster.have);
	site_merge(site, &cluster.have); /* as for a second plan */
	site_plan_make(site, &cluster.have, 0, &plan);
	site_kit_check_remarks(site, NULL, 0);
	for (size_t i = 0; i < plan.count; i++)
		value_diff(plan.steps[i].before, plan.steps[i].after, print_change, out);
	fclose(out);
	assert_string_equal(shown, expected);
	free(shown);
	site_plan_fini(&plan);
	site_close(site);
	cluster_close(&cluster);
}

static void spelling_and_order_of_families_are_no_change(void **state)
{
	(void)state;
	check_dual_stack_plan("x.yaml",
		"subnets: [{name: lab6, cidr: \"2001:0DB8:0:0::/64\", dhcpv6: stateful}]\n"
		"hosts: [{name: h, mac: \"52:54:00:00:00:01\", ip: [2001:DB8::0.0.0.7, 10.0.0.7]}]\n",
		"");
}

static void merging_keeps_the_family_that_has_no_column(void **state)
{
	(void)state;
	check_dual_stack_plan(
		"x.csv", "name,ipv6\nh,2001:db8::8\n", "ip: [10.0.0.7, 2001:db8::8]\n");
	check_dual_stack_plan("x.csv", "name,ipv4\nh,10.0.0.8\n", "ip: [10.0.0.8, 2001:db8::7]\n");
	check_dual_stack_plan("x.csv", "name,ipv6\nh,\n", "ip: 10.0.0.7\n");
	check_dual_stack_plan("x.csv", "name,ip\nh,10.0.0.8\n", "ip: 10.0.0.8\n");
}

static void ipv6_addresses_are_checked_where_they_stand(void **state)
{
	static const char *const expected[] = {
		"x.yaml:1:27: warning: subnet s has no pool, and only a /64 has derived addresses",
		"x.yaml:1:27: warning: the cluster has no IPv6 service address",
		"x.yaml:3:44: error: address 2001:db8:9::1 is in no subnet",
		"x.yaml:4:43: error: address 2001:db8::7 ",
		"x.yaml:5:43: warning: address 2001:db8::5254:0:9 is the derived address of MAC address 52:54:00:00:00:09",
		"x.yaml:6:43: error: address 2001:db8:: of host d is the network address"};
	struct cluster cluster;

	(void)state;
	cluster_open(&cluster, dual_stack);
	check_with(&cluster,
		"subnets: [{name: s, cidr: 2001:db8:1::/112}]\n"
		"hosts:\n"
		"- {name: a, mac: \"52:54:00:00:00:02\", ip: [2001:db8:9::1, 10.0.0.2]}\n"
		"- {name: b, mac: \"52:54:00:00:00:03\", ip: 2001:DB8::07}\n"
		"- {name: c, mac: \"52:54:00:00:00:04\", ip: 2001:db8::5254:0:9}\n"
		"- {name: d, mac: \"52:54:00:00:00:05\", ip: 2001:db8::0}\n"
		"- {name: e, mac: \"52:54:00:00:00:06\", ip: [2001:db8::5254:0:6, 2001:db8:1::ffff]}\n",
		false, expected, sizeof expected / sizeof expected[0]);
	cluster_close(&cluster);
}

static void a_subnet_with_leases_is_neither_renamed_nor_moved(void **state)
{
	static const char *const cases[][2] = {
		{"subnets: [{name: new, cidr: 10.0.0.0/24}]\n",
			"x.yaml:1:29: error: subnet new would replace subnet lab, which has leases"},
		{"subnets: [{name: lab, cidr: 10.0.0.0/25}]\n",
			"x.yaml:1:29: error: 1 leases of subnet lab would lie outside of it (10.0.0.200 is one)"}};
	Pxe__ObjectList leases = PXE__OBJECT_LIST__INIT;
	Pxe__Lease lease = PXE__LEASE__INIT, *only = &lease;
	struct cluster cluster;

	(void)state;
	cluster_open(&cluster, "subnets: [{name: lab, cidr: 10.0.0.0/24}]\n");
	edit_set_text(&cluster.list.subnets[0]->owner, "x");
	lease.ip = (ProtobufCBinaryData){4, (uint8_t[]){10, 0, 0, 200}};
	lease.subnet = cluster.list.subnets[0]->name;
	lease.state = PXE__LEASE_STATE__LEASE_GRACE;
	lease.promised_ms = 60000;
	leases.leases = &only;
	leases.n_leases = 1;
	cluster.have.leases = &leases;
	for (size_t i = 0; i < 4; i++) {
		const bool has_ended = i >= 2;
		struct strbuf text = {0};
		struct site_plan plan;

		strbuf_printf(&text, "%shosts:\n", cases[i % 2][0]);
		/* For one commit, the node reports a subnet that moves. */
		for (unsigned k = 0; k < (i % 2 == 0 ? 1 : MODEL_SET_MAX); k++)
			strbuf_printf(&text, "- {name: h%u, mac: \"52:54:00:00:%02x:%02x\"}\n", k,
				k / 256, k % 256);
		struct site *site = site_open("x.yaml", text.text, true);

		leases.now_ms = has_ended ? 90000 : 30000;
		site_plan_make(site, &cluster.have, SITE_PRUNES, &plan);
		site_kit_check_remarks(site, &cases[i % 2][1], !has_ended);
		site_plan_fini(&plan);
		site_close(site);
		free(text.text);
	}
	cluster_close(&cluster);
}

static size_t count_commits(unsigned subnets)
{
	struct strbuf text = {0};
	struct cluster cluster;
	struct site_plan plan;

	strbuf_add(&text, "subnets:\n");
	for (unsigned i = 0; i < subnets; i++)
		strbuf_printf(
			&text, "- {name: s%u, cidr: 10.%u.%u.0/24}\n", i, 8 + i / 256, i % 256);
	struct site *site = site_kit_open("x.yaml", text.text);
	cluster_open(&cluster, cluster_text);
	site_plan_make(site, &cluster.have, 0, &plan);
	size_t count = site_commit_count(&plan);
	site_plan_fini(&plan);
	cluster_close(&cluster);
	site_close(site);
	free(text.text);
	return count;
}

static void a_plan_is_one_commit_unless_its_cost_forbids_that(void **state)
{
	(void)state;
	assert_int_equal(count_commits(500), 1);
	assert_int_equal(count_commits(1000), 63);
}

/* Returns the profile's `permit` after the file is applied. */
static char *permit_after(const struct cluster *cluster, const char *text)
{
	struct site *site = site_kit_open("x.yaml", text);
	struct site_plan plan;

	site_plan_make(site, &cluster->have, 0, &plan);
	const Pxe__Profile *profile =
		plan.count > 0 ? (const void *)plan.steps[0].after : cluster->list.profiles[0];
	char *permit = strdup(profile->permit);

	site_plan_fini(&plan);
	site_close(site);
	return permit;
}

static void a_file_without_a_permit_keeps_a_valid_checksum(void **state)
{
	static const struct {
		const char *text;
		bool keeps;
	} cases[] = {{"profiles: [{name: p, image: i, kernel: k}]\n", true},
		{"profiles: [{name: p, image: i, kernel: k, title: other}]\n", true},
		{"profiles: [{name: p, image: i, kernel: other}]\n", false},
		{"profiles: [{name: p, image: i, kernel: k, permit: unknown}]\n", false}};
	char checksum[ERASING_CHECKSUM_BYTES];
	struct cluster cluster;

	(void)state;
	cluster_open(&cluster,
		"images: [{name: i, from: x}]\nprofiles: [{name: p, image: i, kernel: k}]\n");
	erasing_permit_checksum(cluster.list.profiles[0], checksum);
	edit_set_text(&cluster.list.profiles[0]->permit, checksum);
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		char *permit = permit_after(&cluster, cases[i].text);

		assert_int_equal(strcmp(permit, checksum) == 0, cases[i].keeps);
		free(permit);
	}
	cluster_close(&cluster);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_subnet_with_leases_is_neither_renamed_nor_moved),
		cmocka_unit_test(ipv6_addresses_are_checked_where_they_stand),
		cmocka_unit_test(merging_keeps_the_family_that_has_no_column),
		cmocka_unit_test(spelling_and_order_of_families_are_no_change),
		cmocka_unit_test(a_file_without_a_permit_keeps_a_valid_checksum),
		cmocka_unit_test(a_bond_column_is_read_as_the_setting),
		cmocka_unit_test(merging_changes_only_what_has_a_column),
		cmocka_unit_test(a_plan_is_one_commit_unless_its_cost_forbids_that),
		cmocka_unit_test(what_the_cluster_has_is_not_missing_in_a_part_of_a_site),
		cmocka_unit_test(what_the_cluster_has_not_is_an_error),
		cmocka_unit_test(what_is_wrong_in_the_cluster_already_refuses_nobody),
		cmocka_unit_test(what_others_in_the_cluster_have_is_told_before_anything_is_sent),
		cmocka_unit_test(what_is_pruned_is_in_nobodys_way),
		cmocka_unit_test(changes_of_others_are_seen_whatever_the_images_did),
		cmocka_unit_test(removals_are_named_alone_when_there_is_too_much_else),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
