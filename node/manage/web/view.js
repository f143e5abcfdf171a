/* The page's frame, and the overview: health, nodes and boots. Drawn from `seen`; asks nobody. */

import {drawAudit} from "./audit.js";
import {h, patch, rowsInView} from "./base/draw.js";
import {ownRemedy} from "./base/messages.js";
import {canonical, capitalised, clock, count, duration, list, macSpellings, size} from "./base/words.js";
import {drawGraphs} from "./boots/graphs.js";
import {BOOT_KINDS, bootKind, hasStopped, isUnderWay, readBoot, scaleOf, STAGES} from "./boots/stages.js";
import {drawPanel, panelOf} from "./boots/story.js";
import {drawObjects} from "./forms/objects.js";
import {drawQuestion, questionDialog, whyNot} from "./forms/question.js";
import {drawService} from "./forms/service.js";
import {drawInstallations, installationNotes, isPending, needsAttention, onceOf, withStall} from "./hosts/installations.js";
import {drawRollouts} from "./hosts/rollouts.js";
import {drawImages, imageLink, imageState} from "./images/images.js";
import {addLoadersButton, lacksIpxe, loaderImages, systemImages} from "./images/loaders.js";
import {versionOf} from "./images/versions.js";
import {drawLeases} from "./leases.js";
import {drawFoundMachines, drawMachines} from "./machines/list.js";
import {viewHash} from "./machines/list_view.js";
import {listing} from "./machines/listing.js";
import {soon} from "./session/reading.js";
import {drawDoor, leave} from "./session/sign_in.js";
import {talk} from "./session/talk.js";
import {drawWorks} from "./tasks/work.js";

/** @type {Values & {status: Api.Status, boots: Map<string, Api.Boot>, images: Api.Image[], versions: Api.ImageVersion[],
 *   once: Api.Once[], effects: Api.ProfileEffect[], settings: Api.Settings, kinds: Kind[]}} */
export const seen = {
	me: null, /* {name, role} of the token */
	status: null, statusAt: 0, ahead: 0, /* of the cluster's clock before this one's, ms */
	boots: new Map(), /* "MAC started" -> boot */
	images: null, versions: [], profiles: [], once: [], heard: new Map(), /* MAC -> newest event of a boot */
	effects: [], /* what each profile does, as the node concludes */
	bootsRead: false, minutes: [],
	kinds: [], objects: {}, /* plural -> objects as forms have them; all kinds but hosts */
	tab: "overview",
	settings: null,
	typed: "", find: "", findIp: "", findMacs: [], bootsOf: "all", allBoots: false,
};
const BOOTS_FIRST = 12, RECENT_MS = 900000;
export const ASKING = "Loading…";
/** On a phone, innerWidth grows with content that overflows, so it would keep a wide layout after the screen is turned.
 * @param {number} pixels */
export const hasWidth = (pixels) => matchMedia(`(min-width: ${pixels}px)`).matches;
export const isNarrow = () => !hasWidth(641);
export const nowMs = () => Date.now() + seen.ahead;

/** @param {Api.Boot} boot */
const bootName = (boot) => boot.host || boot.machine_name || boot.mac;
export const linkTo = (mac) => `#machine/${encodeURIComponent(mac)}`;
export const matches = (...texts) => !seen.find || texts.some((text) => text && (text.toLowerCase().includes(seen.find) || text === seen.findIp ||
	(text.includes(":") && seen.findMacs.some((digits) => text.replaceAll(":", "").includes(digits)))));

/* ---- the head */

export const TABS = new Map([["overview", drawOverview], ["machines", drawMachines], ["leases", drawLeases],
	["installations", () => [drawRollouts(), drawInstallations()]], ["groups", () => drawObjects("groups")],
	["subnets", () => [...["subnets", "pools"].map(drawObjects), drawService()]], ["profiles", () => drawObjects("profiles")], ["images", drawImages], ["audit", drawAudit]]);

