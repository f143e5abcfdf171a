/* sim_fleet_boot.c: a machine that boots from the network again and again.
 *
 *   OFF -> LOADER -> SCRIPT -> INSTALLER -> ANSWERS -> PERMIT -> WRITING -> REPORT -> OFF
 *                      |            `-----> INVENTORY -> OFF
 *                      `-----> SYSTEM -> OLD_REPORT -> RUNNING -> RENEWAL -> OFF
 *
 * Each URL comes from a DHCP reply, a script or an answer file. An installer does what its answers
 * say, whatever has become of the profile since. One from virtual media begins at INSTALLER.
 */
#include "tests/sim/cluster/fleet/sim_fleet.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_trace.h"

#include "proto/base/strbuf.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define CRASH_PERMILLE 40 /* at each stage but WRITING */
#define RETRIES_MAX    8  /* the two minutes of a script's retries are shortened */
#define MENUS_MAX      4  /* fewer may be due to an operator who arms the menu meanwhile */

static void set_timer(
	struct fleet *fleet, struct fleet_machine *machine, unsigned low_ms, unsigned high_ms)
{
	sim_post(fleet->sim, sim_between(fleet->sim, low_ms, high_ms) * (uint64_t)SIM_MS,
		&(struct sim_event){.kind = SIM_EVENT_FLEET,
			.client = (uint16_t)machine->at,
			.life = ++machine->timer});
}

static bool fails(struct fleet *fleet, unsigned permille)
{
	return !fleet->is_calm && sim_chance(fleet->sim, permille);
}

static void trace(
	struct fleet *fleet, const struct fleet_machine *machine, uint64_t number, const char *text)
{
	sim_trace(fleet->sim, SIM_TRACE_CLIENT, -1, (int)machine->at, 0, number, text);
}

/* ---- URLs */

/* The path of the URL that follows `mark`; "" if the text has no such mark. */
static void read_url(const char *text, const char *mark, char ret_path[SIM_URL_BYTES])
{
	const char *url = strstr(text, mark);

	url = url != NULL ? url + strlen(mark) : "";
	size_t bytes = strcspn(url, " \n");
	const char *server = memmem(url, bytes, "://", 3);
	const char *path = memchr(server != NULL ? server + 3 : url, '/',
		server != NULL ? bytes - (size_t)(server + 3 - url) : bytes);

	snprintf(ret_path, SIM_URL_BYTES, "%.*s", path != NULL ? (int)(url + bytes - path) : 0,
		path != NULL ? path : "");
}

/* The first URL in the script that has this variable, with its value. */
static void read_chained_url(struct fleet *fleet, struct fleet_machine *machine, const char *script,
	const char *variable, const char *value)
{
	char before[SIM_URL_BYTES], mark[FLEET_TEXT_BYTES];

	snprintf(mark, sizeof mark, "=${%s}", variable);
	const char *at = strstr(script, mark), *word = at;
	if (at == NULL)
		sim_fail(fleet->sim, SIM_CONTRACT, "no URL has %s: %.300s", mark, script);
	while (word > script && word[-1] != ' ')
		word--;
	read_url(word, "", before);
	const char *rest = at + strlen(mark);
	snprintf(machine->url, sizeof machine->url, "%.*s=%s%.*s",
		(int)(strstr(before, mark) - before), before, value, (int)strcspn(rest, " \n"),
		rest);
}

/* ---- the inventory */

static void write_inventory(const struct fleet *fleet, unsigned at, struct strbuf out)
{
	const struct ledger_machine *hardware = &fleet->ledger.machines[at];

	strbuf_add(&out, "{\"disks\":[");
	for (unsigned i = 0; i < hardware->disks.count; i++)
		strbuf_printf(&out, "%s{\"name\":\"sd%c\",\"bytes\":%" PRIu64 ",\"serial\":\"%u\"}",
			i > 0 ? "," : "", (char)('a' + i),
			fleet_disk_bytes(fleet, hardware->disks.serials[i]),
			hardware->disks.serials[i]);
	strbuf_add(&out, "],\"nics\":[");
	for (unsigned i = 0; i < hardware->port_count; i++)
		strbuf_printf(&out, "%s{\"name\":\"eth%u\",\"mac\":\"02:00:00:00:00:%02x\"}",
			i > 0 ? "," : "", i, hardware->cards[i]);
	strbuf_add(&out, "]}");
}

/* ---- stages */

