/* ctl/client/endpoints.h: where nodes can be asked, and with which keys. Blocks on the disk. */
#ifndef CTL_CLIENT_ENDPOINTS_H
#define CTL_CLIENT_ENDPOINTS_H

#include "ctl/cli/ctl.h"
#include "ctl/client/link.h"

#define ENDPOINTS_MAX 20

struct endpoint {
	char url[160]; /* "ipc://..." or "tcp://..." */
	char name[64]; /* member's name, "" unknown */
	bool local;
};

struct endpoints {
	struct endpoint list[ENDPOINTS_MAX];
	size_t count;
	struct link_keys keys;
	bool have_keys; /* else only local ones can be dialled */
	char no_keys_why[400];
	char self[64];         /* this node's name; "" when this is no node */
	char cache_path[320];  /* DIRECTORY/endpoints; "" when there is none */
	char api_path[320];    /* where the cluster's API key is kept; "" nowhere */
	uint8_t known_key[32]; /* as it is there */
};

/* By --endpoint; else of the context that is said; else of the node here; else of the context in
 * use (context.h). Keys come from there, too, unless --key and --server-key name others. The exit
 * code; told on err unless CTL_OK. */
int endpoints_find(const struct ctl *ctl, struct endpoints *ret_endpoints);
/* Add the members that are not in the list yet. */
void endpoints_learn(struct endpoints *endpoints, Pxe__Member *const *members, size_t count);
/* The cluster's API key as a node told it, which proved that it is one: kept instead of the one that
 * we know. */
void endpoints_trust(struct endpoints *endpoints, const uint8_t *key, size_t bytes);
/* Keep the members for the time when this node's daemon does not answer. Does nothing where there
 * is no node. */
void endpoints_keep(const struct endpoints *endpoints, Pxe__Member *const *members, size_t count);

#endif
