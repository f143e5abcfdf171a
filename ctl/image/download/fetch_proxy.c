#include "ctl/image/download/fetch_proxy.h"

#include "ctl/client/client.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/text_set.h"
#include "proto/msg/msg_ip.h"

#include <netdb.h>
#include <string.h>
#include <strings.h>

/* The addresses that were added to no_proxy. They belong to the process, as its environment does. */
static struct text_set node_addresses;

/* The first of the variables that is not empty; NULL if there is none. */
static const char *first_set(const char *const *names, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		const char *value = getenv(names[i]);

		if (value != NULL && value[0] != '\0')
			return value;
	}
	return NULL;
}

static void add_address(struct strbuf *hosts, ProtobufCBinaryData ip)
{
	if (msg_ip_get(ip) != 0 && text_set_add(&node_addresses, TEXT_IP(msg_ip_get(ip))))
		strbuf_item(hosts, ",", "%s", TEXT_IP(msg_ip_get(ip)));
}

static void add_member(struct strbuf *hosts, const Pxe__Member *member)
{
	add_address(hosts, member->serve_ip);
	add_address(hosts, member->serve_ip6);
	for (size_t i = 0; i < member->n_interface_addresses; i++)
		add_address(hosts, member->interface_addresses[i]->ip);
}

/* A name that only the proxy can resolve is not a node's. */
static bool resolves_to_node(const char *name)
{
	struct addrinfo *found;
	char text[NI_MAXHOST];
	bool is_listed = false;

	if (getaddrinfo(name, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found) != 0)
		return false;
	for (const struct addrinfo *one = found; one != NULL && !is_listed; one = one->ai_next)
		is_listed = getnameinfo(one->ai_addr, one->ai_addrlen, text, sizeof text, NULL, 0,
				    NI_NUMERICHOST) == 0 &&
			    text_set_has(&node_addresses, text);
	freeaddrinfo(found);
	return is_listed;
}

/* `url` may be relative to `base`, which may be NULL. */
static void exempt_host_if_node(const char *base, const char *url)
{
	CURLU *parsed = mem_check(curl_url());
	const char *exempt = getenv("no_proxy");
	char *name = NULL;

	if (base != NULL)
		(void)curl_url_set(parsed, CURLUPART_URL, base, 0);
	if (curl_url_set(parsed, CURLUPART_URL, url, CURLU_ALLOW_SPACE) == CURLUE_OK &&
		curl_url_get(parsed, CURLUPART_HOST, &name, 0) == CURLUE_OK &&
		resolves_to_node(name)) {
		char *hosts = mem_printf("%s,%s", exempt != NULL ? exempt : "", name);

		setenv("no_proxy", hosts, 1);
		free(hosts);
	}
	curl_free(name);
	curl_url_cleanup(parsed);
}

/* libcurl reads no_proxy again before it follows the redirect. */
static size_t on_header(char *line, size_t size, size_t count, void *curl)
{
	static const char field[] = "Location:";
	const size_t bytes = size * count;
	const char *base = NULL;

	if (bytes < sizeof field || strncasecmp(line, field, strlen(field)) != 0)
		return bytes;
	char *value = mem_strndup(line + strlen(field), bytes - strlen(field));

	value[strcspn(value, "\r\n")] = '\0';
	curl_easy_getinfo(curl, CURLINFO_EFFECTIVE_URL, &base);
	exempt_host_if_node(base, value + strspn(value, " \t"));
	free(value);
	return bytes;
}

void fetch_proxy_watch_redirects(CURL *curl)
{
	if (node_addresses.count == 0)
		return;
	curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, on_header);
	curl_easy_setopt(curl, CURLOPT_HEADERDATA, curl);
}

int fetch_proxy_exempt_nodes(struct ctl *ctl, const char *const *urls, size_t url_count)
{
	static const char *const proxies[] = {
		"http_proxy", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"};
	static const char *const exemptions[] = {"no_proxy", "NO_PROXY"};
	const char *exempt = first_set(exemptions, ARRAY_COUNT(exemptions));
	const Pxe__ObjectList *members, *cluster;
	struct strbuf hosts = {0};

	/* libcurl recognises "*" only as the whole value. */
	if (first_set(proxies, ARRAY_COUNT(proxies)) == NULL ||
		(exempt != NULL && strcmp(exempt, "*") == 0))
		return CTL_OK;
	int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_MEMBER, NULL, &members);
	if (result == CTL_OK)
		result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_SETTINGS, "", &cluster);
	if (result != CTL_OK)
		return result;
	strbuf_add(&hosts, exempt != NULL ? exempt : "");
	for (size_t i = 0; i < members->n_members; i++)
		add_member(&hosts, members->members[i]);
	for (size_t i = 0; cluster->settings != NULL && i < cluster->settings->n_service_ip; i++)
		add_address(&hosts, cluster->settings->service_ip[i]);
	setenv("no_proxy", hosts.text, 1);
	free(hosts.text);
	for (size_t i = 0; i < url_count; i++)
		exempt_host_if_node(NULL, urls[i]);
	return CTL_OK;
}
