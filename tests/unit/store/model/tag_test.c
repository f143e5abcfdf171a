/* Which versions of an image there are: tags, and what is kept. */
#include "tests/unit/store/model/model_kit.h"

#include "proto/codec/manifest.h"
#include "proto/msg/msg_ip.h"

#define HOUR_MS UINT64_C(3600000)

static char *text(const char *t)
{
	return (char *)(uintptr_t)t;
}

static void digest_of(uint8_t n, uint8_t ret_digest[32])
{
	memset(ret_digest, 0x10 + n, 32);
}

static Pxe__Verdict stage(struct kit *kit, const char *image, uint8_t n)
{
	uint8_t digest[32];
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__ImageStage message = PXE__IMAGE_STAGE__INIT;
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	Pxe__ImageFile file = PXE__IMAGE_FILE__INIT, *files[1] = {&file};
	digest_of(n, digest);
	file.path = text("vmlinuz");
	file.sha256 = kit_bytes(digest, 32);
	file.bytes = n;
	version.image = text(image);
	version.digest = kit_bytes(digest, 32);
	version.files = files;
	version.n_files = 1;
	message.version = &version;
	command.op_case = PXE__COMMAND__OP_IMAGE_STAGE;
	command.image_stage = &message;
	return kit_apply(kit, &command);
}

/* One of many files, whose list is a blob. */
static Pxe__Verdict stage_list(struct kit *kit, uint8_t n, uint32_t files, uint64_t bytes)
{
	uint8_t digest[32];
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__ImageStage message = PXE__IMAGE_STAGE__INIT;
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	digest_of(n, digest);
	version.image = text("large");
	version.digest = kit_bytes(digest, 32);
	version.list_files = files;
	version.list_bytes = bytes;
	version.bytes = 77;
	message.version = &version;
	command.op_case = PXE__COMMAND__OP_IMAGE_STAGE;
	command.image_stage = &message;
	return kit_apply(kit, &command);
}

static Pxe__Verdict held(struct kit *kit, const char *image, uint8_t n)
{
	uint8_t digest[32];
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__ImageHeld message = PXE__IMAGE_HELD__INIT;
	digest_of(n, digest);
	message.image = text(image);
	message.digest = kit_bytes(digest, 32);
	message.member = 1;
	command.op_case = PXE__COMMAND__OP_IMAGE_HELD;
	command.image_held = &message;
	return kit_apply(kit, &command);
}

static void push(struct kit *kit, const char *image, uint8_t n)
{
	kit_expect(kit, stage(kit, image, n), V(OK), "");
	kit_expect(kit, held(kit, image, n), V(OK), "");
}

static Pxe__Verdict tag(struct kit *kit, const char *name, const char *image, uint8_t n)
{
	uint8_t digest[32];
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__ImageTag message = PXE__IMAGE_TAG__INIT;
	digest_of(n, digest);
	message.name = text(name);
	message.image = text(image);
	message.digest = kit_bytes(digest, 32);
	command.op_case = PXE__COMMAND__OP_IMAGE_TAG;
	command.image_tag = &message;
	return kit_apply(kit, &command);
}

static void expect_image(struct kit *kit, const char *name, uint8_t current, uint8_t previous)
{
	uint8_t digest[32];
	const Pxe__Image *image = model_image(kit->model, name);
	assert_non_null(image);
	digest_of(current, digest);
	assert_int_equal(image->current_digest.len, 32);
	assert_memory_equal(image->current_digest.data, digest, 32);
	digest_of(previous, digest);
	assert_int_equal(image->previous_digest.len, previous == 0 ? 0 : 32);
	if (previous != 0)
		assert_memory_equal(image->previous_digest.data, digest, 32);
}

static bool has_version(struct kit *kit, const char *image, uint8_t n)
{
	uint8_t digest[32];
	digest_of(n, digest);
	return model_image_version(kit->model, image, digest) != NULL;
}

