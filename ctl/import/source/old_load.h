/* ctl/import/source/old_load.h: what a client loads from the old server's reply, and from which server. Pure.
 *
 * The cluster replaces one TFTP server, whose files become an image. Files on any other server stay
 * there. A configuration seldom says which server that is: see old_load_find_server().
 */
#ifndef CTL_IMPORT_SOURCE_OLD_LOAD_H
#define CTL_IMPORT_SOURCE_OLD_LOAD_H

#include "ctl/import/source/old_client.h"

#define OLD_TFTP_SERVERS    150 /* RFC 5859 */
#define OLD_PXELINUX_CONFIG 209 /* RFC 5071 */
#define OLD_PXELINUX_PREFIX 210
#define OLD_NEXT_SERVER     "${next-server}" /* iPXE expands it, also in its boot file name */

/* A text is NULL if the reply has none. */
struct old_load {
	const char *file;
	const char *server; /* NULL also for the server that the cluster replaces */
	const char *name;   /* sname */
	const char *menu;   /* a profile; the file does not count then */
	const struct old_value *value,
		*server_value; /* that gave the file or menu, and the server */
};

/* For one architecture. */
struct old_stages {
	bool applies; /* the client can be of this kind */
	bool chains; /* `first` is an iPXE that then loads another file, and the cluster's replaces it */
	struct old_load first, ipxe;
};

/* By the indexes of old->arch. */
struct old_loads {
	struct old_stages of[OLD_ARCHS_MAX];
};

/* Before an import: the addresses, separated by commas, of the TFTP server that the cluster
 * replaces, or "none". */
void old_load_set_server(struct import *im, const char *addresses);
/* Decides which server the cluster replaces: the one that was set; else the DHCP server, if its
 * address is known; else, as a guess, the first that PXE firmware loads a file from. */
void old_load_find_server(struct old *old);
/* Then decides whether the cluster's iPXE replaces the site's. It does if the replaced server's files
 * are not on this host, and clients load nothing but iPXE from it. The site then needs no image. */
void old_load_choose_ipxe(struct old *old);

/* Is this address or name that of the replaced server? */
bool old_load_is_replaced(const struct old *old, const char *server);
/* The server that a value sends clients to: a next server, option 66, option 150, or the host of a
 * URL in a boot file or in options 209 and 210. NULL: the value names none. */
const char *old_load_server_of(const struct old *old, const struct old_value *value);
/* The text of a value or of its option. NULL: the text is empty, or `value` is NULL. */
const char *old_load_text(const struct old_value *value);

void old_load_of(const struct old *old, const struct old_answer *answer, uint16_t arch,
	struct old_load *ret_load);
/* As every kind; false: the client can be of none. An iPXE that is replaced is left out for clients
 * without PXE, which only got it as the default file. */
bool old_loads_of(const struct old *old, const struct old_client *client, struct old_loads *ret);
bool old_stages_are_equal(const struct old_stages *one, const struct old_stages *other);
/* Of two texts that may be NULL. */
bool old_is_same_text(const char *one, const char *other);

/* With a boot file, the cluster sends PXE clients its own options 43, 60, 66 and 67. Does that
 * replace this value, and if so, does it matter? */
bool old_load_replaces(const struct old_value *value);
bool old_load_needs(const struct old_load *load, const struct old_value *value);

#endif
