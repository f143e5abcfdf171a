/* How the page talks to the cluster: with one node as long as that answers, then with the next. */

import {factOf, refusalText} from "../base/messages.js";
import {clock, isIp6} from "../base/words.js";
import {askConsent} from "../forms/consent.js";
import {addWork, forgetWorks} from "../tasks/work.js";
import {draw} from "../view.js";

export const ANSWER_MS = 5000, SILENT_MS = 15000, AGAIN_MS = 1000;
const TOKEN_PLACE = "pxecluster-token";

export const talk = {
	token: "",
	refusal: "", /* why the last token was not accepted */
	base: "", /* of the node that we talk to: "" is where the page came from */
	name: "", /* its name */
	nodes: new Map(), /* name -> {base, state: "" (not tried), "good", "refused"} */
	lostAt: 0, /* since when nobody answers; 0: somebody does */
	moved: null, /* {text, at} of the last change of `name` or `base` */
};

export class Refusal extends Error {
	/** @param {number} status @param {Partial<Omit<Api.Error, "flaws">> & {flaws?: Flaw[], result?: Api.Result}} answer */
	constructor(status, answer) {
		super(refusalText({...answer, flaws: []}) || `the node returned HTTP ${status} without a message`);
		this.status = status;
		this.code = answer?.code;
		/** @type {Flaw[]} */
		this.flaws = answer?.flaws?.length > 0 ? answer.flaws : [{field: answer?.field, error: this.message, cause: answer?.cause, object: answer?.object}];
		this.harms = answer?.harms;
		this.result = answer?.result; /* of a failed task */
	}
}
class Unreachable extends Error {
	message = "No node responds.";
}

/** @param {{text: string, fact?: string}[]} harms */
export const notAccepted = (harms) => new Refusal(400, {error: ["This was not done, because you did not accept:", ...harms.map(factOf)].join("\n")});

/** The token of a sign-in link. Any other text is returned as it is.
 * @param {string} text */
