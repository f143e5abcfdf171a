/* scenario_text.c: reads a scenario.
 *
 * A line is words; '#' begins a remark. Head lines (name, value) come first, then lines that begin
 * with `at TIME` or `after TIME`: an action, or none, then `expect` and what is expected, or not.
 */
#include "proto/base/text.h"
#include "tests/sim/cluster/interpreter/scenario_words.h"
#include "tests/sim/cluster/sim_setup.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WITHIN_US  (3 * (uint64_t)SIM_S)  /* an answer */
#define STATE_US   (10 * (uint64_t)SIM_S) /* what is to become so */
#define POOL_FIRST 10                     /* the simulation's pools begin there */

/* ---- the head */

static void read_pool(struct words *words)
{
	struct sim_options *options = &words->scenario->options;
	char *dash = strchr(words->word[words->at], '-');
	uint32_t first = 0, last = 0, base = ip_v4(sim_ip(NULL, 0, POOL_FIRST));
	const char *word = words_next(words);

	if (dash == NULL) {
		words->at--;
		options->pool_size = words_number(words, 1, SIM_SECOND_POOL - 20);
		return;
	}
	*dash = '\0';
	if (text_ip4_parse(word, &first) != 0 || text_ip4_parse(dash + 1, &last) != 0 ||
		first != base || last < first || last - first >= SIM_SECOND_POOL - 20)
		words_complain(words,
			"a pool such as 10.1.0.10-10.1.0.99 was expected: from 10.1.0.10, of at "
			"most 380 addresses");
	options->pool_size = last - first + 1;
}

/* lost, cut or clients */
static void read_arp(struct words *words)
{
	if (words_take(words, "cut"))
		words->scenario->arp_cut = true;
	else if (words_take(words, "lost"))
		words->scenario->arp_lost = true;
	else if (words_take(words, "clients"))
		words->scenario->arp_clients = true;
	else if (words_take(words, "cached"))
		words->scenario->arp_cached = true;
	else
		words_complain(
			words, "'arp lost', 'arp cut', 'arp clients' or 'arp cached' was expected");
}

static void read_head(struct words *words)
{
	struct sim_options *options = &words->scenario->options;

	while (!words->bad && words->at < words->count) {
		const char *name = words_next(words);

		if (words->at == words->count)
			words_complain(words, "'%s' needs a value", name);
		else if (strcmp(name, "nodes") == 0)
			options->nodes = words_number(words, 1, 7);
		else if (strcmp(name, "witnesses") == 0)
			options->witnesses = words_number(words, 0, 1);
		else if (strcmp(name, "pool") == 0)
			read_pool(words);
		else if (strcmp(name, "lease") == 0)
			options->lease_s = words_seconds(words);
		else if (strcmp(name, "mclt") == 0)
			options->mclt_s = words_seconds(words);
		else if (strcmp(name, "offer") == 0)
			options->offer_s = words_seconds(words);
		else if (strcmp(name, "decline") == 0)
			options->decline_s = words_seconds(words);
		else if (strcmp(name, "retain-leases") == 0)
			options->retains_leases = words_number(words, 0, 1) == 1;
		else if (strcmp(name, "reserve") == 0)
			options->reserve_percent = words_number(words, 0, 100);
		else if (strcmp(name, "service") == 0)
			words->scenario->service_count = words_number(words, 0, SIM_SERVICES_MAX);
		else if (strcmp(name, "arp") == 0)
			read_arp(words);
		else if (strcmp(name, "level") == 0)
			options->level = words_number(words, STATE_LEVEL_MIN, state_level_max());
		else if (strcmp(name, "seed") == 0)
			options->seed = words_number(words, 1, 1000000000);
		else
			words_complain(words,
				"'%s' is none of nodes, witnesses, pool, lease, mclt, offer, "
				"decline, reserve, retain-leases, service, arp, level, seed, at, after",
				name);
	}
}

/* ---- expectations */

static struct scenario_condition *add_condition(
	struct words *words, struct scenario_expect *expect, enum scenario_condition_kind kind)
{
	if (expect->condition_count == SCENARIO_CONDITIONS) {
		words_complain(words, "more than %d conditions", SCENARIO_CONDITIONS);
		expect->condition_count--;
	}
	struct scenario_condition *condition = &expect->condition[expect->condition_count++];
	*condition = (struct scenario_condition){.kind = kind};
	return condition;
}

