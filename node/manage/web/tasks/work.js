/* Uploads and tasks, and the list of their progress. Both exist on one node only, so their requests never fail over. */

import {h} from "../base/draw.js";
import {redrawing} from "../base/table.js";
import {capitalised, size} from "../base/words.js";
import {askConsent} from "../forms/consent.js";
import {act, errorText, say} from "../forms/question.js";
import {failed, readAll} from "../session/reading.js";
import {AGAIN_MS, ask, askNode, notAccepted, Refusal, sleep, talk} from "../session/talk.js";
import {draw} from "../view.js";
import {drawHostResults, drawRemarks, remarksOf, taskRefusal} from "./remarks.js";

/**
 * @typedef {object} Work
 * @property {string} title
 * @property {string} [subject] it replaces the ended work with the same subject; if not set, its title
 * @property {string} [state] running, done or failed
 * @property {string} [base] of its node
 * @property {string} [id] of its task, once that has started
 * @property {string} [upload] the id of its upload, which is discarded when its failure is dismissed
 * @property {string} [phase]
 * @property {number} [fraction]
 * @property {Api.Result} [result] of its task
 * @property {any[]} [results] for each host, if it has no task
 * @property {string} [log] what its task has printed
 * @property {Remark[]} [remarks] warnings, if it has no result
 * @property {boolean} [showsLog] the log explains a failure
 * @property {any} [error] why it failed
 * @property {string} [hint] what to do after its success
 * @property {boolean} [hasWarning] one of its notes is a warning
 * @property {boolean} [isLong] its success has details that take a while to read
 * @property {boolean} [isStopped] by the user
 * @property {boolean} [hasEnded] its node has said so
 * @property {() => any} [next] a button for the step that follows its success
 * @property {() => any} [remedy] a button, if any, for the step that follows its failure
 * @property {number} [serial]
 */

const PART_BYTES = 4 << 20, PART_MS = 120000, PATIENCE_MS = 60000, NOTICE_MS = 6000, NEXT_STEP_MS = 15000, LONG_MS = 30000;
/** @type {Set<Work>} */
const works = new Set();
let workCount = 0;
const BACKGROUND_TASKS = /^(image-|system-add|boot-|power-|host-remove)/;

/** @param {Work} work @returns {Remark[]} */
const remarksOfWork = (work) => (work.result ? remarksOf(work.result) : work.remarks || []);

/** @param {Work} work */
const isWarning = (work) => work.state === "done" && Boolean(work.hasWarning || remarksOfWork(work).some((remark) => !remark.isNote));

/** The error of work that changes nothing, so that its notice does not speak of a change.
 * @param {Error} error */
export const readFailure = (error) => new Refusal(0, {error: error.message});

/** A success goes away by itself, unless it has a warning, the user is reading or using it, or the page is hidden.
 * @param {Work} work that has ended */
function expire(work) {
	if (work.state !== "done" || isWarning(work))
		return;
	setTimeout(() => {
		if (document.hidden || document.querySelector(`.works > [data-serial="${work.serial}"] :is(:focus-visible, summary:hover, details[open])`))
			expire(work);
		else if (works.has(work))
			dismiss(work);
		draw();
	}, work.isLong ? LONG_MS : work.next || work.hint ? NEXT_STEP_MS : NOTICE_MS);
}

/** Removes the notices that a new attempt makes obsolete. Their uploads are kept for that attempt.
 * @param {string} subject */
export function forgetWorks(subject) {
	for (const work of works)
		if (work.state !== "running" && (work.subject || work.title) === subject)
			dismiss(Object.assign(work, {upload: ""}));
}

/** @param {Work} work */
export function addWork(work) {
	forgetWorks(work.subject || work.title);
	works.add(Object.assign(work, {serial: ++workCount}));
	expire(work);
	draw();
	return work;
}

/** A success that needs no further step.
 * @param {string} title */
export function notify(title) {
	if (!title)
		return;
	addWork({title, state: "done"});
	say(title);
}