/** @param {string} tab */
export const tabHash = (tab) => (tab === "machines" ? viewHash(listing.view) : `#${tab}`);

/** The node's summary of the cluster, unless it is out of date. */
export function verdict() {
	if (talk.lostAt)
		return {level: "bad", text: `No node has responded since ${clock(talk.lostAt)}. The data shown is from then.`};
	return {level: seen.status.severity ?? "soft", text: seen.status.summary ?? seen.status.health};
}

function drawTabs() {
	const level = (talk.lostAt || seen.status) && verdict().level, pending = seen.once.filter(isPending).length;
	return h("nav", {}, [...TABS.keys()].map((tab) => h("a", {href: tabHash(tab), "aria-current": tab === seen.tab && "page"},
		tab === "overview" && level && h(`span.dot.${level}`, {key: level, title: verdict().text}), capitalised(tab),
		tab === "installations" && pending > 0 && h("span.tag", {}, pending))));
}

function drawBar() {
	const others = seen.status ? seen.status.nodes.length : 0;
	const silent = talk.lostAt ? `no response since ${clock(talk.lostAt)}` : `as seen by ${talk.name}`;
	return h("header.bar", {},
		h("div.who.cut", {}, h("b", {}, seen.status ? seen.status.cluster : "pxecluster"), " ",
			h(talk.lostAt ? "span.bad" : "span.soft", {}, others ? silent : "")),
		drawTabs(),
		seen.tab !== "machines" && h("input", {key: seen.tab, type: "search", id: "find", placeholder: "Search  /", "aria-label": "Search", autocomplete: "off", spellcheck: "false",
			oninput: (event) => {
				seen.typed = event.target.value.trim();
				seen.find = seen.typed.toLowerCase();
				seen.findIp = canonical(seen.find);
				seen.findMacs = macSpellings(seen.find);
				soon.machines(true);
				soon.leases(true);
				draw();
			}}),
		h("button", {key: "leave", onclick: leave, title: "Forget the token in this tab"}, "Sign out"));
}

/** The overview has the details of a failed node. */
function drawAlarm() {
	const isShown = (seen.tab !== "overview" || seen.find) && (talk.lostAt || seen.status.nodes.some((node) => node.severity === "bad"));
	return isShown && h("p.caution", {key: "alarm", id: "alarm"}, verdict().text, " ", h("a.link", {href: "#overview"}, "Open the overview"));
}

/* Machines whose newest boot went wrong lately. */
function stuckBoots() {
	const newest = new Map();
	for (const boot of seen.boots.values())
		if (!newest.has(boot.mac) || newest.get(boot.mac).started_ms < boot.started_ms)
			newest.set(boot.mac, boot);
	return [...newest.values()].filter((boot) => ["BOOT_FAILED", "BOOT_STALLED"].includes(boot.state) && nowMs() - boot.newest_ms < RECENT_MS)
		.sort((a, b) => b.started_ms - a.started_ms);
}

/* Where the page can repair a problem of this kind. */
function problemRemedy(kind) {
	const tab = (name) => h("a.link", {key: name, href: `#${name}`}, `Open ${capitalised(name)}`);
	return kind === "boot" ? [lacksIpxe() && addLoadersButton(".plain"), tab("profiles"), tab("images")] : ["pool", "pool_full", "pool_missing", "subnet"].includes(kind) && tab("subnets");
}

/** The remedy of a warning is about pxectl commands, so it is shown only on request.
 * @param {Api.Diagnostic} warning */
function warningNote(warning) {
	const own = ownRemedy(warning);
	return {level: "warn", text: own ? `${warning.fact}. ${own}` : warning.fact, advice: warning.remedy, remedy: problemRemedy(warning.kind)};
}

/** What stands in the way, each with its remedy: in the cluster's own words, and what only a browser can know.
 * @param {Api.Status} status */
