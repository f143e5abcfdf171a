/* proto/rule/variable/first_boot.h: the variables about an installed system's first boot. The nodes read them
 * themselves (node/boot/vars/boot_first.h), so no template names them. */
#ifndef PROTO_RULE_FIRST_BOOT_H
#define PROTO_RULE_FIRST_BOOT_H

#define FIRST_BOOT_SCRIPT "first_boot"        /* or "yes" for only the report, or "no" */
#define FIRST_BOOT_REPORT "first_boot_report" /* "no": the system sends none */

#endif
