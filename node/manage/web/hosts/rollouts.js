/* Rollouts that have started: their list, the panel that follows one, and the actions on it. */

import {h} from "../base/draw.js";
import {powerText} from "../base/messages.js";
import {drawSection, memo, redrawing} from "../base/table.js";
import {capitalised, count, dateAndTime} from "../base/words.js";
import {closePanel, diskWords, erasureWords, pairs, panelOf} from "../boots/story.js";
import {act, whyNot} from "../forms/question.js";
import {ask} from "../session/talk.js";
import {ASKING, draw, linkTo, matches, seen} from "../view.js";
import {drawFirstBootOutput, drawOnceState} from "./installations.js";

const ROLLOUT_ROWS = 200, ROLLOUTS_SHOWN = 5;
/** `of` is the number of the rollout in the panel. Its hosts are by position, and only their changes are read again.
 * @type {{all: Api.Rollout[], showsAll: boolean, of: string, hosts: Api.Reply<"GET", "/rollouts">["hosts"], stampMs: number, isOutdated: boolean, error: string, shown: number}} */
export const rollouts = {all: [], showsAll: false, of: "", hosts: [], stampMs: 0, isOutdated: false, error: "", shown: ROLLOUT_ROWS};

/** @param {Api.Rollout} rollout */
export const linkToRollout = (rollout) => `#rollout/${rollout.number}`;
/** @param {Api.Rollout} rollout */
const isOpenRollout = (rollout) => ["ROLLOUT_RUNNING", "ROLLOUT_PAUSED"].includes(rollout.state);
/** @param {Api.Rollout} rollout */
export const isMoving = (rollout) => rollout.state === "ROLLOUT_RUNNING" || rollout.active > 0;

/** @param {string | number} number @param {number} sinceMs */
async function readRolloutPages(number, sinceMs) {
	const pages = [];
	do
		pages.push(await ask(`/rollouts/${encodeURIComponent(number)}?since_ms=${sinceMs}&first=${pages.at(-1)?.next || 0}`));
	while (pages.at(-1).next > 0);
	return pages;
}

/** @returns {Promise<Map<string, number>>} the hosts that a rollout is installing or has yet to arm, with its number */
export async function readUnfinishedHosts() {
	const found = new Map(), {rollouts: all} = await ask("/rollouts");
	for (const {number} of all.filter(isOpenRollout))
		for (const {host, state} of (await readRolloutPages(number, 0)).flatMap((page) => page.hosts))
			if (["ROLLOUT_HOST_WAITING", "ROLLOUT_HOST_ARMED", "ROLLOUT_HOST_RUNNING"].includes(state))
				found.set(host, number);
	return found;
}

/** @param {string} number */
async function readRolloutHosts(number) {
	const isKnown = rollouts.of === number, hosts = isKnown ? [...rollouts.hosts] : [], pages = await readRolloutPages(number, isKnown ? rollouts.stampMs : 0);
	for (const host of pages.flatMap((page) => page.hosts))
		hosts[host.position] = host;
	Object.assign(rollouts, {of: number, hosts, stampMs: Math.min(...pages.map((page) => page.stamp_ms)), isOutdated: pages[0].profile_changed,
		shown: isKnown ? rollouts.shown : ROLLOUT_ROWS});
}

export async function readRollouts() {
	const panel = panelOf();
	try {
		const {rollouts: all} = await ask("/rollouts");
		if (panel?.kind === "rollout")
			await readRolloutHosts(panel.name);
		Object.assign(rollouts, {all: all.reverse(), error: ""});
	} catch (error) {
		rollouts.error = error.message;
	}
	draw();
}

/* ---- words */

/** @type {Record<string, string[]>} a level and a word */
const ROLLOUT_WORDS = {
	ROLLOUT_RUNNING: ["busy", "running"], ROLLOUT_PAUSED: ["warn", "paused"], ROLLOUT_DONE: ["good", "done"], ROLLOUT_FAILED: ["bad", "failed"],
	ROLLOUT_CANCELLED: ["soft", "cancelled"], ROLLOUT_UNKNOWN: ["warn", "unknown"],
	/* The hosts' states, in the order of the table. */
	ROLLOUT_HOST_FAILED: ["bad", "failed"], ROLLOUT_HOST_WITHDRAWN: ["warn", "withdrawn"], ROLLOUT_HOST_UNKNOWN: ["warn", "unknown"],
	ROLLOUT_HOST_RUNNING: ["busy", "running"], ROLLOUT_HOST_RESTARTING: ["busy", "awaiting its system"], ROLLOUT_HOST_ARMED: ["busy", "armed"], ROLLOUT_HOST_WAITING: ["soft", "not started"],
	ROLLOUT_HOST_DONE: ["good", "succeeded"],
};

/** @param {string} state */
const drawRolloutState = (state, more = "") => h(`span${more}.${ROLLOUT_WORDS[state][0]}`, {key: state}, ROLLOUT_WORDS[state][1]);