static void read_lease_condition(struct words *words, struct scenario_expect *expect)
{
	enum scenario_condition_kind kind = SCENARIO_LEASE_IS;

	if (words_take(words, "promised")) {
		add_condition(words, expect, SCENARIO_WITHIN_PROMISE);
		return;
	}
	if (words_take_two(words, "at", "most"))
		kind = SCENARIO_LEASE_AT_MOST;
	else if (words_take_two(words, "at", "least"))
		kind = SCENARIO_LEASE_AT_LEAST;
	add_condition(words, expect, kind)->lease_s = words_seconds(words);
}

static void read_conditions(struct words *words, struct scenario_expect *expect)
{
	struct scenario_ip ip;

	while (!words->bad && words->at < words->count &&
		strcmp(words_peek(words), "within") != 0) {
		if (words_take_two(words, "in", "reserve"))
			add_condition(words, expect, SCENARIO_IN_RESERVE)->node = words_node(words);
		else if (words_take_two(words, "in", "no") && words_take(words, "reserve"))
			add_condition(words, expect, SCENARIO_IN_NO_RESERVE);
		else if (words_take(words, "from"))
			add_condition(words, expect, SCENARIO_FROM)->node = words_node(words);
		else if (words_take(words, "not"))
			add_condition(words, expect, SCENARIO_IS_NOT_IP)->ip = words_ip(words);
		else if (words_take(words, "lease"))
			read_lease_condition(words, expect);
		else if (words_read_ip(words->scenario, words_next(words), &ip))
			add_condition(words, expect, SCENARIO_IS_IP)->ip = ip;
		else
			words_complain(words, "'%s' is no condition of an answer",
				words->word[words->at - 1]);
	}
}

static void read_range(struct words *words, struct scenario_expect *expect)
{
	expect->low = 0;
	expect->high = UINT64_MAX;
	if (words_take_two(words, "at", "most")) {
		expect->high = words_number(words, 0, 100000);
	} else if (words_take_two(words, "at", "least")) {
		expect->low = words_number(words, 0, 100000);
	} else {
		expect->low = words_number(words, 0, 100000);
		expect->high = expect->low;
	}
}

/* "[at NODE]"; without it, at all nodes that run. */
static void read_where(struct words *words, struct scenario_expect *expect)
{
	expect->anywhere = !words_take(words, "at");
	if (!expect->anywhere)
		expect->at = words_node(words);
}

struct expect_word {
	const char *word;
	enum scenario_expect_kind kind;
	enum dhcp4_type type;
};
static const struct expect_word expect_words[] = {
	{"OFFER", SCENARIO_EXPECT_REPLY, DHCP4_OFFER},
	{"ACK", SCENARIO_EXPECT_REPLY, DHCP4_ACK},
	{"NAK", SCENARIO_EXPECT_REPLY, DHCP4_NAK},
	{"silence", SCENARIO_EXPECT_SILENCE, 0},
	{"installer", SCENARIO_EXPECT_INSTALLER, 0},
	{"disk", SCENARIO_EXPECT_DISK, 0},
	{"status", SCENARIO_EXPECT_STATUS, 0},
	{"boot", SCENARIO_EXPECT_BOOT, 0},
	{"digest", SCENARIO_EXPECT_DIGEST, 0},
	{"ok", SCENARIO_EXPECT_OK, 0},
	{"refused", SCENARIO_EXPECT_REFUSED, 0},
	{"leader", SCENARIO_EXPECT_LEADER, 0},
	{"isolated", SCENARIO_EXPECT_ISOLATED, 0},
	{"quorum", SCENARIO_EXPECT_QUORUM, 0},
	{"known", SCENARIO_EXPECT_KNOWN, 0},
	{"unknown", SCENARIO_EXPECT_UNKNOWN, 0},
	{"member", SCENARIO_EXPECT_MEMBER, 0},
	{"journal", SCENARIO_EXPECT_JOURNAL, 0},
	{"reserve", SCENARIO_EXPECT_RESERVE, 0},
	{"log", SCENARIO_EXPECT_LOG, 0},
	{"returned", SCENARIO_EXPECT_RETURNED, 0},
	{"settled", SCENARIO_EXPECT_SETTLED, 0},
	{"address", SCENARIO_EXPECT_ADDRESS, 0},
	{"gap", SCENARIO_EXPECT_GAP, 0},
	{"time", SCENARIO_EXPECT_TIME, 0},
};

