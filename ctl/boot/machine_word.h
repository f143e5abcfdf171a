/* ctl/boot/machine_word.h: the machine that a word of the command line means, by its hardware address or
 * as the host of that name. Asks the cluster for hosts. */
#ifndef CTL_BOOT_MACHINE_WORD_H
#define CTL_BOOT_MACHINE_WORD_H

#include "ctl/cli/command.h"
#include "ctl/client/select.h"
#include "proto/base/arena.h"
#include "proto/base/hash_table.h"

#define MACHINE_WORD_BYTES 64

/* If *word is an IP or MAC address, points it to `buffer` with the name of that machine's host. Returns an
 * exit code and prints the error. */
int machine_word_resolve_host(struct ctl *ctl, const char **word, char buffer[MACHINE_WORD_BYTES]);

/* The machines that a command's words mean, as WatchQuery has them. */
struct machine_filter {
	char pattern[MACHINE_WORD_BYTES];
	struct select_names selected; /* the caller releases them */
	bool is_empty;                /* the words select nothing, which has been reported */
};

/* Returns an exit code and prints the error. */
int machine_filter_read(struct ctl *ctl, const char *const *words, size_t word_count,
	struct machine_filter *ret_filter);
/* Fails if the pattern is a name that no host has. Returns an exit code and prints the error. */
int machine_filter_check(struct ctl *ctl, const struct machine_filter *filter);
/* Finds the first MAC address of the one machine that the words mean. ret_mac->data needs 16 bytes.
 * *ret_host is NULL unless they select a host. Prints any error, and returns the exit code. */
int machine_word_mac(struct ctl *ctl, const char *const *words, size_t word_count,
	ProtobufCBinaryData *ret_mac, const Pxe__Host **ret_host);
/* Of the machines that are bound to this host, returns the one that was seen last, or NULL. */
const Pxe__Machine *machine_word_newest(const Pxe__ObjectList *seen, const char *host);
/* Indexes hosts by their MAC addresses. The table borrows them; release it with hash_table_fini(). */
struct hash_table machine_word_index(const Pxe__ObjectList *hosts);
/* NULL: no host of the index has this MAC address. */
const Pxe__Host *machine_word_host(const struct hash_table *hosts, const ProtobufCBinaryData *mac);

/* Lets every command that takes the name of a host take its MAC address too.
 * Blocks on the cluster, but only if the command line has such an address. */

/* Replaces MAC addresses by the names of their hosts wherever the command's synopsis has HOST, or the
 * NAME of an existing host. Where it has MAC, an address with dots gets colons. The new texts are in
 * `arena`. Returns CTL_OK, or an exit code after printing the error. */
int host_words_expand(struct ctl *ctl, struct invocation *in, struct arena *arena);

#endif
