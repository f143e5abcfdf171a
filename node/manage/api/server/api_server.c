#include "node/manage/api/server/api_server.h"

#include "node/log/log.h"
#include "node/manage/api/server/api_server_impl.h"
#include "proto/base/mem.h"
#include "proto/host/port_holder.h"

#include <errno.h>
#include <gnutls/abstract.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#define SERVER_NICE         5 /* below all that serves machines */
#define SERVER_THREADS      2
#define SERVER_PRIORITIES   "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"
#define SERVER_TURN_MS      250                /* when nothing happens */
#define SERVER_BATCH_MS     20                 /* events are gathered for so long */
#define SERVER_PER_WATCHERS 5                  /* ... and 1 ms more for each so many watchers */
#define SERVER_IDLE_S       30                 /* without a byte either way */
#define SERVER_UNSENT_MS    30000              /* a client that does not acknowledge is gone */
#define SERVER_AGAIN_MS     10000              /* when its port was not to be had */
#define SERVER_MEMORY_BYTES ((size_t)32 << 10) /* headers, and what is sent at once */

/* ---- connections */

static void *open_connection(struct api_server *server, struct MHD_Connection *connection)
{
	const union MHD_ConnectionInfo *fd =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
	const union MHD_ConnectionInfo *tls =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION);
	struct api_connection *opened =
		fd != NULL && tls != NULL ? calloc(1, sizeof *opened) : NULL;
	const unsigned unsent_ms = SERVER_UNSENT_MS;

	if (opened == NULL)
		return NULL; /* without a certificate it ends at once */
	opened->entry.fd = fd->connect_fd;
	(void)setsockopt(
		opened->entry.fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &unsent_ms, sizeof unsent_ms);
	opened->cert = cert_holder_use(&server->certs, tls->tls_session);
	opened->is_listed =
		http_connections_opened(&server->connections, &opened->entry, clock_now_ms());
	return opened;
}

static void on_connection(void *cls, struct MHD_Connection *connection, void **socket_context,
	enum MHD_ConnectionNotificationCode code)
{
	struct api_server *server = cls;
	struct api_connection *closed = *socket_context;

	if (code == MHD_CONNECTION_NOTIFY_STARTED) {
		*socket_context = open_connection(server, connection);
	} else if (closed != NULL) {
		if (closed->is_listed)
			http_connections_closed(&server->connections, &closed->entry);
		cert_holder_leave(&server->certs, closed->cert);
		free(closed);
	}
}

static void *run_resumer(void *ctx)
{
	struct api_server *server = ctx;
	struct pollfd answered = {.fd = server->answered, .events = POLLIN};
	uint64_t count;

	while (!atomic_load(&server->ending))
		if (poll(&answered, 1, SERVER_TURN_MS) > 0 &&
			read(server->answered, &count, sizeof count) > 0)
			api_server_resume_done(server);
	return NULL;
}

/* ---- the thread */

static void free_order(struct api_order *order)
{
	if (order == NULL)
		return;
	sodium_memzero(order->authority, strlen(order->authority));
	free(order->authority);
	free(order);
}

/* Its certificate is good for as long as it has it: api.c sees to that. */
static void renew_cert(struct api_server *server)
{
	struct api_order *order = atomic_exchange(&server->order, NULL);

	if (order != NULL &&
		!cert_holder_renew(&server->certs, order->authority, &order->names, order->now_s))
		log_error(
			"cannot renew the HTTP API's certificate, because the certificate authority is malformed; to replace it: pxectl cluster ca --new");
	free_order(order);
}

/* Each connection has credentials of its own (cert_holder.h). */
static int on_no_cert(gnutls_session_t session, const gnutls_datum_t *authorities,
	int authority_count, const gnutls_pk_algorithm_t *algorithms, int algorithm_count,
	gnutls_pcert_st **ret_certs, unsigned *ret_count, gnutls_privkey_t *ret_key)
{
	(void)session;
	(void)authorities;
	(void)authority_count;
	(void)algorithms;
	(void)algorithm_count;
	(void)ret_certs;
	(void)ret_count;
	(void)ret_key;
	return -1;
}

/* What libmicrohttpd says of connections. */
__attribute__((format(printf, 2, 0))) static void on_log(
	void *ctx, const char *format, va_list args)
{
	char line[512];

	(void)ctx;
	vsnprintf(line, sizeof line, format, args);
	line[strcspn(line, "\r\n")] = '\0';
	log_debug("api: %s", line);
}

/* The IPv6 listener stays open once it is: it cannot be stopped while requests are suspended. */
static enum MHD_Result on_accept(void *cls, const struct sockaddr *client, socklen_t bytes)
{
	struct api_server *server = cls;

	(void)bytes;
	return client->sa_family != AF_INET6 || atomic_load(&server->serves_ip6) ? MHD_YES : MHD_NO;
}

static struct MHD_Daemon *start_daemon(struct api_server *server, bool is6)
{
	return MHD_start_daemon(MHD_USE_EPOLL_INTERNAL_THREAD | MHD_USE_ITC | MHD_USE_ERROR_LOG |
					MHD_ALLOW_SUSPEND_RESUME | MHD_USE_TLS |
					(is6 ? MHD_USE_IPv6 : 0),
		server->config.port, on_accept, server, api_request_on_access, server,
		MHD_OPTION_EXTERNAL_LOGGER, on_log, NULL, MHD_OPTION_HTTPS_CERT_CALLBACK,
		on_no_cert, MHD_OPTION_HTTPS_PRIORITIES, SERVER_PRIORITIES,
		MHD_OPTION_THREAD_POOL_SIZE, (unsigned)SERVER_THREADS, MHD_OPTION_CONNECTION_LIMIT,
		(unsigned)(API_PLACES + 100), MHD_OPTION_PER_IP_CONNECTION_LIMIT,
		(unsigned)API_PER_ADDRESS, MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)SERVER_IDLE_S,
		MHD_OPTION_CONNECTION_MEMORY_LIMIT, SERVER_MEMORY_BYTES,
		MHD_OPTION_URI_LOG_CALLBACK, api_request_on_uri, server,
		MHD_OPTION_NOTIFY_COMPLETED, api_request_on_completed, server,
		MHD_OPTION_NOTIFY_CONNECTION, on_connection, server, MHD_OPTION_END);
}