/* N on NODE | N not on NODE | N on none */
static void read_address(struct words *words, struct scenario_expect *expect)
{
	expect->address = words_number(words, 1, SIM_SERVICES_MAX) - 1;
	expect->elsewhere = words_take(words, "not");
	if (!words_take(words, "on"))
		words_complain(words, "'on NODE', 'not on NODE' or 'on none' was expected");
	else if (!expect->elsewhere && words_take(words, "none"))
		expect->kind = SCENARIO_EXPECT_NO_ADDRESS;
	else
		expect->node = words_node(words);
}

/* N at most|at least TIME; in us */
static void read_gap(struct words *words, struct scenario_expect *expect)
{
	expect->address = words_number(words, 1, SIM_SERVICES_MAX) - 1;
	bool is_least = words_take_two(words, "at", "least");
	if (!is_least && !words_take_two(words, "at", "most"))
		words_complain(words, "'at most TIME' or 'at least TIME' was expected");
	uint64_t us = words_time_ms(words) * SIM_MS;
	expect->low = is_least ? us : 0;
	expect->high = is_least ? UINT64_MAX : us;
}

static void read_expect_arguments(struct words *words, struct scenario_expect *expect)
{
	switch ((unsigned)expect->kind) {
	case SCENARIO_EXPECT_REPLY: read_conditions(words, expect); break;
	case SCENARIO_EXPECT_DIGEST:
		if (!words_take(words, "equal"))
			words_complain(words, "'digest equal' was expected");
		break;
	case SCENARIO_EXPECT_TIME:
		if (!words_take(words, "right"))
			words_complain(words, "'time right' was expected");
		break;
	case SCENARIO_EXPECT_LOG:
		if (!words_take(words, "unchanged"))
			words_complain(words, "'log unchanged' was expected");
		break;
	case SCENARIO_EXPECT_LEADER:
	case SCENARIO_EXPECT_ISOLATED:
	case SCENARIO_EXPECT_QUORUM: expect->node = words_node(words); break;
	case SCENARIO_EXPECT_KNOWN:
	case SCENARIO_EXPECT_UNKNOWN:
		expect->client = words_client(words);
		read_where(words, expect);
		break;
	case SCENARIO_EXPECT_MEMBER:
	case SCENARIO_EXPECT_NO_MEMBER: expect->node = words_node(words); break;
	case SCENARIO_EXPECT_RETURNED:
		expect->ip = words_ip(words);
		if (!words_take(words, "at"))
			words_complain(words, "'at NODE' was expected");
		expect->at = words_node(words);
		break;
	case SCENARIO_EXPECT_JOURNAL:
	case SCENARIO_EXPECT_RESERVE:
		expect->node = words_node(words);
		read_range(words, expect);
		break;
	case SCENARIO_EXPECT_ADDRESS: read_address(words, expect); break;
	case SCENARIO_EXPECT_STATUS: expect->low = words_number(words, 200, 599); break;
	case SCENARIO_EXPECT_BOOT: scenario_once_read_shown(words, &expect->shown); break;
	case SCENARIO_EXPECT_GAP: read_gap(words, expect); break;
	default: break;
	}
}

static void keep_text(struct words *words, unsigned from, struct scenario_expect *expect)
{
	size_t at = 0;

	for (unsigned i = from; i < words->count && at + 1 < sizeof expect->text; i++)
		at += (size_t)snprintf(expect->text + at, sizeof expect->text - at, "%s%s",
			i > from ? " " : "", words->word[i]);
}

