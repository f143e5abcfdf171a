/* proto/rule/variable/first_boot_flaw.h: recognises values of first_boot that are not scripts. Pure. */
#ifndef PROTO_RULE_FIRST_BOOT_FLAW_H
#define PROTO_RULE_FIRST_BOOT_FLAW_H

/* Returns the script without a leading byte order mark and white space, as the system gets it. */
const char *first_boot_start(const char *value);

/* Returns the rest of a sentence that begins with "first_boot", and a marked remedy; NULL: it may run.
 * The result never quotes the value. */
const char *first_boot_flaw(const char *value);

#endif
