/* Finds the fields at fault when the cluster refuses an object because of another one. Such a refusal is only a sentence, so the causes are
 * looked up in the cluster's data. The cluster alone decides what is refused. */

import {canonical, isIp6, macSpellings} from "../base/words.js";
import {namesOf} from "../hosts/bulk.js";
import {isPending} from "../hosts/machines.js";
import {imageQuestion} from "../images/images.js";
import {readImages, readMachines, readOnce} from "../session/reading.js";
import {CODE_CONFLICT, CODE_INVALID, CODE_NOT_FOUND, Refusal} from "../session/talk.js";
import {seen} from "../view.js";
import {objectsOf} from "./choices.js";
import {addQuestion, editQuestion, kindOf, readObjects} from "./objects.js";
import {flawed, offer} from "./question.js";

/** @param {string} text an address of either family @returns {bigint | null} IPv6 addresses lie above all IPv4 addresses */
function ipNumber(text) {
	if (/^\d{1,3}(\.\d{1,3}){3}$/.test(text))
		return text.split(".").reduce((sum, part) => (sum << 8n) + BigInt(part), 0n);
	const [head, tail = []] = canonical(text).split("::").map((half) => half.split(":").filter(Boolean));
	const groups = [...head, ...Array(Math.max(0, 8 - head.length - tail.length)).fill("0"), ...tail];
	return isIp6(text) && groups.every((group) => /^[0-9a-f]{1,4}$/.test(group)) ? groups.reduce((sum, group) => (sum << 16n) + BigInt(`0x${group}`), 1n) : null;
}

/** The first and last address of a network, a range or one address.
 * @param {string} text @returns {bigint[] | null} */
function ipSpan(text) {
	const [range, length] = text.split("/"), [first, last = first] = range.split("-").map((part) => ipNumber(part.trim()));
	const hostBits = length === undefined ? 0 : (isIp6(range) ? 128 : 32) - Number(length);
	return first !== null && last !== null && Number.isInteger(hostBits) && hostBits >= 0 ? [first, last | ((1n << BigInt(hostBits)) - 1n)] : null;
}

/** @param {string} a @param {string} b */
function overlaps(a, b) {
	const [one, other] = [a, b].map(ipSpan);
	return Boolean(one && other) && one[0] <= other[1] && other[0] <= one[1];
}

/** @param {any} value a text, a list or a map @returns {string[]} */
const itemsOf = (value) => Object.values(typeof value === "string" ? [value] : value || []).flatMap((item) => item.split(",")).map((item) => item.trim()).filter(Boolean);

/** @param {string} plural @param {string} name */
export const editOffer = (plural, name, role = "viewer") => offer(role, `Open ${kindOf(plural).noun} ${name}…`, () => editQuestion(kindOf(plural), name));

/** @param {string} plural @param {string} name */
export const addOffer = (plural, name = "") => (plural === "images" ? offer("operator", `Upload image ${name}…`, () => imageQuestion(false, {name}))
	: offer("operator", `Add ${name ? "" : "a "}${kindOf(plural).noun}${name && ` ${name}`}…`, () => addQuestion(kindOf(plural), {name})));

/** @param {Field[]} fields @param {Values} values @returns {Flaw[]} */
function missingReferences(fields, values) {
	return fields.filter((field) => field.refers).flatMap(({name: field, refers, builtin}) => itemsOf(values[field]).map((item) => item.split("@")[0])
		.filter((name) => ![...namesOf(objectsOf(refers)), ...builtin, "none"].includes(name))
		.map((name) => ({field, error: `There is no ${refers.slice(0, -1)} ${name}. Choose another one, or add it.`, offer: addOffer(refers, name)})));
}

/** @param {string} field @param {string[]} items @param {Values[]} others @param {(host: Values, item: string) => boolean} has @returns {Flaw[]} */
const takenByHosts = (field, items, others, has) => items.flatMap((item) => others.filter((host) => has(host, item))
	.map((host) => ({field, error: `${item} belongs to host ${host.name}.`, offer: editOffer("hosts", host.name)})));

/** @param {Values} host @param {string} ip */
const reserves = (host, ip) => [host.ip, ...host.more_ip].includes(canonical(ip));

/** @param {string} field @param {string} span @returns {Flaw[]} */
const outsideSubnets = (field, span) => (!ipSpan(span) || objectsOf("subnets").some((subnet) => overlaps(subnet.cidr, span)) ? []
	: [{field, error: `${span} is in no subnet. Correct it, or add the subnet.`, offer: addOffer("subnets")}]);

