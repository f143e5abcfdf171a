/* The memory that profiles need, with files of the sizes that real media have. */
#include "proto/base/array.h"
#include "proto/rule/profile/memory_need.h"
#include "tests/unit/proto/rule/support/record_text.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static uint64_t file_bytes(const void *ctx, const char *path)
{
	static const struct {
		const char *path;
		unsigned mib;
	} files[] = {{"k", 12}, {"i", 80}, {"arch/x86_64/airootfs.sfs", 950},
		{"a b/rescue/x86_64/airootfs.erofs", 950}, {"live/filesystem.squashfs", 2000},
		{"images/install.img", 1100}, {"modloop", 280}, {"big.iso", 1500},
		{"huge.iso", 3000}, {"boot.wim", 600}, {"tool.iso", 20}};

	(void)ctx;
	for (size_t i = 0; i < ARRAY_COUNT(files); i++)
		if (strcmp(files[i].path, path) == 0)
			return MEMORY_MIB(files[i].mib);
	return 0;
}

#define LINUX "kernel=k initrd=i "
#define ROOT  "live/filesystem.squashfs"

static void test_needs(void **state)
{
	static const struct {
		const char *profile, *need;
		unsigned least_mib;
		const char *reason; /* a part of it; "": it is empty */
	} cases[] = {
		{LINUX, "0M", 0, ""},
		{LINUX "memory_mib=1024", "1G", 0, ""},
		{LINUX "args='archiso_http_srv={{image_url}}/'", "2.5G", 1900, "in memory twice"},
		{LINUX "args='archisobasedir=rescue archiso_http_srv={{image_url}}/a%20b/ x'",
			"2.5G", 1900, "a b/rescue/x86_64/airootfs.erofs"},
		{LINUX "args='archiso_nfs_srv={{server}}:/{{image}}'", "1.5G", 950, "airootfs.sfs"},
		{LINUX "args='archiso_nfs_srv={{server}}:/{{image}} copytoram=n'", "0M", 0, ""},
		{LINUX "args='archiso_http_srv=http://mirror/'", "0M", 0, ""},
		{LINUX "args='fetch={{image_url}}/" ROOT "'", "3G", 2000, ROOT},
		{LINUX "args='fetch={{image_url}}/" ROOT "' memory_mib=3072", "3.5G", 2000, ROOT},
		{LINUX "args='fetch={{image_url}}/" ROOT "' memory_mib=8192", "8G", 2000, ROOT},
		{LINUX "args='nfsroot={{root_server}}:/{{image}}'", "0M", 0, ""},
		{LINUX "args='nfsroot={{root_server}}:/{{image}} toram'", "3G", 2000, ROOT},
		/* A copy that only some machines make is no reason to refuse any. */
		{LINUX "args='nfsroot={{root_server}}:/{{image}}{{#vars.r}} toram{{/vars.r}}'",
			"3G", 92, ROOT},
		{LINUX "args='{{^vars.n}}fetch={{image_url}}/" ROOT "{{/vars.n}}'", "3G", 92, ROOT},
		{LINUX "args='{{#vars.q}}quiet{{/vars.q}} fetch={{image_url}}/" ROOT "'", "3G",
			2000, ROOT},
		{LINUX "args='root=live:{{image_url}}/" ROOT "'", "3G", 2000, ROOT},
		{LINUX "args='root=live:nfs://s/{{image}}/" ROOT "'", "0M", 0, ""},
		{LINUX "args='root=live:nfs://s/{{image}}/" ROOT " rd.live.ram=1'", "11G", 2000,
			ROOT},
		{LINUX "args='inst.repo={{image_url}}'", "3.5G", 1100, "install.img"},
		{LINUX "args='modloop={{image_url}}/modloop'", "1G", 280, "modloop"},
		/* Without root=, the initramfs may take only half of the memory. */
		{LINUX "iso=huge.iso args='url={{^vars.u}}{{iso_url}}{{/vars.u}}'", "7G", 3000,
			"huge"},
		{LINUX "iso=huge.iso args='root=/dev/ram0 url={{iso_url}}'", "4G", 3000, "huge"},
		{LINUX "iso=huge.iso args='cloud-config-url={{iso_url}}'", "0M", 0, ""},
		{LINUX "initrd='big.iso=proxmox.iso'", "7G", 3092, "big.iso (1.5 GB)"},
		{"kernel=k initrd='big.iso=proxmox.iso' initrd=i", "7G", 3092, "the last initrd"},
		{LINUX "initrd='huge.iso=proxmox.iso'", "13.5G", 6092, "only UEFI"},
		{"kernel=boot.wim chain=5", "1.5G", 600, "boot.wim"},
		{"iso=big.iso", "2G", 0, "HTTP Boot"},
		{"iso=tool.iso", "0M", 0, ""},
		{"iso=big.iso script=x", "0M", 0, ""},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		ProtobufCMessage *profile =
			record_text_new(&pxe__profile__descriptor, "", cases[i].profile);
		const struct memory_need need = memory_need_of((void *)profile, file_bytes, NULL);

		if (strcmp(MEMORY_SIZE(need.bytes), cases[i].need) != 0 ||
			need.least_bytes != MEMORY_MIB(cases[i].least_mib) ||
			strstr(need.reason, cases[i].reason) == NULL ||
			(need.reason[0] == '\0') != (cases[i].reason[0] == '\0'))
			fail_msg("%s: needs %s, at least %u MiB: %s", cases[i].profile,
				MEMORY_SIZE(need.bytes), (unsigned)(need.least_bytes >> 20),
				need.reason);
		protobuf_c_message_free_unpacked(profile, NULL);
	}
}

static void test_only_the_clusters_nfs_server_counts(void **state)
{
	char own[] = "archiso_nfs_srv={{root_server}}:/{{image}}",
	     other[] = "archiso_nfs_srv=10.0.0.9:/{{image}} report={{server}}";

	(void)state;
	assert_true(memory_need_relies_on_nfs(&(Pxe__Profile){.args = own}));
	assert_false(memory_need_relies_on_nfs(&(Pxe__Profile){.args = other}));
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_needs),
		cmocka_unit_test(test_only_the_clusters_nfs_server_counts)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