/** @param {Api.Rollout} rollout */
const rolloutShares = ({done, failed, withdrawn, active, waiting, stalled = 0, unknown = 0}) => [["good", "succeeded", done], ["bad", "failed", failed],
	["warn", "withdrawn", withdrawn], ["warn", "unknown", unknown], ["warn", "stalled", stalled], ["busy", "in progress", active - stalled], ["soft", "not started", waiting]].filter(([, , many]) => many > 0);

/** @param {Api.Rollout} rollout */
const rolloutCounts = (rollout) => rolloutShares(rollout).map(([, word, many]) => `${many} ${word}`).join(", ");

/** A rollout that was paused in its last batch may still have finished.
 * @param {Api.Rollout} rollout */
const stopReason = (rollout) => rollout.state !== "ROLLOUT_DONE" && rollout.reason;

/** @param {Api.RolloutOptions} options */
const rolloutSettings = (options) => [options.canaries > 0 && count(options.canaries, "canary", "canaries"),
	options.parallel > 0 ? `${options.parallel} at a time` : `batches of ${options.batch || 10}`,
	options.max_failures > 0 && `pauses after ${count(options.max_failures, "failure")}`, options.power_cycle && "power cycle", options.wake && "power on",
	options.until_booted && "waits for the installed system"].filter(Boolean).join(", ");

/* ---- actions */

/** @param {Api.Rollout} rollout @param {string} action @param {Partial<Question> & {yes: string}} more @returns {Question} */
const rolloutChange = (rollout, action, more) => ({title: `${more.yes} rollout ${rollout.number}`, ...more, run: async () => {
	await ask(`/rollouts/${rollout.number}/${action}`, {method: "POST"});
	return "";
}});

/** @param {Api.Rollout} rollout @returns {Promise<string>} a line for each host whose disk a retry would change */
async function readReplan({number, total}) {
	const {replan} = await ask(`/rollouts/${number}?first=${total}&replans=true`);
	return (replan?.hosts || []).map(({host, disk}) => `${host}: erases ${disk ? diskWords(disk) : "what its changed variable disk selects"}`).join("\n");
}

/** @param {Api.Rollout} rollout @param {boolean} retries @returns {Promise<Question>} */
async function resumeQuestion(rollout, retries) {
	const replanned = retries ? await readReplan(rollout) : "";
	const hosts = rollouts.hosts.filter((host) => host.state === "ROLLOUT_HOST_WAITING" || (retries && host.state === "ROLLOUT_HOST_FAILED" && !host.is_final));
	const question = rolloutChange(rollout, (retries ? "retry-failed" : "resume") + (rollouts.isOutdated ? "?old_profile=true" : ""), {
		title: `${retries ? "Repeat the failed hosts of" : "Resume"} rollout ${rollout.number}`, danger: true,
		yes: hosts.length === 0 ? "Resume" : `${rollout.erases ? "Erase and install" : "Boot once:"} ${count(hosts.length, "host")}`,
		text: "Hosts that have succeeded are not touched.",
		body: () => [rollouts.isOutdated && h("p.caution", {}, `The rollout keeps ${rollout.options.profile} and its image as they were when it started. To use the ` +
			"current ones, cancel it, then select the hosts under Machines and choose Install."),
		replanned && [h("p.caution", {}, "These hosts get a new plan:"), h("pre", {}, replanned)],
		h("pre.targets", {tabindex: "0"}, hosts.map((host) => host.host).join("\n"))],
	});
	return {...question, run: async (...given) =>
		(retries && await readReplan(rollout) !== replanned ? resumeQuestion(rollout, retries) : question.run(...given))};
}

/** @param {Api.Rollout} rollout */
function rolloutActions(rollout) {
	const canRetry = rollout.retryable > 0 && rollout.state !== "ROLLOUT_CANCELLED";
	return [rollout.state === "ROLLOUT_RUNNING" && act("operator", "Pause…", () => rolloutChange(rollout, "pause", {yes: "Pause",
		text: "No further host starts. Machines that were already restarted finish their installation."})),
	rollout.state === "ROLLOUT_PAUSED" && act("operator", "Resume…", () => resumeQuestion(rollout, false)),
	canRetry && act("operator", "Repeat failed hosts…", () => resumeQuestion(rollout, true)),
	rollout.state !== "ROLLOUT_CANCELLED" && (isOpenRollout(rollout) || canRetry || rollout.reason) &&
		act("operator", "Cancel…", () => rolloutChange(rollout, "cancel", {title: `Cancel rollout ${rollout.number}`, yes: "Cancel the rollout", danger: true,
			text: "Hosts that cannot have erased a disk yet are disarmed, and the others finish. A cancelled rollout cannot be resumed."}))];
}

/* ---- drawing */

/** A command that was sent has no result if its node was lost.
 * @param {Api.Reply<"GET", "/rollouts">["hosts"][number]} host */
const powerError = ({power, power_text: text, power_result: result, sending_ms: sent}) =>
	powerText(result ?? (power === "ROLLOUT_POWER_UNKNOWN" && sent ? {code: "power_unknown", text: "the node did not report the result"} : {text}));

