#include "ctl/object/image_ref.h"

#include "ctl/client/client.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/field/field.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>
#include <strings.h>

#define READ_STAYS_MS (UINT64_C(7) * 24 * 3600 * 1000) /* replaced ones stay as long */

int image_ref_parse(
	const char *text, struct image_ref *ret_ref, char *ret_error, size_t error_bytes)
{
	const char *at = strchr(text, '@'), *digits;
	size_t name_bytes = at == NULL ? strlen(text) : (size_t)(at - text), count;
	struct image_ref ref = {.previous = false};

	if (name_bytes == 0 || name_bytes >= sizeof ref.name)
		return error_set(-EINVAL, ret_error, error_bytes,
			"'%.80s' is not an image reference: write NAME, NAME@prev or NAME@DIGEST",
			text);
	memcpy(ref.name, text, name_bytes);
	if (at != NULL && strcasecmp(at + 1, "prev") == 0) {
		ref.previous = true;
	} else if (at != NULL) {
		digits = strncmp(at + 1, "sha256:", 7) == 0 ? at + 8 : at + 1;
		count = strlen(digits);
		if (strspn(digits, "0123456789abcdefABCDEF") != count ||
			count < IMAGE_REF_DIGITS_MIN || count > 64)
			return error_set(-EINVAL, ret_error, error_bytes,
				"'%.80s': after '@', write prev or %d to 64 hexadecimal digits of "
				"a version, as image show prints them",
				text, IMAGE_REF_DIGITS_MIN);
		for (size_t i = 0; i < count; i++)
			ref.digits[i] = (char)tolower((unsigned char)digits[i]);
	}
	*ret_ref = ref;
	return 0;
}

int image_lists_load(struct ctl *ctl, struct image_lists *ret_lists)
{
	int result;

	memset(ret_lists, 0, sizeof *ret_lists);
	result = client_objects(ctl, KIND(IMAGE), "", &ret_lists->images);
	if (result == CTL_OK)
		result = client_objects(ctl, KIND(IMAGE_VERSION), "", &ret_lists->versions);
	if (result == CTL_OK)
		result = client_objects(ctl, KIND(MEMBER), "", &ret_lists->members);
	return result;
}

int image_lists_load_one(struct ctl *ctl, const char *name, struct image_lists *ret_lists)
{
	char pattern[sizeof((struct image_ref *)NULL)->name + 1];
	int result;

	memset(ret_lists, 0, sizeof *ret_lists);
	snprintf(pattern, sizeof pattern, "%s*", name);
	result = client_objects(ctl, KIND(IMAGE), pattern, &ret_lists->images);
	if (result == CTL_OK)
		result = client_objects(ctl, KIND(IMAGE_VERSION), pattern, &ret_lists->versions);
	return result;
}

const Pxe__Image *image_lists_image(const struct image_lists *lists, const char *name)
{
	return ARRAY_FIND_POINTER(lists->images->images, lists->images->n_images, name, name);
}

const char *image_lists_role(const struct image_lists *lists, const Pxe__ImageVersion *version)
{
	const Pxe__Image *image = image_lists_image(lists, version->image);

	return image == NULL                                               ? ""
	       : msg_data_is_same(version->digest, image->current_digest)  ? "current"
	       : msg_data_is_same(version->digest, image->previous_digest) ? "previous"
	       : msg_data_is_same(version->digest, image->staged_digest)   ? "staged"
	       : msg_data_is_same(version->digest, image->fallback_digest) ? "fallback"
	       : version->until_ms != 0                                    ? "replaced"
									   : "";
}

uint64_t image_lists_until_ms(const struct image_lists *lists, const Pxe__ImageVersion *version)
{
	const char *role = image_lists_role(lists, version);
	uint64_t read_until_ms = version->read_ms != 0 ? version->read_ms + READ_STAYS_MS : 0;

	if (strcmp(role, "replaced") == 0)
		return version->until_ms;
	return role[0] == '\0' && read_until_ms > client_list_now_ms(lists->members) ? read_until_ms
										     : 0;
}

static bool matches(
	const Pxe__Image *image, const Pxe__ImageVersion *version, const struct image_ref *ref)
{
	char digits[65];

	if (strcmp(version->image, ref->name) != 0 || version->digest.len != 32)
		return false;
	if (ref->previous)
		return msg_data_is_same(version->digest, image->previous_digest);
	if (ref->digits[0] == '\0')
		return msg_data_is_same(version->digest, image->current_digest);
	text_hex_format(version->digest.data, 32, digits, sizeof digits);
	return strncmp(digits, ref->digits, strlen(ref->digits)) == 0;
}

const Pxe__ImageVersion *image_lists_find(const struct image_lists *lists,
	const struct image_ref *ref, char *ret_error, size_t error_bytes)
{
	const Pxe__Image *image = image_lists_image(lists, ref->name);
	const Pxe__ImageVersion *found = NULL;
	size_t count = 0;

	if (image == NULL) {
		snprintf(ret_error, error_bytes, "there is no image '%s'; see: pxectl image list",
			ref->name);
		return NULL;
	}
	for (size_t i = 0; i < lists->versions->n_image_versions; i++) {
		if (matches(image, lists->versions->image_versions[i], ref)) {
			found = lists->versions->image_versions[i];
			count++;
		}
	}
	if (count == 1)
		return found;
	if (count > 1) {
		snprintf(ret_error, error_bytes,
			"several versions of image %s begin with %s: give more digits", ref->name,
			ref->digits);
	} else if (ref->previous) {
		snprintf(ret_error, error_bytes, "image %s has no previous version", ref->name);
	} else if (ref->digits[0] == '\0') {
		snprintf(ret_error, error_bytes, "no version of image %s is published yet",
			ref->name);
	} else {
		snprintf(ret_error, error_bytes,
			"image %s has no version %s; see: pxectl image show %s", ref->name,
			ref->digits, ref->name);
	}
	return NULL;
}

const Pxe__ImageVersion *image_lists_version(const struct image_lists *lists, const char *reference)
{
	struct image_ref ref;
	char error[400];

	return image_ref_parse(reference, &ref, error, sizeof error) == 0
		       ? image_lists_find(lists, &ref, error, sizeof error)
		       : NULL;
}
