/* Secure Boot: the choice of a loader, the scripts, and their explanation. */
#include "node/boot/boot.h"
#include "node/boot/boot_inspector.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define OS        "os@0700000000000000"
#define X64       DHCP4_ARCH_UEFI_X64
#define X64_HTTP  16
#define IS_SECURE "iseq ${efi/SecureBoot:int8} 1"
#define REPORT    "/phone-home/52-54-00-aa-00-01"

/* ---- one host and its profile; all images have the same files */
/* In byte order, as the cluster stores them. */
static const char *const paths[] = {"efi/boot.efi", "grubx64.efi", "initrd", "linux", "shimx64.efi",
	"snponly-arm64-shim.efi", "snponly-arm64.efi", "snponly-shim.efi", "snponly.efi",
	"undionly.kpxe"};
enum { ARM64_SHIM = 5 };
static const char *const nodes[] = {"http://10.0.0.1", "http://10.0.0.2"};
static Pxe__ImageFile file[ARRAY_COUNT(paths)], *files[ARRAY_COUNT(paths)];
static Pxe__ImageVersion version;
static uint64_t holder = 1;
static Pxe__Image image;
static Pxe__Profile profile;
static Pxe__Host host;
static Pxe__Settings settings;
static Pxe__Once once;
static uint8_t digest[32] = {7};
static char *initrds[1];
static const char *own_grub_path;              /* NULL: none lies beside the profile's shim */
static struct boot_grub_info own_grub, debian; /* that one, and the one of the image "shim" */

static char *text(const char *t)
{
	return (char *)(uintptr_t)t;
}

static const Pxe__Settings *get_settings(void *ctx)
{
	(void)ctx;
	return &settings;
}

static const Pxe__Host *get_host(void *ctx, const uint8_t *mac, size_t mac_bytes)
{
	(void)ctx, (void)mac, (void)mac_bytes;
	return &host;
}

static const Pxe__Profile *get_profile(void *ctx, const char *name)
{
	(void)ctx, (void)name;
	return &profile;
}

static const Pxe__Image *get_image(void *ctx, const char *name)
{
	(void)ctx, (void)name;
	return &image;
}

static const Pxe__ImageVersion *get_version(void *ctx, const char *name, const uint8_t wanted[32])
{
	(void)ctx, (void)name, (void)wanted;
	return &version;
}

static const Pxe__Once *get_once(void *ctx, const char *name)
{
	(void)ctx, (void)name;
	return once.state != PXE__ONCE_STATE__ONCE_NONE ? &once : NULL;
}

static int read_grub(
	void *ctx, const Pxe__ImageVersion *of, const char *path, struct boot_grub_info *ret_info)
{
	bool is_debian = strcmp(path, "grubx64.efi") == 0;

	(void)ctx, (void)of;
	if (!is_debian && (own_grub_path == NULL || strcmp(path, own_grub_path) != 0))
		return 0;
	*ret_info = is_debian ? debian : own_grub;
	return 1;
}

static const struct boot_inspector reader = {.read_grub = read_grub};
static const struct boot_source site = {.settings = get_settings,
	.host_of_mac = get_host,
	.profile = get_profile,
	.image = get_image,
	.version = get_version,
	.once = get_once,
	.lists = {.inspector = &reader}};

static int site_make(void **state)
{
	(void)state;
	pxe__image_version__init(&version);
	for (size_t i = 0; i < ARRAY_COUNT(paths); i++) {
		pxe__image_file__init(&file[i]);
		file[i].path = text(paths[i]);
		file[i].bytes = 4;
		files[i] = &file[i];
	}
	version.holders = &holder;
	version.n_holders = 1;
	version.files = files;
	version.n_files = ARRAY_COUNT(paths);
	pxe__image__init(&image);
	image.current_digest = (ProtobufCBinaryData){32, digest};
	pxe__profile__init(&profile);
	profile.name = profile.image = text("os");
	profile.kernel = text("linux");
	profile.shim = text("efi/boot.efi");
	initrds[0] = text("initrd");
	profile.initrd = initrds;
	profile.n_initrd = 1;
	pxe__host__init(&host);
	host.name = text("n01");
	host.profile = profile.name;
	pxe__settings__init(&settings);
	pxe__once__init(&once);
	once.profile = profile.name;
	own_grub_path = "efi/grubx64.efi";
	own_grub = debian = (struct boot_grub_info){2, 6, true};
	return 0;
}

