#include "node/files/request/common/content_path.h"

#include "node/boot/script/boot_initrd.h"
#include "node/boot/script/boot_seed.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"

#include <curl/curl.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

int content_path_normalise(const char *path, char ret_path[CONTENT_PATH_MAX])
{
	return content_ref_normalise(path, false, ret_path);
}

int content_path_resolve(const char *path, char ret_path[CONTENT_PATH_MAX])
{
	return content_ref_normalise(path, true, ret_path);
}

static bool parse_mac(const char *text, size_t bytes, struct content_path *path)
{
	char copy[64];
	size_t size;

	if (bytes == 0 || bytes >= sizeof copy)
		return false;
	memcpy(copy, text, bytes);
	copy[bytes] = '\0';
	if (text_hwaddr_parse(copy, path->mac, &size) != 0 || size == 0)
		return false;
	path->mac_bytes = (uint8_t)size;
	return true;
}

/* As TFTP has no query, one may stand behind "boot/": "a=b&c=d/". Returns what follows it. */
static const char *parse_query(const char *text, struct content_path *path)
{
	size_t query = strcspn(text, "/");

	if (text[query] != '/' || query >= sizeof path->query || memchr(text, '=', query) == NULL)
		return text;
	memcpy(path->query, text, query);
	path->query[query] = '\0';
	return text + query + 1;
}

/* "boot/MAC.ipxe", "boot/a=b&c=d/MAC.ipxe", "boot/a=b&c=d/boot.ipxe" */
static bool parse_script(const char *text, struct content_path *path)
{
	const char *name;
	size_t bytes;

	path->kind = CONTENT_NAME_SCRIPT;
	path->is_autoexec = strcasecmp(text, "autoexec.ipxe") == 0;
	if (strcasecmp(text, "boot.ipxe") == 0 || path->is_autoexec)
		return true;
	if (strncasecmp(text, "boot/", 5) != 0)
		return false;
	name = parse_query(text + 5, path);
	if (path->query[0] != '\0' && strcasecmp(name, "boot.ipxe") == 0)
		return true;
	bytes = strlen(name);
	return bytes > 5 && strcasecmp(name + bytes - 5, ".ipxe") == 0 &&
	       parse_mac(name, bytes - 5, path);
}

/* Copies the first component of *text and advances behind it. False: it is too long. */
static bool take_component(const char **text, char *ret_component, size_t component_bytes)
{
	size_t bytes = strcspn(*text, "/");

	if (bytes >= component_bytes)
		return false;
	memcpy(ret_component, *text, bytes);
	ret_component[bytes] = '\0';
	*text += bytes + ((*text)[bytes] == '/');
	return true;
}

/* "phone-home/MAC", "phone-home/MAC/TICKET"; "boot/a=b&c=d/" may stand in front. */
static bool parse_phone_home(const char *text, struct content_path *path)
{
	char mac[64];

	if (strncasecmp(text, "boot/", 5) == 0 && parse_query(text + 5, path) != text + 5)
		text += 5 + strlen(path->query) + 1;
	path->kind = CONTENT_NAME_PHONE_HOME;
	if (strncasecmp(text, "phone-home/", 11) != 0)
		return false;
	text += 11;
	return take_component(&text, mac, sizeof mac) && parse_mac(mac, strlen(mac), path) &&
	       take_component(&text, path->ticket, sizeof path->ticket) && text[0] == '\0';
}

/* "@failed/MAC/WHY" */
static bool parse_failed(const char *text, struct content_path *path)
{
	char mac[64];

	path->kind = CONTENT_NAME_FAILED;
	if (strncmp(text, "@failed/", 8) != 0)
		return false;
	text += 8;
	if (!take_component(&text, mac, sizeof mac) || !parse_mac(mac, strlen(mac), path))
		return false;
	strcpy(path->file, text);
	return true;
}

/* "@hardware/MAC" */
static bool parse_hardware(const char *text, struct content_path *path)
{
	path->kind = CONTENT_NAME_HARDWARE;
	return strncmp(text, "@hardware/", 10) == 0 &&
	       parse_mac(text + 10, strlen(text + 10), path);
}

