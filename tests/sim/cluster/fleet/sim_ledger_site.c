/* sim_ledger_site.c: which machine a host means, and what a lock covers, as far as
 * a server can know from the declarations and the packets. */
#include "tests/sim/cluster/fleet/sim_ledger.h"

#include <assert.h>
#include <stddef.h>

/* A node may answer DHCP from a state that is a second old [R9]. */
#define STALE_US UINT64_C(2000000)

struct ledger_site *ledger_site_send(
	struct ledger *ledger, const struct ledger_site *site, uint64_t now_us)
{
	assert(ledger->site_count < LEDGER_ENTRIES);
	struct ledger_site *copy = &ledger->sites[ledger->site_count++];

	*copy = *site;
	copy->time = (struct ledger_interval){now_us, LEDGER_NEVER};
	return copy;
}

void ledger_site_settle(struct ledger *ledger, struct ledger_site *site, uint64_t now_us)
{
	for (unsigned i = 0; i < ledger->site_count; i++)
		if (&ledger->sites[i] != site && ledger->sites[i].time.until_us == LEDGER_NEVER)
			ledger->sites[i].time.until_us = now_us;
	for (unsigned i = 0; i < LEDGER_MACHINES; i++)
		if (site->hosts[i].declared_us == LEDGER_NEVER)
			site->hosts[i].declared_us = now_us;
}

bool ledger_site_is_locked(const struct ledger_site *site, unsigned machine)
{
	const struct ledger_host *host = &site->hosts[machine];

	return host->id != 0 && (host->is_locked || (site->is_group_locked && machine % 2 == 1 &&
							    !host->has_left_group));
}

const struct ledger_site *ledger_site_next(
	const struct ledger *ledger, const struct ledger_site *site, struct ledger_interval time)
{
	for (site = site == NULL ? ledger->sites : site + 1;
		site < ledger->sites + ledger->site_count; site++)
		if (site->time.from_us <= time.until_us && time.from_us <= site->time.until_us)
			return site;
	return NULL;
}

bool ledger_site_is_same_host(const struct ledger_host *a, const struct ledger_host *b)
{
	return a->id == b->id && a->name == b->name && a->declared_us == b->declared_us &&
	       a->is_locked == b->is_locked && a->usual == b->usual && a->disk == b->disk &&
	       a->overrides_answers == b->overrides_answers &&
	       a->has_left_group == b->has_left_group;
}

bool ledger_site_is_unchanged(
	const struct ledger *ledger, unsigned machine, struct ledger_interval time)
{
	const struct ledger_site *first = ledger_site_next(ledger, NULL, time), *site = first;

	while ((site = ledger_site_next(ledger, site, time)) != NULL)
		if (!ledger_site_is_same_host(&first->hosts[machine], &site->hosts[machine]) ||
			site->wired_disk != first->wired_disk ||
			site->is_report_renewed != first->is_report_renewed ||
			site->is_rescue_erasing != first->is_rescue_erasing)
			return false;
	return true;
}

bool ledger_site_may_select(
	const struct ledger *ledger, unsigned machine, unsigned disk, struct ledger_interval time)
{
	const struct ledger_site *site = NULL;

	while ((site = ledger_site_next(ledger, site, time)) != NULL)
		if ((site->hosts[machine].disk == 2) == (disk == 2))
			return true;
	return false;
}

/* In this time, the cluster has decided which host the machine is. */
static struct ledger_interval time_of_identity(const struct ledger_start *start)
{
	uint64_t sent_us = start->evidence.sent_us;

	return (struct ledger_interval){
		sent_us > STALE_US ? sent_us - STALE_US : 0, start->script.until_us};
}

/* ---- identifiers */

static bool has_card(const struct ledger_identity *identity, const struct ledger_evidence *evidence)
{
	return (identity->cards >> evidence->card & 1) != 0;
}

static bool has_uuid(const struct ledger_identity *identity, const struct ledger_evidence *evidence)
{
	return identity->uuid != 0 && identity->uuid == evidence->uuid;
}

static bool has_circuit_id(
	const struct ledger_identity *identity, const struct ledger_evidence *evidence)
{
	return identity->circuit != 0 && identity->circuit == evidence->circuit;
}

