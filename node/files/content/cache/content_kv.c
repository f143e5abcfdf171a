#include "node/files/content/cache/content_kv.h"

#include "node/link/observed/observed.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/base/text_copy.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_image.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_secret.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

int content_kv_init(struct content_kv *state, struct kv *kv, struct content_config *config,
	struct content_records *records)
{
	assert(state != NULL && kv != NULL && config != NULL);
	*state = (struct content_kv){.kv = kv, .config = config, .records = records};
	const int err = content_config_acquire(config, &state->snapshot);

	if (err == 0)
		state->model = content_snapshot_model(state->snapshot);
	return err;
}

void content_kv_fini(struct content_kv *state)
{
	while (state->held_count > 0)
		content_record_release(state->held[--state->held_count]);
	free(state->held);
	content_config_release(state->config, state->snapshot);
}

/* `record` may be NULL. */
static const ProtobufCMessage *hold_record(struct content_kv *state, struct content_record *record)
{
	if (record == NULL)
		return NULL;
	ARRAY_PUSH(state->held, state->held_count, record);
	return content_record_message(record);
}

static const ProtobufCMessage *get_key(struct content_kv *state,
	const ProtobufCMessageDescriptor *type, const uint8_t *key, size_t key_bytes)
{
	return hold_record(state, content_records_get(state->records, type, key, key_bytes));
}

static const ProtobufCMessage *get(struct content_kv *state, const ProtobufCMessageDescriptor *type,
	enum record_kind kind, const void *name, size_t name_bytes)
{
	uint8_t key[RECORD_KEY_MAX];

	if (name_bytes == 0 || name_bytes > MODEL_NAME_MAX)
		return NULL;
	return get_key(state, type, key, record_key(kind, name, name_bytes, key));
}

const Pxe__ImageVersion *content_kv_version(
	struct content_kv *state, const char *image, const uint8_t digest[32])
{
	uint8_t key[RECORD_KEY_MAX];

	if (strlen(image) > MODEL_NAME_MAX)
		return NULL;
	return (const Pxe__ImageVersion *)get_key(state, &pxe__image_version__descriptor, key,
		record_key_version(image, digest, key));
}

const Pxe__Machine *content_kv_machine(
	struct content_kv *state, const uint8_t *mac, size_t mac_bytes)
{
	return (const Pxe__Machine *)get(
		state, &pxe__machine__descriptor, RECORD_MACHINE, mac, mac_bytes);
}

const Pxe__Machine *content_kv_identify(
	struct content_kv *state, const Pxe__Machine *stored, Pxe__Identify *sent)
{
	struct binding_draft draft;

	if (sent == NULL)
		return stored;
	model_binding_draft(state->model, stored, sent, &draft);
	ProtobufCMessage *copy = draft.is_changed ? msg_copy(&draft.machine.base) : NULL;

	pxe__identify__free_unpacked(sent, NULL);
	if (copy == NULL)
		return stored;
	return (const Pxe__Machine *)hold_record(state, content_record_new(copy));
}

const Pxe__Secret *content_kv_var_secret(
	struct content_kv *state, const char *name, const char *host)
{
	const char *const owners[] = {host, ""};
	const ProtobufCMessage *secret = NULL;
	char full[MODEL_VAR_SECRET_BYTES];
	uint8_t key[RECORD_KEY_MAX];

	for (size_t i = 0; secret == NULL && i < ARRAY_COUNT(owners); i++) {
		model_var_secret_name(name, owners[i], full);
		secret = get_key(state, &pxe__secret__descriptor, key,
			record_key(RECORD_SECRET, full, strlen(full), key));
	}
	return (const Pxe__Secret *)secret;
}

const Pxe__Lease *content_kv_lease(struct content_kv *state, ipaddr ip)
{
	uint8_t bytes[IP_BYTES_MAX];
	const Pxe__Lease *lease = (const Pxe__Lease *)get(
		state, &pxe__lease__descriptor, RECORD_LEASE, bytes, ip_write(ip, bytes));

	return lease != NULL && lease->state != PXE__LEASE_STATE__LEASE_FREE ? lease : NULL;
}

size_t content_kv_mac_of_ip(struct content_kv *state, ipaddr ip, uint8_t ret_mac[16])
{
	const Pxe__Lease *lease;
	const Pxe__Host *host;
	const ProtobufCBinaryData *mac = NULL;

	if (ip == 0)
		return 0;
	/* The lease knows which of a host's ports it is. */
	lease = content_kv_lease(state, ip);
	if (lease != NULL && (lease->state == PXE__LEASE_STATE__LEASE_BOUND ||
				     lease->state == PXE__LEASE_STATE__LEASE_OFFERED)) {
		mac = &lease->mac;
	} else {
		host = model_host_of_ip(state->model, ip);
		mac = host != NULL && host->n_mac > 0 ? &host->mac[0] : NULL;
	}
	if (mac == NULL && observed_mac_in_ip(ip, ret_mac) &&
		(model_host_of_mac(state->model, ret_mac, 6) != NULL ||
			content_kv_machine(state, ret_mac, 6) != NULL))
		return 6;
	if (mac == NULL || mac->len == 0 || mac->len > 16)
		return 0;
	memcpy(ret_mac, mac->data, mac->len);
	return mac->len;
}

