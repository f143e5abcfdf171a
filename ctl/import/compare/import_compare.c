#include "ctl/import/compare/import_compare.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/cli/progress.h"
#include "ctl/cli/show.h"
#include "ctl/cli/table.h"
#include "ctl/client/client.h"
#include "ctl/import/compare/import_offer.h"
#include "ctl/import/compare/import_servers.h"
#include "ctl/import/compare/import_trees.h"
#include "ctl/object/subnet_reach.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/diag/codes/site.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_host.h"
#include "proto/msg/msg_ip.h"
#include "proto/value/value.h"

#include <ctype.h>
#include <string.h>

#define PROGRESS_LEAST 1000 /* hosts; fewer take a few seconds */
#define KINDS_MAX      (2 * OLD_ARCHS_MAX)

struct compare {
	struct ctl *ctl;
	struct old *old;
	struct import_rows rows;
	struct import_trees trees;
	const char *name; /* of the client; NULL: as the files call it */
	size_t differing;
	bool has_exceptions; /* A warning has named clients that would get a different reply. */
	bool has_lost_url;   /* see import_servers_report() */
	int result;
	struct progress progress; /* total 0: it is not worth while */
	/* The kinds of one client. */
	struct import_question question[KINDS_MAX];
	ProtobufCBinaryData discover[KINDS_MAX];
};

/* ---- one client */

static size_t make_questions(struct compare *compare, const struct old_client *client)
{
	const struct old *old = compare->old;
	size_t count = 0;

	for (size_t i = 0; i < 2 * old->arch_count; i++) {
		struct import_question *question = &compare->question[count];

		if (!import_offer_question(old, client, old->arch[i / 2], i % 2 != 0, question))
			continue;
		compare->discover[count++] =
			(ProtobufCBinaryData){question->size, question->packet};
	}
	return count;
}

static int ask_cluster(struct compare *compare, const struct old_client *client, size_t count,
	const Pxe__AdminReply **ret_reply)
{
	Pxe__BootExplainQuery query = PXE__BOOT_EXPLAIN_QUERY__INIT;
	struct old_asker *asker = &compare->question[0].asker;
	uint8_t ip[4];

	msg_ip4_put(ip_v4(client->subnet->network) + 1, ip);
	query.ip = (ProtobufCBinaryData){sizeof ip, ip};
	query.mac = (ProtobufCBinaryData){asker->mac_bytes, asker->mac};
	query.discovers = compare->discover;
	query.n_discovers = count;
	int result = client_request(compare->ctl, &query.base, CLIENT_ANY_REPLY, ret_reply);
	if (result != CTL_OK || ((*ret_reply)->body_case == PXE__ADMIN_REPLY__BODY_EXPLANATION &&
					(*ret_reply)->explanation->n_previews == count))
		return result;
	return client_malformed(compare->ctl);
}

static bool compare_client(void *ctx, const struct old_client *client)
{
	struct compare *compare = ctx;
	struct import_rows *rows = &compare->rows;
	size_t count = client->subnet != NULL ? make_questions(compare, client) : 0;
	size_t mark = client_mark(compare->ctl);
	const Pxe__AdminReply *reply;
	bool differs = false;

	if (compare->progress.total > 0 && client->host != NULL && client->trait == NULL &&
		(client->host->range == NULL
				? client->subnet == compare->old->first[OLD_SUBNET]
				: old_client_address(client) == client->host->range->first))
		progress_add(&compare->progress, 1);
	if (count == 0 || (compare->result = ask_cluster(compare, client, count, &reply)) != CTL_OK)
		return compare->result == CTL_OK;
	rows->of = compare->name != NULL ? compare->name : old_client_name(compare->old, client);
	rows->first = rows->count;
	rows->kinds = 0;
	for (size_t i = 0; i < count; i++)
		import_offer_compare(rows, &compare->question[i], reply->explanation->previews[i]);
	client_release(compare->ctl, mark);
	for (size_t i = rows->first; i < rows->count; i++)
		differs = differs || import_told_differs(&rows->told[i]);
	rows->machines++;
	compare->differing += differs;
	compare->result = rows->trees->result;
	return compare->result == CTL_OK;
}

/* ---- differences that no site file can remove */

/* Returns a test for a text that only the cluster takes for the same, or NULL. Its groups ignore the
 * letter case, and read '*' and '?' as wildcards. */
