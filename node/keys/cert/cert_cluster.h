/* node/keys/cert/cert_cluster.h: the names and addresses of a cluster, for its certificates.
 *
 * Loop thread. Pure but for cert_cluster_scope(), which reads this host's interfaces.
 */
#ifndef NODE_KEYS_CERT_CERT_CLUSTER_H
#define NODE_KEYS_CERT_CERT_CLUSTER_H

#include "node/keys/cert/cert.h"
#include "store/model/model.h"

/* What a node's certificate is for: its names and addresses, and all service addresses. */
void cert_cluster_names(
	const Pxe__Settings *settings, const Pxe__Member *member, struct cert_names *ret_names);
/* The addresses at which booting machines reach the node: its own, and all service addresses. */
void cert_cluster_addresses(
	const Pxe__Settings *settings, const Pxe__Member *member, struct cert_names *ret_names);

/* Adds to a new authority's scope what the nodes need now, and what nodes and service addresses
 * that are added later will probably need: the networks of the present addresses, the cluster's
 * domain, and node names with neighbouring numbers. What does not fit is left out. The model must
 * have settings. */
void cert_cluster_scope(const struct model *model, struct cert_scope *scope);

#endif
