/* sim_machine.c: a machine that boots from the network again and again.
 *
 *   OFF -> LOADER_DHCP -> SCRIPT -> INSTALLER_DHCP -> ANSWERS -> PERMIT -> WRITING -> REPORT -> OFF
 *                            `----> DISK -> OFF
 *
 * It may lose power at any stage. Its DHCP is that of sim_client.c. It does what the cluster's replies
 * say, and records each start of an installer for sim_erase_check.c.
 */
#include "tests/sim/cluster/erase/sim_erase.h"
#include "tests/sim/cluster/fault/sim_damage.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_trace.h"

#include "node/boot/boot.h"
#include "proto/base/array.h"
#include "proto/base/text.h"

#include <stdlib.h>
#include <string.h>

#define DHCP_MS        6000
#define CRASH_PERMILLE 40 /* at each stage but WRITING */

static void set_timer(
	struct sim *sim, struct sim_machine *machine, unsigned low_ms, unsigned high_ms)
{
	sim_post(sim, sim_between(sim, low_ms, high_ms) * (uint64_t)SIM_MS,
		&(struct sim_event){.kind = SIM_EVENT_MACHINE,
			.client = (uint16_t)machine->client->at,
			.life = ++machine->timer});
}

static bool fails(struct sim *sim, unsigned permille)
{
	return !sim->erase->is_calm && sim_chance(sim, permille);
}

static void trace(
	struct sim *sim, const struct sim_machine *machine, uint64_t number, const char *text)
{
	sim_trace(sim, SIM_TRACE_CLIENT, -1, (int)machine->client->at, 0, number, text);
}

static char *mac_of(const struct sim_machine *machine, char ret_text[TEXT_HWADDR_BYTES])
{
	snprintf(ret_text, TEXT_HWADDR_BYTES, "02-00-00-00-00-%02x", machine->client->at);
	return ret_text;
}

/* The rest of the line after "http://SERVER" or "tftp://SERVER"; "" if the text has no URL. */
static void read_url(const char *text, char ret_path[SIM_URL_BYTES])
{
	const char *server = strstr(text, "://");
	const char *path = server != NULL ? server + 3 + strcspn(server + 3, "/") : "";

	snprintf(ret_path, SIM_URL_BYTES, "%.*s", (int)strcspn(path, "\n"), path);
}

/* ---- stages without requests */

void sim_machine_restart(struct sim *sim, struct sim_machine *machine)
{
	trace(sim, machine, machine->stage, "restarts");
	sim_client_off(sim, machine->client);
	machine->request = NULL;
	machine->stage = SIM_STAGE_OFF;
	set_timer(sim, machine, 300, 1500);
}

/* Only rollouts wait for an installed system, so every disk boots in the other modes. The system has no
 * unit that reports, so its request for an address must not count as its first boot. */
static bool boot_disk(const struct sim *sim, const struct sim_start *disk)
{
	return sim->erase->rollouts == NULL || disk == NULL ||
	       (disk->has_succeeded && !disk->is_unbootable);
}

/* An acknowledgement may be lost, so the report may be repeated at any time. */
static void report_first_boot(struct sim *sim, struct sim_machine *machine)
{
	struct sim_start *system = machine->system;

	if (system == NULL || system->first_boot_url[0] == '\0' || system->is_silent ||
		(system->first_boot_us != 0 && !sim_chance(sim, 300)))
		return;
	system->has_booted = !system->fails_first_boot;
	system->has_sent_failure = system->fails_first_boot;
	sim_machine_request(sim, machine, system->first_boot_url,
		sim_http_first_boot_form(system->fails_first_boot));
}

/* Returns whether the system uses DHCP. The firmware may prefer the disk of an old system. */
static bool boot_system_with_unit(struct sim *sim, struct sim_machine *machine)
{
	struct sim_start *disk = machine->disk;
	const bool is_bootable = disk == NULL || (disk->has_succeeded && !disk->is_unbootable);

	machine->system = is_bootable && !fails(sim, 300) ? disk : machine->old_disk;
	report_first_boot(sim, machine);
	return sim_chance(sim, 600);
}

static void begin_dhcp(struct sim *sim, struct sim_machine *machine, enum sim_stage stage)
{
	machine->stage = stage;
	machine->client->boots = stage == SIM_STAGE_LOADER_DHCP ? machine->has_ipxe : 2;
	if (stage != SIM_STAGE_DISK ||
		(sim->options.has_first_boot ? boot_system_with_unit(sim, machine)
					     : boot_disk(sim, machine->disk)))
		sim_client_discover(sim, machine->client);
	if (stage == SIM_STAGE_DISK)
		set_timer(sim, machine, 500, 4000);
	else
		set_timer(sim, machine, DHCP_MS, DHCP_MS);
}

