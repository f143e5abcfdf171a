/* node/files/images/fetch/pieces.h: a blob whose bytes come from several sources at once: what is to be asked
 * for next, and what waits for its turn. Pure.
 *
 * The file grows from the front (blob.h). The next PIECES_MAX pieces may be asked for; bytes of the
 * first one are written as they come, those of the others wait in memory until it is their turn.
 *
 *      written          ask from here
 *   ======|---.......|-----------|......     = in the file   - came   . to come
 *         | piece 0  |  piece 1  | piece 2
 */
#ifndef NODE_FILES_IMAGES_PIECES_H
#define NODE_FILES_IMAGES_PIECES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PIECES_BYTES  (UINT64_C(4) << 20) /* of one */
#define PIECES_MAX    8
#define PIECES_MEMORY (PIECES_MAX * PIECES_BYTES)

struct pieces {
	uint64_t begin, end; /* what is to come of the blob */
	uint64_t written;
	uint8_t *memory; /* PIECES_MEMORY bytes, the caller's */
	struct piece {
		uint64_t came; /* bytes, from its beginning */
		unsigned askers;
		uint64_t asked_ms;
	} piece[PIECES_MAX];     /* by number, modulo PIECES_MAX */
	uint64_t front_since_ms; /* the first one is the first */
	uint64_t usual_ms;       /* what a piece takes */
};

/* Bytes of the blob: [from, to). */
struct pieces_range {
	uint64_t from, to;
};

void pieces_init(struct pieces *pieces, uint64_t begin, uint64_t end, uint8_t *memory);

/* What to ask the next source for: what nobody is asked for; or the rest of the first piece, from a
 * second one, when it is late and all others wait for it. False: nothing. */
bool pieces_next(const struct pieces *pieces, uint64_t now_ms, struct pieces_range *ret_range);
void pieces_ask(struct pieces *pieces, const struct pieces_range *range, uint64_t now_ms);
/* The request for it is over, `whole`: all of it came; what did not may be asked for again. */
void pieces_end(
	struct pieces *pieces, const struct pieces_range *range, uint64_t took_ms, bool whole);

/* Bytes came that are at `at` in the blob. Returns how many of them are dealt with: they were
 * known, or wait. 0: they are next, *ret_write of them are to be written, and then told of by
 * pieces_wrote(). */
size_t pieces_take(
	struct pieces *pieces, uint64_t at, const void *data, size_t bytes, size_t *ret_write);
/* What waited and is to be written now. NULL: nothing. */
const uint8_t *pieces_waiting(const struct pieces *pieces, size_t *ret_bytes);
void pieces_wrote(struct pieces *pieces, size_t bytes, uint64_t now_ms);

#endif
