/* `profile add` and `profile set`, which also need images. */
#include "ctl/image/image_list.h"
#include "ctl/image/profile_efi.h"
#include "ctl/image/profile_root.h"
#include "ctl/object/objects.h"

/* The options that are not fields of a profile. */
static const struct command_option profile_options[] = {
	{"root", "IMAGE", false,
		"root file system for diskless machines: an image pushed with --root, which "
		"provides the kernel, initrd and arguments; --args adds more"},
	{"in-memory", NULL, false,
		"with --root: copy the file system into memory at each boot; the machine then "
		"runs without the nodes"},
	{"by", "nfs|http", false,
		"with --root: nfs (default) reads files on demand; http downloads the whole file "
		"system into memory"},
	{"local", NULL, false, "boot from the local disk"},
	{"menu", "none", false, "remove the menu"},
};
static const struct command_profile profile_of_images = {
	profile_root_edit, image_list_try, profile_efi_inspect};
#define PROFILE_OPTIONS                                                                            \
	profile_options, ARRAY_COUNT(profile_options), OF(PROFILE) | OF_MENU, &profile_of_images

const struct command profile_commands[] = {
	{"profile", "add", "NAME", 1, 1, "add a profile, which defines what machines boot", NULL,
		"  pxectl profile add debian12 --image debian12 --kernel vmlinuz --initrd "
		"initrd.img \\\n"
		"      --args 'console=ttyS0 url={{base_url}}/t/{{mac}}/preseed.cfg'",
		PROFILE_OPTIONS, objects_add},
	{"profile", "set", "NAME", 1, 1, "change the given settings, keep all others",
		"A profile created with --root keeps its root file system: --args replaces only "
		"the additional arguments, unless the new arguments specify a root. A new --root "
		"keeps the additional arguments, --by and --in-memory. --by nfs turns off "
		"--in-memory.",
		"  pxectl profile set diskless --root node13", PROFILE_OPTIONS, objects_set},
	{0},
};