/** Opens the form of failed work again, with its error. The new attempt replaces that work.
 * @param {Work} work @param {() => Question | Promise<Question>} load */
export const retryButton = (work, load) => act("operator", "Try again…", async () => {
	const form = await load();
	return {...form, refused: work.error, run: async (values, draft) => {
		const message = await form.run(values, draft);
		forgetWorks(work.subject || work.title);
		return message;
	}};
}, ".plain");

/** Repeats an idempotent request while the node is unreachable, or until the user has signed in again.
 * @param {Work} work @param {string} path @param {object} options */
async function askPatiently(work, path, options) {
	for (const end = Date.now() + PATIENCE_MS; ; await sleep(AGAIN_MS)) {
		while (!talk.token)
			await sleep(AGAIN_MS);
		try {
			return await askNode(work.base, path, options);
		} catch (error) {
			if (error.status !== 401 && (error instanceof Refusal || Date.now() > end || work.isStopped))
				throw error;
		}
	}
}

/** The same for the same file, so that choosing it again resumes its upload.
 * @param {File} file */
async function uploadKey(file) {
	const sample = new Blob([`${file.name}/${file.size}/${file.lastModified}/`, file.slice(0, PART_BYTES), file.slice(-PART_BYTES)]);
	return new Uint32Array(await crypto.subtle.digest("SHA-256", await sample.arrayBuffer())).join("-");
}

/** Returns the upload's id.
 * @param {Work} work @param {File} file @returns {Promise<string>} */
export async function sendFile(work, file) {
	const confirmLeaving = (/** @type {Event} */ event) => event.preventDefault();
	addEventListener("beforeunload", confirmLeaving);
	try {
		let upload = await askNode(work.base, "/uploads", {method: "POST", body: {file: file.name, bytes: file.size}, headers: {"Idempotency-Key": await uploadKey(file)}});
		while (upload.received < file.size && !work.isStopped) {
			Object.assign(work, {phase: `uploading, ${size(upload.received)} of ${size(file.size)}`, fraction: upload.received / file.size});
			draw();
			upload = await askPatiently(work, `/uploads/${upload.id}?offset=${upload.received}`,
				{method: "PUT", body: file.slice(upload.received, upload.received + PART_BYTES), answerMs: PART_MS});
		}
		if (!work.isStopped)
			return upload.id;
	} catch (error) {
		if (error instanceof Refusal)
			throw error;
	} finally {
		removeEventListener("beforeunload", confirmLeaving);
	}
	throw new Refusal(0, {error: "The upload was interrupted, or the file has changed. Choose the file again: on the same node, the upload resumes."});
}

/** @param {string} base @param {string} id */
export const discardUpload = (base, id) => askNode(base, `/uploads/${id}`, {method: "DELETE"}).catch(failed);

/** Until the task has ended; throws if it failed.
 * @param {Work} work */
async function followTask(work) {
	for (let waitMs = 200; ; waitMs = Math.min(AGAIN_MS, 1.5 * waitMs)) {
		await sleep(waitMs);
		/* DELETE returns the task too, even if it has just ended. */
		/** @type {Api.Task} */
		const task = await askPatiently(work, `/tasks/${work.id}`, {method: work.isStopped ? "DELETE" : "GET"}).catch((error) => {
			throw new Refusal(0, {error: `The outcome is unknown, so check what was changed before you repeat this. ${capitalised(error.message)}.`});
		});
		/* A task may have no result yet. */
		const result = {warnings: [], notes: [], errors: [], ...task.result}, {phase, done, total} = result.progress || {};
		Object.assign(work, {result, log: (task.output + task.messages).trim(), phase, fraction: total > 0 ? done / total : undefined});
		work.hasEnded = task.state !== "running";
		draw();
		if (task.state === "failed")
			throw taskRefusal(task.code, result, work.log);
		if (task.state === "done")
			return work;
	}
}

/** It is sent to one node only, which has its upload and its result. If it needs a confirmation, the operator is asked, and it runs again.
 * @param {string} kind @param {Values} body @param {Work} work @returns {Promise<Work>} */
