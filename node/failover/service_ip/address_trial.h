/* node/failover/service_ip/address_trial.h: do frames of another hardware address than the interface's own
 * leave this machine, and do answers to it come back?
 *
 * Many a virtual switch drops such frames without a word, as does a switch with port security that
 * is set to; a service address announced by one would be reachable for nobody. So the node asks the
 * others by ARP from a hardware address that is nobody's, and now and then again: virtual machines
 * move, switches are configured anew.
 *
 * A switch may also close the port. So that it does not close all, the nodes try for the first time
 * one after the other, each only while all live. One that loses its link over it waits for long: it
 * may have been a cable. It tries once more in the same way, and after a second loss never again.
 *
 * Pure: when to ask, and what is known.
 */
#ifndef NODE_FAILOVER_SERVICE_IP_ADDRESS_TRIAL_H
#define NODE_FAILOVER_SERVICE_IP_ADDRESS_TRIAL_H

#include <stdbool.h>
#include <stdint.h>

#define ADDRESS_TRIAL_TURN_MS 3000u   /* for the first time: longer than it takes to miss a node */
#define ADDRESS_TRIAL_ASK_MS  400u    /* between two questions */
#define ADDRESS_TRIAL_ASKS    6u      /* without an answer: they do not */
#define ADDRESS_TRIAL_REST_MS 10000u  /* until the next trial: so long nobody may be reached */
#define ADDRESS_TRIAL_LOSS_MS 600000u /* ... after the link was lost over it */
#define ADDRESS_TRIAL_LOSSES  2u      /* so often, and there is no next one */

/* All zero: nothing is known. */
struct address_trial {
	bool is_known, passed;
	unsigned losses;   /* of the link, over trials; 0 again when one has passed */
	unsigned asks;     /* of the trial that is under way; 0: none is */
	uint64_t since_ms; /* first time: all nodes have lived since; 0: they do not */
	uint64_t due_ms;   /* the next question */
};

struct address_trial_input {
	uint64_t now_ms;
	bool has_link;
	bool heard;    /* an answer to a question of this trial */
	bool can_ask;  /* another node lives; with nobody to ask, what was known stands */
	bool all_live; /* and so do all others */
	unsigned turn; /* this node's among all, from 0 */
};

/* true: ask now. */
bool address_trial_step(struct address_trial *trial, const struct address_trial_input *input);

#endif
