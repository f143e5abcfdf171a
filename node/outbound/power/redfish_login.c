/* From the service root to the computer system: authentication and the collection of systems. */
#include "node/outbound/power/redfish_impl.h"

#include "proto/base/strbuf.h"

#include <stdio.h>
#include <string.h>

#define PAGES_MAX 256

void redfish_login_on_root(struct redfish *redfish, const struct redfish_reply *reply)
{
	const json_t *links = json_object_get(reply->body, "Links");

	if (!redfish_reply_link(
		    json_object_get(links, "Sessions"), redfish->bmc, redfish->sessions))
		snprintf(redfish->sessions, sizeof redfish->sessions,
			"/redfish/v1/SessionService/Sessions");
	if (!redfish_reply_link(
		    json_object_get(reply->body, "Systems"), redfish->bmc, redfish->systems.page))
		power_outcome_fail(&redfish->outcome,
			"the BMC supports Redfish, but lists no computer systems");
	redfish->step = redfish->is_basic ? REDFISH_SYSTEMS : REDFISH_LOGIN;
}

json_t *redfish_login_body(const struct redfish *redfish)
{
	return json_pack("{s:s, s:s}", "UserName", redfish->user, "Password", redfish->password);
}

/* Without a session, the job continues with HTTP Basic. That includes a 401, which controllers
 * without sessions return for every request that lacks an Authorization header. */
void redfish_login_on_session(struct redfish *redfish, const struct redfish_reply *reply)
{
	const char *token = reply->answer->token;

	redfish->step = REDFISH_SYSTEMS;
	if (reply->status == 0) {
		power_outcome_fail(&redfish->outcome, "%s", reply->problem);
	} else if (reply->status >= 400 || token == NULL || token[0] == '\0' ||
		   strlen(token) >= sizeof redfish->token) {
		redfish->is_basic = true;
		if (reply->status != 404 && reply->status != 405)
			snprintf(redfish->login_message, sizeof redfish->login_message, "%s",
				reply->message);
	} else {
		snprintf(redfish->token, sizeof redfish->token, "%s", token);
		/* Some controllers put their own host name into the Location header. */
		if (!redfish_reply_path(reply->answer->location, NULL, redfish->session))
			(void)redfish_reply_link(reply->body, NULL, redfish->session);
	}
}

void redfish_login_on_unauthorized(struct redfish *redfish, const struct redfish_reply *reply)
{
	const char *message =
		redfish->login_message[0] != '\0' ? redfish->login_message : reply->message;

	if (redfish->step == REDFISH_ROOT && !redfish->is_basic) {
		redfish->is_basic = true; /* DSP0266 wants the root open, but some protect it */
		return;
	}
	redfish->outcome.is_login_old = redfish->is_basic;
	power_outcome_fail(&redfish->outcome, "%s%s%s",
		redfish->is_basic ? "the BMC rejected the user name or password"
				  : "the BMC ended the session",
		message[0] != '\0' ? ": " : "", message);
}

/* ---- the collection of systems */

/* The last segment of a resource's path is its Id. */
static const char *id_of(const char *path, char ret_id[REDFISH_PATH_BYTES])
{
	size_t bytes = strlen(path);
	const char *slash;

	snprintf(ret_id, REDFISH_PATH_BYTES, "%s", path);
	if (bytes > 0 && path[bytes - 1] == '/')
		ret_id[bytes - 1] = '\0';
	slash = strrchr(ret_id, '/');
	return slash != NULL ? slash + 1 : ret_id;
}

static void add_member(struct redfish *redfish, const json_t *member)
{
	struct redfish_systems *systems = &redfish->systems;
	const char *wanted = redfish->bmc->system, *id;
	char path[REDFISH_PATH_BYTES], buffer[REDFISH_PATH_BYTES];
	struct strbuf ids = strbuf_resume(systems->ids, sizeof systems->ids);

	systems->count++;
	if (!redfish_reply_link(member, redfish->bmc, path))
		return;
	id = id_of(path, buffer);
	if (wanted[0] == '\0' || strcmp(id, wanted) == 0)
		memcpy(redfish->system, path, strlen(path) + 1);
	strbuf_item(&ids, ", ", "%s", id);
}

/* True: there is a further page to read, or an error. */
static bool turn_page(struct redfish *redfish, const json_t *body)
{
	const char *link = redfish_reply_string(body, "Members@odata.nextLink");

	if (link[0] == '\0')
		link = redfish_reply_string(body, "@odata.nextLink");
	if (link[0] == '\0')
		return false;
	if (++redfish->systems.pages == PAGES_MAX ||
		!redfish_reply_path(link, redfish->bmc, redfish->systems.page))
		power_outcome_fail(
			&redfish->outcome, "cannot read the BMC's whole list of systems");
	return true;
}

void redfish_login_on_systems(struct redfish *redfish, const struct redfish_reply *reply)
{
	const json_t *members = json_object_get(reply->body, "Members");
	const struct redfish_systems *systems = &redfish->systems;
	bool is_named = redfish->bmc->system[0] != '\0';

	for (size_t i = 0; i < json_array_size(members); i++)
		add_member(redfish, json_array_get(members, i));
	if (!(is_named && redfish->system[0] != '\0') && turn_page(redfish, reply->body))
		return;
	if (systems->ids[0] == '\0')
		power_outcome_fail(&redfish->outcome, "the BMC lists no computer system");
	else if (is_named ? redfish->system[0] == '\0' : systems->count > 1)
		power_outcome_fail(&redfish->outcome,
			"%s: set bmc to redfish://ADDRESS/ID with one of %s",
			is_named ? "the BMC has no such system" : "the BMC has several systems",
			systems->ids);
	redfish->step = REDFISH_SYSTEM;
}
