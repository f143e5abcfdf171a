/* node/boot/boot_erases.h: the node's answer to whether a profile erases a disk [P10]. It is that of
 * the model, together with the answer files that lie in images. Pure, except through the inspector.
 */
#ifndef NODE_BOOT_BOOT_ERASES_H
#define NODE_BOOT_BOOT_ERASES_H

#include "node/boot/boot_choice.h"
#include "proto/rule/profile/erases.h"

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

/* Must the machine be denied this profile, which may be NULL? A menu is not denied for its items. */
bool boot_erases_is_barred(const struct boot_source *source, const struct boot_client *client,
	const struct boot_choice *choice, const Pxe__Profile *profile);

#endif