static const struct old_cond *respell(struct old *old, const struct old_cond *test)
{
	if ((test->test != OLD_IS && test->test != OLD_CONTAINS) || test->ignores_case ||
		(test->field.code != 60 && test->field.code != 77 && test->field.code != 82))
		return NULL;
	struct old_cond *other = old_copy(old, test);
	uint8_t *text = import_alloc(old->im, test->size + 1);

	for (size_t i = 0; i < test->size; i++) {
		const int byte = test->data[i];

		text[i] = (uint8_t)(byte == '*' || byte == '?' ? 'x'
				    : islower(byte)            ? toupper(byte)
							       : tolower(byte));
	}
	other->data = text;
	return memcmp(text, test->data, test->size) != 0 ? other : NULL;
}

static bool check_spelling(void *ctx, const struct old_client *client)
{
	struct compare *probe = ctx;

	if (client->trait == NULL) /* Only the hosts remain. */
		return false;
	for (size_t i = 0; i < client->trait->way.count; i++) {
		struct old_trait trait = *client->trait;
		struct old_client other = *client;
		const struct old_cond *test = old_next(trait.way.term[i].cond, NULL);
		const size_t before = probe->differing;

		other.trait = &trait;
		trait.way.term[i].cond = test != NULL ? respell(probe->old, test) : NULL;
		if (trait.way.term[i].cond == NULL)
			continue;
		const char *spelling = old_cond_text(probe->old, trait.way.term[i].cond);
		if (import_recall(probe->old->im, "spelling", spelling) != NULL)
			continue;
		if (!compare_client(probe, &other))
			return false;
		if (probe->differing == before)
			continue;
		import_remember(probe->old->im, "spelling", spelling, probe);
		ctl_caution(probe->ctl, CODE(import_incomplete),
			"%s:%u: a client with %s would get a different reply: the cluster matches it as %s, and %s did not",
			trait.at.file, trait.at.line, spelling, old_cond_text(probe->old, test),
			probe->old->server);
	}
	return true;
}

/* Compares clients that spell a class differently. Nothing shows that the site has such a client, so a
 * difference only causes a warning and limits the verdict. */
static void check_spellings(struct compare *compare, const struct old_traits *traits)
{
	struct compare *probe = import_alloc(compare->old->im, sizeof *probe);

	probe->ctl = compare->ctl;
	probe->old = probe->rows.old = compare->old;
	probe->rows.trees = &compare->trees;
	probe->rows.servers = compare->rows.servers;
	(void)old_client_each(compare->old, traits, check_spelling, probe);
	free(probe->rows.told);
	compare->has_exceptions = probe->differing > 0;
	compare->result = probe->result;
}

/* ---- addresses that the old server found in /etc/hosts */

static bool lacks_address(const struct old_scope *host)
{
	return host != NULL && host->is_looked_up && host->range == NULL;
}

static size_t count_lacking_address(const struct old *old, const struct old_scope **ret_first)
{
	size_t count = 0;

	for (const struct old_scope *at = old->first[OLD_HOST]; at != NULL; at = at->next)
		if (lacks_address(at) && count++ == 0)
			*ret_first = at;
	return count;
}

static void adopt_reservations(struct old *old, const Pxe__Host *host)
{
	ipaddr ip;

	for (size_t i = 0; i < host->n_mac + host->n_client_id; i++) {
		const ProtobufCBinaryData id = msg_host_id(host, i);
		struct old_scope *scope = old_host_of(
			old, (struct old_field){i < host->n_mac ? 0 : 61, 0}, id.data, id.len);

		if (!lacks_address(scope))
			continue;
		for (size_t k = 0; (ip = msg_host_ip(host, k)) != 0; k++)
			if (!ip_is6(ip))
				old_add_range(old, scope, ip, ip);
	}
}

/* That file is not read, so the reservations that the operator has copied from it stand for it. */
static int adopt_looked_up_addresses(struct ctl *ctl, struct old *old)
{
	const struct old_scope *first = NULL;
	const size_t before = count_lacking_address(old, &first);
	const Pxe__ObjectList *list;

	if (before == 0)
		return CTL_OK;
	const int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_HOST, NULL, &list);

	if (result != CTL_OK)
		return result;
	for (size_t i = 0; i < list->n_hosts; i++)
		adopt_reservations(old, list->hosts[i]);
	const size_t left = count_lacking_address(old, &first);

	if (left < before)
		ctl_note(ctl,
			"assumed that the addresses of %zu %s are those in the old server's /etc/hosts",
			before - left, before - left == 1 ? "host" : "hosts");
	if (left > 0)
		ctl_caution(ctl, CODE(import_incomplete),
			"%s:%u: %s has no reserved address%s. If the old server's /etc/hosts or addn-hosts "
			"has such a host's name, it got that address: set ip: for it",
			first->at.file, first->at.line, first->name,
			left > 1 ? import_text(old->im, ", nor do %zu more", left - 1) : "");
	return CTL_OK;
}

/* ---- which clients */

