/* What a boot's steps mean: its stages, who served them, where one node took over from another, how it ended. Pure. */

export const STAGES = ["DHCP", "loader", "kernel", "initrd", "system"];
const [DHCP, LOADER, KERNEL, INITRD, SYSTEM] = STAGES.keys();
const ENDS = {BOOT_UP: "up", BOOT_REPORTED: "up", BOOT_FAILED: "failed", BOOT_STALLED: "stalled", BOOT_REPLACED: "replaced", BOOT_TO_DISK: "disk",
	BOOT_INSTALLING: "installing", BOOT_INSTALLED: "installed"};
export const isUnderWay = (end) => end === "running" || end === "installing";

const isFile = (step) => /^EVENT_(TFTP|HTTP)_/.test(step.kind);
const isOver = (step) => step.kind === "EVENT_SYSTEM_UP" || step.kind === "EVENT_PHONE_HOME";

/* Of small files only the end is told. */
const beganAt = (step) => (isFile(step) && !step.kind.endsWith("_START") ? step.at_ms - step.took_ms : step.at_ms);

function stageOf(step, before, loaded) {
	if (isOver(step) || step.stage === "STAGE_SYSTEM")
		return SYSTEM;
	if (step.stage === "STAGE_KERNEL")
		return KERNEL;
	if (step.stage === "STAGE_INITRD")
		return INITRD;
	if (loaded)
		return SYSTEM; /* an installer fetches its files */
	return isFile(step) || step.kind === "EVENT_SCRIPT" ? Math.max(before, LOADER) : before;
}

/* {parts: [{stage, from, to, nodes}], moves: [{at, node, first}], slips: [{at, text}], end, from, to}; times in ms. */
export function readBoot(boot, now) {
	const from = boot.started_ms, end = ENDS[boot.state] || "running";
	const over = boot.steps.find(isOver);
	const to = Math.max(from, isUnderWay(end) ? now : end === "up" && over ? over.at_ms : boot.newest_ms);
	const parts = [{stage: DHCP, from, to, nodes: []}], moves = [], slips = [];
	let loadedAt = 0, part = parts[0];
	const enter = (stage, at) => {
		part.to = Math.max(part.from, Math.min(at, to));
		part = {stage, from: part.to, to, nodes: []};
		parts.push(part);
	};
	for (const step of boot.steps) {
		if (step.at_ms > to)
			break;
		const stage = stageOf(step, part.stage, loadedAt > 0);
		if (stage !== part.stage)
			enter(stage, stage === SYSTEM && loadedAt > 0 ? loadedAt : beganAt(step));
		if (!isFile(step))
			continue;
		if (!part.nodes.includes(step.node))
			part.nodes.push(step.node);
		if (moves.length === 0 || moves[moves.length - 1].node !== step.node)
			moves.push({at: beganAt(step), node: step.node, first: moves.length === 0});
		if (step.kind.endsWith("_FAILED"))
			slips.push({at: step.at_ms, text: step.text});
		const isSystem = stage === KERNEL || stage === INITRD;
		loadedAt = isSystem && step.kind.endsWith("_DONE") ? step.at_ms : isSystem ? 0 : loadedAt;
	}
	if (loadedAt > 0 && part.stage === INITRD)
		enter(SYSTEM, loadedAt);
	return {parts: parts.filter((one) => one.to > one.from), moves, slips, end, from, to};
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
