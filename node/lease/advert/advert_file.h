/* node/lease/advert/advert_file.h: keeps advert_memory.h across restarts, in the file `adverts` of an
 * interface's data directory. The file exists only while the memory has items.
 *
 * Edge. A worker thread writes the file. A change in the last second before a stop may be lost.
 */
#ifndef NODE_LEASE_ADVERT_ADVERT_FILE_H
#define NODE_LEASE_ADVERT_ADVERT_FILE_H

#include "node/lease/advert/advert_memory.h"

#include <uv.h>

struct advert_file;

/* Reads the file into `memory`. */
struct advert_file *advert_file_open(
	uv_loop_t *loop, const char *directory, struct advert_memory *memory);
/* Writes the file if its text has changed. Call it about once a second. */
void advert_file_save(struct advert_file *file, const struct advert_memory *memory);
void advert_file_close(struct advert_file *file);

#endif
