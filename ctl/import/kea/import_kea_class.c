/* Kea's client classes. Of several that say the same the first counts; so they are put in the order
 * in which Kea finds out who belongs to them. */
#include "ctl/import/kea/import_kea.h"

#include "ctl/import/source/import_expression.h"
#include "proto/base/array.h"

#include <string.h>

enum turn {
	BY_NOTHING,   /* ALL */
	BY_VENDOR,    /* VENDOR_CLASS_... */
	BY_HOST,      /* without a test: hosts give it, or a hook does */
	BY_LOOKUP,    /* KNOWN and UNKNOWN */
	BY_TEST,      /* by what the machine sends */
	BY_KNOWN,     /* by whether it has a reservation, or by classes that this gives */
	BY_HOST_LATE, /* in a shared network a host's classes count once its subnet is chosen */
	ON_DEMAND,
	TURNS,
};

struct kea_class {
	struct yaml_node *map;
	const char *name;
	struct old_cond *test, *asked; /* asked: in scopes that ask for it; NULL: in none */
	bool has_test, is_of_all; /* is_of_all: without a test all are members that are asked */
	enum turn turn;
};

static bool find_name(const void *names, const char *name, struct old_field *ret_field)
{
	ret_field->code = (uint8_t)kea_option_code(names, name);
	return ret_field->code != 0;
}

static enum turn turn_of(struct kea *kea, const struct old_cond *cond)
{
	const struct kea_class *class;
	enum turn turn = BY_TEST;

	if (cond == NULL)
		return turn;
	if (cond->test == OLD_KNOWN)
		return BY_KNOWN;
	if (cond->test == OLD_IN_CLASS) {
		kea_need_class(kea, cond->text);
		class = import_recall(kea->im, "kea class", cond->text);
		return class == NULL || class->turn == BY_TEST || class->turn == BY_VENDOR
			       ? BY_TEST
			       : BY_KNOWN;
	}
	for (const struct old_cond *at = cond->first; at != NULL; at = at->next)
		if (turn_of(kea, at) != BY_TEST)
			turn = BY_KNOWN;
	return turn;
}

static enum turn turn_without_test(const char *name, bool is_shared)
{
	if (strcmp(name, "ALL") == 0)
		return BY_NOTHING;
	if (kea_is_vendor_class(name))
		return BY_VENDOR;
	if (strcmp(name, "KNOWN") == 0 || strcmp(name, "UNKNOWN") == 0)
		return BY_LOOKUP;
	return is_shared ? BY_HOST_LATE : BY_HOST;
}

static void read_class(struct kea *kea, struct yaml_node *map, bool is_shared)
{
	const struct import_language language = {kea->old, true, find_name, kea};
	const char *name = import_json_text(map, "name"), *test = import_json_text(map, "test");
	struct kea_class *class = import_alloc(kea->im, sizeof *class);

	map->mark = true;
	if (name == NULL) {
		kea_left_out(kea, map, "a class without a name");
		return;
	}
	class->map = map;
	class->name = name;
	class->is_of_all = import_json_flag(map, "only-in-additional-list", false);
	class->has_test = test != NULL && test[0] != '\0';
	if (class->has_test)
		class->test = import_expression(&language, test);
	class->turn = import_json_flag(map, "only-if-required", class->is_of_all) ? ON_DEMAND
		      : class->has_test ? turn_of(kea, class->test)
					: turn_without_test(name, is_shared);
	ARRAY_PUSH(kea->classes, kea->class_count, class);
	import_remember(kea->im, "kea class", name, class);
}

static void say_class(struct kea *kea, struct kea_class *class)
{
	struct import_at at = import_json_at(class->map);
	struct old_scope *scope;

	kea_need_class(kea, class->name);
	scope = old_scope(kea->old, OLD_CLASS, class->name, at, NULL);
	scope->at = at;
	if (class->turn == BY_LOOKUP)
		scope->when = import_member(kea->old, class->name);
	else if (class->turn == BY_NOTHING || (class->has_test && class->turn != ON_DEMAND))
		scope->when = class->test != NULL ? class->test : old_everybody(kea->old);
	if (strcmp(class->name, "DROP") == 0)
		old_say_number(kea->old, scope, at, NULL, OLD_SILENT, 1);
	kea->class_name = class->name;
	kea_say(kea, class->map, scope);
	kea->class_name = "";
}

void kea_classes(struct kea *kea, struct yaml_node *map)
{
	bool is_shared = import_json_first(map, KEA_SUBNETS(kea)) == NULL &&
			 import_json_first(map, "reservations") == NULL;

	for (struct yaml_node *at = import_json_first(map, "client-classes"); at != NULL;
		at = at->next)
		read_class(kea, at, is_shared);
	for (enum turn turn = BY_NOTHING; turn < TURNS; turn++)
		for (size_t i = 0; i < kea->class_count; i++)
			if (kea->classes[i]->turn == turn)
				say_class(kea, kea->classes[i]);
}

void kea_ask_classes(struct kea *kea, struct yaml_node *map, struct old_scope *scope)
{
	static const char *const keys[] = {"require-client-classes", "evaluate-additional-classes"};

	for (size_t i = 0; i < ARRAY_COUNT(keys); i++) {
		for (struct yaml_node *at = import_json_first(map, keys[i]); at != NULL;
			at = at->next) {
			struct kea_class *class =
				at->quoted ? import_recall(kea->im, "kea class", at->text) : NULL;

			at->mark = class != NULL;
			if (class != NULL)
				old_also(kea->old, &class->asked, old_inside(kea->old, scope));
		}
	}
}

void kea_end_classes(struct kea *kea)
{
	for (size_t i = 0; i < kea->class_count; i++) {
		const struct kea_class *class = kea->classes[i];
		struct old_scope *scope = old_class(kea->old, class->name);

		if (scope->first == NULL)
			import_ignore(kea->im, "client classes that set no options or parameters");
		else if (import_recall(kea->im, "kea share", class->name) != NULL)
			old_look(kea->old, kea->old->global, scope->at,
				"only half of the clients got the settings of the class %s; here they are for all clients",
				class->name);
		if (class->turn == ON_DEMAND && class->asked != NULL &&
			(class->has_test || class->is_of_all))
			scope->when = old_all(kea->old, class->test, class->asked);
	}
}
