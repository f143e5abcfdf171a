#include "node/tracking/timeline/timeline_message.h"

#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/wording/event_text.h"

static char *borrowed(const char *text)
{
	return (char *)(uintptr_t)text; /* only read while packing */
}

static void fill_steps(struct timeline_message *message, const struct timeline *timeline,
	const struct timeline_boot *boot)
{
	const struct timeline_step *from = timeline_first(timeline, boot);

	for (size_t i = 0; from != NULL && i < TIMELINE_STEPS;
		i++, from = timeline_next(timeline, from)) {
		Pxe__BootStep *step = &message->step[i];

		pxe__boot_step__init(step);
		step->at_ms = from->at_ms;
		step->node = borrowed(timeline_node_name(timeline, from->node));
		step->kind = from->kind;
		step->stage = from->stage;
		step->text = borrowed(from->text);
		step->bytes = from->bytes;
		step->took_ms = from->took_ms;
		step->number = from->number;
		message->steps[message->boot.n_steps++] = step;
	}
	message->boot.steps = message->steps;
	for (unsigned i = 0; i < TIMELINE_NODES; i++)
		if ((boot->nodes & 1u << i) != 0)
			message->nodes[message->boot.n_nodes++] =
				borrowed(timeline_node_name(timeline, i));
	message->boot.nodes = message->nodes;
}

static char *describe_progress(struct timeline_message *message, const struct timeline_step *last)
{
	struct strbuf text = strbuf_over(message->progress, sizeof message->progress);

	if (last == NULL)
		return message->progress;

	const char *stage = event_text_stage(last->stage);
	if (timeline_event_is_failure(last->kind))
		strbuf_printf(&text, "%s %s", event_text_word(last->kind), last->text);
	else if (boot_stages_is_file(message->steps[message->boot.n_steps - 1]))
		strbuf_printf(
			&text, "after %s%s%s", stage, stage[0] != '\0' ? " " : "", last->text);
	else
		strbuf_printf(&text, "after %s", event_text_word(last->kind));
	return message->progress;
}

/* Boot.text is older than the cause, and scripts read the text of a report from it. */
static char *text_of(struct timeline_message *message, const struct timeline_verdict *verdict,
	const struct timeline_step *last)
{
	if (verdict->state == BOOT_STATE(RUNNING) && verdict->cause == BOOT_CAUSE(NONE))
		return describe_progress(message, last);
	if (verdict->state == BOOT_STATE(TO_DISK))
		return borrowed("");
	if (verdict->stall != BOOT_CAUSE(NONE))
		return message->why;
	if (timeline_verdict_is_up(verdict) || verdict->state == BOOT_STATE(INSTALLING) ||
		verdict->has_result || verdict->cause == BOOT_CAUSE(SCRIPT_ERROR))
		return borrowed(verdict->finding.detail);
	return message->why;
}

void timeline_message_fill(struct timeline_message *message, const struct timeline *timeline,
	const struct timeline_boot *boot, const char *host)
{
	struct strbuf why = strbuf_over(message->why, sizeof message->why);
	struct strbuf advice = strbuf_over(message->advice, sizeof message->advice);
	Pxe__Boot *to = &message->boot;

	pxe__boot__init(to);
	to->mac = (ProtobufCBinaryData){boot->mac_bytes, (uint8_t *)(uintptr_t)boot->mac};
	to->host = borrowed(host);
	to->started_ms = boot->started_ms;
	to->newest_ms = boot->newest_ms;
	to->profile = borrowed(boot->profile);
	to->arch = boot->arch;
	if (boot->ip != 0)
		to->ip = msg_ip_field(boot->ip, message->ip);
	if (boot->ip6 != 0)
		to->ip6 = msg_ip_field(boot->ip6, message->ip6);
	fill_steps(message, timeline, boot);

	const struct timeline_verdict shown = timeline_verdict_shown(&boot->verdict);

	to->state = shown.state;
	to->ended = shown.ended;
	to->cause = shown.cause;
	timeline_verdict_why(&shown, &why);
	timeline_verdict_advice(
		&shown, host[0] != '\0' ? host : TEXT_HWADDR(boot->mac, boot->mac_bytes), &advice);
	if (boot->obstacle[0] != '\0')
		strbuf_item(&advice, "; also, ", "%s", boot->obstacle);
	to->why = message->why;
	to->advice = message->advice;
	to->text = text_of(message, &boot->verdict, timeline_last(timeline, boot));
	boot_stages_derive(to, &message->stages);
}
