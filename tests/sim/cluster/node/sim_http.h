/* sim_http.h: requests of simulated machines to the nodes' real content. */
#ifndef TESTS_SIM_CLUSTER_NODE_SIM_HTTP_H
#define TESTS_SIM_CLUSTER_NODE_SIM_HTTP_H

#include "tests/sim/cluster/sim.h"

#define SIM_URL_BYTES 400

struct sim_request {
	/* Set by the sender. */
	const struct sim_client *client;
	ipaddr ip;
	char body[512];                     /* of a POST; empty: the request is a GET */
	struct sim_request *const *awaited; /* it has given up unless this points to the request */
	void (*on_reply)(struct sim *sim, struct sim_request *request);
	union {
		struct sim_machine *machine;
		struct fleet_machine *fleet_machine;
	};
	unsigned trace_as; /* the number of the machine */

	struct sim_request *next;
	char url[2 * SIM_URL_BYTES];
	uint64_t sent_us;
	const struct sim_node *answerer; /* NULL: no reply yet */
	unsigned status;                 /* 0: no reply yet */
	char text[2048];
};

/* Sends the request to a node that the client reaches, if there is one. Returns a copy of `from`, which
 * belongs to the run. */
struct sim_request *sim_http_get(struct sim *sim, const struct sim_request *from, const char *url);

/* Gives the profile the variable and the template that make its system report its first boot. The
 * profile borrows them from `room`. */
struct sim_first_boot {
	Pxe__Template files, *templates[2];
	Pxe__Variable variable, *vars[1];
};
void sim_http_add_first_boot(Pxe__Profile *profile, struct sim_first_boot *room);

/* The form that an installed system posts to SIM_FIRST_BOOT_QUERY. */
#define SIM_FIRST_BOOT_QUERY "?status=first-boot"
static inline const char *sim_http_first_boot_form(bool has_failed)
{
	return has_failed ? "result=failed&text=code+1&output=no+space%0a" : "result=ok";
}

/* Once a second, as in the daemon. */
void sim_http_on_look(struct sim_node *node);

#endif