function notes(status) {
	/** @type {{level: string, text: string, advice?: string, remedy?: any, links?: Api.Boot[]}[]} */
	const found = status.diagnostics.map(warningNote);
	const stuck = stuckBoots().filter((boot) => !needsAttention(onceOf(boot.host)));
	found.push(...installationNotes());
	if (stuck.length > 0)
		found.push({level: "warn", text: `${count(stuck.length, "machine")} did not boot in the last 15 minutes: `, links: stuck});
	const refused = status.nodes.filter((node) => node.state !== "down" && node.name !== talk.name && (talk.nodes.get(node.name) || {}).state === "refused");
	if (talk.moved && Date.now() - talk.moved.at < 120000)
		found.unshift({level: "good", text: talk.moved.text});
	if (refused.length > 0) {
		const first = refused[0], base = talk.nodes.get(first.name).base;
		found.push({level: "soft", text: `Your browser cannot reach ${list(refused.map((node) => node.name))}, although the cluster can. Most likely it does not trust ` +
			`the certificate. If ${talk.name} fails, this page cannot fail over there. Import the output of "pxectl cluster ca" into the browser, or open ${base || location.origin} once and accept it.`});
	}
	return found;
}

/** What the failure of one node would cost.
 * @param {Api.Diagnostic} finding */
function drawFailover({code, fact, remedy}) {
	return h("div.failover", {key: "failover"}, h(code === "failover_full" ? "b.good" : "b.warn", {key: code}, "Failover"), ` ${fact}.`,
		remedy !== "" && h("details", {}, h("summary", {}, "On the command line"), h("span", {}, remedy)));
}

/** @param {Api.Status} status */
function drawVerdict(status) {
	const {level, text} = verdict(), found = notes(status);
	return h(`div.verdict`, {}, h(`div.lamp.${level}`, {key: level, "aria-hidden": "true"}), h("h1", {}, text),
		h("p.facts", {}, status.leader ? ["leader ", h("b", {}, status.leader)] : h("b.bad", {}, "no leader"),
			status.service.map((address) => [" · ", h("b", {}, address.ip), " ", address.summary]), ` · DHCP ${status.dhcp || "off"} · ${count(status.leases, "lease")}`),
		!talk.lostAt && status.failover && drawFailover(status.failover),
		found.length > 0 && h("ul.notes", {}, found.map((note) => h(`li.${note.level}`, {key: note.level + note.text}, h("span", {}, note.text,
			(note.links || []).slice(0, 8).map((boot, i) => [i > 0 && ", ", h("a.link", {key: boot.mac, href: linkTo(boot.mac)}, bootName(boot))]), note.links && note.links.length > 8 && " …"),
			note.remedy && h("div.links", {}, note.remedy), note.advice && h("details", {}, h("summary", {}, "On the command line"), h("span", {}, note.advice))))));
}

/* ---- nodes, pools, images */

/** @param {Api.NodeStatus} node */
export const drawNodeState = (node) => h(`span.${node.severity ?? "soft"}`, {key: node.severity}, node.summary ?? node.state,
	node.saturated && ", saturated", node.waiting > 0 && `, ${node.waiting} waiting`);

/** @param {Api.NodeStatus} node */
function drawNode(node) {
	const dead = node.state === "down", value = (text) => (dead ? "–" : text);
	return h("tr", {key: node.name},
		h("td", {}, h(`span.dot.${node.severity ?? "soft"}`, {key: node.severity, "aria-hidden": "true"}),
			h("a.name", {href: `#node/${encodeURIComponent(node.name)}`, title: node.address}, node.name),
			node.host_name && !`${node.host_name}.`.startsWith(`${node.name}.`) ? h("span.soft", {}, ` on ${node.host_name}`) : null,
			node.raft_role !== "voter" && !dead && h("span.tag", {}, node.raft_role)),
		h("td", {}, drawNodeState(node)),
		h("td.mono.less", {}, dead ? "–" : node.held_ip.join(" ") || h("span.soft", {}, "none")),
		h("td.n", {}, value(node.behind === 0 ? "0" : count(node.behind, "entry", "entries"))),
		h("td.n", {}, value(`${node.dhcp_per_s}/s`)),
		h("td.n.less", {}, value(node.busy)),
		h("td.n.less", {}, value(`${node.images_held} of ${node.images}`)),
		h("td.n.wide", {}, value(size(node.free_bytes))));
}

