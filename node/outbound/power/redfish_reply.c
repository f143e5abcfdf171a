#include "node/outbound/power/redfish_reply.h"

#include "proto/base/array.h"
#include "proto/base/ip_port.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define EXTENDED_INFO "@Message.ExtendedInfo"
#define HEX_DIGITS    "0123456789abcdefABCDEF"
#define DELAY_MAX_S   10

/* ---- JSON */

/* The length of a valid escape sequence at `text`; 0 for an invalid one, NUL or a surrogate. */
static size_t escape_bytes(const char *text)
{
	if (text[1] != 'u')
		return text[1] != '\0' && strchr("\"\\/bfnrt", text[1]) != NULL ? 2 : 0;
	if (strspn(text + 2, HEX_DIGITS) < 4 || strncmp(text + 2, "0000", 4) == 0)
		return 0;
	return (text[2] | 0x20) == 'd' && text[3] >= '8' ? 0 : 6;
}

/* Controllers copy unwritten or padded FRU fields into strings. Whatever a strict parser would
 * refuse there is overwritten, because one bad serial number must not disable power control. */
static void repair(char *text, size_t bytes)
{
	bool is_quoted = false;

	for (size_t i = 0, step; i < bytes; i += step) {
		step = text[i] == '\\' ? escape_bytes(text + i) : text_utf8_bytes(text + i);
		is_quoted ^= text[i] == '"';
		if (step == 0 || (unsigned char)text[i] < ' ' || (!is_quoted && step > 1)) {
			text[i] = is_quoted ? '?' : ' ';
			step = 1;
		}
	}
}

static json_t *parse(const char *body, size_t bytes)
{
	char *text = mem_dup(body, bytes);
	json_t *json;

	repair(text, bytes);
	json = json_loadb(text, bytes, JSON_DECODE_INT_AS_REAL, NULL);
	free(text);
	return json;
}

const char *redfish_reply_string(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text != NULL ? text : "";
}

/* ---- messages (DSP0266, "Error responses") */

struct reader {
	struct redfish_reply *reply;
	const char *password;
	bool has_message; /* of any severity */
};

static void append(char *text, size_t text_bytes, const char *separator, const char *more)
{
	struct strbuf buf = strbuf_resume(text, text_bytes);

	strbuf_item(&buf, separator, "%s", more);
}

/* Some controllers repeat a value that they refuse. */
static void add_text(const struct reader *reader, const char *separator, const char *text)
{
	struct redfish_reply *reply = reader->reply;

	if (reader->password[0] != '\0' && strstr(text, reader->password) != NULL)
		text = "message withheld: it contains the password";
	if (text[0] != '\0' && strstr(reply->message, text) == NULL)
		append(reply->message, sizeof reply->message, separator, text);
}

/* HPE iLO reports success as an "error" with one of these. */
static bool is_success_id(const char *id)
{
	static const char *const names[] = {"Success", "Created", "ResetRequired",
		"RestartRequired", "SystemResetRequired", "ResetInProgress"};
	const char *dot = strrchr(id, '.');

	return ARRAY_HAS_TEXT(names, ARRAY_COUNT(names), dot != NULL ? dot + 1 : id);
}

static const char *either(const json_t *object, const char *name, const char *other_name)
{
	const char *text = redfish_reply_string(object, name);

	return text[0] != '\0' ? text : redfish_reply_string(object, other_name);
}

/* iLO sends only an id and its arguments; iLO 4 spells it "MessageID". */
static void read_message(struct reader *reader, const json_t *message, bool is_in_error)
{
	struct redfish_reply *reply = reader->reply;
	const char *id = either(message, "MessageId", "MessageID");
	const char *severity = either(message, "MessageSeverity", "Severity");
	const char *text = redfish_reply_string(message, "Message");
	const json_t *arguments = json_object_get(message, "MessageArgs");
	bool is_fault = reply->status >= 300 || strcmp(severity, "Warning") == 0 ||
			strcmp(severity, "Critical") == 0 || (is_in_error && severity[0] == '\0');

	if (id[0] == '\0' && text[0] == '\0')
		return;
	reader->has_message = true;
	if (!is_fault || is_success_id(id))
		return;
	append(reply->ids, sizeof reply->ids, " ", id);
	add_text(reader, "; ", text[0] != '\0' ? text : id);
	for (size_t i = 0; text[0] == '\0' && i < json_array_size(arguments); i++)
		if (json_is_string(json_array_get(arguments, i)))
			add_text(reader, ": ", json_string_value(json_array_get(arguments, i)));
}

/* Some versions of iDRAC send one message instead of a list. */
static void read_list(struct reader *reader, const json_t *list, bool is_in_error)
{
	if (json_is_object(list))
		read_message(reader, list, is_in_error);
	for (size_t i = 0; i < json_array_size(list); i++)
		read_message(reader, json_array_get(list, i), is_in_error);
}

/* Messages about the object itself, and about each of its properties. */
static void read_annotations(struct reader *reader, json_t *object, bool is_in_error)
{
	const char *name;
	json_t *value;

	json_object_foreach(object, name, value)
	{
		if (strstr(name, EXTENDED_INFO) != NULL)
			read_list(reader, value, is_in_error);
	}
}

