/* node/tracking/syslog/syslog_frame.h: finds the messages in a TCP stream (RFC 6587).
 *
 * A frame that begins like "57 <" has that many bytes, counted from the '<' (§3.4.1). Any other frame
 * ends at a line feed or a NUL (§3.4.2). A sender may change the framing between messages.
 *
 * Pure. Every sequence of bytes is valid.
 */
#ifndef NODE_TRACKING_SYSLOG_SYSLOG_FRAME_H
#define NODE_TRACKING_SYSLOG_SYSLOG_FRAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SYSLOG_MESSAGE_BYTES 2048 /* a longer message is truncated */

enum syslog_frame_state {
	SYSLOG_FRAME_LENGTH,  /* it has only digits so far, or nothing */
	SYSLOG_FRAME_SPACE,   /* a space has followed the digits */
	SYSLOG_FRAME_COUNTED, /* `length` bytes are still to come */
	SYSLOG_FRAME_LINE,    /* a trailer ends it */
	SYSLOG_FRAME_COMPLETE
};

/* All zero at the start of a stream. */
struct syslog_frame {
	enum syslog_frame_state state;
	uint32_t length;
	size_t bytes; /* of `message` */
	uint8_t message[SYSLOG_MESSAGE_BYTES];
};

/* Consumes bytes up to the end of the next frame, and returns their number. If the state is then
 * SYSLOG_FRAME_COMPLETE, the message is valid until the next call. Empty frames are skipped. */
size_t syslog_frame_feed(struct syslog_frame *frame, const uint8_t *data, size_t bytes);
/* Whether the frame holds the start of a message, which is all of it if the stream ends here. */
bool syslog_frame_is_partial(const struct syslog_frame *frame);

#endif