/** @param {Api.Status} status */
function drawNodes(status) {
	const heads = [["Node"], ["State"], ["Service addresses", "less"], ["Behind", "n"], ["DHCP", "n"], ["Transfers", "n.less"], ["Images", "n.less"], ["Disk free", "n.wide"]];
	return h("section", {"aria-labelledby": "nodes-title"}, h("div.head", {}, h("h2", {id: "nodes-title"}, "Nodes")),
		h("table", {}, h("thead", {}, h("tr", {}, heads.map(([text, more]) => h(more ? `th.${more}` : "th", {scope: "col"}, text)))),
			h("tbody", {}, status.nodes.map(drawNode))));
}

/** @param {Api.PoolStatus} pool */
function drawPool(pool) {
	const percent = pool.size === 0 ? 100 : (100 * pool.used) / pool.size;
	const level = percent >= 95 ? "bad" : percent >= 80 ? "warn" : "soft";
	return h("div", {key: pool.name},
		h("div.top", {}, h("span.name", {}, pool.name), h(`span.${level}`, {key: level}, `${pool.used} of ${pool.size} used`)),
		h(`div.meter.${level}`, {key: `meter${level}`, role: "meter", "aria-label": `pool ${pool.name}`, "aria-valuemin": 0, "aria-valuemax": pool.size, "aria-valuenow": pool.used,
			title: `${pool.available} left for new machines; ${pool.reserve} in the nodes' fallback pools`},
		h("i", {style: {width: `${percent}%`}}), h("i.held", {style: {width: `${pool.size ? (100 * pool.reserve) / pool.size : 0}%`}})));
}

/** @param {Api.ImageVersion} version @param {Api.Status} status */
export function imageWhere(version, status) {
	const serving = status.nodes.filter((node) => !node.witness);
	const lacking = serving.filter((node) => !version.holders.includes(node.id)).map((node) => node.name);
	return lacking.length === 0 ? h("span.soft", {}, "on all nodes") : lacking.length === serving.length ? h("span.bad", {}, "on no node")
		: h("span.warn", {}, `not on ${list(lacking)}`);
}

/** @param {Api.Image} image */
function drawImage(image) {
	const version = versionOf(image);
	return h("div.top", {key: image.name}, h("span.cut", {}, imageLink(image.name), version && h("span.tag", {}, size(version.bytes))), imageState(image));
}

/** @param {Api.Status} status */
function drawStores(status) {
	return h("div", {},
		h("section", {"aria-labelledby": "pools-title"}, h("div.head", {}, h("h2", {id: "pools-title"}, "Address pools")),
			h("div.gauges", {}, status.pools.length > 0 ? status.pools.map(drawPool) : h("a.link", {href: "#subnets"}, "Add a pool"))),
		h("section", {"aria-labelledby": "images-title"}, h("div.head", {}, h("h2", {id: "images-title"}, "Images")),
			h("div.gauges", {}, systemImages().map(drawImage),
				!seen.images ? h("p.soft", {}, ASKING) : systemImages().length === 0 && h("a.link", {href: "#images"}, "Add an image"))),
		seen.images && h("section", {"aria-labelledby": "loaders-title"}, h("div.head", {}, h("h2", {id: "loaders-title"}, "Boot loaders")),
			h("div.gauges", {}, loaderImages().map(drawImage), lacksIpxe() && h("div", {}, addLoadersButton(".plain")))));
}

/* ---- boots */