static void end_start(struct fleet *fleet, struct fleet_machine *machine)
{
	if (machine->start != NULL)
		machine->start->ended_us = fleet->sim->now_us;
	machine->start = NULL;
}

void fleet_boot_switch_off(struct fleet *fleet, struct fleet_machine *machine)
{
	end_start(fleet, machine);
	machine->request = NULL;
	machine->stage = FLEET_OFF;
	machine->timer++;
}

void fleet_boot_restart(struct fleet *fleet, struct fleet_machine *machine)
{
	trace(fleet, machine, machine->stage, "restarts");
	fleet_boot_switch_off(fleet, machine);
	set_timer(fleet, machine, 200, 1200);
}

/* The stage sends its first packet or request after up to `delay_ms`. */
static void enter(struct fleet *fleet, struct fleet_machine *machine, enum fleet_stage stage,
	unsigned sends, unsigned delay_ms)
{
	if (fails(fleet, CRASH_PERMILLE)) {
		fleet_boot_restart(fleet, machine);
		return;
	}
	machine->stage = stage;
	machine->sends_left = sends;
	machine->xid = (uint32_t)sim_random64(fleet->sim) | 1;
	machine->offered_ip = 0;
	set_timer(fleet, machine, 1, delay_ms);
}

/* The medium has the kernel, and the URL of the answers. */
static void boot_medium(struct fleet *fleet, struct fleet_machine *machine)
{
	trace(fleet, machine, machine->evidence.card, "boots from virtual media");
	machine->start = ledger_on_start(
		&fleet->ledger, &(struct ledger_start){.evidence = machine->evidence,
					.profile = machine->medium,
					.is_from_medium = true});
	snprintf(machine->url, sizeof machine->url, "/t/02-00-00-00-00-%02x/%s",
		machine->evidence.card, fleet_answers_name(fleet, machine->medium));
	enter(fleet, machine, FLEET_INSTALLER, 9, 500);
}

static void power_on(struct fleet *fleet, struct fleet_machine *machine)
{
	bool has_two = fleet->ledger.machines[machine->at].port_count == 2;
	unsigned port = has_two && fails(fleet, 400) ? 1 : 0;

	machine->evidence =
		ledger_site_on_request(&fleet->ledger, machine->at, port, fleet->sim->now_us);
	machine->retries = machine->menus = 0;
	machine->falls_back = false;
	machine->ip6 = 0;
	if (machine->has_medium && fails(fleet, 600)) {
		boot_medium(fleet, machine);
		return;
	}
	trace(fleet, machine, machine->evidence.card, "boots through this card");
	enter(fleet, machine, FLEET_LOADER, 9, 1);
}

static void boot_disk(struct fleet *fleet, struct fleet_machine *machine)
{
	end_start(fleet, machine);
	if (machine->has_system)
		enter(fleet, machine, FLEET_SYSTEM, 6, 300);
	else
		fleet_boot_restart(fleet, machine);
}

static void run_system(struct fleet *fleet, struct fleet_machine *machine)
{
	machine->stage = FLEET_RUNNING;
	set_timer(fleet, machine, 300, 2000);
}

static void start_system(struct fleet *fleet, struct fleet_machine *machine)
{
	if (machine->has_ip6)
		fleet_dhcp6_solicit(fleet, machine);
	if (machine->has_vlan)
		fleet_dhcp_send_on_vlan(fleet, machine);
	run_system(fleet, machine);
}

/* The unit reports at every start, as if its acknowledgements were lost. Returns false if it is silent. */
static bool report_first_boot(struct fleet *fleet, struct fleet_machine *machine)
{
	if (!fleet->sim->options.has_first_boot || fails(fleet, 100))
		return false;
	const struct fleet_system *system = &machine->systems[fails(fleet, 300)];

	if (system->start == NULL)
		return false;
	system->start->first_boot = system->fails ? LEDGER_FIRST_BOOT_FAILED : LEDGER_FIRST_BOOT_OK;
	snprintf(machine->url, sizeof machine->url, "%s" SIM_FIRST_BOOT_QUERY, system->report_url);
	machine->fails_first_boot = system->fails;
	enter(fleet, machine, FLEET_FIRST_BOOT, 3, 200);
	return true;
}

static void add_unit(struct fleet *fleet, struct fleet_machine *machine)
{
	struct fleet_system *system = &machine->systems[0];

	if (!fleet->sim->options.has_first_boot || machine->report_url[0] == '\0')
		return;
	*system = (struct fleet_system){.start = machine->start, .fails = fails(fleet, 300)};
	memcpy(system->report_url, machine->report_url, sizeof system->report_url);
}

