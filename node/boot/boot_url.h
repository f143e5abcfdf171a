/* node/boot/boot_url.h: paths as parts of URLs. Pure. */
#ifndef NODE_BOOT_BOOT_URL_H
#define NODE_BOOT_BOOT_URL_H

#define BOOT_URL_PATH_BYTES (3 * 512) /* enough for any path that a node serves */

/* Percent-encodes everything but unreserved characters (RFC 3986 §2.3) and "/@+". Returns
 * ret_path; what does not fit is cut off. */
char *boot_url_path(const char *path, char ret_path[BOOT_URL_PATH_BYTES]);

#endif
