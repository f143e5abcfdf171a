/* node/boot/boot_erases.h: the node's answer to whether a profile erases a disk [P10]. It is that of
 * the model, together with the answer files and boot trees in images. Pure, except through the inspector.
 */
#ifndef NODE_BOOT_BOOT_ERASES_H
#define NODE_BOOT_BOOT_ERASES_H

#include "node/boot/boot_choice.h"
#include "node/boot/boot_tree_guess.h"
#include "proto/rule/profile/erases.h"

struct boot_erases_query {
	const struct boot_source *source;
	const struct model_levels *levels; /* of the resolved machine; NULL: there is none */
	struct boot_tree_machine machine;
	bool has_items; /* the items of a menu count too */
	/* A file that this node cannot read counts as a sign, because another node may serve it. */
	bool doubts;
};

/* Does the profile erase a disk of this machine? The functions below are its special forms. */
struct erases_answer boot_erases(
	const struct boot_erases_query *query, const Pxe__Profile *profile);
/* The only part of that answer that depends on query->machine; NULL: there is no sign. */
const char *boot_erases_sign_in_tree(
	const struct boot_erases_query *query, const Pxe__Profile *profile);
/* A profile without a name that stands for the TFTP root. */
const Pxe__Profile *boot_erases_root(void);

/* The answer for a client, including the items of a menu. */
struct erases_answer boot_erases_on_client(const struct boot_source *source,
	const struct boot_client *client, const Pxe__Profile *profile);
/* The answer for operators, which includes the items of a menu. `host` may be NULL. */
struct erases_answer boot_erases_on_host(const struct model *model, struct boot_lists lists,
	const Pxe__Host *host, const Pxe__Profile *profile);

/* Does the profile, or an item of its menu, erase a disk of this machine? `profile` may be NULL. */
bool boot_erases_is_offered(const struct boot_source *source, const struct boot_client *client,
	const Pxe__Profile *profile);
/* The same without the files of images, and therefore comparable with Once.erases. */
bool boot_erases_by_state(const struct boot_source *source, const struct boot_client *client,
	const Pxe__Profile *profile);
/* As boot_erases_is_offered(), for any profile of the cluster. */
bool boot_erases_is_possible(const struct boot_source *source, const struct boot_client *client);

/* Is it an installer that a machine with these levels gets only when it is armed, or from the site's own
 * menu? An unreadable file is no sign here, or every undeclared profile would fail on such a node.
 * `profile` may be NULL. */
bool boot_erases_needs_arming(const struct boot_source *source, const struct model_levels *levels,
	const Pxe__Profile *profile);
/* Is the choice the built-in menu, and does that leave the profile out for this reason? */
bool boot_erases_is_omitted(const struct boot_source *source, const struct boot_client *client,
	const struct boot_choice *choice, const Pxe__Profile *profile);

/* Must the machine be denied this profile, which may be NULL? A menu is not denied for its items. */
bool boot_erases_is_barred(const struct boot_source *source, const struct boot_client *client,
	const struct boot_choice *choice, const Pxe__Profile *profile);

#endif
