/* node/manage/select/row.h: what the cluster knows of one host or unknown machine. Pure.
 *
 * A row borrows from the model, and so lasts only until that changes. */
#ifndef NODE_MANAGE_SELECT_ROW_H
#define NODE_MANAGE_SELECT_ROW_H

#include "proto/base/text.h"
#include "store/model/lookup/lookup_once.h"

#define ROW_CARDS_MAX ((size_t)3 * RULE_MACS_MAX)

struct row_card {
	ProtobufCBinaryData mac;     /* may be empty */
	const Pxe__Machine *machine; /* NULL: it was never seen */
	bool is_own;                 /* false: it only has the host's UUID */
};

/* What the scopes give a row. */
struct row_scopes {
	const char *profile, *profile_scope, *profile_from; /* "": it has no profile */
	const char *groups[RULE_GROUPS_MAX + RULE_GROUPS_OF_MAX];
	size_t group_count;
};

struct row {
	const struct model *model;
	const Pxe__Host *host;       /* NULL: the machine is unknown */
	ProtobufCBinaryData mac;     /* of the card that booted last; may be empty */
	const Pxe__Machine *machine; /* that card's record; may be NULL, as the next two */
	const Pxe__Subnet *subnet;
	const Pxe__Hardware *hardware;
	uint64_t last_ms;
	struct row_card cards[ROW_CARDS_MAX];
	size_t card_count;
	size_t work; /* spent on this row so far: see SELECTION_STEP_WORK */
	bool has_scopes;
	struct row_scopes scopes;
};

/* `unknown` counts only if `host` is NULL. */
void row_init(struct row *row, const struct model *model, const Pxe__Host *host,
	const Pxe__Machine *unknown);

/* A host's name, or else ":" and the MAC address, which no host can be named. */
#define ROW_ID_BYTES (1 + TEXT_HWADDR_BYTES)
const char *row_id(const Pxe__Host *host, const Pxe__Machine *unknown, char buffer[ROW_ID_BYTES]);
/* False: it no longer exists. */
bool row_init_by_id(struct row *row, const struct model *model, const char *id);

const struct row_scopes *row_scopes(struct row *row);
/* Does any of its cards satisfy the rules of a group? */
bool row_matches(struct row *row, const Pxe__Match *match);
bool row_find_lock(struct row *row, struct model_lock *ret_lock);
/* The status of its newest one-time boot, whether or not it waits in a rollout. */
Pxe__OnceStatus row_last_status(const struct row *row);
/* The status of its next one-time boot, or else of its last one; "" if it has neither. */
const char *row_phase(const struct row *row);
/* The state of its diskless system; "" if it has none. */
const char *row_system(const struct row *row);
/* The newest address of a card, which may be NULL; 0 if there is none, or another machine has it now. */
ipaddr row_card_ip(const struct row *row, const Pxe__Machine *card, bool is6);
/* That of the card that booted last, or else a reservation; or 0. */
ipaddr row_ip(const struct row *row, bool is6);
/* The bound lease of the address `text`. It may be imported, or not the newest one of its card. */
bool row_find_lease(const struct model *model, const char *text, struct lease *ret_lease);
/* Does one of the row's own cards have that lease? */
bool row_has_lease(const struct row *row, const char *text);

#endif
