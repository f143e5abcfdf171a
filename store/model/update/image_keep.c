/* store/model/update/image_keep.c: which versions of an image stay. Pure.
 *
 * Named are those that the image points to (current, previous, staged, fallback), those that a
 * profile names by their digits, and those of a one-shot boot that is armed or under way. When the image changes,
 * not before, so that who changes a profile by mistake can change it back, the others are replaced.
 * If machines could get such a version, it stays for MODEL_REPLACED_MS more: those that began to
 * boot it have its digits in their URLs, and go on with it. Of one image at most MODEL_REPLACED_MAX
 * stay so, the newest. One that machines read from by NFS stays for MODEL_READ_MS since they last
 * did, and while such a machine still has its lease: it may be their root. There are at
 * most MODEL_READ_MAX of those.
 */
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/state_level.h"
#include "store/model/update/mutate.h"
#include <string.h>

#define KEEP_PREVIOUS      "prev"
#define KEEP_READ_AGAIN_MS 1800000 /* nodes tell it every hour, each for itself */
#define KEEP_READ_LAG_MS                                                                           \
	7200000 /* ImageVersion.read_ms may be this much older than the last read */
#define KEEP_MOUNTED_MS 86400000 /* after which a mounted version is checked again */

/* What follows "NAME@"; NULL: the reference is to another image, or to whatever is current. */
static const char *keep_version_of(const char *ref, const char *image)
{
	size_t bytes = strlen(image);
	return strncmp(ref, image, bytes) == 0 && ref[bytes] == '@' ? ref + bytes + 1 : NULL;
}

static bool keep_names(const char *ref, const Pxe__Image *image, ProtobufCBinaryData digest)
{
	char hex[65];
	const char *version = keep_version_of(ref, image->name);
	if (version == NULL || digest.len != 32)
		return false;
	if (strcmp(version, KEEP_PREVIOUS) == 0)
		return internal_same_bytes(image->previous_digest, digest);
	version += strncmp(version, "sha256:", 7) == 0 ? 7 : 0;
	text_hex_format(digest.data, digest.len, hex, sizeof(hex));
	return version[0] != '\0' && strncmp(hex, version, strlen(version)) == 0;
}

/* A paused rollout keeps its versions, but does not prevent an operator from removing them. */
static const Pxe__Rollout *keep_rollout_of(const struct model *model, const Pxe__Image *image,
	ProtobufCBinaryData digest, bool with_paused)
{
	const Pxe__Rollout *rollout;
	for (size_t i = 0; (rollout = model_rollout_at(model, i)) != NULL; i++) {
		bool is_in_use = rollout->state == ROLLOUT_STATE(RUNNING) ||
				 rollout->state == ROLLOUT_STATE(DRAFT) || rollout->active > 0 ||
				 (with_paused && rollout_is_open(rollout));
		if (is_in_use && (keep_names(rollout->image, image, digest) ||
					 keep_names(rollout->disk_image, image, digest)))
			return rollout;
	}
	return NULL;
}

static bool keep_has_open_boot(
	const struct model *model, const Pxe__Image *image, ProtobufCBinaryData digest)
{
	const struct tally_entry *entry;
	for (size_t cursor = 0; (entry = tally_next(&model->census.open_images, &cursor)) != NULL;)
		if (keep_names(entry->key, image, digest))
			return true;
	return false;
}

const char *internal_image_user(const struct model *model, const Pxe__Image *image,
	ProtobufCBinaryData digest, const char **ret_name)
{
	const Pxe__Profile *profile;
	for (size_t i = 0; (profile = internal_at(model, RECORD_PROFILE, i)) != NULL; i++) {
		*ret_name = profile->name;
		if (keep_names(profile->image, image, digest) ||
			keep_names(profile->disk_image, image, digest))
			return "profile";
	}
	const bool has_boot = keep_has_open_boot(model, image, digest);
	const Pxe__Once *once;
	for (size_t i = 0; has_boot && (once = internal_at(model, RECORD_ONCE, i)) != NULL; i++) {
		*ret_name = once->host;
		if (once_is_open(once) && keep_names(once->image, image, digest))
			return "the boot of host";
	}
	const Pxe__Rollout *rollout = keep_rollout_of(model, image, digest, false);
	if (rollout == NULL)
		return NULL;
	*ret_name = rollout->options->profile;
	return "a rollout of profile";
}

