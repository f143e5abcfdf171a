/* node/boot/script/boot_detour.h: scripts that stand before a machine's real one, and request that. Pure.
 * The parameters are those of boot_script(); the results are on the heap.
 */
#ifndef NODE_BOOT_BOOT_DETOUR_H
#define NODE_BOOT_BOOT_DETOUR_H

#include "node/boot/boot.h"

/* In the query of the request that boot_script_guard() makes. */
#define BOOT_GUARDED_NAME "guarded"

/* Requests the script again, with the MAC address, the UUID and the architecture. `tries_https`: the
 * next script may be the first one of boot_https.h. */
char *boot_script_identify(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count, bool tries_https);
/* The same for GRUB, which does not know the UUID. `retry` is passed on. */
char *boot_grub_identify(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count, unsigned retry);

/* Runs the profile's own script, and reports the one-time boot as failed if that script comes back
 * because Secure Boot has refused a program. Returns NULL unless the client has UEFI and such a boot. */
char *boot_script_guard(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count);

struct boot_queued {
	uint64_t since_ms; /* the cluster time at which the machine began to wait */
	unsigned pause_s;
	size_t ahead;  /* machines */
	bool is_moved; /* the first URL is that of another node */
};

/* Pauses, and requests the script again, because the node has no room for another download. */
char *boot_script_queued(const struct boot_source *source, const struct boot_client *client,
	const struct boot_queued *queued, const char *const *base_urls, size_t base_url_count);

#endif
