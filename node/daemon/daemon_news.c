#include "node/daemon/daemon_impl.h"
#include "node/daemon/daemon_removal.h"
#include "node/events/events.h"
#include "node/log/log.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/version.h"
#include "proto/diag/codes/cluster.h"
#include "proto/finding/finding.h"
#include "proto/wording/server_names.h"

#include <stdio.h>
#include <string.h>
#include <systemd/sd-daemon.h>
#include <time.h>

/* A member's name; before the state has arrived, the one that the join reply gave. */
static const char *name_of(const struct daemon *daemon, uint64_t id)
{
	const Pxe__Member *member = model_member(replica_model(daemon->replica), id);

	for (size_t i = 0; member == NULL && i < daemon->start.member_count; i++)
		if (daemon->start.members[i]->id == id)
			member = daemon->start.members[i];
	return member != NULL ? member->name : "a member that this node does not know yet";
}

/* Somebody whose record is gone, or going: that it is not heard is no news. */
static bool is_leaving(const struct daemon *daemon, uint64_t id)
{
	const struct model *model = replica_model(daemon->replica);
	const Pxe__Member *member = model_member(model, id);

	return member != NULL ? member->removing : model_settings(model) != NULL;
}

static void tell_members(struct daemon *daemon, const struct replica_view *now)
{
	for (unsigned i = 0; i < now->member_count; i++) {
		const struct replica_member_view *member = &now->member[i];
		const struct replica_member_view *before =
			replica_view_member(&daemon->seen, member->id);

		if (member->id == now->self || is_leaving(daemon, member->id))
			continue;
		if (member->live && (before == NULL || !before->live)) {
			events_printf(daemon->events, PXE__EVENT_KIND__EVENT_NODE_UP, 0,
				"%s is up, as seen by %s", name_of(daemon, member->id),
				daemon->conf.name);
		} else if (!member->live && before != NULL && before->live) {
			events_printf(daemon->events, PXE__EVENT_KIND__EVENT_NODE_DOWN, 0,
				"%s is down: %s %s", name_of(daemon, member->id),
				replica_has_fault(member) ? "stalled, as seen by"
							  : "unreachable from",
				daemon->conf.name);
		}
	}
}

void daemon_news_announce_start(struct daemon *daemon, const struct replica_view *now)
{
	const bool is_old = FITNESS_HAS(now->fitness, CONVERTING);

	if (!daemon->is_start_unannounced || now->starting || daemon->stopping)
		return;
	daemon->is_start_unannounced = false;
	admin_set_paused(daemon->admin, false);
	if (daemon_is_witness(daemon)) {
		log_info("pxed %s is running as a witness (%s) and serves no clients; cluster "
			 "traffic on %s",
			PXE_VERSION, daemon->conf.name, daemon->conf.peer_address);
	} else if (now->healing || is_old || reach_is_busy(&daemon->busy)) {
		log_info("pxed %s has started (%s) and serves no clients until it has %s; "
			 "cluster traffic on %s",
			PXE_VERSION, daemon->conf.name,
			now->healing ? "healed"
			: is_old     ? "a converted state"
				     : "its ports",
			daemon->conf.peer_address);
	} else {
		log_info("pxed %s is serving on %s (%s), cluster traffic on %s", PXE_VERSION,
			daemon->conf.interface, daemon->conf.name, daemon->conf.peer_address);
	}
	sd_notify(0, "READY=1");
}

static void log_standing_aside(struct daemon *daemon, const struct replica_view *now)
{
	for (struct daemon_interface *one = &daemon->boot; one != NULL; one = one->next) {
		const struct fitness own = replica_fitness_on(&now->member[0], one->additional);
		const bool is_aside =
			FITNESS_HAS(own, STANDS_ASIDE) || FITNESS_HAS(own, PORT_IN_USE);

		if (is_aside && !one->stood_aside && !FITNESS_HAS(own, PORT_IN_USE))
			log_warn(
				"this node leaves the machines on %s to other nodes; see: pxectl status",
				one->name);
		if (one->stood_aside && !is_aside)
			log_info("this node serves the machines on %s again", one->name);
		one->stood_aside = is_aside;
	}
}

