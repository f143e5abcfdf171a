/* The panel: one machine's story, one node, one image or one rollout. Its address is in the URL's fragment, so "back" closes it. */

import {h, patch} from "../base/draw.js";
import {powerText, withoutRemedy} from "../base/messages.js";
import {ago, clock, duration, isIp6, kindWords, size} from "../base/words.js";
import {editQuestion, kindOf} from "../forms/objects.js";
import {act, lacks, whyNot} from "../forms/question.js";
import {adoptQuestion, drainQuestion, releaseQuestion, syslogQuestion, undrainQuestion} from "../hosts/act.js";
import {hostActions, targetOf} from "../hosts/bulk.js";
import {drawFirstBootOutput, firstBootWords, isPending, isWaiting, onceOf, withStall} from "../hosts/installations.js";
import {drawHardware} from "../hosts/machines.js";
import {drawRolloutPanel} from "../hosts/rollouts.js";
import {drawImagePanel} from "../images/versions.js";
import {reservationWords} from "../leases.js";
import {archOf, lastSeen, lockOf} from "../machines/columns.js";
import {isMac, readRow} from "../machines/inventory.js";
import {ask, Refusal, talk} from "../session/talk.js";
import {drawWorks} from "../tasks/work.js";
import {ASKING, bootWords, draw, drawNodeState, drawTrack, END_LEVEL, nowMs, seen, tabHash} from "../view.js";
import {hasStopped, joinSteps, readBoot} from "./stages.js";

/** @type {Values & {row?: MachineRow}} */
const story = {of: "", data: null, error: "", reads: 0};

export function panelOf() {
	const found = /^#(machine|node|image|rollout)\/(.+)$/.exec(location.hash);
	return found && {kind: found[1], name: decodeURIComponent(found[2])};
}

export function closePanel() {
	history.replaceState(null, "", tabHash(seen.tab));
	draw();
}

const quietly = (promise) => promise.catch((error) => {
	if (error instanceof Refusal && error.status === 404)
		return null;
	throw error;
});

/* What the cluster knows of the machine; what it does not know is left out. */
export async function readStory() {
	const panel = panelOf();
	if (!panel || panel.kind !== "machine")
		return;
	const name = encodeURIComponent(panel.name), number = ++story.reads;
	const keep = (found) => number === story.reads && Object.assign(story, story.of !== panel.name && {of: panel.name, row: undefined, data: null, error: ""}, found);
	try {
		const row = await readRow(panel.name) ?? (isMac(panel.name) && {mac: panel.name, name: "", last_ms: 0});
		if (!row) {
			keep({row: undefined, data: null, error: `There is no host named ${panel.name}.`});
			draw();
			return;
		}
		const explain = row.name ? `/hosts/${encodeURIComponent(row.name)}/explain` : `/machines/${encodeURIComponent(row.mac)}/explain`;
		keep({row});
		draw();
		const [boots, log, why, leases] = await Promise.all([ask(`/boots/${name}?limit=5`), ask(`/boots/${name}/log?limit=200`),
			quietly(ask(explain)), quietly(ask(`/leases?name=${name}`))]);
		keep({data: {boots: boots.boots, log: log.events, why, leases: leases ? leases.leases : []}, error: ""});
	} catch (error) {
		keep({error: error.message});
	}
	draw();
}

export const pairs = (rows) => h("dl.pairs", {}, rows.filter(([, value]) => value || value === 0).map(([name, value]) => [h("dt", {}, name), h("dd", {}, value)]));

/** @param {Api.Boot} boot */
function drawSteps(boot) {
	return h("table.steps", {}, h("tbody", {}, joinSteps(boot.steps).map((step, i) => h("tr", {key: i},
		h("td.n.soft", {}, `+${duration(step.at_ms - boot.started_ms)}`), h("td", {}, kindWords(step.kind)),
		h(step.kind.endsWith("_FAILED") ? "td.bad" : "td", {}, step.text, step.bytes > 0 && h("span.tag", {}, size(step.bytes), step.lasted_ms !== undefined && ` in ${duration(step.lasted_ms)}`)), h("td.soft", {}, step.nodes.join(" "))))));
}

