/* store/blob/blob_watch.h: how long the oldest read of an image file has been waiting [P11].
 *
 * A thread that serves files calls blob_watch_begin() before a system call that may wait for the
 * disk, and blob_watch_end() after it. The record is one for the process, because those calls have
 * only a descriptor. Any thread; those two and blob_watch_wait_ms() neither block nor change errno.
 */
#ifndef STORE_BLOB_BLOB_WATCH_H
#define STORE_BLOB_BLOB_WATCH_H

#include "store/blob/blob.h"

#include <sys/types.h>

/* Returns the argument for blob_watch_end(). */
unsigned blob_watch_begin(void);
void blob_watch_end(unsigned slot);
/* Gives the calling thread the idle I/O priority, or the usual one again. An idle thread's reads are
 * not timed, because a sound disk lets them wait for as long as it has other work. */
void blob_watch_set_idle(bool is_idle);
/* 0 if no read is waiting. */
uint64_t blob_watch_wait_ms(void);

/* pread(), file_read_at() and sendfile() between those two calls. The socket must not block. */
ssize_t blob_pread(int fd, void *ret_data, size_t bytes, off_t offset);
int blob_read_at(int fd, uint64_t offset, void *ret_data, size_t bytes);
ssize_t blob_sendfile(int socket, int fd, off_t *offset, size_t bytes);

/* Reads a block of some blob from the disk itself, so that a stall is noticed before a machine asks.
 * `sha256` remembers the blob from call to call, and is all zero at first. Returns 0, or the negative
 * errno if several blobs fail. The next call continues with others, until one is readable. */
int blob_watch_probe(struct blob_store *store, uint8_t sha256[32]);

#endif
