/* The threads. Each waits for all listeners, and for the connections that it accepted itself: those
 * stay with it. A cold disk read blocks only its thread, which is why there are more than cores. */
#include "node/files/http/http_impl.h"

#include "node/failover/takeover/takeover_download.h"
#include "node/log/log.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/host/tcp_list.h"

#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#define EVENTS_MAX 128
#define ACCEPT_MAX 16 /* of one listener in one turn: others take the rest */
#define SCAN_MS    1000

/* ---- connections come and go */

static void close_conn(struct http_conn *conn)
{
	http_conn_fini(conn);
	if (conn->is_due)
		LIST_REMOVE(conn, due);
	http_connections_closed(&conn->server->connections, conn->listed);
	free(conn->listed);
	http_tls_free(conn->tls);
	close(conn->fd);
	LIST_REMOVE(conn, all);
	free(conn);
}

static void go_on(struct http_conn *conn, uint64_t now_ms)
{
	if (!http_conn_go_on(conn, now_ms))
		close_conn(conn);
}

/* In the list of all; NULL: there is no place. */
static struct http_connection *enlist(
	struct http_server *server, int fd, bool is_adopted, uint64_t now_ms)
{
	struct http_connection *listed = calloc(1, sizeof *listed);

	if (listed == NULL)
		return NULL;
	listed->fd = fd;
	listed->is_adopted = is_adopted;
	if (!tcp_ends_get(fd, &listed->entry.ends) ||
		!http_connections_opened(&server->connections, listed, now_ms)) {
		free(listed);
		return NULL;
	}
	return listed;
}

/* `download` is NULL for a connection that was accepted here. */
static void begin_conn(struct http_worker *worker, int fd, bool is_tls,
	struct takeover_download *download, uint64_t now_ms)
{
	struct http_conn *conn = calloc(1, sizeof *conn);
	struct epoll_event event = {.events = EPOLLIN | EPOLLPRI | EPOLLOUT | EPOLLRDHUP | EPOLLET};

	if (conn != NULL)
		conn->listed = enlist(worker->server, fd, download != NULL, now_ms);
	if (conn == NULL || conn->listed == NULL) {
		if (download != NULL)
			(void)takeover_download_close(download);
		free(conn);
		close(fd);
		return;
	}
	conn->server = worker->server;
	conn->worker = worker;
	conn->fd = fd;
	conn->download = download;
	conn->reuses_port =
		conn->server->takeover != NULL &&
		takeover_reuse_is_found(conn->server->takeover, &conn->listed->entry.ends);
	conn->moved_ms = now_ms;
	http_continue_open(conn);
	LIST_INSERT_HEAD(&worker->all, conn, all);
	event.data.ptr = conn;
	if (is_tls) {
		conn->state = HTTP_CONN_HANDSHAKE;
		conn->tls = http_tls_new(&worker->server->tls, fd);
	}
	if ((is_tls && conn->tls == NULL) ||
		(download != NULL && !http_continue_adopt(conn, now_ms)) ||
		epoll_ctl(worker->epoll, EPOLL_CTL_ADD, fd, &event) != 0)
		close_conn(conn);
}

/* Who comes stays in the queue until somebody has given way: not at full speed. */
static void on_lack(struct http_server *server, int err, uint64_t now_ms)
{
	if (http_connections_lack(&server->connections, now_ms))
		log_warn("HTTP: cannot accept a connection: %s", strerror(err));
	usleep(10000);
}

static int watch(struct http_worker *worker, int fd, void *ptr, uint32_t how)
{
	struct epoll_event event = {.events = EPOLLIN | how, .data.ptr = ptr};

	return epoll_ctl(worker->epoll, EPOLL_CTL_ADD, fd, &event) == 0 ? 0 : -errno;
}

/* The kernel wakes the first idle thread of those that wait for a listener: whoever took a connection
 * waits behind the others from now on, so that no thread gets them all. */
static void queue_up(struct http_worker *worker, int *listener)
{
	(void)epoll_ctl(worker->epoll, EPOLL_CTL_DEL, *listener, NULL);
	if (watch(worker, *listener, listener, EPOLLEXCLUSIVE) != 0)
		log_warn("HTTP: a thread has stopped accepting connections: %s", strerror(errno));
}

static void accept_some(struct http_worker *worker, const int *listener, uint64_t now_ms)
{
	bool is_tls = listener - worker->server->listener <= HTTP_LISTENER_TLS6;

	for (unsigned i = 0; i < ACCEPT_MAX; i++) {
		int fd = accept4(*listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
		if (fd >= 0) {
			begin_conn(worker, fd, is_tls, NULL, now_ms);
			continue;
		}
		if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS)
			on_lack(worker->server, errno, now_ms);
		if (errno != ECONNABORTED && errno != EINTR)
			return;
	}
}