void sim_machine_fill_saying(struct sim_client *client, struct sim_saying *saying)
{
	const struct sim_machine *machine = client->booting;

	if (machine->stage != SIM_STAGE_LOADER_DHCP)
		return;
	saying->vendor_class = "PXEClient:Arch:00007:UNDI:003001";
	saying->architecture = 7;
	saying->is_ipxe = machine->has_ipxe;
	if (machine->repeated_xid != 0)
		client->xid = machine->repeated_xid;
}

static void begin_writing(struct sim *sim, struct sim_machine *machine)
{
	trace(sim, machine, machine->start->armed_ms, "ERASES ITS DISK");
	sim->counts.erasures++;
	machine->start->has_written = true;
	if (machine->disk != NULL && machine->disk->has_succeeded)
		machine->old_disk = machine->disk;
	machine->disk = machine->start;
	machine->stage = SIM_STAGE_WRITING;
	set_timer(sim, machine, 100, 2000);
}

/* ---- requests */

/* The simulated installers are scripts, but stand for kernels, which need no guard for Secure Boot.
 * So iPXE asks for the script itself, as the guard would. */
static void format_script_url(const struct sim_machine *machine, char *ret_url, size_t url_bytes)
{
	const char *url = machine->script_url;
	char mac[TEXT_HWADDR_BYTES];

	if (!machine->has_ipxe)
		snprintf(ret_url, url_bytes, "/boot/retry=%u/grub.cfg-01-%s", machine->retry,
			mac_of(machine, mac));
	else if (strchr(url, '?') != NULL)
		snprintf(ret_url, url_bytes, "%s&guarded=1&retry=%u", url, machine->retry);
	else /* the URL is for TFTP, and has its query after "/boot/" */
		snprintf(ret_url, url_bytes, "/boot/guarded=1&retry=%u&%s", machine->retry,
			url + strlen("/boot/"));
}

/* An installer that has taken over another machine's address gets the answers of that machine. That
 * matters most while the other one is being installed. */
static const struct sim_machine *draw_identity(struct sim *sim, const struct sim_machine *machine)
{
	if (!fails(sim, 200))
		return machine;
	unsigned first = sim_random(sim, sim->client_count);
	for (unsigned i = 0; i < sim->client_count; i++) {
		const struct sim_machine *other =
			&sim->erase->machines[(first + i) % sim->client_count];

		if (other != machine && other->stage > SIM_STAGE_SCRIPT &&
			other->stage < SIM_STAGE_DISK)
			return other;
	}
	return &sim->erase->machines[first];
}

/* Between two starts, a disk may get another name. That of machine 0 may also be replaced. */
static const char *disk_of(const struct sim *sim, const struct sim_start *start)
{
	static const char *const disks[] = {"disk=sda&serial=sda", "disk=sda&serial=sda",
		"disk=sdb&serial=sda", "disk=sda&serial=new", "disk=sda&serial=new&bytes=1"};
	const bool is_replaced = !sim->erase->is_calm && start->machine == 0;

	return disks[(size_t)(start - sim->erase->starts) % (is_replaced ? ARRAY_COUNT(disks) : 3)];
}

static void send_request(struct sim *sim, struct sim_machine *machine)
{
	char url[2 * SIM_URL_BYTES], mac[TEXT_HWADDR_BYTES];

	if (machine->stage == SIM_STAGE_SCRIPT)
		format_script_url(machine, url, sizeof url);
	else if (machine->stage == SIM_STAGE_ANSWERS)
		snprintf(
			url, sizeof url, "/t/%s/answers", mac_of(draw_identity(sim, machine), mac));
	else if (machine->stage == SIM_STAGE_PERMIT)
		snprintf(url, sizeof url, "%s&boot_id=%td&macs=%s&%s", machine->permit_url,
			machine->start - sim->erase->starts, mac_of(machine, mac),
			disk_of(sim, machine->start));
	else
		snprintf(url, sizeof url, "%s?status=%s", machine->report_url,
			machine->start->has_succeeded ? "ok" : "failed");
	machine->requests_left--;
	sim_machine_request(sim, machine, url, "");
	set_timer(sim, machine, 500, 5000);
}

