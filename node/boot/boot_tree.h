/* node/boot/boot_tree.h: boot trees, which are served as a plain TFTP or HTTP server would serve them.
 *
 * A boot tree is an image with a site's own boot loader and that loader's configuration. Its files
 * refer to each other by names without an image, so the file server must derive the image from the
 * client. DHCP and the file server both use these functions, so that they agree.
 *
 * Pure. Results are borrowed from the source.
 */
#ifndef NODE_BOOT_BOOT_TREE_H
#define NODE_BOOT_BOOT_TREE_H

#include "node/boot/boot_choice.h"

#define BOOT_TREE_ROOT "tftp"

/* Returns the TFTP root, which is the tree of clients without a profile, or NULL if there is none. */
const char *boot_tree_root(const struct boot_source *source);
/* Is there a TFTP root that no profile declares to be harmless? */
bool boot_tree_root_is_open(const struct boot_source *source);
/* Returns the profile for boot_erases(): the chosen one, that of the TFTP root, or NULL. */
const Pxe__Profile *boot_tree_subject(
	const struct boot_source *source, const struct boot_choice *choice);
/* Does the profile name a boot loader in its image, and nothing that the nodes could start instead?
 * The profile may be NULL. */
bool boot_tree_is_profile(const Pxe__Profile *profile);
/* Is the image with this name the tree of any profile? */
bool boot_tree_is_image(const struct boot_source *source, const char *image);
/* Is the choice a tree that erases a disk, which this machine must not start? */
bool boot_tree_is_barred(const struct boot_source *source, const struct boot_client *client,
	const struct boot_choice *choice);
/* Returns the reference of the image that is the client's tree, or NULL if it has none. */
const char *boot_tree_of(const struct boot_source *source, const struct boot_client *client,
	const struct boot_choice *choice);
/* Returns true if DHCP may omit the image from the name of the chosen profile's boot file, because
 * every node will find that image from the little that a file request reveals. */
bool boot_tree_keeps_names(const struct boot_source *source, const struct boot_client *client,
	const struct boot_choice *choice);
/* Might the client's request for IMAGE/PATH be answered with a tree's file of that name? */
bool boot_tree_hides(
	const struct boot_source *source, const struct boot_client *client, const char *path);

#endif
