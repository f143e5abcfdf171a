/* dhcpd's option spaces. An option of a space is sent only where `vendor-option-space` or
 * `site-option-space` selects the space, and these may stand anywhere in the files. */
#include "ctl/import/dhcpd/import_dhcpd.h"

struct dhcpd_use {
	struct dhcpd_space *space;
	struct old_value *value; /* NULL: a statement that selects the space */
	const struct old_scope *scope;
	const struct old_cond *when;
	struct dhcpd_use *next;
};

struct dhcpd_space *dhcpd_space(const struct dhcpd *dd, const char *name)
{
	return import_get(dd->im, "dhcpd space", name, sizeof(struct dhcpd_space));
}

static void add_use(struct dhcpd *dd, struct dhcpd_use **list, struct dhcpd_use use)
{
	use.scope = dd->block->scope;
	use.when = dd->block->when;
	use.next = *list;
	*list = import_alloc(dd->im, sizeof use);
	**list = use;
}

void dhcpd_on_space(struct dhcpd *dd)
{
	struct dhcpd_space *space = dhcpd_space(dd, dhcpd_word(dd, 1));
	bool is_site = dhcpd_is(dd, 0, "site-option-space");

	space->is_site |= is_site;
	add_use(dd, &space->selections, (struct dhcpd_use){.space = space});
	import_ignore(dd->im, DHCPD_DEFINITIONS);
}

void dhcpd_space_value(struct dhcpd *dd, struct dhcpd_space *space)
{
	add_use(dd, &dd->space_values,
		(struct dhcpd_use){.space = space, .value = dd->block->scope->last});
}

/* A value in a wider scope than the selections of its space is limited to their clients. */
static void limit(struct dhcpd *dd, const struct dhcpd_use *use)
{
	struct old_value *value = use->value;
	struct old_cond *selected = NULL;
	bool is_by_host = value->scope->level == OLD_HOST;

	for (const struct dhcpd_use *at = use->space->selections; at != NULL; at = at->next) {
		if ((at->scope->level == OLD_GLOBAL || old_is_within(use->scope, at->scope)) &&
			(at->when == NULL || at->when == use->when))
			return;
		is_by_host |= at->scope->level == OLD_HOST ||
			      (at->scope->level == OLD_GROUP && !at->scope->has_subnets);
		const struct old_cond *whole = old_whole(dd->old, at->scope, at->when);
		if (whole != NULL)
			old_also(dd->old, &selected, (struct old_cond *)(uintptr_t)whole);
	}
	if (is_by_host) {
		old_mark_unevaluated(
			dd->old, value->at, "its option space is selected only for some clients");
		old_look(dd->old, dd->old->global, value->at,
			"dhcpd sent this option only where its option space was selected; here all "
			"clients of its scope get it. If that matters, move it to a group");
	} else {
		value->when = old_all(dd->old, (struct old_cond *)(uintptr_t)value->when, selected);
	}
}

void dhcpd_end_spaces(struct dhcpd *dd)
{
	for (const struct dhcpd_use *at = dd->space_values; at != NULL; at = at->next) {
		if (at->space->is_site && at->value->option.code >= 128)
			at->value->option.space = IMPORT_DHCP;
		if (at->space->selections != NULL) {
			limit(dd, at);
			continue;
		}
		at->value->when = old_not(dd->old, NULL);
		at->value->is_unsent = true;
		if (at->space->is_read)
			continue;
		import_remark(dd->im, IMPORT_LEFT_OUT, at->value->at, NULL,
			"dhcpd did not send this option: no statement before it encapsulates its "
			"space, and no vendor-option-space or site-option-space selects it");
		if (at->space->whole == 0 && at->space->enterprise == 0)
			import_mark_harmless(dd->im);
	}
}