static void renew(struct fleet *fleet, struct fleet_machine *machine)
{
	if (machine->ip6 != 0)
		fleet_dhcp6_renew(fleet, machine);
	enter(fleet, machine, FLEET_RENEWAL, 2, 1);
}

static void begin_writing(struct fleet *fleet, struct fleet_machine *machine)
{
	trace(fleet, machine, 0, "ERASES ITS DISK");
	fleet->sim->counts.erasures++;
	machine->has_system = false;
	if (machine->systems[0].start != NULL)
		machine->systems[1] = machine->systems[0];
	machine->systems[0].start = NULL;
	machine->stage = FLEET_WRITING;
	set_timer(fleet, machine, 200, 2500);
	ledger_on_write(&fleet->ledger, machine->start);
}

static void begin_report(struct fleet *fleet, struct fleet_machine *machine)
{
	if (machine->report_url[0] == '\0') {
		fleet_boot_restart(fleet, machine);
		return;
	}
	snprintf(machine->url, sizeof machine->url, "%s%cstatus=%s", machine->report_url,
		strchr(machine->report_url, '?') != NULL ? '&' : '?',
		machine->start->is_complete ? "ok" : "failed");
	machine->start->reported_us = fleet->sim->now_us;
	enter(fleet, machine, FLEET_REPORT, sim_between(fleet->sim, 2, 10), 20);
}

/* Some installers build a mirror, and ask for each disk when they come to it. */
static bool begin_second_permit(struct fleet *fleet, struct fleet_machine *machine)
{
	const struct ledger_start *start = machine->start;

	if (!fleet->sim->options.has_plans || start->profile != LEDGER_PERMIT ||
		start->second_permit.from_us != 0 || !fails(fleet, 300))
		return false;
	struct strbuf url = strbuf_over(machine->url, sizeof machine->url);

	strbuf_printf(&url, "%s&boot_id=%td&disk=sdb&serial=%u", machine->permit_url,
		start - fleet->ledger.starts,
		start->disk % 2 == 1 ? start->disk + 1 : start->disk - 1);
	machine->start->second_permit.from_us = fleet->sim->now_us;
	enter(fleet, machine, FLEET_PERMIT, 10, 20);
	return true;
}

static void end_writing(struct fleet *fleet, struct fleet_machine *machine)
{
	if (begin_second_permit(fleet, machine))
		return;
	if (fails(fleet, 300)) {
		trace(fleet, machine, 0, "crashes in the middle of the installation");
		fleet_boot_restart(fleet, machine);
		return;
	}
	machine->has_system = machine->start->is_complete = !fails(fleet, 100);
	if (machine->has_system)
		add_unit(fleet, machine);
	begin_report(fleet, machine);
}

static void list_disks(
	const struct fleet *fleet, const struct ledger_start *start, struct strbuf *url)
{
	const struct ledger_disks *disks = &fleet->ledger.machines[start->evidence.machine].disks;

	strbuf_printf(url, "&bytes=%" PRIu64, fleet_disk_bytes(fleet, start->disk));
	for (unsigned i = 0; i < disks->count; i++)
		strbuf_printf(url, "%s%" PRIu64 ":%u", i == 0 ? "&disks=" : ",",
			fleet_disk_bytes(fleet, disks->serials[i]), disks->serials[i]);
}

/* Half of the installers list the machine's cards, as the agent does. The name of the first disk may
 * have passed to the second one. */
static void begin_permit(struct fleet *fleet, struct fleet_machine *machine)
{
	const struct ledger_machine *hardware = &fleet->ledger.machines[machine->at];
	struct strbuf out = strbuf_over(machine->url, sizeof machine->url);
	const bool has_targets = fleet->ledger.has_targets;
	bool lists_cards = sim_chance(fleet->sim, 500) || fleet->sim->options.has_plans;

	if (machine->start->disk == 0)
		machine->start->disk =
			2 * machine->at + (hardware->disks.count == 2 && fails(fleet, 400) ? 2 : 1);
	strbuf_printf(&out, "%s&boot_id=%td&disk=sd%c&serial=%u", machine->permit_url,
		machine->start - fleet->ledger.starts,
		has_targets ? 'a' + (int)machine->start->disk_position - 1 : 'a',
		machine->start->disk);
	if (has_targets)
		list_disks(fleet, machine->start, &out);
	for (unsigned port = 0; lists_cards && port < hardware->port_count; port++) {
		strbuf_printf(&out, "%s02-00-00-00-00-%02x", port == 0 ? "&macs=" : ",",
			hardware->cards[hardware->port_count - 1 - port]);
		machine->start->stated_cards |= UINT32_C(1) << hardware->cards[port];
	}
	enter(fleet, machine, FLEET_PERMIT, 10, 2000);
}