static void put_profile(struct kit *kit, const char *image)
{
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	profile.name = text("p");
	profile.image = text(image);
	profile.kernel = text("vmlinuz");
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &profile;
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
}

static int setup(void **state)
{
	struct kit *kit = calloc(1, sizeof(*kit));
	assert_non_null(kit);
	kit_init(kit);
	push(kit, "img", 1);
	push(kit, "img", 2);
	*state = kit;
	return 0;
}

static int teardown(void **state)
{
	struct kit *kit = *state;
	kit_assert_disk_is(&kit->disk, kit->model);
	kit_fini(kit);
	free(kit);
	return 0;
}

static void test_a_tag_goes_back_to_the_previous_version(void **state)
{
	struct kit *kit = *state;
	uint64_t revision = model_revision(kit->model);
	expect_image(kit, "img", 2, 1);
	kit_at(kit, 5000);
	kit_expect(kit, tag(kit, "img", "img", 1), V(OK), "");
	expect_image(kit, "img", 1, 2);
	assert_int_equal(model_image(kit->model, "img")->published_ms, kit->now_ms);
	assert_int_equal(model_revision(kit->model), revision + 1);
	/* Once more changes nothing. */
	kit_expect(kit, tag(kit, "img", "img", 1), V(OK), "");
	expect_image(kit, "img", 1, 2);
	assert_int_equal(model_revision(kit->model), revision + 1);
}

static void test_a_tag_makes_another_name_for_a_version(void **state)
{
	struct kit *kit = *state;
	uint8_t digest[32];
	digest_of(1, digest);
	kit_expect(kit, tag(kit, "stable", "img", 1), V(OK), "");
	expect_image(kit, "stable", 1, 0);
	expect_image(kit, "img", 2, 1);
	const Pxe__ImageVersion *version = model_image_version(kit->model, "stable", digest);
	assert_non_null(version);
	assert_true(version->published);
	assert_int_equal(version->n_holders, 1);
	/* It stands by itself. */
	kit_expect(kit, kit_delete(kit, PXE__OBJECT_KIND__OBJECT_IMAGE, "img", false), V(OK), "");
	assert_true(has_version(kit, "stable", 1));
}

static void test_only_a_published_version_is_tagged(void **state)
{
	struct kit *kit = *state;
	uint64_t revision;
	kit_expect(kit, stage(kit, "img", 3), V(OK), "");
	revision = model_revision(kit->model);
	kit_expect(kit, tag(kit, "img", "img", 3), V(CONFLICT), "not published yet");
	kit_expect(kit, tag(kit, "img", "img", 9), V(NOT_FOUND), "no such version");
	kit_expect(kit, tag(kit, "img", "nope", 1), V(NOT_FOUND), "no such version");
	kit_expect(kit, tag(kit, "a/b", "img", 1), V(INVALID), "image name");
	kit_expect(kit, tag(kit, "blob", "img", 1), V(INVALID), "reserved for built-in URLs");
	kit_expect(kit, tag(kit, "img", "a\033", 1), V(INVALID), "image name");
	assert_int_equal(model_revision(kit->model), revision);
	/* What is staged is published when it is held, whatever was tagged meanwhile. */
	kit_expect(kit, tag(kit, "img", "img", 1), V(OK), "");
	kit_expect(kit, held(kit, "img", 3), V(OK), "");
	expect_image(kit, "img", 3, 1);
}

static void sweep(struct kit *kit)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Sweep op = PXE__SWEEP__INIT;
	command.op_case = PXE__COMMAND__OP_SWEEP;
	command.sweep = &op;
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
}

/* The time of replaced versions is over. */
static void wait_and_sweep(struct kit *kit)
{
	kit_at(kit, kit->now_ms - KIT_START_MS + MODEL_REPLACED_MS);
	sweep(kit);
}

