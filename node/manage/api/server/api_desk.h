/* node/manage/api/server/api_desk.h: questions of the HTTP API's threads to the loop, where the node answers them.
 *
 *   thread  api_desk_ask() ---> queue ---> loop: admin_ask_web(), a few in a turn
 *           on_done <--------------------- the last reply, or none came in time
 *
 * The loop thread is that of DHCP: it only hands bytes over, in both directions, and is never
 * waited for with a lock held longer than that takes. What waits is bounded in number and in bytes,
 * and a long answer, or each piece of one, is followed by a rest (ADMIN_WEB_REST): whatever is
 * asked, nine tenths of the loop's time are for others. Only the checks of a rollout are exempt.
 */
#ifndef NODE_MANAGE_API_API_DESK_H
#define NODE_MANAGE_API_API_DESK_H

#include "node/manage/admin/server/admin.h"
#include "node/manage/api/route/api_reply.h"

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#define API_ASKS_MAX     128   /* that wait or are being answered */
#define API_ASKS_A_TURN  2     /* then other handles of the loop have their turn */
#define API_ASK_MS       15000 /* a change takes 8 s at most */
#define API_POWER_MS     75000 /* management controllers may be slow */
#define API_QUEUE_MS     5000  /* a question that waited longer is not put to the node any more */
#define API_ELECTION_MS  3000  /* a request that finds no quorum is repeated for so long */
#define API_SMALL_BYTES  ((size_t)64 << 10) /* answers that always have room, as those to changes */
#define API_REPLIES_MAX  ((size_t)96 << 20) /* bytes of all replies that are held */
#define API_WINDOW_BYTES ((size_t)1 << 20)  /* of replies, after which a list pauses */
#define API_PAUSED_MAX   16 /* lists; each keeps its records, and a place among the long replies */

enum api_end {
	API_END_ANSWERED,
	API_END_PAUSED,    /* more replies follow after api_desk_continue() */
	API_END_LATE,      /* no (whole) answer came in time */
	API_END_NOT_ASKED, /* too many questions wait: the node did not see this one */
	API_END_NO_ROOM,   /* the node answered, and the answers together are too large now */
	API_END_CLOSED,    /* the node stops */
};

/* One question. It belongs to who asks, and is the desk's from api_desk_ask() until on_done. */
struct api_ask {
	uint8_t key[32];  /* public, of who asks */
	char address[64]; /* that it comes from */
	uint8_t *request; /* an AdminRequest */
	size_t request_bytes;
	bool has_known_id; /* as admin_web.known_id */
	uint8_t known_id[16];
	bool may_pause;
	unsigned time_ms; /* for the node's answer; 0: API_ASK_MS */
	/* On the loop thread; the question may be gone when it returns. */
	void (*on_done)(struct api_ask *ask);
	void *ctx;
	struct api_replies replies;
	enum api_end end;

	struct api_desk *desk;     /* the rest is the desk's */
	uint64_t number, since_ms; /* since it waits, then since it was put to the node */
	bool awaits_quorum;
	_Atomic uint64_t *paused; /* the place that has its number; NULL: it is not paused */
	struct api_ask *next;
};

struct api_desk;

/* Loop thread, as close. The admin is borrowed. */
struct api_desk *api_desk_open(uv_loop_t *loop, struct admin *admin);
/* Any thread. False: too many ask, or the desk is closed. */
bool api_desk_ask(struct api_desk *desk, struct api_ask *ask);
/* After API_END_PAUSED: drops the replies, and waits for the next ones as api_desk_ask() does. */
bool api_desk_continue(struct api_ask *ask);
/* Give back what a question holds, once it is done or was not taken. Any thread. */
void api_ask_fini(struct api_ask *ask);
/* Questions that are answered end as CLOSED; none is taken any more. */
void api_desk_close(struct api_desk *desk);
/* When no thread asks any more. */
void api_desk_free(struct api_desk *desk);

#endif
