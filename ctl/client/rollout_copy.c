#include "ctl/client/rollout_copy.h"

#include "ctl/client/client.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_oneof.h"

#define KEEP_MS 2000

static int ask(struct ctl *ctl, Pxe__RolloutQuery *query, const Pxe__RolloutList **ret_list)
{
	const Pxe__AdminReply *reply;
	int result;

	query->consistent = ctl->reads_newest;
	result = client_try_request(ctl, &query->base, PXE__ADMIN_REPLY__BODY_ROLLOUT_LIST, &reply);
	*ret_list = result == CTL_OK ? reply->rollout_list : NULL;
	return result;
}

int rollout_list(struct ctl *ctl, const Pxe__RolloutList **ret_list)
{
	Pxe__RolloutQuery query = PXE__ROLLOUT_QUERY__INIT;

	return ask(ctl, &query, ret_list);
}

int rollout_change_send(struct ctl *ctl, Pxe__RolloutChange *change)
{
	Pxe__Command command = msg_command(&change->base);
	struct client_done done;

	return client_try_change(ctl, &command, &done, NULL, 0);
}

int rollout_change(struct ctl *ctl, uint64_t number, Pxe__RolloutAction action)
{
	Pxe__RolloutChange change = PXE__ROLLOUT_CHANGE__INIT;

	change.number = number;
	change.action = action;
	return rollout_change_send(ctl, &change);
}

int rollout_read_replan(struct ctl *ctl, uint64_t number, Pxe__RolloutReplan **ret_replan)
{
	Pxe__RolloutQuery query = PXE__ROLLOUT_QUERY__INIT;
	const Pxe__RolloutList *list;

	query.number = number;
	query.first = ROLLOUT_HOSTS_MAX;
	query.replans = true;
	const int result = ask(ctl, &query, &list);

	*ret_replan = result == CTL_OK ? list->replan : NULL;
	return result;
}

/* ---- one rollout */

/* After a restore, the number may belong to another rollout. */
static int check_page(
	const struct ctl *ctl, const struct rollout_copy *copy, const Pxe__RolloutList *page)
{
	const Pxe__Rollout *rollout = page->n_rollouts == 1 ? page->rollouts[0] : NULL;

	if (rollout == NULL || rollout->options == NULL || rollout->total > ROLLOUT_HOSTS_MAX)
		return client_set_error(ctl, CTL_REFUSED, CLIENT_MALFORMED);
	for (size_t i = 0; i < page->n_hosts; i++)
		if (page->hosts[i]->position >= rollout->total)
			return client_set_error(ctl, CTL_REFUSED, CLIENT_MALFORMED);
	if (copy->rollout != NULL && (copy->rollout->total != rollout->total ||
					     copy->rollout->started_ms != rollout->started_ms))
		return client_set_error(ctl, CTL_NOT_FOUND,
			"the rollout no longer exists: see pxectl rollout list");
	return CTL_OK;
}

static void take_rollout(struct rollout_copy *copy, const Pxe__RolloutList *page)
{
	if (copy->rollout == NULL)
		copy->hosts = mem_calloc(page->rollouts[0]->total + 1, sizeof(Pxe__RolloutHost *));
	pxe__rollout__free_unpacked(copy->rollout, NULL);
	copy->rollout = msg_copy(&page->rollouts[0]->base);
	copy->now_ms = page->now_ms;
	copy->profile_changed = page->profile_changed;
}

static void take_hosts(struct rollout_copy *copy, const Pxe__RolloutList *page)
{
	Pxe__RolloutHost **old = mem_calloc(page->n_hosts + 1, sizeof(Pxe__RolloutHost *));

	for (size_t i = 0; i < page->n_hosts; i++) {
		old[i] = copy->hosts[page->hosts[i]->position];
		copy->hosts[page->hosts[i]->position] = msg_copy(&page->hosts[i]->base);
	}
	for (size_t i = 0; i < page->n_hosts; i++) {
		if (copy->on_host != NULL)
			copy->on_host(copy->ctx, old[i], page->hosts[i]);
		pxe__rollout_host__free_unpacked(old[i], NULL);
	}
	free(old);
}

