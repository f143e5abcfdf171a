#include "node/tracking/syslog/syslog_frame.h"

#include <assert.h>

#define LENGTH_DIGITS_MAX 9 /* so that the length fits in 32 bits */

static void append(struct syslog_frame *frame, uint8_t byte)
{
	if (frame->bytes < sizeof frame->message)
		frame->message[frame->bytes++] = byte;
}

static enum syslog_frame_state step_counted(struct syslog_frame *frame, uint8_t byte)
{
	append(frame, byte);
	return --frame->length == 0 ? SYSLOG_FRAME_COMPLETE : SYSLOG_FRAME_COUNTED;
}

static enum syslog_frame_state step_line(struct syslog_frame *frame, uint8_t byte)
{
	if (byte == '\n' || byte == '\0')
		return frame->bytes > 0 ? SYSLOG_FRAME_COMPLETE : SYSLOG_FRAME_LENGTH;
	append(frame, byte);
	return SYSLOG_FRAME_LINE;
}

/* The digits are stored as well, because they may turn out to be the start of a line. */
static enum syslog_frame_state step_length(struct syslog_frame *frame, uint8_t byte)
{
	if (byte == ' ' && frame->length > 0) {
		append(frame, byte);
		return SYSLOG_FRAME_SPACE;
	}
	if (byte < '0' || byte > '9' || frame->bytes == LENGTH_DIGITS_MAX)
		return step_line(frame, byte);
	append(frame, byte);
	frame->length = frame->length * 10 + (uint32_t)(byte - '0');
	return SYSLOG_FRAME_LENGTH;
}

static enum syslog_frame_state step(struct syslog_frame *frame, uint8_t byte)
{
	if (frame->state == SYSLOG_FRAME_LENGTH)
		return step_length(frame, byte);
	if (frame->state == SYSLOG_FRAME_COUNTED)
		return step_counted(frame, byte);
	if (frame->state == SYSLOG_FRAME_SPACE && byte == '<') {
		frame->bytes = 0;
		return step_counted(frame, byte);
	}
	return step_line(frame, byte);
}

size_t syslog_frame_feed(struct syslog_frame *frame, const uint8_t *data, size_t bytes)
{
	size_t used = 0;

	assert(frame != NULL && (data != NULL || bytes == 0));
	if (frame->state == SYSLOG_FRAME_COMPLETE) {
		frame->state = SYSLOG_FRAME_LENGTH;
		frame->length = 0;
		frame->bytes = 0;
	}
	while (used < bytes && frame->state != SYSLOG_FRAME_COMPLETE)
		frame->state = step(frame, data[used++]);
	return used;
}

bool syslog_frame_is_partial(const struct syslog_frame *frame)
{
	return frame->state != SYSLOG_FRAME_COMPLETE && frame->bytes > 0;
}
