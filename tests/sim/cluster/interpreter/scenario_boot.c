/* scenario_boot.c: the clients of a scenario request their boot scripts, answers and permits, and report
 * results. They run no script, so a request keeps its reply until the client makes another one. */
#include "tests/sim/cluster/interpreter/scenario_words.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim_setup.h"

#include "node/boot/boot_choice.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "tests/sim/cluster/erase/sim_erase.h"

#include <string.h>

void scenario_boot_setup(struct sim *sim)
{
	sim->erase = mem_calloc(1, sizeof *sim->erase);
	for (unsigned i = 0; i < sim->node_count; i++)
		sim_http_start(&sim->node[i]);
	sim_site_put_profiles(sim);
}

char *scenario_boot_installer(void)
{
	return (char *)(uintptr_t)sim_installer_names[SIM_INSTALLER_REPORT];
}

static const struct {
	const char *word, *query;
} requests[] = {
	[SCENARIO_SCRIPT] = {"SCRIPT", NULL},
	[SCENARIO_ANSWERS] = {"ANSWERS", NULL},
	[SCENARIO_PERMIT] = {"PERMIT", "status=permit"},
	[SCENARIO_SUCCESS] = {"SUCCESS", "status=ok"},
	[SCENARIO_FAILURE] = {"FAILURE", "status=failed"},
	[SCENARIO_DIALOG] = {"DIALOG", "status=failed&waiting=yes"},
	[SCENARIO_FIRST_BOOT_FAILURE] = {"FIRST-BOOT-FAILURE", "status=first-boot"},
};

bool scenario_boot_read(struct words *words, struct scenario_line *line)
{
	for (size_t i = 0; i < ARRAY_COUNT(requests); i++) {
		if (!words_take(words, requests[i].word))
			continue;
		line->verb = SCENARIO_HTTP;
		line->request = (enum scenario_request)i;
		if (i == SCENARIO_PERMIT)
			line->disk = words_number(words, 1, 26) - 1;
		line->has_token = words_take_two(words, "with", "token");
		words->scenario->has_boots = true;
		return true;
	}
	return false;
}

/* The token is part of the URL for reports, which the newest script or answers have. */
static void keep_report_url(struct sim_machine *machine)
{
	const char *url =
		machine->request != NULL ? strstr(machine->request->text, "/phone-home/") : NULL;

	if (url != NULL)
		snprintf(machine->report_url, sizeof machine->report_url, "%.*s",
			(int)strcspn(url, "\n"), url);
}

static void format_url(
	const struct sim_machine *machine, const struct scenario_line *line, struct strbuf url)
{
	const uint8_t *bytes = machine->client->mac;
	char mac[TEXT_HWADDR_BYTES];

	snprintf(mac, sizeof mac, "%02x-%02x-%02x-%02x-%02x-%02x", bytes[0], bytes[1], bytes[2],
		bytes[3], bytes[4], bytes[5]);
	if (line->request == SCENARIO_SCRIPT)
		strbuf_printf(&url, "/boot/retry=0/grub.cfg-01-%s", mac);
	else if (line->request == SCENARIO_ANSWERS)
		strbuf_printf(&url, "/t/%s/answers", mac);
	else if (line->has_token)
		strbuf_printf(&url, "%s?%s", machine->report_url, requests[line->request].query);
	else
		strbuf_printf(&url, "/phone-home/%s?%s", mac, requests[line->request].query);
	if (line->request == SCENARIO_PERMIT)
		strbuf_printf(&url, "&boot_id=1&disk=sd%c", 'a' + (int)line->disk);
}

void scenario_boot_request(struct scenario *scenario, const struct scenario_line *line)
{
	struct sim *sim = scenario->sim;
	struct sim_client *client = &sim->client[line->client];
	char url[SIM_URL_BYTES];

	if (line->client >= SIM_MACHINES_MAX || line->client_last != line->client ||
		client->ip == 0)
		scenario_fail(scenario, line, "a request needs one of c1 to c%d, with a lease",
			SIM_MACHINES_MAX);
	struct sim_machine *machine = &sim->erase->machines[line->client];
	machine->client = client;
	machine->ip = client->ip;
	keep_report_url(machine);
	format_url(machine, line, strbuf_over(url, sizeof url));
	sim_machine_request(sim, machine, url,
		line->request == SCENARIO_FIRST_BOOT_FAILURE ? "result=failed&output=no+space"
							     : "");
}

bool scenario_boot_is_met(const struct scenario *scenario, const struct scenario_line *line,
	char *ret_why, size_t why_bytes)
{
	const struct scenario_client *own = &scenario->client[line->client];

	if (!own->answered) {
		snprintf(ret_why, why_bytes, "its firmware got no lease");
		return false;
	}
	const struct sim_request *request = scenario->sim->erase->machines[line->client].request;
	bool installs = strstr(request->text, "\ninstall ") != NULL;
	bool boots_disk = !installs && strstr(request->text, "Trying again") == NULL &&
			  (strstr(request->text, "from the local disk") != NULL ||
				  strstr(request->text, BOOT_BARRED) != NULL);

	if (request->status == 0)
		snprintf(ret_why, why_bytes, "no reply came");
	else if (installs || boots_disk)
		snprintf(ret_why, why_bytes, "the script %s",
			installs ? "starts an installer" : "boots from the disk");
	else
		snprintf(ret_why, why_bytes, "status %u: %.200s", request->status, request->text);
	if (line->expect.kind == SCENARIO_EXPECT_STATUS)
		return request->status == line->expect.low;
	return request->status == 200 &&
	       (line->expect.kind == SCENARIO_EXPECT_INSTALLER ? installs : boots_disk);
}
