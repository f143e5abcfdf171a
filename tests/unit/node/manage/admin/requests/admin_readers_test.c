/* How many machines read from images, and how many of them from versions that were replaced. */
#include "node/manage/admin/server/admin_impl.h"
#include "tests/unit/node/lease/dhcp4/dhcp4_rig.h"

enum { OLD = 1, NEW };

static void publish(struct rig *rig, uint8_t version)
{
	uint8_t digest[32] = {version};
	char name[] = "root", path[] = "vmlinuz";
	Pxe__ImageFile file = PXE__IMAGE_FILE__INIT, *files[] = {&file};
	Pxe__ImageVersion image = PXE__IMAGE_VERSION__INIT;
	Pxe__ImageStage stage = PXE__IMAGE_STAGE__INIT;
	Pxe__ImageHeld held = PXE__IMAGE_HELD__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	struct model_result result;
	file.path = path;
	file.sha256 = image.digest = held.digest = (ProtobufCBinaryData){32, digest};
	image.image = held.image = name;
	image.files = files;
	image.n_files = 1;
	stage.version = &image;
	command.op_case = PXE__COMMAND__OP_IMAGE_STAGE;
	command.image_stage = &stage;
	assert_int_equal(rig_apply(rig, &command, &result), PXE__VERDICT__VERDICT_OK);
	command.op_case = PXE__COMMAND__OP_IMAGE_HELD;
	command.image_held = &held;
	for (held.member = 1; model_member(rig->model, held.member) != NULL; held.member++)
		assert_int_equal(rig_apply(rig, &command, &result), PXE__VERDICT__VERDICT_OK);
	assert_memory_equal(model_image(rig->model, name)->current_digest.data, digest, 32);
}

static void each_machine_counts_once(void **state)
{
	struct rig rig;
	const struct nfs_reader list[] = {{.ip = 1, .id = {OLD}}, {.ip = 1, .id = {NEW}},
		{.ip = 2, .id = {NEW}}, {.ip = 3, .id = {OLD}}, {.ip = 3, .id = {9}},
		{.ip = 4, .id = {OLD}}, {.ip = 5, .id = {NEW}}, {.ip = 5, .id = {9}}};
	Pxe__Status status = PXE__STATUS__INIT;
	(void)state;
	rig_init(&rig);
	publish(&rig, OLD);
	publish(&rig, NEW);
	admin_readers_count(rig.model, list, 0, &status);
	assert_int_equal(status.readers, 0);
	admin_readers_count(rig.model, list, sizeof list / sizeof list[0], &status);
	assert_int_equal(status.readers, 5);
	assert_int_equal(status.readers_replaced, 4);
	rig_fini(&rig);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_machine_counts_once),
	};
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
