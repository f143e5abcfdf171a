#include "node/outbound/dns/dns_follow.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "store/model/lookup/lookup_sibling.h"
#include "store/model/state/record.h"

#include <stdlib.h>

#define FOLLOW_SLICE       500 /* addresses of one step */
#define FOLLOW_CHANGED_MAX (1u << 20)

void dns_follow_note(struct dns_follow *follow, ipaddr ip)
{
	if (follow->changed_count < FOLLOW_CHANGED_MAX) {
		ARRAY_PUSH(follow->changed, follow->changed_count, ip);
	} else { /* check all addresses later instead */
		follow->changed_count = 0;
		follow->list_due = true;
	}
}

/* A Settle can remove the mark of a release before the next step. The lease then resembles one that
 * ran out, which keeps its name, so a released lease is looked at immediately. */
static void note_address(struct dns_follow *follow, const struct model *model, ipaddr ip)
{
	struct model_sibling siblings[MODEL_SIBLINGS_MAX];
	struct lease lease;

	for (size_t i = model_siblings_of_lease(model, ip, siblings); i-- > 0;)
		dns_follow_note(follow, siblings[i].ip);
	if (model_lease_of_ip(model, ip, &lease) && lease.since_ms != 0 && lease.released_ms != 0)
		follow->look(follow->ctx, ip);
	else
		dns_follow_note(follow, ip);
}

void dns_follow_on_record(
	struct dns_follow *follow, const struct model *model, const uint8_t *key, size_t key_bytes)
{
	if (key_bytes == 0)
		follow->list_due = true;
	else if ((key[0] == RECORD_LEASE || key[0] == RECORD_HOST_IP) &&
		 ip_read(key + 1, key_bytes - 1) != 0)
		note_address(follow, model, ip_read(key + 1, key_bytes - 1));
	else if (key[0] == RECORD_HOST || key[0] == RECORD_SUBNET || key[0] == RECORD_SETTINGS ||
		 key[0] == RECORD_MEMBER)
		follow->scan_due = true;
}

static void list_next(struct dns_follow *follow, const struct model *model, size_t max)
{
	ipaddr ips[FOLLOW_SLICE];
	size_t count = model_next_ips(model, &follow->list, ips, max);

	for (size_t i = 0; i < count; i++)
		follow->look(follow->ctx, ips[i]);
	follow->is_listing = count > 0;
}

/* Addresses keep their place in the table, so a scan meets each that is there all the time; a new
 * one is looked at when it comes. */
static void scan_next(struct dns_follow *follow, size_t max)
{
	const struct hash_table *table = &follow->plan->addresses;

	for (size_t i = 0; i < max && follow->scan_at < table->node_end; i++) {
		const struct dns_address *address = table->nodes[follow->scan_at++].item;
		if (address != NULL)
			follow->look(follow->ctx, address->ip);
	}
	follow->is_scanning = follow->scan_at < table->node_end;
}

void dns_follow_step(struct dns_follow *follow, const struct model *model)
{
	size_t left = FOLLOW_SLICE;

	if (follow->list_due) {
		follow->list_due = false;
		follow->scan_due = true; /* what is not there any more */
		follow->is_listing = true;
		follow->list = (struct model_ips){0};
	}
	for (; left > 0 && follow->changed_count > 0; left--)
		follow->look(follow->ctx, follow->changed[--follow->changed_count]);
	if (!follow->is_scanning && (follow->scan_due || follow->plan->scan_due)) {
		follow->scan_due = follow->plan->scan_due = false;
		follow->is_scanning = true;
		follow->scan_at = 0;
	}
	if (left == 0)
		return;
	if (follow->is_listing)
		list_next(follow, model, left);
	else if (follow->is_scanning)
		scan_next(follow, left);
}

bool dns_follow_is_up_to_date(const struct dns_follow *follow)
{
	return follow->changed_count == 0 && !follow->list_due && !follow->is_listing &&
	       !follow->scan_due && !follow->is_scanning;
}

struct old_plan {
	uv_work_t work;
	struct dns_plan plan;
};

static void release_plan(uv_work_t *work)
{
	dns_plan_fini(&((struct old_plan *)work->data)->plan);
}

static void on_plan_released(uv_work_t *work, int status)
{
	(void)status;
	free(work->data);
}

void dns_follow_stop(struct dns_follow *follow, uv_loop_t *loop)
{
	struct old_plan *old = mem_calloc(1, sizeof *old);

	old->work.data = old;
	old->plan = *follow->plan;
	dns_plan_init(follow->plan);
	(void)uv_queue_work(loop, &old->work, release_plan, on_plan_released);
	free(follow->changed);
	*follow =
		(struct dns_follow){.plan = follow->plan, .look = follow->look, .ctx = follow->ctx};
}

void dns_follow_fini(struct dns_follow *follow)
{
	dns_plan_fini(follow->plan);
	free(follow->changed);
}
