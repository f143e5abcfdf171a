/* Connections that continue without a socket event. */
#include "node/files/http/http_impl.h"

#include <sys/eventfd.h>

void http_conn_call_again(struct http_conn *conn)
{
	if (conn->is_due)
		return;
	conn->is_due = true;
	LIST_INSERT_HEAD(&conn->worker->due, conn, due);
}

void http_conn_wake(struct http_conn *conn)
{
	struct http_worker *worker = conn->worker;

	pthread_mutex_lock(&worker->lock);
	if (SLIST_EMPTY(&worker->woken)) /* otherwise the worker has been signalled already */
		(void)eventfd_write(worker->bell, 1);
	SLIST_INSERT_HEAD(&worker->woken, conn, woken);
	pthread_mutex_unlock(&worker->lock);
}
