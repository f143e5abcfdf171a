#include "ctl/client/select.h"

#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/client_impl.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/filter.h"
#include "proto/filter/filter.h"
#include "proto/filter/filter_notes.h"
#include "proto/host/task_child.h"
#include "proto/rule/kind.h"

#include <string.h>

#define USE(name) PXE__SELECT_FOR__SELECT_##name

void select_names_fini(struct select_names *names)
{
	for (size_t i = 0; i < names->count; i++)
		free(names->name[i]);
	free(names->name);
	*names = (struct select_names){0};
}

bool select_is_plain(const char *word)
{
	return filter_is_plain(word);
}

bool select_are_plain(const char *const *words, size_t word_count)
{
	for (size_t i = 0; i < word_count; i++)
		if (!select_is_plain(words[i]))
			return false;
	return true;
}

/* As a shell pattern, n[1-3] means the same as the range, but n[01-16] does not. */
bool select_is_pattern(const char *const *words, size_t word_count)
{
	struct filter_pattern range;
	struct filter_error error;

	if (word_count != 1)
		return word_count == 0;
	if (words[0][0] == '\0' || words[0][0] == '@' || filter_is_condition(words[0]))
		return false;
	return strchr(words[0], '[') == NULL || strchr(words[0], ':') != NULL ||
	       (filter_pattern_parse(words[0], &range, &error) && range.digits <= 1 &&
		       range.last <= 9);
}

void select_print_notes(struct ctl *ctl, const Pxe__Selected *selected)
{
	struct diag diag;

	if (selected == NULL)
		return;
	for (size_t i = 0; i < selected->n_left_out; i++) {
		filter_notes_warning(selected->left_out[i], &diag);
		ctl_warn(ctl, "left_out", DIAG_AS(&diag));
	}
	if (filter_notes_limit(selected) != NULL)
		ctl_hint(ctl, "%s", filter_notes_limit(selected));
}

static int refuse(const struct ctl *ctl, const struct filter_error *error)
{
	struct diag diag;
	const Pxe__AdminStatus status = filter_notes_refusal(error, &diag);

	return ctl_fail_as(ctl,
		status == PXE__ADMIN_STATUS__ADMIN_INVALID ? CTL_USAGE : CTL_NOT_FOUND,
		DIAG_AS(&diag));
}

/* ---- requests */

/* It points to itself, and so must not be copied. */
struct request {
	Pxe__ListQuery query;
	Pxe__Select select;
	const Pxe__ObjectList *list;
	const Pxe__Selected *selected;
	struct select_names names;
};

static void request_init(struct request *request, Pxe__ObjectKind kind, Pxe__SelectFor use,
	const char *const *words, size_t word_count)
{
	*request = (struct request){.query = PXE__LIST_QUERY__INIT, .select = PXE__SELECT__INIT};
	request->select.words = (char **)(uintptr_t)words; /* only read */
	request->select.n_words = word_count;
	request->select.use = use;
	request->query.select = &request->select;
	request->query.kind = kind;
	request->query.locks = kind == KIND(HOST) && use == USE(LIST);
	request->query.next_boots = request->query.locks || kind == KIND(ONCE);
}

static int try_send(struct ctl *ctl, struct request *request)
{
	return client_try_select(ctl, request->query, &request->list, &request->selected);
}

static void copy_names(struct request *request)
{
	for (size_t i = 0; i < request->selected->n_names && request->select.use != USE(LIST); i++)
		ARRAY_PUSH(request->names.name, request->names.count,
			mem_strdup(request->selected->names[i]));
}

static int run(struct ctl *ctl, struct request *request)
{
	struct filter filter = {0};
	struct filter_error error;
	int result = filter_parse(&filter, &request->select, &error)
			     ? client_report(ctl, try_send(ctl, request))
			     : refuse(ctl, &error);

	if (result == CTL_OK)
		copy_names(request);
	select_print_notes(ctl, request->selected);
	filter_fini(&filter);
	return result;
}

int select_ask(struct ctl *ctl, const char *const *words, size_t word_count,
	struct select_names *ret_names)
{
	struct request request;

	request_init(&request, KIND(HOST), USE(INTERRUPT), words, word_count);
	const int result = run(ctl, &request);

	*ret_names = request.names;
	return result;
}

int select_list(struct ctl *ctl, Pxe__ObjectKind kind, const char *const *words, size_t word_count,
	const Pxe__ObjectList **ret_list)
{
	struct request request;

	request_init(&request, kind, USE(LIST), words, word_count);
	const int result = run(ctl, &request);

	*ret_list = result == CTL_OK ? request.list : NULL;
	return result;
}

int select_objects(struct ctl *ctl, Pxe__ObjectKind kind, const char *const *words,
	size_t word_count, const Pxe__ObjectList **ret_list)
{
	return select_is_pattern(words, word_count)
		       ? client_objects(ctl, kind, word_count > 0 ? words[0] : "", ret_list)
		       : select_list(ctl, kind, words, word_count, ret_list);
}

