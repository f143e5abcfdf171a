/* Notes on names that differ only in letter case from others in the cluster. The nodes refuse that
 * for hosts and for the variables of one object; elsewhere it is allowed, but rarely meant. */
#include "ctl/object/object_notes.h"

#include "ctl/client/client.h"
#include "proto/base/array.h"
#include "proto/rule/kind.h"

#include <string.h>
#include <strings.h>

static bool is_twin(const char *a, const char *b)
{
	return strcasecmp(a, b) == 0 && strcmp(a, b) != 0;
}

static const char *name_of(const ProtobufCMessage *object)
{
	return object->descriptor == &pxe__settings__descriptor ? "cluster"
								: kind_object_name(object);
}

/* Returns true after a note. */
static bool note_variable(
	const struct ctl *ctl, const ProtobufCMessage *object, const ProtobufCMessage *other)
{
	size_t *count, *other_count;
	Pxe__Variable **vars = *(Pxe__Variable ***)field_at(object, "vars", &count);
	Pxe__Variable **others = *(Pxe__Variable ***)field_at(other, "vars", &other_count);

	for (size_t i = 0; i < *count; i++) {
		for (size_t j = 0; j < *other_count; j++) {
			if (!is_twin(vars[i]->name, others[j]->name))
				continue;
			ctl_note(ctl,
				"note: vars.%s differs only in letter case from vars.%s of %s; "
				"they are two variables",
				vars[i]->name, others[j]->name, name_of(other));
			return true;
		}
	}
	return false;
}

/* Hosts are not searched: there may be very many. */
static void note_variables(struct ctl *ctl, const ProtobufCMessage *object)
{
	static const Pxe__ObjectKind kinds[] = {
		KIND(SETTINGS), KIND(SUBNET), KIND(GROUP), KIND(PROFILE)};
	bool is_over = false;

	for (size_t i = 0; i < ARRAY_COUNT(kinds) && !is_over; i++) {
		const Pxe__ObjectList *list;
		size_t count = 0;

		if (client_try_objects(ctl, kinds[i], "", &list) != CTL_OK)
			return;
		ProtobufCMessage *const *others = kind_objects(list, kinds[i], &count);
		for (size_t j = 0; j < count && !is_over; j++)
			is_over = note_variable(ctl, object, others[j]);
	}
}

static void note_name(struct ctl *ctl, const struct kind *kind, const char *name)
{
	const Pxe__ObjectList *list;
	ProtobufCMessage *const *others;
	size_t count;

	if (client_try_objects(ctl, kind->id, "", &list) != CTL_OK)
		return;
	others = kind_objects(list, kind->id, &count);
	for (size_t i = 0; i < count; i++)
		if (is_twin(name, name_of(others[i])))
			ctl_note(ctl,
				"note: there is also %s %s, which differs only in letter case",
				kind->noun, name_of(others[i]));
}

void object_notes_of_case(
	struct ctl *ctl, const struct invocation *in, const ProtobufCMessage *object)
{
	const struct kind *kind = kind_of_noun(in->command->noun);

	if (ctl->quiet)
		return;
	if (command_text(in, "var") != NULL)
		note_variables(ctl, object);
	if (kind->id != KIND(HOST) && strcmp(in->command->verb, "add") == 0)
		note_name(ctl, kind, name_of(object));
}
