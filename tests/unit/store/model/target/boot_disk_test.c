/* The disk that a host would lose. tests/lab/recipes/support/disk_choices.py has the table of rules
 * and machines. */
#include "store/model/target/boot_disk.h"
#include "tests/unit/store/model/model_kit.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/rule/profile/agent.h"
#include "proto/value/edit_message.h"
#include "tests/unit/beside.h"

#include <glob.h>

static struct kit kit;
static Pxe__Profile *profile;

/* ---- profiles */

static void add_template(const char *name, const char *text)
{
	Pxe__Template *template = edit_new(&pxe__template__descriptor);

	edit_set_text(&template->name, name);
	edit_set_text(&template->text, text);
	edit_append_message(&profile->templates, &profile->n_templates, template);
}

static void new_profile(Pxe__Ends ends)
{
	if (profile != NULL)
		pxe__profile__free_unpacked(profile, NULL);
	profile = edit_new(&pxe__profile__descriptor);
	edit_set_text(&profile->name, "os");
	profile->ends = ends;
}

static const char *systems(void)
{
	static char path[4096];
	char *found = beside("../deploy/systems");

	snprintf(path, sizeof path, "%s", found);
	free(found);
	return path;
}

/* NULL if there is no such file. */
static char *read_system(const char *recipe, const char *name)
{
	char *path = mem_printf("%s/%s/%s", systems(), recipe, name), *text = NULL;
	size_t bytes;
	int err = file_read(path, 1 << 20, &text, &bytes);

	free(path);
	return err == 0 ? text : NULL;
}

/* Returns false if the recipe has no unattended installation. */
static bool use_recipe(const char *recipe)
{
	char *yaml = read_system(recipe, "recipe.yaml"), *list = strstr(yaml, "\nunattended:\n");
	const bool is_unattended = list != NULL && strstr(list, "ends: report") != NULL;

	new_profile(PXE__ENDS__ENDS_REPORT);
	if (is_unattended) {
		list = strstr(list, "templates: [") + strlen("templates: [");
		*strchr(list, ']') = '\0';
	}
	for (char *name; is_unattended && (name = strsep(&list, ",")) != NULL;) {
		name += strspn(name, " ");
		char *text = read_system(recipe, name);

		if (text == NULL)
			text = read_system("common", name);
		assert_non_null(text);
		add_template(name, text);
		free(text);
	}
	free(yaml);
	return is_unattended;
}

static char **template_named(const char *name)
{
	size_t i = 0;

	while (strcmp(profile->templates[i]->name, name) != 0)
		i++;
	return &profile->templates[i]->text;
}

static void use_agent(void)
{
	new_profile(PXE__ENDS__ENDS_REPORT);
	edit_set_text(&profile->disk_image, "cloud");
	add_template(AGENT_JOB, "{" AGENT_JOB_DISK "}");
}

/* ---- the site */

static void set_rule(Pxe__Variable ***vars, size_t *count, const char *rule)
{
	if (rule == NULL)
		return;
	Pxe__Variable *variable = edit_new(&pxe__variable__descriptor);
	edit_set_text(&variable->name, "disk");
	edit_set_text(&variable->value, rule);
	edit_append_message(vars, count, variable);
}

/* Host n1, with the cards 1 to `cards`. `ip` and `rule` may be NULL. */
static void put_host(unsigned cards, const char *ip, const char *rule)
{
	Pxe__Host *host = edit_new(&pxe__host__descriptor);
	uint8_t mac[6];

	edit_set_text(&host->name, "n1");
	for (unsigned card = 1; card <= cards; card++) {
		kit_mac(card, mac);
		edit_append_bytes(&host->mac, &host->n_mac, mac, sizeof mac);
	}
	if (cards == 0)
		edit_append_bytes(&host->circuit_id, &host->n_circuit_id, "port1", 5);
	if (ip != NULL)
		edit_set_ip(&host->ip, kit_address(ip));
	set_rule(&host->vars, &host->n_vars, rule);
	kit_expect(&kit, kit_put_host(&kit, host), V(OK), "");
	pxe__host__free_unpacked(host, NULL);
}

static void put_subnet(const char *name, const char *network, uint32_t prefix, const char *rule)
{
	Pxe__Subnet *subnet = edit_new(&pxe__subnet__descriptor);

	edit_set_text(&subnet->name, name);
	edit_set_ip(&subnet->network_ip, kit_address(network));
	subnet->prefix_len = prefix;
	set_rule(&subnet->vars, &subnet->n_vars, rule);
	kit_expect(&kit, kit_put_subnet(&kit, subnet), V(OK), "");
	pxe__subnet__free_unpacked(subnet, NULL);
}

