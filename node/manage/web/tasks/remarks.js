/* The warnings, errors and results for each host that tasks and changes return. */

import {h} from "../base/draw.js";
import {Refusal} from "../session/talk.js";
import {linkTo} from "../view.js";

/** @typedef {{text: string, kind?: string, field?: string, remedy?: string, line?: number, isNote?: boolean}} Remark */

const OUTCOME_LEVEL = {failed: "bad", unknown: "bad", not_started: "warn", running: "busy", skipped: "soft", done: "good"};

/** In place of the remedies that name commands of pxectl.
 * @type {Record<string, string>} */
const PAGE_REMEDIES = {
	erasing_profile: "To install once, set the profile to local, then select the hosts under Machines and choose Reinstall.",
	lock_uncovered: "Open the profile, and set Erases to yes or no.",
	file_missing: "Open the profile, and choose one of the image's files.",
	image_missing: "Add the image under Images, or choose another one in the profile.",
	iso_limits: "For a distribution's installer or live system, upload its ISO under Images and choose Make a profile.",
	kernel_is_iso: "Open the profile, and move the path from Kernel to ISO.",
	pool_missing: "Add a pool under Subnets.",
	ssh_key_invalid: "Paste the key itself, which is the line in its .pub file.",
	ssh_key_missing: "Add the variable ssh_key to the profile or its hosts, with the line in your key's .pub file.",
	unlock: "To protect a machine, tick Locked in the settings of its host or group.",
	variable_unset: "Add it under Variables of the profile, or of a host, group or subnet.",
};

/** @param {Values} result of a task @returns {Remark[]} */
export const remarksOf = (result) => [...result.warnings, ...result.notes.map((/** @type {Remark} */ note) => ({...note, isNote: note.kind === "other"}))];

/** The warnings of a successful change. A node before 0.4.0 sends only their texts.
 * @param {Values} response @returns {Remark[]} */
export const warningsOf = (response) => response.warning_details || response.warnings.map((/** @type {string} */ text) => ({text}));

/** @param {number} code @param {Values} result of a failed task @param {string} log */
export function taskRefusal(code, result, log) {
	/** @type {Remark[]} */
	const remarks = result.errors;
	const error = result.confirmation ? `${result.confirmation.text}\nNothing was changed.` : remarks[0]?.text || log;
	return new Refusal(0, {code, error, result, flaws: result.confirmation ? [] : remarks.map(({field, text}) => ({field, error: text}))});
}

/** @param {Remark[]} warnings */
export const drawRemarks = (warnings) => warnings.length > 0 && h("ul.remarks", {"key": "warnings", "aria-label": "Warnings", "tabindex": "0"},
	warnings.map(({kind, text, remedy, line, isNote}) => h(isNote ? "li.soft" : "li", {}, !isNote && h("b.warn", {}, line ? `Line ${line}: ` : "Warning: "), text,
		h("div.soft", {}, PAGE_REMEDIES[kind] || remedy))));

/** Hosts that need attention come first, and then the list is open.
 * @param {Values[]} results */
export function drawHostResults(results) {
	const groups = Object.keys(OUTCOME_LEVEL).map((outcome) => results.filter((one) => one.outcome === outcome)).filter((group) => group.length > 0);
	const word = (/** @type {Values} */ one) => one.outcome.replace("_", " ");
	return groups.length > 0 && h("details", {key: "results", open: ["failed", "unknown"].includes(groups[0][0].outcome)},
		h("summary", {}, groups.map((group) => `${group.length} ${word(group[0])}`).join(", ")),
		h("div.results", {tabindex: "0"}, h("table", {}, h("tbody", {}, groups.flat().map((one) => h("tr", {key: one.name},
			h("td", {}, h("a.link", {href: linkTo(one.name)}, one.name)), h(`td.${OUTCOME_LEVEL[one.outcome]}`, {}, word(one)), h("td", {}, one.text)))))));
}
