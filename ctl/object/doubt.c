#include "ctl/object/doubt.h"

#include "ctl/object/objects.h"
#include "proto/base/array.h"
#include "proto/base/suggest.h"
#include "proto/base/text.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/derived_ip.h"
#include "proto/rule/field.h"
#include "proto/rule/initrd.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define DOUBT_LEASE_S     10u /* what `cluster set lease=` asks for, too */
#define DOUBT_NAMES_MAX   4096
#define DOUBT_MAC_LETTERS 3 /* of a byte: "52:" */

static void doubt_lease(const ProtobufCMessage *object, doubt_tell *tell, void *ctx)
{
	static const char *const fields[] = {"lease_s", "lease_max_s"};
	char text[DOUBT_BYTES];

	for (size_t i = 0; i < ARRAY_COUNT(fields); i++) {
		const uint32_t *lease_s = field_at(object, fields[i], NULL);
		if (lease_s == NULL || *lease_s == 0 || *lease_s >= DOUBT_LEASE_S)
			continue;
		snprintf(text, sizeof text,
			"a lease of %s expires before many machines try to renew it; write %us "
			"or more, such as 1h",
			TEXT_DURATION((uint64_t)*lease_s * 1000), DOUBT_LEASE_S);
		tell(ctx, fields[i], 0, text);
	}
}

/* Can a hardware address of 6, 8 or 16 bytes look so? */
static bool fits_mac(const char *pattern)
{
	size_t letters = strlen(pattern) + 1, bytes = letters / DOUBT_MAC_LETTERS;

	return strchr(pattern, '*') != NULL ||
	       (letters % DOUBT_MAC_LETTERS == 0 && (bytes == 6 || bytes == 8 || bytes == 16));
}

static void doubt_match(const Pxe__Match *match, doubt_tell *tell, void *ctx)
{
	char text[DOUBT_BYTES], begin[100];

	for (size_t i = 0; match != NULL && i < match->n_mac; i++) {
		const char *mac = match->mac[i];
		size_t letters = strlen(mac);
		if (fits_mac(mac))
			continue;
		begin[0] = '\0';
		if (letters < DOUBT_MAC_LETTERS || mac[DOUBT_MAC_LETTERS - 1] == ':') {
			snprintf(begin, sizeof begin, ", or %.60s%s to match a prefix", mac,
				letters % DOUBT_MAC_LETTERS == 2 ? ":*" : "*");
		}
		snprintf(text, sizeof text,
			"'%.60s' cannot match any MAC address: write a complete one, such as "
			"52:54:00:aa:00:01%s",
			mac, begin);
		tell(ctx, "match.mac", i, text);
	}
}

bool doubt_is_iso(const char *path)
{
	size_t bytes = strlen(path);

	return bytes > 4 && strcasecmp(path + bytes - 4, ".iso") == 0;
}

bool doubt_kernel_is_iso(const Pxe__Profile *profile, char ret_text[DOUBT_BYTES])
{
	snprintf(ret_text, DOUBT_BYTES,
		"%.80s is an ISO, not a kernel. To boot it directly, write --iso %.64s/%.80s "
		"instead (in a site file: iso); to install a system from it, see pxectl profile "
		"add-os",
		profile->kernel, profile->image[0] != '\0' ? profile->image : "IMAGE",
		profile->kernel);
	return doubt_is_iso(profile->kernel);
}

static void doubt_profile(const Pxe__Profile *profile, doubt_tell *tell, void *ctx)
{
	char text[DOUBT_BYTES];

	if (doubt_kernel_is_iso(profile, text))
		tell(ctx, "kernel", 0, text);
}

static void doubt_gateways(const Pxe__Subnet *subnet, doubt_tell *tell, void *ctx)
{
	ipaddr network = msg_ip_get(subnet->network_ip);
	char text[DOUBT_BYTES];

	for (size_t i = 0; i <= subnet->n_more_gateway_ip; i++) {
		ipaddr ip =
			msg_ip_get(i == 0 ? subnet->gateway_ip : subnet->more_gateway_ip[i - 1]);
		if (ip == 0 || ip_in(ip, network, subnet->prefix_len))
			continue;
		snprintf(text, sizeof text,
			"gateway %s is outside %s: it must be on the same link, and some clients "
			"ignore it; correct it unless this is intended",
			TEXT_IP(ip), TEXT_CIDR(network, subnet->prefix_len));
		tell(ctx, i == 0 ? "gateway_ip" : "more_gateway_ip", i == 0 ? 0 : i - 1, text);
	}
}

bool doubt_is_gateway(const Pxe__Subnet *subnet, ipaddr ip, char ret_text[DOUBT_BYTES])
{
	bool is_gateway = msg_ip_get(subnet->gateway_ip) == ip;

	for (size_t i = 0; i < subnet->n_more_gateway_ip; i++)
		is_gateway = is_gateway || msg_ip_get(subnet->more_gateway_ip[i]) == ip;
	if (!is_gateway || ip == 0)
		return false;
	snprintf(ret_text, DOUBT_BYTES,
		"address %s is a gateway of subnet %s: reserve it only for the router itself",
		TEXT_IP(ip), subnet->name);
	return true;
}

