#include "tests/unit/proto/rule/support/rule_case.h"

#include "tests/unit/proto/rule/support/record_text.h"

#include <stdio.h>
#include <string.h>

static void on_flaw(const struct rule *rule, const char *text)
{
	struct told *told = rule->ctx;
	size_t used = strlen(told->text);
	char place[24] = "";

	if (rule->index != 0)
		snprintf(place, sizeof place, " %zu", rule->index);
	assert_true(strlen(text) < RULE_TEXT_BYTES - 1); /* nothing was cut off */
	snprintf(told->text + used, sizeof told->text - used, "%s%s%s: %s", used > 0 ? "\n" : "",
		rule->field != NULL ? rule->field : "-", place, text);
}

void told_init(struct told *told)
{
	*told = (struct told){.rule = {.on_flaw = on_flaw, .ctx = told}};
}

void rule_case_run(const struct rule_kind *kind, const struct rule_case *cases, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		ProtobufCMessage *object = record_text_new(kind->type, kind->base, cases[i].change);
		const char *flaws = cases[i].flaws != NULL ? cases[i].flaws : "";
		struct told told;
		bool good;

		told_init(&told);
		told.rule.level = kind->level;
		good = kind->judge(&told.rule, object);
		if (strcmp(told.text, flaws) != 0)
			fail_msg("%s %s\nis told: %s\nmeant:   %s", kind->type->short_name,
				cases[i].change, told.text, flaws);
		assert_int_equal(good, cases[i].flaws == NULL);
		protobuf_c_message_free_unpacked(object, NULL);
	}
}
