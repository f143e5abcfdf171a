/* node/files/content/cache/content_kv.h: what one request sees of the durable state: the configuration as a
 * whole, single records as they are now; and both as a boot_source, which reads a one-time boot once.
 *
 * Any thread; one struct per request. What it hands out is its own until content_kv_fini().
 */
#ifndef NODE_FILES_CONTENT_CONTENT_KV_H
#define NODE_FILES_CONTENT_CONTENT_KV_H

#include "node/boot/boot.h"
#include "node/files/content/cache/content_config.h"
#include "node/files/content/cache/content_records.h"
#include "store/kv/kv.h"
#include "store/model/model.h"
#include "store/model/state/record.h"

struct content_kv {
	struct kv *kv;
	struct content_config *config;
	struct content_records *records;
	const struct content_snapshot *snapshot;
	const struct model *model;    /* the snapshot's: no leases, versions, machines, once */
	struct content_record **held; /* a share of each record that was read */
	size_t held_count;
	char once_host[MODEL_NAME_MAX + 1]; /* the host whose one-time boot was read last */
	const Pxe__Once *once;
};

/* 0, or -EIO: nothing to fini. */
int content_kv_init(struct content_kv *state, struct kv *kv, struct content_config *config,
	struct content_records *records);
void content_kv_fini(struct content_kv *state);
/* Lookups over the records; borrowed from `state`. self: the member that serves. */
void content_kv_boot_source(
	struct content_kv *state, uint64_t self, struct boot_source *ret_source);

/* Records as they are now, or NULL. */
const Pxe__ImageVersion *content_kv_version(
	struct content_kv *state, const char *image, const uint8_t digest[32]);
/* The first published version, by its key, whose digest begins with these bytes. */
const Pxe__ImageVersion *content_kv_version_of_digest(
	struct content_kv *state, const uint8_t *digest, size_t digest_bytes);
/* As model_var_secret(). */
const Pxe__Secret *content_kv_var_secret(
	struct content_kv *state, const char *name, const char *host);
const Pxe__Lease *content_kv_lease(struct content_kv *state, ipaddr ip);
const Pxe__Machine *content_kv_machine(
	struct content_kv *state, const uint8_t *mac, size_t mac_bytes);
/* The record of a machine with identifiers that may not be committed yet. It takes `sent` over, and
 * returns `stored`, which may be NULL, if `sent` is NULL. */
const Pxe__Machine *content_kv_identify(
	struct content_kv *state, const Pxe__Machine *stored, Pxe__Identify *sent);
/* The digest of the published version [P7] that begins with the digits of `pin`; "": the current
 * one. 0 or -ENOENT. */
int content_kv_digest(
	struct content_kv *state, const char *name, const char *pin, uint8_t ret_digest[32]);
/* The hardware address of whoever has this address by lease or reservation, or of the known machine
 * whose MAC address it contains; 0 bytes: nobody. */
size_t content_kv_mac_of_ip(struct content_kv *state, ipaddr ip, uint8_t ret_mac[16]);

#endif