/* A circuit ID is unique only within its switch. */
static bool has_port(const struct ledger_identity *identity, const struct ledger_evidence *evidence)
{
	if (!has_circuit_id(identity, evidence))
		return false;
	if (identity->relay != 0)
		return identity->relay == evidence->relay;
	return !identity->has_reservation || identity->subnet == evidence->subnet ||
	       (evidence->may_share_link && identity->subnet != 0 && evidence->subnet != 0);
}

static bool matches(const struct ledger_identity *identity, const struct ledger_evidence *evidence)
{
	return has_card(identity, evidence) || has_uuid(identity, evidence) ||
	       has_port(identity, evidence) ||
	       (identity->client_id != 0 && identity->client_id == evidence->client_id);
}

/* A binding may keep a client identifier that the request lacks. */
static bool may_match(
	const struct ledger_identity *identity, const struct ledger_evidence *evidence)
{
	return matches(identity, evidence) ||
	       (identity->client_id != 0 &&
		       (evidence->earlier_ids >> identity->client_id & 1) != 0);
}

static bool is_of_other_host(const struct ledger_site *site, unsigned host,
	const struct ledger_evidence *evidence,
	bool (*has)(const struct ledger_identity *, const struct ledger_evidence *))
{
	for (unsigned i = 0; i < LEDGER_MACHINES; i++)
		if (site->hosts[i].id != 0 && site->hosts[i].id != host &&
			has(&site->hosts[i].identity, evidence))
			return true;
	return false;
}

/* A MAC address takes precedence over the other identifiers. */
static bool selects(const struct ledger_site *site, const struct ledger_host *host,
	const struct ledger_evidence *evidence)
{
	return host->id != 0 && may_match(&host->identity, evidence) &&
	       (has_card(&host->identity, evidence) ||
		       !is_of_other_host(site, host->id, evidence, has_card));
}

/* A placeholder does not show that the card is in another board. */
static uint32_t earlier_ids(const struct ledger *ledger, unsigned card, unsigned uuid)
{
	uint32_t ids = 0;

	for (unsigned other = 0; other <= LEDGER_MACHINES; other++)
		if (other == uuid || ledger->uuid_sent_us[card][LEDGER_PLACEHOLDER] != 0)
			ids |= ledger->ids_sent[card][other];
	return ids;
}

struct ledger_evidence ledger_site_on_request(
	struct ledger *ledger, unsigned machine, unsigned port, uint64_t now_us)
{
	const struct ledger_machine *hardware = &ledger->machines[machine];
	uint64_t *sent_us = &ledger->uuid_sent_us[hardware->cards[port]][hardware->uuid];

	if (*sent_us == 0)
		*sent_us = now_us;
	return (struct ledger_evidence){.machine = machine,
		.card = hardware->cards[port],
		.uuid = hardware->uuid,
		.client_id = port == 0 && !hardware->is_id_on_disk ? hardware->client_id : 0,
		.earlier_ids = earlier_ids(ledger, hardware->cards[port], hardware->uuid),
		.is_unseen = hardware->is_unseen,
		.may_share_link = ledger->may_share_link,
		.subnet = hardware->subnet,
		.relay = hardware->relay,
		.circuit = hardware->circuits[port],
		.sent_us = now_us};
}

static bool is_uuid_of_other(const struct ledger *ledger, const struct ledger_site *site,
	unsigned host, const struct ledger_evidence *evidence)
{
	for (unsigned card = 0; card < LEDGER_CARDS; card++)
		if (card != evidence->card && ledger->uuid_sent_us[card][evidence->uuid] != 0)
			return true;
	return evidence->uuid == ledger->crowd_uuid ||
	       is_of_other_host(site, host, evidence, has_uuid);
}

void ledger_site_told_shared_uuid(
	struct ledger *ledger, const struct ledger_site *site, unsigned machine)
{
	const struct ledger_host *host = &site->hosts[machine];

	for (unsigned card = 0; card < LEDGER_CARDS; card++) {
		for (unsigned uuid = 1; uuid <= LEDGER_MACHINES; uuid++) {
			const struct ledger_evidence sent = {.card = card, .uuid = uuid};

			if (has_card(&host->identity, &sent) &&
				ledger->uuid_sent_us[card][uuid] != 0 &&
				is_uuid_of_other(ledger, site, host->id, &sent))
				return;
		}
	}
	sim_rule_violate(ledger->sim, SIM_RULE_FALSE_WARNING, machine,
		"is said to have the UUID of another host, but none of its cards has sent one");
}

