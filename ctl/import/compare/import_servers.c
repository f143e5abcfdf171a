#include "ctl/import/compare/import_servers.h"

#include "ctl/client/client.h"
#include "ctl/import/common/import_boot.h"
#include "ctl/import/source/old_load.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/site.h"
#include "proto/msg/msg_interface.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/kind.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wording/event_text.h"

#include <ctype.h>
#include <curl/curl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#define NAMED_MAX  20 /* references to one server that are shown without -o wide */
#define WORD_BYTES 400
#define SEPARATORS " \t\r\"'<>;|&"
#define HOST_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_${}"
#define NEXT_SERVER_NAMES                                                                          \
	"$?(\\{)@(?(*/)next-server|net_default_server|pxe_default_server|serverip)?(\\})"
/* The first words of the lines in which loaders and installers name a URL without a '='. */
#define LOADING_WORDS                                                                                 \
	"@(kernel|linux?(16|efi)|initrd?(16|efi)|module|include|%include|config?(file)|source|chain|" \
	"boot|set|img*|san*|d-i|curl|wget)"
/* After these, a URL may be only the beginning of those that are requested. */
#define PREFIX_WORDS "@(set|d-i)"
/* Kernel arguments that name a single file. */
#define FILE_ARGUMENTS "@(?(preseed/)url|fetch|cloud-config-url|ignition.config.url|root=live)[=:]*"
#define PROGRAM_NAMES  "@(*.@(php?([0-9])|phtml|?(f)cgi|asp?(x)|jsp|shtml)|?(*/)cgi-bin/*)"
#define IS_PROGRAM     "a program, which the nodes cannot run"
#define UNSERVED       "" /* stands for the cluster, in the references that it does not serve */

static const char may_be_index[] =
	"a directory; if a machine requests its index.html, name that file";

enum use { USE_TEXT, USE_VALUE, USE_REQUESTED };

struct server {
	const char *host;
	struct strbuf references; /* one on each line */
	size_t count;
	struct server *next;
};

struct named_file {
	const Pxe__ImageFile *file;
	const char *name;
	struct named_file *next;
};

struct import_servers {
	bool has_lost_url;
	struct import_trees *trees;
	struct import *im;
	const Pxe__Settings *settings;
	struct server *first, **end;
	struct named_file *unsearched;
};

struct import_servers *import_servers_open(struct import_trees *trees)
{
	struct import_servers *servers = import_alloc(trees->old->im, sizeof *servers);
	const Pxe__ObjectList *list;

	trees->result = client_objects(trees->ctl, KIND(SETTINGS), "", &list);
	if (trees->result != CTL_OK)
		return NULL;
	*servers = (struct import_servers){.trees = trees,
		.im = trees->old->im,
		.settings = list->settings,
		.end = &servers->first};
	return servers;
}

/* ---- hosts */

static bool is_among(const struct old_names *names, const char *host)
{
	while (names != NULL && strcasecmp(names->name, host) != 0)
		names = names->next;
	return names != NULL && strcmp(host, "none") != 0;
}

static bool is_service(const struct import_servers *servers, const char *host)
{
	ipaddr ip;

	return text_ip_parse(host, &ip) == 0 && msg_is_service_ip(servers->settings, ip);
}

/* The old server may be a node. Its address then is still that of one computer. */
bool import_servers_is_old(const struct import_servers *servers, const char *host)
{
	const struct old *old = servers->trees->old;

	return (is_among(old->own, host) || is_among(old->replaced, host)) &&
	       !is_service(servers, host);
}

static bool is_cluster(const struct import_servers *servers, const char *host)
{
	const Pxe__ObjectList *members = servers->trees->lists.members;
	ipaddr ip;

	for (size_t i = 0; i < members->n_members && text_ip_parse(host, &ip) == 0; i++)
		if (msg_member_has_ip(members->members[i], ip))
			return true;
	return is_service(servers, host);
}

/* A configuration seldom names the old server's addresses, but most are in its own subnets. */
static bool may_be_old(const struct import_servers *servers, const char *host)
{
	const struct old *old = servers->trees->old;
	ipaddr ip;

	return import_servers_is_old(servers, host) ||
	       (old->own == NULL && text_ip_parse(host, &ip) == 0 &&
		       old_subnet_of(old, ip) != NULL);
}