static struct boot_client client_of(uint16_t arch)
{
	return (struct boot_client){.mac = {0x52, 0x54, 0, 0xaa, 0, 1},
		.mac_bytes = 6,
		.arch = arch,
		.is_http = dhcp4_arch_is_http(arch),
		.is_pxe = !dhcp4_arch_is_http(arch),
		.goes_on = true};
}

/* Frees `all`. */
static void expect_in(char *all, const char *part, bool is_expected)
{
	bool is_there = strstr(all, part) != NULL;

	if (is_there != is_expected)
		print_error("'%s' in:\n%s\n", part, all);
	free(all);
	assert_int_equal(is_there, is_expected);
}

static void expect_file(uint16_t arch, const char *expected)
{
	struct boot_client client = client_of(arch);
	struct boot_decision decision;

	boot_decide(&site, &client, 0x0a000001, 80, &decision);
	assert_string_equal(decision.file, expected);
}

static char *script(uint16_t arch)
{
	struct boot_client client = client_of(arch);

	return boot_script(&site, &client, nodes, 2);
}

static char *grub_config(void)
{
	struct boot_client client = client_of(X64);

	return boot_grub_config(&site, &client, nodes, 2, 0);
}

/* Lines of "value: result <from>". */
static char *explained(uint16_t arch)
{
	struct boot_client client = client_of(arch);
	Pxe__BootExplanation *all = boot_explain(&site, &client, 0x0a000001, 80, nodes, 2);
	struct strbuf out = {0};

	for (size_t i = 0; i < all->n_lines; i++)
		strbuf_printf(&out, "%s: %s <%s>\n", all->lines[i]->value, all->lines[i]->result,
			all->lines[i]->from);
	pxe__boot_explanation__free_unpacked(all, NULL);
	return strbuf_take(&out);
}

/* ---- iPXE */

static void test_signed_ipxe_is_preferred_where_the_image_has_it(void **state)
{
	Pxe__Loader loader = PXE__LOADER__INIT, *loaders[] = {&loader};

	(void)state;
	expect_file(X64, "ipxe/snponly-shim.efi");
	expect_file(X64_HTTP, "http://10.0.0.1/ipxe/snponly-shim.efi");
	expect_file(DHCP4_ARCH_UEFI_ARM64, "ipxe/snponly-arm64-shim.efi");
	expect_file(DHCP4_ARCH_UBOOT_ARM64, "ipxe/snponly-arm64.efi");
	expect_file(DHCP4_ARCH_BIOS, "ipxe/undionly.kpxe");
	expect_in(explained(X64), "second stage: ipxe/snponly.efi <shim>\n", true);
	expect_in(explained(X64), "note:", false);
	ARRAY_REMOVE(files, version.n_files, ARM64_SHIM);
	expect_file(DHCP4_ARCH_UEFI_ARM64, "ipxe/snponly-arm64.efi");
	expect_in(explained(DHCP4_ARCH_UEFI_ARM64), "note: image ipxe has no shim", true);

	loader.arch = text("uefi-x64");
	loader.path = text("ipxe/snponly.efi");
	settings.loaders = loaders;
	settings.n_loaders = 1;
	expect_file(X64, "ipxe/snponly.efi");
}

static void test_the_shim_is_loaded_only_under_secure_boot_and_from_every_node(void **state)
{
	(void)state;
	expect_in(script(X64),
		"/linux initrd=initrd || goto try1\n" IS_SECURE " || goto noshim0\n"
		"shim --timeout 4000 ${base}/" OS "/efi/boot.efi || goto try1\n:noshim0\n:try0i0\n",
		true);
	expect_in(script(X64), "/efi/boot.efi || goto failed\n:noshim1\n", true);
	expect_in(script(DHCP4_ARCH_BIOS), "shim", false);
	expect_in(explained(X64), "shim: efi/boot.efi <profile os>\n", true);
	profile.shim = text("gone.efi");
	expect_in(script(X64), "shim", false);
	expect_in(script(X64), "\nboot || ", true);
	expect_in(explained(X64), "problem: image os has no file gone.efi", true);
	profile.shim = text("");
	expect_in(script(X64), "shim", false);
	expect_in(explained(X64), "pxectl profile set os --shim PATH", true);
}

/* ---- shim and GRUB */