static void begin_requests(
	struct sim *sim, struct sim_machine *machine, enum sim_stage stage, unsigned count)
{
	if (fails(sim, CRASH_PERMILLE)) {
		sim_machine_restart(sim, machine);
		return;
	}
	machine->stage = stage;
	machine->requests_left = count;
	/* A kernel takes time to start, and an installer to choose its disk. */
	bool is_slow = stage == SIM_STAGE_ANSWERS || stage == SIM_STAGE_PERMIT;
	set_timer(sim, machine, 1, is_slow ? 1500 : 50);
}

static void begin_report(struct sim *sim, struct sim_machine *machine)
{
	enum sim_installer installer = machine->start->installer;

	machine->start->has_reported = true;
	machine->start->reported_us = sim->now_us;
	if (installer == SIM_INSTALLER_SILENT)
		sim_machine_restart(sim, machine);
	else
		begin_requests(sim, machine, SIM_STAGE_REPORT,
			installer == SIM_INSTALLER_PERMIT ? sim_between(sim, 1, 12) : 2);
}

static void begin_permit(struct sim *sim, struct sim_machine *machine)
{
	char mac[TEXT_HWADDR_BYTES];

	machine->start->names_arming = strstr(machine->permit_url, "&once=") != NULL;
	machine->start->has_foreign_answers =
		strstr(machine->permit_url, mac_of(machine, mac)) == NULL;
	begin_requests(sim, machine, SIM_STAGE_PERMIT, 10);
}

/* The URL for the permit is in the script, or in the answers, or is written by hand. */
static void run_installer(struct sim *sim, struct sim_machine *machine)
{
	char mac[TEXT_HWADDR_BYTES];
	unsigned draw = sim->erase->is_calm ? 0 : sim_random(sim, 3);

	if (machine->start->installer != SIM_INSTALLER_PERMIT) {
		begin_writing(sim, machine);
		return;
	}
	if (draw == 1) {
		begin_requests(sim, machine, SIM_STAGE_ANSWERS, 3);
		return;
	}
	if (draw == 2)
		snprintf(machine->permit_url, sizeof machine->permit_url,
			"/phone-home/%s?status=permit", mac_of(machine, mac));
	begin_permit(sim, machine);
}

/* As from a virtual medium or by kexec, the installer may start again without a boot loader. */
static void end_installer(struct sim *sim, struct sim_machine *machine)
{
	const struct sim_start *last = machine->start;

	if (!last->names_arming || !last->has_written || !fails(sim, 250)) {
		sim_machine_restart(sim, machine);
		return;
	}
	trace(sim, machine, last->armed_ms, "the installer starts again");
	machine->start = sim_start_new(sim, &(struct sim_start){.machine = last->machine,
						    .installer = last->installer,
						    .armed_ms = last->armed_ms,
						    .is_rerun = true,
						    .is_unbootable = last->is_unbootable,
						    .attempt = last->attempt,
						    .script = last->script});
	begin_permit(sim, machine);
}

/* ---- replies; false: the request is to be repeated */

static void add_unit(struct sim *sim, struct sim_machine *machine)
{
	struct sim_start *start = machine->start;

	snprintf(start->first_boot_url, sizeof start->first_boot_url, "%.*s" SIM_FIRST_BOOT_QUERY,
		(int)strcspn(machine->permit_url, "?"), machine->permit_url);
	start->fails_first_boot = fails(sim, 300);
	start->is_silent = fails(sim, 150);
}

static void start_installer(struct sim *sim, const struct sim_request *request, const char *line)
{
	struct sim_machine *machine = request->machine;
	char mac[TEXT_HWADDR_BYTES];
	const char *edition = strstr(line, " edition=");
	struct sim_start start = {.machine = machine->client->at,
		.armed_ms = strtoull(strchr(line, '=') + 1, NULL, 10),
		.has_number = strstr(request->url, "boot=") != NULL,
		.script = {request->sent_us, sim->now_us}};

	while (strncmp(line, sim_installer_names[start.installer], strcspn(line, " ")) != 0)
		start.installer++;
	if (edition != NULL)
		sim_rollout_on_start(
			sim, &start, (unsigned)strtoul(strchr(edition, '=') + 1, NULL, 10));
	machine->start = sim_start_new(sim, &start);
	sim->counts.boots++;
	read_url(line, machine->permit_url);
	if (sim->options.has_first_boot && edition != NULL)
		add_unit(sim, machine);
	/* The URL for reports has the token of the try, unless it is written by hand. */
	if (sim_chance(sim, 500))
		snprintf(machine->report_url, sizeof machine->report_url, "%.*s",
			(int)strcspn(machine->permit_url, "?"), machine->permit_url);
	else
		snprintf(machine->report_url, sizeof machine->report_url, "/phone-home/%s",
			mac_of(machine, mac));
	if (fails(sim, CRASH_PERMILLE))
		sim_machine_restart(sim, machine);
	else if (start.installer != SIM_INSTALLER_SILENT && sim_chance(sim, 400))
		run_installer(sim, machine); /* it configures the loader's address statically */
	else
		begin_dhcp(sim, machine, SIM_STAGE_INSTALLER_DHCP);
}