/* A group whose match has one text in the list `field`. */
static void put_group(const char *name, const char *field, const char *text, const char *rule)
{
	Pxe__Group *group = edit_new(&pxe__group__descriptor);
	const ProtobufCFieldDescriptor *list =
		protobuf_c_message_descriptor_get_field_by_name(&pxe__match__descriptor, field);
	char *match = edit_new(&pxe__match__descriptor);
	Pxe__Put put = PXE__PUT__INIT;

	edit_set_text(&group->name, name);
	edit_append_text((void *)(match + list->offset), (void *)(match + list->quantifier_offset),
		text, strlen(text));
	group->match = (void *)match;
	set_rule(&group->vars, &group->n_vars, rule);
	put.object_case = PXE__PUT__OBJECT_GROUP;
	put.group = group;
	kit_expect(&kit, kit_put(&kit, &put), V(OK), "");
	pxe__group__free_unpacked(group, NULL);
}

/* `disks` has a letter for each disk: h(dd), s(sd) or u(sb). Disk sdX has the serial number sdX. */
static void store_inventory(unsigned card, const char *disks, bool is_requested)
{
	Pxe__Machine *machine = edit_new(&pxe__machine__descriptor);
	uint8_t key[7] = {RECORD_MACHINE}, value[8192];
	char name[8], link[64];

	kit_mac(card, key + 1);
	edit_set_bytes(&machine->mac, key + 1, 6);
	machine->has_arch = true;
	machine->arch = 7;
	machine->hardware = edit_new(&pxe__hardware__descriptor);
	machine->hardware->requested = is_requested;
	machine->hardware->reported_ms = ++kit.now_ms;
	edit_set_text(&machine->hardware->vendor, "Acme");
	for (size_t i = 0; disks[i] != '\0'; i++) {
		Pxe__Disk *disk = edit_new(&pxe__disk__descriptor);

		snprintf(name, sizeof name, "sd%c", (char)('a' + i));
		snprintf(link, sizeof link, "/dev/disk/by-id/ata-%s", name);
		edit_set_text(&disk->name, name);
		edit_set_text(&disk->serial, name);
		edit_set_text(&disk->path, link);
		edit_set_text(&disk->type, disks[i] == 'h'   ? "hdd"
					   : disks[i] == 's' ? "ssd"
							     : "usb");
		disk->removable = disks[i] == 'u';
		disk->bytes =
			disks[i] == 't' ? UINT64_C(8000000000) /* tiny */ : UINT64_C(500000000000);
		edit_append_message(&machine->hardware->disks, &machine->hardware->n_disks, disk);
	}
	assert_int_equal(
		model_load(kit.model, key, sizeof key, value, pxe__machine__pack(machine, value)),
		0);
	pxe__machine__free_unpacked(machine, NULL);
}

/* `pattern` is a part of "VERDICT DISK: TEXT.", such as "chosen sda: ." for no caveat. */
static void expect(const char *pattern)
{
	static const char *const verdicts[] = {"none", "unknown", "chosen", "refused"};
	struct boot_disk result;
	char line[512];

	boot_disk_predict(kit.model, model_host(kit.model, "n1"), profile, &result);
	assert_int_equal(result.disk != NULL, result.verdict == BOOT_DISK_CHOSEN);
	snprintf(line, sizeof line, "%s%s%s: %.400s.", verdicts[result.verdict],
		result.disk != NULL ? " " : "", result.disk != NULL ? result.disk->name : "",
		result.note.text);
	if (strstr(line, pattern) == NULL)
		fail_msg("\"%s\" lacks \"%s\"", line, pattern);
}

static void expect_with(const char *rule, const char *pattern)
{
	put_host(1, "10.0.0.5", rule);
	expect(pattern);
}

static int setup(void **state)
{
	(void)state;
	kit_init(&kit);
	put_host(1, "10.0.0.5", NULL);
	use_recipe("debian");
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	model_free(kit.model);
	kit_disk_fini(&kit.disk);
	return 0;
}

/* ---- tests */

static void test_every_unattended_recipe_is_recognised(void **state)
{
	char *pattern = mem_printf("%s/*/recipe.yaml", systems());
	size_t linux_count = 0;
	glob_t files;

	(void)state;
	store_inventory(1, "hs", true);
	assert_int_equal(glob(pattern, 0, NULL, &files), 0);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		char *name = files.gl_pathv[i] + strlen(systems()) + 1;

		*strchr(name, '/') = '\0';
		if (!use_recipe(name))
			continue;
		const char *expected = strcmp(name, "esxi") == 0      ? "refused: ESXi needs"
				       : strcmp(name, "windows") == 0 ? "refused: Windows needs"
				       : strncmp(name, "proxmox-", 8) == 0
					       ? "refused: Proxmox VE needs"
					       : NULL;
		expect_with("type=ssd", expected != NULL ? expected : "chosen sdb");
		linux_count += expected == NULL;
	}
	assert_true(linux_count >= 11);
	globfree(&files);
	free(pattern);
}