bool doubt_needs_pool(const Pxe__Subnet *subnet, char ret_text[DOUBT_BYTES])
{
	if (!objects_leases_ip6(subnet) || subnet->prefix_len == DERIVED_IP_PREFIX)
		return false;
	snprintf(ret_text, DOUBT_BYTES,
		"subnet %.63s has no pool, and only a /%d has derived addresses: machines without "
		"a reservation get no address until you add a pool",
		subnet->name, DERIVED_IP_PREFIX);
	return true;
}

/* A file name instead of a key would lock the operator out of the installed system. */
static void doubt_ssh_key(const ProtobufCMessage *object, doubt_tell *tell, void *ctx)
{
	size_t *count;
	Pxe__Variable ***vars = field_at(object, "vars", &count);

	for (size_t i = 0; vars != NULL && i < *count; i++) {
		const char *value = (*vars)[i]->value;

		if (strcmp((*vars)[i]->name, "ssh_key") != 0 || value[0] == '\0')
			continue;
		if (strstr(value, "PRIVATE KEY") != NULL)
			tell(ctx, "vars", i,
				"ssh_key is a private key, which any machine on the boot network can read. "
				"Replace the key pair, and give the content of its .pub file");
		else if (strstr(value, " AAAA") == NULL)
			tell(ctx, "vars", i,
				"ssh_key is not a public key. Give the key itself: --var ssh_key=\"$(cat key.pub)\"");
	}
}

void doubt_object(const ProtobufCMessage *object, doubt_tell *tell, void *ctx)
{
	assert(object != NULL && tell != NULL);
	doubt_lease(object, tell, ctx);
	doubt_ssh_key(object, tell, ctx);
	if (object->descriptor == &pxe__group__descriptor)
		doubt_match(((const Pxe__Group *)(const void *)object)->match, tell, ctx);
	if (object->descriptor == &pxe__subnet__descriptor)
		doubt_gateways((const Pxe__Subnet *)(const void *)object, tell, ctx);
	if (object->descriptor == &pxe__profile__descriptor)
		doubt_profile((const Pxe__Profile *)(const void *)object, tell, ctx);
}

/* ---- files of an image */

const Pxe__ImageFile *doubt_find_file(const Pxe__ImageVersion *version, const char *path)
{
	const Pxe__ImageFile *found = NULL;
	size_t count = 0;

	for (size_t i = 0; i < version->n_files; i++) {
		if (strcmp(version->files[i]->path, path) == 0)
			return version->files[i];
		if (strcasecmp(version->files[i]->path, path) == 0) {
			found = version->files[i];
			count++;
		}
	}
	return count == 1 ? found : NULL;
}

void doubt_file(const char *path, const Pxe__ImageVersion *version, const char *field, size_t index,
	doubt_tell *tell, void *ctx)
{
	const char *names[DOUBT_NAMES_MAX], *nearest;
	char text[2 * DOUBT_BYTES];
	size_t count = 0;

	if (doubt_find_file(version, path) != NULL)
		return;
	for (size_t i = 0; i < version->n_files; i++) {
		if (count == DOUBT_NAMES_MAX) {
			names[0] = suggest_nearest(path, names, count);
			count = names[0] != NULL;
		}
		names[count++] = version->files[i]->path;
	}
	nearest = suggest_nearest(path, names, count);
	snprintf(text, sizeof text, "image %s has no file '%.255s'%s%s%s: pxectl image show %s",
		version->image, path, nearest != NULL ? "; did you mean '" : "",
		nearest != NULL ? nearest : "",
		nearest != NULL ? "'? All its files" : "; its files", version->image);
	tell(ctx, field, index, text);
}

static void doubt_initrd(const Pxe__Profile *profile, size_t index,
	const Pxe__ImageVersion *version, doubt_tell *tell, void *ctx)
{
	const char *whole = profile->initrd[index];
	const Pxe__ImageFile *file;
	struct initrd_entry entry;
	char text[DOUBT_BYTES];

	if (doubt_find_file(version, whole) != NULL)
		return;
	if (!initrd_split(whole, &entry)) {
		doubt_file(whole, version, "initrd", index, tell, ctx);
		if (strchr(whole, '=') != NULL)
			tell(ctx, "initrd", index,
				"in PATH=NAME, the name may have only letters, digits and . _ + "
				"- /");
		return;
	}
	file = doubt_find_file(version, entry.path);
	if (file == NULL && initrd_template(profile, entry.path) == NULL)
		doubt_file(entry.path, version, "initrd", index, tell, ctx);
	if (file != NULL && file->bytes > INITRD_FILE_MAX) {
		snprintf(text, sizeof text,
			"%.200s is too large for an initramfs, whose files must be smaller than 4 "
			"GiB: "
			"machines cannot boot this profile",
			entry.path);
		tell(ctx, "initrd", index, text);
	}
}

void doubt_files(
	const Pxe__Profile *profile, const Pxe__ImageVersion *version, doubt_tell *tell, void *ctx)
{
	assert(profile != NULL && version != NULL && tell != NULL);
	if (version->list_files != 0)
		return; /* they could not be had */
	if (profile->kernel[0] != '\0')
		doubt_file(profile->kernel, version, "kernel", 0, tell, ctx);
	for (size_t i = 0; i < profile->n_initrd; i++)
		doubt_initrd(profile, i, version, tell, ctx);
	if (profile->iso[0] != '\0')
		doubt_file(profile->iso, version, "iso", 0, tell, ctx);
	if (profile->shim[0] != '\0')
		doubt_file(profile->shim, version, "shim", 0, tell, ctx);
}
