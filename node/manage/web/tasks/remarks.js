/* The warnings, errors and results for each host that tasks and changes return. */

import {h} from "../base/draw.js";
import {factOf, groupRemarks, lineWords, refusalText, remedyOf} from "../base/messages.js";
import {Refusal} from "../session/talk.js";
import {linkTo} from "../view.js";

/** @typedef {{text: string, code?: string, fact?: string, kind?: string, field?: string, remedy?: string, line?: number, isNote?: boolean}} Remark */

const OUTCOME_LEVEL = {failed: "bad", unknown: "bad", not_started: "warn", running: "busy", skipped: "soft", done: "good"};

/** Notes that only say which command to run next are left to the log.
 * @param {Api.Result} result of a task @returns {Remark[]} */
export const remarksOf = (result) => [...result.warnings.map((one) => ({...one, kind: one.node_kind || one.kind})),
	...result.notes.map((note) => ({...note, isNote: note.kind === "other"})).filter(factOf)];

/** @param {number} code @param {Api.Result} result of a failed task @param {string} log */
export function taskRefusal(code, result, log) {
	const flaws = groupRemarks(result.confirmation ? [] : result.errors).map((one) => ({field: one.field, error: refusalText(one), cause: one.cause, object: one.object}));
	return new Refusal(0, {code, result, flaws, error: result.confirmation ? `${factOf(result.confirmation)}\nNothing was changed.` : flaws[0]?.error || log});
}

/** @param {Remark[]} warnings */
export const drawRemarks = (warnings) => warnings.length > 0 && h("ul.remarks", {"key": "warnings", "aria-label": "Warnings", "tabindex": "0"},
	groupRemarks(warnings).map((one) => h(one.isNote ? "li.soft" : "li", {}, !one.isNote && h("b.warn", {}, one.line ? `${lineWords(one.lines)}: ` : "Warning: "), factOf(one),
		h("div.soft", {}, remedyOf(one)))));

/** Hosts that need attention come first, and then the list is open.
 * @param {Pick<Api.Result["results"][number], "name" | "outcome" | "text">[]} results */
export function drawHostResults(results) {
	const groups = Object.keys(OUTCOME_LEVEL).map((outcome) => results.filter((one) => one.outcome === outcome)).filter((group) => group.length > 0);
	const word = (/** @type {typeof results[0]} */ one) => one.outcome.replace("_", " ");
	return groups.length > 0 && h("details", {key: "results", open: ["failed", "unknown"].includes(groups[0][0].outcome)},
		h("summary", {}, groups.map((group) => `${group.length} ${word(group[0])}`).join(", ")),
		h("div.results", {tabindex: "0"}, h("table", {}, h("tbody", {}, groups.flat().map((one) => h("tr", {key: one.name},
			h("td", {}, h("a.link", {href: linkTo(one.name)}, one.name)), h(`td.${OUTCOME_LEVEL[one.outcome]}`, {}, word(one)), h("td", {}, factOf(one))))))));
}