export const tokenOf = (text) => text.replace(/^.*#token=/, "").trim();

/** Takes a token out of the address at once, so that it stays neither in the history nor in a copied link. Returns true if there was one.
 * @param {string} url that replaces the address */
export function takeToken(url = location.pathname) {
	const isGiven = /^#token=./.test(location.hash);
	if (isGiven) {
		sessionStorage.setItem(TOKEN_PLACE, tokenOf(location.hash));
		history.replaceState(null, "", url);
	}
	talk.token = sessionStorage.getItem(TOKEN_PLACE) || "";
	return isGiven;
}

export function setToken(token) {
	talk.token = token;
	if (token)
		sessionStorage.setItem(TOKEN_PLACE, token);
	else
		sessionStorage.removeItem(TOKEN_PLACE);
}

export const sleep = (ms) => new Promise((done) => setTimeout(done, ms));

function request(base, path, options, answerMs) {
	/* fetch() refuses other characters, such as the ellipsis of a shortened link, as if the network had failed. */
	const headers = {Authorization: `Bearer ${talk.token.replace(/[^ -~]/g, "?")}`, ...options.headers};
	return fetch(`${base}/api/v1${path}`, {...options, headers, cache: "no-store", credentials: "omit", referrerPolicy: "no-referrer",
		signal: options.signal || /** @type {any} */ (AbortSignal).timeout(answerMs)});
}

/* Through a tunnel or a relay on this machine there is one way only, and whoever made it decides where it leads. */
const hasOneWay = () => ["localhost", "127.0.0.1"].includes(location.hostname);

/* The other nodes, those that are known to answer this browser first. */
function otherBases(base) {
	const all = [{base: "", state: "good"}, ...(hasOneWay() ? [] : talk.nodes.values())];
	const rank = {good: 0, "": 1, refused: 2};
	const others = all.filter((one) => one.base !== base).sort((a, b) => rank[a.state] - rank[b.state]);
	return [...new Set(others.map((one) => one.base))];
}

/** The node whose own address this is. A service address has none.
 * @param {string} base */
const nodeAt = (base) => [...talk.nodes].find(([, node]) => node.base === base)?.[0];

/** Records which node answers. The notice says only what the browser has seen; whether a node has failed is for the cluster to say.
 * @param {string} base @param {string} name */
function nowWith(base, name) {
	const at = Date.now(), address = new URL(talk.base || location.origin).hostname;
	if (talk.name && name && base !== talk.base)
		talk.moved = {at, text: `The connection to ${nodeAt(talk.base) ?? address} was lost at ${clock(at)}; now connected to ${name}.`};
	else if (talk.name && name && name !== talk.name)
		talk.moved = {at, text: `The address ${address} moved from ${talk.name} to ${name} at ${clock(at)}.`};
	Object.assign(talk, {base, name});
}

/* Whoever notices first that the node is silent looks for another one; the others wait for that. */
let looking = null;
function moveOn(from) {
	if (talk.base !== from)
		return Promise.resolve();
	looking = looking || (async () => {
		for (const base of [...otherBases(from), from]) {
			try {
				const answer = await request(base, "/status", {}, 2500);
				if (answer.status >= 500)
					continue;
				const status = answer.ok ? await answer.json() : {node: ""};
				nowWith(base, status.node);
				talk.lostAt = 0;
				return;
			} catch {
				/* the next one */
			}
		}
		talk.lostAt = talk.lostAt || Date.now();
		throw new Unreachable();
	})().finally(() => {
		looking = null;
	});
	return looking;
}

/** One request to one node. The body is JSON, or a Blob.
 * @param {string} base @param {string} path
 * @param {{method?: string, body?: any, headers?: object, answerMs?: number, onHeaders?: (headers: Headers) => void}} options */
export async function askNode(base, path, {method = "GET", body, headers, answerMs = method === "GET" ? ANSWER_MS : 20000, onHeaders}) {
	const isJson = body !== undefined && !(body instanceof Blob);
	const token = talk.token;
	const answer = await request(base, path, {method, headers: {...headers, ...(isJson && {"Content-Type": "application/json"})}, body: isJson ? JSON.stringify(body) : body}, answerMs);
	const text = await answer.text(), read = text ? JSON.parse(text) : null;
	if (answer.status === 401 && token && token === talk.token) {
		talk.refusal = read?.error || "";
		setToken("");
		draw();
	}
	if (!answer.ok)
		throw new Refusal(answer.status, read);
	onHeaders?.(answer.headers);
	return read;
}

/* pxectl's exit codes, which refusals and tasks have too. */
export const CODE_CONFLICT = 7, CODE_UNKNOWN = 8;
/** These statuses judge the change itself, so they hold for every attempt. The others describe one node at one moment. */
const VERDICTS = [400, 404, 409, 412];

/** Ask the cluster. A change has an id of its own, so that the next node does not make it twice. If it succeeds with warnings, they
 * are listed, with the button that options.remedy() returns, unless the caller shows them (options.showsWarnings). They replace the earlier ones of
 * options.subject.
 * @template {string} P @template {string} [M="GET"] @param {P} path @param {Values & {method?: M}} options @returns {Promise<Api.Reply<M, P>>} */
export async function ask(path, options = {}) {
	const headers = {...options.headers, ...(options.method && {"Idempotency-Key": crypto.randomUUID()})};
	let mayBeApplied = false;
	for (let tries = 0; ; tries++) {
		const base = talk.base;
		try {
			const read = await askNode(base, path, {...options, headers});
			talk.lostAt = 0;
			if (options.subject)
				forgetWorks(options.subject);
			if (options.method && read?.warnings && !options.showsWarnings)
				addWork({title: "Saved with a warning", subject: options.subject || path, state: "done", remarks: read.warning_details, next: options.remedy});
			return read;
		} catch (error) {
			const isRefusal = error instanceof Refusal;
			if (isRefusal && error.harms) {
				if (!await askConsent(error.harms))
					throw notAccepted(error.harms);
				return /** @type {any} */ (ask(`${path}${path.includes("?") ? "&" : "?"}yes=true`, options));
			}
			if (tries >= 3 || (isRefusal && ![503, 504].includes(error.status))) {
				if (mayBeApplied && isRefusal && !VERDICTS.includes(error.status))
					throw new Refusal(504, {error: "An attempt was not answered, so the change may or may not have been applied: check, then try again."});
				throw isRefusal ? error : new Unreachable();
			}
			mayBeApplied ||= Boolean(options.method) && (!isRefusal || error.code === CODE_UNKNOWN);
			await (isRefusal ? sleep(AGAIN_MS) : moveOn(base));
		}
	}
}

/* Learn the nodes' addresses. The port is the one that this page came from. */
export function learnNodes(status) {
	/* The status may be a late reply from the previous address. */
	nowWith(talk.base, nodeAt(talk.base) ?? status.node);
	for (const node of status.nodes) {
		const origin = `${location.protocol}//${isIp6(node.address) ? `[${node.address}]` : node.address}${location.port ? `:${location.port}` : ""}`;
		const base = origin === location.origin ? "" : origin, known = talk.nodes.get(node.name);
		if (!known || known.base !== base)
			talk.nodes.set(node.name, {base, state: ""});
	}
	for (const name of talk.nodes.keys())
		if (!status.nodes.some((node) => node.name === name))
			talk.nodes.delete(name);
}

/* Would the others answer this browser? A node that the cluster calls well but that the browser does not get to has, most
 * likely, a certificate that the browser does not trust: better known before it is needed. */
export async function tryNodes(status) {
	if (hasOneWay())
		return;
	for (const node of status.nodes) {
		const known = talk.nodes.get(node.name);
		if (node.name === talk.name || node.state === "down")
			continue;
		try {
			await request(known.base, "/status", {}, ANSWER_MS);
			known.state = "good";
		} catch {
			known.state = "refused";
		}
	}
}

/* Events as they come, for ever; from where they were when a node is lost. on(kind, event). */
export async function listen(on) {
	let lastId = "";
	for (;;) {
		while (!talk.token)
			await sleep(AGAIN_MS);
		const stop = new AbortController();
		let timer = setTimeout(() => stop.abort(), ANSWER_MS);
		try {
			const answer = await request(talk.base, "/events", {signal: stop.signal, headers: lastId ? {"Last-Event-ID": lastId} : {}}, 0);
			if (!answer.ok)
				throw new Refusal(answer.status, null);
			const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
			let held = "";
			for (;;) {
				clearTimeout(timer);
				timer = setTimeout(() => stop.abort(), SILENT_MS);
				const {done, value} = await reader.read();
				if (done)
					break;
				const parts = (held + value).split("\n\n");
				held = parts.pop();
				for (const part of parts) {
					const fields = Object.fromEntries(part.split("\n").map((line) => {
						const colon = line.indexOf(":");
						return [line.slice(0, colon), line.slice(colon + 1).trimStart()];
					}));
					lastId = fields.id || lastId;
					if (fields.data)
						on(fields.event, JSON.parse(fields.data));
				}
			}
		} catch {
			/* the node is lost, or refuses: whoever asks it next finds another one */
		}
		clearTimeout(timer);
		on("cut", null);
		await sleep(AGAIN_MS);
	}
}
