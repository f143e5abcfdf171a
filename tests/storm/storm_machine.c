#include "tests/storm/storm_machine.h"

#include "proto/base/text.h"
#include "tests/storm/storm_http.h"
#include "tests/storm/storm_script.h"
#include "tests/storm/storm_tftp.h"
#include "tests/storm/storm_url.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MACHINE_SYSTEM_TRIES   20
#define MACHINE_SYSTEM_WAIT_MS 1000
#define MACHINE_PHONE_TRIES    5
#define MACHINE_PHONE_WAIT_MS  1000
#define MACHINE_PHONE_LIMIT_MS 5000

static const uint8_t machine_prefix[4] = {0x02, 0x73, 0x74, 0x6f};

static void begin_dhcp(struct storm_machine *machine, enum storm_stage stage);
static void go_on_with_script(struct storm_machine *machine, bool ok);
static void phone_home(struct storm_machine *machine);
static void fetch_medium(struct storm_machine *machine);

const char *storm_stage_name(enum storm_stage stage)
{
	static const char *const names[STORM_STAGES] = {"rom_dhcp", "loader", "ipxe_dhcp", "script",
		"kernel", "initrd", "system_dhcp", "medium", "phone_home"};

	assert(stage < STORM_STAGES);
	return names[stage];
}

uint32_t storm_machine_of_mac(const uint8_t mac[6])
{
	if (memcmp(mac, machine_prefix, sizeof machine_prefix) != 0)
		return UINT32_MAX;
	return (uint32_t)mac[4] << 8 | mac[5];
}

__attribute__((format(printf, 2, 3))) static void note(
	struct storm_machine *machine, const char *format, ...)
{
	size_t at = machine->notes < STORM_HISTORY_MAX ? machine->notes++ : STORM_HISTORY_MAX - 1;
	struct storm_note *entry = &machine->history[at];
	va_list args;

	va_start(args, format);
	entry->at_ms = uv_now(machine->world->loop) - machine->on_ms;
	vsnprintf(entry->text, sizeof entry->text, format, args);
	va_end(args);
}

static struct storm_stage_record *record(struct storm_machine *machine)
{
	return &machine->record[machine->stage];
}

static void begin_stage(struct storm_machine *machine, enum storm_stage stage)
{
	machine->stage = stage;
	if (record(machine)->began_ms == 0)
		record(machine)->began_ms = uv_now(machine->world->loop);
}

static void end_stage(struct storm_machine *machine)
{
	record(machine)->is_done = true;
	record(machine)->spent_ms = uv_now(machine->world->loop) - record(machine)->began_ms;
}

static void end(struct storm_machine *machine, enum storm_state state)
{
	assert(machine->state == STORM_BOOTING);
	machine->state = state;
	machine->end_ms = uv_now(machine->world->loop);
	free(machine->script);
	machine->script = NULL;
	(void)uv_timer_stop(&machine->timer);
	machine->world->on_end(machine->world->ctx, machine);
}

static void fail(struct storm_machine *machine, const char *why)
{
	snprintf(
		machine->why, sizeof machine->why, "%s: %s", storm_stage_name(machine->stage), why);
	note(machine, "failed: %s", machine->why);
	end(machine, STORM_FAILED);
}

/* ---- DHCP */

static void on_dhcp_timer(uv_timer_t *timer);

static void send_dhcp(struct storm_machine *machine)
{
	enum dhcp4_type type = machine->is_requesting ? DHCP4_REQUEST : DHCP4_DISCOVER;
	bool is_system = machine->dhcp.who == STORM_DHCP_SYSTEM;
	uint8_t message[STORM_DHCP_BYTES];
	size_t bytes = storm_dhcp_encode(&machine->dhcp, type, message);

	assert(bytes > 0);
	storm_link_broadcast(machine->world->link, message, bytes);
	(void)uv_timer_start(&machine->timer, on_dhcp_timer,
		is_system ? MACHINE_SYSTEM_WAIT_MS : (uint64_t)1000 << machine->tries, 0);
}

static void on_dhcp_timer(uv_timer_t *timer)
{
	struct storm_machine *machine = timer->data;
	uint64_t spent_ms = uv_now(timer->loop) - record(machine)->began_ms;
	unsigned limit =
		machine->dhcp.who == STORM_DHCP_SYSTEM ? MACHINE_SYSTEM_TRIES : STORM_DHCP_TRIES;

	machine->tries++;
	if (machine->tries >= limit) {
		fail(machine, machine->is_requesting ? "no ACK" : "no OFFER");
		return;
	}
	record(machine)->retries++;
	machine->dhcp.secs = (uint16_t)(spent_ms / 1000);
	note(machine, "%s again", machine->is_requesting ? "REQUEST" : "DISCOVER");
	send_dhcp(machine);
}