/* "@files", "@files/MAC" */
static bool parse_system(const char *text, struct content_path *path)
{
	path->kind = CONTENT_NAME_SYSTEM;
	return strcmp(text, "@files") == 0 ||
	       (strncmp(text, "@files/", 7) == 0 && parse_mac(text + 7, strlen(text + 7), path));
}

/* "@seed/PROFILE/MAC/TICKET", "@seed/PROFILE/MAC/TICKET/NAME" */
static bool parse_seed(const char *text, struct content_path *path)
{
	char profile[RULE_NAME_MAX + 1], mac[64];

	path->kind = CONTENT_NAME_SEED;
	if (strncmp(text, BOOT_SEED "/", sizeof BOOT_SEED) != 0)
		return false;
	text += sizeof BOOT_SEED;
	if (!take_component(&text, profile, sizeof profile) || !rule_is_name(profile) ||
		!take_component(&text, mac, sizeof mac) ||
		(strcmp(mac, BOOT_SEED_NONE) != 0 && !parse_mac(mac, strlen(mac), path)) ||
		!take_component(&text, path->ticket, sizeof path->ticket) ||
		path->ticket[0] == '\0')
		return false;
	if (strcmp(path->ticket, BOOT_SEED_NONE) == 0)
		path->ticket[0] = '\0';
	snprintf(path->query, sizeof path->query, "profile=%s", profile);
	return take_component(&text, path->file, sizeof path->file) && text[0] == '\0';
}

/* "t/NAME", "t/MAC/NAME" */
static bool parse_template(const char *text, struct content_path *path)
{
	const char *name = text + 2, *slash;

	path->kind = CONTENT_NAME_TEMPLATE;
	if (strncmp(text, "t/", 2) != 0)
		return false;
	slash = strchr(name, '/');
	if (slash != NULL) {
		if (!parse_mac(name, (size_t)(slash - name), path))
			return false;
		name = slash + 1;
	}
	if (name[0] == '\0' || strchr(name, '/') != NULL)
		return false;
	strcpy(path->file, name);
	return true;
}

/* "blob/SHA256" or "blob/SHA256/NAME" */
static bool parse_blob(const char *text, struct content_path *path)
{
	const char *digits = text + 5;
	char copy[65];
	size_t size;

	path->kind = CONTENT_NAME_BLOB;
	if (strncmp(text, "blob/", 5) != 0 || strcspn(digits, "/") != 64)
		return false;
	memcpy(copy, digits, 64);
	copy[64] = '\0';
	if (text_hex_parse(copy, path->sha256, sizeof path->sha256, &size) != 0 || size != 32)
		return false;
	strcpy(path->file, digits[64] == '/' ? digits + 65 : "");
	return true;
}

static void set_file(struct content_path *path, const struct content_ref *ref)
{
	path->kind = CONTENT_NAME_FILE;
	strcpy(path->image, ref->image);
	strcpy(path->pin, ref->pin);
	strcpy(path->file, ref->file);
}

static bool parse_file(const char *text, struct content_path *path)
{
	struct content_ref ref;

	if (!content_ref_parse(text, &ref))
		return false;
	set_file(path, &ref);
	return true;
}

/* "PROFILE/t/MAC/NAME" */
static bool parse_template_of(const char *text, struct content_path *path)
{
	char profile[RULE_NAME_MAX + 1];
	size_t bytes = strcspn(text, "/");

	if (text[bytes] != '/' || bytes >= sizeof profile)
		return false;
	snprintf(profile, sizeof profile, "%.*s", (int)bytes, text);
	snprintf(path->query, sizeof path->query, "profile=%s", profile);
	return rule_is_name(profile) && parse_template(text + bytes + 1, path);
}