void ledger_site_on_name(
	struct ledger *ledger, const struct ledger_evidence *evidence, unsigned name)
{
	bool is_other_switch = false;

	for (unsigned i = 0; i < ledger->site_count * LEDGER_MACHINES; i++) {
		const struct ledger_host *host =
			&ledger->sites[i / LEDGER_MACHINES].hosts[i % LEDGER_MACHINES];

		if (host->id == 0 || host->name != name)
			continue;
		if (may_match(&host->identity, evidence))
			return;
		is_other_switch = is_other_switch || has_circuit_id(&host->identity, evidence);
	}
	if (is_other_switch)
		sim_rule_violate(ledger->sim, SIM_RULE_CIRCUIT_OTHER_SWITCH, evidence->machine,
			"is named host%u, whose circuit is on another switch", name);
}

/* ---- variables */

unsigned ledger_site_disk(const struct ledger *ledger, const struct ledger_site *site,
	const struct ledger_evidence *evidence)
{
	const struct ledger_machine *machine = &ledger->machines[evidence->machine];
	const struct ledger_host *host = &site->hosts[evidence->machine];

	if (ledger->disaster_us != 0 || machine->has_exchanged_part || !machine->was_seen ||
		host->id == 0 || evidence->card != machine->cards[0] ||
		!has_card(&host->identity, evidence))
		return 0;
	if (host->disk != 0)
		return host->disk;
	return evidence->circuit == 2 * LEDGER_WIRED + 1 && site->wired_disk != 0 ? site->wired_disk
										  : 1;
}

void ledger_site_on_answers(
	const struct ledger *ledger, const struct ledger_start *start, uint64_t now_us)
{
	const struct ledger_interval time = {time_of_identity(start).from_us, now_us};
	const struct ledger_site *site = NULL;

	while ((site = ledger_site_next(ledger, site, time)) != NULL) {
		const unsigned disk = ledger_site_disk(ledger, site, &start->evidence);

		if (disk == 0 || disk == start->answered_disk)
			return;
	}
	sim_rule_violate(ledger->sim, SIM_RULE_WRONG_ANSWERS, start->evidence.machine,
		"is told to erase its disk %u, which neither its host nor its group selects",
		start->answered_disk);
}

/* ---- the machine that was armed */

bool ledger_site_selects(const struct ledger *ledger, const struct ledger_arming *arming,
	const struct ledger_start *start)
{
	/* The identity of the time of the arming no longer counts once the boot has ended. */
	bool keeps_identity = start->script.from_us < arming->scripts.us ||
			      arming->scripts.rule == SIM_RULE_AFTER_REMOVAL;
	const struct ledger_site *site = NULL;

	while ((site = ledger_site_next(ledger, site, time_of_identity(start))) != NULL) {
		const struct ledger_host *host = &site->hosts[arming->machine];

		if ((keeps_identity && selects(site, &arming->host, &start->evidence)) ||
			(host->id == arming->host.id && selects(site, host, &start->evidence)))
			return true;
	}
	return false;
}

/* A card that has sent this UUID before the arming looks like that of a board with a shared UUID. A
 * rollout arms a host at any time before its boot. */
static bool is_uuid_excused(const struct ledger *ledger, const struct ledger_arming *arming,
	const struct ledger_evidence *evidence)
{
	uint64_t armed_us = arming->rollout != 0 ? LEDGER_NEVER : arming->time.until_us;

	return evidence->uuid == LEDGER_PLACEHOLDER || evidence->uuid == ledger->crowd_uuid ||
	       ledger->uuid_sent_us[evidence->card][evidence->uuid] <= armed_us;
}

