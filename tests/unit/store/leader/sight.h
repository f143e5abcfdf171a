/* tests/unit/store/leader/sight.h: a cluster of three as its leader, node 1, sees it: all are well, follow
 * and have told everything. Each test changes what it is about. */
#ifndef TESTS_UNIT_LEADER_SIGHT_H
#define TESTS_UNIT_LEADER_SIGHT_H

#include "store/leader/duty.h"
#include "tests/unit/store/model/model_kit.h"

#define SIGHT_NODES   3
#define SIGHT_HOST_MS UINT64_C(100000000) /* the host clock; all have been there for a day */
#define SIGHT_LAST    1000                /* index of the log's end */

struct sight {
	struct kit kit;
	struct duty_view view;
	Pxe__PeerStatus status[SIGHT_NODES]; /* of node 1, 2, 3 */
	struct raft_peer raft[SIGHT_NODES];  /* that of node 1 is not used */
	struct raft_conf conf;
	struct duty_commands commands;
};

/* Time passes: of all clocks; everybody is heard and has told what was before. */
KIT void sight_at(struct sight *sight, uint64_t after_start_ms)
{
	struct duty_view *view = &sight->view;
	kit_at(&sight->kit, after_start_ms);
	view->now_ms = SIGHT_HOST_MS + after_start_ms;
	view->cluster_ms = sight->kit.now_ms;
	for (unsigned i = 0; i < view->peer_count; i++) {
		view->peer[i].heard_ms = sight->raft[i].heard_at_ms = view->now_ms;
		sight->status[i].settled_ms = sight->kit.now_ms;
	}
}

KIT void sight_init(struct sight *sight)
{
	*sight = (struct sight){0};
	kit_init_three(&sight->kit);
	sight->view = (struct duty_view){.self = 1,
		.opened_ms = 1,
		.lead_since_ms = 1,
		.model = sight->kit.model,
		.conf = &sight->conf,
		.term = 1,
		.last = SIGHT_LAST,
		.election_ms = 300,
		.peer_count = SIGHT_NODES};
	for (unsigned i = 0; i < SIGHT_NODES; i++) {
		pxe__peer_status__init(&sight->status[i]);
		sight->status[i].life_ms = 1;
		sight->status[i].can_hold = true;
		sight->raft[i] = (struct raft_peer){.id = i + 1, .match = SIGHT_LAST};
		sight->view.peer[i] = (struct duty_peer){.id = i + 1,
			.live = true,
			.heard = true,
			.status = &sight->status[i],
			.raft = i == 0 ? NULL : &sight->raft[i]};
		sight->conf.member[sight->conf.count++] =
			(struct raft_member){.id = i + 1, .voter = true};
	}
	sight_at(sight, 0);
}

KIT void sight_fini(struct sight *sight)
{
	kit_fini(&sight->kit);
}

KIT struct duty_peer *sight_peer(struct sight *sight, uint64_t id)
{
	return &sight->view.peer[id - 1];
}

/* It was heard and answered so long ago last. */
KIT void sight_silent(struct sight *sight, uint64_t id, uint64_t for_ms)
{
	sight_peer(sight, id)->live = for_ms < 350;
	sight_peer(sight, id)->heard_ms = sight->view.now_ms - for_ms;
	sight->raft[id - 1].heard_at_ms = sight->view.now_ms - for_ms;
}

#endif
