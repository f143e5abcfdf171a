/* Where the arguments of real systems find their root. */
#include "proto/base/array.h"
#include "proto/rule/profile/served_root.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static const char *variable(void *ctx, const char *name)
{
	(void)ctx;
	return strcmp(name, "vars.mirror") == 0 ? "http://mirror" : NULL;
}

static void the_arguments_name_the_way_and_the_file(void **state)
{
	static const struct {
		const char *args;
		enum served_root_way way;
		const char *root, *other;
	} cases[] = {
		{"console=ttyS0", SERVED_ROOT_NONE, NULL, NULL},
		{"nfsroot={{root_server}}:/{{image}}", SERVED_ROOT_MOUNTED, NULL, NULL},
		{"nfsroot={{root_server}}:/{{image}} toram", SERVED_ROOT_COPIED, NULL, NULL},
		{"nfsroot={{server}}:/srv/root", SERVED_ROOT_NONE, NULL, NULL},
		{"nfsroot=filer:/{{image}} x={{image_url}}", SERVED_ROOT_NONE, NULL, NULL},
		{"root=live:nfs://{{root_server}}/{{image}}/a.squashfs rd.live.ram=1",
			SERVED_ROOT_COPIED, NULL, NULL},
		{"root=live:nfs://{{root_server}}/{{image}}/a.img rd.live.ram=1",
			SERVED_ROOT_MOUNTED, NULL, NULL},
		{"archiso_nfs_srv={{server}}:/{{image}}", SERVED_ROOT_COPIED, NULL, NULL},
		{"archiso_http_srv={{image_url}}/", SERVED_ROOT_DOWNLOADED,
			"os/x86_64/airootfs.erofs", "os/x86_64/airootfs.sha512"},
		{"fetch={{image_url}}/a.squashfs quiet", SERVED_ROOT_DOWNLOADED, "os/a.squashfs",
			"os/a.squashfs.sha256"},
		{"fetch={{image_url}}/a.squashfs fetch=http://mirror/a.squashfs", SERVED_ROOT_NONE,
			NULL, NULL},
		{"coreos.live.rootfs_url={{image_url}}/rootfs.img", SERVED_ROOT_DOWNLOADED,
			"os/rootfs.img", "os/initramfs.img"},
		{"inst.repo={{image_url}}", SERVED_ROOT_DOWNLOADED, "os/images/install.img",
			"os/images/updates.img"},
		{"inst.repo={{image_url}} inst.stage2=http://mirror", SERVED_ROOT_NONE, NULL, NULL},
		{"url={{base_url}}/t/{{mac}}/answers", SERVED_ROOT_NONE, NULL, NULL},
		{"url={{^vars.iso_url}}{{iso_url}}{{/vars.iso_url}}", SERVED_ROOT_DOWNLOADED,
			"os/live.iso", "os/other.iso"},
		{"url={{#vars.mirror}}{{vars.mirror}}{{/vars.mirror}}{{^vars.mirror}}{{iso_url}}{{/vars.mirror}}",
			SERVED_ROOT_NONE, NULL, NULL},
	};
	char iso[] = "media/live.iso";

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		Pxe__Profile profile = PXE__PROFILE__INIT;
		struct served_root root;

		profile.args = (char *)(uintptr_t)cases[i].args;
		profile.iso = iso;
		served_root_of(&profile, &(struct template_values){NULL, variable}, &root);
		if (root.way != cases[i].way)
			fail_msg("%s: way %d", cases[i].args, root.way);
		if (cases[i].root == NULL)
			continue;
		assert_true(served_root_is_file(&root, cases[i].root, strlen(cases[i].root)));
		assert_false(served_root_is_file(&root, cases[i].other, strlen(cases[i].other)));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_arguments_name_the_way_and_the_file)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