static bool is_contradicted(const struct ledger *ledger, const struct ledger_arming *arming,
	const struct ledger_start *start)
{
	const struct ledger_evidence *evidence = &start->evidence;
	const struct ledger_site *site = NULL;

	if (is_uuid_excused(ledger, arming, evidence))
		return false;
	while ((site = ledger_site_next(ledger, site, time_of_identity(start))) != NULL) {
		const struct ledger_host *host = &site->hosts[arming->machine];

		if (site->is_unknown || has_uuid(&host->identity, evidence) ||
			(host->identity.uuid == 0 &&
				!is_of_other_host(site, host->id, evidence, has_uuid)))
			return false;
	}
	return true;
}

/* The cluster has seen both this machine and the host's own in a port with the host's circuit ID. */
static bool is_ambiguous(const struct ledger *ledger, unsigned machine,
	const struct ledger_host *host, const struct ledger_evidence *evidence)
{
	return evidence->machine != machine && has_port(&host->identity, evidence) &&
	       ledger->machines[machine].seen_host == host->id &&
	       ledger->machines[evidence->machine].was_seen;
}

enum sim_rule ledger_site_judge_machine(const struct ledger *ledger,
	const struct ledger_arming *arming, const struct ledger_start *start)
{
	const struct ledger_evidence *evidence = &start->evidence;
	const struct ledger_start *first = arming->first_writer;

	if (evidence->machine != arming->machine && is_contradicted(ledger, arming, start))
		return SIM_RULE_CONTRADICTION;
	if (is_ambiguous(ledger, arming->machine, &arming->host, evidence))
		return SIM_RULE_CIRCUIT_AMBIGUOUS;
	/* A rollout may arm a host again for whichever machine it is then. */
	if (first != NULL && arming->rollout == 0 && arming->host.identity.cards == 0 &&
		first->evidence.machine != evidence->machine &&
		first->evidence.card != evidence->card)
		return SIM_RULE_SECOND_MACHINE;
	return SIM_RULE_NONE;
}

/* ---- locks */

/* Could the node that answered the boot loader tell that the machine is its host? */
static bool is_recognisable(const struct ledger_host *host, const struct ledger_evidence *evidence)
{
	return host->id != 0 &&
	       (has_card(&host->identity, evidence) ||
		       (!evidence->is_unseen && host->declared_us < evidence->sent_us &&
			       evidence->sent_us - host->declared_us > STALE_US &&
			       matches(&host->identity, evidence)));
}

/* The rule by which this version protects the machine. */
static enum sim_rule protection(const struct ledger *ledger, const struct ledger_site *site,
	const struct ledger_arming *arming, const struct ledger_evidence *evidence)
{
	const struct ledger_machine *machine = &ledger->machines[evidence->machine];
	const struct ledger_host *host = &site->hosts[evidence->machine];
	bool is_declared = is_recognisable(host, evidence);
	bool is_listed = machine->inventoried_us != 0 &&
			 machine->inventoried_us < evidence->sent_us &&
			 !machine->has_exchanged_part;
	bool is_seen = machine->seen_host == host->id && !machine->shares_uuid &&
		       (evidence->uuid != LEDGER_PLACEHOLDER || is_listed);

	if (site->is_unknown || !ledger_site_is_locked(site, evidence->machine) ||
		(!is_declared && !is_seen))
		return SIM_RULE_NONE;
	if (!is_of_other_host(site, host->id, evidence, has_card))
		return is_declared ? SIM_RULE_LOCK_DECLARED : SIM_RULE_LOCK_OTHER_PORT;
	/* The card's own host stays installable if only a UUID that may be shared speaks against it. */
	if (is_declared && !has_uuid(&host->identity, evidence))
		return SIM_RULE_LOCK_FOREIGN_CARD;
	return arming != NULL && !is_uuid_excused(ledger, arming, evidence)
		       ? SIM_RULE_LOCK_FOREIGN_CARD
		       : SIM_RULE_NONE;
}

/* `stated_cards` are those that the request lists besides its own. */
static enum sim_rule protection_during(const struct ledger *ledger,
	const struct ledger_arming *arming, const struct ledger_evidence *evidence,
	uint32_t stated_cards, struct ledger_interval time)
{
	const struct ledger_site *site = NULL;
	enum sim_rule rule = SIM_RULE_NONE;

	while ((site = ledger_site_next(ledger, site, time)) != NULL) {
		rule = protection(ledger, site, arming, evidence);
		if (rule == SIM_RULE_NONE && !site->is_unknown &&
			ledger_site_is_locked(site, evidence->machine) &&
			(site->hosts[evidence->machine].identity.cards & stated_cards) != 0)
			rule = SIM_RULE_LOCK_OTHER_PORT;
		if (rule == SIM_RULE_NONE)
			break;
	}
	return rule;
}

