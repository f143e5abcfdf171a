/* tests/unit/proto/rule/support/rule_case.h: tables of what the rules say. */
#ifndef TESTS_UNIT_RULE_RULE_CASE_H
#define TESTS_UNIT_RULE_RULE_CASE_H

#include "proto/rule/field/rule.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* All that is told of one value or object: a line for each flaw, "FIELD: text", or "FIELD 3: text"
 * of a list; "-: text" of the object as a whole. */
struct told {
	struct rule rule; /* to judge with; 0 but for on_flaw and ctx */
	char text[4096];
};
void told_init(struct told *told);

struct rule_case {
	const char *change; /* to a sound object, as record_text.h reads it */
	const char *flaws;  /* as in struct told; NULL: it is sound */
};

/* For one kind of object: */
struct rule_kind {
	const ProtobufCMessageDescriptor *type;
	const char *base; /* a sound one, as text */
	bool (*judge)(struct rule *rule, const ProtobufCMessage *object);
	uint32_t level; /* of the state; 0: the newest */
};
void rule_case_run(const struct rule_kind *kind, const struct rule_case *cases, size_t count);
#define RULE_CASES(kind, cases) rule_case_run((kind), (cases), sizeof(cases) / sizeof((cases)[0]))

#endif