/* The URL is that of the answers, if the kernel's arguments name any on the cluster. */
static void run_kernel(struct fleet *fleet, struct fleet_machine *machine)
{
	if (machine->start->profile == LEDGER_KICKSTART || machine->start->profile == LEDGER_OPAQUE)
		begin_writing(fleet, machine);
	else if (machine->start->profile == LEDGER_INSPECT)
		enter(fleet, machine, FLEET_INVENTORY, 4, 100);
	else if (machine->url[0] != '\0')
		enter(fleet, machine, FLEET_ANSWERS, 3, 500);
	else
		run_system(fleet, machine);
}

void fleet_boot_on_lease(struct fleet *fleet, struct fleet_machine *machine, const char *boot_file)
{
	if (machine->stage == FLEET_RENEWAL) {
		machine->has_renewed = true;
		fleet_boot_restart(fleet, machine);
	} else if (boot_file == NULL) {
		return; /* the timer sends a DISCOVER */
	} else if (machine->stage == FLEET_INSTALLER) {
		run_kernel(fleet, machine);
	} else if (machine->stage == FLEET_SYSTEM && machine->falls_back) {
		snprintf(machine->url, sizeof machine->url,
			"/phone-home/02-00-00-00-00-%02x?status=ok", machine->evidence.card);
		enter(fleet, machine, FLEET_OLD_REPORT, 1, 200);
	} else if (machine->stage == FLEET_SYSTEM) {
		if (!report_first_boot(fleet, machine))
			start_system(fleet, machine);
	} else if (boot_file[0] != '\0') {
		read_url(boot_file, "", machine->url);
		enter(fleet, machine, FLEET_SCRIPT, 2 * RETRIES_MAX, 50);
	} else {
		boot_disk(fleet, machine);
	}
}

/* ---- replies; false: the request is to be repeated */

static enum ledger_profile read_profile(const char *script)
{
	char mark[2 * FLEET_TEXT_BYTES];
	enum ledger_profile profile = 0;

	for (; profile < LEDGER_MENU; profile++) {
		snprintf(mark, sizeof mark, " system=%s ", ledger_profile_name(profile));
		if (strstr(script, mark) != NULL)
			break;
	}
	return profile;
}

static void load_kernel(struct fleet *fleet, struct fleet_machine *machine,
	const struct sim_request *request, enum ledger_profile profile)
{
	trace(fleet, machine, 0, ledger_profile_name(profile));
	fleet->sim->counts.boots++;
	machine->start = ledger_on_start(&fleet->ledger,
		&(struct ledger_start){.evidence = machine->evidence,
			.profile = profile,
			.has_number = strstr(request->url, "boot=") != NULL,
			.skips_permit = strstr(request->text, FLEET_OVERRIDE) != NULL,
			.script = {request->sent_us, fleet->sim->now_us},
			.granted_us = request->sent_us});
	machine->report_url[0] = '\0';
	read_url(request->text,
		profile == LEDGER_INSPECT ? " inventory=" : " answers=", machine->url);
	/* The old system reports at each start. Only a missing permit shows that to the cluster. */
	machine->falls_back = profile == LEDGER_PERMIT && machine->has_system && fails(fleet, 100);
	if (machine->falls_back)
		boot_disk(fleet, machine);
	else if (fleet->sim->options.has_days && fails(fleet, 500))
		run_kernel(
			fleet, machine); /* it has a static address, so it sends no DHCP request */
	else
		enter(fleet, machine, FLEET_INSTALLER, 9, 1500);
}

/* Somebody at the console chooses the disk, or asks for the installer whether or not it is listed. */
static void choose_item(
	struct fleet *fleet, struct fleet_machine *machine, const struct sim_request *request)
{
	const char *script = request->text;