const END_WORDS = {running: "", up: "up after ", failed: "failed after ", stalled: "stalled after ", replaced: "restarted after ", disk: "local disk after ",
	installing: "installing for ", installed: "installed after ", nothing: "nothing to boot after ", handed: "handed over after ", unknown: "unknown after "};
export const END_LEVEL = {running: "soft", up: "good", failed: "bad", stalled: "warn", replaced: "soft", disk: "soft", installing: "soft", installed: "good",
	nothing: "warn", handed: "good", unknown: "soft"};

/* Who served, and where another node took over, written below the bar; what would overlap is joined. */
function servedBy(read, place) {
	const marks = [];
	for (const move of read.moves) {
		const last = marks[marks.length - 1], left = place(move.at);
		if (last && left - last.left < 9)
			Object.assign(last, {text: `${last.text} → ${move.node}`, moved: true});
		else
			marks.push({left, text: move.first ? move.node : `→ ${move.node}`, moved: !move.first});
	}
	return marks.filter((mark) => mark.left < 96).map((mark, i) => h(mark.moved ? "span.by.moved" : "span.by", {key: `by${i}${mark.moved}`, style: {left: `${mark.left}%`}}, mark.text));
}

/* reason: why it failed, written behind its end where there is room. */
export function drawTrack(read, seconds, reason) {
	const place = (at) => Math.min(100, Math.max(0, (at - read.from) / seconds / 10));
	return h(`div.track.${read.end}`, {key: `track${read.end}`, "aria-hidden": "true"},
		read.parts.map((part, i) => h(`div.part.s${part.stage}`, {key: `part${i}${part.stage}`,
			title: `${STAGES[part.stage]} ${duration(part.to - part.from)}`,
			style: {left: `${place(part.from)}%`, width: `${place(part.to) - place(part.from)}%`}})),
		read.slips.map((slip, i) => h("div.slip", {key: `slip${i}`, title: slip.text, style: {left: `${place(slip.at)}%`}})),
		!isUnderWay(read.end) && read.end !== "replaced" && h(`div.end.${END_LEVEL[read.end]}`, {key: `end${read.end}`, style: {left: `calc(${place(read.to)}% - 1px)`}}),
		reason && h(`span.reason.cut.${END_LEVEL[read.end]}`, {title: reason, style: {left: `calc(${place(read.to)}% + 9px)`}}, reason),
		servedBy(read, place));
}

/** @param {Api.Boot} boot */
export function bootWords(boot, read) {
	const took = duration(read.to - read.from), stage = read.parts.length > 0 ? STAGES[read.parts.at(-1).stage] : "booting";
	return read.end === "running" ? `${stage}, ${took}` : `${END_WORDS[read.end]}${took}`;
}

function drawBoot({boot, read}, seconds) {
	const isWrong = hasStopped(read.end), words = bootWords(boot, read);
	const hasRoom = (read.to - read.from) / seconds < 600;
	return h("a.row.boot", {key: `${boot.mac} ${boot.started_ms}`, href: linkTo(boot.mac)},
	h("span.soft.when", {}, clock(boot.started_ms)),
	h(bootName(boot) === boot.mac ? "span.mono.cut" : "span.name.cut", {title: [boot.mac, boot.ip, boot.ip6].filter(Boolean).join(" ")}, bootName(boot)),
	h("span.soft.cut.what", {}, boot.profile),
	drawTrack(read, seconds, isWrong && hasRoom && boot.text), isWrong && hasRoom && h("span.unseen", {}, boot.text),
	h(`span.two.${END_LEVEL[read.end]}`, {key: `end${read.end}`}, h("span", {}, words), isWrong && !hasRoom && h("small.cut", {title: boot.text}, boot.text)));
}

