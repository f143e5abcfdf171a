/* Requests for the inventory. The node filters, counts, sorts and pages it. */

import {ask, Refusal} from "../session/talk.js";
import {readFailure} from "../tasks/work.js";

/**
 * @typedef {object} InventoryQuery
 * @property {string} [filter]
 * @property {string} [search]
 * @property {string} [sort]
 * @property {number} [offset]
 * @property {number} [limit]
 * @property {string} [counts]
 * @property {boolean} [brief]
 */

export const REPLY_ROWS_MAX = 5000;
const INVENTORY_MS = 60000;
const READ_ATTEMPTS = 3;
const OVERLAP_ROWS = 200;
/** Of the names in one URL. */
const NAMES_BYTES = 1500;

/** A host's name has no colon, so it differs from every MAC address.
 * @param {MachineRow} row */
export function keyOf(row) {
	return row.name || row.mac;
}

/** Does the node refuse the query itself, so that a repetition would not help?
 * @param {unknown} error @returns {error is Error} */
export function isBadQuery(error) {
	return error instanceof Refusal && [400, 404].includes(error.status);
}

/** @param {InventoryQuery} query @returns {Promise<Api.Inventory>} */
export function askInventory(query) {
	const given = Object.entries(query).filter(([, value]) => value);
	const text = given.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join("&");
	return ask(`/inventory?${text}`, {answerMs: INVENTORY_MS});
}

/** The pages overlap, so that a gap between two of them is noticed. Returns null if rows may be missing.
 * @param {(offset: number) => Promise<Api.Inventory>} readPage
 * @param {boolean} isStable rows may come and go, but they keep their order
 * @param {(fraction: number) => void} onProgress */
export async function joinPages(readPage, isStable, onProgress) {
	const first = await readPage(0);
	const rows = new Map(first.rows.map((row) => [keyOf(row), row]));
	for (let page = first, offset = 0; offset + REPLY_ROWS_MAX < page.total;) {
		offset += REPLY_ROWS_MAX - OVERLAP_ROWS;
		onProgress(offset / page.total);
		page = await readPage(offset);
		const shared = page.rows.filter((row) => rows.has(keyOf(row))).length;
		const isUnchanged =
			shared === OVERLAP_ROWS && page.total === first.total && page.revision === first.revision;
		if (isStable ? shared === 0 : !isUnchanged)
			return null;
		page.rows.forEach((row) => rows.set(keyOf(row), row));
	}
	return [...rows.values()];
}

/** @param {InventoryQuery} query @param {(fraction: number) => void} onProgress */
export async function readAllRows(query, onProgress) {
	const sort = query.sort || "name";
	const readPage = (/** @type {number} */ offset) =>
		askInventory({...query, sort, offset, limit: REPLY_ROWS_MAX});
	const fail = (/** @type {Error} */ error) => Promise.reject(readFailure(error));
	for (let attempt = 0; attempt < READ_ATTEMPTS; attempt++) {
		const rows = await joinPages(readPage, ["name", "-name"].includes(sort), onProgress).catch(fail);
		if (rows)
			return rows;
	}
	const error = "The list kept changing while it was read. Sort it by name, or narrow the filter.";
	throw new Refusal(0, {error});
}

/** The current rows of these hosts, in the same order. The cost does not depend on the size of the site.
 * @param {string[]} names */
export async function readHostRows(names) {
	const step = Math.floor(NAMES_BYTES / Math.max(...names.map((name) => `${name}%20`.length)));
	/** @type {Map<string, MachineRow>} */
	const found = new Map();
	for (let at = 0; at < names.length; at += step) {
		const query = {filter: names.slice(at, at + step).join(" "), limit: REPLY_ROWS_MAX};
		const {rows} = await askInventory(query).catch((error) => Promise.reject(readFailure(error)));
		rows.forEach((row) => found.set(row.name, row));
	}
	const missing = names.find((name) => !found.has(name));
	if (missing)
		throw new Refusal(0, {error: `The host ${missing} no longer exists. Select the hosts again.`});
	return names.flatMap((name) => found.get(name) ?? []);
}

/** @param {string} text */
export const isMac = (text) => /^[0-9a-f]{2}(:[0-9a-f]{2})+$/i.test(text);

/** @param {string} name of a host, or a MAC address @returns {Promise<MachineRow | undefined>} */
export async function readRow(name) {
	const isNamed = (/** @type {MachineRow} */ row) => [row.name, row.mac, ...row.host?.mac ?? []].includes(name);
	try {
		const {rows} = await askInventory({filter: isMac(name) ? `mac=${name}` : name});
		return rows.find(isNamed) ?? (isMac(name) ? rows[0] : undefined);
	} catch (error) {
		if (isBadQuery(error))
			return undefined;
		throw error;
	}
}