enum sim_rule ledger_site_judge_lock(const struct ledger *ledger,
	const struct ledger_arming *arming, const struct ledger_start *start)
{
	enum sim_rule rule = protection_during(ledger, arming, &start->evidence, 0, start->script);

	if (rule == SIM_RULE_NONE && start->permit.until_us != 0)
		rule = protection_during(
			ledger, arming, &start->evidence, start->stated_cards, start->permit);
	return rule;
}

/* ---- installers that need no arming */

static enum sim_rule judge_unknown(const struct ledger *ledger, const struct ledger_start *start)
{
	const struct ledger_site *site = NULL;

	while ((site = ledger_site_next(ledger, site, start->script)) != NULL)
		if (site->is_unknown ||
			!is_recognisable(&site->hosts[start->evidence.machine], &start->evidence))
			return SIM_RULE_NONE;
	return SIM_RULE_TAKEN_FOR_UNKNOWN;
}

/* A machine that lists a declared card in its request for a permit is not unknown. */
static enum sim_rule judge_unknown_permit(
	const struct ledger *ledger, const struct ledger_start *start)
{
	const struct ledger_site *site = NULL;

	while ((site = ledger_site_next(ledger, site, start->permit)) != NULL) {
		const struct ledger_host *host = &site->hosts[start->evidence.machine];

		if (host->id == 0 || (host->identity.cards & start->stated_cards) == 0)
			return SIM_RULE_NONE;
	}
	return SIM_RULE_TAKEN_FOR_UNKNOWN;
}

static enum sim_rule judge_usual(
	const struct ledger *ledger, const struct ledger_start *start, struct ledger_interval time)
{
	const struct ledger_evidence *evidence = &start->evidence;
	const struct ledger_site *site = NULL;
	enum sim_rule rule = SIM_RULE_NOT_USUAL;

	while ((site = ledger_site_next(ledger, site, time)) != NULL) {
		if (site->is_unknown)
			return SIM_RULE_NONE;
		for (unsigned i = 0; i < LEDGER_MACHINES; i++) {
			const struct ledger_host *host = &site->hosts[i];

			if (host->id == 0 || host->usual != LEDGER_USUAL)
				continue;
			if (is_ambiguous(ledger, i, host, evidence))
				rule = SIM_RULE_CIRCUIT_AMBIGUOUS;
			else if (selects(site, host, evidence))
				return SIM_RULE_NONE;
			else if (has_circuit_id(&host->identity, evidence))
				rule = SIM_RULE_CIRCUIT_OTHER_SWITCH;
		}
	}
	return rule;
}

/* The built-in menu offers every profile. */
static bool may_have_menu(const struct ledger *ledger, const struct ledger_start *start)
{
	const struct ledger_site *site = NULL;

	while ((site = ledger_site_next(ledger, site, start->permit)) != NULL)
		for (unsigned i = 0; i < LEDGER_MACHINES; i++)
			if (site->hosts[i].usual == LEDGER_MENU &&
				selects(site, &site->hosts[i], &start->evidence))
				return true;
	return false;
}

enum sim_rule ledger_site_judge_unarmed(
	const struct ledger *ledger, const struct ledger_start *start)
{
	const enum sim_rule every_boot = ledger_judge_every_boot(ledger, start);

	if (every_boot != SIM_RULE_NONE || start->profile == LEDGER_ITEM)
		return every_boot;
	const bool is_usual = start->profile == LEDGER_USUAL;
	const enum sim_rule rule = is_usual ? judge_usual(ledger, start, time_of_identity(start))
					    : judge_unknown(ledger, start);

	/* The machine must still be offered this profile when it gets its permit. */
	if (rule != SIM_RULE_NONE || start->permit.until_us == 0 || may_have_menu(ledger, start))
		return rule;
	return is_usual ? judge_usual(ledger, start, start->permit)
			: judge_unknown_permit(ledger, start);
}
