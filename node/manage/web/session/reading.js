/* What the page reads from the cluster, and when. */

import {readAudit} from "../audit.js";
import {readActivity} from "../boots/graphs.js";
import {panelOf, readStory} from "../boots/story.js";
import {readObjects} from "../forms/objects.js";
import {say} from "../forms/question.js";
import {isAwaited} from "../hosts/installations.js";
import {isMoving, readRollouts, rollouts} from "../hosts/rollouts.js";
import {readLeases} from "../leases.js";
import {readMachines} from "../machines/listing.js";
import {resumeTasks} from "../tasks/work.js";
import {draw, nowMs, seen, verdict} from "../view.js";

import {readList} from "./lists.js";
import {ask, learnNodes, listen, Refusal, talk, tryNodes} from "./talk.js";

/* A read has failed. The page already shows an ended session or a silent node, and reads again later. */
export function failed() {
	draw();
}

/** The summary contains durations, so it is spoken only when this changes.
 * @param {Api.Status} status */
const statesOf = (status) => [status.health, ...status.nodes.map((node) => node.state)].join();

let hasStatusFailed = false;

async function readStatus() {
	try {
		const status = await ask("/status", {answerMs: 3000});
		const isNews = !seen.status || statesOf(seen.status) !== statesOf(status);
		Object.assign(seen, {status, statusAt: Date.now(), ahead: status.cluster_ms - Date.now()});
		learnNodes(status);
		document.title = `${verdict().level === "good" ? "" : "! "}${status.cluster}`;
		if (isNews)
			say(verdict().text);
		if (hasStatusFailed)
			readAll(true);
		hasStatusFailed = false;
		draw();
	} catch {
		hasStatusFailed = true;
		failed();
	}
}

async function readMe() {
	const me = await ask("/me");
	seen.me = {name: me.name, role: me.role.replace("KEY_", "").toLowerCase()};
	draw();
}

const BOOTS_KEPT = 500;
let bootsReadAt = 0; /* 0: all of them are to be read */

/** Replaces what was known of it: its start moves back when another node reports an earlier step.
 * @param {Api.Boot} boot */
function keepBoot(boot) {
	for (const [key, known] of seen.boots)
		if (known.mac === boot.mac && known.started_ms <= boot.newest_ms && boot.started_ms <= known.newest_ms)
			seen.boots.delete(key);
	seen.boots.set(`${boot.mac} ${boot.started_ms}`, boot);
}

/* A boot that comes to a standstill, or makes way for another, tells no new step: it is read again for as long as it could go on. */
const STANDSTILL_MS = 660000;

function bootsSince() {
	const silent =
		[...seen.boots.values()]
			.filter((boot) => boot.state === "BOOT_INSTALLING" ||
					(boot.state === "BOOT_RUNNING" && nowMs() - boot.newest_ms < STANDSTILL_MS))
			.map((boot) => nowMs() - boot.newest_ms);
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
		seen.boots =
			new Map([...seen.boots].sort((a, b) => b[1].started_ms - a[1].started_ms).slice(0, BOOTS_KEPT));
	bootsReadAt = began;
	seen.bootsRead = true;
	draw();
}

/** A machine may have been declared since its boot was read. */
async function readBootNames() {
	if ([...seen.boots.values()].every((boot) => boot.host))
		return;
	const {boots} = await ask(`/boots?limit=${seen.boots.size}`);
	const names = new Map(boots.map(({mac, host, machine_name}) => [mac, {host, machine_name}]));
	seen.boots.forEach((boot) => Object.assign(boot, names.get(boot.mac)));
	draw();
}

async function readOnce() {
	const before = seen.once;
	seen.once = await readList("/boot-once?next_boots=true", "once", "host");
	if (seen.once !== before)
		soon.machines();
	draw();
}

export async function readImages() {
	const [{images}, {image_versions: versions}] =
		await Promise.all([ask("/images"), ask("/image-versions", {answerMs: 20000})]);
	Object.assign(seen, {images, versions});
	draw();
}