static void test_only_known_answers_are_predicted(void **state)
{
	(void)state;
	store_inventory(1, "hs", true);
	expect("refused: 2 non-removable disks");
	edit_set_text(
		template_named("preseed.cfg"), "# no one_disk\nd-i partman/confirm boolean true\n");
	expect("unknown: profile os has custom answers");
	edit_set_text(template_named("preseed.cfg"), "{{^vars.raid}}one_disk{{/vars.raid}}\n");
	expect("refused: 2 non-removable disks");
	edit_set_text(template_named("preseed.cfg"), "{{#vars.plain}}one_disk{{/vars.plain}}\n");
	expect("unknown: profile os has custom answers");
	edit_set_text(template_named("preseed.cfg"), "{{^hw.serial}}one_disk{{/hw.serial}}\n");
	expect("unknown: profile os has custom answers");
	edit_set_text(template_named("preseed.cfg"), "pxe_disk=sdb; one_disk\n");
	expect("unknown: profile os has custom answers");
	use_recipe("debian"); /* with the install.sh of 0.3.0, which has no rules */
	edit_set_text(template_named("install.sh"),
		"\npxe_disk={{#vars.disk}}{{vars.disk|sh}}{{/vars.disk}}\none_disk() (\n");
	expect("unknown: profile os has custom answers or those of an earlier release");
	use_agent();
	expect("refused: 2 non-removable disks");
	edit_set_text(template_named(AGENT_JOB), "{\"disk\": \"sdb\"}");
	expect("unknown: profile os has custom answers");
	new_profile(PXE__ENDS__ENDS_INVENTORY);
	add_template(AGENT_JOB, "{}");
	expect("none: .");
	pxe__profile__free_unpacked(profile, NULL);
	profile = NULL;
	expect("none: .");
}

static void test_only_the_newest_requested_inventory_counts(void **state)
{
	(void)state;
	expect("unknown: the host has not been inspected: pxectl boot once HOST inspect");
	expect_with("type=sdd", "refused: disk=type=sdd is not a rule");
	put_host(3, "10.0.0.5", "type=ssd");
	store_inventory(1, "s", false);
	expect("unknown: the host has not been inspected");
	store_inventory(3, "hs", true);
	expect("chosen sdb");
	store_inventory(2, "hhs", true);
	expect("chosen sdc");
	put_host(0, NULL, "type=ssd");
	expect("unknown: inventories are stored by MAC address");
}

static void test_what_the_inventory_lacks_is_no_refusal(void **state)
{
	(void)state;
	store_inventory(1, "hsu", true);
	expect_with("serial=sdb", "chosen sdb: .");
	expect_with("disk/by-id/ata-sdb", "chosen sdb: .");
	expect_with("serial=sdc", "chosen sdc: this is a removable disk or a SAN volume.");
	expect_with("/dev/sdb", "chosen sdb: the kernel's names of disks can change");
	expect_with("type=ssd", "chosen sdb: the installer stops instead if a storage controller");
	expect_with("/dev/disk/by-path/pci-0", "unknown: the inventory does not show");
	expect_with("md126", "unknown: the inventory does not show");
	expect_with("sdd", "unknown: the inventory does not show");
	expect_with("nvme0n1", "refused: 0 disks match");
	expect_with("disk/by-id/ata-sdb,type=hdd", "refused: 0 disks match");
	expect_with("no", "refused: 2 non-removable disks");
}

static void test_an_installer_may_find_disks_where_the_agent_found_none(void **state)
{
	(void)state;
	store_inventory(1, "", true);
	expect("unknown: the inspection found no disk");
	use_agent();
	expect("refused: 0 non-removable disks");
}

static void test_a_long_refusal_keeps_its_remedies(void **state)
{
	(void)state;
	store_inventory(1, "hhhhhhhhhhhhhhhhhhhhhhhh", true);
	expect("... Run pxectl host set n1 --var disk=RULE, or, if the disks have changed, pxectl boot once n1 inspect.");
}

