#include "ctl/object/objects.h"

#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/select.h"
#include "ctl/object/edit.h"
#include "ctl/object/edit_field.h"
#include "ctl/object/free_ip.h"
#include "ctl/object/object_notes.h"
#include "ctl/object/object_show.h"
#include "proto/base/array.h"
#include "proto/msg/msg_ip4.h"
#include "proto/msg/msg_json.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SET_TRIES 5

/* ---- lists */

int objects_print_json(const struct ctl *ctl, const Pxe__ObjectList *list, Pxe__ObjectKind kind)
{
	size_t count;
	ProtobufCMessage *const *objects = kind_objects(list, kind, &count);
	char *text = msg_json_list((const ProtobufCMessage *const *)objects, count, true);

	if (text == NULL)
		return ctl_fail(ctl, CTL_REFUSED, "no memory");
	fprintf(ctl->out,
		"{\"%s\": %s,\n\"revision\": %" PRIu64 ", \"stale\": %s, \"as_of_ms\": %" PRIu64
		"}\n",
		kind_plural(kind_of(kind)), text, list->revision, list->stale ? "true" : "false",
		list->as_of_ms);
	free(text);
	return CTL_OK;
}

int objects_print_list(struct ctl *ctl, const struct invocation *in, const Pxe__ObjectList *list)
{
	const struct kind *kind = kind_of_noun(in->command->noun);
	size_t count;
	ProtobufCMessage *const *objects = kind_objects(list, kind->id, &count);

	if (ctl->format == CTL_JSON)
		return objects_print_json(ctl, list, kind->id);
	if (ctl->format == CTL_NAME) {
		for (size_t i = 0; i < count; i++)
			fprintf(ctl->out, "%s\n", kind_object_name(objects[i]));
		return CTL_OK;
	}
	object_show_table(ctl, kind, objects, count);
	if (count == 0 && in->arg_count > 0) {
		ctl_note(ctl, "no %s matches", kind->noun);
	} else if (count == 0) {
		ctl_note(ctl, "there is no %s yet; add one: pxectl %s add --help", kind->noun,
			kind->noun);
	}
	return CTL_OK;
}

int objects_list(struct ctl *ctl, const struct invocation *in)
{
	const struct kind *kind = kind_of_noun(in->command->noun);
	Pxe__ObjectList *list;
	const char *pattern = in->arg_count > 0 ? in->args[0] : "";
	int result = ctl->format == CTL_JSON ? client_list(ctl, kind->id, pattern, &list)
					     : client_list_brief(ctl, kind->id, pattern, &list);

	if (result != CTL_OK)
		return result;
	result = objects_print_list(ctl, in, list);
	pxe__object_list__free_unpacked(list, NULL);
	return result;
}

/* ---- one object */

/* Exactly this name: patterns are for lists. */
static int fetch(struct ctl *ctl, const struct kind *kind, const char *name,
	Pxe__ObjectList **ret_list, ProtobufCMessage **ret_object)
{
	size_t count = 0;
	ProtobufCMessage *const *objects = NULL;
	int result = edit_check_name(ctl, kind->noun, name);

	if (result == CTL_OK)
		result = client_list(ctl, kind->id, name, ret_list);
	if (result != CTL_OK)
		return result;
	objects = kind_objects(*ret_list, kind->id, &count);
	if (count != 1) {
		pxe__object_list__free_unpacked(*ret_list, NULL);
		return ctl_fail(ctl, CTL_NOT_FOUND, "there is no %s '%s'", kind->noun, name);
	}
	*ret_object = objects[0];
	return CTL_OK;
}

int objects_show(struct ctl *ctl, const struct invocation *in)
{
	const struct kind *kind = kind_of_noun(in->command->noun);
	Pxe__ObjectList *list;
	ProtobufCMessage *object;
	int result = fetch(ctl, kind, in->args[0], &list, &object);

	if (result != CTL_OK)
		return result;
	if (command_text(in, "template") != NULL) {
		result = object_show_template(
			ctl, (const Pxe__Profile *)object, command_text(in, "template"));
	} else if (ctl->format == CTL_JSON) {
		result = ctl_print_json(ctl, object);
	} else {
		object_show(ctl, kind, object);
	}
	pxe__object_list__free_unpacked(list, NULL);
	return result;
}

