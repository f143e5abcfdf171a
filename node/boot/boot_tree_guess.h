/* node/boot/boot_tree_guess.h: guesses whether a boot loader's own configuration starts an unattended
 * installer [P10]. Pure, except through the reader, but uses the heap.
 *
 * It knows the names that PXELINUX, U-Boot, GRUB and iPXE search for, and enough of their syntax to find
 * the default entry. Other entries do not count, because nearly every site's menu offers an installer.
 */
#ifndef NODE_BOOT_BOOT_TREE_GUESS_H
#define NODE_BOOT_BOOT_TREE_GUESS_H

#include "proto/base/ip.h"
#include "proto/msg/records.pb-c.h"

#define BOOT_TREE_KEY_BYTES 40
#define BOOT_TREE_KEYS_MAX  12

/* What selects a configuration. Every member is optional. */
struct boot_tree_machine {
	ProtobufCBinaryData mac, uuid;
	ipaddr ip;
};

/* Returns true if a loader searches for this lower-case path. Its key is a UUID, a MAC address, the
 * beginning of an IPv4 address, or "" for all machines. Of the files with the same *ret_search, a loader
 * reads only the one with the machine's first key. */
bool boot_tree_guess_key(const char *path, char ret_key[BOOT_TREE_KEY_BYTES], uint32_t *ret_search);
/* Stores the machine's keys in the order of the search, and returns their number. */
size_t boot_tree_guess_keys(const struct boot_tree_machine *machine,
	char ret_keys[BOOT_TREE_KEYS_MAX][BOOT_TREE_KEY_BYTES]);

struct boot_tree_reader {
	void *ctx;
	/* Returns NULL if there is no such file. Each file has one pointer, which outlives the guess. */
	const char *(*text_of)(void *ctx, const char *path);
};

/* Returns erases_sign_in() of what the configuration at `path` starts by default. */
const char *boot_tree_guess(struct boot_tree_reader reader, const char *path);

#endif
