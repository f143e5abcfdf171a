#include "node/outbound/dns/dns_hosts.h"

#include "node/log/log.h"
#include "node/outbound/dns/dns_called.h"
#include "node/outbound/dns/dns_follow.h"
#include "node/outbound/dns/dns_hosts_text.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "store/transport/timer_grid.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define HOSTS_TICK_MS      100
#define HOSTS_BUSY_TICK_MS 1     /* packets are handled between two slices */
#define HOSTS_SLICE        4000  /* entries that one tick accepts or copies */
#define HOSTS_PAUSE_MS     500   /* between two writes, because each makes the DNS server reload */
#define HOSTS_RESCAN_MS    60000 /* without a quorum, since no event ends a lease of the journal */

struct dns_hosts {
	uv_timer_t tick;
	struct dns_hosts_config config;
	char *path;
	bool is_on;
	bool is_stale; /* the file may differ from the plan, or exist although the setting is off */
	bool is_copying, is_writing, is_closed;
	int failure; /* see dns_hosts_errno() */
	uint64_t written_ms, scanned_ms;
	struct dns_plan plan;
	struct dns_follow follow;

	/* The worker owns these while is_writing. */
	uv_work_t work;
	struct dns_hosts_copy copy;
	bool removes;
	int result;
	char error[256];
};

/* ---- the file */

static void write_hosts(uv_work_t *work)
{
	struct dns_hosts *hosts = work->data;

	hosts->result = 0;
	if (hosts->removes) {
		(void)unlink(hosts->path);
		return;
	}
	char *text = dns_hosts_text(&hosts->copy), *old = NULL;

	if (file_read_text(hosts->path, strlen(text), &old, NULL, 0) != 0 || strcmp(text, old) != 0)
		hosts->result = file_replace_text(
			hosts->path, 0644, text, hosts->error, sizeof hosts->error);
	free(old);
	free(text);
}

static void free_hosts(struct dns_hosts *hosts)
{
	dns_hosts_copy_fini(&hosts->copy);
	free(hosts->path);
	free(hosts);
}

static void on_hosts_written(uv_work_t *work, int status)
{
	struct dns_hosts *hosts = work->data;
	const bool has_failed = hosts->result != 0;
	(void)status;

	if (has_failed && hosts->failure == 0)
		log_warn(
			"the hosts file is out of date, so new names do not resolve on this node: %s",
			hosts->error);
	else if (!has_failed && hosts->failure != 0 && !hosts->removes)
		log_info("the hosts file is up to date again");
	hosts->failure = -hosts->result;
	hosts->is_stale = hosts->is_stale || has_failed;
	hosts->is_writing = false;
	hosts->written_ms = uv_now(work->loop);
	if (hosts->is_closed)
		free_hosts(hosts);
}

int dns_hosts_errno(const struct dns_hosts *hosts)
{
	return hosts->failure;
}

const struct dns_plan *dns_hosts_plan(
	const struct dns_hosts *hosts, const char **ret_path, bool *ret_is_behind)
{
	const Pxe__Settings *settings = model_settings(replica_model(hosts->config.replica));

	if (settings == NULL || !settings->hosts_file)
		return NULL;
	*ret_path = hosts->path;
	*ret_is_behind = !hosts->is_on || hosts->is_stale || hosts->is_writing ||
			 !dns_follow_is_up_to_date(&hosts->follow);
	return &hosts->plan;
}

static void start_writing(struct dns_hosts *hosts)
{
	hosts->is_copying = hosts->is_stale = false;
	hosts->is_writing = true;
	hosts->removes = !hosts->is_on;
	(void)uv_queue_work(hosts->tick.loop, &hosts->work, write_hosts, on_hosts_written);
}

/* ---- the names */

static void look_for_hosts(void *ctx, ipaddr ip)
{
	struct dns_hosts *hosts = ctx;
	const struct model *model = replica_model(hosts->config.replica);
	Pxe__ClientInfo who;

	if (!hosts->config.lease_of_ip(hosts->config.journal, ip, &who) ||
		!dns_look_isolated(&hosts->plan, model, ip, &who, model_stamp_ms(model)))
		dns_look(&hosts->plan, model, ip, model_stamp_ms(model));
}

static void on_journal_entry(void *ctx, ipaddr ip)
{
	dns_follow_note(&((struct dns_hosts *)ctx)->follow, ip);
}

