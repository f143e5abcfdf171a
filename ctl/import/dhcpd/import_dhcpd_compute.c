/* dhcpd's data expressions: constants, concat(), host-decl-name and config-option.
 *
 * dhcpd evaluates an expression when it builds a reply, so `config-option` has the value of the
 * client's narrowest scope, wherever that is in the files. An expression is therefore evaluated after
 * the last file, for each subnet and host. It is reported if its value depends on anything else. */
#include "ctl/import/dhcpd/import_dhcpd.h"

#include <string.h>

#define UNCERTAIN_NAME "host-decl-name is evaluated only for a host with a fixed-address"

/* Where the configuration sets one option. */
struct dhcpd_settings {
	const struct old_scope *selective; /* a class or pool that sets it */
	bool is_set, is_by_host, is_host_name;
	bool is_opaque; /* computed, set under an `if`, or set by several classes or pools */
};

/* An expression is the concatenation of its terms. A term with neither member is host-decl-name. */
struct dhcpd_term {
	const struct dhcpd_word *constant;
	const struct dhcpd_settings *option;
	struct dhcpd_term *next;
};

struct dhcpd_computed {
	const struct dhcpd_term *terms;
	struct old_scope *scope;
	struct old_value *value; /* holds the statement's place among the values of its scope */
	const char *text;
	struct dhcpd_computed *next;
};

/* ---- the options that config-option reads */

static struct dhcpd_settings *settings_of(struct dhcpd *dd, const struct dhcpd_option *option)
{
	struct dhcpd_settings *settings = import_get(dd->im, "dhcpd settings",
		import_text(dd->im, "%p %u", (void *)option->space, option->code),
		sizeof *settings);

	if (option->space == NULL && option->code == 12) /* use-host-decl-names sets it, too. */
		settings->is_set = settings->is_by_host = settings->is_host_name = true;
	return settings;
}

static const char *setting_key(struct dhcpd *dd, const void *settings, const void *scope)
{
	return import_text(dd->im, "%p %p", settings, scope);
}

static struct dhcpd_word *keep_bytes(struct dhcpd *dd, const struct import_bytes *bytes)
{
	struct dhcpd_word *word = import_alloc(dd->im, sizeof *word);

	word->text = import_copy(dd->im, (const char *)bytes->data, bytes->size);
	word->size = bytes->size;
	return word;
}

void dhcpd_record_option(
	struct dhcpd *dd, const struct dhcpd_option *option, const struct import_bytes *bytes)
{
	struct dhcpd_settings *settings = settings_of(dd, option);
	const struct old_scope *scope = dd->block->scope;

	settings->is_set = true;
	settings->is_by_host |= scope->level == OLD_HOST || scope->level == OLD_GROUP;
	settings->is_opaque |= bytes == NULL || dd->block->when != NULL;
	if (scope->level == OLD_CLASS || scope->level == OLD_POOL) {
		settings->is_opaque |= settings->selective != NULL && settings->selective != scope;
		settings->selective = scope;
	}
	if (bytes != NULL)
		import_remember(dd->im, "dhcpd setting", setting_key(dd, settings, scope),
			keep_bytes(dd, bytes));
}

/* ---- parsing */

static bool take_token(const struct dhcpd *dd, size_t *at, const char *token)
{
	if (!dhcpd_is_token(dd, *at, token))
		return false;
	++*at;
	return true;
}

static bool parse_term(struct dhcpd *dd, size_t *at, struct dhcpd_term *term)
{
	struct import_bytes bytes = {.size = 0};
	struct dhcpd_option option;

	if (take_token(dd, at, "host-decl-name"))
		return true;
	if (take_token(dd, at, "config-option")) {
		if (!dhcpd_find_option(dd, dhcpd_word(dd, (*at)++), &option))
			return false;
		if (option.space != NULL)
			option.space->is_read = true;
		term->option = settings_of(dd, &option);
		return true;
	}
	if (*at >= dd->statement.count ||
		dhcpd_encode_word(dd, IMPORT_HEX, (*at)++, &bytes) != NULL)
		return false;
	term->constant = keep_bytes(dd, &bytes);
	return true;
}

const struct dhcpd_term *dhcpd_parse_expression(struct dhcpd *dd, size_t from)
{
	struct dhcpd_term *first = NULL, **last = &first;
	size_t at = from, depth = 0;

	do {
		for (; take_token(dd, &at, "concat"); depth++)
			if (!take_token(dd, &at, "("))
				return NULL;
		*last = import_alloc(dd->im, sizeof **last);
		if (!parse_term(dd, &at, *last))
			return NULL;
		last = &(*last)->next;
		while (depth > 0 && take_token(dd, &at, ")"))
			depth--;
	} while (depth > 0 && take_token(dd, &at, ","));
	return depth == 0 && at == dd->statement.count ? first : NULL;
}

/* ---- evaluation */

