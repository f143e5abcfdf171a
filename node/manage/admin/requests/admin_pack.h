/* node/manage/admin/requests/admin_pack.h: packs the objects of a list as clients see them, and sends
 * each part when it is full. Only admin_list.c uses it, which decides what to visit, and when. */
#ifndef NODE_MANAGE_ADMIN_REQUESTS_ADMIN_PACK_H
#define NODE_MANAGE_ADMIN_REQUESTS_ADMIN_PACK_H

#include "node/manage/admin/server/admin_impl.h"
#include "node/manage/select/selection.h"
#include "proto/base/text.h"

#define PART_BYTES         (256 * 1024)
#define READERS_FIELD      20  /* ObjectList.readers */
#define OLD_API_KEYS_FIELD 22  /* ObjectList.old_api_keys */
#define DETACHED_FIELD     23  /* ObjectList.detached */
#define KNOWN_HOSTS_FIELD  24  /* ObjectList.known_hosts */
#define LOCKS_FIELD        26  /* ObjectList.locks */
#define EFFECTS_FIELD      30  /* ObjectList.effects */
#define RESOLVED_FIELD     31  /* ObjectList.resolved_hosts */
#define NEXT_BOOTS_FIELD   470 /* ObjectList.next_boots */

#define ADMIN_CURSOR_BYTES 64

struct lease_search {
	const char *text; /* borrowed; empty: every lease matches */
	bool may_be_ip4, may_be_ip6;
	char mac_digits
		[TEXT_HWADDR_BYTES]; /* in lower case; empty: it is no part of a MAC address */
};

struct list {
	struct admin *admin;
	const struct admin_client *client;
	const Pxe__ListQuery *query;
	Pxe__ObjectKind kind;
	unsigned field;      /* of ObjectList, for that kind */
	const char *pattern; /* "" everything */
	ipaddr network;      /* the pattern as an address or a prefix; 0: it is neither */
	unsigned prefix;
	Pxe__ObjectList tail; /* the fields that stand once, behind the objects */
	char cursor[ADMIN_CURSOR_BYTES];
	struct still *still; /* the objects that are yet to be looked at; may be NULL */
	uint8_t mac[16];     /* the pattern as a hardware address */
	size_t mac_bytes;    /* 0: it is none */
	uint8_t *data;
	size_t bytes, capacity, count;
	size_t sent_bytes;
	struct admin_alone *alone; /* leases that this node gave alone; NULL: none */
	size_t alone_at;           /* of those, the next to be looked at */
	ipaddr after_ip;           /* a page of leases has only higher addresses */
	struct lease_search search;
	bool brief;   /* profiles without their texts */
	bool readers; /* versions of images with who reads from them */
	bool failed;
	struct selection *selection; /* NULL: the list has no filter */
	bool is_selecting;
	unsigned pieces;
};

bool admin_pack_is_resolved(const Pxe__ListQuery *query);
/* Appends an object of the list's kind, if it matches. `ctx` is the list. Returns false if the page is
 * full, or the list has failed. */
bool admin_pack_object(void *ctx, const void *object);
/* The same for any record that the list holds. */
bool admin_pack_record(struct list *list, const ProtobufCMessage *message);
/* Appends the next leases that this node has granted without a quorum. Returns false if none is left. */
bool admin_pack_alone(struct list *list);
/* Appends a message to this field of ObjectList. */
void admin_pack_field(struct list *list, unsigned field, const ProtobufCMessage *object);
void admin_pack_send(struct list *list, bool more);
/* Appends the tail, and sends the last part. */
void admin_pack_send_last(struct list *list);

struct lease_search lease_search_of(const char *text);

#endif
