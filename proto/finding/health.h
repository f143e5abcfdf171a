/* proto/finding/health.h: the health of the cluster, as a verdict with reasons or in a few words. Pure. */
#ifndef PROTO_FINDING_HEALTH_H
#define PROTO_FINDING_HEALTH_H

#include "proto/finding/finding.h"

/* The kind of the only warning with which a healthy cluster may not be ready yet. */
#define HEALTH_SOLE_COPY "sole_copy"

/* Appends the reasons behind Status.health; none if it is "healthy". Returns whether the cluster is
 * ready: the nodes are up, agree and await no second copy, although there may be problems. */
bool health_of(const Pxe__Status *status, struct findings *reasons);
/* Appends what does not make the cluster unhealthy: a sole copy, and limits that are nearly used up. */
void health_warnings(const Pxe__Status *status, struct findings *warnings);
/* The output of `pxectl health -o json` and of the HTTP API; the caller frees it. */
char *health_json(bool is_ready, const struct findings *reasons, const struct findings *warnings,
	bool is_indented);

/* A Status in a few words. `pxectl top` calls these functions, and the web page
 * gets their results as the members `summary` and `severity`. Pure. */

#define SUMMARY_BYTES      1024
#define SUMMARY_PART_BYTES 200 /* for a node or a service address */

/* Each writes a text, and returns FINDING_OK, FINDING_WARN or FINDING_BAD. */
enum finding_level summary_of_cluster(const Pxe__Status *status, char ret_text[SUMMARY_BYTES]);
enum finding_level summary_of_node(const Pxe__NodeStatus *node, char ret_text[SUMMARY_PART_BYTES]);

#endif