static void read_expect(struct words *words, struct scenario_expect *expect)
{
	const struct expect_word *found = NULL;
	unsigned from = words->at;

	if (words_take_two(words, "no", "member")) {
		expect->kind = SCENARIO_EXPECT_NO_MEMBER;
	} else if (words_take_two(words, "no", "leader")) {
		expect->kind = SCENARIO_EXPECT_NO_LEADER;
	} else {
		const char *word = words_next(words);

		for (size_t i = 0; i < sizeof expect_words / sizeof expect_words[0]; i++)
			if (strcmp(word, expect_words[i].word) == 0)
				found = &expect_words[i];
		if (found == NULL) {
			words_complain(words, "'%s' cannot be expected", word);
			return;
		}
		expect->kind = found->kind;
		expect->type = found->type;
	}
	read_expect_arguments(words, expect);
	bool answer =
		expect->kind == SCENARIO_EXPECT_REPLY || expect->kind == SCENARIO_EXPECT_SILENCE;
	expect->within_us = answer ? WITHIN_US : STATE_US;
	if (words_take(words, "within") ||
		(expect->kind == SCENARIO_EXPECT_SILENCE && words_take(words, "for")))
		expect->within_us = words_time_ms(words) * SIM_MS;
	else if (words_take(words, "now"))
		expect->within_us = 0;
	keep_text(words, from, expect);
}

/* ---- actions */

static const char *const message_words[] = {[SCENARIO_DISCOVER] = "DISCOVER",
	[SCENARIO_REQUEST] = "REQUEST",
	[SCENARIO_REBOOT] = "REBOOT",
	[SCENARIO_RENEW] = "RENEW",
	[SCENARIO_REBIND] = "REBIND",
	[SCENARIO_CLIENT_RELEASE] = "RELEASE",
	[SCENARIO_DECLINE] = "DECLINE",
	[SCENARIO_LEASE] = "LEASE"};
#define MESSAGES (sizeof message_words / sizeof message_words[0])

static bool read_message(struct words *words, struct scenario_line *line)
{
	if (scenario_boot_read(words, line))
		return true;
	for (unsigned i = 0; i < MESSAGES; i++) {
		if (words_take(words, message_words[i])) {
			line->message = (enum scenario_message)i;
			return true;
		}
	}
	return false;
}

/* [in m1] */
static void read_machine(struct words *words, struct scenario_line *line)
{
	const char *end = "";
	unsigned at = 0;

	line->has_uuid = words_take(words, "in");
	if (!line->has_uuid)
		return;
	const char *word = words_next(words);

	if (!words_numbered(word, 'm', 99, &at, &end) || *end != '\0')
		words_complain(words, "a machine such as m1 was expected, not '%s'", word);
	line->uuid[14] = 'm'; /* the first eight bytes would have a byte order */
	line->uuid[15] = (uint8_t)at;
	words->scenario->options.has_sightings = true;
}

/* c1[-c9] -> all|NODE... MESSAGE [ADDRESS] [in m1] [once] */
static void read_say(struct words *words, struct scenario_line *line)
{
	const char *word = words_next(words), *end = "";

	line->verb = SCENARIO_SAY;
	if (!words_numbered(word, 'c', SIM_CLIENTS_MAX, &line->client, &end))
		words_complain(words, "a client was expected, not '%s'", word);
	line->client_last = line->client;
	if (*end == '-' && !words_numbered(end + 1, 'c', SIM_CLIENTS_MAX, &line->client_last, &end))
		words_complain(words, "clients such as c1-c9 were expected, not '%s'", word);
	if (*end != '\0' || line->client_last < line->client)
		words_complain(words, "clients such as c1-c9 were expected, not '%s'", word);
	words_note_client(words->scenario, line->client_last);
	if (!words_take(words, "->"))
		words_complain(words, "'->' was expected, not '%s'", words_peek(words));
	bool all = words_take(words, "all");
	while (!words->bad && !read_message(words, line)) {
		if (all || line->hearer_count == SIM_NODES_MAX) {
			words_complain(
				words, "a message was expected, not '%s'", words_peek(words));
			return;
		}
		line->hearer[line->hearer_count++] = words_node(words);
	}
	if (!all && line->hearer_count == 0)
		words_complain(words, "who hears it: all, or nodes");
	if (line->verb == SCENARIO_HTTP)
		return;
	if (words->at < words->count &&
		words_read_ip(words->scenario, words_peek(words), &line->ip))
		words->at++;
	read_machine(words, line);
	line->once = words_take(words, "once");
}

