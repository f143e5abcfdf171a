/* node/failover/service_ip/address_told_file.h: keeps the known connections on service addresses across a
 * restart, in the file `connections` of the data directory. The file exists only while there are any.
 *
 * Edge. A worker thread writes the file.
 */
#ifndef NODE_FAILOVER_SERVICE_IP_ADDRESS_TOLD_FILE_H
#define NODE_FAILOVER_SERVICE_IP_ADDRESS_TOLD_FILE_H

#include "proto/wire/packet/tcp_segment.h"

#include <uv.h>

struct address_told_file;

struct address_told_file *address_told_file_open(uv_loop_t *loop, const char *directory);
/* Returns the number of connections. A damaged file has none. */
size_t address_told_file_load(
	struct address_told_file *file, struct tcp_connection *ret_list, size_t max);
/* Writes the file if the connections, apart from their order and numbers, have changed. */
void address_told_file_save(
	struct address_told_file *file, const struct tcp_connection *list, size_t count);
/* The loop must run until the last list is written. */
void address_told_file_close(struct address_told_file *file);

#endif
