/* store/model/state/record.h: the keys of the state's records. Pure.
 *
 * A key is one byte of enum record_kind and the object's name (or binary key); so a kind is a
 * prefix. */
#ifndef STORE_MODEL_STATE_RECORD_H
#define STORE_MODEL_STATE_RECORD_H

#include "proto/base/ip.h"
#include "proto/msg/command.pb-c.h"
#include <stddef.h>
#include <stdint.h>

#define RECORD_KEY_MAX 160
#define RECORD_KINDS   128 /* kinds are ASCII letters */

/* A kind of object with a name gets its letter in proto/rule/kind.c, and needs no constant here. */
enum record_kind {
	RECORD_CLOCK = 'c',           /* "c" -> Clock */
	RECORD_SETTINGS = 's',        /* "s" -> Settings */
	RECORD_MEMBER = 'm',          /* + id, 8 bytes big endian -> Member */
	RECORD_SUBNET = 'N',          /* + name -> Subnet */
	RECORD_POOL = 'P',            /* + name -> Pool */
	RECORD_HOST = 'H',            /* + name -> Host */
	RECORD_HOST_MAC = 'M',        /* + hardware address -> host name (bytes) */
	RECORD_HOST_UUID = 'U',       /* + 16 bytes -> host name (bytes) */
	RECORD_HOST_IP = 'R',         /* + ip, 4 or 16 bytes -> host name (bytes) */
	RECORD_HOST_CLIENT_ID = 'C',  /* + client identifier -> host name (bytes) */
	RECORD_HOST_CIRCUIT = 'K',    /* + msg_circuit_key() -> host name (bytes) */
	RECORD_PROFILE = 'F',         /* + name -> Profile */
	RECORD_IMAGE = 'I',           /* + name -> Image */
	RECORD_IMAGE_VERSION = 'V',   /* + name + 0 byte + 32 bytes digest -> ImageVersion */
	RECORD_LEASE = 'L',           /* + ip, 4 or 16 bytes -> Lease */
	RECORD_OPERATOR = 'O',        /* + name -> Operator */
	RECORD_TOKEN = 'T',           /* + id -> Token */
	RECORD_WINDOW = 'w',          /* + member id, 8 bytes big endian -> ProposerWindow */
	RECORD_REQUEST = 'q',         /* + request id, 16 bytes -> RequestOutcome */
	RECORD_TASK = 't',            /* + task id, 16 bytes -> TaskRecord */
	RECORD_BLOCK = 'B',           /* + serial, 8 bytes big endian -> Block */
	RECORD_GROUP = 'G',           /* + name -> Group */
	RECORD_ONCE = 'b',            /* + host name -> Once */
	RECORD_DETACHED_ONCE = 'd',   /* + an identity of a machine -> DetachedOnce */
	RECORD_KNOWN_HOST = 'e',      /* + host name -> KnownHost */
	RECORD_ROLLOUT = 'r',         /* + number, 8 bytes big endian -> Rollout */
	RECORD_ROLLOUT_PROFILE = 'f', /* + number -> RolloutProfile */
	RECORD_ROLLOUT_HOST = 'o',    /* + number + host name + 0 byte + position -> RolloutHost */
	RECORD_MACHINE = 'v',         /* + hardware address -> Machine */
	RECORD_PLACE = 'A',           /* + ip, 4 or 16 bytes -> Place */
	RECORD_VAULT = 'k',           /* "k" -> Vault */
	RECORD_SECRET = 'x',          /* + name -> Secret */
	RECORD_API_KEYS = 'a',        /* "a" -> ApiKeys */
	RECORD_HOLD = 'h',            /* + ip, 4 or 16 bytes + since_ms, 8 bytes -> Hold */
};

/* What follows the byte of the kind in a key. */
enum record_key_form {
	RECORD_KEY_UNKNOWN, /* the byte is not a kind */
	RECORD_KEY_INDEX,   /* an identity of a host; the value is the host's name, not a message */
	RECORD_KEY_EMPTY,   /* nothing: there is only one such record */
	RECORD_KEY_NAME,    /* a string field of 1 to max_bytes */
	RECORD_KEY_BYTES,   /* a bytes field of min_bytes to max_bytes */
	RECORD_KEY_IP,      /* a bytes field of 4 or 16 bytes */
	RECORD_KEY_NUMBER,  /* a uint64 field */
	RECORD_KEY_VERSION, /* record_key_version() */
	RECORD_KEY_HOLD,    /* record_key_hold() */
	RECORD_KEY_ROLLOUT_HOST, /* record_key_rollout_host() */
};

struct record_type {
	const ProtobufCMessageDescriptor *descriptor; /* of the value; NULL for an index */
	enum record_key_form form;
	unsigned offset, min_bytes, max_bytes; /* of the field that is the key */
	Pxe__ObjectKind object;                /* under which clients list it; 0: they do not */
};

/* `kind` is below RECORD_KINDS. */
struct record_type record_type_of(enum record_kind kind);

/* The kind whose records are these objects, or hold this message; 0: none. */
enum record_kind record_kind_of_object(Pxe__ObjectKind object);
enum record_kind record_kind_of_message(const ProtobufCMessage *message);
/* Does the field hold an address that can be stored? */
bool record_is_ip(ProtobufCBinaryData bytes);
/* The key of a message, from its fields. Returns its length; 0: the fields are not a valid key. */
size_t record_key_of(
	enum record_kind kind, const ProtobufCMessage *message, uint8_t ret_key[RECORD_KEY_MAX]);

/* Build a key; ret_key has RECORD_KEY_MAX bytes. Returns its length. */
size_t record_key(enum record_kind kind, const void *name, size_t name_bytes,
	uint8_t ret_key[RECORD_KEY_MAX]);
size_t record_key_u64(enum record_kind kind, uint64_t id, uint8_t ret_key[RECORD_KEY_MAX]);
size_t record_key_ip(enum record_kind kind, ipaddr ip, uint8_t ret_key[RECORD_KEY_MAX]);
size_t record_key_rollout_host(
	uint64_t number, const char *host, uint32_t position, uint8_t ret_key[RECORD_KEY_MAX]);
size_t record_key_version(
	const char *image, const uint8_t digest[32], uint8_t ret_key[RECORD_KEY_MAX]);

#endif