/* A node that has no state yet knows no profile. One whose disk has lost the profile's record notices that
 * only at its next check. */
static bool means_disk(struct sim *sim, const struct sim_request *request)
{
	const char *script = request->text;

	if (request->answerer == sim_damage_victim(sim) &&
		strstr(script, ") does not exist") != NULL)
		return true;
	return strstr(script, "from the local disk") != NULL ||
	       strstr(script, "erases a disk, but") != NULL ||
	       strstr(script, "not erased:") != NULL || strstr(script, ", profile ") == NULL;
}

static bool on_script(struct sim *sim, const struct sim_request *request)
{
	static const char command[] = "\ninstall ";
	struct sim_machine *machine = request->machine;
	const char *line = strstr(request->text, command);

	if (request->status != 200) /* 403: the log says that the machine is locked */
		return false;
	if (strstr(request->text, "Trying again") != NULL) {
		/* The two minutes of retries are shortened. */
		machine->retry = fails(sim, 150) ? BOOT_CLAIM_RETRIES : machine->retry + 1;
		return false;
	}
	if (line != NULL)
		start_installer(sim, request, line + strlen(command));
	else if (means_disk(sim, request))
		begin_dhcp(sim, machine, SIM_STAGE_DISK);
	else
		sim_fail(sim, SIM_CONTRACT, "%s is an unknown script: %.300s", request->url,
			request->text);
	return true;
}

static bool on_answers(struct sim *sim, const struct sim_request *request)
{
	if (request->status != 200 || strcmp(request->text, "clearpart\n\n") == 0)
		return false; /* the latter are those of an installer that asks for no permit */
	read_url(request->text, request->machine->permit_url);
	begin_permit(sim, request->machine);
	return true;
}

static bool on_permit(struct sim *sim, const struct sim_request *request)
{
	struct sim_machine *machine = request->machine;

	if (request->status == 503)
		return false;
	if (request->status == 200) {
		machine->start->permit = (struct sim_interval){request->sent_us, sim->now_us};
		begin_writing(sim, machine);
	} else if (sim_chance(sim, 500)) {
		begin_report(sim, machine);
	} else {
		sim_machine_restart(sim, machine);
	}
	return true;
}

static bool on_report(struct sim *sim, const struct sim_request *request)
{
	if (request->status != 200)
		return false;
	request->machine->start->acknowledged_us = sim->now_us;
	end_installer(sim, request->machine);
	return true;
}

/* Of a script, only the line that tells what it does. */
static void trace_reply(struct sim *sim, const struct sim_request *request)
{
	static const char *const marks[] = {"install ", "Trying again", "Booting from"};
	const char *start = request->text;
	char line[100];

	for (size_t i = 0; request->machine->stage == SIM_STAGE_SCRIPT && i < ARRAY_COUNT(marks);
		i++)
		if (strstr(request->text, marks[i]) != NULL)
			start = strstr(request->text, marks[i]);
	snprintf(line, sizeof line, "%.*s", (int)strcspn(start, "\n"), start);
	trace(sim, request->machine, request->status, line);
}

static void on_reply(struct sim *sim, struct sim_request *request)
{
	struct sim_machine *machine = request->machine;

	if (machine->request != request || machine->client->scripted)
		return;
	machine->request = NULL;
	trace_reply(sim, request);
	if (machine->stage == SIM_STAGE_DISK) {
		if (request->status == 200 && machine->system->first_boot_us == 0)
			machine->system->first_boot_us = sim->now_us;
		return;
	}
	bool is_done = machine->stage == SIM_STAGE_SCRIPT    ? on_script(sim, request)
		       : machine->stage == SIM_STAGE_ANSWERS ? on_answers(sim, request)
		       : machine->stage == SIM_STAGE_PERMIT  ? on_permit(sim, request)
							     : on_report(sim, request);
	if (!is_done)
		set_timer(sim, machine, 100, 1000);
}

