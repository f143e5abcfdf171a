/* proto/rule/profile/initrd.h: the form PATH=NAME of a profile's initrd entries. Pure.
 *
 * Such an entry adds one file to the initramfs as /NAME. PATH is a file of the profile's image, or
 * else a template of the profile. If the image has a file whose path is the whole entry, the entry
 * is an ordinary initrd.
 */
#ifndef PROTO_RULE_INITRD_H
#define PROTO_RULE_INITRD_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

#define INITRD_PATH_BYTES 256
#define INITRD_FILE_MAX   UINT32_MAX /* bytes of a named file: cpio's size field has 32 bits */

struct initrd_entry {
	char path[INITRD_PATH_BYTES];
	char name[INITRD_PATH_BYTES]; /* without a leading '/'; "" for an ordinary initrd */
};

/* Is it a relative path whose components have only letters, digits and "._+-"? */
bool initrd_is_name(const char *name);

/* Splits `text` at its last '='; NAME may have a leading '/'. False: it does not have that form,
 * and *ret_entry is untouched. */
bool initrd_split(const char *text, struct initrd_entry *ret_entry);

/* Is a generated file with this text executable? */
static inline bool initrd_is_program(const char *text)
{
	return text[0] == '#' && text[1] == '!';
}

/* The profile's template of that name, or NULL. */
const Pxe__Template *initrd_template(const Pxe__Profile *profile, const char *path);

#endif
