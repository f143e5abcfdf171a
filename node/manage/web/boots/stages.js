/* The stages and the state that a node has returned for a boot, ready to be drawn. Pure. */

export const STAGES = ["DHCP", "loader", "kernel", "initrd", "system"];
const PARTS = ["PART_DHCP", "PART_LOADER", "PART_KERNEL", "PART_INITRD", "PART_SYSTEM"];
const ENDS = {BOOT_RUNNING: "running", BOOT_UP: "up", BOOT_REPORTED: "up", BOOT_FAILED: "failed", BOOT_STALLED: "stalled", BOOT_REPLACED: "replaced",
	BOOT_TO_DISK: "disk", BOOT_INSTALLING: "installing", BOOT_INSTALLED: "installed", BOOT_NOTHING: "nothing", BOOT_HANDED_OVER: "handed"};
export const isUnderWay = (end) => end === "running" || end === "installing";
/* The boot has stopped without success, and its text says why. */
export const hasStopped = (end) => ["failed", "stalled", "nothing", "unknown"].includes(end);

/* The filters of the list of boots, and the one that an end belongs to. */
export const BOOT_KINDS = [["all", "all"], ["running", "booting"], ["up", "up"], ["installed", "installed"], ["handed", "handed over"], ["disk", "local disk"],
	["wrong", "failed or stalled"], ["nothing", "nothing to boot"]];
export const bootKind = (end) => (end === "failed" || end === "stalled" ? "wrong" : isUnderWay(end) ? "running" : end);

const isFile = (step) => /^EVENT_(TFTP|HTTP)_/.test(step.kind);

/* {parts: [{stage, from, to}], moves: [{at, node, first}], slips: [{at, text}], end, from, to}; times in ms. */
/** @param {Api.Boot} boot */
export function readBoot(boot, now) {
	const from = boot.started_ms, end = ENDS[boot.state] || "unknown";
	const parts = boot.stages.map((span) => ({stage: PARTS.indexOf(span.part), from: span.from_ms, to: span.to_ms || now}));
	const to = Math.max(from, parts.at(-1)?.to ?? (isUnderWay(end) ? now : boot.newest_ms));
	const moves = boot.served_by.map((server, i) => ({at: server.from_ms, node: server.node, first: i === 0}));
	const slips = boot.steps.filter((step) => isFile(step) && step.kind.endsWith("_FAILED")).map((step) => ({at: step.at_ms, text: step.text}));
	return {parts: parts.filter((part) => part.to > part.from), moves, slips, end, from, to};
}

/* A round number of seconds that the usual boots fit in. One that takes over four times the median is cut off. */
export function scaleOf(tookMs) {
	const sorted = [...tookMs].sort((a, b) => a - b);
	const median = sorted[(sorted.length - 1) >> 1], most = (sorted.findLast((ms) => ms <= Math.max(4 * median, 30000)) || 0) / 1000;
	return [10, 20, 30, 60, 120, 180, 300, 600, 1200, 1800].find((seconds) => seconds >= most) || 3600;
}

/* The steps for a person: what all nodes heard alike is one line with their names, a file's start and its end are one, too. */
export function joinSteps(steps) {
	const lines = [];
	for (const step of steps) {
		const start = isFile(step) && lines.findLast((line) => line.text === step.text && line.node === step.node && line.kind.endsWith("_START"));
		const same = !isFile(step) && lines.find((line) => line.kind === step.kind && line.text === step.text &&
			step.at_ms - line.at_ms < 1000 && !line.nodes.includes(step.node));
		if (start && !step.kind.endsWith("_START"))
			Object.assign(start, {kind: step.kind, bytes: step.bytes, lasted_ms: step.at_ms - start.at_ms});
		else if (same)
			same.nodes.push(step.node);
		else
			lines.push({...step, nodes: [step.node]});
	}
	return lines;
}