static const struct dhcpd_word *find_setting(
	struct dhcpd *dd, const struct dhcpd_settings *option, const struct old_asker *client)
{
	const struct old_scope *const chains[] = {
		client->host, option->selective, client->subnet, dd->old->global};

	for (size_t i = 0; i < 4; i++) {
		for (const struct old_scope *at = chains[i]; at != NULL; at = at->inside) {
			const struct dhcpd_word *found =
				import_recall(dd->im, "dhcpd setting", setting_key(dd, option, at));

			/* A group around both the host and its subnet is the weaker scope. */
			if (found != NULL && (i > 0 || !old_is_within(client->subnet, at)))
				return found;
		}
	}
	return NULL;
}

/* Returns false if a term has no value for this client. dhcpd then sends nothing. */
static bool evaluate(struct dhcpd *dd, const struct dhcpd_term *term,
	const struct old_asker *client, struct import_bytes *bytes)
{
	for (bytes->size = 0; term != NULL; term = term->next) {
		const struct dhcpd_word *word = term->option != NULL
							? find_setting(dd, term->option, client)
							: term->constant;
		const char *text = word != NULL                 ? word->text
				   : client->host == NULL       ? NULL
				   : term->option == NULL       ? client->host->name
				   : term->option->is_host_name ? client->host->hostname
								: NULL;

		if (text == NULL ||
			!import_put_bytes(bytes, text, word != NULL ? word->size : strlen(text))) {
			bytes->size = 0;
			return false;
		}
	}
	return true;
}

/* dhcpd evaluates host-decl-name from the lease, and a lease from a pool may not have its host yet. */
static bool is_name_uncertain(const struct dhcpd_term *term, const struct old_scope *scope)
{
	while (term != NULL && (term->constant != NULL || term->option != NULL))
		term = term->next;
	return term != NULL && scope->level == OLD_HOST && scope->range == NULL;
}

bool dhcpd_evaluate_now(
	struct dhcpd *dd, const struct dhcpd_term *terms, struct import_bytes *ret_bytes)
{
	const struct old_asker client = {
		.host = dd->block->kind == DHCPD_HOST ? dd->block->scope : NULL};

	for (const struct dhcpd_term *at = terms; at != NULL; at = at->next)
		if (at->option != NULL)
			return false;
	return terms != NULL && !is_name_uncertain(terms, dd->block->scope) &&
	       evaluate(dd, terms, &client, ret_bytes);
}

void dhcpd_evaluate_later(
	struct dhcpd *dd, const struct dhcpd_term *terms, enum old_key key, unsigned code)
{
	struct dhcpd_computed *computed = import_alloc(dd->im, sizeof *computed);

	*computed = (struct dhcpd_computed){.terms = terms,
		.scope = dd->block->scope,
		.value = old_say(dd->old, dd->block->scope, dd->statement.at, dd->block->when, key),
		.text = dhcpd_text(dd, 0),
		.next = dd->computed};
	computed->value->option.code = code;
	dd->computed = computed;
}

static void set_result(struct dhcpd *dd, struct old_value *value, const struct import_bytes *bytes)
{
	const char *copy = keep_bytes(dd, bytes)->text;

	if (value->key != OLD_OPTION) {
		value->text = copy;
		return;
	}
	value->data = (const uint8_t *)copy;
	value->size = bytes->size;
	value->is_unsent = bytes->size == 0;
}

static struct old_value result_for(
	struct dhcpd *dd, const struct dhcpd_computed *computed, const struct old_asker *client)
{
	struct old_value value = *computed->value;
	struct import_bytes bytes;

	(void)evaluate(dd, computed->terms, client, &bytes);
	set_result(dd, &value, &bytes);
	return value;
}

/* ---- for each subnet and host */

/* Returns the next subnet in which the scope can have clients, beginning after NULL. */
static const struct old_scope *next_subnet(
	const struct old *old, const struct old_scope *scope, const struct old_scope *at)
{
	for (at = at != NULL ? at->next : old->first[OLD_SUBNET]; at != NULL; at = at->next) {
		bool is_inside = scope->range == NULL &&
				 ((scope->level != OLD_SUBNET && scope->level != OLD_NETWORK) ||
					 old_is_within(at, scope));

		for (const struct old_range *range = scope->range; range != NULL;
			range = range->next)
			is_inside |= old_is_in(at, range->first);
		if (is_inside)
			break;
	}
	return at;
}

/* Returns false if the result differs among the subnets of the scope. */
static bool evaluate_in_scope(struct dhcpd *dd, const struct dhcpd_computed *computed,
	const struct old_scope *scope, struct old_value *ret_value)
{
	struct old_asker client = {.host = scope->level == OLD_HOST ? scope : NULL,
		.subnet = next_subnet(dd->old, scope, NULL)};
	const struct old_value first = result_for(dd, computed, &client);

	while ((client.subnet = next_subnet(dd->old, scope, client.subnet)) != NULL) {
		const struct old_value other = result_for(dd, computed, &client);

		if (!old_says_same(&first, &other))
			return false;
	}
	*ret_value = first;
	return true;
}