static void test_the_chain_uses_the_profiles_shim_only_with_a_network_grub(void **state)
{
	(void)state;
	profile.chain = PXE__CHAIN__CHAIN_SHIM;
	expect_file(X64, OS "/efi/boot.efi");
	expect_in(explained(X64), "note:", false);
	own_grub_path = "efi/grub.efi";
	expect_file(X64, OS "/efi/boot.efi");
	own_grub.has_tftp = false;
	expect_file(X64, "shim/shimx64.efi");
	expect_in(explained(X64), "is not used, because the GRUB in its directory was built", true);
	own_grub_path = NULL;
	expect_file(X64, "shim/shimx64.efi");
	expect_in(explained(X64), "is not used, because there is no GRUB", true);
	profile.chain = PXE__CHAIN__CHAIN_GRUB;
	expect_file(X64, "grub/grubx64.efi");
	expect_in(explained(X64), "pxectl profile set os --chain shim", true);
}

static void test_http_boot_gets_shim_from_grub_2_12_on(void **state)
{
	(void)state;
	profile.chain = PXE__CHAIN__CHAIN_SHIM;
	debian.minor = 12;
	expect_file(X64_HTTP, "");
	expect_in(explained(X64_HTTP), "before version 2.12, and this one is 2.06", true);
	own_grub.minor = 12;
	expect_file(X64_HTTP, "http://10.0.0.1/os/efi/boot.efi");
	expect_in(explained(X64_HTTP), "may fail if its node is lost", true);
	profile.shim = text("");
	expect_file(X64_HTTP, "http://10.0.0.1/shim/shimx64.efi");
	debian = (struct boot_grub_info){3, 0, true};
	expect_file(X64_HTTP, "http://10.0.0.1/shim/shimx64.efi");
	debian.major = 0;
	expect_file(X64_HTTP, "");
}

/* ---- both */

static void test_a_unified_kernel_image_gets_no_arguments(void **state)
{
	(void)state;
	profile.uki = true;
	profile.n_initrd = 0;
	host.more_args = text("more={{vars.unset}}");
	expect_in(script(X64), "clear uki\n" IS_SECURE " && set uki uki.efi ||\n", true);
	expect_in(script(X64),
		"kernel --name ${uki} --timeout 4000 ${base}/" OS "/linux || goto try1\n", true);
	expect_in(grub_config(), "  if chainloader \"$node0\"/" OS "/'linux'; then\n", true);
	expect_in(explained(X64), "uki: ", true);
	expect_in(explained(X64), "problem:", false);
	expect_file(DHCP4_ARCH_BIOS, "");
	expect_in(explained(DHCP4_ARCH_BIOS), "which requires UEFI", true);
}

static void test_only_a_one_time_boot_reports_to_phone_home(void **state)
{
	(void)state;
	expect_in(script(X64), "phone-home", false);
	expect_in(grub_config(), "phone-home", false);
	expect_in(script(X64), "bootable\nimgfetch --timeout 4000 ${base}/@failed/", true);
	expect_in(grub_config(), "bootable'\n  cat \"$node\"/'@failed/", true);
	once.state = PXE__ONCE_STATE__ONCE_CLAIMED;
	expect_in(script(X64), "@failed", false);
	expect_in(grub_config(), "@failed", false);
	expect_in(script(X64),
		"bootable\nimgfetch --timeout 4000 http://10.0.0.1" REPORT
		"?status=failed&text=the+kernel+",
		true);
	expect_in(script(X64), "&& goto giveup ||\nimgfetch --timeout 4000 http://10.0.0.2" REPORT,
		true);
	expect_in(script(X64), "iseq ${round} 11 && goto report ||\n", true);
	expect_in(script(X64),
		":report\nimgfetch --timeout 4000 http://10.0.0.1" REPORT
		"?status=failed&text=the+boot+",
		true);
	expect_in(grub_config(), "if cat \"$node\"/'boot/status=failed&text=the+kernel+", true);
	expect_in(grub_config(), "+load+the+files" REPORT "'; then\n", true);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(
			test_signed_ipxe_is_preferred_where_the_image_has_it, site_make),
		cmocka_unit_test_setup(
			test_the_shim_is_loaded_only_under_secure_boot_and_from_every_node,
			site_make),
		cmocka_unit_test_setup(
			test_the_chain_uses_the_profiles_shim_only_with_a_network_grub, site_make),
		cmocka_unit_test_setup(test_http_boot_gets_shim_from_grub_2_12_on, site_make),
		cmocka_unit_test_setup(test_a_unified_kernel_image_gets_no_arguments, site_make),
		cmocka_unit_test_setup(test_only_a_one_time_boot_reports_to_phone_home, site_make),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
