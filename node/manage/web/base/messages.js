/* The messages of nodes and tasks, as the page shows them. Pure. */

import {REMEDIES} from "./remedies.js";

/** The page's remedies for the causes of a refusal. A button beside the message does the rest.
 * @type {Record<string, string>} */
const CAUSE_REMEDIES = {
	exists: "Choose another name.",
	missing: "Correct this, or add it first.",
	clash: "Correct this value, or change the other object.",
	in_use: "Change that first, or tick Force.",
	locked: "Select it under Machines and choose Unlock, or clear Locked in its settings.",
	busy: "Try again in a moment.",
};

/** The remedies that end the error of a BMC. A stored error may lack its code, and power_unknown has its remedy in its fact.
 * @type {[RegExp, string][]} */
const POWER_REMEDIES = [
	[/[ .,:;]*see:? pxectl host power status.*/, "power_unknown"],
	[/[ .,:;]*(to set one|if the login has changed|Correct one of them): pxectl .*/, "bmc_login_missing"],
];

/** @param {string} text that may end with the error of a BMC */
function splitPowerError(text) {
	const [remedy, code = ""] = POWER_REMEDIES.find(([pattern]) => pattern.test(text)) ?? [];
	return {code, fact: remedy ? text.replace(remedy, "") : text};
}

/** A remark of a task without its remedy. It is empty for advice alone, such as the next command.
 * @param {{text?: string, fact?: string}} message */
export function factOf({text = "", fact}) {
	return fact ?? text;
}

/** The same for a problem, an event or the check of a host, whose `fact` may be empty if it has no remedy.
 * @param {{text: string, fact?: string}} message */
export function withoutRemedy({text, fact}) {
	return fact || text;
}

/** The stored error of a power command, with the page's remedy in place of the command.
 * @param {{text: string, fact?: string, code?: string}} error */
export function powerText(error) {
	const {code = "", fact} = error.code ? error : splitPowerError(error.text);
	return [fact || error.text, REMEDIES[code]].filter(Boolean).join(". ");
}

/** The page's own remedy in place of the node's. It is empty if the message has none, or the page has none.
 * @param {{code: string, remedy: string}} message */
export function ownRemedy({code, remedy}) {
	return (remedy && REMEDIES[code]) || "";
}

/** What to do about a refusal or a warning: the page's own way, or else the cluster's remedy.
 * @param {{code?: string, cause?: string, kind?: string, remedy?: string}} message @returns {string} */
export function remedyOf(message) {
	const {code = "", cause = "", kind, remedy = ""} = message;
	const own = CAUSE_REMEDIES[cause] || REMEDIES[code] || "";
	if (own || !remedy)
		return own;
	if (kind === "unknown")
		return "Check the current state before you try again.";
	return `${remedy[0].toUpperCase()}${remedy.slice(1).replace(/\.$/, "")}.`;
}

/** The fact and the remedy of a task's error, or of the API's, whose `code` is an exit code.
 * @param {Partial<Omit<Api.Error, "code">> & {code?: number | string, fact?: string}} refusal @returns {string} */
export function refusalText(refusal) {
	const code = typeof refusal.code === "string" ? refusal.code : refusal.error_code;
	const text = factOf(refusal) || refusal.error || "";
	const fact = code === "power_unknown" ? splitPowerError(text).fact : text;
	const remedy = remedyOf({...refusal, code});
	return remedy ? `${fact.replace(/\.$/, "")}. ${remedy}` : powerText({text: fact, code});
}

/** Joins the remarks that have the same text, and lists their lines.
 * @template {{text: string, line?: number}} T
 * @param {T[]} remarks @returns {(T & {lines: number[]})[]} */
export function groupRemarks(remarks) {
	/** @type {Map<string, T & {lines: number[]}>} */
	const groups = new Map();
	for (const remark of remarks) {
		const group = groups.get(remark.text) || {...remark, lines: []};
		if (remark.line && !group.lines.includes(remark.line))
			group.lines.push(remark.line);
		groups.set(remark.text, group);
	}
	return [...groups.values()];
}

/** "Line 7", or "Lines 2–4, 9".
 * @param {number[]} lines in ascending order */
export function lineWords(lines) {
	/** @type {number[][]} */
	const runs = [];
	for (const line of lines) {
		const run = runs[runs.length - 1];
		if (run && run[run.length - 1] === line - 1)
			run[1] = line;
		else
			runs.push([line]);
	}
	return `${lines.length === 1 ? "Line" : "Lines"} ${runs.map((run) => run.join("–")).join(", ")}`;
}
