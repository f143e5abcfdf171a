/* The state of the list of machines: its view, the rows that the node has returned for it, and the selected hosts.
 *
 * A host is selected only while it matches the filter. It must also be on the page, unless the operator has chosen
 * to select the hosts of all pages.
 */

import {isSame} from "../forms/objects.js";
import {soon} from "../session/reading.js";
import {draw, seen} from "../view.js";

import {countedKeys} from "./filters.js";
import {askInventory, isBadQuery, REPLY_ROWS_MAX} from "./inventory.js";
import {parseView, queryOf, viewHash} from "./list_view.js";

/** @typedef {Pick<Api.Inventory, "rows" | "total" | "counts">} Page */

/** `page` and `error` answer `query`. With `spansPages`, `matching` has the hosts of all pages.
 * @type {{view: ListView, query: InventoryQuery | null, page: Page | null, error: string, selected: Set<string>,
 *   spansPages: boolean, matching: MachineRow[]}} */
export const listing = {
	view: parseView(""),
	query: null,
	page: null,
	error: "",
	selected: new Set(),
	spansPages: false,
	matching: [],
};

/** The overview uses the inventory for its search.
 * @returns {InventoryQuery | null} */
function wantedQuery() {
	if (seen.tab === "machines")
		return queryOf(listing.view);
	return seen.find && seen.tab === "overview" ? queryOf({...parseView(""), search: seen.typed}) : null;
}

/** False while the rows are still those of an earlier view. */
export function isCurrent() {
	return listing.query !== null && isSame(listing.query, wantedQuery());
}

export function clearSelection() {
	listing.selected.clear();
	Object.assign(listing, {spansPages: false, matching: []});
}

export function selectedRows() {
	const rows = listing.spansPages ? listing.matching : listing.page?.rows ?? [];
	return rows.filter((row) => listing.selected.has(row.name));
}

/** @param {ListView} view */
export function showView(view) {
	if (!isSame([view.terms, view.search], [listing.view.terms, listing.view.search]))
		clearSelection();
	listing.view = view;
	soon.machines(true);
	draw();
}

/** Returns to the first page, unless the change names one.
 * @param {Partial<ListView>} change @param {boolean} replaces the current entry of the browser's history */
export function changeView(change, replaces = false) {
	showView({...listing.view, page: 1, ...change});
	history[replaces ? "replaceState" : "pushState"](null, "", viewHash(listing.view));
}

/** The term is negated, because the filter may have kind= already, which cannot be repeated.
 * @param {InventoryQuery} query */
async function readMatchingHosts(query) {
	const filter = `${query.filter} kind!=unknown`.trim();
	return (await askInventory({...query, filter, offset: 0, limit: REPLY_ROWS_MAX})).rows;
}

/** Hosts that match only later are not added. A click before the reply takes precedence over it. */
export async function selectAllPages() {
	const {view} = listing;
	const ticked = () => [...listing.selected].sort();
	const before = ticked();
	const matching = await readMatchingHosts(queryOf(view));
	if (view === listing.view && isSame(before, ticked()))
		Object.assign(
			listing, {spansPages: true, matching, selected: new Set(matching.map((row) => row.name))});
	draw();
}

/** @param {InventoryQuery} query @returns {Promise<Partial<typeof listing>>} */
async function readPage(query) {
	const isList = seen.tab === "machines";
	try {
		const page = await askInventory({...query, counts: isList ? countedKeys().join() : ""});
		return {
			page,
			error: "",
			...(isList && listing.spansPages && {matching: await readMatchingHosts(query)})
		};
	} catch (error) {
		if (!isBadQuery(error))
			throw error;
		return {page: null, error: error.message, spansPages: false};
	}
}

export async function readMachines() {
	const query = wantedQuery();
	const answer = query && await readPage(query);
	if (!answer || !isSame(query, wantedQuery()))
		return;
	Object.assign(listing, answer, {query});
	draw();
	if (seen.tab !== "machines")
		return;
	listing.selected = new Set(selectedRows().map((row) => row.name));
	if (listing.selected.size === 0)
		clearSelection();
	const lastPage = Math.ceil((listing.page?.total ?? Infinity) / listing.view.rows) || 1;
	if (listing.view.page > lastPage)
		showView({...listing.view, page: lastPage});
}
