#include "ctl/object/objects.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/each.h"
#include "ctl/client/review_print.h"
#include "ctl/object/change_review.h"
#include "ctl/object/edit.h"
#include "ctl/object/object_show.h"
#include "ctl/object/subnet_reach.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/word.h"
#include "proto/codec/msg_json.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_oneof.h"
#include "proto/rule/review/review_list.h"
#include "proto/value/edit_message.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SET_TRIES 5

/* ---- lists */

int objects_print_json(const struct ctl *ctl, const Pxe__ObjectList *list, Pxe__ObjectKind kind)
{
	size_t count;
	ProtobufCMessage *const *objects = kind_objects(list, kind, &count);
	char *text =
		mem_check(msg_json_list((const ProtobufCMessage *const *)objects, count, true));

	fprintf(ctl->out, "{\"%s\": %s,\n", kind_plural(kind_of(kind)), text);
	free(text);
	if (kind == KIND(HOST)) {
		text = mem_check(msg_json_list((const ProtobufCMessage *const *)list->next_boots,
			list->n_next_boots, true));
		fprintf(ctl->out, "\"next_boots\": %s,\n", text);
		free(text);
	}
	fprintf(ctl->out, "\"revision\": %" PRIu64 ", \"stale\": %s, \"as_of_ms\": %" PRIu64 "}\n",
		list->revision, list->stale ? "true" : "false", list->as_of_ms);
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
	object_show_table(ctl, kind, list);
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
	const Pxe__ObjectKind kind = kind_of_noun(in->command->noun)->id;
	const enum client_detail for_table = kind == KIND(HOST)      ? CLIENT_STATUS
					     : kind == KIND(PROFILE) ? CLIENT_EFFECTS
								     : CLIENT_BRIEF;
	const Pxe__ObjectList *list;
	int result = client_objects_with(ctl, kind, in->arg_count > 0 ? in->args[0] : "",
		ctl->format == CTL_JSON && kind != KIND(HOST) ? CLIENT_FULL : for_table, &list);

	return result != CTL_OK ? result : objects_print_list(ctl, in, list);
}

/* ---- one object */

int objects_fetch(struct ctl *ctl, const struct kind *kind, const char *name,
	uint64_t *ret_revision, ProtobufCMessage **ret_object)
{
	const Pxe__ObjectList *list;
	size_t count;
	int result = edit_check_name(ctl, kind->noun, name);

	if (result == CTL_OK)
		result = client_objects(ctl, kind->id, name, &list);
	if (result != CTL_OK)
		return result;
	ProtobufCMessage *const *objects = kind_objects(list, kind->id, &count);
	if (count != 1)
		return ctl_fail_as(ctl, CTL_NOT_FOUND, CODE_ONLY(object_not_found),
			"there is no %s '%s'", kind->noun, name);
	*ret_revision = list->revision;
	*ret_object = objects[0];
	return CTL_OK;
}

int objects_show(struct ctl *ctl, const struct invocation *in)
{
	const struct kind *kind = kind_of_noun(in->command->noun);
	const char *template = command_text(in, "template");
	ProtobufCMessage *object = NULL;
	uint64_t revision;
	int result;

	result = objects_fetch(ctl, kind, in->args[0], &revision, &object);
	if (result != CTL_OK)
		return result;
	if (template != NULL)
		return object_show_template(ctl, (const Pxe__Profile *)object, template);
	return object_show(ctl, kind, object);
}

int objects_print_done(const struct ctl *ctl, const char *what, const char *name, const char *done,
	uint64_t revision, const char *detail)
{
	Pxe__ChangeDone message = PXE__CHANGE_DONE__INIT;

	message.revision = revision;
	message.detail = (char *)(uintptr_t)detail; /* only read */
	ctl_record_done(ctl, report_part_message(&message.base));
	if (!ctl->quiet) {
		fprintf(ctl->out, "%s %s %s%s%s (revision %" PRIu64 ")\n", what, name, done,
			detail[0] == '\0' ? "" : ": ", detail, revision);
	}
	return CTL_OK;
}

int objects_change(struct ctl *ctl, const ProtobufCMessage *op, const char *what, const char *name,
	const char *words)
{
	Pxe__Command command = msg_command(op);
	struct client_done done;
	int result = client_change(ctl, &command, &done);

	return result != CTL_OK
		       ? result
		       : objects_print_done(ctl, what, name, words, done.revision, done.detail);
}

/* ---- changes */

