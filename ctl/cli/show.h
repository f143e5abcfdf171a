/* ctl/cli/show.h: how values look in tables: addresses, times, sizes, lists. Pure; each fills and
 * returns the buffer that it is given. */
#ifndef CTL_CLI_SHOW_H
#define CTL_CLI_SHOW_H

#include "ctl/cli/ctl.h"
#include "ctl/cli/table.h"

#define SHOW_BYTES 256

char *show_ip(const ProtobufCBinaryData *ip, char ret_text[SHOW_BYTES]);
char *show_mac(const ProtobufCBinaryData *mac, char ret_text[SHOW_BYTES]);
/* Ends with "..." if not all of them fit. */
char *show_ips(const ProtobufCBinaryData *ips, size_t count, char ret_text[SHOW_BYTES]);
/* The addresses of a machine in both families; either may be empty. */
char *show_ip_pair(
	const ProtobufCBinaryData *ip, const ProtobufCBinaryData *ip6, char ret_text[SHOW_BYTES]);
char *show_uuid(const ProtobufCBinaryData *uuid, char ret_text[SHOW_BYTES]);
/* The first 12 digits. */
char *show_digest(const ProtobufCBinaryData *digest, char ret_text[SHOW_BYTES]);
/* "in 41m", "3d 4h ago", "now". */
char *show_when(uint64_t at_ms, uint64_t now_ms, char ret_text[SHOW_BYTES]);
/* "2026-12-21 01:06:13", by this machine's clock. */
char *show_clock(uint64_t at_ms, char ret_text[SHOW_BYTES]);
/* "01:06:13": the end of show_clock(). */
char *show_time_of_day(uint64_t at_ms, char ret_text[SHOW_BYTES]);
char *show_duration_s(uint64_t seconds, char ret_text[SHOW_BYTES]);
char *show_size(uint64_t bytes, char ret_text[SHOW_BYTES]);

/* Columns of the terminal that out is; 0: it is none. */
unsigned show_width(const struct ctl *ctl);
/* Print a table as the options say, to the terminal's width, and free it. Always CTL_OK. */
int show_table(const struct ctl *ctl, struct table *table);
/* A pair of "KEY  value" lines; value "" is left out. */
void show_pair(const struct ctl *ctl, const char *key, const char *value);
void show_count(const struct ctl *ctl, const char *key, uint64_t count);

#endif
