/* The messages of nodes and tasks, as the page shows them. Pure. */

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

const POOL_REMEDY = "Under Subnets, shorten the lease time or choose Add a pool.";
const UPGRADE_REMEDY =
	"The upgrade waits until each such host has a MAC address in its settings under Machines, and each such group has a harmless profile.";

/** The same for the kinds of warning whose own remedy is a command.
 * @type {Record<string, string>} */
const KIND_REMEDIES = {
	dns_missing: "Open the subnet under Subnets, and set its DNS servers.",
	erasing_profile:
		"To install once, set the profile to local, then select the hosts under Machines and choose Reinstall.",
	lock_uncovered: "Open the profile, and set Erases to yes or no.",
	file_missing: "Open the profile, and choose one of the image's files.",
	first_boot_invalid: "Paste the text of a working script as the value of first_boot.",
	image_lost: "Under Images, choose Upload an image, and upload it again with the same name.",
	image_missing: "Add the image under Images, or choose another one in the profile.",
	ip6_service_missing:
		"Unless the nodes have IPv6 addresses of their own, set an IPv6 service address under Subnets.",
	iso_limits:
		"For a distribution's installer or live system, upload its ISO under Images and choose Make a profile.",
	kernel_is_iso: "Open the profile, and move the path from Kernel to ISO.",
	list_replaced: "To keep a value, list it too.",
	loader_missing: "Choose Add boot loaders under Images, or correct the boot loaders of the profile.",
	memory_short: "If it has more memory now, choose Reinstall with the profile inspect first.",
	pool: POOL_REMEDY,
	pool_full: POOL_REMEDY,
	pool_missing: "Add a pool under Subnets.",
	rollout: "Rollouts are paused, resumed and cancelled under Installations.",
	service_outside: "Choose Set service addresses under Subnets.",
	ssh_key_invalid: "Paste the key itself, which is the line in its .pub file.",
	ssh_key_missing: "Add the variable ssh_key to the profile or its hosts, with the line in your key's .pub file.",
	unlock: "To protect a machine, select its host under Machines and choose Lock.",
	upgrade_disk: "Check the planned disks before you confirm an installation.",
	upgrade_erases: UPGRADE_REMEDY,
	upgrade_may_erase: UPGRADE_REMEDY,
	uuid_shared:
		"If so, do not install it. To disarm it, select it under Machines and choose Cancel one-time boot.",
	variable_undeclared:
		"Unless the variable has a meaning of your own, correct it, or make the profile again under Images.",
	variable_unset: "Add it under Variables of the profile, or of a host, group or subnet.",
	variable_unused: "Unless another tool reads the variable, correct its name or remove it.",
};

const BMC_REMEDY = "Select the host under Machines, and set its BMC with BMC login.";

const POWER_UNKNOWN_REMEDY = "Check the state of the machine before you switch it again.";

/** A rollout stores the error of a BMC as one text, without a mark. These are the beginnings of its remedies, which are
 * the same in all releases.
 * @type {[RegExp, string][]} */
const STORED_REMEDIES = [
	[/see:? pxectl host power status.*/, POWER_UNKNOWN_REMEDY],
	[/(to set one|if the login has changed|Correct one of them): pxectl .*/, BMC_REMEDY],
];

/** A message without its remedy, if its author has marked one. It is empty for advice alone, such as the next command.
 * @param {{text?: string, fact?: string}} message */
export function factOf({text = "", fact}) {
	return fact ?? text;
}

/** The same for a problem or an event, whose `remedy` is a copy of the end of its text.
 * @param {{text: string, remedy?: string}} message */
export function withoutRemedy({text, remedy}) {
	return remedy && text.endsWith(remedy) ? text.slice(0, -remedy.length).replace(/[ .,:;]+$/, "") : text;
}

/** The stored result of a power command, with the page's remedy in place of the command.
 * @param {string} text */
export function powerText(text) {
	for (const [pattern, own] of STORED_REMEDIES) {
		const remedy = text.match(pattern)?.[0];
		if (remedy)
			return `${withoutRemedy({text, remedy})}. ${own}`;
	}
	return text;
}

/** The page's own remedy in place of a marked one. It is empty if the message has none, or the page has none.
 * @param {{kind?: string, remedy?: string}} message */
export function ownRemedy({kind = "", remedy}) {
	return (remedy && KIND_REMEDIES[kind]) || "";
}

/** The warnings of a status or of a rollout's check. A node before 0.5.0 sends only their texts.
 * @param {{warnings: string[], warning_kinds?: string[], warning_remedies?: string[]}} reply */
export function splitWarnings({warnings, warning_kinds: kinds = [], warning_remedies: remedies = []}) {
	return warnings.map(
		(text, i) => (
			{text, fact: withoutRemedy({text, remedy: remedies[i]}), kind: kinds[i], remedy: remedies[i]}));
}

/** What to do about a refusal or a warning: the page's own way, or else the cluster's remedy.
 * @param {{cause?: string, kind?: string, field?: string, remedy?: string}} message @returns {string} */
export function remedyOf({cause = "", kind = "", field = "", remedy = ""}) {
	const own = CAUSE_REMEDIES[cause] || KIND_REMEDIES[kind] || (remedy && field === "bmc" ? BMC_REMEDY : "");
	if (own || !remedy)
		return own;
	if (kind === "unknown")
		return "Check the current state before you try again.";
	return `${remedy[0].toUpperCase()}${remedy.slice(1).replace(/\.$/, "")}.`;
}

/** The fact and its remedy. A node before 0.5.0 sends only the whole message.
 * @param {Partial<Api.Error> & {fact?: string}} refusal @returns {string} */
export function refusalText(refusal) {
	const fact = factOf(refusal) || refusal.error || "";
	const remedy = remedyOf(refusal);
	return remedy ? `${fact.replace(/\.$/, "")}. ${remedy}` : powerText(fact);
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