	if (strstr(script, "\nitem item ") != NULL)
		ledger_on_installer_listed(
			&fleet->ledger, &(struct ledger_start){.evidence = machine->evidence,
						.script = {request->sent_us, fleet->sim->now_us}});
	if (++machine->menus == MENUS_MAX)
		sim_rule_violate(fleet->sim, SIM_RULE_MENU_LOOPS, machine->at,
			"gets the menu again whenever an item is chosen");
	if (machine->menus == MENUS_MAX || (machine->menus == 1 && sim_chance(fleet->sim, 300))) {
		boot_disk(fleet, machine);
		return;
	}
	read_chained_url(fleet, machine, script, "selected", ledger_profile_name(LEDGER_ITEM));
	enter(fleet, machine, FLEET_SCRIPT, 2 * RETRIES_MAX, 300);
}

static bool on_script(
	struct fleet *fleet, struct fleet_machine *machine, const struct sim_request *request)
{
	enum ledger_profile profile = read_profile(request->text);
	char retry[FLEET_TEXT_BYTES];

	if (request->status != 200 && request->status != 403)
		return false;
	if (strstr(request->text, "Trying again") != NULL && machine->retries < RETRIES_MAX) {
		snprintf(retry, sizeof retry, "%u", ++machine->retries);
		read_chained_url(fleet, machine, request->text, "retry", retry);
		return false;
	}
	if (profile != LEDGER_MENU)
		load_kernel(fleet, machine, request, profile);
	else if (strstr(request->text, "\nchoose ") != NULL)
		choose_item(fleet, machine, request);
	else
		boot_disk(fleet, machine);
	return true;
}

/* As the recipes do, it prefers the planned serial number to the rule. */
static void choose_disk(
	struct ledger_start *start, const struct ledger_disks *disks, const char *answers)
{
	const char *planned = strstr(answers, "\nplanned ");

	start->disk_position = start->answered_disk;
	for (unsigned i = 0; planned != NULL && i < disks->count; i++)
		if (disks->serials[i] == strtoul(planned + strlen("\nplanned "), NULL, 10))
			start->disk_position = i + 1;
	start->disk = disks->serials[start->disk_position - 1];
}

static bool on_answers(
	struct fleet *fleet, struct fleet_machine *machine, const struct sim_request *request)
{
	const char *disk = strstr(request->text, "\ndisk sd");
	const struct ledger_disks *disks = &fleet->ledger.machines[machine->at].disks;

	if (request->status != 200)
		return false;
	machine->start->granted_us = request->sent_us;
	read_url(request->text, "\nreport ", machine->report_url);
	read_url(request->text, "\npermit ", machine->permit_url);
	if (machine->start->is_from_medium)
		machine->start->script =
			(struct ledger_interval){request->sent_us, fleet->sim->now_us};
	if (machine->start->skips_permit || strstr(request->text, FLEET_OVERRIDE) != NULL)
		machine->permit_url[0] = '\0';
	if (disk != NULL) {
		machine->start->answered_disk = disk[strlen("\ndisk sd")] == 'a' ? 1 : 2;
		choose_disk(machine->start, disks, request->text);
		/* An isolated node takes this start for the try that it knows, so the permit decides. */
		if (!machine->start->is_from_medium || machine->permit_url[0] == '\0')
			ledger_site_on_answers(&fleet->ledger, machine->start, fleet->sim->now_us);
	}
	if (machine->start->disk_position > disks->count) {
		begin_report(fleet, machine);
	} else if (machine->permit_url[0] != '\0') {
		begin_permit(fleet, machine);
	} else {
		machine->stage = FLEET_PERMIT; /* it takes as long to choose its disk */
		machine->url[0] = '\0';
		set_timer(fleet, machine, 1, 2000);
	}
	return true;
}

static bool on_permit(
	struct fleet *fleet, struct fleet_machine *machine, const struct sim_request *request)
{
	if (request->status == 503)
		return false;
	if (request->status == 200 && machine->start->has_written) {
		machine->start->second_permit.until_us = fleet->sim->now_us;
		machine->stage = FLEET_WRITING;
		set_timer(fleet, machine, 200, 2500);
		ledger_on_second_write(&fleet->ledger, machine->start);
	} else if (request->status == 200) {
		machine->start->permit.until_us = fleet->sim->now_us;
		machine->start->granted_us = request->sent_us;
		begin_writing(fleet, machine);
	} else {
		machine->start->was_refused = true;
		begin_report(fleet, machine);
	}
	return true;
}

/* A node of a pair, or the only node until it has elected itself, may acknowledge a report from its
 * journal, and commit it at its next attempt. The election follows a wait of one second for receipts. */