static void test_a_replaced_version_stays_for_those_that_boot_it(void **state)
{
	struct kit *kit = *state;
	kit_at(kit, 1000);
	push(kit, "img", 3);
	expect_image(kit, "img", 3, 2);
	kit_at(kit, 2000);
	push(kit, "img", 4);
	assert_true(has_version(kit, "img", 1));
	assert_true(has_version(kit, "img", 2));
	assert_false(model_sweep_due(kit->model, kit->now_ms));
	kit_at(kit, 999 + MODEL_REPLACED_MS);
	sweep(kit);
	assert_true(has_version(kit, "img", 1));
	kit_at(kit, 1000 + MODEL_REPLACED_MS);
	assert_true(model_sweep_due(kit->model, kit->now_ms));
	sweep(kit);
	assert_false(has_version(kit, "img", 1));
	assert_true(has_version(kit, "img", 2));
	wait_and_sweep(kit);
	assert_false(has_version(kit, "img", 2));
	assert_false(model_sweep_due(kit->model, UINT64_MAX));
	expect_image(kit, "img", 4, 3);
}

static void tell_read(struct kit *kit, uint8_t n, uint64_t at_ms)
{
	uint8_t digest[32];
	ProtobufCBinaryData read = {sizeof digest, digest};
	Pxe__Seen seen = PXE__SEEN__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	digest_of(n, digest);
	seen.n_read = 1;
	seen.read = &read;
	command.op_case = PXE__COMMAND__OP_SEEN;
	command.seen = &seen;
	kit_at(kit, at_ms);
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
}

/* It is the root of machines that run. */
static void test_a_replaced_version_stays_for_those_that_read_it(void **state)
{
	struct kit *kit = *state;
	const uint64_t hour_ms = UINT64_C(3600) * 1000;
	tell_read(kit, 1, 1000);
	/* However many came since: the others of that time are gone. */
	for (uint8_t n = 3; n <= 6 + MODEL_REPLACED_MAX; n++) {
		kit_at(kit, 1000 + n);
		push(kit, "img", n);
	}
	assert_true(has_version(kit, "img", 1));
	assert_false(has_version(kit, "img", 2));
	wait_and_sweep(kit);
	assert_true(has_version(kit, "img", 1));
	assert_false(has_version(kit, "img", 3));
	tell_read(kit, 1, 100 * hour_ms);
	kit_at(kit, 100 * hour_ms + MODEL_READ_MS - 1);
	sweep(kit);
	assert_true(has_version(kit, "img", 1));
	kit_at(kit, 100 * hour_ms + MODEL_READ_MS);
	sweep(kit);
	assert_false(has_version(kit, "img", 1));
}

static void report_boot(struct kit *kit, ipaddr ip)
{
	uint8_t mac[6], bytes[IP_BYTES_MAX];
	Pxe__Machine machine = PXE__MACHINE__INIT, *machines[] = {&machine};
	Pxe__Seen seen = PXE__SEEN__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;

	kit_mac(1, mac);
	machine.mac = kit_bytes(mac, sizeof mac);
	machine.ip = msg_ip_field(ip, bytes);
	machine.boot_ms = kit->now_ms;
	machine.profile = text("p");
	seen.machines = machines;
	seen.n_machines = 1;
	command.op_case = PXE__COMMAND__OP_SEEN;
	command.seen = &seen;
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
}

/* A machine mounts version 1, which is then replaced, and renews its lease for a month without reading. */
static ipaddr leave_machine_idle(struct kit *kit)
{
	put_profile(kit, "img");
	kit_expect(kit, kit_offer(kit, 1, 0), V(OK), "");
	const ipaddr ip = kit->result.lease.ip;

	report_boot(kit, ip);
	tell_read(kit, 1, 1000);
	push(kit, "img", 3);
	for (uint64_t hour = 0; hour <= UINT64_C(30) * 24; hour++) {
		kit_at(kit, 1000 + hour * HOUR_MS);
		kit_expect(kit, kit_bind(kit, 1, ip, 7200, true), V(OK), "");
		sweep(kit);
	}
	for (uint8_t n = 4; n <= 6 + MODEL_REPLACED_MAX; n++)
		push(kit, "img", n);
	assert_true(has_version(kit, "img", 1));
	return ip;
}

