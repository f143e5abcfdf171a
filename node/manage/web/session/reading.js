/* What the page reads from the cluster, and when. */

import {readAudit} from "../audit.js";
import {collator} from "../base/table.js";
import {archWords, isIp6, judge} from "../base/words.js";
import {readActivity} from "../boots/graphs.js";
import {panelOf, readStory} from "../boots/story.js";
import {readObjects} from "../forms/objects.js";
import {say} from "../forms/question.js";
import {namesOf} from "../hosts/bulk.js";
import {isPending, selected} from "../hosts/machines.js";
import {isMoving, readRollouts, rollouts} from "../hosts/rollouts.js";
import {resumeTasks} from "../tasks/work.js";
import {draw, nowMs, seen} from "../view.js";
import {readList} from "./lists.js";
import {ask, learnNodes, listen, talk, tryNodes} from "./talk.js";

/* A read has failed. The page already shows an ended session or a silent node, and reads again later. */
export function failed() {
	draw();
}

async function readStatus() {
	try {
		const status = await ask("/status", {answerMs: 3000});
		const before = seen.status && judge(seen.status).text, now = judge(status).text;
		Object.assign(seen, {status, statusAt: Date.now(), ahead: status.cluster_ms - Date.now()});
		learnNodes(status);
		document.title = `${judge(status).level === "good" ? "" : "! "}${status.cluster}`;
		if (before !== now)
			say(now);
		draw();
	} catch {
		failed();
	}
}

const BOOTS_KEPT = 500;
let bootsReadAt = 0; /* 0: all of them are to be read */

/* In place of what was known of it: its start moves back when another node tells later what it heard first. */
function keepBoot(boot) {
	for (const [key, known] of seen.boots)
		if (known.mac === boot.mac && known.started_ms <= boot.newest_ms && boot.started_ms <= known.newest_ms)
			seen.boots.delete(key);
	seen.boots.set(`${boot.mac} ${boot.started_ms}`, boot);
}

/* A boot that comes to a standstill, or makes way for another, tells no new step: it is read again for as long as it could go on. */
const STANDSTILL_MS = 660000;

function bootsSince() {
	const silent = [...seen.boots.values()].filter((boot) => boot.state === "BOOT_INSTALLING" ||
		(boot.state === "BOOT_RUNNING" && nowMs() - boot.newest_ms < STANDSTILL_MS)).map((boot) => nowMs() - boot.newest_ms);
	return Math.ceil(Math.max(Date.now() - bootsReadAt, ...silent) / 1000) + 3;
}

async function readBoots() {
	const since = bootsReadAt ? `since=${bootsSince()}s&` : "", began = Date.now();
	const {boots} = await ask(`/boots?${since}limit=${since ? BOOTS_KEPT : 200}`);
	if (!since)
		seen.boots.clear();
	for (const boot of boots)
		keepBoot(boot);
	for (const boot of boots)
		seen.heard.set(boot.mac, Math.max(boot.newest_ms, seen.heard.get(boot.mac) || 0));
	if (seen.boots.size > BOOTS_KEPT)
		seen.boots = new Map([...seen.boots].sort((a, b) => b[1].started_ms - a[1].started_ms).slice(0, BOOTS_KEPT));
	bootsReadAt = began;
	seen.bootsRead = true;
	draw();
}

function reservedIps(host) {
	const all = [host.ip, ...host.more_ip];
	return {ip: all.find((ip) => !isIp6(ip)), ip6: all.find(isIp6)};
}

const shownLists = {machines: null, hosts: null, groups: null};

/* Machines that were seen, and hosts that are declared, as one list: unknown ones, newest first, then hosts by name. */
export async function readMachines() {
	const [machines, hosts, groups] = await Promise.all([readList("/machines", "machines", "mac"), readList("/hosts", "hosts"), readList("/groups", "groups")]);
	if (shownLists.machines === machines && shownLists.hosts === hosts && shownLists.groups === groups)
		return;
	Object.assign(shownLists, {machines, hosts, groups});
	const hostOf = new Map(hosts.flatMap((host) => host.mac.map((mac) => [mac, host])));
	const named = new Map(hosts.map((host) => [host.name, host]));
	const shown = machines.map((machine) => {
		const host = hostOf.get(machine.mac) || named.get(machine.host);
		return {host, kind: host ? "host" : "unknown", name: host ? host.name : machine.hostname, mac: machine.mac, ip: machine.ip, ip6: machine.ip6, profile: machine.profile,
			arch: machine.has_arch ? archWords(machine.arch) : "", vendor: machine.vendor_class, hardware: machine.hardware, last_ms: machine.last_ms};
	});
	const met = new Set(shown.map((machine) => machine.host));
	for (const host of hosts)
		if (!met.has(host))
			shown.push({host, kind: "host", name: host.name, mac: host.mac[0] || "", ...reservedIps(host), profile: "", arch: "", vendor: "", last_ms: 0});
	shown.sort((a, b) => Boolean(a.host) - Boolean(b.host) || (a.host ? collator.compare(a.name, b.name) : b.last_ms - a.last_ms));
	Object.assign(seen, {machines: shown, byMac: new Map(shown.map((one) => [one.mac, one])), hosts, lockedGroups: namesOf(groups.filter((group) => group.locked))});
	const names = new Set(namesOf(hosts));
	for (const name of selected)
		if (!names.has(name))
			selected.delete(name);
	draw();
}

