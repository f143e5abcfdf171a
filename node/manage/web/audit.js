/* The audit log: who changed what, when and from where. It is read only while its tab is open. */

import {h} from "./base/draw.js";
import {drawEmpty, drawSection, memo, redrawing} from "./base/table.js";
import {count, dateAndTime} from "./base/words.js";
import {ask} from "./session/talk.js";
import {draw, matches, seen} from "./view.js";

const AUDIT_PAGE = 100;
/** @type {{entries: Api.AuditEntry[] | null, error: string, shown: number}} */
const audit = {entries: null, error: "", shown: AUDIT_PAGE};

export async function readAudit() {
	if (seen.tab !== "audit")
		return;
	try {
		Object.assign(audit, {entries: (await ask("/audit", {answerMs: 20000})).entries.reverse(), error: ""});
	} catch (error) {
		audit.error = `The audit log cannot be read: ${error.message}. It is tried again every minute.`;
	}
	draw();
}

/** @param {Api.AuditEntry} entry */
function drawAuditEntry(entry) {
	const changes = entry.changes.map((one) => h("li", {}, h("span.soft", {}, `${one.object} `), drawValueChange(one.key, one.before, one.after)));
	return h("li", {key: `${entry.at_ms} ${entry.revision} ${entry.what}`},
		h("span.soft", {}, dateAndTime(entry.at_ms)), h("span", {}, h("b", {}, entry.who), entry.from && h("span.soft", {}, ` from ${entry.from}`)),
		h("div.what", {}, entry.what, h("span.tag", {}, `revision ${entry.revision}`),
			h("ul.values", {}, changes, entry.changes_omitted > 0 && h("li.soft", {}, `and ${count(entry.changes_omitted, "more value")}`))));
}

/** @param {string} name @param {string} before @param {string} after */
export const drawValueChange = (name, before, after) => `${name}: ${before || "not set"} → ${after || "not set"}`;

export function drawAudit() {
	const rows = memo("found audit", [audit.entries, seen.find], () => (audit.entries || []).filter((entry) =>
		matches(entry.who, entry.from, entry.what, ...entry.changes.flatMap((one) => [one.object, one.key, one.before, one.after]))));
	return drawSection("Audit log", audit.entries && h("span.soft", {}, `${count(rows.length, "change")}, newest first`), null,
		audit.error && h("p.caution", {key: "error", role: "alert"}, audit.error),
		rows.length > 0 ? h("ul.audit.grid", {key: "entries"}, rows.slice(0, audit.shown).map(drawAuditEntry)) : drawEmpty(audit.entries, "Nothing has been changed yet."),
		rows.length > audit.shown && h("button.plain", {key: "more", onclick: redrawing(() => (audit.shown += AUDIT_PAGE))}, "Show older changes"));
}