static void on_listener(struct http_worker *worker, int *listener, uint64_t now_ms)
{
	pthread_rwlock_rdlock(&worker->server->listener_lock);
	if (*listener >= 0) {
		accept_some(worker, listener, now_ms);
		queue_up(worker, listener);
	}
	pthread_rwlock_unlock(&worker->server->listener_lock);
}

void http_workers_set_listener(struct http_server *server, int *listener, int fd)
{
	pthread_rwlock_wrlock(&server->listener_lock);
	for (size_t i = 0; i < server->worker_count && *listener >= 0; i++)
		(void)epoll_ctl(server->worker[i].epoll, EPOLL_CTL_DEL, *listener, NULL);
	if (*listener >= 0)
		close(*listener);
	*listener = fd;
	for (size_t i = 0; i < server->worker_count && fd >= 0; i++)
		queue_up(&server->worker[i], listener);
	pthread_rwlock_unlock(&server->listener_lock);
}

void http_server_adopt(struct http_server *server, int fd, struct takeover_download *download)
{
	struct http_worker *worker = &server->worker[server->adoptions++ % server->worker_count];
	struct http_adoption *adoption = mem_alloc(sizeof *adoption);

	*adoption = (struct http_adoption){.fd = fd, .download = download};
	pthread_mutex_lock(&worker->lock);
	SLIST_INSERT_HEAD(&worker->adoptions, adoption, next);
	pthread_mutex_unlock(&worker->lock);
	(void)eventfd_write(worker->bell, 1);
}

static void begin_adoptions(struct http_worker *worker, uint64_t now_ms)
{
	struct http_adoption *adoption, *next;

	pthread_mutex_lock(&worker->lock);
	adoption = SLIST_FIRST(&worker->adoptions);
	SLIST_INIT(&worker->adoptions);
	pthread_mutex_unlock(&worker->lock);
	for (; adoption != NULL; adoption = next) {
		next = SLIST_NEXT(adoption, next);
		begin_conn(worker, adoption->fd, false, adoption->download, now_ms);
		free(adoption);
	}
}

/* ---- the loop */

static void on_event(struct http_worker *worker, const struct epoll_event *event, uint64_t now_ms)
{
	struct http_server *server = worker->server;
	struct http_conn *conn = event->data.ptr;
	uint64_t rings;

	for (size_t i = 0; i < HTTP_LISTENERS; i++) {
		if (event->data.ptr == &server->listener[i]) {
			on_listener(worker, &server->listener[i], now_ms);
			return;
		}
	}
	if (event->data.ptr == worker) {
		(void)!read(worker->bell, &rings, sizeof rings);
		begin_adoptions(worker, now_ms);
		return;
	}
	/* It was reset, or both directions are shut, as they are at the end of DRAIN. */
	conn->gone = conn->gone || (event->events & EPOLLERR) != 0 ||
		     ((event->events & EPOLLHUP) != 0 && conn->state != HTTP_CONN_DRAIN);
	conn->reads_on = conn->reads_on || (event->events & (EPOLLRDHUP | EPOLLPRI)) != 0;
	conn->is_dry = conn->is_dry && !conn->reads_on && (event->events & EPOLLIN) == 0;
	if (!conn->sleeps)
		go_on(conn, now_ms);
}

static void wake_up(struct http_worker *worker, uint64_t now_ms)
{
	struct http_conn *conn, *next;

	pthread_mutex_lock(&worker->lock);
	conn = SLIST_FIRST(&worker->woken);
	SLIST_INIT(&worker->woken);
	pthread_mutex_unlock(&worker->lock);
	for (; conn != NULL; conn = next) {
		next = SLIST_NEXT(conn, woken); /* it may sleep again at once */
		conn->sleeps = false;
		go_on(conn, now_ms);
	}
}

static void serve_due(struct http_worker *worker, uint64_t now_ms)
{
	struct http_conn *conn = LIST_FIRST(&worker->due), *next;

	LIST_INIT(&worker->due);
	for (; conn != NULL; conn = next) {
		next = LIST_NEXT(conn, due);
		conn->is_due = false;
		if (!conn->sleeps)
			go_on(conn, now_ms);
	}
}

/* Those of whom nothing is heard, for too long. */
static void end_overdue(struct http_worker *worker, uint64_t now_ms)
{
	for (struct http_conn *conn = LIST_FIRST(&worker->all), *next; conn != NULL; conn = next) {
		next = LIST_NEXT(conn, all);
		http_watch_progress(conn, now_ms);
		http_continue_locate(conn);
		if (http_conn_is_overdue(conn, now_ms))
			close_conn(conn);
		else if (conn->state == HTTP_CONN_BODY)
			go_on(conn, now_ms);
	}
}

