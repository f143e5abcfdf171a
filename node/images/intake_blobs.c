/* The blobs that are being pushed, found by their hash: there may be 100 000s. */
#include "node/images/intake_impl.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* A hash is as good as any number drawn. */
static struct intake_blob **bucket_of(const struct image_intake *intake, const uint8_t sha256[32])
{
	uint32_t number;

	memcpy(&number, sha256, sizeof number);
	return &intake->buckets[number & (intake->blob_room - 1)];
}

struct intake_blob *intake_blob_of(const struct image_intake *intake, const uint8_t sha256[32])
{
	struct intake_blob *blob = intake->blob_room == 0 ? NULL : *bucket_of(intake, sha256);

	while (blob != NULL && memcmp(blob->sha256, sha256, 32) != 0)
		blob = blob->same;
	return blob;
}

static void link_blob(struct image_intake *intake, struct intake_blob *blob)
{
	struct intake_blob **bucket = bucket_of(intake, blob->sha256);

	blob->same = *bucket;
	*bucket = blob;
}

static void grow(struct image_intake *intake)
{
	intake->blob_room = intake->blob_room == 0 ? 64 : 2 * intake->blob_room;
	intake->blobs =
		reallocarray(intake->blobs, intake->blob_room, sizeof(struct intake_blob *));
	free(intake->buckets);
	intake->buckets = calloc(intake->blob_room, sizeof(struct intake_blob *));
	if (intake->blobs == NULL || intake->buckets == NULL)
		abort();
	for (size_t i = 0; i < intake->blob_count; i++)
		link_blob(intake, intake->blobs[i]);
}

struct intake_blob *intake_blob_add(struct image_intake *intake, const uint8_t sha256[32])
{
	struct intake_blob *blob = mem_calloc(1, sizeof *blob);

	if (intake->blob_count == intake->blob_room)
		grow(intake);
	memcpy(blob->sha256, sha256, 32);
	blob->place = intake->blob_count;
	intake->blobs[intake->blob_count++] = blob;
	link_blob(intake, blob);
	return blob;
}

void intake_blob_forget(struct image_intake *intake, struct intake_blob *blob)
{
	struct intake_blob **at = bucket_of(intake, blob->sha256);

	while (*at != blob)
		at = &(*at)->same;
	*at = blob->same;
	assert(intake->blobs[blob->place] == blob);
	intake->blobs[blob->place] = intake->blobs[--intake->blob_count];
	intake->blobs[blob->place]->place = blob->place;
	free(blob);
}