static void read_messages(struct redfish_reply *reply, const char *password)
{
	struct reader reader = {.reply = reply, .password = password};
	json_t *error = json_object_get(reply->body, "error");
	const char *code = redfish_reply_string(error, "code");

	read_annotations(&reader, error, true);
	if (!reader.has_message && !is_success_id(code)) {
		append(reply->ids, sizeof reply->ids, " ", code);
		add_text(&reader, "; ",
			json_is_string(error) ? json_string_value(error)
					      : either(error, "message", "code"));
	}
	read_annotations(&reader, reply->body, false);
	read_annotations(&reader, json_object_get(reply->body, "Boot"), false);
	read_list(&reader, json_object_get(reply->body, "Messages"),
		strcmp(redfish_reply_string(reply->body, "TaskState"), "Exception") == 0);
}

/* ---- the whole response */

/* A 302 or 303 can also point to the result of a request that was carried out. */
static enum redfish_verdict verdict_of(const struct redfish_reply *reply)
{
	unsigned status = reply->status;

	if (status / 100 == 2)
		return reply->message[0] == '\0' ? REDFISH_ACCEPTED : REDFISH_DOUBTFUL;
	if (redfish_reply_is_busy(reply))
		return REDFISH_REFUSED;
	return status == 302 || status == 303 || status == 500 || status == 502 || status == 504
		       ? REDFISH_DOUBTFUL
		       : REDFISH_REFUSED;
}

void redfish_reply_init(
	struct redfish_reply *reply, const struct redfish_answer *answer, const char *password)
{
	*reply = (struct redfish_reply){.answer = answer};
	if (answer->error != NULL) {
		reply->verdict = answer->is_unsent ? REDFISH_REFUSED : REDFISH_DOUBTFUL;
		snprintf(reply->problem, sizeof reply->problem, "%s", answer->error);
		return;
	}
	reply->status = answer->status;
	reply->body = parse(answer->body, answer->body_bytes);
	read_messages(reply, password);
	reply->verdict = verdict_of(reply);
	snprintf(reply->problem, sizeof reply->problem, "%s (%u): %s",
		reply->verdict == REDFISH_REFUSED ? "refused" : "error", reply->status,
		reply->message[0] != '\0' ? reply->message : "no reason was given");
}

void redfish_reply_fini(struct redfish_reply *reply)
{
	json_decref(reply->body);
	reply->body = NULL;
}

bool redfish_reply_has_id(const struct redfish_reply *reply, const char *part)
{
	return strstr(reply->ids, part) != NULL;
}

bool redfish_reply_needs_etag(const struct redfish_reply *reply)
{
	return reply->status == 412 || reply->status == 428 ||
	       (reply->status == 400 && redfish_reply_has_id(reply, "Precondition"));
}

/* SYS518: iDRAC is not ready after an earlier operation. */
bool redfish_reply_is_busy(const struct redfish_reply *reply)
{
	return reply->status == 429 || reply->status == 503 ||
	       (reply->status >= 400 && redfish_reply_has_id(reply, "SYS518"));
}

/* iLO uses 400 where others use 409. */
bool redfish_reply_is_conflict(const struct redfish_reply *reply)
{
	return reply->status == 409 ||
	       (reply->status == 400 &&
		       (redfish_reply_has_id(reply, "InvalidOperationForSystemState") ||
			       redfish_reply_has_id(reply, "DuringSystemPOST")));
}

unsigned redfish_reply_delay_ms(const struct redfish_reply *reply, unsigned default_ms)
{
	const char *header = reply->answer->retry_after;
	uint64_t seconds;

	if (header == NULL || text_u64_parse(header, UINT32_MAX, &seconds) != 0 || seconds == 0)
		return default_ms;
	return 1000 * (seconds < DELAY_MAX_S ? (unsigned)seconds : DELAY_MAX_S);
}

/* ---- links */

/* Controllers behind a port forwarding or a TLS proxy leave out the port. */
static bool is_own_authority(const char *authority, size_t bytes, const struct bmc *bmc)
{
	char own[sizeof bmc->address + 8];
	uint16_t port = bmc->port;
	ipaddr ip;

	if (bmc->ip6 != 0 && bytes < sizeof own) { /* it has many spellings */
		snprintf(own, sizeof own, "%.*s", (int)bytes, authority);
		return ip_port_parse_loose(own, &ip, &port) && ip == bmc->ip6 && port == bmc->port;
	}
	snprintf(own, sizeof own, "%s:%u", bmc->address, (unsigned)bmc->port);
	return (bytes == strlen(own) || bytes == strlen(bmc->address)) &&
	       strncasecmp(authority, own, bytes) == 0;
}

bool redfish_reply_path(const char *link, const struct bmc *bmc, char ret_path[REDFISH_PATH_BYTES])
{
	if (link == NULL)
		return false;
	if (strncasecmp(link, "https://", 8) == 0 || strncasecmp(link, "http://", 7) == 0) {
		const char *authority = strchr(link, '/') + 2;
		size_t bytes = strcspn(authority, "/");
		if (bmc != NULL && !is_own_authority(authority, bytes, bmc))
			return false;
		link = authority + bytes;
	}
	if (link[0] != '/' || link[1] == '/' || strlen(link) >= REDFISH_PATH_BYTES)
		return false;
	for (const char *at = link; *at != '\0'; at++)
		if (*at <= ' ' || *at > '~')
			return false;
	memcpy(ret_path, link, strlen(link) + 1);
	return true;
}

bool redfish_reply_link(
	const json_t *resource, const struct bmc *bmc, char ret_path[REDFISH_PATH_BYTES])
{
	return redfish_reply_path(redfish_reply_string(resource, "@odata.id"), bmc, ret_path);
}
