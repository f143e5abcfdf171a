/* proto/finding/summary.h: a Status in a few words. `pxectl top` calls these functions, and the web page
 * gets their results as the members `summary` and `severity`. Pure. */
#ifndef PROTO_FINDING_SUMMARY_H
#define PROTO_FINDING_SUMMARY_H

#include "proto/finding/finding.h"

#define SUMMARY_BYTES      1024
#define SUMMARY_PART_BYTES 200 /* for a node or a service address */

/* Each writes a text, and returns FINDING_OK, FINDING_WARN or FINDING_BAD. */
enum finding_level summary_of_cluster(const Pxe__Status *status, char ret_text[SUMMARY_BYTES]);
enum finding_level summary_of_node(const Pxe__NodeStatus *node, char ret_text[SUMMARY_PART_BYTES]);

#endif