int objects_print_done(const struct ctl *ctl, const char *what, const char *name, const char *done,
	uint64_t revision, const char *detail)
{
	if (ctl->format == CTL_JSON) {
		Pxe__ChangeDone message = PXE__CHANGE_DONE__INIT;
		char text[512];
		snprintf(text, sizeof text, "%s", detail);
		message.revision = revision;
		message.detail = text;
		return ctl_print_json(ctl, &message.base);
	}
	if (!ctl->quiet) {
		fprintf(ctl->out, "%s %s %s%s%s (revision %" PRIu64 ")\n", what, name, done,
			detail[0] == '\0' ? "" : ": ", detail, revision);
	}
	return CTL_OK;
}

bool objects_has_mac(const Pxe__Host *host, const ProtobufCBinaryData *mac)
{
	for (size_t i = 0; i < host->n_mac; i++)
		if (host->mac[i].len == mac->len &&
			memcmp(host->mac[i].data, mac->data, mac->len) == 0)
			return true;
	return false;
}

bool objects_is_excluded(const Pxe__Pool *pool, uint32_t ip)
{
	for (size_t i = 0; i < pool->n_exclude; i++)
		if (msg_ip4_get(pool->exclude[i]->first_ip) <= ip &&
			ip <= msg_ip4_get(pool->exclude[i]->last_ip))
			return true;
	return false;
}

/* ---- ip auto: the machine's lease if it has one, else a free address of a pool */

#define CHOOSES_LEVEL 2 /* from it on the cluster does it */

/* From what the cluster has now, which another may take meanwhile. */
static int choose_here(struct ctl *ctl, Pxe__Host *host)
{
	static const Pxe__ObjectKind kinds[] = {
		KIND(SETTINGS), KIND(SUBNET), KIND(POOL), KIND(HOST), KIND(MEMBER), KIND(LEASE)};
	Pxe__ObjectList *list[6] = {NULL};
	struct free_ip *free_ip;
	uint32_t ip = 0;
	int result = CTL_OK;

	for (size_t i = 0; i < 6 && result == CTL_OK; i++)
		result = client_list(ctl, kinds[i], "", &list[i]);
	if (result == CTL_OK && list[0]->settings == NULL)
		result = ctl_fail(ctl, CTL_REFUSED, "the node does not hold the settings yet");
	if (result == CTL_OK) {
		free_ip = free_ip_open(&(struct free_ip_from){.settings = list[0],
			.subnets = list[1],
			.pools = list[2],
			.hosts = list[3],
			.members = list[4],
			.leases = list[5],
			.except = host->name});
		ip = free_ip_next(free_ip, host);
		free_ip_close(free_ip);
	}
	for (size_t i = 0; i < 6; i++)
		pxe__object_list__free_unpacked(list[i], NULL);
	if (result == CTL_OK && ip == 0)
		return ctl_fail(ctl, CTL_CONFLICT,
			"--ip auto: no pool has a free address; see: pxectl status");
	if (result == CTL_OK)
		edit_set_ip(&host->ip, ip);
	return result;
}

/* The host has an address then, or the cluster is to choose one when it makes the change. */
static int choose_ip(struct ctl *ctl, Pxe__Host *host)
{
	Pxe__ObjectList *settings = NULL;
	int result = client_list(ctl, KIND(SETTINGS), "", &settings);
	bool is_here = result == CTL_OK && settings->level < CHOOSES_LEVEL;

	pxe__object_list__free_unpacked(settings, NULL);
	edit_set_bytes(&host->ip, NULL, 0);
	edit_clear_bytes(&host->more_ip, &host->n_more_ip);
	return is_here ? choose_here(ctl, host) : result;
}

static bool wants_auto_ip(const struct kind *kind, const struct invocation *in)
{
	const char *ip = command_text(in, "ip");

	return kind->id == KIND(HOST) && ip != NULL && strcmp(ip, "auto") == 0;
}

/* ---- changes */

static int put(struct ctl *ctl, ProtobufCMessage *object, bool choose_ip,
	Pxe__Precondition condition, uint64_t if_revision, struct client_done *ret_done,
	char *ret_text, size_t text_bytes)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Put message = PXE__PUT__INIT;

	message.precondition = condition;
	message.choose_ip = choose_ip && ((Pxe__Host *)(void *)object)->ip.len == 0;
	message.if_revision = if_revision;
	kind_put_set(&message, object);
	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = &message;
	return client_try_change(ctl, &command, ret_done, ret_text, text_bytes);
}