static void compare_all(struct compare *compare)
{
	struct old *old = compare->old;
	const struct old_traits traits = old_traits_of_all(old);

	if (old->last[OLD_HOST] != NULL && old->last[OLD_HOST]->order >= PROGRESS_LEAST)
		progress_start(&compare->progress, compare->ctl, "machines",
			old->last[OLD_HOST]->order + 1);
	compare->progress.is_count = true;
	if (traits.is_cut)
		old_mark_unevaluated(old, traits.trait[traits.count - 1].at,
			"the conditions name too many kinds of clients");
	if (old_client_each(old, &traits, compare_client, compare) && compare->progress.total > 0)
		progress_end(&compare->progress);
	if (compare->result == CTL_OK && compare->differing == 0)
		check_spellings(compare, &traits);
}

const struct old_scope *import_compare_host(const struct old *old, const char *text)
{
	const struct old_scope *host = NULL;
	uint8_t data[255];
	size_t size;

	if (text_hwaddr_parse(text, data, &size) == 0)
		host = old_host_of(old, (struct old_field){0, 0}, data, size);
	if (host == NULL && identity_parse(text + (strncmp(text, "id:", 3) == 0 ? 3 : 0), data,
				    sizeof data, &size) == 0)
		host = old_host_of(old, (struct old_field){61, 0}, data, size);
	for (const struct old_scope *at = old->first[OLD_HOST]; at != NULL && host == NULL;
		at = at->next)
		host = at->when != NULL && strcmp(at->name, text) == 0 ? at : NULL;
	return host;
}

static void compare_one(struct compare *compare, const char *text)
{
	const struct old_scope *host = import_compare_host(compare->old, text);
	uint8_t mac[16];
	size_t size;

	compare->name = text;
	if (host != NULL) {
		old_client_each_of_host(compare->old, host, compare_client, compare);
	} else if (text_hwaddr_parse(text, mac, &size) != 0 || size != 6) {
		compare->result = ctl_fail(compare->ctl, CTL_USAGE,
			"'%s' is neither a file nor the MAC address, client identifier or name of "
			"a host in the configuration",
			text);
	} else {
		ctl_note(compare->ctl,
			"%s is not a host in the configuration; comparing it as an unknown client "
			"in the first subnet",
			text);
		compare_client(
			compare, &(struct old_client){
					 .subnet = compare->old->first[OLD_SUBNET], .mac = mac});
	}
}

/* ---- what is told */

static const struct table_column columns[] = {{"MACHINE", false, false}, {"VALUE", false, false},
	{"OLD SERVER", false, false}, {"CLUSTER", false, false}, {"", false, false}};

/* A row for each machine and value, for those who search and sort. */
static void show_rows(const struct compare *compare, bool shows_all)
{
	struct table *table = table_new(columns, ARRAY_COUNT(columns));

	for (size_t i = 0; i < compare->rows.count; i++) {
		const struct import_told *told = &compare->rows.told[i];
		bool differs = import_told_differs(told);

		if (!differs && !shows_all)
			continue;
		table_cell(table, told->of);
		table_cell(table, told->value);
		table_cell(table, told->old != NULL ? told->old : "-");
		table_cell(table, told->new != NULL ? told->new : "-");
		table_cell(table, differs ? "differs" : "");
	}
	show_table(compare->ctl, table);
}

static void record_rows(const struct compare *compare, bool shows_all)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < compare->rows.count; i++) {
		const struct import_told *told = &compare->rows.told[i];
		const bool differs = import_told_differs(told);

		if (differs || shows_all)
			json_array_append_new(rows,
				json_pack("{s:o, s:o, s:o?, s:o?, s:b}", "machine",
					msg_json_text(told->of), "value",
					msg_json_text(told->value), "old",
					told->old != NULL ? msg_json_text(told->old) : NULL, "new",
					told->new != NULL ? msg_json_text(told->new) : NULL,
					"differs", differs));
	}
	ctl_record(compare->ctl,
		json_pack("{s:b, s:I, s:I, s:o}", "complete", compare->old->unevaluated == NULL,
			"compared", (json_int_t)compare->rows.machines, "differing",
			(json_int_t)compare->differing, "values", rows));
}

static void show(const struct compare *compare, bool shows_all)
{
	const struct ctl *ctl = compare->ctl;
	size_t unnamed = 0;

	if (ctl_is_recording(ctl))
		record_rows(compare, shows_all);
	if (ctl->format == CTL_WIDE || ctl->format == CTL_JSON)
		show_rows(compare, shows_all);
	else if (shows_all)
		import_show_each(
			compare->rows.told, compare->rows.count, ctl->out, show_width(ctl));
	else
		unnamed = import_show_equal(compare->old->im, compare->rows.told,
			compare->rows.count, ctl->out, show_width(ctl));
	fflush(ctl->out); /* before what is told of it */
	if (unnamed > 0)
		ctl_note(ctl, "use -o wide to list every machine");
}

