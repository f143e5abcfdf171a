/* ctl/import/compare/import_offer.h: one kind of one client, for `import --compare`: its DHCPDISCOVER, and
 * the cluster's DHCPOFFER beside the reply that the old server's configuration gives. Only
 * the calls of import_trees.h block.
 */
#ifndef CTL_IMPORT_COMPARE_IMPORT_OFFER_H
#define CTL_IMPORT_COMPARE_IMPORT_OFFER_H

#include "ctl/import/compare/import_show.h"
#include "ctl/import/source/old_load.h"
#include "proto/msg/admin.pb-c.h"

#define IMPORT_OFFER_BYTES 1472

struct import_question {
	const struct old_client *client;
	uint16_t arch;
	bool is_ipxe;
	struct old_asker asker;
	uint8_t packet[IMPORT_OFFER_BYTES];
	size_t size;
};

struct import_servers;
struct import_trees;

/* The rows of all clients so far, in the import's memory. */
struct import_rows {
	struct old *old;
	struct import_trees *trees;
	struct import_servers *servers;
	bool keeps_all;           /* also rows without a difference */
	struct import_told *told; /* a heap array, which the caller frees */
	size_t count, machines;
	/* The current client: its name, its first row, and how many kinds are compared. */
	const char *of;
	size_t first, kinds;
	size_t first_kind_end;
};

/* False: there is no such kind of this client. */
bool import_offer_question(const struct old *old, const struct old_client *client, uint16_t arch,
	bool is_ipxe, struct import_question *ret_question);
/* Adds the rows of one kind. */
void import_offer_compare(struct import_rows *rows, const struct import_question *question,
	const Pxe__DhcpPreview *preview);

/* ---- between the files import_offer*.c */

struct dhcp4_message;

struct import_pair {
	struct import_rows *rows;
	const struct import_question *question;
	const struct old_answer *answer;
	const struct dhcp4_message *offer;
	struct old_load load; /* of the answer */
};

/* One value of both replies; NULL: that reply has none. The texts are copied. */
void import_offer_row(
	const struct import_pair *pair, const char *name, const char *old, const char *new);
void import_offer_told(const struct import_pair *pair, struct import_told told);
/* The same, whatever the first kind has; names_kind: "boots, bios". */
void import_offer_add(const struct import_pair *pair, struct import_told told, bool names_kind);
void import_offer_options(const struct import_pair *pair);
void import_offer_boot(const struct import_pair *pair, const Pxe__DhcpPreview *preview);
/* Adds a row if the cluster's TFTP root lacks a file of the old one, or has other bytes. */
void import_offer_root(const struct import_pair *pair);
/* Follows the loader preview->path, which both replies name, to its configuration. */
void import_offer_configuration(const struct import_pair *pair, const Pxe__DhcpPreview *preview);

#endif