static bool is_next_server(const char *host)
{
	return fnmatch(NEXT_SERVER_NAMES, host, FNM_EXTMATCH) == 0;
}

/* ---- URLs */

struct url {
	char scheme[16], host[256];
	unsigned long port; /* 0: none is given */
	const char *path;   /* the rest of the text */
};

/* Finds the first URL in a word. Besides SCHEME://HOST, these count: GRUB's (SCHEME,HOST), nfs:HOST:,
 * and nfsroot=HOST:. Returns where it begins, or NULL. */
static const char *find_url(const char *word, struct url *ret_url)
{
	static const struct {
		const char *mark, *scheme; /* scheme NULL: it precedes the mark */
	} forms[] = {{"://", NULL}, {"(http,", "http"}, {"(tftp,", "tftp"}, {"nfsroot=", "nfs"},
		{"nfs:", "nfs"}, {"nfs4:", "nfs"}};
	const char *mark = NULL;
	size_t i = 0;

	while (i < ARRAY_COUNT(forms) && (mark = strstr(word, forms[i].mark)) == NULL)
		i++;
	if (mark == NULL)
		return NULL;
	const char *begin = mark, *host = mark + strlen(forms[i].mark);
	const size_t user_bytes = strcspn(host, "@/");

	while (forms[i].scheme == NULL && begin > word && isalnum((unsigned char)begin[-1]))
		begin--;
	host += host[user_bytes] == '@' ? user_bytes + 1 : 0;
	const size_t bytes = strncmp(host, "${", 2) == 0 && strchr(host, '}') != NULL
				     ? strcspn(host, "}") + 1
				     : strspn(host, HOST_BYTES);
	char *rest = (char *)(uintptr_t)host + bytes;

	snprintf(ret_url->scheme, sizeof ret_url->scheme, "%.*s",
		forms[i].scheme != NULL ? -1 : (int)(mark - begin),
		forms[i].scheme != NULL ? forms[i].scheme : begin);
	snprintf(ret_url->host, sizeof ret_url->host, "%.*s", (int)bytes, host);
	ret_url->port = rest[0] == ':' ? strtoul(rest + 1, &rest, 10) : 0;
	ret_url->path = rest + (rest[0] == ')');
	return bytes > 0 ? begin : NULL;
}

static void search_later(
	struct import_servers *servers, const Pxe__ImageFile *file, const char *name)
{
	char key[32];

	/* The copies of a file's record share its path. */
	snprintf(key, sizeof key, "%p", (const void *)file->path);
	struct named_file *named = import_get(servers->im, "searched file", key, sizeof *named);

	if (named->file != NULL)
		return;
	*named = (struct named_file){file, name, servers->unsearched};
	servers->unsearched = named;
}

