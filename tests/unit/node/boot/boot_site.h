/* A small site for the tests of boot decisions and scripts. */
#ifndef TESTS_UNIT_BOOT_SITE_H
#define TESTS_UNIT_BOOT_SITE_H

#include "node/boot/boot.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static char initrd_names[3][24] = {"boot/initrd.img", "extra/initrd.img", "rescue firmware.cpio"};
static char *initrds[] = {initrd_names[0], initrd_names[1], initrd_names[2]};
static Pxe__Loader own_bios, own_efi, own_http, site_arm, self_ipxe;
static Pxe__Loader *vendor_loaders[] = {&own_bios, &own_efi, &own_http};
static Pxe__Loader *self_loaders[] = {&self_ipxe};
static Pxe__Loader *site_loaders[] = {&site_arm};
static Pxe__Profile profiles[12];
static Pxe__Image images[5];
static Pxe__Host hosts[14];
static Pxe__Subnet subnet;
static Pxe__Settings settings;
static Pxe__ImageVersion version_ipxe;
static uint64_t ipxe_holder = 1;
static Pxe__ImageFile file_bios, file_x64;
static Pxe__ImageFile *ipxe_files[] = {&file_x64, &file_bios};
static uint8_t digest[32] = {0x9f, 0x86, 0xd0, 0x81, 0x88, 0x4c, 0x7d, 0x65, 0x9a};
static uint8_t uuid[16] = {0x4c, 0x4c, 0x45, 0x44, 0, 0x51, 0x35, 0x10, 0x80, 0x52, 0xb4, 0xc0,
	0x4f, 0x4d, 0x31, 0x32};

static inline const Pxe__Settings *get_settings(void *ctx)
{
	(void)ctx;
	return &settings;
}

static inline const Pxe__Host *get_host(void *ctx, const uint8_t *mac, size_t mac_bytes)
{
	(void)ctx;
	if (mac_bytes != 6 || memcmp(mac, "\x52\x54\x00\xaa\x00", 5) != 0 || mac[5] == 0 ||
		mac[5] > 14 || hosts[mac[5] - 1].name == NULL)
		return NULL;
	return &hosts[mac[5] - 1];
}

static inline const Pxe__Host *get_host_of_uuid(void *ctx, const uint8_t wanted[16])
{
	(void)ctx;
	return memcmp(wanted, uuid, 16) == 0 ? &hosts[0] : NULL;
}

static inline const Pxe__Subnet *get_subnet(void *ctx, ipaddr ip)
{
	(void)ctx;
	return ip >> 8 == 0x0a0000 ? &subnet : NULL;
}

static inline const Pxe__Profile *get_profile(void *ctx, const char *name)
{
	(void)ctx;
	for (size_t i = 0; i < sizeof profiles / sizeof profiles[0]; i++)
		if (profiles[i].name != NULL && strcmp(profiles[i].name, name) == 0)
			return &profiles[i];
	return NULL;
}

static inline const Pxe__Image *get_image(void *ctx, const char *name)
{
	(void)ctx;
	for (size_t i = 0; i < sizeof images / sizeof images[0]; i++)
		if (images[i].name != NULL && strcmp(images[i].name, name) == 0)
			return &images[i];
	return NULL;
}

static inline const Pxe__ImageVersion *get_version(
	void *ctx, const char *image, const uint8_t wanted[32])
{
	(void)ctx;
	return strcmp(image, "ipxe") == 0 && memcmp(wanted, digest, 32) == 0 ? &version_ipxe : NULL;
}

static const struct boot_source site = {
	.settings = get_settings,
	.host_of_mac = get_host,
	.host_of_uuid = get_host_of_uuid,
	.subnet_of = get_subnet,
	.profile = get_profile,
	.image = get_image,
	.version = get_version,
};

static inline char *text(const char *t)
{
	return (char *)(uintptr_t)t;
}

static inline Pxe__Profile *profile(
	size_t i, const char *name, const char *image, const char *kernel)
{
	pxe__profile__init(&profiles[i]);
	profiles[i].name = text(name);
	profiles[i].image = text(image);
	profiles[i].kernel = text(kernel);
	return &profiles[i];
}

static inline void image(size_t i, const char *name, bool published)
{
	pxe__image__init(&images[i]);
	images[i].name = text(name);
	if (published) {
		images[i].current_digest.data = digest;
		images[i].current_digest.len = 32;
	}
}

static inline void host(size_t i, const char *name, const char *profile_name)
{
	pxe__host__init(&hosts[i - 1]);
	hosts[i - 1].name = text(name);
	hosts[i - 1].profile = text(profile_name);
}

static inline void loader(Pxe__Loader *l, const char *arch, const char *path)
{
	pxe__loader__init(l);
	l->arch = text(arch);
	l->path = text(path);
}

