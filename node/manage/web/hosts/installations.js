/* One-time boots. The node decides the state and the cause of each, and the page only chooses their colour. */

import {h} from "../base/draw.js";
import {drawEmpty, drawSection, drawTable, memo} from "../base/table.js";
import {ago, count} from "../base/words.js";
import {linkTo, matches, nowMs, seen} from "../view.js";

/** In the order of the list. `share` is the word in the sum.
 * @type {Record<string, {level: string, share: string, isPending?: boolean}>} */
const STATUSES = {
	ONCE_STATUS_FAILED: {level: "bad", share: "failed"},
	ONCE_STATUS_STALLED: {level: "warn", share: "stalled", isPending: true},
	ONCE_STATUS_UNKNOWN: {level: "warn", share: "unknown"},
	ONCE_STATUS_RUNNING: {level: "busy", share: "running", isPending: true},
	ONCE_STATUS_RESTARTING: {level: "busy", share: "restarting"},
	ONCE_STATUS_ARMED: {level: "busy", share: "armed", isPending: true},
	ONCE_STATUS_WAITING: {level: "soft", share: "waiting"},
	ONCE_STATUS_SUCCEEDED: {level: "good", share: "succeeded"},
	ONCE_STATUS_WITHDRAWN: {level: "warn", share: "withdrawn"},
};
const SHOWN_MS = 86400000, HOSTS_NOTED = 3;

/** @param {Api.Once} once */
const lookOf = (once) => STATUSES[once.summary.status];
/** @param {Api.Once} once */
const sinceOf = (once) => Math.max(once.armed_ms, once.claimed_ms, once.ended_ms, once.first_boot?.reported_ms || 0);

/** @param {string} host @returns {Api.Once | undefined} */
export function onceOf(host) {
	return memo("once", [seen.once], () => new Map(seen.once.filter(lookOf).map((once) => [once.host, once])))
		.get(host);
}

/** Is it still in effect?
 * @param {Api.Once | undefined} once */
export const isPending = (once) => Boolean(once && lookOf(once)?.isPending);

/** Has a rollout yet to arm its host? The rest of the record is then that of an earlier boot.
 * @param {Api.Once | undefined} once */
export const isWaiting = (once) => once?.summary.status === "ONCE_STATUS_WAITING";

/** May its state change without an event?
 * @param {Api.Once} once */
export const isAwaited = (once) =>
	isPending(once) || isWaiting(once) || once.summary.status === "ONCE_STATUS_RESTARTING";

/** @param {Api.Once | undefined} once */
export const needsAttention =
	(once) => ["ONCE_STATUS_FAILED", "ONCE_STATUS_STALLED"].includes(once?.summary.status || "");

/** @param {Api.Once} once */
export const drawOnceState = (once) =>
	h(`span.pill.${lookOf(once).level}`, {key: once.summary.status}, once.summary.word);

/** An armed host stays armed if its boot fails or finds nothing to boot, so that boot is shown as stalled too.
 * @template {{end: string}} T @param {Api.Boot} boot @param {T} read @returns {T} */
export function withStall(boot, read) {
	const summary = ["failed", "nothing"].includes(read.end) ? onceOf(boot.host)?.summary : undefined;
	const isStalled = summary?.status === "ONCE_STATUS_STALLED" && summary.cause === boot.cause;
	return isStalled ? {...read, end: "stalled"} : read;
}

/** The result of a first boot that has not failed; the summary has that of a failed one.
 * @param {Api.Once | undefined} once */
export function firstBootWords(once) {
	const state = once?.first_boot?.state;
	return state === "FIRST_BOOT_SUCCEEDED"  ? "succeeded"
		: state === "FIRST_BOOT_PENDING" ? "not reported yet"
						 : "";
}

/** The end of the output of a failed script.
 * @param {Api.Once | undefined} once */
