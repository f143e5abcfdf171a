/* node/files/request/system/content_system.h: GET /@files/MAC, by which a diskless system fetches its files and
 * reports (ctl/image/root/root-client.sh). Any thread.
 *
 * The request must come from the machine's address and from a port below 1024, which only root can bind. It needs
 * no quorum. Its parameters:
 *
 *   state   boot: before systemd; start: it is up, and no node knows that yet; run; stop
 *   have    the version of its files; `seen` is the token that came with it last
 *   root    the root that it has booted, NAME@DIGITS; `once` is the number of its one-time boot
 *   error   why it could not install its files, or why its hook has failed
 *
 * The reply, whose entries are omitted if the machine has this version:
 *
 *   files VERSION TOKEN NODES
 *   DIGEST f|l|d MODE USER:GROUP BYTES /PATH      and then the bytes and a line feed, for each entry
 *   end VERSION
 *
 * The token names the revision of the configuration. While it stays the same, nothing is rendered. A node with
 * an older revision does not answer, so a machine never returns to older files.
 */
#ifndef NODE_FILES_REQUEST_SYSTEM_CONTENT_SYSTEM_H
#define NODE_FILES_REQUEST_SYSTEM_CONTENT_SYSTEM_H

#include "node/files/request/machine/content_boot.h"

content_handler_fn content_open_system;

#endif
