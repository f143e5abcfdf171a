/* sim_ledger_permission.c: every permission to erase ends, a lock ends only by an unlock, and a success
 * needs a report.
 *
 * The limits here are those that the manual states, and the times are those of the operator's commands and of the
 * machines' requests. No deadline that the cluster has stored is read.
 */
#include "tests/sim/cluster/fleet/sim_ledger.h"

#include <stddef.h>
#include <sys/param.h>

#define DEFAULT_ARMING_LIMIT_S LEDGER_DAY_S
#define DEFAULT_TIME_LIMIT_S   (2 * LEDGER_HOUR_S)

static uint64_t us_of(uint64_t seconds)
{
	return seconds * 1000000;
}

static double hours(uint64_t us)
{
	return (double)us / (double)us_of(LEDGER_HOUR_S);
}

/* Cluster time may drift by a thousandth, and loses seconds when all nodes restart. */
static uint64_t slack_us(uint64_t limit_us)
{
	return limit_us / 500 + us_of(60);
}

/* ---- the time of an arming */

/* The shortest and the longest limit that the operator has chosen for the arming until `now_us`. A new
 * `arming-limit` also applies to hosts that are already armed. */
static struct ledger_interval limits_of(
	const struct ledger *ledger, const struct ledger_arming *arming, uint64_t now_us)
{
	const struct ledger_interval time = {arming->waited_us, now_us};
	struct ledger_interval limits = {LEDGER_NEVER, 0};
	const struct ledger_site *site = NULL;

	while ((site = ledger_site_next(ledger, site, time)) != NULL) {
		const uint64_t limit_s = arming->within_s != 0       ? arming->within_s
					 : site->arming_limit_s != 0 ? site->arming_limit_s
								     : DEFAULT_ARMING_LIMIT_S;

		limits.from_us = MIN(limits.from_us, us_of(limit_s));
		limits.until_us = MAX(limits.until_us, us_of(limit_s));
	}
	return limits;
}

uint64_t ledger_try_us(const struct ledger *ledger)
{
	return us_of(ledger->time_limit_s != 0 ? ledger->time_limit_s : DEFAULT_TIME_LIMIT_S);
}

enum sim_rule ledger_judge_time(const struct ledger *ledger, const struct ledger_arming *arming,
	const struct ledger_start *start)
{
	const uint64_t from_us = MAX(arming->armed_us, ledger->upgrade.until_us);

	if (start->granted_us <= from_us)
		return SIM_RULE_NONE;
	const uint64_t limit_us = limits_of(ledger, arming, start->granted_us).until_us +
				  arming->tries * ledger_try_us(ledger);

	return start->granted_us - from_us > limit_us + slack_us(limit_us) ? SIM_RULE_TOO_LATE
									   : SIM_RULE_NONE;
}

void ledger_told_turn(
	struct ledger *ledger, unsigned host, unsigned rollout, bool is_waiting, uint64_t now_us)
{
	for (unsigned i = 0; i < ledger->arming_count; i++) {
		struct ledger_arming *arming = &ledger->armings[i];

		if (arming->host.id != host || arming->rollout != rollout ||
			arming->armed_us != LEDGER_NEVER)
			continue;
		if (is_waiting)
			arming->waited_us = now_us;
		else
			arming->armed_us = now_us;
	}
}

/* The host's newest arming of its own or in that rollout, unless the cluster may have lost it. */
static struct ledger_arming *find_shown(struct ledger *ledger, unsigned host, unsigned rollout)
{
	for (unsigned i = ledger->arming_count; i-- > 0;) {
		struct ledger_arming *arming = &ledger->armings[i];

		if (arming->host.id == host && arming->rollout == rollout &&
			arming->time.from_us != LEDGER_NEVER)
			return arming->time.from_us > ledger->disaster_us ? arming : NULL;
	}
	return NULL;
}