static void discover(struct storm_machine *machine)
{
	machine->is_requesting = false;
	machine->tries = 0;
	machine->dhcp.xid = (uint32_t)(++machine->exchanges << 16 | machine->number);
	machine->dhcp.ip = machine->dhcp.server = 0;
	send_dhcp(machine);
}

static void begin_dhcp(struct storm_machine *machine, enum storm_stage stage)
{
	begin_stage(machine, stage);
	machine->dhcp.who = stage == STORM_ROM_DHCP    ? STORM_DHCP_ROM
			    : stage == STORM_IPXE_DHCP ? STORM_DHCP_IPXE
						       : STORM_DHCP_SYSTEM;
	machine->dhcp.secs = 0;
	discover(machine);
}

static void on_script(void *ctx, const struct storm_result *result);
static void on_loader(void *ctx, const struct storm_result *result);

static const struct storm_file *file_of_path(const struct storm_world *world, const char *path)
{
	const char *base = path, *end = path + strcspn(path, "?");

	for (const char *at = path; at < end; at++)
		base = *at == '/' ? at + 1 : base;
	for (size_t i = 0; i < world->file_count; i++)
		if (strlen(world->files[i].name) == (size_t)(end - base) &&
			strncmp(world->files[i].name, base, (size_t)(end - base)) == 0)
			return &world->files[i];
	return NULL;
}

static void prepare_fetch(
	struct storm_machine *machine, void (*on_done)(void *, const struct storm_result *))
{
	memset(&machine->fetch, 0, sizeof machine->fetch);
	machine->fetch.loop = machine->world->loop;
	machine->fetch.source_ip = machine->ip;
	machine->fetch.ctx = machine;
	machine->fetch.on_done = on_done;
}

static void begin_loader(struct storm_machine *machine, const struct storm_dhcp_answer *answer)
{
	char server[TEXT_IP4_BYTES];

	begin_stage(machine, STORM_LOADER);
	prepare_fetch(machine, on_loader);
	machine->fetch.server_ip = answer->next;
	machine->fetch.expect = file_of_path(machine->world, answer->file);
	snprintf(machine->fetch.path, sizeof machine->fetch.path, "%s", answer->file);
	note(machine, "TFTP %s from %s", answer->file, text_ip4_format(answer->next, server));
	if (answer->next == 0 || machine->fetch.expect == NULL) {
		fail(machine, "the answer names no loader that is known");
		return;
	}
	storm_tftp_start(
		&machine->fetch, machine->number % 2 == 0 ? STORM_TFTP_EDK2 : STORM_TFTP_PLAIN);
}

/* Begin what prepare_fetch() prepared, as iPXE does it; `is_image`: it is one of the known files.
 */
static void fetch_url(struct storm_machine *machine, const char *url, bool is_image)
{
	struct storm_url parsed;

	note(machine, "GET %s", url);
	if (!storm_url_parse(url, &parsed)) {
		fail(machine, "a URL that cannot be read");
		return;
	}
	machine->fetch.server_ip = parsed.ip;
	machine->fetch.port = parsed.port;
	strcpy(machine->fetch.path, parsed.path);
	machine->fetch.expect = is_image ? file_of_path(machine->world, parsed.path) : NULL;
	if (is_image && machine->fetch.expect == NULL)
		fail(machine, "the URL of a file that is not known");
	else if (parsed.is_tftp)
		storm_tftp_start(&machine->fetch, STORM_TFTP_IPXE);
	else
		storm_http_start(&machine->fetch);
}

static void begin_script(struct storm_machine *machine, const char *url)
{
	begin_stage(machine, STORM_SCRIPT);
	prepare_fetch(machine, on_script);
	fetch_url(machine, url, false);
}

static void on_ack(struct storm_machine *machine, const struct storm_dhcp_answer *answer)
{
	const char *wrong =
		machine->ip != 0 && machine->ip != answer->ip
			? "another address than before"
			: machine->world->on_address(machine->world->ctx, machine, answer->ip);
	char ip[TEXT_IP4_BYTES];

	(void)uv_timer_stop(&machine->timer);
	machine->ip = answer->ip;
	note(machine, "ACK %s for %us", text_ip4_format(answer->ip, ip), answer->lease_s);
	record(machine)->pause_ms = uv_now(machine->world->loop) - record(machine)->began_ms;
	if (wrong == NULL && storm_link_add_address(machine->world->link, answer->ip) != 0)
		wrong = "the address could not be put on the interface";
	if (wrong != NULL) {
		fail(machine, wrong);
		return;
	}
	end_stage(machine);
	if (machine->stage == STORM_ROM_DHCP)
		begin_loader(machine, answer);
	else if (machine->stage == STORM_IPXE_DHCP)
		begin_script(machine, answer->file);
	else
		fetch_medium(machine);
}

