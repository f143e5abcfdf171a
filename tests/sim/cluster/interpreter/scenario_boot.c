/* scenario_boot.c: the clients of a scenario request their boot scripts and report successes. They
 * run no script, so a request keeps its reply until the client makes another one. */
#include "tests/sim/cluster/interpreter/scenario.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim_setup.h"

#include "node/boot/boot_choice.h"
#include "proto/base/mem.h"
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

void scenario_boot_request(struct scenario *scenario, const struct scenario_line *line)
{
	struct sim *sim = scenario->sim;
	struct sim_client *client = &sim->client[line->client];
	const uint8_t *mac = client->mac;
	char url[SIM_URL_BYTES];

	if (line->client >= SIM_MACHINES_MAX || line->client_last != line->client ||
		client->ip == 0)
		scenario_fail(scenario, line, "a request needs one of c1 to c%d, with a lease",
			SIM_MACHINES_MAX);
	struct sim_machine *machine = &sim->erase->machines[line->client];
	machine->client = client;
	machine->ip = client->ip;
	snprintf(url, sizeof url, "%s%02x-%02x-%02x-%02x-%02x-%02x%s",
		line->is_report ? "/phone-home/" : "/boot/retry=0/grub.cfg-01-", mac[0], mac[1],
		mac[2], mac[3], mac[4], mac[5], line->is_report ? "?status=ok" : "");
	sim_machine_get(sim, machine, url);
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
	return request->status == 200 &&
	       (line->is_report ||
		       (line->expect.kind == SCENARIO_EXPECT_INSTALLER ? installs : boots_disk));
}