static void read_partition(struct words *words, struct scenario_line *line)
{
	uint8_t group = 0;

	line->verb = SCENARIO_PARTITION;
	while (!words->bad && words->at < words->count &&
		strcmp(words_peek(words), "expect") != 0) {
		if (words_take(words, "|")) {
			group++;
			continue;
		}
		if (line->grouped_count == SIM_NODES_MAX) {
			words_complain(words, "too many nodes");
			return;
		}
		line->group[line->grouped_count] = group;
		line->grouped[line->grouped_count++] = words_node(words);
	}
	if (group == 0)
		words_complain(words, "a partition such as 'n3 | n1 n2' was expected");
}

/* NODE +10s|-1d [unsynchronised] */
static void read_clock(struct words *words, struct scenario_line *line)
{
	char *word;

	line->node = words_node(words);
	word = words->at < words->count ? words->word[words->at] : NULL;
	if (word == NULL || (*word != '+' && *word != '-')) {
		words_complain(words, "by how much: +10s, -1d");
		return;
	}
	bool behind = *word == '-';
	words->word[words->at]++;
	line->amount_ms = (int64_t)words_time_ms(words);
	if (behind)
		line->amount_ms = -line->amount_ms;
	line->unsynchronised = words_take(words, "unsynchronised");
}

/* NODE -900ppm */
static void read_drift(struct words *words, struct scenario_line *line)
{
	char *end;

	line->node = words_node(words);
	const char *word = words_next(words);
	long ppm = strtol(word, &end, 10);
	if (end == word || strcmp(end, "ppm") != 0 || ppm < -1000 || ppm > 1000)
		words_complain(words, "-1000ppm to 1000ppm was expected, not '%s'", word);
	line->amount_ms = ppm;
}

/* NODE to NODE [heals]: what the first sends does not reach the second */
static void read_deafen(struct words *words, struct scenario_line *line)
{
	line->node = words_node(words);
	if (!words_take(words, "to"))
		words_complain(words, "'to NODE' was expected");
	line->target = words_node(words);
	line->force = !words_take(words, "heals");
}

static void read_call(struct words *words, struct scenario_line *line)
{
	struct scenario *scenario = words->scenario;
	const char *name = words_next(words);

	if (name[0] < 'A' || name[0] > 'Z' || strlen(name) >= sizeof scenario->alias[0]) {
		words_complain(
			words, "a name that begins with a capital was expected, not '%s'", name);
		return;
	}
	if (!words_find_alias(scenario, name, &line->target.at)) {
		if (scenario->alias_count == SCENARIO_ALIASES) {
			words_complain(words, "too many names");
			return;
		}
		line->target.at = scenario->alias_count;
		snprintf(scenario->alias[scenario->alias_count++], sizeof scenario->alias[0], "%s",
			name);
	}
	line->node = words_node(words);
}

static void read_name(struct words *words, struct scenario_line *line)
{
	const char *word = words_next(words);
	const char *end;
	unsigned at = 0;

	/* Hosts are numbered, as everywhere in the simulation. */
	if (!words_numbered(word, 'h', 99, &at, &end) || *end != '\0')
		words_complain(words, "a host such as h1 was expected, not '%s'", word);
	snprintf(line->name, sizeof line->name, "host%u", at);
	line->target.at = at;
}

static void read_put_host(struct words *words, struct scenario_line *line)
{
	line->command = SCENARIO_PUT_HOST;
	read_name(words, line);
	while (!words->bad && words_is_client(words_peek(words))) {
		if (line->owner_count == SIM_HOST_MACS) {
			words_complain(words, "a host has at most %d clients", SIM_HOST_MACS);
			return;
		}
		line->owner[line->owner_count++] = words_client(words);
	}
	read_machine(words, line);
	line->erases = words_take(words, "erasing");
	words->scenario->has_boots |= line->erases;
	if (words->at < words->count && strcmp(words_peek(words), "expect") != 0)
		line->ip = words_ip(words);
}

/* NODE put host h1 [c1] [c2] [in m1] [erasing] [ADDRESS] | delete host h1 |
 * remove NODE [force] | release ADDRESS | service N | promote|demote|drain|undrain NODE: proposed at
 * the first node. */