/* Later pages may be newer than the first one, so its time is where the next update begins. */
int rollout_copy_update(struct ctl *ctl, struct rollout_copy *copy)
{
	Pxe__RolloutQuery query = PXE__ROLLOUT_QUERY__INIT;
	const size_t mark = client_mark(ctl);
	const Pxe__RolloutList *page;
	uint64_t stamp_ms = 0;
	int result;

	query.number = copy->number;
	query.since_ms = copy->since_ms;
	while ((result = ask(ctl, &query, &page)) == CTL_OK &&
		(result = check_page(ctl, copy, page)) == CTL_OK) {
		if (query.first == 0) {
			take_rollout(copy, page);
			stamp_ms = page->stamp_ms;
		}
		take_hosts(copy, page);
		if (page->next <= query.first)
			break;
		query.first = page->next;
	}
	client_release(ctl, mark);
	for (uint32_t i = 0; result == CTL_OK && i < copy->rollout->total; i++)
		if (copy->hosts[i] == NULL)
			result = client_set_error(ctl, CTL_REFUSED, CLIENT_MALFORMED);
	if (result == CTL_OK)
		copy->since_ms = stamp_ms;
	return result;
}

void rollout_copy_keep(struct ctl *ctl, struct rollout_copy *copy)
{
	const Pxe__Rollout *rollout = copy->rollout;
	const bool is_awaited =
		rollout != NULL && rollout_room(rollout) > 0 && rollout->awaits_client;

	if (!is_awaited && clock_now_ms() < copy->kept_ms + KEEP_MS)
		return;
	copy->kept_ms = clock_now_ms();
	(void)rollout_change(ctl, copy->number, ROLLOUT_ACTION(KEEP));
}

void rollout_copy_fini(struct rollout_copy *copy)
{
	for (uint32_t i = 0; copy->rollout != NULL && i < copy->rollout->total; i++)
		pxe__rollout_host__free_unpacked(copy->hosts[i], NULL);
	free(copy->hosts);
	pxe__rollout__free_unpacked(copy->rollout, NULL);
	*copy = (struct rollout_copy){0};
}

Pxe__RolloutList rollout_copy_message(const struct rollout_copy *copy)
{
	Pxe__RolloutList list = PXE__ROLLOUT_LIST__INIT;

	list.rollouts = (Pxe__Rollout **)(uintptr_t)&copy->rollout; /* only read */
	list.n_rollouts = 1;
	list.hosts = copy->hosts;
	list.n_hosts = copy->rollout->total;
	list.now_ms = copy->now_ms;
	list.stamp_ms = copy->since_ms;
	list.profile_changed = copy->profile_changed;
	return list;
}

/* ---- the hosts of all rollouts */

static void add_waiting(struct text_set *names, const struct rollout_copy *copy)
{
	for (uint32_t i = 0; i < copy->rollout->total; i++) {
		const Pxe__RolloutHost *host = copy->hosts[i];

		if (host->state == ROLLOUT_HOST(WAITING))
			text_set_add(names, host->host);
	}
}

int rollout_read_waiting(struct ctl *ctl, struct text_set *ret_hosts)
{
	const Pxe__RolloutList *list;
	int result = rollout_list(ctl, &list);

	*ret_hosts = (struct text_set){0};
	for (size_t i = 0; result == CTL_OK && i < list->n_rollouts; i++) {
		const Pxe__Rollout *rollout = list->rollouts[i];
		struct rollout_copy copy = {.number = rollout->number};

		if (rollout->state == ROLLOUT_STATE(CANCELLED) || !rollout->erases ||
			rollout->waiting == 0)
			continue;
		result = rollout_copy_update(ctl, &copy);
		if (result == CTL_OK)
			add_waiting(ret_hosts, &copy);
		else if (result == CTL_NOT_FOUND)
			result = CTL_OK; /* the history has just dropped it */
		rollout_copy_fini(&copy);
	}
	return result;
}
