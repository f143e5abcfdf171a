/* The calls whose callers build the whole request and free the reply. */
#include "ctl/client/client_impl.h"

#include "proto/base/strbuf.h"

static void *disown(struct ctl *ctl, const void *last)
{
	return last == NULL ? NULL : ctl->client->kept[--ctl->client->kept_count];
}

static int with_text(const struct ctl *ctl, int result, char *ret_text, size_t text_bytes)
{
	return error_set(result, ret_text, text_bytes, "%s", client_error(ctl));
}

int client_ask(struct ctl *ctl, Pxe__AdminRequest *request, const struct client_call *call)
{
	return client_stream(ctl, (const ProtobufCMessage *)request->status, call);
}

int client_try_ask(struct ctl *ctl, Pxe__AdminRequest *request, const struct client_call *call,
	char *ret_text, size_t text_bytes)
{
	return with_text(ctl,
		client_try_stream(ctl, (const ProtobufCMessage *)request->status, call), ret_text,
		text_bytes);
}

int client_get(struct ctl *ctl, Pxe__AdminRequest *request, Pxe__AdminReply **ret_reply)
{
	const Pxe__AdminReply *kept;
	int result = client_request(
		ctl, (const ProtobufCMessage *)request->status, CLIENT_ANY_REPLY, &kept);

	*ret_reply = disown(ctl, kept);
	return result;
}

int client_get_late(
	struct ctl *ctl, Pxe__AdminRequest *request, unsigned wait_ms, Pxe__AdminReply **ret_reply)
{
	const Pxe__AdminReply *kept;
	int result = client_try_slow_request(
		ctl, (const ProtobufCMessage *)request->status, wait_ms, CLIENT_ANY_REPLY, &kept);

	*ret_reply = disown(ctl, kept);
	return client_report(ctl, result);
}

int client_try(struct ctl *ctl, Pxe__AdminRequest *request, Pxe__AdminReply **ret_reply,
	char *ret_text, size_t text_bytes)
{
	const Pxe__AdminReply *kept;
	int result = client_try_request(
		ctl, (const ProtobufCMessage *)request->status, CLIENT_ANY_REPLY, &kept);

	*ret_reply = disown(ctl, kept);
	return with_text(ctl, result, ret_text, text_bytes);
}

int client_list(struct ctl *ctl, Pxe__ObjectKind kind, const char *name, Pxe__ObjectList **ret_list)
{
	const Pxe__ObjectList *kept;
	int result = client_objects(ctl, kind, name, &kept);

	*ret_list = disown(ctl, kept);
	return result;
}

int client_try_list(struct ctl *ctl, Pxe__ObjectKind kind, const char *name,
	Pxe__ObjectList **ret_list, char *ret_text, size_t text_bytes)
{
	const Pxe__ObjectList *kept;
	int result = client_try_objects(ctl, kind, name, &kept);

	*ret_list = disown(ctl, kept);
	return with_text(ctl, result, ret_text, text_bytes);
}

int client_list_brief(
	struct ctl *ctl, Pxe__ObjectKind kind, const char *name, Pxe__ObjectList **ret_list)
{
	const Pxe__ObjectList *kept;
	int result = client_objects_with(ctl, kind, name, CLIENT_BRIEF, &kept);

	*ret_list = disown(ctl, kept);
	return result;
}

int client_list_read(struct ctl *ctl, const char *name, Pxe__ObjectList **ret_list)
{
	const Pxe__ObjectList *kept;
	int result = client_objects_with(
		ctl, PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION, name, CLIENT_READERS, &kept);

	*ret_list = disown(ctl, kept);
	return result;
}

int client_post(struct ctl *ctl, Pxe__AdminRequest *request)
{
	return client_send(ctl, (const ProtobufCMessage *)request->status, &request->sequence);
}
