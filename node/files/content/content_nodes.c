/* The nodes that can serve files, as the loop last reported them. */
#include "node/files/content/content_impl.h"

#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"

#include <assert.h>
#include <stdio.h>

void content_source_set_nodes(struct content_source *source, const struct content_nodes *nodes)
{
	assert(source != NULL && nodes->live_count <= MODEL_MEMBERS_MAX);
	pthread_mutex_lock(&source->nodes_lock);
	source->nodes = *nodes;
	source->nodes_told = true;
	pthread_mutex_unlock(&source->nodes_lock);
}

bool content_source_get_nodes(struct content_source *source, struct content_nodes *ret_nodes)
{
	bool told;

	pthread_mutex_lock(&source->nodes_lock);
	told = source->nodes_told;
	*ret_nodes = source->nodes;
	pthread_mutex_unlock(&source->nodes_lock);
	return told;
}

bool content_node_is_live(const struct content_nodes *nodes, uint64_t id, const char *interface)
{
	uint32_t absent = 0;

	for (size_t i = 0; interface[0] != '\0' && i < MSG_INTERFACES_MAX; i++)
		if (strcmp(nodes->interfaces[i].name, interface) == 0)
			absent = nodes->interfaces[i].absent;
	for (size_t i = 0; i < nodes->live_count; i++)
		if (nodes->live[i] == id)
			return (absent >> i & 1) == 0;
	return false;
}
