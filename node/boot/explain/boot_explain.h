/* node/boot/explain/boot_explain.h: the parts of boot_explain(), for this folder. */
#ifndef NODE_BOOT_BOOT_EXPLAIN_H
#define NODE_BOOT_BOOT_EXPLAIN_H

#include "node/boot/boot_choice.h"
#include "proto/base/ip.h"

/* Does the explanation have a line for this value? */
bool boot_explain_has(const Pxe__BootExplanation *explanation, const char *value);

/* What the machine's firmware gets, and what iPXE gets after it. */
void boot_explain_programs(const struct boot_source *source, Pxe__BootExplanation *explanation,
	const struct boot_client *client, const struct boot_choice *choice, ipaddr server_ip,
	uint16_t http_port);
/* What the machine gets when it asks without PXE and without an architecture. */
void boot_explain_plain(const struct boot_source *source, Pxe__BootExplanation *explanation,
	const struct boot_client *client, ipaddr server_ip);
/* Shims, signed iPXE and unified kernel images. */
void boot_explain_secure(const struct boot_source *source, Pxe__BootExplanation *explanation,
	const struct boot_client *client, const struct boot_choice *choice);

#endif
