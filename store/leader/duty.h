/* store/leader/duty.h: what the leader does of its own accord: what it sees, and the commands that
 * follow from it. Pure: the leader (store/replica/replica_duty.c) fills the view several times a
 * second, hands it to each duty, and proposes what comes out.
 *
 *   duty_agree.c    which servers are absent, and which expired leases end
 *   duty_conf.c     the configuration follows the model's members; who is to lead next
 *   duty_level.c    raises what applying means once all are ready for it
 *   duty_place.c    who is to have the service addresses
 *   duty_reserve.c  addresses for times without the quorum; what all have settled
 *   duty_rollout.c  the next step of a rollout
 *   duty_room.c     disks that are nearly full
 *   duty_tidy.c     what has run out, images that only dead nodes hold up
 */
#ifndef STORE_LEADER_DUTY_H
#define STORE_LEADER_DUTY_H

#include "proto/msg/peer.pb-c.h"
#include "store/model/model.h"
#include "store/raft/raft.h"
#include <stdbool.h>
#include <stdint.h>

#define DUTY_PEERS_MAX    17                 /* ourselves, and members that come while others go */
#define DUTY_COMMANDS_MAX (MODEL_WINDOW / 2) /* no more can be outstanding */
#define DUTY_REST_MS      1000               /* without a new stamp: the cluster is at rest */

/* One node of the cluster; times are of the host clock. */
struct duty_peer {
	uint64_t id;
	bool live; /* heard of late, and does not stop; ourselves always */
	bool heard;
	uint64_t heard_ms;             /* when last, if ever */
	const Pxe__PeerStatus *status; /* its newest; NULL: none yet. Of ourselves what the
					     * others are told */
	const struct raft_peer *raft;  /* what the core knows of its log; NULL: ourselves, or it is
				       * in no configuration */
	uint64_t given_ms;             /* when its reserve was looked at last; 0: never */
};

struct duty_view {
	uint64_t self;
	uint64_t now_ms, opened_ms, lead_since_ms; /* host clock: now; since when this process runs,
						    * and leads */
	uint64_t cluster_ms;                       /* cluster time */
	const struct model *model;
	const struct raft_conf *conf; /* in force */
	uint64_t term, last;          /* of the core; last: index of the log's end */
	uint64_t members_index;       /* no member's record has changed after this index */
	unsigned election_ms;
	struct duty_peer peer[DUTY_PEERS_MAX];
	unsigned peer_count;
};

/* NULL: nothing is known of it. */
const struct duty_peer *duty_peer(const struct duty_view *view, uint64_t id);
bool duty_is_live(const struct duty_view *view, uint64_t id);
/* Returns the member's newest status, or NULL. */
const Pxe__PeerStatus *duty_report(const struct duty_view *view, uint64_t id);
/* Returns true if the member will confirm a newer stamp as soon as there is one. */
bool duty_follows(const struct duty_view *view, const Pxe__Member *member);
/* Returns true if members need a new command to confirm a stamp after at_ms: there is no such stamp, or
 * the cluster is at rest while they wait for one that is newer than a reply from their state. */
bool duty_lacks_stamp(const struct duty_view *view, uint64_t at_ms);

/* What is to be proposed. Texts and bytes are the model's: propose before it changes. */
struct duty_command {
	Pxe__Command__OpCase op;
	union {
		struct {
			Pxe__Agree agree;
			uint64_t present[MODEL_MEMBERS_MAX];
			uint64_t retaining[MODEL_MEMBERS_MAX]; /* also Agree.pair */
		};
		Pxe__ImagePublish image_publish;
		Pxe__LevelRaise level_raise;
		Pxe__MemberGone member_gone;
		Pxe__PlaceMove place_move;
		Pxe__ReserveGive reserve_give;
		Pxe__RolloutStep rollout_step;
		Pxe__Settle settle;
		Pxe__Sweep sweep;
	};
};

/* In order: once one is refused, so would be those after it. */
struct duty_commands {
	unsigned count;
	struct duty_command command[DUTY_COMMANDS_MAX];
	uint64_t down[DUTY_PEERS_MAX]; /* the storage of ImagePublish.down */
	size_t down_count;
};

/* False: there is no room, nor would there be for another one. */
bool duty_put(struct duty_commands *commands, const struct duty_command *command);
/* *ret_command borrows from *command. */
void duty_pack(struct duty_command *command, Pxe__Command *ret_command);

/* ---- duty_agree.c */
#define DUTY_AGREE_MS 200 /* between commands that conclude nothing */

/* agree_ms: when such a command was last proposed, by the host clock; 0: never. */
void duty_agree(const struct duty_view *view, uint64_t agree_ms, struct duty_commands *commands);
/* Returns true while servers may be about to merge the leases that they extended during an outage. Those
 * leases look expired until then. */
bool duty_agree_awaits_merges(const struct duty_view *view);

/* ---- duty_reserve.c */
/* Looks at one member, at each at most five times a second, and returns its id; 0: nobody's turn. To be asked
 * again once all that came out is applied: the model does not show before what was given. */
uint64_t duty_reserve_give(const struct duty_view *view, struct duty_commands *commands);
/* settle_ms: when the last one was proposed, host clock; 0: never. */
void duty_reserve_settle(
	const struct duty_view *view, uint64_t settle_ms, struct duty_commands *commands);

/* ---- duty_rollout.c */
/* Gives one step at most, because a step may write a whole batch. The rollouts take turns: *turn is the
 * number of the one that had the last step, and is updated. So is *cursor, with which the leader looks
 * for active hosts that can no longer get their installation. */
void duty_rollout_step(const struct duty_view *view, uint64_t *turn, size_t *cursor,
	struct duty_commands *commands);

/* ---- duty_room.c */
struct duty_room {
	unsigned voters, roomy; /* of whose disks so many have room, as far as is known */
	bool refuses;           /* what adds */
	uint64_t heir;          /* the most caught up of the others with room; 0: there is none */
};

/* refused: until now. */
void duty_room(const struct duty_view *view, bool refused, struct duty_room *ret_room);
/* Does the command make the state larger? */
bool duty_room_adds(const struct model *model, const Pxe__Command *command);

/* ---- duty_tidy.c */
void duty_tidy_sweep(const struct duty_view *view, struct duty_commands *commands);
void duty_tidy_publish(const struct duty_view *view, struct duty_commands *commands);

#endif