void storm_machine_on_message(struct storm_machine *machine, const struct dhcp4_message *message)
{
	struct storm_dhcp_answer answer;

	if (machine->state != STORM_BOOTING ||
		(machine->stage != STORM_ROM_DHCP && machine->stage != STORM_IPXE_DHCP &&
			machine->stage != STORM_SYSTEM_DHCP) ||
		!storm_dhcp_read(&machine->dhcp, message, &answer))
		return;
	if (answer.type == DHCP4_OFFER && !machine->is_requesting) {
		if (machine->stage != STORM_SYSTEM_DHCP && answer.file[0] == '\0')
			return; /* firmware waits for an offer that lets it boot */
		machine->is_requesting = true;
		machine->tries = 0;
		machine->dhcp.ip = answer.ip;
		machine->dhcp.server = answer.server;
		send_dhcp(machine);
	} else if (answer.type == DHCP4_ACK && machine->is_requesting) {
		on_ack(machine, &answer);
	} else if (answer.type == DHCP4_NAK && machine->is_requesting) {
		note(machine, "NAK");
		record(machine)->retries++;
		discover(machine);
	}
}

/* ---- files */

static bool take_result(struct storm_machine *machine, const struct storm_result *result)
{
	struct storm_stage_record *stage = record(machine);

	stage->retries += result->retries + (result->ok ? 0 : 1);
	stage->pause_ms = result->pause_ms > stage->pause_ms ? result->pause_ms : stage->pause_ms;
	if (result->ok) {
		note(machine,
			"%s done: %llu bytes in %llu ms, %u sent again, longest pause %llu ms",
			storm_stage_name(machine->stage), (unsigned long long)result->bytes,
			(unsigned long long)result->spent_ms, result->retries,
			(unsigned long long)result->pause_ms);
		end_stage(machine);
	} else {
		note(machine, "%s: %s", storm_stage_name(machine->stage), result->why);
	}
	return result->ok;
}

static void on_loader(void *ctx, const struct storm_result *result)
{
	struct storm_machine *machine = ctx;

	if (!take_result(machine, result)) {
		fail(machine, result->why);
		return;
	}
	begin_dhcp(machine, STORM_IPXE_DHCP);
}

static void on_script(void *ctx, const struct storm_result *result)
{
	struct storm_machine *machine = ctx;
	char text[TEXT_MAC_BYTES];

	if (!take_result(machine, result)) {
		fail(machine, result->why);
		return;
	}
	machine->script = calloc(1, sizeof *machine->script);
	if (machine->script == NULL)
		abort();
	storm_script_set(machine->script, "mac", text_mac_format(machine->dhcp.mac, text));
	storm_script_set(machine->script, "ip", text_ip4_format(machine->ip, text));
	if (!storm_script_load(machine->script, result->body)) {
		fail(machine, "what came is no script");
		return;
	}
	go_on_with_script(machine, true);
}

static void on_image(void *ctx, const struct storm_result *result)
{
	struct storm_machine *machine = ctx;
	bool ok = take_result(machine, result);

	if (result->is_wrong) {
		fail(machine, result->why);
		return;
	}
	machine->has_kernel = machine->has_kernel || (ok && machine->stage == STORM_KERNEL);
	machine->has_initrd = machine->has_initrd || (ok && machine->stage == STORM_INITRD);
	go_on_with_script(machine, ok);
}

static void on_chained(void *ctx, const struct storm_result *result)
{
	struct storm_machine *machine = ctx;
	bool ok = take_result(machine, result) && storm_script_load(machine->script, result->body);

	go_on_with_script(machine, ok);
}

/* ---- the script */

static void fetch_for_script(
	struct storm_machine *machine, const struct storm_script_action *action)
{
	bool is_chain = action->act == STORM_SCRIPT_CHAIN;

	begin_stage(machine, is_chain                             ? STORM_SCRIPT
			     : action->act == STORM_SCRIPT_KERNEL ? STORM_KERNEL
								  : STORM_INITRD);
	prepare_fetch(machine, is_chain ? on_chained : on_image);
	machine->fetch.timeout_ms = action->ms;
	if (action->act == STORM_SCRIPT_KERNEL)
		snprintf(machine->phone, sizeof machine->phone, "%s", action->rest);
	fetch_url(machine, action->argument, !is_chain);
}

