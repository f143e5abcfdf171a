#include "node/boot/installed/vendor_data.h"

#include "node/boot/installed/move_seed_bytes.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define BOUNDARY          "pxecluster-vendor-data"
#define NEXT_PART         "\n--" BOUNDARY "\n"
#define MIME_SEARCH_BYTES 4096 /* as in cloud-init */
/* For this type, cloud-init reads the real one from the first line. */
#define ANY_TEXT "Content-Type: text/plain; charset=utf-8\n"

static char *message_with(const char *header, const char *body)
{
	return mem_printf("MIME-Version: 1.0\n"
			  "Content-Type: multipart/mixed; boundary=" BOUNDARY "\n" NEXT_PART
			  "Content-Type: text/cloud-boothook\n\n%s%s%s\n--" BOUNDARY "--\n",
		(const char *)move_seed_bytes, header, body);
}

static bool is_mime(const char *text)
{
	const char *version = strcasestr(text, "mime-version:");

	return version != NULL && version - text < MIME_SEARCH_BYTES;
}

/* Python's parser would damage other characters than ASCII. */
static bool needs_encoding(const char *text)
{
	for (const char *at = text; *at != '\0'; at++)
		if ((unsigned char)*at > '~')
			return true;
	return strstr(text, BOUNDARY) != NULL;
}

char *vendor_data_wrap(const char *text)
{
	if (text[0] == '\0')
		return message_with("", "");
	if (is_mime(text))
		return message_with(NEXT_PART, text);
	if (!needs_encoding(text))
		return message_with(NEXT_PART ANY_TEXT "\n", text);

	const size_t bytes =
		sodium_base64_encoded_len(strlen(text), sodium_base64_VARIANT_ORIGINAL);
	char *encoded = sodium_bin2base64(mem_alloc(bytes), bytes, (const unsigned char *)text,
		strlen(text), sodium_base64_VARIANT_ORIGINAL);
	char *message =
		message_with(NEXT_PART ANY_TEXT "Content-Transfer-Encoding: base64\n\n", encoded);

	explicit_bzero(encoded, bytes); /* it may have secrets */
	free(encoded);
	return message;
}

bool vendor_data_is_bypassed(const char *user_data)
{
	static const char *const signs[] = {"cloud-boothook", "part-handler", "vendor_data"};
	const char *start = user_data + strspn(user_data, " \t\r\n");

	for (size_t i = 0; i < ARRAY_COUNT(signs); i++)
		if (strcasestr(user_data, signs[i]) != NULL)
			return true;
	/* What these forms contain may be encoded, or on another server. */
	return is_mime(user_data) || strncasecmp(start, "#include", strlen("#include")) == 0;
}
