#include "node/manage/api/server/api_browser.h"

#include "node/manage/web/page.h"
#include "proto/base/array.h"
#include "proto/base/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HTTPS_PORT 443 /* browsers leave it out */

void api_browser_init(struct api_browser *browser, uint16_t port)
{
	*browser = (struct api_browser){.port = port};
	if (pthread_mutex_init(&browser->lock, NULL) != 0)
		abort();
}

void api_browser_fini(struct api_browser *browser)
{
	pthread_mutex_destroy(&browser->lock);
}

void api_browser_set_nodes(struct api_browser *browser, const char nodes[API_BROWSER_NODES_BYTES])
{
	pthread_mutex_lock(&browser->lock);
	snprintf(browser->nodes, sizeof browser->nodes, "%s", nodes);
	pthread_mutex_unlock(&browser->lock);
}

static struct MHD_Response *page(struct api_browser *browser)
{
	char nodes[API_BROWSER_NODES_BYTES], policy[PAGE_POLICY_BYTES];
	size_t bytes;
	const char *text = page_text(&bytes);
	struct MHD_Response *response = MHD_create_response_from_buffer(
		bytes, (void *)(uintptr_t)text, MHD_RESPMEM_PERSISTENT);

	if (response == NULL)
		return NULL;
	pthread_mutex_lock(&browser->lock);
	memcpy(nodes, browser->nodes, sizeof nodes);
	pthread_mutex_unlock(&browser->lock);
	page_policy(nodes, policy);
	(void)MHD_add_response_header(response, "Content-Type", "text/html; charset=utf-8");
	(void)MHD_add_response_header(response, "Content-Security-Policy", policy);
	(void)MHD_add_response_header(response, "Referrer-Policy", "no-referrer");
	return response;
}

static struct MHD_Response *script_response(const struct page_script *script)
{
	struct MHD_Response *response = MHD_create_response_from_buffer(
		script->bytes, (void *)(uintptr_t)script->text, MHD_RESPMEM_PERSISTENT);

	if (response == NULL)
		return NULL;
	(void)MHD_add_response_header(response, "Content-Type", "text/javascript; charset=utf-8");
	(void)MHD_add_response_header(response, "Cache-Control", "max-age=31536000, immutable");
	return response;
}

static bool is_read(const char *method, const char *uri)
{
	return uri != NULL && (strcmp(method, "GET") == 0 || strcmp(method, "HEAD") == 0);
}

bool api_browser_is_script(const char *method, const char *uri)
{
	return is_read(method, uri) && page_script_find(uri) != NULL;
}

struct MHD_Response *api_browser_answer(
	struct api_browser *browser, const char *method, const char *uri, unsigned *ret_status)
{
	if (strcmp(method, "OPTIONS") == 0) {
		*ret_status = MHD_HTTP_NO_CONTENT;
		return MHD_create_response_from_buffer(
			0, (void *)(uintptr_t) "", MHD_RESPMEM_PERSISTENT);
	}
	*ret_status = MHD_HTTP_OK;
	if (api_browser_is_script(method, uri))
		return script_response(page_script_find(uri));
	return is_read(method, uri) && strcmp(uri, "/") == 0 ? page(browser) : NULL;
}

bool api_browser_is_node(const char *origin, uint16_t port)
{
	const char *host = text_after(origin, "https://"), *colon;
	char text[8];

	if (host == NULL)
		return false;
	colon = strrchr(host, ':');
	if (colon != NULL && strchr(colon, ']') != NULL)
		colon = NULL; /* part of an IPv6 address */
	if (port == HTTPS_PORT)
		return host[0] != '\0' && colon == NULL;
	snprintf(text, sizeof text, ":%u", port);
	return colon != NULL && colon != host && strcmp(colon, text) == 0;
}

void api_browser_allow(const struct api_browser *browser, struct MHD_Connection *connection,
	struct MHD_Response *response)
{
	static const char *const headers[][2] = {
		{"Access-Control-Allow-Methods", "GET, POST, PUT, PATCH, DELETE"},
		{"Access-Control-Allow-Headers",
			"Authorization, Content-Type, Idempotency-Key, If-Match, Last-Event-ID"},
		{"Access-Control-Expose-Headers", "ETag"},
		{"Access-Control-Max-Age", "600"},
		{"Vary", "Origin"},
	};
	const char *origin = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Origin");

	if (origin == NULL || !api_browser_is_node(origin, browser->port))
		return;
	(void)MHD_add_response_header(response, "Access-Control-Allow-Origin", origin);
	for (size_t i = 0; i < ARRAY_COUNT(headers); i++)
		(void)MHD_add_response_header(response, headers[i][0], headers[i][1]);
}