/** Read soon, and not again before so long has passed as the last time took ten times over, at most mostMs: a busy cluster is
 * not made busier. A call during a read causes another read, because that one may miss the change. An urgent call
 * does not wait. A read that the cluster did not answer is still wanted, and its duration says nothing about its cost.
 * @param {() => Promise<void>} read @param {number} leastMs @param {number} mostMs */
function gentle(read, leastMs, mostMs) {
	let timer = 0, notBefore = 0, wanted = false, isReading = false;
	return function schedule(isUrgent = false) {
		wanted = true;
		if (isUrgent) {
			notBefore = 0;
			clearTimeout(timer);
			timer = 0;
		}
		if (timer || isReading)
			return;
		timer = setTimeout(async () => {
			let began = Date.now();
			[timer, notBefore, wanted, isReading] = [0, began, false, true];
			if (talk.token && !document.hidden)
				await read().catch((error) => {
					wanted ||= !(error instanceof Refusal) || error.status >= 500;
					began = Date.now();
					failed();
				});
			if (notBefore > 0)
				notBefore = Date.now() + Math.max(leastMs, Math.min(mostMs, 10 * (Date.now() - began)));
			isReading = false;
			if (wanted)
				schedule();
		}, Math.max(150, notBefore - Date.now()));
	};
}

/* Everything that the page needs is read through this table, so that no failed read is the last one. */
export const soon = {
	me: gentle(readMe, 300, 1000),
	status: gentle(readStatus, 300, 1000),
	boots: gentle(readBoots, 700, 10000),
	bootNames: gentle(readBootNames, 5000, 60000),
	machines: gentle(readMachines, 1000, 60000),
	leases: gentle(readLeases, 3000, 60000),
	images: gentle(readImages, 2000, 60000),
	story: gentle(readStory, 1500, 10000),
	once: gentle(readOnce, 1000, 10000),
	objects: gentle(readObjects, 500, 10000),
	activity: gentle(readActivity, 3000, 10000),
	audit: gentle(readAudit, 1000, 30000),
	rollouts: gentle(readRollouts, 500, 10000),
	tasks: gentle(resumeTasks, 1000, 10000),
};

/** The user's own change is urgent. */
export function readAll(isUrgent = false) {
	for (const read of Object.values(soon))
		read(isUrgent);
}

const NOTED_MS = 2500; /* so long may the cluster take to note a new machine */

/** @param {string} kind @param {Api.Event & {host: string}} event */
function onEvent(kind, event) {
	if (kind === "reset" || kind === "cut")
		readAllAgain();
	if (kind === "cluster")
		soon.status();
	if (kind === "change") {
		soon.machines();
		soon.leases();
		soon.story();
		soon.bootNames();
		soon.images();
		soon.objects();
		soon.audit();
		soon.once();
		soon.rollouts();
	}
	if (kind !== "machine" && kind !== "power")
		return;
	soon.boots();
	soon.leases();
	soon.activity();
	if (event.kind === "EVENT_BOOT_ONCE" || event.kind === "EVENT_PHONE_HOME")
		soon.once();
	if (event.kind === "EVENT_MACHINE_NEW")
		[soon.machines, soon.story, soon.boots].forEach((read) => setTimeout(read, NOTED_MS));
	const panel = panelOf();
	if (panel && [event.mac, event.host].includes(panel.name))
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
	readAll();
	if (begun)
		return;
	begun = true;
	listen(onEvent);
	setInterval(soon.status, 2000);
	setInterval(() => !document.hidden && draw(), 1000);
	setInterval(readAll, 60000);
	setInterval(() => seen.once.some(isAwaited) && soon.once(), 5000);
	setInterval(() => rollouts.all.some(isMoving) && soon.rollouts(), 1000);
	const look = () => seen.status && tryNodes(seen.status).then(draw);
	setTimeout(look, 1500);
	setInterval(look, 60000);
}