static void open_port(struct api_server *server, bool is6, uint64_t now_ms)
{
	struct api_listener *listener = is6 ? &server->listener6 : &server->listener4;
	const char *family = is6 ? " over IPv6" : "";
	char holder[128] = "";
	int err;

	if (listener->daemon != NULL || server->certs.newest == NULL || now_ms < listener->retry_ms)
		return;
	errno = 0;
	listener->daemon = start_daemon(server, is6);
	err = errno;
	if (listener->daemon != NULL) {
		log_info("the HTTP API is listening on port %u%s", server->config.port, family);
		return;
	}
	if (listener->retry_ms == 0 && err == EAFNOSUPPORT) {
		log_warn("the HTTP API cannot listen%s: %s", family, strerror(err));
	} else if (listener->retry_ms == 0) {
		(void)port_holder(IPPROTO_TCP, server->config.port, holder, sizeof holder);
		log_warn("the HTTP API cannot listen on port %u%s: %s%s%s; choose another: "
			 "pxectl cluster set api-port=PORT",
			server->config.port, family, strerror(err),
			holder[0] != '\0' ? ", it is used by " : "", holder);
	}
	listener->retry_ms = now_ms + SERVER_AGAIN_MS;
}

/* Until something happens, then until what happens with it is there, too. */
static void rest(struct api_server *server)
{
	struct pollfd wake = {.fd = server->wake, .events = POLLIN};
	uint64_t count;

	if (poll(&wake, 1, SERVER_TURN_MS) > 0 && !atomic_load(&server->ending)) {
		size_t watchers = api_feed_watchers(server->config.feed);

		usleep((useconds_t)(SERVER_BATCH_MS + watchers / SERVER_PER_WATCHERS) * 1000);
	}
	if (read(server->wake, &count, sizeof count) < 0)
		return; /* nobody woke us */
}

static void *run(void *ctx)
{
	struct api_server *server = ctx;

	/* Of this thread and those that it starts. */
	(void)setpriority(PRIO_PROCESS, (id_t)gettid(), SERVER_NICE);
	while (!atomic_load(&server->ending)) {
		uint64_t now_ms = clock_now_ms();
		renew_cert(server);
		open_port(server, false, now_ms);
		if (atomic_load(&server->serves_ip6))
			open_port(server, true, now_ms);
		api_feed_turn(server->config.feed, now_ms);
		api_local_turn(server->config.local);
		api_server_resume_late(server, false);
		http_connections_expire(&server->connections, now_ms);
		rest(server);
	}
	pthread_join(server->resumer, NULL);
	api_server_resume_done(server);
	api_server_resume_late(server, true);
	api_feed_turn(server->config.feed, clock_now_ms()); /* it is closed: watchers end */
	if (server->listener4.daemon != NULL)
		MHD_stop_daemon(server->listener4.daemon);
	if (server->listener6.daemon != NULL)
		MHD_stop_daemon(server->listener6.daemon);
	tasks_stop(server->config.local->tasks);
	atomic_store(&server->ended, true);
	return NULL;
}

struct api_server *api_server_new(const struct api_server_config *config)
{
	struct api_server *server = mem_calloc(1, sizeof *server);

	if (pthread_mutex_init(&server->lock, NULL) != 0)
		abort();
	server->config = *config;
	http_connections_init(&server->connections, API_PLACES);
	api_browser_init(&server->browser, config->port);
	cert_holder_init(&server->certs);
	server->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	server->answered = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (server->wake < 0 || server->answered < 0 ||
		pthread_create(&server->resumer, NULL, run_resumer, server) != 0 ||
		pthread_create(&server->thread, NULL, run, server) != 0)
		abort();
	return server;
}

void api_server_certify(
	struct api_server *server, char *authority, const struct cert_names *names, uint64_t now_s)
{
	struct api_order *order = mem_alloc(sizeof *order);

	*order = (struct api_order){authority, *names, now_s};
	free_order(atomic_exchange(&server->order, order)); /* the one before was not begun */
	api_server_wake(server);
}

void api_server_set_nodes(struct api_server *server, const char *nodes)
{
	api_browser_set_nodes(&server->browser, nodes);
}

void api_server_set_ip6(struct api_server *server, bool serves_ip6)
{
	if (atomic_exchange(&server->serves_ip6, serves_ip6) != serves_ip6)
		api_server_wake(server);
}

void api_server_wake(struct api_server *server)
{
	(void)eventfd_write(server->wake, 1); /* it fails only if it was woken often enough */
}

bool api_server_end(struct api_server *server)
{
	/* Without the lock, for which the loop would wait: the thread takes it after it saw this. */
	atomic_store(&server->ending, true);
	api_server_wake(server);
	return atomic_load(&server->ended);
}

void api_server_free(struct api_server *server)
{
	(void)api_server_end(server);
	pthread_join(server->thread, NULL);
	free_order(atomic_load(&server->order));
	cert_holder_fini(&server->certs);
	close(server->wake);
	close(server->answered);
	http_connections_fini(&server->connections);
	api_browser_fini(&server->browser);
	pthread_mutex_destroy(&server->lock);
	free(server);
}