int objects_put(struct ctl *ctl, ProtobufCMessage *object, const char *auto_subnet,
	uint64_t if_revision, struct client_done *ret_done, char ret_error[OBJECTS_ERROR_BYTES])
{
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Command command = msg_command(&put.base);

	put.precondition = if_revision == OBJECTS_CREATE ? PXE__PRECONDITION__PUT_CREATE
							 : PXE__PRECONDITION__PUT_UPDATE;
	put.if_revision = if_revision == OBJECTS_CREATE ? 0 : if_revision;
	put.choose_ip = auto_subnet != NULL;
	if (put.choose_ip)
		put.choose_subnet = (char *)(uintptr_t)auto_subnet; /* only read */
	kind_put_set(&put, object);
	/* The operator has accepted the harms of the trial, and a second review would take as long again. */
	struct ctl sender = *ctl;

	sender.yes |= review_memory_of(ctl)->is_accepted;
	return client_try_change(&sender, &command, ret_done, ret_error, OBJECTS_ERROR_BYTES);
}

/* The nodes choose automatic addresses in the commit, so only the stored host has them. */
void objects_print_host(struct ctl *ctl, const char *name, const char *done, uint64_t revision)
{
	const Pxe__ObjectList *list;
	char detail[600];
	struct strbuf text = strbuf_over(detail, sizeof detail);
	ipaddr ip;

	if (client_try_objects(ctl, KIND(HOST), name, &list) == CTL_OK && list->n_hosts == 1) {
		for (size_t i = 0; (ip = msg_host_ip(list->hosts[0], i)) != 0; i++)
			if (i == 0 || ip_is6(ip))
				strbuf_item(&text, ", ", "%s", TEXT_IP(ip));
		if (list->hosts[0]->profile[0] != '\0')
			strbuf_item(&text, ", ", "boots %s", list->hosts[0]->profile);
	}
	(void)objects_print_done(ctl, "host", name, done, revision, detail);
}

static void note_dropped(const struct ctl *ctl, const struct invocation *in,
	const ProtobufCMessage *before, const ProtobufCMessage *after)
{
	const struct patch patch = edit_patch(ctl, in);
	struct patch_notes notes = {0};

	patch_notes_compare(&notes, &patch, before, after);
	edit_print_notes(ctl, &notes);
	patch_notes_fini(&notes);
}

/* `before` NULL: the object was added. */
static void print_put(struct ctl *ctl, const struct invocation *in, const ProtobufCMessage *before,
	const ProtobufCMessage *object, const struct client_done *outcome)
{
	const struct kind *kind = kind_of_type(object->descriptor);
	const char *name = kind_object_name(object), *done = before == NULL ? "added" : "changed";

	if (kind->id == KIND(HOST))
		objects_print_host(ctl, name, done, outcome->revision);
	else
		(void)objects_print_done(
			ctl, kind->noun, name, done, outcome->revision, outcome->detail);
	if (before != NULL)
		note_dropped(ctl, in, before, object);
	change_review_print(ctl);
}

static int create(struct ctl *ctl, const struct invocation *in, ProtobufCMessage *object)
{
	const char *subnet = object->descriptor == &pxe__host__descriptor
				     ? edit_auto_subnet(command_text(in, "ip"))
				     : NULL;
	char error[OBJECTS_ERROR_BYTES];
	struct client_done done;
	int result = change_review_confirm_put(ctl, object, subnet, true);

	if (result != CTL_OK)
		return result;
	result = objects_put(ctl, object, subnet, OBJECTS_CREATE, &done, error);
	if (result == CTL_OK)
		print_put(ctl, in, NULL, object, &done);
	return client_report(ctl, result);
}

static int edit_and_inspect(struct ctl *ctl, const struct invocation *in, ProtobufCMessage *object)
{
	int result = edit_object(ctl, in, object);

	if (result == CTL_OK && in->command->profile != NULL)
		result = in->command->profile->inspect(ctl, in, (Pxe__Profile *)(void *)object);
	return result;
}

int objects_add(struct ctl *ctl, const struct invocation *in)
{
	const struct kind *kind = kind_of_noun(in->command->noun);
	ProtobufCMessage *object = edit_new(kind->type);
	int result = edit_check_name(ctl, kind->noun, in->args[0]);

	edit_set_text(field_at(object, "name", NULL), in->args[0]);
	if (result == CTL_OK && in->arg_count > 1) {
		result = edit_values(ctl, object, field_by_json(OF(SUBNET), "network_ip"),
			in->args[1], &in->args[1], 1);
	}
	if (result == CTL_OK)
		result = edit_and_inspect(ctl, in, object);
	if (result == CTL_OK)
		result = create(ctl, in, object);
	protobuf_c_message_free_unpacked(object, NULL);
	return result;
}