/** @type {Record<string, (values: Values, others: Values[], refusal: string) => Flaw[]>} */
const CONFLICTS = {
	hosts: (values, others, refusal) => {
		const ips = itemsOf(values.ip), own = [...objectsOf("subnets").map((subnet) => subnet.gateway), ...seen.status.service.map((/** @type {Values} */ one) => one.ip),
			...seen.status.nodes.map((/** @type {Values} */ node) => node.address)];
		const found = [...takenByHosts("mac", itemsOf(values.mac), others, (host, mac) => host.mac.some((/** @type {string} */ one) => macSpellings(mac).includes(one.replaceAll(":", "")))),
			...takenByHosts("uuid", itemsOf(values.uuid), others, (host, uuid) => host.uuid === uuid.toLowerCase()),
			...takenByHosts("ip", ips, others, reserves), ...ips.flatMap((ip) => outsideSubnets("ip", ip))];
		return found.length === 0 && ips.some((ip) => own.includes(canonical(ip))) ? [{field: "ip", error: refusal}] : found;
	},
	subnets: (values, others, refusal) => [...takenByHosts("gateway", itemsOf(values.gateway), seen.hosts, reserves),
		...others.filter((other) => overlaps(other.cidr, values.cidr || "")).slice(0, 1).map((other) => ({field: "cidr", error: refusal, offer: editOffer("subnets", other.name)}))],
	pools: ({range = "", subnet}, others, refusal) => {
		const home = objectsOf("subnets").find((one) => one.name === subnet), other = others.find((one) => overlaps(one.range, range));
		if (home && !range.split("-").every((/** @type {string} */ end) => overlaps(home.cidr, end)))
			return [{field: "range", error: `The range must lie in subnet ${home.name}, which is ${home.cidr}.`}];
		return other ? [{field: "range", error: refusal, offer: editOffer("pools", other.name)}] : outsideSubnets("range", range);
	},
};

/* The cause of a refusal may be newer than what the page has read. */
export const readReferences = () => Promise.allSettled([readObjects(), readImages(), readMachines(), readOnce()]);

/** Returns the error with the flaws that explain it, if any are found.
 * @param {any} error @param {string} plural @param {Field[]} fields @param {Values} values @param {string} [edited] the name of the object, unless it is new */
export async function explained(error, plural, fields, values, edited) {
	if (!(error instanceof Refusal) || ![CODE_INVALID, CODE_NOT_FOUND, CODE_CONFLICT].includes(error.code))
		return error;
	await readReferences();
	const others = objectsOf(plural).filter((one) => one.name !== edited);
	const taken = others.filter((one) => one.name === values.name).map(({name}) =>
		({field: "name", error: `There is already a ${kindOf(plural).noun} ${name}. Choose another name.`, offer: editOffer(plural, name)}));
	const isLocated = error.flaws.some((/** @type {Flaw} */ flaw) => flaw.field);
	const found = [...taken, ...missingReferences(fields, values), ...(isLocated ? [] : CONFLICTS[plural]?.(values, others.filter((one) => one.name !== values.name), error.message) || [])];
	if (found.length === 0)
		return error;
	return flawed(...found, ...error.flaws.filter((/** @type {Flaw} */ flaw) => flaw.field && !found.some((one) => one.field === flaw.field)));
}

/** What refers to an object, and so keeps it from being removed. Without `plural`, a user cannot be opened.
 * @param {string} noun @param {string} name @returns {{text: string, plural?: string, name?: string}[]} */
export function usersOf(noun, name) {
	const where = (/** @type {string} */ plural, /** @type {(object: Values) => any} */ uses) =>
		objectsOf(plural).filter(uses).map((one) => ({text: `${plural.slice(0, -1)} ${one.name}`, plural, name: one.name}));
	const boots = (/** @type {Values} */ one) => one?.profile === name || Object.values(one?.profiles || []).some((item) => (item.profile ?? item) === name);
	if (noun === "group")
		return [...where("pools", (pool) => [...pool.only || [], ...pool.except || []].includes(name)), ...where("hosts", (host) => host.groups.includes(name))];
	if (noun === "image")
		return where("profiles", (profile) => [profile.image, profile.disk_image].some((image) => image?.split("@")[0] === name));
	if (noun === "profile") {
		return [...(boots(seen.settings) ? [{text: "the cluster's settings"}] : []), ...["subnets", "groups", "hosts"].flatMap((plural) => where(plural, boots)),
			...where("profiles", (profile) => profile.name !== name && profile.menu?.items?.some(boots)),
			...seen.once.filter((once) => isPending(once) && once.profile === name).map((once) => ({text: `the next boot of host ${once.host}`}))];
	}
	if (noun !== "subnet")
		return [];
	const cidr = objectsOf("subnets").find((subnet) => subnet.name === name)?.cidr || "";
	return [...where("pools", (pool) => pool.subnet === name), ...where("hosts", (host) => [host.ip, ...host.more_ip].some((ip) => ip && overlaps(cidr, ip)))];
}