static void poll_downloads(struct http_worker *worker)
{
	struct http_conn *conn;

	worker->has_downloads = false;
	LIST_FOREACH(conn, &worker->all, all)
	{
		if (conn->is_withheld)
			http_conn_call_again(conn);
		if (conn->download == NULL)
			continue;
		worker->has_downloads = true;
		http_continue_poll(conn);
	}
}

static int wait_ms(const struct http_worker *worker)
{
	if (!LIST_EMPTY(&worker->due))
		return 0;
	return worker->has_downloads ? TAKEOVER_POLL_MS : SCAN_MS;
}

static bool is_stopped(struct http_worker *worker)
{
	bool stop;

	pthread_mutex_lock(&worker->lock);
	stop = worker->stop;
	pthread_mutex_unlock(&worker->lock);
	return stop;
}

/* A thread that preempts whatever runs when a request arrives serves about two requests per context
 * switch, and interrupts the event loop. With this policy it has the same share of the processors, and
 * starts at once on an idle one, but otherwise finds many requests waiting. */
static void avoid_preempting(void)
{
	(void)sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0});
}

static void *run(void *ctx)
{
	struct http_worker *worker = ctx;
	struct epoll_event events[EVENTS_MAX];
	uint64_t scanned_ms = clock_now_ms(), polled_ms = 0;

	avoid_preempting();
	while (!is_stopped(worker)) {
		int count = epoll_wait(worker->epoll, events, EVENTS_MAX, wait_ms(worker));
		uint64_t now_ms = clock_now_ms();
		for (int i = 0; i < count; i++)
			on_event(worker, &events[i], now_ms);
		wake_up(worker, now_ms);
		if (worker->has_downloads && now_ms - polled_ms >= TAKEOVER_POLL_MS) {
			polled_ms = now_ms;
			poll_downloads(worker);
		}
		serve_due(worker, now_ms);
		if (now_ms - scanned_ms >= SCAN_MS) {
			scanned_ms = now_ms;
			end_overdue(worker, now_ms);
			http_continue_count_fragile(worker, now_ms);
		}
	}
	begin_adoptions(worker, clock_now_ms());
	for (struct http_conn *conn = LIST_FIRST(&worker->all); conn != NULL;
		conn = LIST_NEXT(conn, all))
		http_connections_enter(conn->listed, HTTP_LEAVING, 0);
	while (!LIST_EMPTY(&worker->all))
		close_conn(LIST_FIRST(&worker->all));
	return NULL;
}

/* ---- all of them */

static int start(struct http_server *server, struct http_worker *worker)
{
	int err;

	worker->server = server;
	pthread_mutex_init(&worker->lock, NULL);
	worker->epoll = epoll_create1(EPOLL_CLOEXEC);
	worker->bell = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (worker->epoll < 0 || worker->bell < 0)
		return -errno;
	err = watch(worker, worker->bell, worker, 0);
	for (size_t i = 0; i < HTTP_LISTENERS && err == 0; i++)
		if (server->listener[i] >= 0)
			err = watch(
				worker, server->listener[i], &server->listener[i], EPOLLEXCLUSIVE);
	return err != 0 ? err : -pthread_create(&worker->thread, NULL, run, worker);
}

static void free_worker(struct http_worker *worker)
{
	if (worker->epoll >= 0)
		close(worker->epoll);
	if (worker->bell >= 0)
		close(worker->bell);
	free(worker->spare_in);
	pthread_mutex_destroy(&worker->lock);
}

int http_workers_start(struct http_server *server, size_t count)
{
	sigset_t all, before;
	int err = 0;

	server->worker = mem_calloc(count, sizeof *server->worker);
	sigfillset(&all); /* signals are the main thread's; SIGPIPE is nobody's */
	pthread_sigmask(SIG_SETMASK, &all, &before);
	while (server->worker_count < count && err == 0) {
		struct http_worker *worker = &server->worker[server->worker_count];
		err = start(server, worker);
		if (err == 0)
			server->worker_count++;
		else
			free_worker(worker);
	}
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return err;
}

void http_workers_stop(struct http_server *server)
{
	for (size_t i = 0; i < server->worker_count; i++) {
		struct http_worker *worker = &server->worker[i];
		pthread_mutex_lock(&worker->lock);
		worker->stop = true;
		pthread_mutex_unlock(&worker->lock);
		(void)eventfd_write(worker->bell, 1);
	}
	for (size_t i = 0; i < server->worker_count; i++) {
		pthread_join(server->worker[i].thread, NULL);
		free_worker(&server->worker[i]);
	}
	free(server->worker);
	server->worker = NULL;
	server->worker_count = 0;
}
