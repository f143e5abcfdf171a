/* What a site file says arrives in the objects and is written again: every field, what importers
 * write, and the example. */
#include "ctl/import/dhcpd/import_dhcpd.h"
#include "ctl/import/dnsmasq/import_dnsmasq.h"
#include "ctl/import/kea/import_kea.h"
#include "ctl/site/export/site_write.h"
#include "ctl/site/plan/site_plan.h"
#include "proto/value/value_diff.h"
#include "tests/unit/beside.h"
#include "tests/unit/ctl/site/site_kit.h"

/* As pxectl export writes it. */
static char *written(const struct site *site)
{
	Pxe__ObjectList list = PXE__OBJECT_LIST__INIT;
	const Pxe__ObjectList *lists[KIND_MAX];
	const struct site_object *cluster = site_find(site, KIND(SETTINGS), "");
	Pxe__Settings none = PXE__SETTINGS__INIT;
	char *text = NULL;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	list.settings = cluster == NULL ? &none : (Pxe__Settings *)(void *)cluster->message;
	site_kit_list(site, &list);
	for (size_t i = 0; i < KIND_MAX; i++)
		lists[i] = &list;
	assert_int_equal(site_write(lists, out), 0);
	fclose(out);
	site_kit_list_fini(&list);
	return text;
}

static void never(void *ctx, const char *key, const char *before, const char *after)
{
	(void)ctx;
	print_error("%s: '%s' became '%s'\n", key, before, after);
}

static void check_same(const struct site_object *one, const struct site_object *other)
{
	size_t bytes = protobuf_c_message_get_packed_size(one->message);
	uint8_t *data = malloc(2 * bytes + 1);

	assert_int_equal(value_diff(one->message, other->message, never, NULL), 0);
	if (bytes != protobuf_c_message_get_packed_size(other->message))
		fail_msg("%s %s is not the same", kind_noun(one->kind), one->name);
	assert_non_null(data);
	protobuf_c_message_pack(one->message, data);
	protobuf_c_message_pack(other->message, data + bytes);
	assert_memory_equal(data, data + bytes, bytes);
	free(data);
}

static void check_round_trip(const struct site *site)
{
	char *text = written(site);
	struct site *again = site_kit_open("again.yaml", text);

	for (size_t i = 0; i < site_count(site); i++) {
		const struct site_object *object = site_at(site, i);
		const struct site_object *other = site_find(again, object->kind, object->name);
		assert_non_null(other);
		check_same(object, other);
	}
	assert_int_equal(site_count(again),
		site_count(site) + (site_find(again, KIND(SETTINGS), "") != NULL &&
					   site_find(site, KIND(SETTINGS), "") == NULL));
	site_close(again);
	free(text);
}

/* Is it other than as by default, in some object of the kind? */
static bool is_set(
	const struct site *site, Pxe__ObjectKind kind, const ProtobufCFieldDescriptor *field)
{
	for (size_t i = 0; i < site_count(site); i++) {
		const ProtobufCMessage *message = site_at(site, i)->message;
		const char *at = (const char *)message + field->offset;
		static const char zeros[sizeof(ProtobufCBinaryData)];
		size_t size = field->type == PROTOBUF_C_TYPE_BYTES ? sizeof(size_t)
			      : field->type == PROTOBUF_C_TYPE_UINT32 ||
					      field->type == PROTOBUF_C_TYPE_ENUM ||
					      field->type == PROTOBUF_C_TYPE_BOOL
				      ? sizeof(uint32_t)
				      : sizeof(void *);
		if (site_at(site, i)->kind != kind)
			continue;
		if (field->label == PROTOBUF_C_LABEL_REPEATED) {
			at = (const char *)message + field->quantifier_offset;
			size = sizeof(size_t);
		} else if (field->type == PROTOBUF_C_TYPE_STRING) {
			at = *(char *const *)(const void *)at;
			size = 1;
		}
		if (memcmp(at, zeros, size) != 0)
			return true;
	}
	return false;
}