/* What an operator would like to read back of a new or changed object. */
static void summary(const struct kind *kind, const ProtobufCMessage *object, const char *detail,
	char *ret_text, size_t text_bytes)
{
	const Pxe__Host *host = (const Pxe__Host *)(const void *)object;
	char ip[SHOW_BYTES];

	snprintf(ret_text, text_bytes, "%s", detail);
	if (kind->id == KIND(HOST) && detail[0] == '\0') {
		snprintf(ret_text, text_bytes, "%s%s%s", show_ip(&host->ip, ip),
			host->profile[0] == '\0' ? ""
			: host->ip.len > 0       ? ", boots "
						 : "boots ",
			host->profile);
	}
}

/* What the cluster chose is in its own copy. */
static void fetch_ip(struct ctl *ctl, Pxe__Host *host)
{
	Pxe__ObjectList *list = NULL;

	if (client_list(ctl, KIND(HOST), host->name, &list) == CTL_OK && list->n_hosts == 1)
		edit_set_bytes(&host->ip, list->hosts[0]->ip.data, list->hosts[0]->ip.len);
	pxe__object_list__free_unpacked(list, NULL);
}

static int print_put(struct ctl *ctl, const struct invocation *in, bool chose_ip,
	ProtobufCMessage *object, const char *done, const struct client_done *outcome)
{
	const struct kind *kind = kind_of_noun(in->command->noun);
	char text[600];
	int result;

	if (chose_ip)
		fetch_ip(ctl, (Pxe__Host *)(void *)object);
	summary(kind, object, outcome->detail, text, sizeof text);
	result = objects_print_done(
		ctl, kind->noun, kind_object_name(object), done, outcome->revision, text);
	if (result == CTL_OK) {
		object_notes_of_any(ctl, object);
		object_notes_of_case(ctl, in, object);
		object_notes_of_usual_profile(ctl, in);
	}
	if (result == CTL_OK && kind->id == KIND(HOST))
		object_notes_of_host(ctl, (const Pxe__Host *)(const void *)object);
	else if (result == CTL_OK && kind->id == KIND(PROFILE))
		object_notes_of_profile(ctl, in, (const Pxe__Profile *)(const void *)object);
	return result;
}

int objects_add(struct ctl *ctl, const struct invocation *in)
{
	const struct kind *kind = kind_of_noun(in->command->noun);
	ProtobufCMessage *object =
		protobuf_c_message_unpack(kind->type, NULL, 0, (const uint8_t *)"");
	struct client_done done;
	char text[1024] = "";
	int result = edit_check_name(ctl, kind->noun, in->args[0]);

	assert(object != NULL);
	edit_set_text(field_at(object, "name", NULL), in->args[0]);
	if (result == CTL_OK && in->arg_count > 1) {
		result = edit_values(ctl, object, field_by_json(OF_SUBNET, "network_ip"),
			in->args[1], &in->args[1], 1);
	}
	if (result == CTL_OK)
		result = edit_object(ctl, in, object);
	for (unsigned tries = 0; result == CTL_OK && tries < SET_TRIES; tries++) {
		if (wants_auto_ip(kind, in) &&
			(result = choose_ip(ctl, (Pxe__Host *)(void *)object)) != CTL_OK)
			break;
		result = put(ctl, object, wants_auto_ip(kind, in), PXE__PRECONDITION__PUT_CREATE, 0,
			&done, text, sizeof text);
		if (result == CTL_OK || !wants_auto_ip(kind, in) || result != CTL_CONFLICT ||
			tries + 1 == SET_TRIES) {
			result = result == CTL_OK ? print_put(ctl, in, wants_auto_ip(kind, in),
							    object, "added", &done)
				 : ctl->client == NULL
					 ? result
					 : ctl_fail(ctl, (enum ctl_exit)result, "%s", text);
			break;
		}
		result = CTL_OK; /* somebody took the address meanwhile */
	}
	protobuf_c_message_free_unpacked(object, NULL);
	return result;
}