void sim_machine_request(
	struct sim *sim, struct sim_machine *machine, const char *url, const char *body)
{
	struct sim_request request = {.client = machine->client,
		.ip = machine->ip,
		.awaited = &machine->request,
		.on_reply = on_reply,
		.machine = machine,
		.trace_as = machine->client->at};

	snprintf(request.body, sizeof request.body, "%s", body);
	machine->request = sim_http_get(sim, &request, url);
}

void sim_machine_on_ack(struct sim *sim, struct sim_client *client, const struct sim_answer *answer)
{
	struct sim_machine *machine = client->booting;

	machine->ip = client->ip;
	sim_client_off(sim, client); /* no stage lasts long enough to renew */
	if (machine->stage == SIM_STAGE_INSTALLER_DHCP)
		run_installer(sim, machine);
	if (machine->stage != SIM_STAGE_LOADER_DHCP)
		return;
	read_url(answer->boot_file, machine->script_url);
	machine->retry = 0;
	if (machine->has_ipxe ? machine->script_url[0] == '\0' : answer->cancels)
		begin_dhcp(sim, machine, SIM_STAGE_DISK);
	else
		begin_requests(sim, machine, SIM_STAGE_SCRIPT, BOOT_CLAIM_RETRIES);
}

/* ---- timers */

static void end_writing(struct sim *sim, struct sim_machine *machine)
{
	if (fails(sim, 400)) {
		trace(sim, machine, 0, "crashes in the middle of the installation");
		end_installer(sim, machine);
		return;
	}
	machine->start->has_succeeded = !fails(sim, 150);
	begin_report(sim, machine);
}

static void repeat_request(struct sim *sim, struct sim_machine *machine)
{
	machine->request = NULL;
	if (machine->stage == SIM_STAGE_PERMIT && machine->start->first_permit_us == 0)
		machine->start->first_permit_us = sim->now_us;
	if (machine->requests_left > 0)
		send_request(sim, machine);
	else if (machine->stage == SIM_STAGE_REPORT)
		end_installer(sim, machine);
	else
		sim_machine_restart(sim, machine);
}

void sim_machine_on_timer(struct sim *sim, struct sim_client *client, uint32_t timer)
{
	struct sim_machine *machine = client->booting;

	if (machine == NULL || timer != machine->timer)
		return;
	switch (machine->stage) {
	case SIM_STAGE_OFF: begin_dhcp(sim, machine, SIM_STAGE_LOADER_DHCP); break;
	case SIM_STAGE_LOADER_DHCP:
	case SIM_STAGE_INSTALLER_DHCP: sim_machine_restart(sim, machine); break;
	case SIM_STAGE_DISK:
		if (sim_chance(sim, sim->erase->stay_permille)) {
			set_timer(sim, machine, 500, 4000);
			report_first_boot(sim, machine);
		} else {
			sim_machine_restart(sim, machine);
		}
		break;
	case SIM_STAGE_WRITING: end_writing(sim, machine); break;
	case SIM_STAGE_SCRIPT:
	case SIM_STAGE_ANSWERS:
	case SIM_STAGE_PERMIT:
	case SIM_STAGE_REPORT: repeat_request(sim, machine); break;
	}
}

/* ---- life cycle */

void sim_machine_setup(struct sim *sim)
{
	for (unsigned i = 0; i < sim->client_count; i++) {
		struct sim_machine *machine = &sim->erase->machines[i];
		struct sim_client *client = &sim->client[i];

		client->booting = machine;
		client->mac[5] = (uint8_t)i; /* none is the second half of a dual-stack machine */
		client->strays = client->fresh_xid = client->is_rapid = false;
		client->renews_by_unicast = client->is_copied = client->has_private_ip = false;
		machine->client = client;
		machine->has_ipxe = sim_chance(sim, 700);
		if (machine->has_ipxe && sim_chance(sim, 700))
			machine->repeated_xid = (uint32_t)sim_random64(sim) | 1;
		sim_machine_restart(sim, machine);
	}
}

void sim_machine_retire(struct sim *sim, struct sim_machine *machine)
{
	machine->request = NULL;
	machine->client->booting = NULL;
	sim_client_off(sim, machine->client);
}