static void every_field_of_the_records_can_be_said_and_is_written_again(void **state)
{
	/* What no file says: identity and counters of the cluster, who made an object. */
	static const char *const state_fields[] = {
		"owner", "cluster_id", "api_public_key", "next_member_id", "epoch", "cluster"};
	char *path = beside("unit/ctl/site/full.yaml");
	struct site *site = site_kit_open(path, NULL);

	(void)state;
	for (const struct kind *kind = NULL; (kind = kind_next(kind)) != NULL;) {
		const ProtobufCMessageDescriptor *type = kind->type;
		if (kind->section == NULL || kind->id == KIND(IMAGE))
			continue;
		for (unsigned i = 0; i < type->n_fields; i++) {
			bool is_state = false;
			for (size_t j = 0; j < sizeof state_fields / sizeof state_fields[0]; j++) {
				is_state = is_state ||
					   strcmp(type->fields[i].name, state_fields[j]) == 0;
			}
			if (!is_state && !is_set(site, kind->id, &type->fields[i])) {
				fail_msg("full.yaml sets no %s.%s", type->short_name,
					type->fields[i].name);
			}
		}
	}
	check_round_trip(site);
	assert_string_equal(site_owner(site), "lab-1");
	site_close(site);
	free(path);
}

static void check_import(
	int (*run)(struct import *im, const struct import_source *sources, size_t count),
	const char *name)
{
	char *path = beside(name), *yaml = NULL;
	const struct import_source source = {path, NULL, 0};
	struct import *im = import_new();
	size_t bytes;
	FILE *out = open_memstream(&yaml, &bytes);
	struct site *site;

	assert_int_equal(run(im, &source, 1), 0);
	assert_int_equal(import_write(im, "test", out), 0);
	fclose(out);
	site = site_kit_open("imported.yaml", yaml);
	assert_true(site_count(site) > 8);
	check_round_trip(site);
	site_close(site);
	import_free(im);
	free(yaml);
	free(path);
}

static void what_importers_write_is_read(void **state)
{
	(void)state;
	check_import(import_dnsmasq, "unit/ctl/import/lab.dnsmasq");
	check_import(import_dhcpd, "unit/ctl/import/lab.dhcpd");
	check_import(import_kea, "unit/ctl/import/lab.kea");
}

/* Who has several files of one site has several owners. */
static void the_owner_is_the_files_name_without_its_ending(void **state)
{
	static const char *const names[][2] = {{"/etc/lab.yaml", "lab"},
		{"lab.prod.yaml", "lab.prod"}, {"lab", "lab"}, {".yaml", "site"}, {"_", "site"},
		{"-", "stdin"}};

	(void)state;
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		struct site *site = site_open(names[i][0], "hosts: []\n", true);
		assert_string_equal(site_owner(site), names[i][1]);
		site_close(site);
	}
}

static void settings_that_the_file_does_not_name_stay(void **state)
{
	struct site *site = site_kit_open("x.yaml", "cluster: {lease: 2h, options: {mtu: 9000}}\n");
	Pxe__Settings *settings = pxe__settings__unpack(NULL, 0, (const uint8_t *)"");

	(void)state;
	settings->mclt_s = 77;
	settings->lease_s = 10;
	site_put_settings(site, settings);
	assert_int_equal(settings->mclt_s, 77);
	assert_int_equal(settings->lease_s, 7200);
	assert_int_equal(settings->n_options, 1);
	site_put_settings(site, settings);
	assert_int_equal(settings->n_options, 1);
	pxe__settings__free_unpacked(settings, NULL);
	site_close(site);
}

static void the_example_is_in_order(void **state)
{
	char *path = beside("../deploy/examples/site.yaml");
	struct site *site = site_kit_open(path, NULL);

	(void)state;
	assert_int_equal(site_warnings(site), 0);
	assert_non_null(site_find(site, KIND(HOST), "n01"));
	assert_non_null(site_find(site, KIND(HOST), "r7-01")); /* of the included table */
	check_round_trip(site);
	site_close(site);
	free(path);
}

static void what_an_import_makes_may_name_a_relative_path(void **state)
{
	(void)state;
	static const char text[] = "dhcp-range=10.1.0.10,10.1.0.99,255.255.255.0\n"
				   "tftp-root=srv/tftp\ndhcp-boot=pxelinux.0\n";
	const struct import_source source = {"dnsmasq.conf", text, strlen(text)};
	struct import *im = import_new();
	assert_int_equal(import_dnsmasq(im, &source, 1), 0);
	struct site *site = site_of_tree(import_root(im));
	site_check(site, NULL);
	assert_int_equal(site_errors(site), 0);
	site_close(site);
	import_free(im);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_field_of_the_records_can_be_said_and_is_written_again),
		cmocka_unit_test(what_importers_write_is_read),
		cmocka_unit_test(the_owner_is_the_files_name_without_its_ending),
		cmocka_unit_test(settings_that_the_file_does_not_name_stay),
		cmocka_unit_test(the_example_is_in_order),
		cmocka_unit_test(what_an_import_makes_may_name_a_relative_path),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
