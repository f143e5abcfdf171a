#include "node/tracking/machines/machines_root.h"

#include "proto/template/template_names.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_system.h"
#include "store/model/target/boot_variable.h"

#include <string.h>

#define END(name) PXE__BOOT_END_KIND__BOOT_END_##name

struct subject {
	const struct model *model;
	const char *host;
	const Pxe__Profile *profile;
};

static const char *predict(void *ctx, const char *name)
{
	const struct subject *subject = ctx;
	const Pxe__Host *host = model_host(subject->model, subject->host);
	const char *variable = template_name_variable(name), *value;

	if (host == NULL || host->n_mac == 0 || variable == NULL ||
		!boot_variable_predict(subject->model, host, subject->profile, variable, &value))
		return template_uncertain;
	return value;
}

void machines_root_of(const struct model *model, const char *host, const Pxe__Profile *profile,
	struct served_root *ret_root)
{
	struct subject subject = {model, host, profile};

	ret_root->way = SERVED_ROOT_NONE;
	if (profile != NULL)
		served_root_of(profile, &(struct template_values){&subject, predict}, ret_root);
	ret_root->reports = model_profile_reports(model, profile);
}

static bool is_read(const struct event *event)
{
	return event->kind == PXE__EVENT_KIND__EVENT_NFS_READ ||
	       ((event->kind == PXE__EVENT_KIND__EVENT_HTTP_DONE ||
			event->kind == PXE__EVENT_KIND__EVENT_TFTP_DONE) &&
		       (event->stage == PXE__BOOT_STAGE__STAGE_FILE ||
			       event->stage == PXE__BOOT_STAGE__STAGE_NONE));
}

static bool completes_root(const struct served_root *root, const struct event *event)
{
	if (event->kind == PXE__EVENT_KIND__EVENT_NFS_READ)
		return root->way == SERVED_ROOT_MOUNTED ||
		       (root->way == SERVED_ROOT_COPIED && !event->is_part);
	return !event->is_part && served_root_is_file(root, event->text, event->file_bytes);
}

/* An open boot is repeated at the next start. A read that nobody has noticed must therefore not keep an
 * erasing one open [P10], which ends without a success anyway. */
static bool erases(const struct model *model, const Pxe__Once *once)
{
	return (once_is_under_way(once) && once_last_try(once).erases == PXE__ERASES__ERASES_YES) ||
	       model_once_may_erase(model, once);
}

Pxe__BootEndKind machines_root_end_of(const struct model *model, const Pxe__Once *once,
	const struct event *event, Pxe__BootEndKind kind, char *text, size_t text_bytes)
{
	struct served_root root;

	/* An armed boot counts too, because this node may not have applied its claim yet. */
	if (!once_is_open(once) || once_ends(once) != PXE__ENDS__ENDS_ADDRESS ||
		(kind != END(ADDRESS) && !is_read(event)))
		return kind;
	machines_root_of(model, once->host, model_once_profile(model, once), &root);
	if (root.way == SERVED_ROOT_NONE || (is_read(event) && !completes_root(&root, event)) ||
		erases(model, once))
		return kind;
	if (is_read(event) && !root.reports) {
		text_copy(text, text_bytes, "the system has read its root");
		return END(ADDRESS);
	}
	text_copy(text, text_bytes,
		root.reports ? "the system has yet to report that it is up"
			     : "the system has yet to read its root");
	return strcmp(text, once->progress) != 0 ? END(PROGRESS) : END(NONE);
}
