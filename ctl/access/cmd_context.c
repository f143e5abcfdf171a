/* context: clusters that this person uses from a machine that is no node. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/context.h"

#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/ip_port.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/cred/token.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

/* ---- list */

static const struct table_column columns[] = {
	{"CONTEXT", false, false}, {"IN USE", false, false}, {"NODES", false, false}};

/* "pxe1 10.20.0.11:7441, pxe2 ...", as its file has them; each is also appended to `list`. */
static void show_nodes(const char *name, json_t *list, char ret_text[SHOW_BYTES])
{
	char path[CONTEXT_PATH_BYTES], file[CONTEXT_PATH_BYTES + 16], *text, *save;
	struct strbuf nodes = strbuf_over(ret_text, SHOW_BYTES);

	if (!context_path(name, path))
		return;
	snprintf(file, sizeof file, "%s/" CONTEXT_ENDPOINTS, path);
	if (file_read_text(file, 8192, &text, NULL, 0) != 0)
		return;
	for (char *line = strtok_r(text, "\n", &save); line != NULL;
		line = strtok_r(NULL, "\n", &save)) {
		char *space = strchr(line, ' ');
		if (line[0] == '#' || space == NULL)
			continue;
		strbuf_item(&nodes, ", ", "%s", line);
		*space = '\0';
		json_array_append_new(list, json_pack("{s:o, s:o}", "name", msg_json_text(line),
						    "endpoint", msg_json_text(space + 1)));
	}
	free(text);
}

static int cmd_context_list(struct ctl *ctl, const struct invocation *in)
{
	char current[CONTEXT_NAME_MAX + 1], nodes[SHOW_BYTES], **names;
	struct table *table = table_new(columns, ARRAY_COUNT(columns));
	size_t count = context_list(&names);
	json_t *contexts = json_array();

	(void)in;
	context_current(current);
	for (size_t i = 0; i < count; i++) {
		json_t *list = json_array();

		show_nodes(names[i], list, nodes);
		json_array_append_new(
			contexts, json_pack("{s:o, s:b, s:o}", "name", msg_json_text(names[i]),
					  "in_use", strcmp(names[i], current) == 0, "nodes", list));
		table_cell(table, names[i]);
		table_cell(table, strcmp(names[i], current) == 0 ? "yes" : "");
		table_cell(table, nodes);
		if (ctl->format == CTL_NAME)
			fprintf(ctl->out, "%s\n", names[i]);
		free(names[i]);
	}
	free(names);
	if (ctl->format == CTL_JSON)
		(void)ctl_print_document(ctl, json_pack("{s:O}", "contexts", contexts));
	json_decref(contexts);
	if (ctl->format != CTL_NAME && ctl->format != CTL_JSON)
		return show_table(ctl, table);
	table_free(table);
	return CTL_OK;
}

static int cmd_context_use(struct ctl *ctl, const struct invocation *in)
{
	return context_use(ctl, in->args[0]);
}

static int cmd_context_remove(struct ctl *ctl, const struct invocation *in)
{
	return context_remove(ctl, in->args[0]);
}

static int cmd_context_key(struct ctl *ctl, const struct invocation *in)
{
	char hex[2 * KEYFILE_KEY_BYTES + 1];
	struct keyfile key;
	int result = context_own_key(ctl, &key);

	(void)in;
	if (result != CTL_OK)
		return result;
	fprintf(ctl->out, "%s\n", text_hex_format(key.public_key, 32, hex, sizeof hex));
	ctl_record(ctl, json_pack("{s:s}", "public_key", hex));
	ctl_note(ctl, "(not secret: an admin adds it with pxectl key add NAME --role ROLE "
		      "--public-key KEY)");
	keyfile_wipe(&key);
	return CTL_OK;
}

/* ---- add */

