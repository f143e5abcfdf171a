/* The puller's interface and its timer. */
#include "node/files/images/puller/puller_impl.h"

#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "store/model/state/record.h"
#include "store/transport/timer_grid.h"

#include <assert.h>

#define PULLER_TICK_MS 500
#define PULLER_WAKE_MS 50

static void on_tick(uv_timer_t *timer)
{
	struct image_puller *puller = timer->data;

	puller_step(puller);
	puller_verify_step(puller);
	puller_collect_step(puller);
	puller_check_step(puller);
	puller_test_step(puller);
	timer_grid_start(timer, on_tick, PULLER_TICK_MS);
}

int image_puller_open(const struct image_puller_config *config, struct image_puller **ret_puller)
{
	struct image_puller *puller;

	assert(config != NULL && config->loop != NULL && config->blobs != NULL &&
		config->guard != NULL && config->relays != NULL);
	assert(config->cluster.model != NULL && config->cluster.is_live != NULL &&
		config->cluster.is_leader != NULL && config->cluster.propose != NULL &&
		ret_puller != NULL);
	puller = mem_calloc(1, sizeof *puller);
	puller->config = *config;
	blob_store_share(config->blobs);
	atomic_init(&puller->stop, false);
	puller->references = 1;
	puller->woken = true;
	puller->collect_ms = clock_now_ms();
	uv_timer_init(config->loop, &puller->tick);
	puller->tick.data = puller;
	uv_timer_start(&puller->tick, on_tick, PULLER_WAKE_MS, 0);
	*ret_puller = puller;
	return 0;
}

void image_puller_on_record(struct image_puller *puller, const uint8_t *key, size_t key_bytes)
{
	if (key_bytes > 0 && key[0] != RECORD_IMAGE && key[0] != RECORD_IMAGE_VERSION &&
		key[0] != RECORD_MEMBER)
		return;
	puller->woken = true;
	uv_timer_start(&puller->tick, on_tick, PULLER_WAKE_MS, 0);
}

int image_puller_verify(
	struct image_puller *puller, const char *image, image_puller_verified_cb *done, void *ctx)
{
	int err = puller_check_begin(puller, image, done, ctx);

	if (err == 0)
		uv_timer_start(&puller->tick, on_tick, PULLER_WAKE_MS, 0);
	return err;
}

void image_puller_get_stats(const struct image_puller *puller, struct image_puller_stats *ret_stats)
{
	*ret_stats = puller->stats;
}

static void on_closed(uv_handle_t *handle)
{
	puller_unreference(handle->data);
}

void image_puller_close(struct image_puller *puller)
{
	assert(!puller->closing);
	puller->closing = true;
	atomic_store(&puller->stop, true);
	puller_check_end(puller);
	uv_close((uv_handle_t *)&puller->tick, on_closed);
}
