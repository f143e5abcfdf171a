/* The lines of a status about what waits for a server that is down, and about the leases that an
 * isolated node is going to drop. */
#include "node/manage/admin/status/admin_status_impl.h"

#include "proto/diag/codes/address.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/image.h"

#include <stdio.h>

#define WAIT_LINES_MAX 4 /* of each kind, so that they do not displace other warnings */

struct wait_report {
	struct status *status;
	struct admin_waits waits;
	size_t reservations, pool_addresses, images;
};

static void wait_report_address(void *ctx, const Pxe__Host *host, ipaddr ip)
{
	struct wait_report *report = ctx;
	struct diag line;

	if (host == NULL)
		report->pool_addresses++;
	else if (admin_wait_of_reservation(&report->waits, host, ip,
			 report->reservations < WAIT_LINES_MAX ? &line : NULL) &&
		 report->reservations++ < WAIT_LINES_MAX)
		admin_status_warn(report->status, DIAG_AS(&line));
}

static bool wait_report_image(void *ctx, const void *object)
{
	struct wait_report *report = ctx;
	const Pxe__Image *image = object;
	char effect[80] = "machines cannot boot it", digits[65];
	struct diag line;

	if (image->current_digest.len != 32)
		return true;
	const Pxe__ImageVersion *version =
		model_image_version(report->waits.model, image->name, image->current_digest.data);

	if (image->serves_fallback)
		snprintf(effect, sizeof effect, "machines get the earlier version %.12s",
			text_hex_format(image->fallback_digest.data, 32, digits, sizeof digits));
	if (admin_wait_of_version(&report->waits, version, effect, &line))
		admin_status_problem(report->status, "images", DIAG_AS(&line));
	else if (image->serves_fallback && version->n_holders == 0)
		admin_status_problem(report->status, "images",
			ABOUT("image", image->name, CODE(image_lost, image->name)),
			"the current version of image %s was lost with its node, so %s",
			image->name, effect);
	else
		return true;
	return ++report->images < WAIT_LINES_MAX;
}

static void wait_report_addresses(struct wait_report *report)
{
	const struct model *model = report->waits.model;
	const char *down = report->waits.down_count > 0 ? report->waits.down[0]->name : NULL;

	if (down == NULL && model_settle_after_ms(model) <= report->waits.now_ms)
		return;
	model_each_waiting(model, wait_report_address, report);
	if (report->reservations > WAIT_LINES_MAX)
		admin_status_warn(report->status, CODE(address_waits),
			"%zu reservations wait in all; for one host, see: pxectl boot explain HOST",
			report->reservations);
	if (down != NULL && report->pool_addresses > 0)
		admin_status_warn(report->status, CODE(waits_for_node, down, ""),
			"the pools cannot lease %zu formerly reserved address%s while %s is down",
			report->pool_addresses, report->pool_addresses == 1 ? "" : "es", down);
	if (down != NULL && model_mclt_bound_ms(model) > model_mclt_ms(model))
		admin_status_warn(report->status, CODE_ONLY(waits_for_node),
			"%s is down and does not know the shorter MCLT, so its forced removal would "
			"free its addresses only after %s",
			down, TEXT_DURATION_SHORT(model_mclt_bound_ms(model)));
}

/* The scan is cached, because the state of an isolated node does not change. */
static struct model_promises wait_promises(struct status *status)
{
	struct admin *admin = status->admin;

	if (admin->promises_index != status->view.applied) {
		admin->promises = model_pool_promises(admin_model(admin), status->view.self);
		admin->promises_index = status->view.applied;
	}
	return admin->promises;
}

/* The other voters may have a quorum and reuse an address after its promise has ended [R3]. */
static void wait_report_promises(struct status *status)
{
	Pxe__Status *message = &status->message;
	const uint64_t now_ms = message->cluster_ms;
	struct dhcp_isolation own;

	admin_isolation(status->admin, &own);
	if (!own.isolated || !own.extends_bindings || !replica_others_suffice(&status->view))
		return;
	const Pxe__Member *self = admin_self(status->admin);
	const struct model_promises promises = wait_promises(status);

	if (self == NULL || self->role != PXE__MEMBER_ROLE__MEMBER_FULL ||
		promises.first_ms <= status->view.time_error_ms)
		return;
	message->first_drop_ms = promises.first_ms - status->view.time_error_ms;
	message->last_drop_ms = promises.last_ms - status->view.time_error_ms;
	if (message->first_drop_ms > now_ms)
		admin_status_warn(status, CODE(leases_ending),
			"%s begins to drop leases from pools in %s, and drops the last in %s. Those "
			"machines then need one of its fallback addresses",
			message->node,
			TEXT_DURATION_SHORT(admin_whole_seconds(message->first_drop_ms - now_ms)),
			TEXT_DURATION_SHORT(admin_whole_seconds(message->last_drop_ms - now_ms)));
	else
		admin_status_problem(status, "isolation", CODE(leases_ending),
			"%s began to drop leases from pools %s ago. Those machines need one of its "
			"fallback addresses",
			message->node,
			TEXT_DURATION_SHORT(admin_whole_seconds(now_ms - message->first_drop_ms)));
}

void admin_status_warn_of_waits(struct status *status)
{
	const struct model *model = admin_model(status->admin);
	struct wait_report report = {.status = status,
		.waits = admin_waits_of(model, &status->view, status->message.cluster_ms)};

	if (finding_is_out(&status->message))
		return;
	wait_report_promises(status);
	model_each(model, PXE__OBJECT_KIND__OBJECT_IMAGE, wait_report_image, &report);
	wait_report_addresses(&report);
}
