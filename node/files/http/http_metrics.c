/* The text of /metrics, which the loop writes and the threads serve. */
#include "node/files/http/http_impl.h"

#include "proto/base/clock.h"

#include <stdlib.h>
#include <string.h>

#define HTTP_METRICS_WANTED_MS 120000

void http_server_set_metrics(struct http_server *server, char *text)
{
	char *old;

	pthread_mutex_lock(&server->metrics_lock);
	old = server->metrics;
	server->metrics = text;
	pthread_mutex_unlock(&server->metrics_lock);
	free(old);
}

bool http_server_metrics_wanted(struct http_server *server)
{
	uint64_t asked_ms;

	pthread_mutex_lock(&server->metrics_lock);
	asked_ms = server->metrics_asked_ms;
	pthread_mutex_unlock(&server->metrics_lock);
	return asked_ms > 0 && clock_now_ms() - asked_ms < HTTP_METRICS_WANTED_MS;
}

char *http_metrics_copy(struct http_server *server)
{
	char *copy;

	pthread_mutex_lock(&server->metrics_lock);
	server->metrics_asked_ms = clock_now_ms();
	copy = server->metrics != NULL ? strdup(server->metrics) : NULL;
	pthread_mutex_unlock(&server->metrics_lock);
	return copy;
}
