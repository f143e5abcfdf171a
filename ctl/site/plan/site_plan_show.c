/* A plan as diff and apply print it. */
#include "ctl/site/plan/site_plan.h"

#include "proto/base/text.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/profile/erases.h"
#include "proto/value/edit_message.h"
#include "proto/value/value_diff.h"
#include "store/model/model.h"

#include <string.h>

#define SHOWN_BYTES     70
#define AUTO_TEXT_BYTES (TEXT_IP_BYTES + 16)

struct shown {
	const struct site_step *step;
	FILE *out;
	size_t fields;
};

/* A long or multi-line text is shown by its beginning and its size. */
static void print_value(FILE *out, const char *text)
{
	size_t length = strcspn(text, "\n");

	if (text[0] == '\0') {
		fputs("(none)", out);
	} else if (text[length] == '\0' && length <= SHOWN_BYTES) {
		fputs(text, out);
	} else {
		fprintf(out, "%.*s... (%zu bytes)", (int)(length < 40 ? length : 40), text,
			strlen(text));
	}
}

static unsigned first_other_line(const char *a, const char *b)
{
	unsigned line = 1;

	for (; *a != '\0' && *a == *b; a++, b++)
		line += *a == '\n' ? 1 : 0;
	return line;
}

/* Returns the length of the whole words with which both texts begin. */
static size_t count_same_words(const char *a, const char *b)
{
	size_t same = 0;

	for (size_t i = 0; a[i] != '\0' && a[i] == b[i]; i++)
		same = a[i] == ' ' ? i + 1 : same;
	return same;
}

static void print_name(const struct shown *shown, char sign)
{
	char name[96];

	snprintf(name, sizeof name, "%s %s", kind_noun(shown->step->kind), shown->step->name);
	fprintf(shown->out, "%c %-19s ", sign, name);
}

static void print_change(void *ctx, const char *key, const char *before, const char *after)
{
	struct shown *shown = ctx;

	print_name(shown, '~');
	fprintf(shown->out, "%s: ", key);
	if (strchr(before, '\n') != NULL && strchr(after, '\n') != NULL) {
		fprintf(shown->out, "text differs from line %u (%zu -> %zu bytes)",
			first_other_line(before, after), strlen(before), strlen(after));
	} else {
		/* Long texts, such as the arguments of a root, would otherwise look the same. */
		const size_t same = strlen(before) > SHOWN_BYTES && strlen(after) > SHOWN_BYTES
					    ? count_same_words(before, after)
					    : 0;

		fputs(same > 0 ? "... " : "", shown->out);
		print_value(shown->out, before + same);
		fputs(same > 0 ? " -> ... " : " -> ", shown->out);
		print_value(shown->out, after + same);
	}
	fputc('\n', shown->out);
}

static void print_field(void *ctx, const char *key, const char *before, const char *after)
{
	struct shown *shown = ctx;

	(void)before;
	fprintf(shown->out, "%s%s ", shown->fields++ > 0 ? ", " : "", key);
	print_value(shown->out, after);
}

void site_step_diff(const struct site_step *step,
	void (*visit)(void *ctx, const char *key, const char *before, const char *after), void *ctx)
{
	const Pxe__Host *before = (const void *)step->before;
	ipaddr ip;

	if (step->step == SITE_ADD || step->chosen_ip == 0) {
		value_diff(step->step == SITE_ADD ? NULL : step->before, step->after, visit, ctx);
		return;
	}
	Pxe__Host *after = msg_copy(step->after);

	for (size_t i = 0; (ip = msg_host_ip(before, i)) != 0; i++)
		if (ip_is6(ip) != ip_is6(step->chosen_ip))
			edit_reserve_ip(after, ip);
	value_diff(step->before, &after->base, visit, ctx);
	pxe__host__free_unpacked(after, NULL);
}

/* Another change may take the address before this plan is applied. */
static const char *auto_text(const struct site_step *step, char ret_text[AUTO_TEXT_BYTES])
{
	snprintf(ret_text, AUTO_TEXT_BYTES, "auto (now %s)", TEXT_IP(step->chosen_ip));
	return step->chosen_ip != 0 ? ret_text : "auto";
}

static const char *erasure_of(const struct site_step *step)
{
	return step->erases == ERASES(YES)  ? ", which erases a disk"
	       : step->erases == ERASES(NO) ? ""
					    : "; it is not known whether that erases a disk";
}

static void print_arming(const struct site_plan *plan, const struct site_step *step, FILE *out)
{
	const Pxe__Once *once = model_once(plan->state, step->name);

	fprintf(out, "once: boots %s the next time (serial %u)%s%s%s", step->object->once_profile,
		step->object->once_serial, erasure_of(step), step->disk != NULL ? ": " : "",
		step->disk != NULL ? step->disk : "");
	if (once != NULL && once->lapses_ms != 0)
		fprintf(out, "; it lapses in %s", TEXT_DURATION(once->lapses_ms - once->armed_ms));
	fputc('\n', out);
}

static void show_step(const struct site_plan *plan, const struct site_step *step, FILE *out)
{
	struct shown shown = {step, out, 0};

	switch (step->step) {
	case SITE_ADD:
		print_name(&shown, '+');
		site_step_diff(step, print_field, &shown);
		if (site_step_chooses_ip(step))
			print_field(&shown, "ip", "", auto_text(step, (char[AUTO_TEXT_BYTES]){0}));
		fputc('\n', out);
		break;
	case SITE_CHANGE:
		site_step_diff(step, print_change, &shown);
		if (site_step_chooses_ip(step))
			print_change(&shown, "ip", "", auto_text(step, (char[AUTO_TEXT_BYTES]){0}));
		break;
	case SITE_REMOVE:
		print_name(&shown, '-');
		fputc('\n', out);
		break;
	case SITE_ARM:
		print_name(&shown, '~');
		if (step->only_records)
			fprintf(out, "once: serial %u is recorded, but %s is not armed\n",
				step->object->once_serial, step->object->once_profile);
		else
			print_arming(plan, step, out);
		break;
	case SITE_DISARM:
		print_name(&shown, '~');
		fprintf(out, "once: disarms %s (serial %u)%s\n", step->armed->profile,
			step->armed->serial,
			step->armed->tries > 0 ? ", which the machine has already loaded" : "");
		break;
	case SITE_MAKE_WAY: break;
	}
}

void site_plan_show(const struct site_plan *plan, bool removals_only, FILE *out)
{
	for (size_t i = 0; i < plan->count; i++)
		if (!removals_only || plan->steps[i].step == SITE_REMOVE)
			show_step(plan, &plan->steps[i], out);
	for (size_t i = 0; i < plan->yield_count; i++)
		show_step(plan, &plan->yields[i].step, out);
}
