/* A profile's image: the version that a reference means, and its files as HTTP and TFTP find them. */
#include "node/boot/boot_choice.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/codec/file_choice.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/image.h"
#include "proto/msg/msg_image.h"

#include <stdio.h>
#include <string.h>

/* "NAME@DIGITS" -> NAME and DIGITS; false if it is not of that form. */
static bool split_reference(const char *text, struct boot_image *image, const char **ret_pin)
{
	const char *at = strchr(text, '@');
	size_t name_bytes = at != NULL ? (size_t)(at - text) : strlen(text);

	if (name_bytes == 0 || name_bytes > MODEL_NAME_MAX || memchr(text, '/', name_bytes) != NULL)
		return false;
	memcpy(image->name, text, name_bytes);
	image->name[name_bytes] = '\0';
	*ret_pin = at != NULL ? at + 1 : NULL;
	if (at != NULL && strncmp(at + 1, "sha256:", 7) == 0)
		*ret_pin = at + 8;
	if (*ret_pin != NULL && strcmp(*ret_pin, "prev") != 0) {
		size_t digits = strspn(*ret_pin, "0123456789abcdef");
		return digits >= 12 && digits <= 64 && (*ret_pin)[digits] == '\0';
	}
	return true;
}

/* The version that the reference means, unless it names one by digits. */
static const ProtobufCBinaryData *digest_of(const Pxe__Image *image, const char *pin)
{
	const ProtobufCBinaryData *digest =
		pin == NULL ? msg_image_served(image) : &image->previous_digest;

	return digest->len == 32 ? digest : NULL;
}

/* Images that pxectl makes of the boot programs of installed packages. */
static bool is_of_loaders(const char *image)
{
	static const char *const images[] = {"ipxe", "grub", "shim", "pxelinux", "memtest"};

	return ARRAY_HAS_TEXT(images, ARRAY_COUNT(images), image);
}

/* All but the version itself; *ret_digest is its digest, NULL if the text names it by digits. */
static bool refer_to_image(const struct boot_source *source, const char *text,
	struct boot_image *ret_image, const ProtobufCBinaryData **ret_digest,
	struct diag *ret_problem)
{
	const Pxe__Image *image;
	const ProtobufCBinaryData *digest = NULL;
	const char *pin;
	char digits[65];
	bool by_name;

	memset(ret_image, 0, sizeof *ret_image);
	if (!boot_is_set(text))
		return diag_fail(
			false, ret_problem, CODE(profile_no_image), "the profile has no image");
	if (!split_reference(text, ret_image, &pin))
		return diag_fail(false, ret_problem, CODE(image_reference_invalid),
			"'%.80s' is not a valid image reference: use NAME, NAME@prev or "
			"NAME@DIGEST (12 to 64 digits)",
			text);
	by_name = pin == NULL || strcmp(pin, "prev") == 0;
	image = source->image != NULL ? source->image(source->ctx, ret_image->name) : NULL;
	if (image != NULL && by_name)
		digest = digest_of(image, pin);
	if (image == NULL || (by_name && digest == NULL))
		return diag_fail(false, ret_problem,
			CODE(image_missing__push,
				is_of_loaders(ret_image->name) ? "add-loaders" : "push",
				ret_image->name,
				is_of_loaders(ret_image->name) ? "" : " DIRECTORY"),
			"image %s %s", ret_image->name,
			image == NULL ? "does not exist"
			: pin == NULL ? "has no published version yet"
				      : "has no previous version");
	ret_image->pinned = pin != NULL;
	if (by_name) {
		text_hex_format(digest->data, 32, digits, sizeof digits);
		digits[BOOT_PIN_DIGITS] = '\0';
		pin = digits;
	}
	snprintf(ret_image->reference, sizeof ret_image->reference, "%s@%s", ret_image->name, pin);
	*ret_digest = digest;
	return true;
}

bool boot_image_find(const struct boot_source *source, const char *text,
	struct boot_image *ret_image, struct diag *ret_problem)
{
	const ProtobufCBinaryData *digest;

	if (!refer_to_image(source, text, ret_image, &digest, ret_problem))
		return false;
	if (digest != NULL && source->version != NULL)
		ret_image->version =
			source->version(source->records_ctx, ret_image->name, digest->data);
	ret_image->lists = source->lists;
	return true;
}

void boot_image_refer(
	const struct boot_source *source, const char *text, char *ret_reference, size_t bytes)
{
	const ProtobufCBinaryData *digest;
	struct boot_image image;
	struct diag problem;

	snprintf(ret_reference, bytes, "%s",
		refer_to_image(source, text, &image, &digest, &problem) ? image.reference : "");
}

bool boot_image_open(const struct boot_source *source, const char *text,
	struct boot_image *ret_image, struct diag *ret_problem)
{
	if (!boot_image_find(source, text, ret_image, ret_problem))
		return false;
	if (ret_image->version == NULL && source->pinned != NULL) {
		ret_image->version = source->pinned(source->records_ctx, ret_image->name,
			strchr(ret_image->reference, '@') + 1);
	}
	return true;
}

int boot_image_file(const struct boot_image *image, const char *path, uint64_t *ret_bytes)
{
	const Pxe__ImageVersion *version = image->version;
	const struct boot_lists *lists = &image->lists;

	if (version == NULL)
		return -1;
	if (version->list_files != 0)
		return lists->has != NULL ? lists->has(lists->ctx, version, path, ret_bytes) : -1;
	const Pxe__ImageFile *file = file_choice_find(version, path);

	if (file != NULL)
		*ret_bytes = file->bytes;
	return file != NULL;
}

int boot_image_look(const struct boot_image *image, const char *path)
{
	uint64_t bytes;

	return boot_image_file(image, path, &bytes);
}

bool boot_image_has(const struct boot_image *image, const char *path)
{
	return boot_image_look(image, path) != 0;
}
