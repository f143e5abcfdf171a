/* A process that cannot go on: its disk fails, or its version is too old for the cluster's log.
 * Nothing may be acknowledged any more, so it ends at once, and the service manager starts it again
 * from what is durable. Its last words go to the log, to the other nodes, whose `pxectl status` shows
 * them, and to a file for `pxectl doctor` here. */
#include "node/daemon/daemon_impl.h"
#include "node/log/log.h"
#include "proto/host/last_words.h"
#include "store/transport/transport_flush.h"

#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

/* The longest wait for the message to the other nodes. The loop or ZeroMQ's thread may hang, too. */
#define END_LIMIT_MS 3000

static _Noreturn void tell_and_exit(struct daemon *daemon)
{
	if (daemon->replica != NULL && daemon->transport != NULL) {
		replica_tell_end(daemon->replica, daemon->end_text);
		transport_flush(daemon->transport, END_LIMIT_MS);
	}
	_exit(EXIT_FAILURE);
}

static void on_end(uv_async_t *async)
{
	tell_and_exit(async->data);
}

void daemon_end_init(struct daemon *daemon)
{
	daemon->loop_thread = pthread_self();
	uv_async_init(&daemon->loop, &daemon->end, on_end);
	uv_unref((uv_handle_t *)&daemon->end);
	daemon->end.data = daemon;
}

/* The writer's thread and the loop may both be at the end: who is second waits for the first. */
void daemon_end(struct daemon *daemon, const char *text, const char *and_now)
{
	if (atomic_exchange(&daemon->ending, true))
		for (;;)
			pause();
	log_error("%s; %s", text, and_now);
	last_words_put(daemon->conf.socket_path, text);
	snprintf(daemon->end_text, sizeof daemon->end_text, "%s", text);
	if (pthread_equal(daemon->loop_thread, pthread_self()))
		tell_and_exit(daemon);
	uv_async_send(&daemon->end);
	uv_sleep(END_LIMIT_MS);
	_exit(EXIT_FAILURE);
}