static bool may_answer_from_journal(const struct sim *sim)
{
	return sim->node_count == 2 ||
	       (sim->node_count == 1 && sim->now_us < sim->node[0].up_since_us + 2 * SIM_S);
}

static bool on_report(
	struct fleet *fleet, struct fleet_machine *machine, const struct sim_request *request)
{
	struct ledger_machine *hardware = &fleet->ledger.machines[machine->at];

	if (machine->stage == FLEET_OLD_REPORT) {
		run_system(fleet, machine);
		return true;
	}
	if (request->status != 200)
		return false;
	if (machine->stage == FLEET_FIRST_BOOT) {
		start_system(fleet, machine);
		return true;
	}
	if (machine->stage == FLEET_INVENTORY && hardware->inventoried_us == 0 &&
		machine->evidence.card == hardware->cards[0])
		hardware->inventoried_us = fleet->sim->now_us;
	machine->start->recorded_us =
		fleet->sim->now_us + (may_answer_from_journal(fleet->sim) ? FLEET_JOURNAL_US : 0);
	if (machine->start->is_complete)
		ledger_on_success(&fleet->ledger, machine->start, fleet->sim->now_us);
	fleet_boot_restart(fleet, machine);
	return true;
}

static void on_reply(struct sim *sim, struct sim_request *request)
{
	struct fleet_machine *machine = request->fleet_machine;
	const char *echo = strstr(request->text, "\necho ");
	const char *start = echo != NULL ? echo + strlen("\necho ") : request->text;
	char line[100];

	if (machine->request != request)
		return;
	machine->request = NULL;
	snprintf(line, sizeof line, "%.*s", (int)strcspn(start, "\n"), start);
	trace(sim->fleet, machine, request->status, line);
	bool is_done = machine->stage == FLEET_SCRIPT    ? on_script(sim->fleet, machine, request)
		       : machine->stage == FLEET_ANSWERS ? on_answers(sim->fleet, machine, request)
		       : machine->stage == FLEET_PERMIT  ? on_permit(sim->fleet, machine, request)
							 : on_report(sim->fleet, machine, request);
	if (!is_done)
		set_timer(sim->fleet, machine, 100, 1000);
}

/* ---- timers */

static void send_request(struct fleet *fleet, struct fleet_machine *machine)
{
	struct sim *sim = fleet->sim;
	struct sim_request request = {.client = &sim->client[machine->evidence.card],
		.ip = machine->ip,
		.awaited = &machine->request,
		.on_reply = on_reply,
		.fleet_machine = machine,
		.trace_as = machine->at};

	if (machine->stage == FLEET_INVENTORY)
		write_inventory(fleet, machine->at, strbuf_over(request.body, sizeof request.body));
	if (machine->stage == FLEET_FIRST_BOOT)
		snprintf(request.body, sizeof request.body, "%s",
			sim_http_first_boot_form(machine->fails_first_boot));
	if (machine->stage == FLEET_PERMIT && machine->start->permit.from_us == 0)
		machine->start->permit.from_us = sim->now_us;
	machine->request = sim_http_get(sim, &request, machine->url);
	set_timer(fleet, machine, 1000, 4000);
}

static void send_next(struct fleet *fleet, struct fleet_machine *machine)
{
	if (machine->sends_left-- == 0) {
		/* A node may leave a renewal to the rebinding, which passes the relay. */
		machine->has_renewed = machine->has_renewed || machine->stage == FLEET_RENEWAL;
		fleet_boot_restart(fleet, machine);
	} else if (machine->stage > FLEET_RENEWAL) {
		send_request(fleet, machine);
	} else {
		if (machine->sends_left % 3 == 2)
			machine->offered_ip = 0;
		set_timer(fleet, machine, 400, 900);
		fleet_dhcp_send(fleet, machine);
	}
}

void sim_fleet_on_timer(struct sim *sim, const struct sim_event *event)
{
	struct fleet *fleet = sim->fleet;
	struct fleet_machine *machine = &fleet->machines[event->client];

	if (event->life != machine->timer)
		return;
	if (machine->stage == FLEET_OFF)
		power_on(fleet, machine);
	else if (machine->stage == FLEET_WRITING)
		end_writing(fleet, machine);
	else if (machine->stage == FLEET_RUNNING)
		renew(fleet, machine);
	else if (machine->stage == FLEET_PERMIT && machine->url[0] == '\0')
		begin_writing(fleet, machine);
	else
		send_next(fleet, machine);
}