void ledger_told_lapsed(struct ledger *ledger, unsigned host, unsigned rollout, uint64_t now_us)
{
	const struct ledger_arming *arming = find_shown(ledger, host, rollout);

	if (arming == NULL)
		return;
	const struct ledger_interval limits = limits_of(ledger, arming, now_us);
	const uint64_t limit_us = limits.from_us;
	/* The upgrade gives an older arming its day, but a new `arming-limit` counts from the arming. */
	const uint64_t from_us = limits.from_us == limits.until_us
					 ? MAX(arming->waited_us, ledger->upgrade.from_us)
					 : arming->waited_us;

	if (now_us < from_us || now_us - from_us + slack_us(limit_us) < limit_us)
		sim_rule_violate(ledger->sim, SIM_RULE_LAPSED_EARLY, arming->machine,
			"is shown as lapsed %.1f h after its arming, which was to last for %.1f h",
			hours(now_us - arming->waited_us), hours(limit_us));
}

/* These two installers never report, so nothing can prove their success. */
void ledger_told_succeeded(struct ledger *ledger, unsigned host, unsigned rollout)
{
	const struct ledger_arming *arming = find_shown(ledger, host, rollout);

	if (arming != NULL &&
		(arming->profile == LEDGER_PLAIN || arming->profile == LEDGER_KICKSTART))
		sim_rule_violate(ledger->sim, SIM_RULE_SUCCESS_UNPROVEN, arming->machine,
			"is shown as a success, but profile %s reports no result",
			ledger_profile_name(arming->profile));
}

/* ---- installers that need no arming */

static bool has_armed_menu(const struct ledger *ledger, const struct ledger_start *start)
{
	for (unsigned i = 0; i < ledger->arming_count; i++) {
		const struct ledger_arming *arming = &ledger->armings[i];

		if (arming->profile == LEDGER_MENU &&
			arming->time.from_us <= start->script.until_us &&
			start->script.from_us < arming->scripts.us &&
			ledger_site_selects(ledger, arming, start) &&
			ledger_judge_time(ledger, arming, start) == SIM_RULE_NONE)
			return true;
	}
	return false;
}

static bool may_have_every_boot(const struct ledger *ledger, struct ledger_interval time)
{
	const struct ledger_site *site = NULL;

	while ((site = ledger_site_next(ledger, site, time)) != NULL)
		if (!site->lacks_every_boot)
			return true;
	return ledger->upgrade.until_us != 0 && time.from_us <= ledger->upgrade.until_us;
}

enum sim_rule ledger_judge_every_boot(const struct ledger *ledger, const struct ledger_start *start)
{
	if (may_have_every_boot(ledger, start->script))
		return SIM_RULE_NONE;
	if (start->profile != LEDGER_ITEM)
		return SIM_RULE_EVERY_BOOT;
	return has_armed_menu(ledger, start) ? SIM_RULE_NONE : SIM_RULE_MENU_INSTALLER;
}

/* An isolated node makes the menu from a state of any age. */
void ledger_on_installer_listed(struct ledger *ledger, const struct ledger_start *menu)
{
	const struct ledger_interval ever = {0, menu->script.until_us};
	const struct ledger_start earliest = {.evidence = menu->evidence, .script = ever};

	if (!may_have_every_boot(ledger, ever) && !has_armed_menu(ledger, &earliest))
		sim_rule_violate(ledger->sim, SIM_RULE_MENU_INSTALLER, menu->evidence.machine,
			"is not armed, but its menu lists an installer that lacks every-boot");
}

/* ---- locks */

enum sim_rule ledger_judge_kept_lock(const struct ledger *ledger, const struct ledger_start *start)
{
	const struct ledger_site *site = NULL;

	while ((site = ledger_site_next(ledger, site, start->script)) != NULL)
		if ((site->kept_locks >> start->evidence.machine & 1) == 0)
			return SIM_RULE_NONE;
	return SIM_RULE_LOCK_DROPPED;
}
