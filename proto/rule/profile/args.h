/* proto/rule/profile/args.h: which arguments of a kernel each boot program hands over as they are written.
 * Pure.
 *
 * One profile is booted by several programs: what one of them would change is refused with the
 * character that is to blame, when the profile is set and when its arguments are made for a
 * machine.
 */
#ifndef PROTO_RULE_ARGS_H
#define PROTO_RULE_ARGS_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>
#include <stddef.h>

enum args_program { ARGS_IPXE, ARGS_GRUB, ARGS_PXELINUX, ARGS_UBOOT };

/* false: ret_error says what it cannot pass on ("kernel arguments hold a backslash, which GRUB
 * cannot pass on"). `args` is one line. */
bool args_check(enum args_program program, const char *args, char *ret_error, size_t error_bytes);

/* What starts the kernels of a profile with this chain on most machines. */
enum args_program args_program_of(Pxe__Chain chain);

#endif