void dns_hosts_on_record(struct dns_hosts *hosts, const uint8_t *key, size_t key_bytes)
{
	if (hosts->is_on)
		dns_follow_on_record(
			&hosts->follow, replica_model(hosts->config.replica), key, key_bytes);
}

static void switch_hosts(struct dns_hosts *hosts, bool is_on)
{
	hosts->is_on = is_on;
	hosts->is_stale = true;
	dns_follow_stop(&hosts->follow, hosts->tick.loop);
	hosts->plan.has_bare_names = true;
	hosts->follow.list_due = is_on;
	hosts->config.watch_journal(hosts->config.journal, is_on ? on_journal_entry : NULL, hosts);
}

/* Returns true if work is left. */
static bool follow_names(struct dns_hosts *hosts, const struct model *model)
{
	const uint64_t now_ms = uv_now(hosts->tick.loop);

	if (now_ms - hosts->scanned_ms >= HOSTS_RESCAN_MS) {
		struct replica_view view;

		replica_get_view(hosts->config.replica, &view);
		hosts->follow.scan_due = hosts->follow.scan_due || !view.has_quorum;
		hosts->scanned_ms = now_ms;
	}
	dns_follow_step(&hosts->follow, model);
	const size_t count = dns_plan_accept(
		&hosts->plan, HOSTS_SLICE, (uint32_t)(model_stamp_ms(model) / 1000));

	hosts->is_stale = hosts->is_stale || count > 0;
	if (!hosts->follow.is_listing)
		dns_plan_filled(&hosts->plan);
	return count == HOSTS_SLICE || !dns_follow_is_up_to_date(&hosts->follow);
}

/* The plan does not change while it is copied, so that a name that moves appears exactly once. Returns
 * true if work is left. */
static bool step_hosts(struct dns_hosts *hosts)
{
	const struct model *model = replica_model(hosts->config.replica);
	const Pxe__Settings *settings = model_settings(model);

	if (hosts->is_copying) {
		if (dns_hosts_copy_more(&hosts->copy, &hosts->plan, HOSTS_SLICE))
			start_writing(hosts);
		return true;
	}
	if (settings == NULL) /* a new or healing node, which keeps the file that it has */
		return false;
	if (settings->hosts_file != hosts->is_on)
		switch_hosts(hosts, settings->hosts_file);
	const bool is_busy = hosts->is_on && follow_names(hosts, model);

	hosts->is_copying = hosts->is_stale && !hosts->is_writing && !hosts->follow.is_listing &&
			    uv_now(hosts->tick.loop) - hosts->written_ms >= HOSTS_PAUSE_MS;
	return is_busy || hosts->is_copying;
}

static void on_hosts_tick(uv_timer_t *timer)
{
	timer_grid_align(timer, on_hosts_tick);
	if (!step_hosts(timer->data))
		return;
	uv_update_time(timer->loop);
	(void)uv_timer_start(timer, on_hosts_tick, HOSTS_BUSY_TICK_MS, HOSTS_TICK_MS);
}

struct dns_hosts *dns_hosts_open(const struct dns_hosts_config *config)
{
	struct dns_hosts *hosts = mem_calloc(1, sizeof *hosts);

	hosts->config = *config;
	hosts->path = mem_printf("%s/" DNS_HOSTS_FILE, config->directory);
	hosts->is_stale = true;
	hosts->follow =
		(struct dns_follow){.plan = &hosts->plan, .look = look_for_hosts, .ctx = hosts};
	dns_plan_init(&hosts->plan);
	uv_timer_init(config->loop, &hosts->tick);
	hosts->tick.data = hosts->work.data = hosts;
	(void)uv_timer_start(&hosts->tick, on_hosts_tick, 0, HOSTS_TICK_MS);
	return hosts;
}

static void on_hosts_closed(uv_handle_t *handle)
{
	struct dns_hosts *hosts = handle->data;

	hosts->is_closed = true;
	if (!hosts->is_writing)
		free_hosts(hosts);
}

void dns_hosts_close(struct dns_hosts *hosts)
{
	hosts->config.watch_journal(hosts->config.journal, NULL, NULL);
	dns_follow_fini(&hosts->follow);
	uv_close((uv_handle_t *)&hosts->tick, on_hosts_closed);
}
