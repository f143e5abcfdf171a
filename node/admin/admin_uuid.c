#include "node/admin/admin_uuid.h"

#include "proto/base/text.h"
#include "store/model/levels.h"

#include <stdio.h>

struct search {
	const struct model *model;
	void (*tell)(void *ctx, const char *text);
	void *ctx;
	size_t count;
	const Pxe__Host *host[ADMIN_UUID_HOSTS_MAX];
	const Pxe__Machine *first[ADMIN_UUID_HOSTS_MAX]; /* NULL: it was told */
};

static bool look_at_host(void *ctx, const void *object)
{
	const struct search *search = ctx;
	const Pxe__Host *host = object;
	char text[300];

	if (host->n_mac > 0 || host->uuid.len != 16 || !model_uuid_is_common(host->uuid.data))
		return true;
	snprintf(text, sizeof text,
		"host %s is declared by a UUID that many boards share, so it identifies no machine; set its MAC address: pxectl host set %s --mac MAC",
		host->name, host->name);
	search->tell(search->ctx, text);
	return true;
}

static void tell_pair(const struct search *search, size_t at, const Pxe__Machine *second)
{
	const Pxe__Machine *first = search->first[at];
	const char *name = search->host[at]->name;
	char text[300];

	snprintf(text, sizeof text,
		"%s and %s both have the UUID of host %s, and get different addresses; set the host's MAC address: pxectl host set %s --mac MAC",
		TEXT_HWADDR(first->mac.data, first->mac.len),
		TEXT_HWADDR(second->mac.data, second->mac.len), name, name);
	search->tell(search->ctx, text);
}

static bool is_declared(const struct search *search, const Pxe__Machine *machine)
{
	return model_host_of_mac(search->model, machine->mac.data, machine->mac.len) != NULL;
}

/* Those that are declared by their hardware addresses, as one host, are one machine. */
static void look_for_pair(struct search *search, const Pxe__Host *host, const Pxe__Machine *machine)
{
	size_t at = 0;

	while (at < search->count && search->host[at] != host)
		at++;
	if (at == ADMIN_UUID_HOSTS_MAX)
		return;
	if (at == search->count) {
		search->host[at] = host;
		search->first[at] = machine;
		search->count++;
	} else if (search->first[at] != NULL &&
		   !(is_declared(search, machine) && is_declared(search, search->first[at]))) {
		tell_pair(search, at, machine);
		search->first[at] = NULL;
	}
}

static bool look_at_machine(void *ctx, const void *object)
{
	struct search *search = ctx;
	const Pxe__Machine *machine = object;

	if (machine->uuid.len != 16 || model_uuid_is_common(machine->uuid.data))
		return true;
	const Pxe__Host *host = model_host_of_uuid(search->model, machine->uuid.data);
	const Pxe__Host *known =
		model_host_of_mac(search->model, machine->mac.data, machine->mac.len);
	if (host != NULL && (known == NULL || known == host))
		look_for_pair(search, host, machine);
	return true;
}

void admin_uuid_each(
	const struct model *model, void (*tell)(void *ctx, const char *text), void *ctx)
{
	struct search search = {.model = model, .tell = tell, .ctx = ctx};

	model_each(model, PXE__OBJECT_KIND__OBJECT_HOST, look_at_host, &search);
	model_each(model, PXE__OBJECT_KIND__OBJECT_MACHINE, look_at_machine, &search);
}
