/* Lists arrive in parts. Concatenating the packed parts merges them. */
#include "ctl/cli/ctl_report.h"
#include "ctl/client/client_impl.h"

#include "ctl/cli/show.h"
#include "proto/base/array.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_copy.h"

#include <stdlib.h>
#include <string.h>

struct gathered {
	uint8_t *data;
	size_t bytes;
	Pxe__Selected *selected;
};

static bool gather(void *ctx, const Pxe__AdminReply *reply)
{
	struct gathered *all = ctx;

	if (reply->body_case == PXE__ADMIN_REPLY__BODY_SELECTED && all->selected == NULL)
		all->selected = msg_copy(&reply->selected->base);
	if (reply->body_case != PXE__ADMIN_REPLY__BODY_OBJECTS)
		return true;
	all->data = array_reserve(
		all->data, all->bytes + pxe__object_list__get_packed_size(reply->objects) + 1, 1);
	all->bytes += pxe__object_list__pack(reply->objects, all->data + all->bytes);
	return true;
}

static void restart(void *ctx)
{
	struct gathered *all = ctx;

	all->bytes = 0;
	pxe__selected__free_unpacked(all->selected, NULL);
	all->selected = NULL;
}

static void warn_stale(struct ctl *ctl, const Pxe__ObjectList *list)
{
	char when[SHOW_BYTES];

	if (list->stale && !ctl->told_stale) {
		ctl->told_stale = true;
		fprintf(ctl->err, "no quorum: %s's copy as of %s\n", client_answered(ctl),
			show_time_of_day(list->as_of_ms, when));
		ctl_record_remark(ctl, "warnings",
			&(struct report_remark){.kind = "stale",
				.advice = CODE(stale),
				.text = "the cluster has no quorum, so this may be out of date"});
	}
}

uint64_t client_list_now_ms(const Pxe__ObjectList *list)
{
	return list->now_ms != 0 ? list->now_ms : list->as_of_ms;
}

static int by_host(const void *name, const void *lock)
{
	return strcmp(name, (*(Pxe__HostLock *const *)lock)->host);
}

const Pxe__HostLock *client_list_find_lock(const Pxe__ObjectList *hosts, const char *host)
{
	Pxe__HostLock *const *found = hosts->n_locks == 0
					      ? NULL
					      : bsearch(host, hosts->locks, hosts->n_locks,
							sizeof(Pxe__HostLock *), by_host);

	return found != NULL ? *found : NULL;
}

const char *client_list_lock(const Pxe__ObjectList *hosts, const char *host)
{
	const Pxe__HostLock *lock = client_list_find_lock(hosts, host);

	return lock != NULL ? lock->by : NULL;
}

static int compare_next_boot(const void *name, const void *next)
{
	return strcmp(name, (*(Pxe__NextBoot *const *)next)->host);
}

const Pxe__NextBoot *client_list_next_boot(const Pxe__ObjectList *hosts, const char *host)
{
	if (hosts->n_next_boots == 0)
		return NULL;
	Pxe__NextBoot *const *found = bsearch(host, hosts->next_boots, hosts->n_next_boots,
		sizeof(Pxe__NextBoot *), compare_next_boot);

	return found != NULL ? *found : NULL;
}

int client_try_select(struct ctl *ctl, Pxe__ListQuery query, const Pxe__ObjectList **ret_list,
	const Pxe__Selected **ret_selected)
{
	struct gathered all = {0};
	struct client_call call = {.on_reply = gather, .on_restart = restart, .ctx = &all};
	Pxe__ObjectList *list;
	int result;

	query.consistent = ctl->reads_newest;
	result = client_try_stream(ctl, &query.base, &call);
	*ret_list = list =
		result == CTL_OK ? pxe__object_list__unpack(NULL, all.bytes, all.data) : NULL;
	free(all.data);
	*ret_selected = all.selected;
	if (all.selected != NULL)
		client_keep(ctl, &all.selected->base);
	if (result != CTL_OK)
		return result;
	if (list == NULL || (query.select != NULL && all.selected == NULL))
		return client_set_error(ctl, CTL_REFUSED, CLIENT_MALFORMED);
	client_keep(ctl, &list->base);
	warn_stale(ctl, list);
	return CTL_OK;
}

static int try_query(
	struct ctl *ctl, Pxe__ListQuery query, const char *name, const Pxe__ObjectList **ret_list)
{
	const Pxe__Selected *selected;

	query.name = (char *)(uintptr_t)(name == NULL ? "" : name); /* only read */
	return client_try_select(ctl, query, ret_list, &selected);
}

int client_try_objects_with(struct ctl *ctl, Pxe__ObjectKind kind, const char *name,
	enum client_detail detail, const Pxe__ObjectList **ret_list)
{
	Pxe__ListQuery query = PXE__LIST_QUERY__INIT;

	query.kind = kind;
	query.brief = detail == CLIENT_BRIEF || detail == CLIENT_EFFECTS;
	query.readers = detail == CLIENT_READERS;
	query.serials = detail == CLIENT_SERIALS;
	query.locks = detail == CLIENT_LOCKS || detail == CLIENT_STATUS;
	query.next_boots = detail == CLIENT_STATUS;
	query.effects = detail == CLIENT_EFFECTS;
	return try_query(ctl, query, name, ret_list);
}

int client_locks_for(
	struct ctl *ctl, const char *name, const char *profile, const Pxe__ObjectList **ret_hosts)
{
	Pxe__ListQuery query = PXE__LIST_QUERY__INIT;

	query.kind = PXE__OBJECT_KIND__OBJECT_HOST;
	query.locks = true;
	query.locks_profile = (char *)(uintptr_t)profile; /* only read */
	return try_query(ctl, query, name, ret_hosts);
}

int client_try_objects(
	struct ctl *ctl, Pxe__ObjectKind kind, const char *name, const Pxe__ObjectList **ret_list)
{
	return client_try_objects_with(ctl, kind, name, CLIENT_FULL, ret_list);
}

int client_objects_with(struct ctl *ctl, Pxe__ObjectKind kind, const char *name,
	enum client_detail detail, const Pxe__ObjectList **ret_list)
{
	return client_report(ctl, client_try_objects_with(ctl, kind, name, detail, ret_list));
}

int client_objects(
	struct ctl *ctl, Pxe__ObjectKind kind, const char *name, const Pxe__ObjectList **ret_list)
{
	return client_objects_with(ctl, kind, name, CLIENT_FULL, ret_list);
}