static void withdraw(struct dhcpd *dd, struct old_value *value)
{
	set_result(dd, value, &(struct import_bytes){.size = 0});
	value->when = old_not(dd->old, NULL);
}

static void split_by_subnet(struct dhcpd *dd, const struct dhcpd_computed *computed)
{
	struct old_value *value = computed->value;
	struct old_asker client = {
		.host = computed->scope->level == OLD_HOST ? computed->scope : NULL};

	while ((client.subnet = next_subnet(dd->old, computed->scope, client.subnet)) != NULL) {
		struct old_value *copy = import_alloc(dd->im, sizeof *copy);

		*copy = result_for(dd, computed, &client);
		copy->when = old_all(dd->old, (struct old_cond *)(uintptr_t)value->when,
			old_inside(dd->old, client.subnet));
		value->next = copy;
		if (computed->scope->last == value)
			computed->scope->last = copy;
	}
	withdraw(dd, value);
}

static bool is_set_in(const struct old_scope *scope, const struct old_value *value)
{
	for (const struct old_value *at = scope == value->scope ? value->next : scope->first;
		at != NULL; at = at->next)
		if (old_is_about_same(at, value))
			return true;
	return false;
}

/* Returns true if the value is for this host, and no narrower scope of the host sets another. */
static bool reaches(
	const struct old *old, const struct old_value *value, const struct old_scope *host)
{
	const struct old_scope *const chains[] = {host, next_subnet(old, host, NULL), old->global};

	for (size_t i = 0; i < 3; i++) {
		for (const struct old_scope *at = chains[i]; at != NULL; at = at->inside) {
			if (is_set_in(at, value))
				return false;
			if (at == value->scope)
				return true;
		}
	}
	return false;
}

/* A copy on the host overrides everything, so the request must not decide which statement counts. */
static bool has_rival(const struct old *old, const struct old_value *value)
{
	const bool beats_classes = value->scope->level == OLD_GROUP && !value->scope->has_subnets;

	for (const struct old_value *at = NULL; (at = old_next_value(old, at)) != NULL;)
		if (old_is_about_same(at, value) &&
			(!beats_classes || old_is_within(at->scope, value->scope)) &&
			(at->when != NULL || at->scope->level == OLD_CLASS ||
				at->scope->level == OLD_POOL))
			return true;
	return false;
}

static bool copy_to_hosts(struct dhcpd *dd, const struct dhcpd_computed *computed)
{
	const struct old_value *value = computed->value;
	struct old_value result;

	if (has_rival(dd->old, value))
		return false;
	for (struct old_scope *host = dd->old->first[OLD_HOST]; host != NULL; host = host->next) {
		if (!reaches(dd->old, value, host))
			continue;
		if (is_name_uncertain(computed->terms, host)) {
			import_remark(dd->im, IMPORT_LEFT_OUT, host->at, NULL,
				"%.200s: " UNCERTAIN_NAME, computed->text);
			continue;
		}
		if (!evaluate_in_scope(dd, computed, host, &result))
			return false;
		if (value->option.code != 12)
			old_append_value(host, memcpy(import_alloc(dd->im, sizeof result), &result,
						       sizeof result));
		else if (host->hostname == NULL || host->hostname == host->name)
			old_hostname(dd->old, host, value->at, (const char *)result.data);
	}
	return true;
}

/* Returns NULL, or why the expression cannot be evaluated. */
static const char *resolve(struct dhcpd *dd, const struct dhcpd_computed *computed)
{
	bool is_by_host = false;

	if (is_name_uncertain(computed->terms, computed->scope))
		return UNCERTAIN_NAME;
	for (const struct dhcpd_term *at = computed->terms; at != NULL; at = at->next) {
		const struct dhcpd_settings *option = at->option;

		if (option != NULL && !option->is_set)
			return "the configuration does not set the option that it reads";
		if (option != NULL &&
			(option->is_opaque || (option->selective != NULL &&
						      option->selective != computed->scope)))
			return "the option that it reads is computed, or depends on a class, a pool or a condition";
		is_by_host |= option != NULL ? option->is_by_host : at->constant == NULL;
	}
	if (is_by_host && computed->scope->level != OLD_HOST && !copy_to_hosts(dd, computed))
		return "its value depends on both the host and its request";
	if (!evaluate_in_scope(dd, computed, computed->scope, computed->value))
		split_by_subnet(dd, computed);
	return NULL;
}

void dhcpd_end_expressions(struct dhcpd *dd)
{
	for (const struct dhcpd_computed *at = dd->computed; at != NULL; at = at->next) {
		const char *why = resolve(dd, at);

		if (why == NULL)
			continue;
		withdraw(dd, at->value);
		import_remark(dd->im, IMPORT_LEFT_OUT, at->value->at, NULL,
			"%.200s: %s. Write the value itself, and import again", at->text, why);
	}
}