static void test_the_variable_comes_from_the_strongest_level(void **state)
{
	(void)state;
	store_inventory(1, "sssss", true);
	put_subnet("lab", "10.0.0.0", 24, "serial=sda");
	expect("chosen sda");
	set_rule(&profile->vars, &profile->n_vars, "serial=sdb");
	expect("chosen sdb");
	put_group("a", "hardware", "vendor=acme", "serial=sdc");
	expect("chosen sdc");
	put_group("b", "arch", "uefi-x64", "serial=sdd");
	put_group("c", "arch", "bios", "serial=sda");
	expect("chosen sdd");
	expect_with("serial=sde", "chosen sde");
}

static void test_a_variable_that_depends_on_the_boot_is_unknown(void **state)
{
	static const char depends[] = "unknown: the variable disk may depend on";

	(void)state;
	store_inventory(1, "ss", true);
	put_subnet("lab", "10.0.0.0", 24, "serial=sda");
	put_host(1, NULL, NULL);
	expect("chosen sda");
	put_subnet("other", "10.1.0.0", 24, NULL);
	expect(depends);
	expect_with(NULL, "chosen sda");
	put_subnet("six", "fd00::", 64, "serial=sdb");
	expect(depends);

	put_group("m", "hardware", "vendor=acme", "serial=sda");
	expect("chosen sda");
	put_host(2, "10.0.0.5", NULL); /* the second card has no inventory */
	expect(depends);
	put_group("a", "circuit_id", "rack1*", "serial=sdb");
	put_group("y", "vendor_class", "PXE*", "serial=sda");
	expect_with(NULL, "chosen sda");
	put_group("z", "circuit_id", "rack2*", "serial=sdb");
	expect(depends);
	expect_with("serial=sda", "chosen sda");
}

static void test_proxmox_and_esxi_take_their_own_names(void **state)
{
	(void)state;
	store_inventory(1, "hs", true);
	use_recipe("proxmox-auto");
	expect("refused: Proxmox VE needs its own name for the disk, but the variable disk is not set");
	expect_with(
		"sdb", "chosen sdb: the disk is not checked: Proxmox VE requests no permit, and");
	expect_with("/dev/disk/by-id/ata-sdb", "unknown: Proxmox VE needs the kernel's name");
	store_inventory(1, "t", true);
	expect_with("/dev/sda", "refused: /dev/sda is too small");
	store_inventory(1, "ts", true);
	expect_with("sda", "chosen sda: the disk is not checked");
	use_recipe("esxi");
	expect_with("naa.600",
		"unknown: the disk is not checked: ESXi erases the disk that it calls naa.600");
	expect_with("smallest", "refused: ESXi needs");
}

static void test_windows_takes_a_number_or_the_only_disk(void **state)
{
	(void)state;
	use_recipe("windows");
	expect("unknown: the host has not been inspected");
	store_inventory(1, "us", true);
	expect("chosen sdb: the disk is not checked: Windows has other drivers");
	expect_with("0", "unknown: the disk is not checked: Windows erases disk 0,");
	expect_with("255", "unknown: the disk is not checked: Windows erases disk 255,");
	expect_with("256", "refused: Windows needs diskpart's number");
	expect_with("01", "refused: Windows needs diskpart's number");
	expect_with("sda", "refused: Windows needs diskpart's number");
	put_host(2, "10.0.0.5", NULL);
	store_inventory(2, "ss", true);
	expect("unknown: Windows stops if it finds the same 2 non-removable disks");
}

static void test_an_arming_stores_the_predicted_disk(void **state)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	char host[] = "n1";

	(void)state;
	edit_set_text(&profile->script, "#!ipxe\n");
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = profile;
	kit_expect(&kit, kit_put(&kit, &put), V(OK), "");
	store_inventory(1, "hs", true);
	expect_with("type=ssd", "chosen sdb");
	once.host = host;
	once.profile = profile->name;
	command.op_case = PXE__COMMAND__OP_BOOT_ONCE;
	command.boot_once = &once;
	kit_expect(&kit, kit_apply(&kit, &command), V(OK), "");
	const Pxe__Disk *planned = model_once(kit.model, host)->planned_disk;

	assert_non_null(planned);
	assert_string_equal(planned->name, "sdb");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_every_unattended_recipe_is_recognised),
		TEST(test_only_known_answers_are_predicted),
		TEST(test_only_the_newest_requested_inventory_counts),
		TEST(test_what_the_inventory_lacks_is_no_refusal),
		TEST(test_an_installer_may_find_disks_where_the_agent_found_none),
		TEST(test_a_long_refusal_keeps_its_remedies),
		TEST(test_the_variable_comes_from_the_strongest_level),
		TEST(test_a_variable_that_depends_on_the_boot_is_unknown),
		TEST(test_proxmox_and_esxi_take_their_own_names),
		TEST(test_windows_takes_a_number_or_the_only_disk),
		TEST(test_an_arming_stores_the_predicted_disk),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