static inline int site_make(void **state)
{
	Pxe__Profile *p;

	(void)state;
	memset(profiles, 0, sizeof profiles);
	memset(images, 0, sizeof images);
	memset(hosts, 0, sizeof hosts);
	p = profile(0, "debian12", "debian12", "linux");
	p->args = text("console=ttyS0 url={{base_url}}/t/{{mac}}");
	p->initrd = initrds;
	p->n_initrd = 1;
	p = profile(1, "vendor", "syslinux", "");
	p->loaders = vendor_loaders;
	p->n_loaders = 3;
	loader(&own_bios, "bios", "pxelinux.0");
	loader(&own_efi, "7", "grubx64.efi");
	loader(&own_http, "uefi-x64-http", "shimx64.efi");
	p = profile(2, "discover", "shell", "");
	p->script =
		text("#!ipxe\necho {{ name }} {{mac}} {{ip}}\nchain {{base_url}}/x ${net0/mac}\n");
	profile(3, "disk", "", "")->local = true;
	profile(4, "empty", "debian12", "");
	profile(5, "pinned", "debian12@0123456789abcdef", "linux");
	profile(6, "unpublished", "staged", "linux");
	p = profile(7, "broken", "shell", "");
	p->script = text("#!ipxe\necho {{nmae}}\n");
	p = profile(8, "twins", "debian12", "a b/vm$linuz");
	p->initrd = initrds;
	p->n_initrd = 3;
	p->args = text("quiet\nreboot ${uuid}");
	p = profile(9, "hash", "debian12", "linux");
	p->args = text("a #b");
	p = profile(10, "again", "syslinux", "");
	p->loaders = self_loaders;
	p->n_loaders = 1;
	loader(&self_ipxe, "bios", "my/ipxe.pxe");
	image(0, "ipxe", true);
	image(1, "debian12", true);
	image(2, "syslinux", true);
	image(3, "shell", true);
	image(4, "staged", false);
	host(1, "n01", "debian12");
	host(2, "n02", "vendor");
	host(3, "n03", "discover");
	host(4, "n04", "disk");
	host(5, "n05", "");
	host(6, "n06", "gone");
	host(7, "n07", "debian12");
	hosts[6].ignore = true;
	host(8, "n08", "empty");
	host(9, "n09", "pinned");
	host(10, "n10", "unpublished");
	host(11, "n11", "local");
	host(12, "n12", "none");
	host(13, "n13", "again");
	host(14, "n\n14", "twins");
	pxe__subnet__init(&subnet);
	subnet.name = text("lab");
	subnet.profile = text("vendor");
	pxe__settings__init(&settings);
	loader(&site_arm, "uefi-arm32", "shell/arm32.efi");
	settings.loaders = site_loaders;
	settings.n_loaders = 1;
	settings.profile = text("");
	pxe__image_version__init(&version_ipxe);
	pxe__image_file__init(&file_bios);
	pxe__image_file__init(&file_x64);
	file_bios.path = text("undionly.kpxe");
	file_x64.path = text("snponly.efi");
	version_ipxe.holders = &ipxe_holder;
	version_ipxe.n_holders = 1;
	version_ipxe.files = ipxe_files;
	version_ipxe.n_files = 2;
	return 0;
}

/* "01 bios rom", "01 uefi-x64 http", "ff bios ipxe @10.0.0.5 uuid": last octet, architecture,
 * stage, subnet, UUID. */
static inline void client_parse(const char *line, struct boot_client *client)
{
	char arch[32], stage[32], more[2][32] = {"", ""};
	unsigned octet;
	int32_t number;

	assert_true(
		sscanf(line, "%x %31s %31s %31s %31s", &octet, arch, stage, more[0], more[1]) >= 3);
	memset(client, 0, sizeof *client);
	memcpy(client->mac, "\x52\x54\x00\xaa\x00", 5);
	client->mac[5] = (uint8_t)octet;
	client->mac_bytes = 6;
	number = strcmp(arch, "-") == 0 ? UINT16_MAX : dhcp4_arch_parse(arch);
	assert_true(number >= 0);
	client->arch = (uint16_t)number;
	client->is_pxe = strcmp(stage, "rom") == 0 || strcmp(stage, "ipxe") == 0;
	client->is_http = strcmp(stage, "http") == 0;
	client->is_ipxe = strcmp(stage, "ipxe") == 0;
	for (size_t i = 0; i < 2; i++) {
		if (more[i][0] == '@') {
			assert_int_equal(text_ip_parse(more[i] + 1, &client->subnet_ip), 0);
		} else if (strcmp(more[i], "uuid") == 0) {
			client->has_uuid = true;
			memcpy(client->uuid, uuid, 16);
		}
	}
}

static const char *const nodes[] = {"http://10.0.0.1:8080", "http://10.0.0.2:8080"};

#endif
