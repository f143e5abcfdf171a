#include "store/model/state/record.h"

#include "proto/msg/msg_ip.h"
#include "proto/rule/kind.h"
#include "store/model/model.h"
#include <assert.h>
#include <string.h>

#define OBJECT(kind)           .object = PXE__OBJECT_KIND__OBJECT_##kind
#define NAME(type, field, max) RECORD_KEY_NAME, offsetof(type, field), .max_bytes = (max)
#define BYTES(type, field, min, max)                                                               \
	RECORD_KEY_BYTES, offsetof(type, field), (min), .max_bytes = (max)
#define NUMBER(type, field) RECORD_KEY_NUMBER, .offset = offsetof(type, field)

/* The records that the table of object kinds does not describe. */
static const struct record_type record_types[RECORD_KINDS] = {
	[RECORD_CLOCK] = {&pxe__clock__descriptor, .form = RECORD_KEY_EMPTY},
	[RECORD_SETTINGS] = {&pxe__settings__descriptor, RECORD_KEY_EMPTY, OBJECT(SETTINGS)},
	[RECORD_MEMBER] = {&pxe__member__descriptor, NUMBER(Pxe__Member, id), OBJECT(MEMBER)},
	[RECORD_HOST_MAC] = {.form = RECORD_KEY_INDEX},
	[RECORD_HOST_UUID] = {.form = RECORD_KEY_INDEX},
	[RECORD_HOST_IP] = {.form = RECORD_KEY_INDEX},
	[RECORD_HOST_CLIENT_ID] = {.form = RECORD_KEY_INDEX},
	[RECORD_HOST_CIRCUIT] = {.form = RECORD_KEY_INDEX},
	[RECORD_IMAGE_VERSION] = {&pxe__image_version__descriptor, RECORD_KEY_VERSION,
		OBJECT(IMAGE_VERSION)},
	[RECORD_LEASE] = {&pxe__lease__descriptor, RECORD_KEY_IP, offsetof(Pxe__Lease, ip),
		OBJECT(LEASE)},
	[RECORD_TOKEN] = {&pxe__token__descriptor, BYTES(Pxe__Token, id, 8, 8), OBJECT(TOKEN)},
	[RECORD_WINDOW] = {&pxe__proposer_window__descriptor, NUMBER(Pxe__ProposerWindow, origin)},
	[RECORD_REQUEST] = {&pxe__request_outcome__descriptor,
		BYTES(Pxe__RequestOutcome, request_id, 16, 16)},
	[RECORD_TASK] = {&pxe__task_record__descriptor, BYTES(Pxe__TaskRecord, id, 16, 16)},
	[RECORD_BLOCK] = {&pxe__block__descriptor, NUMBER(Pxe__Block, serial)},
	[RECORD_HOLD] = {&pxe__hold__descriptor, .form = RECORD_KEY_HOLD},
	[RECORD_ONCE] = {&pxe__once__descriptor, NAME(Pxe__Once, host, MODEL_NAME_MAX),
		OBJECT(ONCE)},
	[RECORD_DETACHED_ONCE] = {&pxe__detached_once__descriptor,
		BYTES(Pxe__DetachedOnce, id, 1, RECORD_KEY_MAX - 1)},
	[RECORD_KNOWN_HOST] = {&pxe__known_host__descriptor,
		NAME(Pxe__KnownHost, host, MODEL_NAME_MAX)},
	[RECORD_ROLLOUT] = {&pxe__rollout__descriptor, NUMBER(Pxe__Rollout, number)},
	[RECORD_ROLLOUT_PROFILE] = {&pxe__rollout_profile__descriptor,
		NUMBER(Pxe__RolloutProfile, number)},
	[RECORD_ROLLOUT_HOST] = {&pxe__rollout_host__descriptor, .form = RECORD_KEY_ROLLOUT_HOST},
	[RECORD_MACHINE] = {&pxe__machine__descriptor, BYTES(Pxe__Machine, mac, 1, 16),
		OBJECT(MACHINE)},
	[RECORD_PLACE] = {&pxe__place__descriptor, RECORD_KEY_IP,
		.offset = offsetof(Pxe__Place, ip)},
	[RECORD_VAULT] = {&pxe__vault__descriptor, .form = RECORD_KEY_EMPTY},
	[RECORD_SECRET] = {&pxe__secret__descriptor,
		NAME(Pxe__Secret, name, MODEL_SECRET_NAME_MAX)},
	[RECORD_API_KEYS] = {&pxe__api_keys__descriptor, .form = RECORD_KEY_EMPTY},
};

struct record_type record_type_of(enum record_kind kind)
{
	if (kind == 0 || record_types[kind].form != RECORD_KEY_UNKNOWN)
		return record_types[kind];
	for (const struct kind *named = kind_next(NULL); named != NULL; named = kind_next(named))
		if ((enum record_kind)named->record == kind)
			return (struct record_type){named->type, RECORD_KEY_NAME,
				named->name_offset, .max_bytes = MODEL_NAME_MAX,
				.object = named->id};
	return record_types[kind];
}

enum record_kind record_kind_of_object(Pxe__ObjectKind object)
{
	const struct kind *named = kind_of(object);

	if (named != NULL && named->record != 0)
		return (enum record_kind)named->record;
	for (unsigned kind = 0; kind < RECORD_KINDS; kind++)
		if (record_types[kind].object == object)
			return (enum record_kind)kind;
	return 0;
}

