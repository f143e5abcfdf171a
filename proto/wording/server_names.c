#include "proto/wording/server_names.h"

#include "proto/base/strbuf.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define RUNS_ON " runs on the server "

bool server_names_differ(const char *node, const char *host)
{
	const size_t length = strlen(node);

	return host[0] != '\0' && (strncasecmp(node, host, length) != 0 ||
					  (host[length] != '\0' && host[length] != '.'));
}

static void add(struct server_names *names, const char *node, const char *host)
{
	if (names->count == SERVER_NAMES_MAX || node[0] == '\0' || !server_names_differ(node, host))
		return;
	names->node[names->count] = node;
	names->host[names->count++] = host;
}

struct server_names server_names_of_status(const Pxe__Status *status)
{
	struct server_names names = {.count = 0};

	for (size_t i = 0; i < status->n_nodes; i++)
		add(&names, status->nodes[i]->name, status->nodes[i]->host_name);
	return names;
}

struct server_names server_names_of_members(const Pxe__Member *const *members, size_t count)
{
	struct server_names names = {.count = 0};

	for (size_t i = 0; i < count; i++)
		if (members[i]->server != NULL)
			add(&names, members[i]->name, members[i]->server->host_name);
	return names;
}

static bool is_in_word(char c)
{
	return isalnum((unsigned char)c) || c == '-' || c == '_' || c == '/';
}

static char *find_word(char *text, const char *word)
{
	for (char *at = text; (at = strstr(at, word)) != NULL; at++)
		if ((at == text || !is_in_word(at[-1])) && !is_in_word(at[strlen(word)]))
			return at;
	return NULL;
}

static char *end_of_clause(char *at)
{
	while (*at != '\0' && (strchr(".;:", *at) == NULL || isgraph((unsigned char)at[1])))
		at++;
	return at;
}

void server_names_note(
	const struct server_names *names, const char *subject, char *text, size_t bytes)
{
	struct strbuf list = {0};
	char *first = NULL;

	if (strstr(text, RUNS_ON) != NULL)
		return;
	for (size_t i = 0; i < names->count; i++) {
		char *at = strcmp(names->node[i], subject) == 0 ? text
								: find_word(text, names->node[i]);

		if (at == NULL)
			continue;
		strbuf_printf(&list, first == NULL ? " (%s" RUNS_ON "%s" : ", %s on %s",
			names->node[i], names->host[i]);
		if (first == NULL || at < first)
			first = at;
	}
	if (first == NULL)
		return;
	strbuf_add(&list, ")");
	strbuf_add(&list, end_of_clause(first));
	char *end = end_of_clause(first), *rest = strbuf_take(&list);

	if ((size_t)(end - text) + strlen(rest) < bytes)
		memcpy(end, rest, strlen(rest) + 1);
	free(rest);
}