static void test_the_root_of_an_idle_machine_stays_until_its_lease_ends(void **state)
{
	struct kit *kit = *state;

	(void)leave_machine_idle(kit);
	kit_at(kit, HOUR_MS * 32 * 24);
	sweep(kit);
	assert_false(has_version(kit, "img", 1));
}

static void test_the_root_of_an_idle_machine_stays_until_it_boots_again(void **state)
{
	struct kit *kit = *state;
	const ipaddr ip = leave_machine_idle(kit);

	report_boot(kit, ip);
	kit_at(kit, HOUR_MS * 32 * 24);
	kit_expect(kit, kit_bind(kit, 1, ip, 7200, true), V(OK), "");
	sweep(kit);
	assert_false(has_version(kit, "img", 1));
}

/* Anybody can read: disks do not fill for that. */
static void test_of_versions_that_are_read_so_many_stay(void **state)
{
	struct kit *kit = *state;
	const uint8_t last = 2 + 2 + MODEL_READ_MAX + 4; /* two more are current and previous */
	for (uint8_t n = 3; n <= last; n++) {
		kit_at(kit, 10u * n);
		push(kit, "img", n);
		tell_read(kit, n, 10u * n + 1);
	}
	for (uint8_t n = 3; n <= last; n++)
		assert_int_equal(has_version(kit, "img", n), n > 6);
}

static void test_of_replaced_versions_the_newest_stay(void **state)
{
	struct kit *kit = *state;
	for (uint8_t n = 3; n <= 4 + MODEL_REPLACED_MAX; n++) {
		kit_at(kit, n);
		push(kit, "img", n);
	}
	assert_false(has_version(kit, "img", 1));
	assert_false(has_version(kit, "img", 2));
	for (uint8_t n = 3; n <= 4 + MODEL_REPLACED_MAX; n++)
		assert_true(has_version(kit, "img", n));
}

static void test_a_replaced_version_that_is_back_stays(void **state)
{
	struct kit *kit = *state;
	push(kit, "img", 3);
	push(kit, "img", 4);
	kit_expect(kit, tag(kit, "img", "img", 1), V(OK), "");
	put_profile(kit, "img@121212121212");
	wait_and_sweep(kit);
	expect_image(kit, "img", 1, 4);
	assert_true(has_version(kit, "img", 1));
	assert_true(has_version(kit, "img", 2));
	assert_false(has_version(kit, "img", 3));
	assert_false(model_sweep_due(kit->model, UINT64_MAX));
}

static void test_what_machines_never_got_goes_at_once(void **state)
{
	struct kit *kit = *state;
	kit_expect(kit, stage(kit, "img", 3), V(OK), "");
	push(kit, "img", 4);
	assert_false(has_version(kit, "img", 3));
}

static void test_a_version_that_a_profile_names_stays(void **state)
{
	struct kit *kit = *state;
	put_profile(kit, "img@sha256:111111111111");
	push(kit, "img", 3);
	push(kit, "img", 4);
	wait_and_sweep(kit);
	assert_true(has_version(kit, "img", 1));
	assert_false(has_version(kit, "img", 2));
	kit_expect(kit,
		kit_delete(kit, PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION, "img@111111111111", true),
		V(CONFLICT), "used by profile p");
	/* It is replaced from the next change of the image on: a mistake can be undone. */
	put_profile(kit, "img");
	wait_and_sweep(kit);
	assert_true(has_version(kit, "img", 1));
	push(kit, "img", 5);
	assert_true(has_version(kit, "img", 1));
	wait_and_sweep(kit);
	assert_false(has_version(kit, "img", 1));
}

