#include "node/manage/admin/requests/admin_select.h"

#include "node/manage/select/inventory.h"
#include "proto/base/mem.h"
#include "proto/filter/filter_notes.h"

#define PIECE_NS 3000000

bool admin_select_continue(struct selection *selection, const struct model *model)
{
	const uint64_t end_ns = uv_hrtime() + PIECE_NS;

	while (selection_step(selection, model))
		if (uv_hrtime() > end_ns)
			return true;
	return false;
}

void admin_select_refuse(const struct admin_client *client, const struct filter_error *error)
{
	struct diag diag;
	const Pxe__AdminStatus status = filter_notes_refusal(error, &diag);

	admin_reply_as(client, status, DIAG_AS(&diag));
}

/* ---- the inventory */

struct page {
	struct admin *admin;
	struct admin_client client;
	struct inventory *inventory;
	bool has_failed; /* a part could not be sent */
};

static void send_part(void *ctx, const Pxe__Inventory *part)
{
	struct page *page = ctx;

	page->has_failed =
		page->has_failed || admin_reply_part(&page->client, &part->base, true) != 0;
}

static void finish_page(const struct page *page)
{
	const struct filter_error *error = inventory_error(page->inventory);
	Pxe__Inventory summary = inventory_summary(page->inventory);

	summary.stale = !admin_is_current(page->admin);
	if (error != NULL)
		admin_select_refuse(&page->client, error);
	else if (page->has_failed)
		admin_reply_text(&page->client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"the list was aborted: the client reads too slowly");
	else
		admin_reply_body(&page->client, &summary.base);
}

static bool continue_page(void *work)
{
	static const Pxe__Inventory nothing = PXE__INVENTORY__INIT;
	struct page *page = work;
	const uint64_t end_ns = uv_hrtime() + PIECE_NS;

	send_part(page, &nothing); /* fails if the request has timed out */
	while (!page->has_failed && inventory_step(page->inventory, admin_model(page->admin)))
		if (uv_hrtime() > end_ns)
			return true;
	finish_page(page);
	return false;
}

static void free_page(void *work)
{
	inventory_free(((struct page *)work)->inventory);
	free(work);
}

void admin_on_inventory(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	static const struct admin_maker maker = {NULL, continue_page, free_page};
	struct page *page = mem_alloc(sizeof *page);

	*page = (struct page){
		admin, *client, inventory_new(request->inventory, send_part, page), false};
	admin_long_continue(client, &maker, page);
}
