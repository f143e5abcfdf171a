/* A Redfish job against a script of expected requests and their responses. In the texts of a
 * script, ' stands for ". */
#ifndef TESTS_UNIT_NODE_OUTBOUND_POWER_REDFISH_SCRIPT_H
#define TESTS_UNIT_NODE_OUTBOUND_POWER_REDFISH_SCRIPT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/outbound/power/redfish.h"

#include <stdio.h>

#define STATUS PXE__POWER_ACTION__POWER_STATUS
#define ON     PXE__POWER_ACTION__POWER_ON
#define OFF    PXE__POWER_ACTION__POWER_OFF
#define CYCLE  PXE__POWER_ACTION__POWER_CYCLE

#define ROOT  "{'Systems':{'@odata.id':'/s'}}"
#define ONE   "{'Members':[{'@odata.id':'/s/1'}]}"
#define USUAL "'On','ForceOff','PowerCycle'"
#define SYSTEM_WITH(power, types, more)                                                            \
	"{'PowerState':'" power "'," more "'Actions':{'#ComputerSystem.Reset':{'target':'/reset'," \
	"'ResetType@Redfish.AllowableValues':[" types "]}}}"
#define SYSTEM(power) SYSTEM_WITH(power, USUAL, "")
#define ERROR(id, text)                                                                            \
	"{'error':{'@Message.ExtendedInfo':[{'MessageId':'" id "','Message':'" text "'}]}}"
#define RESET(type)       "POST /reset {'ResetType':'" type "'}"
#define SCRIPT_TEXT_BYTES 1024

struct script {
	struct bmc bmc;
	struct redfish redfish;
	struct redfish_request request;
	bool goes_on;
};

static inline const char *quoted(const char *text, char ret_text[SCRIPT_TEXT_BYTES])
{
	snprintf(ret_text, SCRIPT_TEXT_BYTES, "%s", text != NULL ? text : "");
	for (char *at = strchr(ret_text, '\''); at != NULL; at = strchr(at, '\''))
		*at = '"';
	return ret_text;
}

/* The next request must be "METHOD PATH[ BODY][ if ETAG]". */
static inline void exchange(struct script *script, const char *wanted, struct redfish_answer answer)
{
	const struct redfish_request *request = &script->request;
	char line[2 * REDFISH_BODY_BYTES], text[SCRIPT_TEXT_BYTES];

	if (!script->goes_on)
		fail_msg("ended before '%s': %s", wanted, script->redfish.outcome.error);
	snprintf(line, sizeof line, "%s %s%s%s%s%s", request->method, request->path,
		request->body[0] != '\0' ? " " : "", request->body,
		request->etag[0] != '\0' ? " if " : "", request->etag);
	assert_string_equal(line, quoted(wanted, text));
	answer.body = quoted(answer.body, text);
	answer.body_bytes = strlen(text);
	script->goes_on = redfish_next(&script->redfish, &answer, &script->request);
}

static inline void step(
	struct script *script, const char *wanted, unsigned status, const char *body)
{
	exchange(script, wanted, (struct redfish_answer){.status = status, .body = body});
}

static inline void step_to(struct script *script, const char *wanted, unsigned status,
	const char *body, const char *location)
{
	exchange(script, wanted,
		(struct redfish_answer){.status = status, .body = body, .location = location});
}

static inline void begin(struct script *script, struct power_goal goal)
{
	*script = (struct script){.bmc = {.kind = BMC_REDFISH, .address = "bmc", .port = 443},
		.redfish = {.goal = goal, .bmc = &script->bmc, .user = "u", .password = "s3\"cret"},
		.goes_on = true};
	redfish_begin(&script->redfish, &script->request);
}

#define LOGIN_AT(path) "POST " path " {'UserName':'u','Password':'s3\\'cret'}"
#define LOGIN          LOGIN_AT("/redfish/v1/SessionService/Sessions")
#define SESSION                                                                                    \
	((struct redfish_answer){.status = 201, .token = "t", .location = "https://name/session"})

static inline void log_in(struct script *script, struct power_goal goal)
{
	begin(script, goal);
	step(script, "GET /redfish/v1/", 200, ROOT);
	exchange(script, LOGIN, SESSION);
	assert_string_equal(script->request.token, "t");
}

/* Up to the first read of the system. */
static inline void start(struct script *script, struct power_goal goal, const char *system)
{
	log_in(script, goal);
	step(script, "GET /s", 200, ONE);
	if (system != NULL)
		step(script, "GET /s/1", 200, system);
}

enum ending { CHANGED, UNCHANGED, FAILED, UNSURE };

/* `text` is a part of the error, or of the note of a success. */
static inline void end(struct script *script, enum ending ending, const char *text)
{
	const struct power_outcome *outcome = &script->redfish.outcome;
	const char *got;

	if (script->redfish.token[0] != '\0')
		step(script, "DELETE /session", 500, "");
	assert_false(script->goes_on);
	got = outcome->error[0] != '\0' ? outcome->error : outcome->note;
	if (strstr(got, text) == NULL || (text[0] == '\0' && got[0] != '\0'))
		fail_msg("'%s', not '%s'", got, text);
	assert_int_equal(outcome->error[0] != '\0' ? (outcome->is_unsure ? UNSURE : FAILED)
			 : outcome->changed        ? CHANGED
						   : UNCHANGED,
		ending);
}

#endif