export async function readOnce() {
	seen.once = await readList("/boot-once", "once", "host");
	/* During an upgrade the page may fail over to a node before 0.5.0, whose open boots must remain visible. */
	for (const once of seen.once)
		once.phase ??= {ONCE_ARMED: "PHASE_ARMED", ONCE_CLAIMED: "PHASE_RUNNING"}[once.state];
	draw();
}

export async function readImages() {
	const [{images}, {image_versions: versions}] = await Promise.all([ask("/images"), ask("/image-versions", {answerMs: 20000})]);
	Object.assign(seen, {images, versions});
	draw();
}

/* Read soon, and not again before so long has passed as the last time took ten times over, at most mostMs: a busy cluster is
 * not made busier. A call during a read causes another read, because that one may miss the change. */
function gentle(read, leastMs, mostMs) {
	let timer = 0, notBefore = 0, wanted = false;
	return function schedule() {
		wanted = true;
		timer = timer || setTimeout(async () => {
			const began = Date.now();
			wanted = false;
			if (talk.token && !document.hidden)
				await read().catch(failed);
			notBefore = Date.now() + Math.max(leastMs, Math.min(mostMs, 10 * (Date.now() - began)));
			timer = 0;
			if (wanted)
				schedule();
		}, Math.max(150, notBefore - Date.now()));
	};
}

export const soon = {
	status: gentle(readStatus, 300, 1000), boots: gentle(readBoots, 700, 10000), machines: gentle(readMachines, 1000, 60000),
	images: gentle(readImages, 2000, 60000), story: gentle(readStory, 1500, 10000), once: gentle(readOnce, 1000, 10000),
	objects: gentle(readObjects, 500, 10000), activity: gentle(readActivity, 3000, 10000), audit: gentle(readAudit, 1000, 30000),
	rollouts: gentle(readRollouts, 500, 10000),
};

export function readAll() {
	for (const read of [soon.status, soon.boots, soon.machines, soon.images, soon.once, soon.objects, soon.activity, soon.audit, soon.rollouts])
		read();
}

const NOTED_MS = 2500; /* so long may the cluster take to note a new machine */

function onEvent(kind, event) {
	if (kind === "reset" || kind === "cut")
		readAllAgain();
	if (kind === "cluster")
		soon.status();
	if (kind === "change") {
		soon.machines();
		soon.images();
		soon.objects();
		soon.audit();
		soon.once();
		soon.rollouts();
	}
	if (kind !== "machine" && kind !== "power")
		return;
	soon.boots();
	soon.activity();
	if (event.kind === "EVENT_BOOT_ONCE" || event.kind === "EVENT_PHONE_HOME")
		soon.once();
	if (event.kind === "EVENT_MACHINE_NEW")
		setTimeout(soon.machines, NOTED_MS);
	if (panelOf() && [event.mac, event.host].includes(panelOf().name))
		soon.story();
}

/* Events may have been missed. */
export function readAllAgain() {
	bootsReadAt = 0;
	readAll();
}

let begun = false;
export async function begin() {
	draw();
	if (!talk.token)
		return;
	await readStatus();
	if (!talk.token)
		return;
	ask("/me").then((me) => {
		seen.me = {name: me.name, role: me.role.replace("KEY_", "").toLowerCase()};
	}).catch(failed);
	readAll();
	readStory();
	if (begun)
		return;
	begun = true;
	listen(onEvent);
	setInterval(soon.status, 2000);
	setInterval(() => !document.hidden && draw(), 1000);
	setInterval(readAll, 60000);
	setInterval(() => seen.once.some(isPending) && soon.once(), 5000);
	setInterval(() => rollouts.all.some(isMoving) && soon.rollouts(), 1000);
	resumeTasks().catch(failed);
	const look = () => seen.status && tryNodes(seen.status).then(draw);
	setTimeout(look, 1500);
	setInterval(look, 60000);
}