/* One round of read, modify, write. *ret_moved: the revision moved meanwhile, try again. */
static int set_once(struct ctl *ctl, const struct kind *kind, const struct invocation *in,
	bool last_try, bool *ret_moved)
{
	Pxe__ObjectList *list, *now;
	ProtobufCMessage *object;
	struct client_done done;
	char text[1024] = "";
	int result = fetch(ctl, kind, in->args[0], &list, &object);

	*ret_moved = false;
	if (result != CTL_OK)
		return result;
	result = edit_object(ctl, in, object);
	if (result == CTL_OK && wants_auto_ip(kind, in))
		result = choose_ip(ctl, (Pxe__Host *)(void *)object);
	if (result == CTL_OK) {
		result = put(ctl, object, wants_auto_ip(kind, in), PXE__PRECONDITION__PUT_UPDATE,
			list->revision, &done, text, sizeof text);
		if (result == CTL_CONFLICT && !last_try &&
			client_list(ctl, kind->id, in->args[0], &now) == CTL_OK) {
			*ret_moved = now->revision != list->revision;
			pxe__object_list__free_unpacked(now, NULL);
		}
		if (result == CTL_OK)
			result = print_put(
				ctl, in, wants_auto_ip(kind, in), object, "changed", &done);
		else if (!*ret_moved)
			result = ctl_fail(ctl, (enum ctl_exit)result, "%s", text);
	}
	pxe__object_list__free_unpacked(list, NULL);
	return result;
}

int objects_set(struct ctl *ctl, const struct invocation *in)
{
	const struct kind *kind = kind_of_noun(in->command->noun);
	bool moved = true;
	int result = CTL_OK;

	if (in->given_count == 0) {
		return ctl_fail(ctl, CTL_USAGE,
			"nothing to change is named; see: pxectl %s set --help", kind->noun);
	}
	ctl->reads_newest = true;
	for (unsigned tries = 0; moved && tries < SET_TRIES; tries++)
		result = set_once(ctl, kind, in, tries + 1 == SET_TRIES, &moved);
	return result;
}

int objects_delete(
	struct ctl *ctl, Pxe__ObjectKind kind, const char *noun, const char *name, bool force)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Delete message = PXE__DELETE__INIT;
	struct client_done done;
	char text[1024], question[1200], copy[256];
	int result;

	snprintf(copy, sizeof copy, "%s", name);
	message.kind = kind;
	message.name = copy;
	message.even_if_used = force;
	command.op_case = PXE__COMMAND__OP_REMOVE;
	command.remove = &message;
	result = client_try_change(ctl, &command, &done, text, sizeof text);
	if (result == CTL_CONFLICT && !force) {
		snprintf(question, sizeof question, "%s", text);
		result = (int)ctl_confirm(ctl, question);
		if (result != CTL_OK)
			return result;
		message.even_if_used = true;
		result = client_try_change(ctl, &command, &done, text, sizeof text);
	}
	if (result != CTL_OK)
		return text[0] == '\0' ? result : ctl_fail(ctl, (enum ctl_exit)result, "%s", text);
	return objects_print_done(ctl, noun, name, "removed", done.revision, done.detail);
}

static bool is_selection(const struct invocation *in)
{
	for (size_t i = 0; i < in->arg_count; i++)
		if (!select_is_plain(in->args[i]))
			return true;
	return false;
}

/* What patterns, ranges and groups mean; shown before, as nobody has typed the names. */
static int remove_selected(struct ctl *ctl, const struct invocation *in)
{
	struct select_names names = {0};
	int result;

	ctl->reads_newest = true;
	result = select_ask(ctl, in->args, in->arg_count, &names);
	if (result == CTL_OK)
		result = select_confirm(ctl, &names, "removed");
	for (size_t i = 0; i < names.count && result == CTL_OK; i++) {
		result = objects_delete(
			ctl, KIND(HOST), "host", names.name[i], command_flag(in, "force"));
	}
	select_names_fini(&names);
	return result;
}

int objects_remove(struct ctl *ctl, const struct invocation *in)
{
	const struct kind *kind = kind_of_noun(in->command->noun);
	int result = CTL_OK;

	if (kind->id == KIND(HOST) && is_selection(in))
		return remove_selected(ctl, in);
	for (size_t i = 0; i < in->arg_count && result == CTL_OK; i++) {
		result = objects_delete(
			ctl, kind->id, kind->noun, in->args[i], command_flag(in, "force"));
	}
	return result;
}