void daemon_news_on_view(void *ctx)
{
	struct daemon *daemon = ctx;
	struct replica_view now;

	if (daemon->replica == NULL)
		return;
	replica_get_view(daemon->replica, &now);
	if (now.is_leader && (!daemon->seen_valid || !daemon->seen.is_leader)) {
		events_printf(daemon->events, PXE__EVENT_KIND__EVENT_NODE_LEADER, 0,
			"%s is the leader (term %llu)", daemon->conf.name,
			(unsigned long long)now.term);
	}
	if (now.leader != 0 && !now.is_leader && now.has_quorum &&
		(!daemon->seen_valid || daemon->seen.leader != now.leader ||
			!daemon->seen.has_quorum)) {
		log_info("following leader %s (term %llu)", name_of(daemon, now.leader),
			(unsigned long long)now.term);
	}
	if (now.has_quorum && daemon->seen_valid && !daemon->seen.has_quorum &&
		(daemon->quorum_lost_told || !daemon->had_quorum)) {
		events_printf(daemon->events, PXE__EVENT_KIND__EVENT_QUORUM_BACK, 0,
			"%s has quorum", daemon->conf.name);
		daemon->quorum_lost_told = false;
	}
	daemon->had_quorum = daemon->had_quorum || now.has_quorum;
	if (!daemon->seen_valid || daemon->seen.fitness.conditions != now.fitness.conditions)
		daemon_status_send(daemon);
	log_standing_aside(daemon, &now);
	daemon_status_update_content(daemon, &now);
	daemon_news_announce_start(daemon, &now);
	tell_members(daemon, &now);
	/* Also when the quorum is back: what is to be merged is still there. */
	daemon_news_on_isolation(daemon, &now);
	daemon->seen = now;
	daemon->seen_valid = true;
}

static void dial_the_silent(struct daemon *daemon, const struct replica_view *now)
{
	for (unsigned i = 0; i < now->member_count; i++)
		if (now->member[i].id != now->self && !now->member[i].live)
			transport_dial_anew(daemon->transport, now->member[i].id);
}

void daemon_news_on_tick(struct daemon *daemon, const struct replica_view *now)
{
	struct transport_stats peers = {0};

	transport_get_stats(daemon->transport, &peers);
	enum daemon_removal removal = daemon_removal_look(
		now, replica_model(daemon->replica), peers.dials_refused, &daemon->refused_before);
	bool removed = removal == DAEMON_REMOVAL_SURE;
	if (daemon_removal_dials(now))
		dial_the_silent(daemon, now);
	if (removed && daemon->removal != removal) {
		events_alarm(daemon->events, CODE_NAME(node_removed), 0,
			"%.63s " FINDING_REMOVED FINDING_REMOVED_REMEDY, daemon->conf.name);
	}
	daemon->removal = removal;
	if (removed || now->left_behind || FITNESS_HAS(now->fitness, WITHDRAWN) ||
		now->has_quorum || now->member[0].status.is_fenced_copy ||
		now->no_quorum_ms < DAEMON_NO_QUORUM_MS || daemon->quorum_lost_told)
		return;
	events_printf(daemon->events, PXE__EVENT_KIND__EVENT_QUORUM_LOST, 0,
		"%s has no quorum: changes are blocked until a majority of the voters is "
		"reachable. Check the other nodes: pxectl status",
		daemon->conf.name);
	daemon->quorum_lost_told = true;
}