enum record_kind record_kind_of_message(const ProtobufCMessage *message)
{
	const struct kind *named = kind_of_type(message->descriptor);

	if (named != NULL && named->record != 0)
		return (enum record_kind)named->record;
	for (unsigned kind = 0; kind < RECORD_KINDS; kind++)
		if (record_types[kind].descriptor == message->descriptor)
			return (enum record_kind)kind;
	return 0;
}

size_t record_key(
	enum record_kind kind, const void *name, size_t name_bytes, uint8_t ret_key[RECORD_KEY_MAX])
{
	assert(ret_key != NULL);
	assert(name_bytes < RECORD_KEY_MAX);
	ret_key[0] = (uint8_t)kind;
	if (name_bytes > 0)
		memcpy(ret_key + 1, name, name_bytes);
	return 1 + name_bytes;
}

size_t record_key_u64(enum record_kind kind, uint64_t id, uint8_t ret_key[RECORD_KEY_MAX])
{
	uint8_t bytes[8];
	for (unsigned i = 0; i < 8; i++)
		bytes[i] = (uint8_t)(id >> (56 - 8 * i));
	return record_key(kind, bytes, sizeof(bytes), ret_key);
}

size_t record_key_ip(enum record_kind kind, ipaddr ip, uint8_t ret_key[RECORD_KEY_MAX])
{
	ret_key[0] = (uint8_t)kind;
	return 1 + ip_write(ip, ret_key + 1);
}

static size_t record_key_hold(ipaddr ip, uint64_t since_ms, uint8_t ret_key[RECORD_KEY_MAX])
{
	size_t bytes = record_key_ip(RECORD_HOLD, ip, ret_key);
	for (unsigned i = 0; i < 8; i++)
		ret_key[bytes++] = (uint8_t)(since_ms >> (56 - 8 * i));
	return bytes;
}

size_t record_key_rollout_host(
	uint64_t number, const char *host, uint32_t position, uint8_t ret_key[RECORD_KEY_MAX])
{
	size_t bytes = record_key_u64(RECORD_ROLLOUT_HOST, number, ret_key);
	const size_t name_bytes = strlen(host) + 1;
	assert(bytes + name_bytes + 4 <= RECORD_KEY_MAX);
	memcpy(ret_key + bytes, host, name_bytes);
	bytes += name_bytes;
	for (unsigned i = 0; i < 4; i++)
		ret_key[bytes++] = (uint8_t)(position >> (24 - 8 * i));
	return bytes;
}

size_t record_key_version(
	const char *image, const uint8_t digest[32], uint8_t ret_key[RECORD_KEY_MAX])
{
	assert(image != NULL && digest != NULL);
	size_t name_bytes = strlen(image);
	assert(name_bytes + 34 <= RECORD_KEY_MAX);
	ret_key[0] = (uint8_t)RECORD_IMAGE_VERSION;
	memcpy(ret_key + 1, image, name_bytes);
	ret_key[1 + name_bytes] = 0;
	memcpy(ret_key + 2 + name_bytes, digest, 32);
	return name_bytes + 34;
}

static size_t record_key_within(
	enum record_kind kind, const void *name, size_t bytes, uint8_t ret_key[RECORD_KEY_MAX])
{
	const struct record_type type = record_type_of(kind);
	if (bytes == 0 || bytes < type.min_bytes || bytes > type.max_bytes)
		return 0;
	return record_key(kind, name, bytes, ret_key);
}

bool record_is_ip(ProtobufCBinaryData bytes)
{
	return bytes.len == 4 || ip_is6(msg_ip_get(bytes));
}

size_t record_key_of(
	enum record_kind kind, const ProtobufCMessage *message, uint8_t ret_key[RECORD_KEY_MAX])
{
	const struct record_type type = record_type_of(kind);
	const void *field = (const char *)message + type.offset;
	const char *const *name = field;
	const ProtobufCBinaryData *bytes = field;
	const Pxe__ImageVersion *version = field;
	const Pxe__Hold *hold = field;
	const Pxe__RolloutHost *host = field;
	switch (type.form) {
	case RECORD_KEY_EMPTY: return record_key(kind, NULL, 0, ret_key);
	case RECORD_KEY_NAME: return record_key_within(kind, *name, strlen(*name), ret_key);
	case RECORD_KEY_BYTES: return record_key_within(kind, bytes->data, bytes->len, ret_key);
	case RECORD_KEY_NUMBER: return record_key_u64(kind, *(const uint64_t *)field, ret_key);
	case RECORD_KEY_IP:
		if (!record_is_ip(*bytes))
			return 0;
		return record_key(kind, bytes->data, bytes->len, ret_key);
	case RECORD_KEY_VERSION:
		if (version->image[0] == '\0' || strlen(version->image) > MODEL_NAME_MAX ||
			version->digest.len != 32)
			return 0;
		return record_key_version(version->image, version->digest.data, ret_key);
	case RECORD_KEY_HOLD:
		if (!record_is_ip(hold->ip))
			return 0;
		return record_key_hold(msg_ip_get(hold->ip), hold->since_ms, ret_key);
	case RECORD_KEY_ROLLOUT_HOST:
		if (host->host[0] == '\0' || strlen(host->host) > MODEL_NAME_MAX)
			return 0;
		return record_key_rollout_host(host->number, host->host, host->position, ret_key);
	case RECORD_KEY_UNKNOWN:
	case RECORD_KEY_INDEX: break;
	}
	return 0;
}
