/* node/boot/installed/vendor_data.h: the vendor-data that the agent writes beside a disk image. Pure, but
 * uses the heap.
 *
 * The nodes add move-seed.sh when they send the seed. It therefore also protects the installations of
 * older profiles and agents, and of profiles that have their own vendor-data. */
#ifndef NODE_BOOT_INSTALLED_VENDOR_DATA_H
#define NODE_BOOT_INSTALLED_VENDOR_DATA_H

#include <stdbool.h>

#define VENDOR_DATA_FILE "vendor-data"

/* Returns a MIME message with move-seed.sh as a boot hook, followed by the profile's rendered template,
 * which may be "". The caller frees it. */
char *vendor_data_wrap(const char *text);

/* Could this user-data run code before the vendor-data's hook, or disable that hook? It must then be
 * wrapped too. Other user-data stays as it is, because not every image reads it with cloud-init. */
bool vendor_data_is_bypassed(const char *user_data);

#endif
