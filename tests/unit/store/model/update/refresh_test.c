/* A model that is only read follows the stored records: after any change it is what a model loaded
 * anew would be, and only what differs was touched. */
#include "store/model/update/refresh.h"
#include "tests/unit/store/model/model_kit.h"

#define HOSTS  12
#define ROUNDS 400

static void refresh(struct model *copy, const struct kit_disk *disk, size_t *ret_changed)
{
	struct model_refresh refresh;
	model_refresh_begin(&refresh, copy);
	for (size_t i = 0; i < disk->count; i++) {
		const struct kit_row *row = &disk->rows[i];
		if (row->key[0] != 'L')
			model_refresh_record(
				&refresh, row->key, row->key_bytes, row->value, row->value_bytes);
	}
	model_refresh_end(&refresh);
	*ret_changed = refresh.changed;
}

static struct model *load(const struct kit_disk *disk)
{
	struct model *model = model_new();
	for (size_t i = 0; i < disk->count; i++) {
		const struct kit_row *row = &disk->rows[i];
		if (row->key[0] != 'L')
			assert_int_equal(model_load(model, row->key, row->key_bytes, row->value,
						 row->value_bytes),
				0);
	}
	return model;
}

/* Put, change or remove a host; what the cluster refuses changes nothing. */
static void change_something(struct kit *kit, uint32_t random)
{
	char name[16];
	uint8_t mac[6], ip[4] = {10, 0, 0, (uint8_t)(100 + (random >> 8) % HOSTS)};
	snprintf(name, sizeof name, "h%u", random % HOSTS);
	if ((random >> 16) % 3 == 0) {
		(void)kit_delete(kit, PXE__OBJECT_KIND__OBJECT_HOST, name, true);
		return;
	}
	ProtobufCBinaryData macs[1];
	Pxe__Host host = PXE__HOST__INIT;
	kit_mac((random >> 20) % HOSTS, mac);
	macs[0] = kit_bytes(mac, 6);
	host.name = name;
	host.mac = macs;
	host.n_mac = 1;
	if ((random >> 12) % 2 == 0)
		host.ip = kit_bytes(ip, 4);
	(void)kit_put_host(kit, &host);
}

static void test_it_is_as_if_loaded_anew(void **state)
{
	(void)state;
	struct kit kit;
	struct model *copy = model_new();
	uint32_t random = 7;
	size_t changed, most = 0;
	kit_init(&kit);
	for (unsigned round = 0; round < ROUNDS; round++) {
		struct kit_disk disk = {0};
		random = random * 1664525u + 1013904223u;
		change_something(&kit, random ^ random >> 15);
		kit_dump(kit.model, &disk);
		refresh(copy, &disk, &changed);
		most = round > 0 && changed > most ? changed : most;
		struct model *anew = load(&disk);
		kit_assert_same_digest(anew, copy);
		model_free(anew);
		refresh(copy, &disk, &changed);
		assert_int_equal(changed, 0);
		kit_disk_fini(&disk);
	}
	assert_in_range(most, 2, 12);
	model_free(copy);
	kit_fini(&kit);
}

/* A kind of which nothing is left, and a state that is gone. */
static void test_what_does_not_come_is_gone(void **state)
{
	(void)state;
	struct kit kit;
	struct kit_disk disk = {0}, nothing = {0};
	struct model *copy = model_new(), *empty = model_new();
	size_t changed;
	kit_init(&kit);
	kit_dump(kit.model, &disk);
	refresh(copy, &disk, &changed);
	assert_non_null(model_settings(copy));
	refresh(copy, &nothing, &changed);
	assert_true(changed > 0);
	assert_null(model_settings(copy));
	kit_assert_same_digest(copy, empty);
	model_free(copy);
	model_free(empty);
	kit_disk_fini(&disk);
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_it_is_as_if_loaded_anew),
		cmocka_unit_test(test_what_does_not_come_is_gone),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