/** @param {Api.Boot} boot */
function drawStoryBoot(boot, isNewest) {
	const read = withStall(boot, readBoot(boot, nowMs()));
	const seconds = Math.max(1, (read.to - read.from) / 1000) * 1.04;
	return h("div.told", {key: boot.started_ms},
		h("p", {}, h("span.soft", {}, `${clock(boot.started_ms)}  `), h(`span.${END_LEVEL[read.end]}`, {key: read.end}, bootWords(boot, read)), boot.profile && ` · ${boot.profile}`),
		(boot.why || hasStopped(read.end)) && h(`p.${END_LEVEL[read.end]}`, {}, boot.why || boot.text),
		drawTrack(read, seconds),
		h("details", {open: isNewest}, h("summary", {}, "Steps"), drawSteps(boot)));
}

const WHY_WORDS = {args: "kernel arguments", program: "boot loader"};

/** @param {Api.BootExplanation} why */
function drawWhy(why) {
	return [h("h3", {}, "Boot settings and their sources"),
		h("table.steps", {}, h("thead.unseen", {}, h("tr", {}, ["setting", "value", "source"].map((text) => h("th", {}, text)))),
			h("tbody", {}, why.lines.map((line, i) => h("tr", {key: i}, h("td.soft", {}, WHY_WORDS[line.value] || line.value), h("td", {}, line.result), h("td.soft", {}, line.from))))),
		why.script && h("details", {}, h("summary", {}, "Boot script"), h("pre", {}, why.script))];
}

/** @param {Api.Hardware["disks"][number]} [disk] */
export function diskWords(disk) {
	const facts = [disk?.bytes > 0 && size(disk.bytes), disk?.model, disk?.serial && `serial ${disk.serial}`].filter(Boolean).join(", ");
	return `${disk?.name || "an unnamed disk"}${facts && ` (${facts})`}`;
}

/** @param {Api.Once["erasures"][number]} erasure */
export const erasureWords = ({disk, attempt, permitted_ms: ms}) => `${diskWords(disk)}, in try ${attempt}, ${ago(nowMs() - ms)}`;

/** @param {Api.Once} once */
function installationWords(once) {
	const {word, reason} = once.summary, tries = isPending(once) && once.tries > 0 ? `, try ${once.tries} of ${once.tries_max}` : "";
	const lapse = once.phase === "PHASE_ARMED" && once.lapses_ms > 0 ? `; it lapses in ${duration(Math.max(0, once.lapses_ms - nowMs()))}` : "";
	return `${once.profile}, ${word}${tries}${reason && `: ${reason}`}${lapse}`;
}

function drawMachineStory(name) {
	const machine = story.of === name && story.row;
	const head = (title) => h("div.head", {}, h("h2", {id: "panel-title"}, title), h("button", {onclick: closePanel}, "Close"));
	if (!machine)
		return [head(name), story.of === name ? h("p.bad", {role: "alert"}, story.error) : h("p.soft", {}, ASKING)];
	const lastMs = lastSeen(machine);
	const data = story.data;
	const next = machine.next_boot, wait = next?.status === "ONCE_STATUS_WAITING" && `${next.profile}, waiting in rollout ${next.waits_in_rollout}`;
	const last = onceOf(machine.name), newest = wait || isWaiting(last) ? undefined : last, once = isPending(newest) && newest, lastBoot = data?.boots[0];
	const isHost = Boolean(machine.host), leases = data ? data.leases : [];
	const lease = leases.find((one) => !isIp6(one.ip)), lease6 = leases.find((one) => isIp6(one.ip));
	return [
		head(machine.name || machine.machine?.hostname || machine.mac),
		["BOOT_FAILED", "BOOT_STALLED", "BOOT_NOTHING"].includes(lastBoot?.state) && h("p.caution", {key: "cause"}, `The last boot did not finish: ${lastBoot.text}`),
		lastBoot?.advice && h("p", {key: "advice"}, `Next step: ${lastBoot.advice}`),
		pairs([["host", isHost ? "" : "not declared"], ["MAC address", machine.mac], ["address", lease ? lease.ip : machine.ip], ["IPv6 address", lease6 ? lease6.ip : machine.ip6],
			["reservation", [lease, lease6].map((one) => one && reservationWords(one)).filter(Boolean).join("; ")],
			["next boot", once ? `${once.profile}, once` : wait], [newest?.ends === "ENDS_REPORT" ? "installation" : "one-time boot", newest && installationWords(newest)],
			["next step", newest?.summary.advice !== lastBoot?.advice && newest?.summary.advice], ["first boot", firstBootWords(newest)],
			["erased", last && [...last.earlier_erasures ?? [], ...last.erasures ?? []].map(erasureWords).join("; ")], ["locked", lockOf(machine)],
			["diskless system", machine.system && [machine.system, machine.machine?.system?.text].filter(Boolean).join(": ")],
			["firmware", archOf(machine)], ["vendor class", machine.machine?.vendor_class], ["last seen", lastMs > 0 && ago(nowMs() - lastMs)]]),
		drawFirstBootOutput(newest),
		h("div.acts", {}, !isHost && act("operator", "Declare as a host…", () => adoptQuestion({mac: machine.mac, name: machine.machine?.hostname ?? ""})),
			isHost && kindOf("hosts") && [act("viewer", "Settings…", () => editQuestion(kindOf("hosts"), machine.name)), hostActions([targetOf(machine)])],
			[lease, lease6].map((one) => one && one.state === "LEASE_BOUND" && act("operator", `Release ${one.ip}…`, () => releaseQuestion(one)))),
		whyNot("operator"),
		machine.hardware && drawHardware(machine.hardware),
		story.error && h("p.bad", {role: "alert"}, story.error),
		!data && !story.error && h("p.soft", {}, ASKING),
		data && [h("h3", {}, "Boots"), data.boots.length > 0 ? data.boots.map((boot, i) => drawStoryBoot(boot, i === 0)) : h("p.soft", {}, "No boots are recorded."),
			data.why && drawWhy(data.why), drawLog(data.log)]];
}

