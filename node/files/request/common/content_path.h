/* node/files/request/common/content_path.h: taking a requested path apart. Pure; the bytes come from strangers.
 */
#ifndef NODE_FILES_REQUEST_COMMON_CONTENT_PATH_H
#define NODE_FILES_REQUEST_COMMON_CONTENT_PATH_H

#include "node/boot/boot_ticket.h"
#include "proto/base/ip.h"
#include "proto/codec/content_ref.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum content_name {
	CONTENT_NAME_FILE,
	CONTENT_NAME_SCRIPT,
	CONTENT_NAME_BLOB,
	CONTENT_NAME_PHONE_HOME,
	CONTENT_NAME_FAILED, /* `file` is the reason */
	CONTENT_NAME_HARDWARE,
	CONTENT_NAME_SYSTEM,
	CONTENT_NAME_TEMPLATE,
	CONTENT_NAME_SEED,     /* `file` is one of its templates, or "" */
	CONTENT_NAME_GRUB,     /* a configuration that is made for a machine */
	CONTENT_NAME_PXELINUX, /* the same */
	CONTENT_NAME_UBOOT,    /* the same */
	CONTENT_NAME_INITRD    /* generated from a FILE or a TEMPLATE, whose fields are set */
};

enum content_part { CONTENT_PART_HEAD, CONTENT_PART_PAD, CONTENT_PART_CPIO, CONTENT_PART_TEXT };

struct content_path {
	enum content_name kind;
	char image[64]; /* FILE */
	char pin[65];   /* FILE: digits of the version's digest, "" the current one */
	/* FILE: path in the image; BLOB: the name behind the hash, or ""; TEMPLATE: its name. */
	char file[CONTENT_PATH_MAX];
	uint8_t sha256[32]; /* BLOB */
	/* Of the machine, all but FILE and BLOB; 0 bytes, false, 0: not in the path. */
	uint8_t mac[16];
	uint8_t mac_bytes;
	bool has_uuid;
	uint8_t uuid[16];
	ipaddr ip;
	char query[256]; /* SCRIPT, GRUB, PXELINUX: "a=b&c=d" that stands in the path; "": none */
	bool by_name; /* PXELINUX: its loader asks for other names, too, if this one is not there */
	bool is_autoexec; /* SCRIPT: if it is not found, iPXE asks DHCP for its script */
	char ticket[BOOT_TICKET_BYTES]; /* SEED, PHONE_HOME: not verified; "": none */
	enum content_part part;         /* INITRD */
	char name[256];                 /* INITRD, HEAD and CPIO: of the file in the initramfs */
};

/* '\\' to '/', empty and "." parts dropped, leading '/' too. 0; -EINVAL: a ".." part, a control
 * byte, or too long. */
int content_path_normalise(const char *path, char ret_path[CONTENT_PATH_MAX]);
/* The same, but a ".." removes the part before it, and is an error only at the top. */
int content_path_resolve(const char *path, char ret_path[CONTENT_PATH_MAX]);
/* Names of scripts, blobs, files... 0; -EINVAL as above; -ENOENT: nothing that could be a name. */
int content_path_parse(const char *path, struct content_path *ret_path);

/* "IMAGE", "IMAGE@DIGITS", and folders below: FILE, whose `file` may be "". As above. */
int content_path_parse_folder(const char *path, struct content_path *ret_path);

/* GRUB, PXELINUX, UBOOT: names that are made unless a file has them. 0; -EINVAL; -ENOENT: it is
 * none. */
int content_path_parse_made(const char *path, struct content_path *ret_path);

/* Percent-decode `bytes` of text into a string, which may be `text` itself. 0; -EINVAL: a bad
 * escape, a zero byte, or no room. */
int content_decode(const char *text, size_t bytes, char *ret_text, size_t text_bytes);
/* The value of "name=" in "a=b&name=value", decoded. 0; -ENOENT; -EINVAL: as content_decode(), and
 * the value is "". */
int content_query(const char *query, const char *name, char *ret_value, size_t value_bytes);

/* By extension; never NULL. */
const char *content_media_type(const char *path);

#endif
