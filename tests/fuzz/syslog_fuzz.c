/* Lines that strangers log: no control byte gets through, and the text is always ended. */
#include "node/tracking/syslog/syslog_frame.h"
#include "node/tracking/syslog/syslog_line.h"

#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_line(const uint8_t *data, size_t size)
{
	struct syslog_line line;
	bool any = syslog_line_parse(data, size, &line);
	size_t length = strnlen(line.text, sizeof line.text);

	if (length == sizeof line.text || any != (length > 0) || line.facility > 23 ||
		line.severity > SYSLOG_SEVERITY_NONE)
		abort();
	for (size_t i = 0; i < length; i++)
		if ((unsigned char)line.text[i] < ' ' || line.text[i] == 0x7f)
			abort();
}

/* The input is a datagram, and then a TCP stream. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct syslog_frame frame = {0};

	check_line(data, size);
	for (size_t at = 0; at < size;) {
		size_t used = syslog_frame_feed(&frame, data + at, size - at);

		if (used == 0 || frame.bytes > sizeof frame.message)
			abort();
		check_line(frame.message, frame.bytes);
		at += used;
	}
	return 0;
}