/* Finds the published versions whose digests begin with some digits. */
struct version_search {
	struct content_kv *state;
	const char *digits;
	const Pxe__ImageVersion *first;
	unsigned matches;
};

static bool digest_begins(const uint8_t digest[32], const char *digits)
{
	char text[65];

	return strncmp(text_hex_format(digest, 32, text, sizeof text), digits, strlen(digits)) == 0;
}

static bool visit_version(void *ctx, const uint8_t *key, size_t key_bytes)
{
	struct version_search *search = ctx;

	if (key_bytes < 32 || !digest_begins(key + key_bytes - 32, search->digits))
		return true;
	const Pxe__ImageVersion *version = (const Pxe__ImageVersion *)get_key(
		search->state, &pxe__image_version__descriptor, key, key_bytes);

	if (version != NULL && version->published && version->digest.len == 32 &&
		search->matches++ == 0)
		search->first = version;
	return true;
}

const Pxe__ImageVersion *content_kv_version_of_digest(
	struct content_kv *state, const uint8_t *digest, size_t digest_bytes)
{
	const uint8_t kind = RECORD_IMAGE_VERSION;
	char digits[65];
	struct version_search search = {.state = state,
		.digits = text_hex_format(digest, digest_bytes, digits, sizeof digits)};

	kv_state_each_key(state->kv, &kind, 1, visit_version, &search);
	return search.first;
}

/* The only published version of the image whose digest begins with the pin, or NULL. */
static const Pxe__ImageVersion *find_pinned_version(
	struct content_kv *state, const char *image, const char *pin)
{
	struct version_search search = {.state = state, .digits = pin};
	uint8_t prefix[RECORD_KEY_MAX], start[4];
	size_t bytes = record_key(RECORD_IMAGE_VERSION, image, strlen(image) + 1, prefix), more;
	char digits[2 * sizeof start + 1];

	/* The first digits lead past the image's other versions. */
	text_copy(digits, sizeof digits, pin);
	if (text_hex_parse(digits, start, sizeof start, &more) == 0) {
		memcpy(prefix + bytes, start, more);
		bytes += more;
	}
	kv_state_each_key(state->kv, prefix, bytes, visit_version, &search);
	return search.matches == 1 ? search.first : NULL;
}

int content_kv_digest(
	struct content_kv *state, const char *name, const char *pin, uint8_t ret_digest[32])
{
	const Pxe__Image *image;

	image = model_image(state->model, name);
	if (image == NULL)
		return -ENOENT;
	const ProtobufCBinaryData *served = msg_image_served(image);
	if (pin[0] == '\0' && served->len != 32)
		return -ENOENT;
	/* The current version needs no search, also when the pin has all its digits. */
	if (pin[0] == '\0' ||
		(strlen(pin) == 64 && served->len == 32 && digest_begins(served->data, pin))) {
		memcpy(ret_digest, served->data, 32);
		return 0;
	}
	const Pxe__ImageVersion *version = find_pinned_version(state, name, pin);

	if (version == NULL)
		return -ENOENT;
	memcpy(ret_digest, version->digest.data, 32);
	return 0;
}

/* ---- boot_source */

static const Pxe__ImageVersion *source_pinned(void *state, const char *image, const char *digits)
{
	uint8_t digest[32];

	return content_kv_digest(state, image, digits, digest) == 0
		       ? content_kv_version(state, image, digest)
		       : NULL;
}

static const Pxe__ImageVersion *source_version(
	void *ctx, const char *image, const uint8_t digest[32])
{
	return content_kv_version(ctx, image, digest);
}

/* As it is now: who holds an address changes without the configuration. */
static const Pxe__Place *source_place(void *ctx, const uint8_t *ip, size_t ip_bytes)
{
	return (const Pxe__Place *)get(ctx, &pxe__place__descriptor, RECORD_PLACE, ip, ip_bytes);
}

/* A request chooses its profile several times. If it saw an arming only after it had decided against a
 * claim, the machine would get an installer that uses no try [P10]. */
static const Pxe__Once *source_once(void *ctx, const char *host)
{
	struct content_kv *state = ctx;

	if (strcmp(host, state->once_host) != 0) {
		text_copy(state->once_host, sizeof state->once_host, host);
		state->once = (const Pxe__Once *)get(
			state, &pxe__once__descriptor, RECORD_ONCE, host, strlen(host));
	}
	return state->once;
}

static const Pxe__RolloutProfile *source_rollout_profile(void *ctx, uint64_t number)
{
	uint8_t key[RECORD_KEY_MAX];

	return (const Pxe__RolloutProfile *)get_key(ctx, &pxe__rollout_profile__descriptor, key,
		record_key_u64(RECORD_ROLLOUT_PROFILE, number, key));
}

void content_kv_boot_source(struct content_kv *state, uint64_t self, struct boot_source *ret_source)
{
	boot_source_of_model(state->model, ret_source);
	ret_source->records_ctx = state;
	ret_source->version = source_version;
	ret_source->pinned = source_pinned;
	ret_source->once = source_once;
	ret_source->rollout_profile = source_rollout_profile;
	ret_source->place = source_place;
	ret_source->self = self;
}
