/* Lists: their parts are joined on the wire's level, where concatenation is merging. */
#include "ctl/client/client.h"

#include <assert.h>
#include <stdlib.h>
#include <time.h>

struct gathered {
	uint8_t *data;
	size_t bytes;
};

static bool gather(void *ctx, const Pxe__AdminReply *reply)
{
	struct gathered *all = ctx;
	size_t bytes;
	uint8_t *data;

	if (reply->body_case != PXE__ADMIN_REPLY__BODY_OBJECTS)
		return true;
	bytes = pxe__object_list__get_packed_size(reply->objects);
	data = realloc(all->data, all->bytes + bytes + 1);
	assert(data != NULL);
	all->data = data;
	pxe__object_list__pack(reply->objects, all->data + all->bytes);
	all->bytes += bytes;
	return true;
}

static void gather_anew(void *ctx)
{
	((struct gathered *)ctx)->bytes = 0;
}

static void warn_stale(struct ctl *ctl, const Pxe__ObjectList *list)
{
	time_t seconds = (time_t)(list->as_of_ms / 1000);
	struct tm tm;
	char when[32] = "";

	if (list->stale && !ctl->told_stale && localtime_r(&seconds, &tm) != NULL) {
		ctl->told_stale = true;
		strftime(when, sizeof when, "%H:%M:%S", &tm);
		fprintf(ctl->err, "no quorum: %s's copy of %s\n",
			client_answered(ctl)[0] != '\0' ? client_answered(ctl) : "the node", when);
	}
}

uint64_t client_list_now_ms(const Pxe__ObjectList *list)
{
	return list->now_ms != 0 ? list->now_ms : list->as_of_ms;
}

/* ret_text NULL: errors are printed. */
static int try_ask(struct ctl *ctl, const Pxe__ListQuery *query, Pxe__ObjectList **ret_list,
	char *ret_text, size_t text_bytes)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	struct gathered all = {NULL, 0};
	struct client_call call = {.on_reply = gather, .on_restart = gather_anew, .ctx = &all};
	int result;

	request.body_case = PXE__ADMIN_REQUEST__BODY_LIST;
	request.list = (Pxe__ListQuery *)(uintptr_t)query; /* only read */
	result = ret_text != NULL ? client_try_ask(ctl, &request, &call, ret_text, text_bytes)
				  : client_ask(ctl, &request, &call);
	*ret_list = NULL;
	if (result == CTL_OK) {
		*ret_list = pxe__object_list__unpack(NULL, all.bytes, all.data);
		result = *ret_list != NULL
				 ? CTL_OK
				 : ctl_fail(ctl, CTL_REFUSED, "the node's answer is malformed");
	}
	if (result == CTL_OK)
		warn_stale(ctl, *ret_list);
	free(all.data);
	return result;
}

static int ask(struct ctl *ctl, const Pxe__ListQuery *query, Pxe__ObjectList **ret_list)
{
	return try_ask(ctl, query, ret_list, NULL, 0);
}

static Pxe__ListQuery query_of(const struct ctl *ctl, Pxe__ObjectKind kind, const char *name)
{
	Pxe__ListQuery query = PXE__LIST_QUERY__INIT;

	query.kind = kind;
	query.consistent = ctl->reads_newest;
	query.name = (char *)(uintptr_t)(name == NULL ? "" : name);
	return query;
}

int client_list(struct ctl *ctl, Pxe__ObjectKind kind, const char *name, Pxe__ObjectList **ret_list)
{
	Pxe__ListQuery query = query_of(ctl, kind, name);

	return ask(ctl, &query, ret_list);
}

int client_try_list(struct ctl *ctl, Pxe__ObjectKind kind, const char *name,
	Pxe__ObjectList **ret_list, char *ret_text, size_t text_bytes)
{
	Pxe__ListQuery query = query_of(ctl, kind, name);

	ret_text[0] = '\0';
	return try_ask(ctl, &query, ret_list, ret_text, text_bytes);
}

int client_list_brief(
	struct ctl *ctl, Pxe__ObjectKind kind, const char *name, Pxe__ObjectList **ret_list)
{
	Pxe__ListQuery query = query_of(ctl, kind, name);

	query.brief = true;
	return ask(ctl, &query, ret_list);
}

int client_list_read(struct ctl *ctl, const char *name, Pxe__ObjectList **ret_versions)
{
	Pxe__ListQuery query = query_of(ctl, PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION, name);

	query.readers = true;
	return ask(ctl, &query, ret_versions);
}