static void read_propose(struct words *words, struct scenario_line *line)
{
	static const char *const modes[] = {"", "promote", "demote", "drain", "undrain"};

	line->verb = SCENARIO_PROPOSE;
	line->node = words_node(words);
	if (words_take_two(words, "put", "host")) {
		read_put_host(words, line);
		return;
	}
	if (words_take_two(words, "delete", "host")) {
		line->command = SCENARIO_DELETE_HOST;
		read_name(words, line);
		return;
	}
	if (scenario_once_read(words, &line->boot)) {
		line->command = SCENARIO_ONCE;
		return;
	}
	if (words_take(words, "remove")) {
		line->command = SCENARIO_REMOVE;
		line->target = words_node(words);
		line->force = words_take(words, "force");
		return;
	}
	if (words_take(words, "service")) {
		line->command = SCENARIO_SERVICE;
		line->amount_ms = words_number(words, 0, SIM_SERVICES_MAX);
		return;
	}
	if (words_take(words, "release")) {
		line->command = SCENARIO_RELEASE;
		line->ip = words_ip(words);
		return;
	}
	for (unsigned i = 1; i < sizeof modes / sizeof modes[0]; i++) {
		if (words_take(words, modes[i])) {
			line->command = SCENARIO_MODE;
			line->mode = (Pxe__MemberMode)i;
			line->target = words_node(words);
			return;
		}
	}
	words_complain(words, "'%s' is nothing that an operator does", words_peek(words));
}

struct verb_word {
	const char *word;
	enum scenario_verb verb;
};
static const struct verb_word verb_words[] = {
	{"heal", SCENARIO_HEAL},
	{"kill", SCENARIO_KILL},
	{"power", SCENARIO_POWER},
	{"stop", SCENARIO_STOP},
	{"start", SCENARIO_START},
	{"damage", SCENARIO_DAMAGE},
	{"destroy", SCENARIO_DESTROY},
	{"pause", SCENARIO_PAUSE},
	{"skip", SCENARIO_SKIP},
	{"clock", SCENARIO_CLOCK},
	{"disk", SCENARIO_DISK},
	{"drift", SCENARIO_DRIFT},
	{"call", SCENARIO_CALL},
	{"step-down", SCENARIO_STEP_DOWN},
	{"take-over", SCENARIO_TAKE_OVER},
	{"recover", SCENARIO_RECOVER},
	{"freeze", SCENARIO_FREEZE},
	{"save", SCENARIO_SAVE},
	{"revert", SCENARIO_REVERT},
	{"busy", SCENARIO_BUSY},
	{"linger", SCENARIO_LINGER},
	{"cut", SCENARIO_DEAFEN},
};

static void read_verb(struct words *words, struct scenario_line *line)
{
	switch ((unsigned)line->verb) {
	case SCENARIO_HEAL: break;
	case SCENARIO_SKIP: line->amount_ms = (int64_t)words_time_ms(words); break;
	case SCENARIO_CLOCK: read_clock(words, line); break;
	case SCENARIO_DRIFT: read_drift(words, line); break;
	case SCENARIO_CALL: read_call(words, line); break;
	case SCENARIO_KILL:
	case SCENARIO_POWER:
	case SCENARIO_STOP:
	case SCENARIO_START:
		line->all = words_take(words, "all");
		if (!line->all)
			line->node = words_node(words);
		break;
	case SCENARIO_DEAFEN: read_deafen(words, line); break;
	case SCENARIO_PAUSE:
	case SCENARIO_FREEZE:
	case SCENARIO_BUSY:
	case SCENARIO_LINGER:
	case SCENARIO_DISK:
	case SCENARIO_RECOVER:
		line->node = words_node(words);
		line->amount_ms = (int64_t)words_time_ms(words);
		line->unseen = line->verb == SCENARIO_FREEZE && words_take(words, "unseen");
		break;
	default: line->node = words_node(words); break;
	}
}

