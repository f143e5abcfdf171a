#include "node/daemon/daemon_heard.h"

#include "node/files/tftp/tftp_handover.h"

#include <assert.h>
#include <string.h>

static struct daemon_heard_member *find(struct daemon_heard *heard, uint64_t id)
{
	for (size_t i = 0; i < heard->count; i++)
		if (heard->member[i].id == id)
			return &heard->member[i];
	return NULL;
}

void daemon_heard_set_members(
	struct daemon_heard *heard, const uint64_t *ids, size_t count, uint64_t now_ms)
{
	struct daemon_heard_member member[MODEL_MEMBERS_MAX];
	assert(count <= MODEL_MEMBERS_MAX);
	for (size_t i = 0; i < count; i++) {
		const struct daemon_heard_member *known = find(heard, ids[i]);
		member[i] = known != NULL ? *known
					  : (struct daemon_heard_member){
						    .id = ids[i], .since_ms = now_ms};
	}
	memcpy(heard->member, member, count * sizeof member[0]);
	heard->count = count;
}

void daemon_heard_on_sent(struct daemon_heard *heard, uint64_t number, uint64_t now_ms)
{
	assert(number > heard->sent);
	for (size_t i = 0; i < heard->count; i++)
		if (heard->member[i].number == heard->sent)
			heard->member[i].since_ms = now_ms;
	heard->sent = number;
}

void daemon_heard_on_answer(
	struct daemon_heard *heard, uint64_t from, uint64_t number, uint64_t now_ms)
{
	struct daemon_heard_member *member = find(heard, from);
	if (member == NULL || number <= member->number || number > heard->sent)
		return;
	member->number = number;
	member->since_ms = now_ms;
}

uint64_t daemon_heard_by_all(const struct daemon_heard *heard, uint64_t now_ms)
{
	uint64_t number = heard->sent;
	for (size_t i = 0; i < heard->count; i++) {
		const struct daemon_heard_member *member = &heard->member[i];
		if (member->number < number && now_ms - member->since_ms < TFTP_HANDOVER_FOLLOW_MS)
			number = member->number;
	}
	return number;
}
