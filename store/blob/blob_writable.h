/* store/blob/blob_writable.h: whether the store accepts new files [P11]. Any thread. */
#ifndef STORE_BLOB_BLOB_WRITABLE_H
#define STORE_BLOB_BLOB_WRITABLE_H

#include "store/blob/blob.h"

/* Writes a small file and removes it. Blocks on the disk; only one call may run at a time. Without
 * `syncs`, it misses a device that hangs while the page cache still accepts writes. It then also
 * creates the file only every ten minutes, and otherwise checks that it could. */
void blob_writable_test(struct blob_store *store, bool syncs);
/* The positive errno of the last test, or ETIMEDOUT while a test hangs. 0 if the store is sound or
 * merely full. Never blocks. */
int blob_writable_errno(const struct blob_store *store);
const char *blob_writable_text(int error);
/* Does this negative result of a write, or of a download into the store, show a fault of the store? */
bool blob_writable_is_fault(int result);

#endif