static void read_action(struct words *words, struct scenario_line *line)
{
	const char *end;
	unsigned at;

	if (words_numbered(words_peek(words), 'c', SIM_CLIENTS_MAX, &at, &end)) {
		read_say(words, line);
		return;
	}
	if (words_take(words, "partition")) {
		read_partition(words, line);
		return;
	}
	if (words_take_two(words, "mark", "log")) {
		line->verb = SCENARIO_MARK_LOG;
		return;
	}
	for (size_t i = 0; i < sizeof verb_words / sizeof verb_words[0]; i++) {
		if (words_take(words, verb_words[i].word)) {
			line->verb = verb_words[i].verb;
			read_verb(words, line);
			return;
		}
	}
	if (words->at + 1 < words->count && strcmp(words->word[words->at + 1], "join") == 0) {
		line->verb = SCENARIO_JOIN;
		line->node = words_node(words);
		words->at++;
		line->witness = words_take(words, "witness");
		return;
	}
	read_propose(words, line);
}

static bool fits(const struct scenario_line *line)
{
	switch ((unsigned)line->expect.kind) {
	case SCENARIO_EXPECT_REPLY:
	case SCENARIO_EXPECT_SILENCE: return line->verb == SCENARIO_SAY;
	case SCENARIO_EXPECT_INSTALLER:
	case SCENARIO_EXPECT_DISK:
		return line->verb == SCENARIO_HTTP && line->request == SCENARIO_SCRIPT;
	case SCENARIO_EXPECT_STATUS: return line->verb == SCENARIO_HTTP;
	case SCENARIO_EXPECT_OK:
	case SCENARIO_EXPECT_REFUSED: return line->verb == SCENARIO_PROPOSE;
	default: return true;
	}
}

static void read_step(struct words *words, bool after)
{
	struct scenario *scenario = words->scenario;

	if (scenario->line_count == SCENARIO_LINES_MAX) {
		words_complain(words, "more than %d lines", SCENARIO_LINES_MAX);
		return;
	}
	struct scenario_line *line = &scenario->line[scenario->line_count++];
	*line = (struct scenario_line){.number = scenario->number, .after = after};
	line->time_us = words_time_ms(words) * SIM_MS;
	if (!words->bad && strcmp(words_peek(words), "expect") != 0)
		read_action(words, line);
	if (!words->bad && words_take(words, "expect"))
		read_expect(words, &line->expect);
	if (!words->bad && words->at < words->count)
		words_complain(words, "'%s' was not expected here", words_peek(words));
	if (!words->bad && !fits(line))
		words_complain(
			words, "'expect %s' does not fit what this line does", line->expect.text);
}

static bool read_line(struct scenario *scenario, char *text)
{
	struct words words = {.scenario = scenario};
	char *rest = NULL;

	text[strcspn(text, "#\r\n")] = '\0';
	for (char *word = strtok_r(text, " \t", &rest); word != NULL;
		word = strtok_r(NULL, " \t", &rest)) {
		if (words.count == SCENARIO_WORDS_MAX) {
			words_complain(&words, "more than %d words", SCENARIO_WORDS_MAX);
			return false;
		}
		words.word[words.count++] = word;
	}
	if (words.count == 0)
		return true;
	if (words_take(&words, "at"))
		read_step(&words, false);
	else if (words_take(&words, "after"))
		read_step(&words, true);
	else if (scenario->line_count > 0)
		words_complain(
			&words, "a line begins with 'at' or 'after', not '%s'", words.word[0]);
	else
		read_head(&words);
	return !words.bad;
}

bool scenario_read(struct scenario *scenario, const char *path)
{
	char text[1024];
	FILE *file = fopen(path, "r");
	bool good = true;

	*scenario = (struct scenario){.path = path,
		.options = {.seed = 1,
			.nodes = 3,
			.subnets = 1,
			.pool_size = 90,
			.lease_s = 3600,
			.mclt_s = 60,
			.offer_s = 60,
			.decline_s = 60,
			.reserve_percent = 50}};
	if (file == NULL) {
		snprintf(scenario->error, sizeof scenario->error, "%s: %s", path, strerror(errno));
		return false;
	}
	while (good && fgets(text, sizeof text, file) != NULL) {
		scenario->number++;
		good = read_line(scenario, text);
	}
	fclose(file);
	if (good && scenario->line_count == 0) {
		snprintf(scenario->error, sizeof scenario->error, "%s:%u: nothing is done here",
			path, scenario->number);
		return false;
	}
	scenario->options.clients = scenario->client_count;
	return good;
}