static bool is_program(struct import_servers *servers, const char *name)
{
	return fnmatch(PROGRAM_NAMES, import_copy(servers->im, name, strcspn(name, "?#,")),
		       FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static const Pxe__ImageFile *find_file(struct import_servers *servers, const char *path)
{
	return import_trees_file(
		servers->trees, import_trees_load(servers->trees, IMPORT_BOOT_IMAGE), path);
}

/* Returns the URL's path as a server decodes it, up to the directory that precedes its first variable. */
static char *fixed_path(
	struct import_servers *servers, const struct url *url, bool *ret_has_variable)
{
	const char *text = url->path + strspn(url->path, "/");
	char *path = import_copy(servers->im, text, strcspn(text, "?#,"));

	if (strcmp(url->scheme, "http") == 0) {
		char *plain = mem_check(curl_easy_unescape(NULL, path, 0, NULL));

		memcpy(path, plain, strlen(plain) + 1);
		curl_free(plain);
	}
	char *variable = strpbrk(path, "${%");

	*ret_has_variable = variable != NULL;
	while (variable != NULL && variable > path && *variable != '/')
		variable--;
	if (variable != NULL)
		*variable = '\0';
	return path;
}

/* Returns why the cluster does not answer a URL with its address as a web server did, or NULL if it does.
 * `is_whole` is false if the URL may be only a prefix, as that of a repository is. A file that is found
 * will be searched. */
static const char *why_unserved(
	struct import_servers *servers, const struct url *url, bool is_whole)
{
	const Pxe__ObjectList *members = servers->trees->lists.members;
	const bool is_http = strcmp(url->scheme, "http") == 0;
	bool has_variable;
	const char *path = fixed_path(servers, url, &has_variable);

	if (!is_http && strcmp(url->scheme, "tftp") != 0)
		return is_next_server(url->host) ? "another protocol" : NULL;
	if (is_http && members->n_members > 0 &&
		(url->port != 0 ? url->port : 80) != members->members[0]->http_port)
		return "another port";
	if (strncmp(path, "t/", 2) == 0)
		return NULL;
	if (is_http && is_program(servers, url->path))
		return IS_PROGRAM;
	const Pxe__ImageFile *file = find_file(servers, path);

	if (file != NULL) {
		search_later(servers, file, path);
		return NULL;
	}
	if (!import_trees_has_directory(servers->trees, path))
		return "no such file";
	if (!is_http || has_variable)
		return NULL;
	if (is_whole || strchr(url->path, '?') != NULL)
		return "a directory, for which the nodes send no index page";
	return find_file(servers, import_text(servers->im, "%s/index.html", path)) != NULL
		       ? may_be_index
		       : NULL;
}

static bool is_moved_url(
	struct import_servers *servers, const struct url *old, const struct url *new)
{
	const char *below_image = new->path[0] == '/' ? strchr(new->path + 1, '/') : NULL;
	const char *why;

	return (is_cluster(servers, new->host) || is_next_server(new->host)) &&
	       (strcmp(old->path, new->path) == 0 || old_is_same_text(old->path, below_image)) &&
	       ((why = why_unserved(servers, new, false)) == NULL || why == may_be_index);
}

/* Returns the items of a list without those that only it has, and that are the old server if `is_old`,
 * or else the cluster. */
static const char *other_hosts(const struct import_servers *servers, const char *list,
	const char *counterpart, bool is_old, bool *ret_has_own)
{
	const char *others = "", *kept = import_text(servers->im, " %s,", counterpart);

	*ret_has_own = false;
	for (const char *at = list; *at != '\0'; at += strspn(at, ", ")) {
		const char *host = import_copy(servers->im, at, strcspn(at, ", "));
		const bool is_own =
			strstr(kept, import_text(servers->im, " %s,", host)) == NULL &&
			(is_old ? may_be_old(servers, host) : is_cluster(servers, host));

		at += strlen(host);
		*ret_has_own |= is_own;
		others = is_own ? others : import_text(servers->im, "%s %s", others, host);
	}
	return others;
}

bool import_servers_is_moved(struct import_servers *servers, const char *old, const char *new)
{
	struct url before, after;
	bool had_old, has_cluster;

	if (old == NULL || new == NULL)
		return false;
	if (find_url(old, &before) == old && find_url(new, &after) == new)
		return is_moved_url(servers, &before, &after);
	return strcmp(other_hosts(servers, old, new, true, &had_old),
		       other_hosts(servers, new, old, false, &has_cluster)) == 0 &&
	       had_old && has_cluster;
}

/* ---- searching */

static void add_reference(
	struct import_servers *servers, const char *host, const char *what, const char *place)
{
	struct server *server = import_get(servers->im, "named server", host, sizeof *server);
	char line[2 * WORD_BYTES], clean[4 * WORD_BYTES];

	snprintf(line, sizeof line, "%s: %.*s", place, WORD_BYTES, what);
	if (!import_is_new(servers->im, "server reference", line))
		return;
	if (server->host == NULL) {
		server->host = import_text(servers->im, "%s", host);
		*servers->end = server;
		servers->end = &server->next;
	}
	if (server->count++ < NAMED_MAX || servers->trees->ctl->format == CTL_WIDE ||
		servers->trees->ctl->format == CTL_JSON)
		strbuf_printf(
			&server->references, "\n  %s", event_text_clean(line, clean, sizeof clean));
}

static const char *find_old_address(const struct import_servers *servers, const char *word)
{
	const struct old_names *const lists[] = {
		servers->trees->old->own, servers->trees->old->replaced};

	for (size_t i = 0; i < ARRAY_COUNT(lists); i++)
		for (const struct old_names *name = lists[i]; name != NULL; name = name->next)
			for (const char *at = word;
				name->name[0] != '\0' && (at = strstr(at, name->name)) != NULL;
				at++)
				if ((at == word || !isalnum((unsigned char)at[-1])) &&
					!isalnum((unsigned char)at[strlen(name->name)]) &&
					import_servers_is_old(servers, name->name))
					return name->name;
	return NULL;
}

static void add_unserved(
	struct import_servers *servers, const char *word, const char *why, const char *place)
{
	add_reference(servers, UNSERVED, import_text(servers->im, "%.300s (%s)", word, why), place);
}

/* Help texts have URLs too, so one of another server counts only as a value or if the line loads it. */
static void search_word(
	struct import_servers *servers, const char *word, enum use use, const char *place)
{
	const char *old = find_old_address(servers, word);
	struct url url;
	const char *begin = find_url(word, &url), *why;

	if (old != NULL) {
		add_reference(servers, old, word, place);
	} else if (begin == NULL) {
		if (use == USE_REQUESTED && word[strcspn(word, "=?")] != '=' &&
			is_program(servers, word))
			add_unserved(servers, word,
				IS_PROGRAM ", unless this leads to another server", place);
	} else if (!is_cluster(servers, url.host) && !is_next_server(url.host)) {
		if (use != USE_TEXT || strchr(word, '=') != NULL)
			add_reference(servers, url.host, word, place);
	} else if ((why = why_unserved(servers, &url,
			    (use == USE_REQUESTED && begin == word) ||
				    fnmatch(FILE_ARGUMENTS, word, FNM_EXTMATCH) == 0)) != NULL) {
		add_unserved(servers, word, why, place);
		/* The old TFTP server may have lacked the file too, which the comparison of its root shows. */
		servers->has_lost_url |= strcmp(url.scheme, "tftp") != 0 && why != may_be_index;
	}
}

/* Scripts and answer files also name a server apart from its URLs, as in `set server 10.0.0.2`. */
static void search_bare_address(
	struct import_servers *servers, const char *word, bool is_value, const char *place)
{
	const char *host = strncmp(word, "--server=", 9) == 0 ? word + 9 : is_value ? word : NULL;

	if (host != NULL && may_be_old(servers, host) && !is_cluster(servers, host))
		add_reference(servers, host, word, place);
}

static void search_text(struct import_servers *servers, char *text, const char *place)
{
	char *lines, *words;

	for (char *line = strtok_r(text, "\n", &lines); line != NULL;
		line = strtok_r(NULL, "\n", &lines)) {
		const char *word = strtok_r(line, SEPARATORS, &words);
		enum use use = word == NULL || fnmatch(LOADING_WORDS, word,
						       FNM_EXTMATCH | FNM_CASEFOLD) != 0
				       ? USE_TEXT
			       : fnmatch(PREFIX_WORDS, word, FNM_EXTMATCH) == 0 ? USE_VALUE
										: USE_REQUESTED;
		bool is_value = word != NULL && strcmp(word, "set") == 0;

		for (; word != NULL && word[0] != '#'; word = strtok_r(NULL, SEPARATORS, &words)) {
			search_word(servers, word, use, place);
			search_bare_address(servers, word, is_value, place);
			is_value |= strcmp(word, "mirror/http/hostname") == 0;
			if (word[strlen(word) - 1] == '=') /* A quoted value follows. */
				use = USE_VALUE;
		}
	}
}

static void search_addresses(struct import_servers *servers, const struct dhcp4_message *offer)
{
	static const struct {
		uint8_t code;
		const char *role;
	} options[] = {{3, "gateway"}, {6, "DNS server"}, {42, "NTP server"},
		{OLD_TFTP_SERVERS, "TFTP server (option 150)"}};
	const char *next = TEXT_IP4(offer->header.siaddr);
	const uint8_t *data;
	size_t size;

	if (offer->header.siaddr != 0 && offer->header.file[0] != '\0' &&
		!import_boot_is_url(offer->header.file) && !is_cluster(servers, next))
		add_reference(servers, next,
			import_text(servers->im, "tftp://%s/%s", next, offer->header.file), "DHCP");
	for (size_t i = 0; i < ARRAY_COUNT(options); i++) {
		if (!dhcp4_option(offer, options[i].code, &data, &size))
			continue;
		for (size_t at = 0; at + 4 <= size; at += 4) {
			const char *host = TEXT_IP4(msg_ip4_get(
				(ProtobufCBinaryData){4, (uint8_t *)(uintptr_t)data + at}));

			if (import_servers_is_old(servers, host))
				add_reference(servers, host,
					import_text(servers->im, "%s %s", options[i].role, host),
					"DHCP");
		}
	}
}

void import_servers_search_reply(
	struct import_servers *servers, const struct dhcp4_message *offer, const char *script)
{
	static const uint8_t codes[] = {17, 66, 67, OLD_PXELINUX_CONFIG, OLD_PXELINUX_PREFIX};
	const char *chain = strstr(script, "\nchain ");
	char text[1024], place[32];

	search_addresses(servers, offer);
	/* Of a generated script, only what an importer has put there is of interest. */
	if (chain != NULL && strncmp(chain, "\nchain --", 9) != 0) {
		snprintf(text, sizeof text, "%.*s", (int)strcspn(chain + 1, "\n"), chain + 1);
		search_text(servers, text, "DHCP");
	}
	if (script[0] == '\0')
		search_word(servers, offer->header.file,
			import_boot_is_url(offer->header.file) ? USE_REQUESTED : USE_VALUE, "DHCP");
	for (size_t i = 0; i < sizeof codes; i++) {
		text[0] = '\0';
		dhcp4_string(offer, codes[i], text, sizeof text);
		snprintf(place, sizeof place, "DHCP option %u", codes[i]);
		if (strcmp(text, offer->header.file) != 0 && !is_cluster(servers, text) &&
			(codes[i] != 67 || script[0] == '\0'))
			search_word(servers, text, USE_VALUE, place);
	}
}

static void search_file(struct import_servers *servers, const struct named_file *named)
{
	const char *root = servers->trees->old->tftp_root;
	char *text = import_trees_read_text(servers->trees, named->file);

	if (text == NULL)
		return;
	if (root != NULL && strlen(root) > 1 && strstr(text, root) != NULL)
		ctl_caution(servers->trees->ctl, CODE(import_old_reference),
			"%s contains the path of the old TFTP root. The cluster serves files only "
			"under names that are relative to it",
			named->name);
	search_text(servers, text, named->name);
	free(text);
}

/* ---- the report */

static void report_server(const struct import_servers *servers, struct server *server)
{
	const struct ctl *ctl = servers->trees->ctl;

	if (server->count > NAMED_MAX && ctl->format != CTL_WIDE && ctl->format != CTL_JSON)
		strbuf_printf(&server->references, "\n  and %zu more; -o wide lists all",
			server->count - NAMED_MAX);
	char *list = strbuf_take(&server->references);

	if (strcmp(server->host, UNSERVED) == 0)
		ctl_caution(ctl, CODE(import_old_reference),
			"these URLs now lead to the cluster, which does not serve them. Push the old web "
			"root as an image, and write http://SERVICE-ADDRESS/IMAGE/PATH for each file. Keep programs on a web server:%s",
			list);
	else if (import_servers_is_old(servers, server->host))
		ctl_caution(ctl, CODE(import_old_reference),
			"machines still depend on the old server, %s, for the following:%s",
			server->host, list);
	else if (may_be_old(servers, server->host))
		ctl_caution(ctl, CODE(import_old_reference),
			"machines still depend on %s, which may be the old server, for the following:%s",
			server->host, list);
	else
		ctl_note(ctl, "machines also load from %s, which must keep running:%s",
			server->host, list);
	free(list);
}

bool import_servers_report(struct import_servers *servers)
{
	for (const struct import_tree *tree = servers->trees->compared; tree != NULL;
		tree = tree->next)
		for (size_t i = tree->version->n_files; i-- > 0;)
			search_later(
				servers, tree->version->files[i], tree->version->files[i]->path);
	while (servers->unsearched != NULL) {
		const struct named_file *named = servers->unsearched;

		servers->unsearched = named->next;
		search_file(servers, named);
	}
	for (struct server *at = servers->first; at != NULL; at = at->next)
		report_server(servers, at);
	return servers->has_lost_url;
}