static bool keep_is_named(
	const struct model *model, const Pxe__Image *image, ProtobufCBinaryData digest)
{
	const char *name;
	return internal_same_bytes(image->current_digest, digest) ||
	       internal_same_bytes(image->previous_digest, digest) ||
	       internal_same_bytes(image->staged_digest, digest) ||
	       internal_same_bytes(image->fallback_digest, digest) ||
	       internal_image_user(model, image, digest, &name) != NULL ||
	       keep_rollout_of(model, image, digest, true) != NULL;
}

/* Where the versions of the image begin. */
static size_t keep_first_version(const struct model *model, const char *image)
{
	uint8_t key[RECORD_KEY_MAX], first[32] = {0};
	size_t key_bytes = record_key_version(image, first, key);
	return shelf_lower_bound(&model->shelf[RECORD_IMAGE_VERSION], key, key_bytes);
}

/* The version at this place, if it is one of the image; NULL: the image has no more. */
static const Pxe__ImageVersion *keep_version_at(
	const struct model *model, const char *image, size_t at)
{
	const struct shelf *versions = &model->shelf[RECORD_IMAGE_VERSION];
	if (at >= versions->count)
		return NULL;
	const Pxe__ImageVersion *version =
		(const Pxe__ImageVersion *)versions->records[at]->message;
	return strcmp(version->image, image) == 0 ? version : NULL;
}

const Pxe__ImageVersion *internal_image_version_of(const struct model *model, const char *reference)
{
	char name[MODEL_NAME_MAX + 1] = "";
	const size_t bytes = strcspn(reference, "@");
	if (bytes == 0 || bytes > MODEL_NAME_MAX)
		return NULL;
	memcpy(name, reference, bytes);
	const Pxe__Image *image = model_image(model, name);
	const Pxe__ImageVersion *version;
	for (size_t i = keep_first_version(model, name);
		image != NULL && (version = keep_version_at(model, name, i)) != NULL; i++)
		if (version->published &&
			(reference[bytes] == '\0' ? internal_same_bytes(
							    image->current_digest, version->digest)
						  : keep_names(reference, image, version->digest)))
			return version;
	return NULL;
}

static void keep_set_until(struct apply *a, const Pxe__ImageVersion *version, uint64_t until_ms)
{
	if (version->until_ms == until_ms)
		return;
	Pxe__ImageVersion *copy = msg_copy(&version->base);
	copy->until_ms = until_ms;
	mutate_put(a, RECORD_IMAGE_VERSION, &copy->base);
}

static bool keep_is_over(const Pxe__ImageVersion *version, uint64_t now_ms)
{
	return version->until_ms != 0 && version->until_ms <= now_ms;
}

static bool keep_has_lease(
	const struct model *model, const Pxe__Machine *machine, ProtobufCBinaryData ip)
{
	struct lease lease;

	return model_lease_of_ip(model, msg_ip_get(ip), &lease) &&
	       lease_state_at(&lease, model->stamp_ms) == PXE__LEASE_STATE__LEASE_BOUND &&
	       internal_same_bytes((ProtobufCBinaryData){lease.mac_len, lease.mac}, machine->mac);
}

/* An idle machine may read nothing for weeks. The state does not say which version it has mounted, but
 * it cannot be one that was pushed after the machine booted, or last read before that. */
bool model_version_is_mounted(const struct model *model, const Pxe__ImageVersion *version)
{
	const Pxe__Machine *machine;

	if (version->read_ms == 0 || !state_level_is(model, STATE_LEVEL_MOUNTED_VERSIONS))
		return false;
	for (size_t i = 0; (machine = internal_at(model, RECORD_MACHINE, i)) != NULL; i++) {
		const Pxe__Profile *profile =
			machine->boot_ms >= version->created_ms &&
					machine->boot_ms <= version->read_ms + KEEP_READ_LAG_MS
				? model_profile(model, machine->profile)
				: NULL;

		if (profile != NULL &&
			(strcmp(profile->image, version->image) == 0 ||
				keep_version_of(profile->image, version->image) != NULL) &&
			(keep_has_lease(model, machine, machine->ip) ||
				keep_has_lease(model, machine, machine->ip6)))
			return true;
	}
	return false;
}