/* "-": it is read, so that neither ps nor the shell's history has it. */
static int read_token(const struct ctl *ctl, const char *text, struct token *ret_token)
{
	char line[TOKEN_TEXT_BYTES + 2] = "";

	if (strcmp(text, "-") == 0) {
		if (fgets(line, sizeof line, stdin) == NULL)
			return ctl_fail(ctl, CTL_USAGE, "there is no token on standard input");
		line[strcspn(line, "\r\n")] = '\0';
		text = line;
	}
	enum token_problem problem = token_parse(text, 0, ret_token);
	sodium_memzero(line, sizeof line);
	if (problem == TOKEN_NOT_A_TOKEN ||
		(problem == TOKEN_OK && ret_token->kind != TOKEN_OF_KEY))
		return ctl_fail(ctl, CTL_USAGE,
			"this is not a token for pxectl; an admin creates one with pxectl key add");
	return problem == TOKEN_OK ? CTL_OK
				   : ctl_fail(ctl, CTL_USAGE, "%s", token_problem_text(problem));
}

static void format_endpoints(const struct token *token, char *ret_text, size_t text_bytes)
{
	struct strbuf text = strbuf_over(ret_text, text_bytes);

	for (size_t i = 0; i < token->address_count; i++)
		strbuf_printf(
			&text, "? %s\n", IP_PORT(token->address[i].ip, token->address[i].port));
}

/* The first request tests the context and saves the current list of nodes in it. */
static void greet(struct ctl *ctl, const char *name)
{
	Pxe__InfoQuery query = PXE__INFO_QUERY__INIT;

	ctl->context = name;
	if (client_try_request(ctl, &query.base, CLIENT_ANY_REPLY, NULL) != CTL_OK)
		ctl_hint(ctl, "%s", client_error(ctl));
}

static int cmd_context_add(struct ctl *ctl, const struct invocation *in)
{
	const char *name = in->args[0];
	struct keyfile own, api = {.has_secret = false};
	char endpoints[TOKEN_ADDRESSES_MAX * (IP_PORT_BYTES + 4)], current[CONTEXT_NAME_MAX + 1];
	struct token token;
	int result;

	if (sodium_init() < 0)
		return ctl_fail(ctl, CTL_REFUSED, CTL_NO_RANDOM);
	result = read_token(ctl, in->args[1], &token);
	if (result == CTL_OK && !token_key(&token, &own))
		result = context_own_key(ctl, &own);
	if (result == CTL_OK) {
		memcpy(api.public_key, token.api_public_key, 32);
		format_endpoints(&token, endpoints, sizeof endpoints);
		result = context_add(ctl, name, &own, &api, endpoints);
		keyfile_wipe(&own);
	}
	sodium_memzero(&token, sizeof token);
	if (result != CTL_OK)
		return result;
	context_current(current);
	fprintf(ctl->out, "context %s added%s\n", name,
		strcmp(current, name) == 0 ? " and set as the default" : "");
	ctl_record(ctl, json_pack("{s:o, s:b}", "context", msg_json_text(name), "in_use",
				strcmp(current, name) == 0));
	greet(ctl, name);
	return CTL_OK;
}

const struct command context_commands[] = {
	{"context", "list", "", 0, 0, "list the clusters that you use from this host", NULL, NULL,
		NO_OPTIONS, cmd_context_list},
	{"context", "add", "NAME TOKEN", 2, 2, "use a cluster from this host, which is not a node",
		"TOKEN is what 'pxectl key add' printed for you. Use - to read it from standard "
		"input, because other users of this host can see the command line. It is stored "
		"in ~/.config/pxectl, which only you can read.",
		"  pxectl context add lab -", NO_OPTIONS, cmd_context_add},
	{"context", "use", "NAME", 1, 1, "set the default cluster", NULL, NULL, NO_OPTIONS,
		cmd_context_use},
	{"context", "remove", "NAME", 1, 1, "remove a context and your key for it", NULL, NULL,
		NO_OPTIONS, cmd_context_remove},
	{"context", "key", "", 0, 0, "print your public key, for: key add --public-key",
		"Creates a key if you have none. The secret key never leaves this host.", NULL,
		NO_OPTIONS, cmd_context_key},
	{0},
};
