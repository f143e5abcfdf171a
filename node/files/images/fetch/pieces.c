#include "node/files/images/fetch/pieces.h"

#include <assert.h>
#include <string.h>

#define PIECES_LATE_MS  100 /* and twice what a piece takes */
#define PIECES_USUAL_MS 500 /* until one came */

static uint64_t number_of(const struct pieces *pieces, uint64_t at)
{
	return (at - pieces->begin) / PIECES_BYTES;
}

static uint64_t begin_of(const struct pieces *pieces, uint64_t number)
{
	return pieces->begin + number * PIECES_BYTES;
}

static uint64_t end_of(const struct pieces *pieces, uint64_t number)
{
	uint64_t end = begin_of(pieces, number + 1);

	return end < pieces->end ? end : pieces->end;
}

void pieces_init(struct pieces *pieces, uint64_t begin, uint64_t end, uint8_t *memory)
{
	assert(begin < end && memory != NULL);
	*pieces = (struct pieces){.begin = begin,
		.end = end,
		.written = begin,
		.memory = memory,
		.usual_ms = PIECES_USUAL_MS};
}

/* Nobody is asked for the rest of it. */
static bool is_open(const struct pieces *pieces, uint64_t number)
{
	const struct piece *piece = &pieces->piece[number % PIECES_MAX];

	return piece->askers == 0 &&
	       begin_of(pieces, number) + piece->came < end_of(pieces, number);
}

static bool is_late(const struct pieces *pieces, uint64_t now_ms)
{
	const struct piece *first = &pieces->piece[number_of(pieces, pieces->written) % PIECES_MAX];
	uint64_t since_ms =
		first->asked_ms > pieces->front_since_ms ? first->asked_ms : pieces->front_since_ms;

	return first->askers == 1 && now_ms > since_ms + 2 * pieces->usual_ms + PIECES_LATE_MS;
}

bool pieces_next(const struct pieces *pieces, uint64_t now_ms, struct pieces_range *ret_range)
{
	uint64_t first = number_of(pieces, pieces->written), last = first + PIECES_MAX, i = first;

	if (pieces->written == pieces->end)
		return false;
	while (i < last && begin_of(pieces, i) < pieces->end && !is_open(pieces, i))
		i++;
	if (i < last && begin_of(pieces, i) < pieces->end) {
		ret_range->from = begin_of(pieces, i) + pieces->piece[i % PIECES_MAX].came;
		ret_range->to = end_of(pieces, i);
		return true;
	}
	if (!is_late(pieces, now_ms))
		return false;
	*ret_range = (struct pieces_range){.from = pieces->written, .to = end_of(pieces, first)};
	return true;
}

void pieces_ask(struct pieces *pieces, const struct pieces_range *range, uint64_t now_ms)
{
	uint64_t number = number_of(pieces, range->from);
	struct piece *piece = &pieces->piece[number % PIECES_MAX];

	assert(range->from >= pieces->written && range->to == end_of(pieces, number));
	piece->askers++;
	piece->asked_ms = now_ms;
}

void pieces_end(
	struct pieces *pieces, const struct pieces_range *range, uint64_t took_ms, bool whole)
{
	struct piece *piece = &pieces->piece[number_of(pieces, range->from) % PIECES_MAX];

	if (whole && range->to - range->from == PIECES_BYTES)
		pieces->usual_ms = took_ms;
	if (range->to <= pieces->written)
		return; /* its place is another one's */
	assert(piece->askers > 0);
	piece->askers--;
}

size_t pieces_take(
	struct pieces *pieces, uint64_t at, const void *data, size_t bytes, size_t *ret_write)
{
	uint64_t number = number_of(pieces, at), left = end_of(pieces, number) - at;
	struct piece *piece = &pieces->piece[number % PIECES_MAX];
	uint64_t offset = at - begin_of(pieces, number), known;

	assert(at >= pieces->begin && at < pieces->end && bytes > 0);
	bytes = bytes < left ? bytes : (size_t)left;
	if (at < pieces->written)
		return bytes < pieces->written - at ? bytes : (size_t)(pieces->written - at);
	if (at == pieces->written) {
		*ret_write = bytes;
		return 0;
	}
	/* Who asks begins where the others were; they may have gone on. */
	assert(number < number_of(pieces, pieces->written) + PIECES_MAX && offset <= piece->came);
	known = piece->came - offset;
	if (bytes > known) {
		memcpy(pieces->memory + number % PIECES_MAX * PIECES_BYTES + piece->came,
			(const uint8_t *)data + known, bytes - known);
		piece->came += bytes - known;
	}
	return bytes;
}

const uint8_t *pieces_waiting(const struct pieces *pieces, size_t *ret_bytes)
{
	uint64_t number = number_of(pieces, pieces->written);
	const struct piece *piece = &pieces->piece[number % PIECES_MAX];
	uint64_t offset = pieces->written - begin_of(pieces, number);

	if (pieces->written == pieces->end || piece->came <= offset)
		return NULL;
	*ret_bytes = (size_t)(piece->came - offset);
	return pieces->memory + number % PIECES_MAX * PIECES_BYTES + offset;
}

void pieces_wrote(struct pieces *pieces, size_t bytes, uint64_t now_ms)
{
	uint64_t number = number_of(pieces, pieces->written);
	struct piece *piece = &pieces->piece[number % PIECES_MAX];

	assert(bytes <= end_of(pieces, number) - pieces->written);
	pieces->written += bytes;
	if (pieces->written < end_of(pieces, number)) {
		if (piece->came < pieces->written - begin_of(pieces, number))
			piece->came = pieces->written - begin_of(pieces, number);
		return;
	}
	*piece = (struct piece){0}; /* the place of another one */
	pieces->front_since_ms = now_ms;
}