function chips(rows, kinds, chosen, choose) {
	return h("div.chips", {role: "group", "aria-label": "show"}, kinds.map(([kind, words]) => {
		const many = kind === "all" ? rows.length : rows.filter((row) => row.kind === kind).length;
		return (many > 0 || kind === chosen || kind === "all") && h("button", {key: kind, "aria-pressed": String(kind === chosen), onclick: () => {
			choose(kind);
			draw();
		}}, `${words} ${many}`);
	}));
}

/* What is over is read once. */
const readings = new WeakMap();
/** @param {Api.Boot} boot */
function reading(boot, now) {
	const read = readings.get(boot) || readBoot(boot, now);
	if (!isUnderWay(read.end))
		readings.set(boot, read);
	return withStall(boot, read);
}

function drawBoots() {
	const now = nowMs();
	const found = [...seen.boots.values()].filter((boot) => matches(bootName(boot), boot.mac, boot.ip, boot.ip6, boot.profile)).sort((a, b) => b.started_ms - a.started_ms)
		.map((boot) => ({boot, read: reading(boot, now)})).map((row) => ({...row, kind: bootKind(row.read.end)}));
	const wanted = found.filter((row) => seen.bootsOf === "all" || row.kind === seen.bootsOf);
	const shown = seen.allBoots ? wanted : wanted.slice(0, BOOTS_FIRST);
	const seconds = scaleOf(shown.filter((row) => row.kind !== "wrong" && row.read.end !== "disk").map((row) => row.read.to - row.read.from));
	const steps = isNarrow() ? 2 : 5;
	return h("section", {"aria-labelledby": "boots-title"},
		h("div.head", {}, h("h2", {id: "boots-title"}, "Boots"), chips(found, BOOT_KINDS, seen.bootsOf, (kind) => {
			seen.bootsOf = kind;
		}), h("div.key", {}, STAGES.map((stage, i) => h("span", {}, h(`i.s${i}`, {}), stage === "system" ? "system start" : stage)))),
		shown.length === 0 ? h("p.soft", {}, !seen.bootsRead ? ASKING : found.length > 0 || seen.find ? "No matching boots." : "No machine has booted yet. Switch one on, and it appears here.") : [
			h("div.boot.row.scale", {"aria-hidden": "true"}, h("span.when", {}, "start"), h("span.less", {}, "machine"), h("span.what", {}, "profile"),
				h("div.ticks", {}, Array.from({length: steps + 1}, (_, i) => h("span", {style: {left: `${(100 * i) / steps}%`}}, duration((seconds * 1000 * i) / steps).replace(".0", "")))),
				h("span.less", {}, "")),
			rowsInView("boot-rows", shown, isNarrow() ? 62 : 38, (row) => drawBoot(row, seconds))],
		wanted.length > BOOTS_FIRST && h("button.plain", {onclick: () => {
			seen.allBoots = !seen.allBoots;
			draw();
		}}, seen.allBoots ? "Show the newest only" : `Show all ${wanted.length}`));
}

/* ---- all of it */

function drawOverview() {
	const status = seen.status;
	return seen.find ? [drawBoots(), drawFoundMachines()]
		: [drawVerdict(status), drawGraphs(), h("div.pair", {}, h("div", {}, drawNodes(status), drawBoots()), drawStores(status))];
}

function drawAll() {
	const status = seen.status;
	if (!status)
		return [drawBar(), h("p.alone.soft", {role: "status"}, talk.lostAt ? "No node responds. Retrying…" : ASKING)];
	return [drawBar(), drawAlarm(), h("main", {key: seen.tab}, TABS.get(seen.tab)(), !["overview", "audit"].includes(seen.tab) && whyNot("operator")), !panelOf() && drawWorks()].filter(Boolean);
}

let drawing = false;
export function draw() {
	if (drawing)
		return;
	drawing = true;
	requestAnimationFrame(() => {
		drawing = false;
		patch(document.getElementById("page"), talk.token ? drawAll() : questionDialog().open ? [] : [drawDoor("form.alone")]);
		drawPanel();
		if (questionDialog().open)
			drawQuestion();
	});
}