static void add_name(struct select_names *names, const char *name)
{
	ARRAY_PUSH(names->name, names->count, mem_strdup(name));
}

int select_with_unknown(struct ctl *ctl, const char *const *words, size_t word_count,
	struct select_names *ret_names)
{
	const Pxe__ObjectList *machines = NULL;
	struct request hosts;
	size_t conditions = 0;

	*ret_names = (struct select_names){0};
	while (conditions < word_count && filter_is_condition(words[conditions]))
		conditions++;
	request_init(&hosts, KIND(HOST), USE(LIST), words, word_count);
	int result = conditions < word_count
			     ? run(ctl, &hosts)
			     : select_list(ctl, KIND(MACHINE), words, word_count, &machines);

	/* A list of hosts refuses a value that only unknown machines have. */
	if (machines != NULL && (result = try_send(ctl, &hosts)) != CTL_OK)
		result = result == CTL_NOT_FOUND ? CTL_OK : client_report(ctl, result);
	if (result != CTL_OK)
		return result;
	for (size_t i = 0; hosts.list != NULL && i < hosts.list->n_hosts; i++)
		add_name(ret_names, hosts.list->hosts[i]->name);
	for (size_t i = 0; machines != NULL && i < machines->n_machines; i++) {
		const Pxe__Machine *machine = machines->machines[i];
		char mac[SHOW_BYTES];

		if (machine->host[0] == '\0')
			add_name(ret_names, show_mac(&machine->mac, mac));
		else if (hosts.list == NULL)
			add_name(ret_names, machine->host);
	}
	return CTL_OK;
}

int select_resolved(struct ctl *ctl, const char *const *words, size_t word_count,
	const Pxe__ObjectList **ret_list)
{
	struct request request;

	request_init(&request, KIND(HOST), USE(LIST), words, word_count);
	request.query.locks = request.query.next_boots = false;
	request.query.host_view = PXE__HOST_VIEW__HOST_VIEW_RESOLVED;
	request.query.brief = true;
	const int result = run(ctl, &request);

	*ret_list = request.list;
	return result;
}

bool select_try_machines(struct ctl *ctl, const char *word, const Pxe__ObjectList **ret_machines)
{
	struct request request;

	request_init(&request, KIND(MACHINE), USE(LIST), &word, 1);
	if (try_send(ctl, &request) != CTL_OK || request.list->n_machines == 0)
		return false;
	*ret_machines = request.list;
	return true;
}

int select_unknown_members(struct ctl *ctl, const char *group, const Pxe__ObjectList **ret_machines)
{
	char *term = filter_value_term(FILTER_GROUP, group, false);
	const char *const words[] = {"kind=unknown", term};
	struct request request;

	request_init(&request, KIND(MACHINE), USE(LIST), words, ARRAY_COUNT(words));
	const int result = client_report(ctl, try_send(ctl, &request));

	free(term);
	*ret_machines = request.list;
	return result;
}

int select_try_locks(struct ctl *ctl, const struct select_names *names, const char *profile,
	const Pxe__ObjectList **ret_hosts)
{
	struct request request;

	if (names->count == 1)
		return client_locks_for(ctl, names->name[0], profile, ret_hosts);
	request_init(
		&request, KIND(HOST), USE(LIST), (const char *const *)names->name, names->count);
	request.query.locks_profile = (char *)(uintptr_t)profile; /* only read */
	const int result = try_send(ctl, &request);

	*ret_hosts = request.list;
	/* A missing host must not hide the locks of the others. */
	return result == CTL_NOT_FOUND ? client_locks_for(ctl, NULL, profile, ret_hosts) : result;
}

/* ---- texts */

char *select_names_text(const struct select_names *names, char ret_text[SELECT_TEXT_BYTES])
{
	return filter_notes_names(names->name, names->count, names->count, ret_text);
}

char *select_words_text(
	const char *const *words, size_t word_count, char ret_text[SELECT_TEXT_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, SELECT_TEXT_BYTES);

	for (size_t i = 0; i < word_count; i++)
		strbuf_item(&text, " ", "%s", words[i]);
	return ret_text;
}

bool select_will_ask(const struct ctl *ctl)
{
	return !ctl->yes && task_child_memory_mib() == 0;
}

int select_confirm(const struct ctl *ctl, const struct select_names *names, const char *done)
{
	char text[SELECT_TEXT_BYTES], question[SELECT_TEXT_BYTES + 160];

	if (!select_will_ask(ctl))
		return CTL_OK;
	snprintf(question, sizeof question, "%zu host%s will be %s: %s", names->count,
		names->count == 1 ? "" : "s", done, select_names_text(names, text));
	return (int)ctl_confirm(ctl, question);
}
