/* node/lease/advert/advert_memory.h: what hosts may still hold from this node's advertisements, so that it
 * can be withdrawn when the configuration no longer has it (RFC 9096 §3.5, RFC 8106 §5.1).
 *
 * Pure. Times are in milliseconds of a monotonic clock. An item is withdrawn, which is advertised
 * with a lifetime of 0, until the lifetime that it was last advertised with has passed. It is not
 * withdrawn while a router advertises it, because hosts do not keep prefixes for each sender.
 */
#ifndef NODE_LEASE_ADVERT_ADVERT_MEMORY_H
#define NODE_LEASE_ADVERT_ADVERT_MEMORY_H

#include "node/lease/advert/advert_link.h"

/* Twice what a full advertisement has. Beyond that, the item that expires first is forgotten. */
#define ADVERT_ITEMS_MAX  128
#define ADVERT_ITEM_BYTES 255

/* The two flags of a prefix are separate items: hosts process them independently. */
enum advert_item_kind {
	ADVERT_ITEM_ON_LINK,
	ADVERT_ITEM_AUTONOMOUS,
	ADVERT_ITEM_SERVER,
	ADVERT_ITEM_DOMAIN,
	ADVERT_ITEM_KINDS,
};

struct advert_item {
	enum advert_item_kind kind;
	size_t size;
	uint8_t value[ADVERT_ITEM_BYTES]; /* an address and its prefix length; an address; a name */
	ipaddr network;                   /* of the subnet that it belongs to */
	uint64_t until_ms;                /* hosts may hold it for this long */
	uint64_t router_until_ms;         /* the same, from a router's advertisement */
	bool is_stale;                    /* the configuration no longer has it */
};

/* All zero is empty. */
struct advert_memory {
	size_t count;
	struct advert_item items[ADVERT_ITEMS_MAX];
};

/* This node advertises `content` on the link of `network`. */
void advert_memory_add(struct advert_memory *memory, const struct advert_content *content,
	ipaddr network, uint64_t now_ms);
/* A router has sent this advertisement. */
void advert_memory_hear(
	struct advert_memory *memory, const struct nd_message *advertisement, uint64_t now_ms);
/* Forgets what has expired, and finds what is stale. `link` is the node's present link on
 * `interface` ("" is the boot interface). Returns true if there is something to withdraw. */
bool advert_memory_review(struct advert_memory *memory, const struct model *model,
	const char *interface, const struct advert_link *link, uint64_t now_ms);
/* Appends options that withdraw items to `content`, from index *at on, and advances it. *at is
 * memory->count afterwards, unless there is no room for the rest. It skips a prefix that `content`
 * already has, because systemd-networkd 257 reads only one option for each prefix. Returns false if it
 * has left anything out. */
bool advert_memory_withdraw(const struct advert_memory *memory, size_t *at,
	struct advert_content *content, uint64_t now_ms);

/* A line for each item; the caller frees it. The text changes only with the items, and once an hour
 * while one is withdrawn. It has no dates, so the time during which a node is down does not count. */
char *advert_memory_text(const struct advert_memory *memory, uint64_t now_ms);
/* Adds the items of such a text, and skips malformed lines. */
void advert_memory_read(struct advert_memory *memory, const char *text, uint64_t now_ms);

#endif