export function drawFirstBootOutput(once) {
	const output = once?.first_boot?.output;
	return Boolean(output) && h("pre", {"tabindex": "0", "aria-label": "output of first_boot"}, output);
}

/** @param {Api.Once} once */
function reasonOf(once) {
	const firstBoot = once.summary.status === "ONCE_STATUS_SUCCEEDED" && firstBootWords(once);
	return [once.summary.reason, firstBoot && `first boot ${firstBoot}`].filter(Boolean).join("; ");
}

/** The boots that the tab lists and the overview counts. Waiting hosts are listed under their rollout. */
function recentBoots() {
	const order = Object.values(STATUSES);
	/** @param {Api.Once} once */
	const isRecent = (once) => isPending(once) || (!isWaiting(once) && nowMs() - sinceOf(once) < SHOWN_MS);
	return memo("recent", [seen.once],
		() => seen.once.filter(lookOf).filter(isRecent).sort(
			(a, b) => order.indexOf(lookOf(a)) - order.indexOf(lookOf(b))));
}

/** @param {Api.Once[]} boots */
function sharesOf(boots) {
	return Object.values(STATUSES)
		.map((look) => ({...look, boots: boots.filter((once) => lookOf(once) === look)}))
		.filter((one) => one.boots.length > 0);
}

/** The overview's notes on the boots that have failed or stalled. */
export function installationNotes() {
	/** @param {Api.Once} once */
	const drawCause = ({host, summary}) =>
		h("div", {key: host}, h("a.link", {href: linkTo(host)}, host), h("span", {}, `: ${summary.reason}`));
	const shares = memo("noted once", [seen.once], () => sharesOf(recentBoots().filter(needsAttention)));
	return shares.map(({level, share, boots}) => {
		const text = `${count(boots.length, "one-time boot")} ${share}:`;
		const more =
			boots.length > HOSTS_NOTED && h("a.link", {href: "#installations"}, `Show all ${boots.length}`);
		return {level, text, remedy: h("div", {}, boots.slice(0, HOSTS_NOTED).map(drawCause), more)};
	});
}

/** @type {Column<Api.Once>[]} */
const COLUMNS = [
	{title: "Host", value: (once) => once.host, cell: (once) => h("a.name", {href: linkTo(once.host)}, once.host)},
	{title: "State", width: "100px", value: (once) => once.summary.word, cell: drawOnceState},
	{title: "Profile", value: (once) => once.profile},
	{
		title: "Try",
		width: "60px",
		from: 900,
		value: (once) => (once.tries > 0 ? `${once.tries} of ${once.tries_max}` : "")
	},
	{
		title: "Since",
		width: "100px",
		from: 641,
		value: sinceOf,
		cell: (once) => h("span.soft", {}, ago(nowMs() - sinceOf(once)))
	},
	{title: "Cause or latest report", width: "minmax(0, 4fr)", from: 641, isBrief: true, value: reasonOf},
];

export function drawInstallations() {
	/** @param {Api.Once} once */
	const isFound = ({host, profile, summary, mac}) =>
		matches(host, profile, summary.word, summary.reason, ...mac ?? []);
	const recent = recentBoots(), rows = memo("found once", [recent, seen.find], () => recent.filter(isFound));
	const shares = memo("once shares", [rows], () => sharesOf(rows));
	const sums =
		shares.map(({level, share, boots}) => h(`span.${level}`, {key: share}, `${boots.length} ${share}`));
	const meter = shares.map(({level, share, boots}) => h(`i.${level}`, {key: share, style: {flex: boots.length}}));
	if (rows.length === 0)
		return drawSection("Installations", null, null,
			drawEmpty(recent,
				"None in the last 24 hours. Select hosts under Machines, then choose Install."));
	return drawSection("Installations", sums, null, h("div.meter.shares", {"aria-hidden": "true"}, meter),
		drawTable("once-rows", COLUMNS, rows, (once) => once.host));
}