/* One round of read, modify, write. *ret_moved: the revision changed meanwhile, so try again. */
static int set_once(struct ctl *ctl, const struct kind *kind, const struct invocation *in,
	bool last_try, bool *ret_moved)
{
	char error[OBJECTS_ERROR_BYTES] = "";
	const Pxe__ObjectList *now;
	ProtobufCMessage *object = NULL;
	struct client_done done;
	uint64_t revision = 0;
	int result = objects_fetch(ctl, kind, in->args[0], &revision, &object);

	*ret_moved = false;
	if (result != CTL_OK)
		return result;
	const ProtobufCMessage *before = object;
	object = msg_copy(before);
	result = edit_and_inspect(ctl, in, object);
	if (result == CTL_OK)
		result = change_review_confirm_put(ctl, object, NULL, false);
	const bool is_sent = result == CTL_OK;
	if (is_sent)
		result = objects_put(ctl, object, NULL, revision, &done, error);
	if (result == CTL_OK) {
		print_put(ctl, in, before, object, &done);
		subnet_reach_note_change(ctl, before, object);
	}
	protobuf_c_message_free_unpacked(object, NULL);
	if (result == CTL_OK || !is_sent)
		return result;
	*ret_moved = result == CTL_CONFLICT && !last_try &&
		     client_objects(ctl, kind->id, in->args[0], &now) == CTL_OK &&
		     now->revision != revision;
	return *ret_moved ? result
			  : ctl_fail_refusal(
				    ctl, (enum ctl_exit)result, client_refusal(ctl), "%s", error);
}

int objects_fail_unchanged(const struct ctl *ctl, const struct invocation *in)
{
	return ctl_fail(ctl, CTL_USAGE, "no setting to change was given; see: pxectl %s set --help",
		in->command->noun);
}

int objects_set(struct ctl *ctl, const struct invocation *in)
{
	const struct kind *kind = kind_of_noun(in->command->noun);
	bool moved = true;
	int result = CTL_OK;

	if (in->given_count == 0)
		return objects_fail_unchanged(ctl, in);
	ctl->reads_newest = true;
	for (unsigned tries = 0; moved && tries < SET_TRIES; tries++)
		result = set_once(ctl, kind, in, tries + 1 == SET_TRIES, &moved);
	return result;
}

int objects_delete(
	struct ctl *ctl, Pxe__ObjectKind kind, const char *noun, const char *name, bool force)
{
	Pxe__Delete message = PXE__DELETE__INIT;
	Pxe__Command command = msg_command(&message.base);
	struct client_done done;
	int result;

	message.kind = kind;
	message.name = (char *)(uintptr_t)name; /* only read */
	message.even_if_used = force;
	result = client_try_change(ctl, &command, &done, NULL, 0);
	if (result == CTL_CONFLICT && !force) {
		result = (int)ctl_confirm_refusal(ctl, client_refusal(ctl), client_error(ctl));
		if (result != CTL_OK)
			return result;
		message.even_if_used = true;
		result = client_try_change(ctl, &command, &done, NULL, 0);
	}
	if (result != CTL_OK)
		return client_report(ctl, result);
	return objects_print_done(ctl, noun, name, "removed", done.revision, done.detail);
}

static int remove_one(struct ctl *ctl, const char *name, const void *ctx)
{
	const struct invocation *in = ctx;
	const struct kind *kind = kind_of_noun(in->command->noun);

	return objects_delete(ctl, kind->id, kind->noun, name, command_flag(in, "force"));
}

/* Gets consent to the harms of all removals before the first one. */
static int confirm_removal(struct ctl *ctl, Pxe__ObjectKind kind, const char *const *names,
	size_t count, bool is_forced)
{
	struct {
		Pxe__Delete body;
		Pxe__Command command;
	} *removals = mem_calloc(count, sizeof *removals);
	const Pxe__Command **commands = mem_calloc(count, sizeof(Pxe__Command *));
	int result;

	for (size_t i = 0; i < count; i++) {
		pxe__delete__init(&removals[i].body);
		removals[i].body.kind = kind;
		removals[i].body.even_if_used = is_forced;
		removals[i].body.name = (char *)(uintptr_t)names[i]; /* only read */
		removals[i].command = msg_command(&removals[i].body.base);
		commands[i] = &removals[i].command;
	}
	result = change_review_confirm(ctl, commands, count);
	free(commands);
	free(removals);
	return result;
}

/* The reply to each removal has its other warnings. */
static bool is_about_boots(const Pxe__Diagnostic *warning)
{
	const enum warning_kind kind = review_kind_of(warning);

	return kind == WARNING_CANNOT_BOOT || kind == WARNING_VARIABLE_UNSET ||
	       kind == WARNING_GROUP_TIE;
}

int objects_remove(struct ctl *ctl, const struct invocation *in)
{
	const struct kind *kind = kind_of_noun(in->command->noun);
	const struct each_job job = {
		.plural = kind_plural(kind), .done = "removed", .step = remove_one, .ctx = in};
	int result =
		confirm_removal(ctl, kind->id, in->args, in->arg_count, command_flag(in, "force"));

	if (result == CTL_OK)
		result = each_run(ctl, in->args, in->arg_count, &job);
	if (result == CTL_OK)
		change_review_print_if(ctl, is_about_boots);
	return result;
}