/* "@head/IMAGE/PATH=NAME" and the others of boot_initrd.h. */
static bool parse_initrd(const char *text, struct content_path *path)
{
	static const struct {
		const char *prefix;
		bool has_name;
		bool (*parse)(const char *text, struct content_path *path);
	} parts[] = {
		[CONTENT_PART_HEAD] = {BOOT_INITRD_HEAD "/", true, parse_file},
		[CONTENT_PART_PAD] = {BOOT_INITRD_PAD "/", false, parse_file},
		[CONTENT_PART_CPIO] = {BOOT_INITRD_CPIO "/", true, parse_template_of},
		[CONTENT_PART_TEXT] = {BOOT_INITRD_TEXT "/", false, parse_template_of},
	};
	char rest[CONTENT_PATH_MAX], plain[CONTENT_PATH_MAX], *sign;

	for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
		if (strncmp(text, parts[i].prefix, strlen(parts[i].prefix)) != 0)
			continue;
		strcpy(rest, text + strlen(parts[i].prefix));
		sign = strrchr(rest, '=');
		if (parts[i].has_name) {
			if (sign == NULL || !initrd_is_name(sign + 1))
				return false;
			snprintf(path->name, sizeof path->name, "%s", sign + 1);
			*sign = '\0';
		}
		/* Cutting off the name may have left ".." at the end. */
		if (content_path_normalise(rest, plain) != 0 || !parts[i].parse(plain, path))
			return false;
		path->kind = CONTENT_NAME_INITRD;
		path->part = (enum content_part)i;
		return true;
	}
	return false;
}

int content_path_parse(const char *path, struct content_path *ret_path)
{
	static const struct {
		const char *initials; /* of the names that it accepts; NULL: any */
		bool (*parse)(const char *text, struct content_path *path);
	} parsers[] = {{"aAbB", parse_script}, {"bBpP", parse_phone_home}, {"t", parse_template},
		{"b", parse_blob}, {"@", parse_initrd}, {"@", parse_seed}, {"@", parse_hardware},
		{"@", parse_failed}, {"@", parse_system}, {NULL, parse_file}};
	char text[CONTENT_PATH_MAX];
	int err = content_path_normalise(path, text);

	if (err != 0)
		return err;
	for (size_t i = 0; i < ARRAY_COUNT(parsers); i++) {
		if (parsers[i].initials != NULL && strchr(parsers[i].initials, text[0]) == NULL)
			continue;
		memset(ret_path, 0, sizeof *ret_path);
		if (parsers[i].parse(text, ret_path))
			return 0;
	}
	return -ENOENT;
}

int content_path_parse_folder(const char *path, struct content_path *ret_path)
{
	struct content_ref ref;
	int err = content_ref_parse_folder(path, &ref);

	if (err != 0)
		return err;
	memset(ret_path, 0, sizeof *ret_path);
	set_file(ret_path, &ref);
	return 0;
}

/* ---- names that boot programs ask for by themselves */

/* "0A000101", as PXELINUX, GRUB and U-Boot write an address. */
static bool parse_hex_ip(const char *text, ipaddr *ret_ip)
{
	uint8_t bytes[4];
	size_t size;

	if (strlen(text) != 8 || text_hex_parse(text, bytes, sizeof bytes, &size) != 0 || size != 4)
		return false;
	*ret_ip = (uint32_t)bytes[0] << 24 | (uint32_t)bytes[1] << 16 | (uint32_t)bytes[2] << 8 |
		  bytes[3];
	return true;
}

/* "01-aa-bb-cc-dd-ee-ff": hardware type 1, then the address. */
static bool parse_type_and_mac(const char *text, struct content_path *path)
{
	return strncmp(text, "01-", 3) == 0 && parse_mac(text + 3, strlen(text + 3), path) &&
	       path->mac_bytes == 6;
}

static bool parse_grub(const char *name, struct content_path *path)
{
	path->kind = CONTENT_NAME_GRUB;
	if (strcasecmp(name, "grub.cfg") == 0)
		return true;
	return strncasecmp(name, "grub.cfg-", 9) == 0 &&
	       (parse_type_and_mac(name + 9, path) || parse_hex_ip(name + 9, &path->ip));
}

