/* The tab Leases. The node searches them, and sends one page in the order of their addresses. */

import {h} from "./base/draw.js";
import {drawSection} from "./base/table.js";
import {canonical, count, dateAndTime, duration} from "./base/words.js";
import {nameField, objectPath} from "./forms/objects.js";
import {act} from "./forms/question.js";
import {soon} from "./session/reading.js";
import {ask, Refusal} from "./session/talk.js";
import {ASKING, draw, linkTo, nowMs, seen} from "./view.js";

const LEASE_ROWS = 50;
const LEASES_ANSWER_MS = 30000;

/** `afters` has the last address of each earlier page of `search`. `rows` and `error` answer `path`.
 * @type {{search: string, afters: string[], path: string, rows: Api.Lease[], hasMore: boolean, error: string}} */
const leases = {
	search: "",
	afters: [],
	path: "",
	rows: [],
	hasMore: false,
	error: ""
};

/** One more lease than a page has shows whether another page follows. */
function leasesPath() {
	if (leases.search !== seen.typed)
		Object.assign(leases, {search: seen.typed, afters: []});
	const query = new URLSearchParams({limit: String(LEASE_ROWS + 1), after: leases.afters.at(-1) ?? ""});
	if (leases.search)
		query.set(leases.search.includes("/") ? "name" : "filter", canonical(leases.search));
	return /** @type {const} */ (`/leases?${query}`);
}

export async function readLeases() {
	if (seen.tab !== "leases")
		return;
	const path = leasesPath();
	try {
		const {leases: rows} = await ask(path, {answerMs: LEASES_ANSWER_MS});
		Object.assign(
			leases, {path, rows: rows.slice(0, LEASE_ROWS), hasMore: rows.length > LEASE_ROWS, error: ""});
	} catch (error) {
		if (!(error instanceof Refusal) || error.status !== 400)
			throw error;
		Object.assign(leases,
			{path, rows: [], hasMore: false, error: `The leases cannot be listed: ${error.message}.`});
	}
	draw();
}

/** A declared host keeps its addresses in other subnets.
 * @param {Api.Lease} lease @returns {Promise<Question>} */
async function reserveQuestion({ip, mac, host, hostname, reserved_ip: replaced}) {
	const title = `Reserve ${ip}`;
	const done = (/** @type {string} */ name) => `${ip} is reserved for ${name}.`;
	if (!host) {
		return {
			title,
			text: `This declares ${mac} as a host that always gets this address.`,
			yes: "Reserve",
			fields: [nameField("host")],
			values: {name: /^[a-z0-9][\w.-]{0,62}$/i.test(hostname) ? hostname.toLowerCase() : ""},
			run: async ({name}) => {
				await ask("/hosts", {method: "POST", body: {name, mac: [mac], ip}});
				return done(name);
			},
		};
	}
	const path = `${objectPath("hosts", host)}?view=form`;
	let etag = "";
	/** @type {Values} */
	const form = await ask(path, {onHeaders: (/** @type {Headers} */ all) => etag = all.get("ETag") ?? ""});
	const reserved = [form.ip ?? []].flat().flatMap((text) => text.split(/[,\s]+/));
	if (reserved.includes(ip))
		return {title, text: `${ip} is already reserved for ${host}.`};
	return {
		title,
		text: `The host ${host} then always gets this address${replaced ? ` instead of ${replaced}` : ""}.`,
		yes: "Reserve",
		run: async () => {
			const all = replaced ? reserved.map((one) => (one === replaced ? ip : one)) : [...reserved, ip];
			await ask(path, {method: "PATCH", body: {ip: all.join()}, headers: {"If-Match": etag}});
			return done(host);
		},
	};
}

/** A reservation is pending until the machine has leased that address.
 * @param {Api.Lease} lease */
export function reservationWords({ip, reserved_ip: reserved}) {
	return reserved && reserved !== ip ? `${reserved}, pending` : reserved;
}

/** @param {Api.Lease} lease */
function drawLease(lease) {
	const {ip, mac, host, hostname, subnet, state, expires_ms: endMs} = lease;
	const leftMs = endMs - nowMs();
	const isBound = state === "LEASE_BOUND";
	const reservation = reservationWords(lease), canReserve = isBound && mac && lease.reserved_ip !== ip;
	const expiry = leftMs > 0 ? `in ${duration(leftMs)}` : `${duration(-leftMs)} ago`;
	return h("tr", {key: ip}, [
		h("td.first.mono", {}, ip),
		h("td", {title: hostname}, hostname),
		h("td", {}, host && h("a.name", {href: linkTo(host)}, host)),
		h("td.mono", {}, mac),
		h("td.less", {}, subnet),
		h("td", {title: dateAndTime(endMs)}, expiry,
			!isBound && h("span.tag", {}, state.replace("LEASE_", "").toLowerCase())),
		h("td", {}, reservation && `reserved: ${reservation}`),
		h("td.n", {}, canReserve && act("operator", "Reserve…", () => reserveQuestion(lease), ".plain")),
	]);
}

function drawLeaseTable() {
	const titles = ["Host name", "Declared as", "MAC address", "Subnet", "Expires", "Reservation"];
	const heads = [
		h("th.first", {scope: "col"}, "Address"),
		titles.map((title) => h("th", {scope: "col"}, title)),
		h("td", {}),
	];
	return h("div.grid.inventory.leases", {key: "table", tabindex: "0"}, h("table", {"aria-label": "Leases"}, [
		h("thead", {}, h("tr", {}, heads)),
		h("tbody", {id: "lease-rows"}, leases.rows.map(drawLease)),
	]));
}

/** @param {boolean} isCurrent */
function drawLeasePager(isCurrent) {
	const {afters, rows, hasMore} = leases;
	const turnTo = (/** @type {string} */ text, /** @type {boolean} */ exists, /** @type {string[]} */ to) => {
		const onclick = () => {
			leases.afters = to;
			soon.leases(true);
			scrollTo(0, 0);
			draw();
		};
		return h("button", {disabled: !exists || !isCurrent, onclick}, text);
	};
	return h("div.tools.pager", {"key": "pager", "role": "group", "aria-label": "Pages"}, [
		turnTo("First", afters.length > 0, []),
		turnTo("Previous", afters.length > 0, afters.slice(0, -1)),
		turnTo("Next", hasMore, [...afters, rows.at(-1)?.ip ?? ""]),
		h("span.soft", {}, `Page ${afters.length + 1}`),
	]);
}

/** The previous rows stay until the node has answered, so that the table does not flicker. */
export function drawLeases() {
	const isCurrent = leases.path === leasesPath();
	const {rows, error, search, afters, hasMore} = leases;
	const empty = search ? "Nothing matches the search." : "No machine has a lease from this cluster.";
	const list = h("div", {"key": "rows", "id": "lease-list", "aria-busy": String(!isCurrent)}, [
		error && h("p.caution", {key: "error", role: "alert"}, error),
		rows.length > 0 ? drawLeaseTable() : !error && h("p.empty", {}, isCurrent ? empty : ASKING),
	]);
	const total =
		h("span.soft", {role: "status"}, isCurrent ? `${count(seen.status.leases, "lease")} in all` : ASKING);
	return drawSection("Leases", total, null, list, (hasMore || afters.length > 0) && drawLeasePager(isCurrent));
}
