/* node/manage/select/identities.h: the words of a list that are no host names, and so may be other names,
 * addresses or serial numbers. One pass over the rows serves all words. Pure, but uses the heap.
 *
 * Machines report many of these values, so a change never selects by them without a key. Scripts pass
 * a list on to a change, so even there a word does not find a host by the name that it sends by DHCP. */
#ifndef NODE_MANAGE_SELECT_IDENTITIES_H
#define NODE_MANAGE_SELECT_IDENTITIES_H

#include "node/manage/select/row.h"
#include "proto/base/arena.h"
#include "proto/base/hash_table.h"

/* All zero has no words. */
struct identities {
	struct identity *words;
	size_t count;
	struct hash_table spellings;
	struct arena arena;
	bool finds_dhcp_names; /* of hosts too */
};

void identities_fini(struct identities *identities);
/* Borrows the word, which must not be empty. */
void identities_add(struct identities *identities, const struct model *model, const char *word);
/* Does any word identify the row? */
bool identities_match(struct identities *identities, struct row *row);
/* The first word that has identified no row; or NULL. It may still be the DHCP name of a host. */
const char *identities_missing(const struct identities *identities, bool *ret_is_dhcp_name);

#endif