static bool parse_pxelinux(const char *name, struct content_path *path)
{
	path->kind = CONTENT_NAME_PXELINUX;
	if (strcasecmp(name, "default") == 0)
		return true;
	path->by_name = true;
	path->has_uuid = text_uuid_parse(name, path->uuid) == 0;
	return path->has_uuid || parse_type_and_mac(name, path) || parse_hex_ip(name, &path->ip);
}

int content_path_parse_made(const char *path, struct content_path *ret_path)
{
	static const char folder[] = "pxelinux.cfg/";
	char text[CONTENT_PATH_MAX];
	const char *name, *slash;
	int err = content_path_normalise(path, text);

	if (err != 0)
		return err;
	memset(ret_path, 0, sizeof *ret_path);
	if (strncasecmp(text, "boot/", 5) == 0)
		parse_query(text + 5, ret_path);
	slash = strrchr(text, '/');
	name = slash != NULL ? slash + 1 : text;
	if ((size_t)(name - text) >= sizeof folder - 1 &&
		strncasecmp(name - (sizeof folder - 1), folder, sizeof folder - 1) == 0 &&
		(name - (sizeof folder - 1) == text || name[-(int)sizeof folder] == '/'))
		return parse_pxelinux(name, ret_path) ? 0 : -ENOENT;
	if (strcasecmp(name, "extlinux.conf") == 0) {
		ret_path->kind = CONTENT_NAME_UBOOT;
		return 0;
	}
	return parse_grub(name, ret_path) ? 0 : -ENOENT;
}

int content_decode(const char *text, size_t bytes, char *ret_text, size_t text_bytes)
{
	size_t escapes = 0;
	int used;

	if (bytes > INT_MAX)
		return -EINVAL;
	for (size_t i = 0; i < bytes; i++)
		escapes += text[i] == '%';
	/* libcurl takes a length of 0 for that of a string, and copies a malformed escape. */
	char *plain = mem_check(curl_easy_unescape(NULL, bytes > 0 ? text : "", (int)bytes, &used));
	const size_t length = strlen(plain);
	const bool is_valid =
		length == (size_t)used && length + 2 * escapes == bytes && length < text_bytes;

	if (is_valid)
		memcpy(ret_text, plain, length + 1);
	curl_free(plain);
	return is_valid ? 0 : -EINVAL;
}

int content_query(const char *query, const char *name, char *ret_value, size_t value_bytes)
{
	size_t name_bytes = strlen(name);
	int err;

	while (query != NULL && *query != '\0') {
		size_t bytes = strcspn(query, "&");
		if (bytes > name_bytes && query[name_bytes] == '=' &&
			strncmp(query, name, name_bytes) == 0) {
			err = content_decode(query + name_bytes + 1, bytes - name_bytes - 1,
				ret_value, value_bytes);
			if (err != 0)
				ret_value[0] = '\0'; /* not what was decoded so far */
			return err;
		}
		query += bytes;
		query += *query == '&';
	}
	return -ENOENT;
}

/* UEFI HTTP Boot goes by these (UEFI 2.10 §24.7.3.1); the rest is for people's browsers. */
const char *content_media_type(const char *path)
{
	static const struct {
		const char *extension, *type;
	} table[] = {
		{".efi", "application/efi"},
		{".iso", "application/vnd.efi-iso"},
		{".ipxe", "text/plain"},
		{".cfg", "text/plain"},
		{".conf", "text/plain"},
		{".txt", "text/plain"},
		{".ks", "text/plain"},
		{".sh", "text/plain"},
		{".yaml", "text/plain"},
		{".yml", "text/plain"},
		{".json", "application/json"},
		{".html", "text/html"},
		{".xml", "application/xml"},
	};
	const char *extension = strrchr(path, '.');

	for (size_t i = 0; extension != NULL && extension != path && i < ARRAY_COUNT(table); i++)
		if (strcasecmp(extension, table[i].extension) == 0)
			return table[i].type;
	return "application/octet-stream";
}