/* Voters that we miss: "pxe1 or pxe2". */
static void missing_voters(
	const struct daemon *daemon, const struct replica_view *now, char *ret_text, size_t bytes)
{
	struct strbuf names = strbuf_over(ret_text, bytes);

	for (unsigned i = 0; i < now->member_count; i++)
		if (now->member[i].voter && !now->member[i].live)
			strbuf_item(&names, " or ", "%.40s", name_of(daemon, now->member[i].id));
	if (ret_text[0] == '\0')
		snprintf(ret_text, bytes, "the network between the nodes");
}

static void tell_alone(struct daemon *daemon, const struct replica_view *now,
	const struct dhcp_isolation *isolation)
{
	char when[16] = "", missing[96];
	time_t since = time(NULL) - (time_t)(isolation->since_ms / 1000);
	struct tm tm;

	if (localtime_r(&since, &tm) != NULL)
		strftime(when, sizeof when, "%H:%M:%S", &tm);
	missing_voters(daemon, now, missing, sizeof missing);
	events_printf(daemon->events, PXE__EVENT_KIND__EVENT_ISOLATED, 0,
		"%.40s lost quorum at %s and is isolated: it %s; new machines get one of %u "
		"fallback addresses for at most %s. Restore %s",
		daemon->conf.name, when,
		isolation->extends_bindings ? "extends known leases"
					    : "extends no leases (cluster time unknown)",
		isolation->reserve_free,
		TEXT_DURATION_SHORT(model_mclt_ms(replica_model(daemon->replica))), missing);
}

void daemon_news_on_isolation(struct daemon *daemon, const struct replica_view *now)
{
	struct dhcp_isolation isolation = {.isolated = false};

	if (daemon->dhcp != NULL)
		dhcp_service_get_isolation_briefly(dhcp_server_service(daemon->dhcp), &isolation);
	/* One whose state is not the right one serves nothing, alone or not. */
	if (isolation.isolated && !daemon->alone.isolated &&
		!fitness_is(now->fitness, FITNESS_NO_DHCP) && !is_leaving(daemon, now->self)) {
		daemon_status_get_isolation(daemon, &isolation);
		tell_alone(daemon, now, &isolation);
		daemon->was_alone = true;
	}
	if (isolation.journal > daemon->to_merge)
		daemon->to_merge = isolation.journal;
	daemon->alone = isolation;
	if (!now->has_quorum || isolation.journal > 0)
		return;
	if (daemon->was_alone && daemon->to_merge > 0) {
		events_printf(daemon->events, PXE__EVENT_KIND__EVENT_MERGED, 0,
			"%s is no longer isolated: %u lease%s merged", daemon->conf.name,
			daemon->to_merge, daemon->to_merge == 1 ? "" : "s");
	}
	daemon->to_merge = 0;
	daemon->was_alone = false;
}

void daemon_news_on_alarm(void *ctx, const char *code, const char *text)
{
	struct daemon *daemon = ctx;

	if (daemon->events != NULL)
		events_alarm(daemon->events, code, 0, "%s", text);
	else
		log_error("%s", text);
}

void daemon_news_name_servers(void *ctx, struct event *event)
{
	const struct daemon *daemon = ctx;
	const bool is_alarm = event->kind == PXE__EVENT_KIND__EVENT_ALARM && event->mac_bytes == 0;
	const Pxe__Member *members[MODEL_MEMBERS_MAX];

	if (daemon->replica == NULL || event->tail_bytes > 0 ||
		(!is_alarm && event->kind != PXE__EVENT_KIND__EVENT_NODE_DOWN &&
			event->kind != PXE__EVENT_KIND__EVENT_NODE_UP &&
			event->kind != PXE__EVENT_KIND__EVENT_QUORUM_LOST &&
			event->kind != PXE__EVENT_KIND__EVENT_ISOLATED))
		return;
	const size_t count =
		model_members(replica_model(daemon->replica), members, MODEL_MEMBERS_MAX);
	const struct server_names names = server_names_of_members(members, count);

	server_names_note(
		&names, is_alarm ? daemon->conf.name : "", event->text, sizeof event->text);
}