/** @param {Api.Reply<"GET", "/rollouts">["hosts"][number]} one */
function drawRolloutHost(one) {
	const {host, position, state, canary, text, cause, power, boot, is_final: isOut} = one;
	/* The boot of a host that has failed, waits or was withdrawn may be that of an earlier attempt. */
	const isCurrent = boot?.summary && !["ROLLOUT_HOST_FAILED", "ROLLOUT_HOST_WAITING", "ROLLOUT_HOST_WITHDRAWN"].includes(state);
	/* Hosts that are armed together stay armed after a failed power command, which is the cause until they boot. */
	const isUnseen = state === "ROLLOUT_HOST_ARMED" && (!boot?.summary || ["BOOT_CAUSE_NOT_SEEN", "BOOT_CAUSE_POWER_FAILED"].includes(boot.summary.cause));
	const lacksPower = cause === "ROLLOUT_CAUSE_POWER" || (isUnseen && power === "ROLLOUT_POWER_FAILED");
	const reason = isCurrent ? boot.summary.reason : text;
	return h("tr", {key: position}, h("td", {}, h("a.link", {href: linkTo(host)}, host), canary && h("span.tag", {}, "canary")),
		h("td", {}, isCurrent ? drawOnceState(boot) : drawRolloutState(state, ".pill")),
		h("td", {}, lacksPower ? `power control failed: ${powerError(one)}` : reason, power === "ROLLOUT_POWER_UNKNOWN" && h("div.warn", {}, powerError(one)),
			state === "ROLLOUT_HOST_FAILED" && isOut && h("div.soft", {}, "was taken out, and will not be repeated"),
			(boot?.erasures || []).map((erasure) => h("div.soft", {}, `erased ${erasureWords(erasure)}`)),
			drawFirstBootOutput(boot)));
}

function drawRolloutHosts() {
	const order = Object.keys(ROLLOUT_WORDS);
	const hosts = memo("rollout hosts", [rollouts.hosts], () => rollouts.hosts.filter(Boolean).sort((a, b) => order.indexOf(a.state) - order.indexOf(b.state)));
	return [h("table.hosts", {key: "hosts"}, h("thead.unseen", {}, h("tr", {}, ["host", "state", "result"].map((text) => h("th", {}, text)))),
		h("tbody", {}, hosts.slice(0, rollouts.shown).map(drawRolloutHost))),
	hosts.length > rollouts.shown && h("button.plain", {key: "more", onclick: redrawing(() => (rollouts.shown += ROLLOUT_ROWS))}, "Show more hosts")];
}

/** @param {string} number */
export function drawRolloutPanel(number) {
	const rollout = rollouts.of === number && rollouts.all.find((one) => String(one.number) === number);
	return [h("div.head", {}, h("h2", {id: "panel-title"}, `Rollout ${number}`), h("button", {onclick: closePanel}, "Close")),
		rollouts.error && h("p.bad", {key: "error", role: "alert"}, capitalised(rollouts.error)),
		!rollout ? !rollouts.error && h("p.soft", {}, ASKING) : [
			stopReason(rollout) && h("p.caution", {key: "reason"}, `It stopped because ${rollout.reason}.`),
			pairs([["state", drawRolloutState(rollout.state)], ["hosts", rolloutCounts(rollout)], ["profile", rollout.options.profile],
				["settings", rolloutSettings(rollout.options)], ["started", `${dateAndTime(rollout.started_ms)}${rollout.who && ` by ${rollout.who}`}`],
				["ended", rollout.ended_ms > 0 && dateAndTime(rollout.ended_ms)]]),
			h("div.acts", {key: "actions"}, rolloutActions(rollout)), whyNot("operator"), drawRolloutHosts()]];
}

/** @param {Api.Rollout} rollout */
const drawRollout = (rollout) => h("div", {key: rollout.number},
	h("div.top", {}, h("a.name", {href: linkToRollout(rollout)}, `Rollout ${rollout.number}: ${rollout.options.profile}`), drawRolloutState(rollout.state)),
	h("div.soft", {}, rolloutCounts(rollout), stopReason(rollout) && `; ${rollout.reason}`),
	h("div.meter.shares", {"aria-hidden": "true"}, rolloutShares(rollout).map(([level, word, many]) => h(`i.${level}`, {key: word, style: {flex: many}}))));

export function drawRollouts() {
	const found = rollouts.all.filter((rollout) => matches(rollout.options.profile, rollout.who, `rollout ${rollout.number}`));
	const shown = found.filter((rollout, i) => rollouts.showsAll || i < ROLLOUTS_SHOWN || isOpenRollout(rollout));
	return found.length > 0 && drawSection("Rollouts", null, null, h("div.gauges", {key: "list"}, shown.map(drawRollout)),
		shown.length < found.length && h("button.plain", {key: "more", onclick: redrawing(() => (rollouts.showsAll = true))}, "Show older rollouts"));
}
