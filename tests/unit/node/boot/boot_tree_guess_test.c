/* Only the default entry of a boot loader's configuration makes a tree erase. */
#include "node/boot/boot_tree_guess.h"
#include "proto/base/array.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define DISK         "LABEL disk\r\n  LOCALBOOT 0\r\n"
#define INSTALL      "label os\n  kernel vmlinuz\n  append inst.ks=http://a/ks\n"
#define GRUB_DISK    "menuentry 'Local disk' --id local {\n  echo ${root}\n  exit\n}\n"
#define GRUB_INSTALL "menuentry \"Install it\" --id=os { linux /vmlinuz inst.ks=http://a/ks; }\n"
#define IPXE_LABELS  ":disk\nexit\n:os\ngoto run\n:run\nkernel vmlinuz autoinstall\nboot\n"

/* `first` is the file bios/pxelinux.cfg/default, and `other` is bios/menus/other.cfg. */
static struct tree_case {
	const char *first, *other;
	bool erases;
} tree_cases[] = {
	{"", NULL, false},
	{INSTALL DISK, NULL, true},
	{"default menu.c32\n" DISK INSTALL, NULL, false},
	{"DEFAULT disk\r\n" INSTALL DISK, NULL, false},
	{"default OS\n" DISK INSTALL, NULL, true},
	{"ontimeout os\n" DISK INSTALL, NULL, true},
	{"# default os\n" DISK INSTALL, NULL, false},
	{DISK INSTALL "  menu default\n", NULL, true},
	{"default 1\nlabel 1\nlocalboot 0\n" INSTALL, NULL, false},
	{"label autoinstall\nmenu label No autoinstall\nlocalboot 0", NULL, false},
	{"default vmlinuz auto=true", NULL, true},
	{DISK "include menus/other.cfg\n", INSTALL, false},
	{"menu include menus/other.cfg\n" DISK, INSTALL, true},
	{"include menus/other.cfg\n", "include menus/other.cfg\n", false},
	{"label next\nconfig menus/other.cfg\n", INSTALL, true},
	{"config menus/other.cfg\n", "config pxelinux.cfg/default\n", false},
	{GRUB_DISK GRUB_INSTALL, NULL, false},
	{GRUB_INSTALL GRUB_DISK, NULL, true},
	{"set default=local\n" GRUB_INSTALL GRUB_DISK, NULL, false},
	{"set default=\"1\"\n" GRUB_DISK GRUB_INSTALL, NULL, true},
	{"default=os\n" GRUB_DISK GRUB_INSTALL, NULL, true},
	{"set default='Install it'\n" GRUB_DISK GRUB_INSTALL, NULL, true},
	{"set default=1\nsubmenu a {\n" GRUB_DISK GRUB_INSTALL "}\n" GRUB_DISK, NULL, false},
	{"configfile ${prefix}/menus/other.cfg", GRUB_INSTALL, true},
	{"source (tftp)/bios/menus/other.cfg", GRUB_INSTALL, true},
	{"#!ipxe\nchoose --default disk it && goto ${it}\n" IPXE_LABELS, NULL, false},
	{"#!ipxe\nchoose --default os it && goto ${it}\n" IPXE_LABELS, NULL, true},
	{"#!ipxe\nchain http://${next-server}/menus/other.cfg", "kernel k ks=a", true},
	{"ontimeout disk\n" INSTALL "menu default\n" DISK, NULL, false},
	{"default vmlinuz root=/dev/nfs\n" INSTALL, NULL, false},
	{DISK "TEXT HELP\nNo autoinstall\nENDTEXT\n", NULL, false},
	{"text help\nA\nendtext\n" INSTALL, NULL, true},
	{"set ks=http://a/ks\n" GRUB_DISK GRUB_INSTALL, NULL, false},
	{"set args=inst.ks=a\nlinux k $args", NULL, true},
	{"set default=local\n" GRUB_INSTALL, NULL, true},
	{"set a=\"inst.ks=a\"\n" GRUB_DISK "menuentry b { linux k $a; }", NULL, false},
	{"set a=\"inst.ks=a\"\nmenuentry b { linux k $a; }\n" GRUB_DISK, NULL, true},
	{"set a inst.ks=a\nset b ${a}\ngoto os\n:os\nkernel k ${b}", NULL, true},
	{"set a inst.ks=a\ngoto os\n:os\nchain menus/other.cfg", "kernel k ${a}", true},
	{"append inst.ks=a\nlabel live\nkernel k\nappend quiet", NULL, false},
	{"append inst.ks=a\nlabel os\nkernel k\nlabel live\nappend quiet", NULL, true},
	{"goto disk\n" IPXE_LABELS, NULL, false},
	{"goto os\n" IPXE_LABELS, NULL, true},
	{"isset ${a} && goto os ||\ngoto disk\n" IPXE_LABELS, NULL, true},
	{"goto a\n:a\ndhcp\n:b\nkernel k ks=a", NULL, true},
	{"goto last\n" IPXE_LABELS ":last\ngoto os", NULL, true},
	{"item disk D\nitem --key o --default os O\nchoose it\n" IPXE_LABELS, NULL, true},
	{"item --gap disk\nitem os O\nitem disk D\nchoose it\n" IPXE_LABELS, NULL, true},
	{"item os O\nchoose -d disk it\n" IPXE_LABELS, NULL, false},
};

static const char *text_of_case(void *ctx, const char *path)
{
	const struct tree_case *tree = ctx;

	if (strcmp(path, "bios/pxelinux.cfg/default") == 0)
		return tree->first;
	return strcmp(path, "bios/menus/other.cfg") == 0 ? tree->other : NULL;
}

static void test_only_the_default_entry_counts(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(tree_cases); i++) {
		const struct boot_tree_reader files = {&tree_cases[i], text_of_case};

		if ((boot_tree_guess(files, "bios/pxelinux.cfg/default") != NULL) !=
			tree_cases[i].erases)
			fail_msg("wrong guess for: %s", tree_cases[i].first);
	}
}

static void test_a_name_says_which_machines_read_the_file(void **state)
{
	static const char *const names[][2] = {{"pxelinux.cfg/default", ""},
		{"efi/pxelinux.cfg/01-52-54-00-00-00-0a", "52:54:00:00:00:0a"},
		{"grub/system/52:54:00:00:00:0a", "52:54:00:00:00:0a"},
		{"grub/grub.cfg-0a4d", "0a4d"}, {"pxelinux.cfg/0a", "0a"},
		{"pxelinux.cfg/default.old", NULL}, {"grub.cfg.bak", NULL},
		{"pxelinux.cfg/01-52-54-00-00-00-0a.done", NULL}, {"ks.cfg", NULL},
		{"pxelinux.cfg.bak/01-52-54-00-00-00-0a", NULL}};
	char key[BOOT_TREE_KEY_BYTES];
	uint32_t search;

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
		assert_int_equal(
			boot_tree_guess_key(names[i][0], key, &search), names[i][1] != NULL);
		if (names[i][1] != NULL)
			assert_string_equal(key, names[i][1]);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_only_the_default_entry_counts),
		cmocka_unit_test(test_a_name_says_which_machines_read_the_file),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
