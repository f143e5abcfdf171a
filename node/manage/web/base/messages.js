/* The messages of nodes and tasks, as the page shows them. Pure. */

/** The page's remedies for the causes of a refusal. A button beside the message does the rest.
 * @type {Record<string, string>} */
const CAUSE_REMEDIES = {
	exists: "Choose another name.",
	missing: "Correct this, or add it first.",
	clash: "Correct this value, or change the other object.",
	in_use: "Change that first, or tick Force.",
	locked: "Select it under Machines and choose Unlock, or clear Locked in its settings.",
};

/** The same for the kinds of warning whose own remedy is a command.
 * @type {Record<string, string>} */
const KIND_REMEDIES = {
	erasing_profile:
		"To install once, set the profile to local, then select the hosts under Machines and choose Reinstall.",
	lock_uncovered: "Open the profile, and set Erases to yes or no.",
	file_missing: "Open the profile, and choose one of the image's files.",
	image_missing: "Add the image under Images, or choose another one in the profile.",
	iso_limits:
		"For a distribution's installer or live system, upload its ISO under Images and choose Make a profile.",
	kernel_is_iso: "Open the profile, and move the path from Kernel to ISO.",
	pool_missing: "Add a pool under Subnets.",
	ssh_key_invalid: "Paste the key itself, which is the line in its .pub file.",
	ssh_key_missing: "Add the variable ssh_key to the profile or its hosts, with the line in your key's .pub file.",
	unlock: "To protect a machine, select its host under Machines and choose Lock.",
	variable_unset: "Add it under Variables of the profile, or of a host, group or subnet.",
};

/** Returns true for advice that can be followed only on a terminal.
 * @param {string} advice */
export function isForTerminal(advice) {
	return /\bpxectl\b|(^|\s)--[a-z]/.test(advice);
}

/** Many messages of tasks do not mark their remedy. This removes the clauses after the first one that
 * advise a command; the task's log has the whole message.
 * @param {string} text */
export function withoutCommands(text) {
	const [first, ...rest] = text.split(/(?=[.;] |\n)/);
	const fact = first.replace(/: (see:? |run:? |use )?pxectl .*| \((see:? )?pxectl [^)]*\)/, "");
	return [fact, ...rest.filter((clause) => !isForTerminal(clause))].join("");
}

/** What to do on the page about a refusal or a warning. It is empty if nothing is known.
 * @param {{cause?: string, kind?: string, remedy?: string}} message @returns {string} */
export function remedyOf({cause = "", kind = "", remedy = ""}) {
	const own = CAUSE_REMEDIES[cause] || KIND_REMEDIES[kind];
	if (own || !remedy || isForTerminal(remedy))
		return own || "";
	return `${remedy[0].toUpperCase()}${remedy.slice(1).replace(/\.$/, "")}.`;
}

/** The fact and its remedy. A node before 0.5.0 sends only the whole message.
 * @param {Partial<Api.Error> & {fact?: string}} refusal @returns {string} */
export function refusalText(refusal) {
	const fact = refusal.fact || withoutCommands(refusal.text || "") || refusal.error || "";
	const remedy = remedyOf(refusal);
	return remedy ? `${fact.replace(/\.$/, "")}. ${remedy}` : fact;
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
