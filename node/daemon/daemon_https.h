/* node/daemon/daemon_https.h: keeps HTTPS for machines as the settings say.
 *
 *   https=on -> the leader creates the machine authority -> each node certifies its key -> it listens
 *
 * A node's key is generated once and never leaves its process; the certificate is issued again when
 * the authority or an address changes. Loop thread; RSA runs on a worker.
 */
#ifndef NODE_DAEMON_DAEMON_HTTPS_H
#define NODE_DAEMON_DAEMON_HTTPS_H

#include "node/boot/boot_tls.h"
#include "node/events/events.h"
#include "node/files/http/http.h"
#include "node/keys/vault/vault.h"
#include "store/replica/replica.h"

#include <uv.h>

struct daemon_https;

/* All pointers are borrowed until it is closed. */
struct daemon_https_config {
	uv_loop_t *loop;
	struct replica *replica;
	struct vault *vault;
	struct events *events;
	struct http_server *http; /* NULL on a witness, which may have to create the authority */
	uint64_t self;            /* member id */
	void *ctx;
	void (*on_change)(void *ctx); /* of a port, or possibly of the authority */
};

struct daemon_https *daemon_https_open(const struct daemon_https_config *config);
/* Sets https_port and https_fault. `https` may be NULL, as in the next two. */
void daemon_https_fill_status(const struct daemon_https *https, Pxe__PeerStatus *status);
void daemon_https_get_tls(const struct daemon_https *https, const struct replica_view *view,
	struct boot_tls *ret_tls);
/* replica_config.on_record */
void daemon_https_on_record(struct daemon_https *https, const uint8_t *key, size_t key_bytes);
/* The memory is freed when its worker and its proposal have finished. */
void daemon_https_close(struct daemon_https *https);

#endif