/** The event of a rollout may quote the stored error of a BMC.
 * @param {Api.Event} event */
const logText = (event) => (event.kind === "EVENT_BOOT_ONCE" ? powerText({code: event.code, text: withoutRemedy(event)}) : withoutRemedy(event));

/** @param {Api.Event[]} events */
function drawLog(events) {
	const lines = events.filter((event) => ["EVENT_SYSLOG", "EVENT_PHONE_HOME", "EVENT_BOOT_ONCE", "EVENT_DHCP_REFUSED", "EVENT_TEMPLATE_FAILED"].includes(event.kind));
	return [h("h3", {}, "Log"), lines.length === 0 ? h("p.soft", {}, "No entries. ",
		seen.settings?.syslog !== "TOGGLE_YES" && (lacks("admin") ? "An admin can have the logs of installers collected." : act("admin", "Collect the logs of installers…", syslogQuestion, ".plain")))
		: h("pre", {tabindex: "0"}, lines.map((event) => `${clock(event.at_ms)}  ${event.kind === "EVENT_SYSLOG" ? "" : `${kindWords(event.kind)}: `}${logText(event)}`).join("\n"))];
}

function drawNodePanel(name) {
	const node = seen.status && seen.status.nodes.find((one) => one.name === name);
	if (!node)
		return [h("div.head", {}, h("h2", {id: "panel-title"}, `${name} is not a node of this cluster`), h("button", {onclick: closePanel}, "Close"))];
	const known = talk.nodes.get(name) || {};
	return [h("div.head", {}, h("h2", {id: "panel-title"}, node.name), h("button", {onclick: closePanel}, "Close")),
		pairs([["state", [drawNodeState(node), node.cause && `: ${node.cause}`]],
			["conditions", node.conditions.map((one) => (one.interface ? `On ${one.interface}: ${one.text}` : one.text)).join(" ") || "none"],
			["role", node.raft_role], ["host name", node.host_name || "not known"], ["address", node.address], ["service addresses", node.held_ip.join(" ") || "none"],
			["behind", node.behind], ["boots in 10 min", node.boots], ["active transfers", node.busy], ["images", `${node.images_held} of ${node.images}`],
			["fallback addresses", `${node.reserve_free} free of ${node.reserve_held}`], ["disk free", size(node.free_bytes)], ["version", node.version],
			["this browser", talk.name === name ? "is connected to it" : known.state === "good" ? "can fail over to it" : known.state === "refused" ? "cannot reach it" : "has not tried it"]]),
		h("div.acts", {}, node.draining ? act("admin", "Undrain…", () => undrainQuestion(node)) : act("admin", "Drain…", () => drainQuestion(node))), whyNot("admin")];
}

export function drawPanel() {
	const dialog = /** @type {HTMLDialogElement} */ (document.getElementById("panel")), panel = talk.token && panelOf();
	if (!panel) {
		if (dialog.open)
			dialog.close();
		dialog.replaceChildren();
		return;
	}
	patch(dialog, [h("div.sheet", {key: location.hash}, {node: drawNodePanel, machine: drawMachineStory, image: drawImagePanel, rollout: drawRolloutPanel}[panel.kind](panel.name), drawWorks())]);
	if (!dialog.open)
		dialog.showModal();
}
