#include "ctl/image/transfer/image_room.h"

#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/image.h"
#include "proto/finding/node_state.h"

#include <string.h>

#define ROOM_ASKED_BYTES (UINT64_C(1) << 30) /* less is hashed in seconds */

static int compare_sizes(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

/* Sorted; heap. */
static uint64_t *sizes_held(const Pxe__ObjectList *versions, size_t *ret_count)
{
	uint64_t *sizes = mem_alloc(0); /* bsearch() does not accept NULL */
	size_t count = 0;

	for (size_t i = 0; i < versions->n_image_versions; i++) {
		const Pxe__ImageVersion *version = versions->image_versions[i];
		for (size_t k = 0; k < version->n_files; k++)
			ARRAY_PUSH(sizes, count, version->files[k]->bytes);
	}
	ARRAY_SORT(sizes, count, compare_sizes);
	*ret_count = count;
	return sizes;
}

/* Of versions that do not say what sizes their files have: all of them may be among ours. */
static uint64_t unlisted_bytes(const Pxe__ObjectList *versions)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < versions->n_image_versions; i++)
		if (versions->image_versions[i]->list_files != 0)
			bytes += versions->image_versions[i]->bytes;
	return bytes;
}

uint64_t image_room_needed(
	const Pxe__ObjectList *versions, const struct image_file_at *list, size_t count)
{
	uint64_t unlisted = unlisted_bytes(versions);
	size_t held_count;
	uint64_t *held = sizes_held(versions, &held_count), needed = 0;
	uint64_t *own = mem_calloc(count + 1, sizeof *own);

	for (size_t i = 0; i < count; i++)
		own[i] = list[i].bytes;
	qsort(own, count, sizeof *own, compare_sizes);
	for (size_t i = 0; i < count; i++) {
		bool is_new =
			(i == 0 || own[i] != own[i - 1]) &&
			bsearch(&own[i], held, held_count, sizeof *held, compare_sizes) == NULL;
		needed += is_new ? own[i] : 0;
	}
	free(own);
	free(held);
	return needed > unlisted ? needed - unlisted : 0;
}

static int judge(const struct ctl *ctl, const Pxe__Status *status, uint64_t needed)
{
	const Pxe__NodeStatus *self = client_status_node(status, status->node), *other = NULL;
	char need[SHOW_BYTES], room[SHOW_BYTES];

	if (self == NULL || self->free_bytes == 0 || self->free_bytes >= needed)
		return CTL_OK;
	for (size_t i = 0; i < status->n_nodes; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];
		if (!node->witness && node_is(node, NODE_OK) && node->free_bytes >= needed)
			other = node;
	}
	return ctl_fail_as(ctl, CTL_REFUSED,
		CODE(image_no_space__push,
			other != NULL ? ", or push to a node that has enough: --node " : "",
			other != NULL ? other->name : ""),
		"%s does not have enough disk space for the image: at least %s needed, %s free. "
		"Free some space",
		self->name, show_size(needed, need), show_size(self->free_bytes, room));
}

int image_room_check(struct ctl *ctl, const struct image_file_at *list, size_t count)
{
	const Pxe__ObjectList *versions;
	const Pxe__Status *status = NULL;
	uint64_t total = 0;
	int result;

	for (size_t i = 0; i < count; i++)
		total += list[i].bytes;
	if (total < ROOM_ASKED_BYTES)
		return CTL_OK;
	result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION, "", &versions);
	if (result == CTL_OK)
		result = client_status(ctl, &status);
	return result != CTL_OK ? result
				: judge(ctl, status, image_room_needed(versions, list, count));
}
