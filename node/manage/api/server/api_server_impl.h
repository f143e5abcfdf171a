/* node/manage/api/server/api_server_impl.h: what the files of the API's door share. */
#ifndef NODE_MANAGE_API_API_SERVER_IMPL_H
#define NODE_MANAGE_API_API_SERVER_IMPL_H

#include "node/files/http/http_connections.h"
#include "node/keys/cert/cert_holder.h"
#include "node/manage/api/route/api_call.h"
#include "node/manage/api/server/api_browser.h"
#include "node/manage/api/server/api_server.h"
#include "proto/base/clock.h"

#include <microhttpd.h>
#include <pthread.h>
#include <stdatomic.h>

/* What its certificate is to be made of. */
struct api_order {
	char *authority; /* heap, to be wiped */
	struct cert_names names;
	uint64_t now_s;
};

/* libmicrohttpd keeps it for each connection. */
struct api_connection {
	struct http_connection entry;
	bool is_listed; /* in server->connections */
	struct cert_held *cert;
};

struct api_listener {
	struct MHD_Daemon *daemon; /* NULL: closed */
	uint64_t retry_ms;         /* 0: it has not failed yet */
};

struct api_server {
	struct api_server_config config;
	struct api_listener listener4, listener6;
	atomic_bool serves_ip6;
	struct cert_holder certs;
	_Atomic(struct api_order *) order; /* for the thread; NULL: there is none */
	struct http_connections connections;
	struct api_browser browser;
	atomic_size_t answers_bytes; /* that clients have not taken yet */
	atomic_size_t bodies_bytes;  /* of requests that are not answered yet */
	pthread_t thread, resumer;
	int answered;                       /* eventfd */
	_Atomic(struct api_request *) done; /* the node has answered them; newest first */
	int wake;                           /* eventfd */
	atomic_bool ending, ended;
	pthread_mutex_t lock;     /* of the next */
	struct api_request *late; /* those that api_server_delay() has suspended */
};

enum api_request_state {
	API_REQUEST_NEW,
	API_REQUEST_SCRIPT, /* of the page; it is sent when the request is complete */
	API_REQUEST_BODY,   /* comes */
	API_REQUEST_WRONG,  /* its token or role is; it waits */
	API_REQUEST_ASKED,  /* the node */
	API_REQUEST_CLAIM,  /* its task waits for the cluster's permission */
};

/* One request, from its first line to its last byte. */
struct api_request {
	struct api_server *server;
	struct MHD_Connection *connection;
	char *uri; /* as received, with the query; NULL: too long */
	enum api_request_state state;
	uint8_t key[32];
	char address[64];        /* of the client */
	struct known_key owner;  /* of the token */
	enum admin_right needed; /* by the path */
	struct api_body body;
	struct upload_writer *upload; /* receives the body instead; or NULL */
	bool needs_length;            /* its response cannot be sent in chunks */
	struct api_call *call;
	struct api_ask ask;
	uint64_t due_ms;          /* WRONG, CLAIM: resumed then */
	struct api_request *next; /* in server->late, or server->done */
};

/* api_resume.c */
/* Suspend the request's connection for at least this long. False: the server ends. */
bool api_server_delay(struct api_server *server, struct api_request *request, unsigned delay_ms);

/* The request goes on soon. For the loop: it waits for no lock, as libmicrohttpd would have it. */
void api_server_resume(struct api_server *server, struct api_request *request);
/* Resume the delayed requests that are due, or all of them; and those that the node has answered. */
void api_server_resume_late(struct api_server *server, bool all);
void api_server_resume_done(struct api_server *server);

/* api_request.c: libmicrohttpd's callbacks; cls is the server. */
enum MHD_Result api_request_on_access(void *cls, struct MHD_Connection *connection, const char *url,
	const char *method, const char *version, const char *upload_data, size_t *upload_data_size,
	void **request);
void *api_request_on_uri(void *cls, const char *uri, struct MHD_Connection *connection);
void api_request_on_completed(void *cls, struct MHD_Connection *connection, void **request,
	enum MHD_RequestTerminationCode code);

#endif
