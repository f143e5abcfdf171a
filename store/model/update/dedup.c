/* store/model/update/dedup.c: a command that comes twice is applied once.
 *
 * Proposals of nodes: a window per member over its sequence numbers; what has left the window below
 * is taken as seen. Requests of operators: their outcome is remembered, the oldest forgotten first.
 */
#include "proto/base/little_endian.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"
#include "proto/wording/event_text.h"
#include "store/model/lookup/lookup_request.h"
#include "store/model/update/mutate.h"
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#define DEDUP_BYTES (MODEL_WINDOW / 8)
#define DEDUP_WORDS (MODEL_WINDOW / 64)

_Static_assert(MODEL_WINDOW % 64 == 0, "the window is shifted in whole words");

static bool dedup_bit(const uint8_t *bits, uint64_t bit)
{
	return (bits[bit / 8] >> (bit % 8) & 1) != 0;
}

/* bit i becomes bit i + by. */
static void dedup_shift(uint8_t bits[DEDUP_BYTES], uint64_t by)
{
	uint64_t shifted[DEDUP_WORDS] = {0}, carry = 0;
	uint64_t words = by / 64;
	unsigned rest = (unsigned)(by % 64);
	for (uint64_t to = words; to < DEDUP_WORDS; to++) {
		uint64_t word = little_endian_64(bits + 8 * (to - words));
		shifted[to] = htole64(word << rest | carry);
		carry = rest == 0 ? 0 : word >> (64 - rest);
	}
	memcpy(bits, shifted, DEDUP_BYTES);
}

static void dedup_write(struct apply *a, uint64_t highest, const uint8_t bits[DEDUP_BYTES])
{
	Pxe__ProposerWindow *window = mem_alloc(sizeof(*window));
	pxe__proposer_window__init(window);
	window->origin = a->command->origin;
	window->incarnation = a->command->incarnation;
	window->highest_seq = highest;
	window->seen = message_data(bits, DEDUP_BYTES);
	mutate_put(a, RECORD_WINDOW, &window->base);
}

bool dedup_is_repeat(struct apply *a)
{
	uint64_t seq = a->command->seq;
	if (a->command->origin == 0 || model_member(a->model, a->command->origin) == NULL)
		return false;
	uint8_t key[RECORD_KEY_MAX], bits[DEDUP_BYTES] = {0};
	size_t key_bytes = record_key_u64(RECORD_WINDOW, a->command->origin, key);
	const Pxe__ProposerWindow *window =
		internal_find(a->model, RECORD_WINDOW, key + 1, key_bytes - 1);
	if (window != NULL && a->command->incarnation < window->incarnation)
		return true;
	if (window == NULL || a->command->incarnation > window->incarnation) {
		bits[0] = 1;
		dedup_write(a, seq, bits);
		return false;
	}
	uint64_t highest = window->highest_seq;
	if (window->seen.len == DEDUP_BYTES)
		memcpy(bits, window->seen.data, DEDUP_BYTES);
	if (seq > highest) {
		dedup_shift(bits, seq - highest);
		highest = seq;
	} else if (highest - seq >= MODEL_WINDOW || dedup_bit(bits, highest - seq)) {
		return true;
	}
	bits[(highest - seq) / 8] |= (uint8_t)(1u << ((highest - seq) % 8));
	dedup_write(a, highest, bits);
	return false;
}

bool dedup_answer(struct apply *a)
{
	ProtobufCBinaryData id = a->command->request_id;
	return id.len == 16 && model_request_result(a->model, id.data, a->result);
}

/* The text and the code stay outside the state, because another version may choose other ones. */
static void dedup_keep_result(struct model *model, const struct model_result *result)
{
	struct model_result **place =
		&model->request_results[model->request_next % MODEL_REQUESTS_MAX];
	free(*place);
	*place = result->detail[0] != '\0' ? mem_dup(result, sizeof *result) : NULL;
}

static char *dedup_text(const char *text, size_t most)
{
	char clean[MODEL_CHANGED_VALUE_MAX + 1];
	event_text_clean(text, clean, most + 1);
	return mem_strdup(clean);
}

/* As many as fit. */
static void dedup_changes(const Pxe__Asker *asker, Pxe__Asker *kept)
{
	size_t bytes = 0;
	for (; kept->n_changes < asker->n_changes; kept->n_changes++) {
		const Pxe__ChangedValue *change = asker->changes[kept->n_changes];
		bytes += MODEL_CHANGE_OVERHEAD_BYTES + strlen(change->object) +
			 strlen(change->key) + strlen(change->before) + strlen(change->after);
		if (bytes > MODEL_CHANGES_BYTES_MAX)
			break;
	}
	kept->changes_omitted =
		asker->changes_omitted + (uint32_t)(asker->n_changes - kept->n_changes);
	kept->changes = mem_calloc(kept->n_changes, sizeof(*kept->changes));
	for (size_t i = 0; i < kept->n_changes; i++) {
		Pxe__ChangedValue *change = kept->changes[i] =
			edit_new(&pxe__changed_value__descriptor);
		change->object = dedup_text(asker->changes[i]->object, MODEL_ASKED_MAX);
		change->key = dedup_text(asker->changes[i]->key, MODEL_ASKED_MAX);
		change->before = dedup_text(asker->changes[i]->before, MODEL_CHANGED_VALUE_MAX);
		change->after = dedup_text(asker->changes[i]->after, MODEL_CHANGED_VALUE_MAX);
	}
}

static Pxe__Asker *dedup_asker(const Pxe__Asker *asker)
{
	if (asker == NULL)
		return NULL;
	Pxe__Asker *kept = edit_new(&pxe__asker__descriptor);
	kept->who = dedup_text(asker->who, MODEL_ASKER_MAX);
	kept->from = dedup_text(asker->from, MODEL_ASKER_MAX);
	kept->what = dedup_text(asker->what, MODEL_ASKED_MAX);
	dedup_changes(asker, kept);
	return kept;
}

static void dedup_store(struct apply *a, const uint8_t id[16], const Pxe__Asker *asker)
{
	struct model *model = a->model;
	const Pxe__RequestOutcome *oldest =
		model->request_ring[model->request_next % MODEL_REQUESTS_MAX];
	if (oldest != NULL)
		mutate_remove_same(a, RECORD_REQUEST, &oldest->base);
	Pxe__RequestOutcome *outcome = edit_new(&pxe__request_outcome__descriptor);
	outcome->request_id = message_data(id, 16);
	outcome->verdict = (uint32_t)a->result->verdict;
	dedup_keep_result(model, a->result);
	outcome->revision = a->result->revision;
	outcome->at_ms = a->now_ms;
	outcome->id = a->result->id;
	outcome->number = model->request_next;
	outcome->asker = dedup_asker(asker);
	mutate_put(a, RECORD_REQUEST, &outcome->base);
}

void dedup_remember(struct apply *a)
{
	if (a->command->request_id.len == 16)
		dedup_store(a, a->command->request_id.data, a->command->asker);
}

void dedup_audit(struct apply *a, const Pxe__Asker *asker)
{
	uint8_t id[16] = "audit";
	for (unsigned i = 0; i < 8; i++)
		id[15 - i] = (uint8_t)(a->model->request_next >> 8 * i);
	if (model_request(a->model, id) == NULL)
		dedup_store(a, id, asker);
}
