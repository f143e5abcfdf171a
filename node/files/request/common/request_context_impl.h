/* node/files/request/common/request_context_impl.h: the members of the context. Private to
 * node/files/request. */
#ifndef NODE_FILES_REQUEST_COMMON_REQUEST_CONTEXT_IMPL_H
#define NODE_FILES_REQUEST_COMMON_REQUEST_CONTEXT_IMPL_H

#include "node/boot/boot_ticket.h"
#include "node/files/request/common/request_context.h"

#include <pthread.h>
#include <stdatomic.h>

/* A node that has lagged for this long no longer lets answers wait for the quorum. That outlasts an
 * election. */
#define CONTENT_OUTDATED_MS 5000

/* The values of templates that list many hosts, for one revision of the configuration. */
struct request_lists {
	pthread_mutex_t lock;
	uint64_t revision;
	struct request_list {
		char *name, *text;
	} * items;
	size_t count;
};

void request_lists_clear(struct request_lists *lists);

struct request_context {
	struct request_context_config config;
	uint64_t self; /* member id */
	struct admission *admission;
	struct request_lists lists;
	pthread_mutex_t ticket_lock; /* of the next two */
	uint8_t ticket_key[BOOT_TICKET_KEY_BYTES];
	bool has_ticket_key;
	atomic_bool is_fenced;
	atomic_bool is_replica; /* request_context_set_current() was called, so the state can lag */
	atomic_uint_least64_t current_until_ms;   /* the cluster time from which it may lag */
	atomic_uint_least64_t report_due_ms;      /* of content_identify_report() */
	atomic_uint_least64_t port_report_due_ms; /* of content_port_report() */
};

#endif