static void on_slept(uv_timer_t *timer)
{
	go_on_with_script(timer->data, true);
}

static void go_on_with_script(struct storm_machine *machine, bool ok)
{
	struct storm_script_action action;

	storm_script_next(machine->script, ok, &action);
	switch (action.act) {
	case STORM_SCRIPT_KERNEL:
	case STORM_SCRIPT_INITRD:
	case STORM_SCRIPT_CHAIN: fetch_for_script(machine, &action); break;
	case STORM_SCRIPT_SLEEP:
		note(machine, "sleeps %llu ms", (unsigned long long)action.ms);
		(void)uv_timer_start(&machine->timer, on_slept, action.ms, 0);
		break;
	case STORM_SCRIPT_BOOT:
		if (machine->has_kernel && machine->has_initrd)
			begin_dhcp(machine, STORM_SYSTEM_DHCP);
		else
			fail(machine, "the script boots without kernel and initrd");
		break;
	case STORM_SCRIPT_EXIT: fail(machine, "the script gave up"); break;
	case STORM_SCRIPT_BROKEN: fail(machine, action.argument); break;
	}
}

/* ---- an installer's own download */

static void on_medium(void *ctx, const struct storm_result *result)
{
	if (take_result(ctx, result))
		phone_home(ctx);
	else
		fail(ctx, result->why);
}

static void fetch_medium(struct storm_machine *machine)
{
	const char *at = strstr(machine->phone, "medium=");
	char url[sizeof machine->phone];

	if (at == NULL) {
		phone_home(machine);
		return;
	}
	at += strlen("medium=");
	snprintf(url, sizeof url, "%.*s", (int)strcspn(at, " "), at);
	begin_stage(machine, STORM_MEDIUM);
	prepare_fetch(machine, on_medium);
	fetch_url(machine, url, true);
}

/* ---- the report */

static void on_phone_timer(uv_timer_t *timer)
{
	phone_home(timer->data);
}

static void on_phoned(void *ctx, const struct storm_result *result)
{
	struct storm_machine *machine = ctx;

	if (take_result(machine, result))
		end(machine, STORM_BOOTED);
	else
		(void)uv_timer_start(&machine->timer, on_phone_timer, MACHINE_PHONE_WAIT_MS, 0);
}

/* The next word "phone=URL" of the command line, after MACHINE_PHONE_TRIES tries at each; false: no
 * more. */
static bool phone_url(const struct storm_machine *machine, char *ret_url, size_t url_bytes)
{
	unsigned skip = machine->record[STORM_PHONE_HOME].retries / MACHINE_PHONE_TRIES;
	const char *at = machine->phone;

	while ((at = strstr(at, "phone=")) != NULL) {
		at += 6;
		if (skip-- == 0) {
			snprintf(ret_url, url_bytes, "%.*s?marker=booted&payload=ok",
				(int)strcspn(at, " "), at);
			return true;
		}
	}
	return false;
}

static void phone_home(struct storm_machine *machine)
{
	char url[2200];

	begin_stage(machine, STORM_PHONE_HOME);
	if (!phone_url(machine, url, sizeof url)) {
		fail(machine, "no answer, or no phone= on the kernel's command line");
		return;
	}
	prepare_fetch(machine, on_phoned);
	machine->fetch.timeout_ms = MACHINE_PHONE_LIMIT_MS;
	fetch_url(machine, url, false);
}

/* ---- life */

void storm_machine_init(
	struct storm_machine *machine, const struct storm_world *world, unsigned number)
{
	int err;

	assert(machine != NULL && world != NULL && number <= UINT16_MAX);
	machine->world = world;
	machine->number = number;
	memcpy(machine->dhcp.mac, machine_prefix, sizeof machine_prefix);
	machine->dhcp.mac[4] = (uint8_t)(number >> 8);
	machine->dhcp.mac[5] = (uint8_t)number;
	err = uv_timer_init(world->loop, &machine->timer);
	assert(err == 0);
	machine->timer.data = machine;
}

static void on_power(uv_timer_t *timer)
{
	struct storm_machine *machine = timer->data;

	machine->state = STORM_BOOTING;
	machine->on_ms = uv_now(timer->loop);
	note(machine, "power on");
	begin_dhcp(machine, STORM_ROM_DHCP);
}

void storm_machine_start(struct storm_machine *machine, uint64_t wait_ms)
{
	(void)uv_timer_start(&machine->timer, on_power, wait_ms, 0);
}
