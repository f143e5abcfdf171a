/* Suspended requests, and how they are resumed. */
#include "node/manage/api/server/api_server_impl.h"

#include <sys/eventfd.h>

/* ---- wrong tokens, and tasks that wait for their claim */

bool api_server_delay(struct api_server *server, struct api_request *request, unsigned delay_ms)
{
	bool is_delayed;

	pthread_mutex_lock(&server->lock);
	is_delayed = !atomic_load(&server->ending);
	if (is_delayed) {
		request->due_ms = clock_now_ms() + delay_ms;
		request->next = server->late;
		server->late = request;
		MHD_suspend_connection(request->connection);
	}
	pthread_mutex_unlock(&server->lock);
	return is_delayed;
}

void api_server_resume_late(struct api_server *server, bool all)
{
	uint64_t now_ms = clock_now_ms();
	struct api_request **at = &server->late;

	pthread_mutex_lock(&server->lock);
	while (*at != NULL) {
		struct api_request *request = *at;
		if (all || now_ms >= request->due_ms) {
			*at = request->next;
			MHD_resume_connection(request->connection);
		} else {
			at = &request->next;
		}
	}
	pthread_mutex_unlock(&server->lock);
}

/* ---- requests that the node has answered */

void api_server_resume(struct api_server *server, struct api_request *request)
{
	request->next = atomic_load(&server->done);
	while (!atomic_compare_exchange_weak(&server->done, &request->next, request))
		;
	(void)eventfd_write(server->answered, 1); /* it fails only if it was woken often enough */
}

void api_server_resume_done(struct api_server *server)
{
	struct api_request *request = atomic_exchange(&server->done, NULL), *next;

	for (; request != NULL; request = next) {
		next = request->next; /* it may be gone as soon as it goes on */
		MHD_resume_connection(request->connection);
	}
}
