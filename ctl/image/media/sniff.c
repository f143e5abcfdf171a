#include "ctl/image/media/sniff.h"

#include "ctl/image/media/image_hash.h"
#include "proto/base/array.h"

#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define BLANKS " \t\r\n\f"

/* clang-format off */
#define FORMAT(offset, magic, text) {offset, magic, sizeof(magic) - 1, text}
#define PACKED(magic, name, command) \
	FORMAT(0, magic, "is " name ", which pxectl cannot read. Unpack it first: " command " FILE")
#define DISK(offset, magic, name) \
	FORMAT(offset, magic, "is a " name " disk image, which pxectl cannot read. Convert it for --disk: qemu-img convert -O qcow2 FILE disk.qcow2")

static const struct {
	size_t offset;
	const char *magic;
	size_t bytes;
	const char *text;
} formats[] = {
	PACKED("7z\xbc\xaf\x27\x1c", "a 7z archive", "7z x"),
	PACKED("Rar!\x1a\x07", "a RAR archive", "unrar x"),
	PACKED("PK\7\10PK\3\4", "a part of a split zip archive", "7z x"),
	PACKED("\x04\x22\x4d\x18", "compressed with lz4", "lz4 -d"),
	PACKED("\x02\x21\x4c\x18", "compressed with lz4", "lz4 -d"),
	PACKED("LZIP\1", "compressed with lzip", "lzip -d"),
	PACKED("\x89LZO\0", "compressed with lzop", "lzop -d"),
	PACKED("\x5d\0\0", "compressed with lzma", "unlzma"),
	PACKED("\x1f\x9d", "compressed with compress", "uncompress"),
	DISK(0, "KDMV", "VMDK"),
	DISK(0, "# Disk DescriptorFile", "VMDK"),
	DISK(0, "vhdxfile", "VHDX"),
	DISK(0, "conectix", "VHD"),
	DISK(64, "\x7f\x10\xda\xbe", "VDI"),
	DISK(0, "QED\0", "QED"),
	DISK(0, "QFI\xfb\0\0\0\1", "qcow (version 1)"),
};
/* clang-format on */

/* The head as a string, without a byte order mark. */
static void copy_head(const unsigned char *head, size_t bytes, char ret_text[SNIFF_BYTES + 1])
{
	size_t at = bytes >= 3 && memcmp(head, "\xef\xbb\xbf", 3) == 0 ? 3 : 0, used = 0;

	for (; at < bytes && at < SNIFF_BYTES; at++)
		ret_text[used++] = (char)(head[at] != 0 ? head[at] : '?');
	ret_text[used] = '\0';
}

/* Comments and an XML declaration also precede answer files, so they decide nothing. */
static const char *skip_prologue(const char *at)
{
	for (;;) {
		at += strspn(at, BLANKS);
		const char *closing = strncmp(at, "<!--", 4) == 0    ? "-->"
				      : strncmp(at, "<?xml", 5) == 0 ? "?>"
								     : NULL;
		const char *end = closing != NULL ? strstr(at, closing) : NULL;
		if (end == NULL)
			return at;
		at = end + strlen(closing);
	}
}

/* After the WHATWG's MIME Sniffing standard, §7.1. "Error" is the error document of S3 and Azure. */
static bool is_html_tag(const char *at)
{
	static const char *const tags[] = {"!DOCTYPE html", "html", "head", "body", "title", "meta",
		"link", "script", "style", "iframe", "frameset", "form", "table", "div", "span",
		"center", "font", "pre", "h1", "h2", "h3", "a", "b", "br", "p", "Error"};

	for (size_t i = 0; at[0] == '<' && i < ARRAY_COUNT(tags); i++) {
		size_t bytes = strlen(tags[i]);
		if (strncasecmp(at + 1, tags[i], bytes) == 0 &&
			strspn(at + 1 + bytes, BLANKS "/>") > 0)
			return true;
	}
	return false;
}

enum sniff sniff_head(const void *head, size_t bytes)
{
	char text[SNIFF_BYTES + 1];

	copy_head(head, bytes, text);
	if (bytes < SNIFF_BYTES && text[strspn(text, BLANKS)] == '\0')
		return SNIFF_EMPTY;
	return is_html_tag(skip_prologue(text)) ? SNIFF_WEB_PAGE : SNIFF_CONTENT;
}

bool sniff_head_is_text(const void *head, size_t bytes)
{
	const unsigned char *data = head;

	if (bytes >= 2 && (memcmp(data, "\xfe\xff", 2) == 0 || memcmp(data, "\xff\xfe", 2) == 0))
		return true;
	for (size_t i = 0; i < bytes; i++)
		if (data[i] == '\0' ||
			(data[i] < ' ' && strchr(BLANKS "\v\x1a\x1b", data[i]) == NULL))
			return false;
	return true;
}

static ssize_t read_head(const char *path, char ret_head[SNIFF_BYTES])
{
	int fd = hash_cache_open_source(path, O_NONBLOCK);
	ssize_t bytes = fd >= 0 ? read(fd, ret_head, SNIFF_BYTES) : -1;

	if (fd >= 0)
		close(fd);
	return bytes;
}

enum sniff sniff_path(const char *path)
{
	char head[SNIFF_BYTES];
	ssize_t bytes = read_head(path, head);

	return bytes >= 0 ? sniff_head(head, (size_t)bytes) : SNIFF_CONTENT;
}

bool sniff_path_is_text(const char *path)
{
	char head[SNIFF_BYTES];
	ssize_t bytes = read_head(path, head);

	return bytes >= 0 && sniff_head_is_text(head, (size_t)bytes);
}

bool sniff_path_is_ipxe_script(const char *path)
{
	char head[SNIFF_BYTES];

	return read_head(path, head) >= 6 &&
	       (memcmp(head, "#!ipxe", 6) == 0 || memcmp(head, "#!gpxe", 6) == 0);
}

const char *sniff_name(enum sniff sniff)
{
	return sniff == SNIFF_EMPTY ? "empty" : "a web page";
}

const char *sniff_refusal(const void *head, size_t bytes)
{
	switch (sniff_head(head, bytes)) {
	case SNIFF_EMPTY: return "is empty. Check where it came from, and download it again";
	case SNIFF_WEB_PAGE:
		return "is a web page. Use the URL of the file itself, and check whether the server "
		       "requires a login";
	case SNIFF_CONTENT: break;
	}
	for (size_t i = 0; i < ARRAY_COUNT(formats); i++)
		if (bytes >= formats[i].offset + formats[i].bytes &&
			memcmp((const char *)head + formats[i].offset, formats[i].magic,
				formats[i].bytes) == 0)
			return formats[i].text;
	return NULL;
}
