/* ctl/boot/host_words.h: lets every command that takes the name of a host take its MAC address too.
 * Blocks on the cluster, but only if the command line has such an address. */
#ifndef CTL_BOOT_HOST_WORDS_H
#define CTL_BOOT_HOST_WORDS_H

#include "ctl/cli/command.h"
#include "proto/base/arena.h"

/* Replaces MAC addresses by the names of their hosts wherever the command's synopsis has HOST, or the
 * NAME of an existing host. Where it has MAC, an address with dots gets colons. The new texts are in
 * `arena`. Returns CTL_OK, or an exit code after printing the error. */
int host_words_expand(struct ctl *ctl, struct invocation *in, struct arena *arena);

#endif