export async function runTask(kind, body, work = {title: "", base: talk.base}) {
	work.id = (await askNode(work.base, `/run/${kind}`, {method: "POST", body, headers: {"Idempotency-Key": crypto.randomUUID()}})).id;
	return followTask(work).catch(async (error) => {
		const question = error.result?.confirmation;
		if (!question || body.yes)
			throw error;
		const warnings = remarksOf(error.result).filter((one) => !one.isNote);
		const harms = warnings.some((one) => one.code === question.code) ? warnings : [question];
		if (!await askConsent(harms))
			throw notAccepted(harms);
		askNode(work.base, `/tasks/${work.id}`, {method: "DELETE"}).catch(failed);
		return runTask(kind, {...body, yes: true}, work);
	});
}

/** Lists the work while it runs, and until its result is dismissed. Returns no message, for Question.run.
 * @param {Work} work @param {(work: Work) => Promise<any>} run */
export function inBackground(work, run) {
	addWork(Object.assign(work, {state: "running", base: talk.base}));
	run(work).then(() => ({state: "done"}), (error) => ({state: "failed", error})).then((result) => {
		expire(Object.assign(work, result));
		say(`${work.title}: ${work.state}`);
		readAll(true);
		draw();
	});
	return "";
}

let areTasksResumed = false;

/* Lists the tasks that were started before the page was loaded. */
export async function resumeTasks() {
	if (areTasksResumed)
		return;
	const {tasks} = await ask("/tasks"), listed = new Set([...works].map((work) => work.id));
	areTasksResumed = true;
	for (const task of tasks)
		if (task.state !== "done" && BACKGROUND_TASKS.test(task.kind) && !listed.has(task.id))
			inBackground({title: `${task.kind} ${task.subject}`.trim(), id: task.id}, followTask);
}

/** @param {Work} work @returns {Question} */
const stopQuestion = (work) => ({
	title: `Stop: ${work.title}`, text: "What it has done so far is not undone. Machines that are armed stay armed.", yes: "Stop", danger: true,
	run: async () => {
		work.isStopped = true;
		return "";
	},
});

/** @param {Work} work */
export function dismiss(work) {
	works.delete(work);
	if (work.upload && work.hasEnded && work.state === "failed")
		discardUpload(work.base, work.upload);
	if (work.id && work.hasEnded)
		askNode(work.base, `/tasks/${work.id}`, {method: "DELETE"}).catch(failed);
}

/** @param {Work} work */
function drawWork(work) {
	const isRunning = work.state === "running", isPlain = work.state === "done" && !(isWarning(work) || work.next || work.hint || work.isLong);
	return h(`li.${work.state}`, {"key": `${work.serial} ${work.state}`, "data-serial": work.serial, "data-warning": isWarning(work), "data-plain": isPlain},
		h("div.top", {}, h("span", {}, h("b", {}, work.title), work.base !== undefined && h("span.tag", {}, (isRunning && work.phase) || work.state)),
			work.state === "done" && work.next?.(), work.state === "failed" && work.remedy?.(),
			isRunning ? act("operator", "Stop…", () => stopQuestion(work), ".plain") : h("button.plain", {onclick: redrawing(() => dismiss(work))}, "Dismiss")),
		isRunning && h("progress", {key: String(work.fraction === undefined), "aria-label": work.title, ...(work.fraction !== undefined && {value: work.fraction})}),
		work.error && h("p.bad.lines", {key: "error"}, errorText(work.error)), work.state === "done" && work.hint && h("p", {key: "hint"}, work.hint),
		drawRemarks(remarksOfWork(work).filter((remark) => !isRunning || !remark.isNote)), drawHostResults(work.results || work.result?.results || []),
		work.log && h("details", {key: "log", open: work.state === "failed" && work.showsLog}, h("summary", {}, "Log"), h("pre", {tabindex: "0"}, work.log)));
}

/* The strip is low, so the newest notice comes first. */
export const drawWorks = () => h("ul.works", {key: "works", "aria-label": "Tasks"}, [...works].reverse().map(drawWork));
