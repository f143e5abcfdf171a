/* The lists of objects that the page keeps. After the first read of each, it fetches only the changes. */

import {ask} from "./talk.js";

/** @typedef {Record<string, any>} Listed */

const LIST_ANSWER_MS = 60000;
/** @type {Map<string, {cursor: string, objects: Listed[]}>} */
const keptLists = new Map();

/** In the node's order. A key is ASCII.
 * @param {Listed[]} objects @param {Listed[]} changed @param {string[]} removed @param {string} key @returns {Listed[]} */
function withChanges(objects, changed, removed, key) {
	if (changed.length === 0 && removed.length === 0)
		return objects;
	const gone = new Set([...removed, ...changed.map((one) => one[key])]);
	return objects.filter((one) => !gone.has(one[key])).concat(changed).sort((a, b) => (a[key] < b[key] ? -1 : 1));
}

/** Returns the same array as before if nothing has changed.
 * @template {string} P @template {keyof Api.Reply<"GET", P> & string} M
 * @param {P} path @param {M} member of the reply, with the objects @param {string} key @returns {Promise<Api.Reply<"GET", P>[M]>} */
export async function readList(path, member, key = "name") {
	const kept = keptLists.get(path) || {cursor: "0", objects: []};
	/** @type {any} */
	const reply = await ask(`${path}${path.includes("?") ? "&" : "?"}cursor=${kept.cursor}`, {answerMs: LIST_ANSWER_MS});
	const objects = reply.changes_only ? withChanges(kept.objects, reply[member], reply.removed, key) : reply[member];
	keptLists.set(path, {cursor: reply.cursor || "0", objects});
	return objects;
}