static bool has_subnet(const Pxe__ObjectList *cluster, const struct old_scope *subnet)
{
	for (size_t i = 0; i < cluster->n_subnets; i++)
		if (cluster->subnets[i]->network_ip.len == 4 &&
			msg_ip4_get(cluster->subnets[i]->network_ip) == subnet->network &&
			cluster->subnets[i]->prefix_len == subnet->prefix)
			return true;
	return false;
}

/* What to do first, if the cluster is not told yet what the files say. */
static void advise(const struct compare *compare, const Pxe__ObjectList *cluster)
{
	const char *first = NULL;
	char cidr[TEXT_CIDR_BYTES];
	size_t missing = 0;

	for (const struct old_scope *at = compare->old->first[OLD_SUBNET]; at != NULL;
		at = at->next)
		if (!has_subnet(cluster, at) && missing++ == 0)
			first = text_cidr_format(at->network, at->prefix, cidr);
	if (missing > 0)
		ctl_note(compare->ctl,
			"the cluster lacks %zu %s of the configuration: %s%s. Import it first:\n  "
			"pxectl import %s FILE ... > site.yaml    # then review its TODOs\n  "
			"pxectl apply -f site.yaml",
			missing, missing == 1 ? "subnet" : "subnets", first,
			missing == 1 ? "" : " ...", compare->old->server);
}

static void conclude(const struct compare *compare)
{
	const struct old *old = compare->old;
	size_t machines = compare->rows.machines;

	if (!old->is_server_known && old->replaced != NULL)
		ctl_note(compare->ctl,
			"assumed that the cluster replaces the TFTP server %s; if not, add "
			"--tftp-server none",
			old->replaced->name);
	if (compare->differing == 0 && old->unevaluated != NULL)
		ctl_note(compare->ctl, "%zu %s compared only in part; the replies may differ",
			machines, machines == 1 ? "machine" : "machines");
	else
		ctl_note(compare->ctl, "%zu %s compared, %zu would get a different reply%s",
			machines, machines == 1 ? "machine" : "machines", compare->differing,
			compare->has_exceptions ? ", apart from the clients in the warnings above"
						: "");
	if (compare->has_lost_url)
		ctl_note(compare->ctl,
			"the comparison has failed, because the cluster does not serve the URLs above");
	ctl_note(compare->ctl,
		"this covers the DHCPv4 replies%s. It does not cover DNS, the files of a web server, or "
		"whether requests reach the nodes",
		compare->trees.root != NULL ? " and the TFTP files" : ", but not the TFTP files");
	if (old->ip6 != NULL)
		ctl_note(compare->ctl,
			"only DHCPv4 was compared, not the IPv6 part of the configuration");
}

int import_compare(struct ctl *ctl, struct old *old, const char *const *machines, size_t count)
{
	struct compare *compare = import_alloc(old->im, sizeof *compare);
	const Pxe__ObjectList *cluster;

	compare->ctl = ctl;
	compare->old = compare->rows.old = old;
	compare->rows.keeps_all = count > 0;
	if (old->first[OLD_SUBNET] == NULL)
		return ctl_fail(ctl, CTL_USAGE,
			"the configuration defines no %s; nothing to compare",
			old->ip6 != NULL ? "IPv4 subnet, and DHCPv6 is not compared" : "subnet");
	compare->result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_SUBNET, NULL, &cluster);
	if (compare->result == CTL_OK)
		compare->result = adopt_looked_up_addresses(ctl, old);
	if (compare->result != CTL_OK)
		return compare->result;
	import_trees_open(ctl, old, &compare->trees);
	compare->rows.trees = &compare->trees;
	if (compare->trees.result == CTL_OK)
		compare->rows.servers = import_servers_open(&compare->trees);
	compare->result = compare->trees.result;
	if (count == 0 && compare->result == CTL_OK)
		compare_all(compare);
	for (size_t i = 0; i < count && compare->result == CTL_OK; i++)
		compare_one(compare, machines[i]);
	if (compare->result == CTL_OK) {
		show(compare, count > 0);
		compare->has_lost_url = import_servers_report(compare->rows.servers);
		subnet_reach_warn(ctl, NULL);
		conclude(compare);
		advise(compare, cluster);
		compare->result = compare->trees.result;
	}
	free(compare->rows.told);
	return compare->result != CTL_OK                         ? compare->result
	       : compare->differing > 0 || compare->has_lost_url ? CTL_NO
								 : CTL_OK;
}