/* Returns 0 if no machine uses the version. */
static uint64_t keep_used_until(const struct model *model, const Pxe__ImageVersion *version)
{
	const uint64_t until_ms = internal_after(version->read_ms, MODEL_READ_MS);

	if (version->read_ms != 0 && model->stamp_ms < until_ms)
		return until_ms;
	return model_version_is_mounted(model, version)
		       ? internal_after(model->stamp_ms, KEEP_MOUNTED_MS)
		       : 0;
}

/* How long one that nothing names any more stays. */
static uint64_t keep_until(const struct apply *a, const Pxe__ImageVersion *version)
{
	return internal_max(keep_used_until(a->model, version),
		version->until_ms != 0 ? version->until_ms
				       : internal_after(a->now_ms, MODEL_REPLACED_MS));
}

void internal_image_was_read(struct apply *a, ProtobufCBinaryData digest)
{
	const Pxe__ImageVersion *version;
	for (size_t i = 0; (version = internal_at(a->model, RECORD_IMAGE_VERSION, i)) != NULL;
		i++) {
		if (!version->published || !internal_same_bytes(version->digest, digest) ||
			(version->read_ms != 0 &&
				a->now_ms < version->read_ms + KEEP_READ_AGAIN_MS))
			continue;
		Pxe__ImageVersion *copy = msg_copy(&version->base);
		copy->read_ms = a->now_ms;
		if (copy->until_ms != 0)
			copy->until_ms = keep_until(a, copy);
		mutate_put(a, RECORD_IMAGE_VERSION, &copy->base);
	}
}

/* The one that goes first, if too many were replaced that machines read from, or that none does;
 * NULL: there are not. */
static const Pxe__ImageVersion *keep_surplus(
	const struct model *model, const char *image, bool are_read)
{
	const Pxe__ImageVersion *version, *oldest = NULL;
	size_t count = 0, most = are_read ? MODEL_READ_MAX : MODEL_REPLACED_MAX;
	for (size_t i = keep_first_version(model, image);
		(version = keep_version_at(model, image, i)) != NULL; i++) {
		if (version->until_ms == 0 || (keep_used_until(model, version) != 0) != are_read)
			continue;
		count++;
		if (oldest == NULL || version->until_ms < oldest->until_ms)
			oldest = version;
	}
	return count > most ? oldest : NULL;
}

void internal_image_tidy(struct apply *a, const Pxe__Image *image)
{
	const Pxe__ImageVersion *version;
	size_t at = keep_first_version(a->model, image->name);
	while ((version = keep_version_at(a->model, image->name, at)) != NULL) {
		bool is_named = keep_is_named(a->model, image, version->digest);
		if (!is_named && (!version->published ||
					 (keep_is_over(version, a->now_ms) &&
						 !model_version_is_mounted(a->model, version)))) {
			mutate_remove_same(a, RECORD_IMAGE_VERSION, &version->base);
			continue;
		}
		keep_set_until(a, version, is_named ? 0 : keep_until(a, version));
		at++;
	}
	while ((version = keep_surplus(a->model, image->name, false)) != NULL ||
		(version = keep_surplus(a->model, image->name, true)) != NULL)
		mutate_remove_same(a, RECORD_IMAGE_VERSION, &version->base);
}

static const Pxe__ImageVersion *keep_over(const struct model *model, uint64_t now_ms)
{
	const Pxe__ImageVersion *version;
	for (size_t i = 0; (version = internal_at(model, RECORD_IMAGE_VERSION, i)) != NULL; i++)
		if (keep_is_over(version, now_ms))
			return version;
	return NULL;
}

bool apply_image_sweep_due(const struct model *model, uint64_t now_ms)
{
	return keep_over(model, now_ms) != NULL;
}

uint32_t apply_image_sweep(struct apply *a, uint32_t max)
{
	const Pxe__ImageVersion *version;
	uint32_t count = 0;
	while (count < max && (version = keep_over(a->model, a->now_ms)) != NULL) {
		const Pxe__Image *image = model_image(a->model, version->image);
		/* A profile may have come to name it. */
		if (image != NULL && keep_is_named(a->model, image, version->digest))
			keep_set_until(a, version, 0);
		else if (model_version_is_mounted(a->model, version))
			keep_set_until(a, version, internal_after(a->now_ms, KEEP_MOUNTED_MS));
		else
			mutate_remove_same(a, RECORD_IMAGE_VERSION, &version->base);
		count++;
	}
	return count;
}
