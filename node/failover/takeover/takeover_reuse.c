#include "node/failover/takeover/takeover_reuse.h"

#include "node/failover/takeover/takeover_impl.h"
#include "node/failover/takeover/takeover_socket.h"

bool takeover_reuse_is_found(struct takeover *takeover, const struct tcp_connection *ends)
{
	if (!takeover_table_may_have(takeover, ends))
		return false;
	pthread_mutex_lock(&takeover->lock);
	bool is_found = takeover_table_find(takeover, ends) != NULL;

	pthread_mutex_unlock(&takeover->lock);
	return is_found;
}

/* A silent member counts too, because a third node may have relayed the record to it. */
static bool is_ended_everywhere(const struct takeover *takeover, const struct takeover_entry *entry)
{
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++)
		if (takeover->peer[i].id != 0 && (entry->knows_end >> i & 1) == 0)
			return false;
	return entry->record.is_ended;
}

static bool may_match(struct takeover_entry *entry, int fd)
{
	uint32_t sequence = 0;
	bool is_known = takeover_socket_client_sequence(fd, &sequence);

	if (entry->sender != NULL) /* its thread has yet to notice the end */
		takeover_table_trace(entry, takeover_now_ms());
	for (const struct takeover_trace *trace = entry->traces; trace != NULL;
		trace = trace->older)
		if (!is_known || takeover_record_is_confusable(trace->client_sequence, sequence))
			return true;
	return false;
}

bool takeover_reuse_clear(struct takeover *takeover, int fd, const struct tcp_connection *ends)
{
	pthread_mutex_lock(&takeover->lock);
	struct takeover_entry *entry = takeover_table_find(takeover, ends);
	bool is_clear =
		entry == NULL || is_ended_everywhere(takeover, entry) || !may_match(entry, fd);

	if (!is_clear)
		takeover_table_end(takeover, entry);
	pthread_mutex_unlock(&takeover->lock);
	return is_clear;
}