static void test_the_previous_version_is_not_removed_under_a_profile(void **state)
{
	struct kit *kit = *state;
	put_profile(kit, "img@prev");
	kit_expect(kit,
		kit_delete(kit, PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION, "img@111111111111", true),
		V(CONFLICT), "used by profile p");
	put_profile(kit, "img");
	kit_expect(kit,
		kit_delete(kit, PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION, "img@111111111111", true),
		V(OK), "");
	expect_image(kit, "img", 2, 0);
}

static void test_the_version_of_a_boot_stays_to_its_end(void **state)
{
	struct kit *kit = *state;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	Pxe__BootClaim claim = PXE__BOOT_CLAIM__INIT;
	Pxe__BootEnd end = PXE__BOOT_END__INIT;
	put_profile(kit, "img");
	kit_expect(kit, kit_host(kit, "n1", 1, 0, NULL), V(OK), "");
	once.host = claim.host = end.host = text("n1");
	once.profile = text("p");
	claim.image = text("img@1212121212121212");
	end.kind = PXE__BOOT_END_KIND__BOOT_END_OK;
	command.op_case = PXE__COMMAND__OP_BOOT_ONCE;
	command.boot_once = &once;
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
	command.op_case = PXE__COMMAND__OP_BOOT_CLAIM;
	command.boot_claim = &claim;
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
	push(kit, "img", 3);
	push(kit, "img", 4);
	wait_and_sweep(kit);
	assert_true(has_version(kit, "img", 2));
	kit_expect(kit,
		kit_delete(kit, PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION, "img@121212121212", true),
		V(CONFLICT), "used by the boot of host n1");
	kit_expect(kit, kit_boot_end(kit, end), V(OK), "");
	push(kit, "img", 5);
	wait_and_sweep(kit);
	assert_false(has_version(kit, "img", 2));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

static void test_files_may_stand_in_a_list(void **state)
{
	struct kit kit;
	uint8_t digest[32];
	(void)state;
	kit_init(&kit);
	kit_expect(&kit, stage_list(&kit, 1, MANIFEST_MANY_MAX + 1, 700000), V(LIMIT), "at most");
	kit_expect(&kit, stage_list(&kit, 1, 9000, 0), V(INVALID), "is invalid");
	kit_expect(&kit, stage_list(&kit, 1, 9000, 700000), V(OK), "");
	kit_expect(&kit, stage_list(&kit, 1, 9001, 700000), V(INVALID), "another file list");
	kit_expect(&kit, held(&kit, "large", 1), V(OK), "");
	digest_of(1, digest);
	const Pxe__ImageVersion *version = model_image_version(kit.model, "large", digest);
	assert_true(version->published);
	assert_int_equal(version->bytes, 77);
	assert_int_equal(version->list_files, 9000);
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_tag_goes_back_to_the_previous_version),
		TEST(test_a_tag_makes_another_name_for_a_version),
		TEST(test_only_a_published_version_is_tagged),
		TEST(test_a_replaced_version_stays_for_those_that_boot_it),
		TEST(test_a_replaced_version_stays_for_those_that_read_it),
		TEST(test_the_root_of_an_idle_machine_stays_until_its_lease_ends),
		TEST(test_the_root_of_an_idle_machine_stays_until_it_boots_again),
		TEST(test_of_versions_that_are_read_so_many_stay),
		TEST(test_of_replaced_versions_the_newest_stay),
		TEST(test_a_replaced_version_that_is_back_stays),
		TEST(test_what_machines_never_got_goes_at_once),
		TEST(test_a_version_that_a_profile_names_stays),
		TEST(test_the_previous_version_is_not_removed_under_a_profile),
		TEST(test_the_version_of_a_boot_stays_to_its_end),
		TEST(test_files_may_stand_in_a_list),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
