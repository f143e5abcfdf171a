/* Tables and editors for the kinds of object that /fields describes. */

import {h} from "../base/draw.js";
import {drawEmpty, drawSection, drawTable, memo} from "../base/table.js";
import {capitalised} from "../base/words.js";
import {drawUsualWarning} from "../hosts/bulk.js";
import {readList} from "../session/lists.js";
import {ask, Refusal} from "../session/talk.js";
import {draw, isNarrow, matches, seen} from "../view.js";
import {CHOICES} from "./choices.js";
import {formFields} from "./fields.js";
import {draftOf, drawFields, labelOf} from "./form.js";
import {editOffer} from "./offers.js";
import {act, lacks, offer} from "./question.js";

/** @typedef {{noun: string, plural: string, fields: Field[]}} Kind */

/* Shown first in a form, even if they are not set. Other fields are under "More settings". */
const COMMON_FIELDS = new Set(["name", "mac", "ip", "groups", "bmc", "profile", "gateway", "dns", "subnet", "image", "kernel", "initrd", "iso", "args", "vars"]);
/** @type {Record<string, string>} */
const NAME_EXAMPLES = {host: "n01", group: "rack7", subnet: "lab", pool: "lab-dynamic", profile: "debian12"};
/** @param {string} noun @returns {Field} */
export const nameField = (noun) => ({name: "name", shape: "text", required: true, help: "Letters, digits, '-', '_' and '.'.", example: NAME_EXAMPLES[noun]});

/** @param {string} plural @returns {Kind} */
export const kindOf = (plural) => seen.kinds.find((kind) => kind.plural === plural);
/** @param {string} plural @param {string} name */
export const objectPath = (plural, name) => `/${plural}/${encodeURIComponent(name)}`;
/** @param {any} a @param {any} b */
export const isSame = (a, b) => JSON.stringify(a) === JSON.stringify(b);

/** A value of any shape on one line.
 * @param {any} value @returns {string} */
function valueText(value) {
	if (typeof value !== "object")
		return value || "";
	return (Array.isArray(value) ? value.map(valueText) : Object.entries(value).map(([name, item]) => `${name}=${valueText(item)}`)).join(", ");
}

/** A menu's answer depends on its items, so all answers are read together. */
export async function readEffects() {
	seen.effects = (await ask("/profiles?brief=true")).effects || [];
}

export async function readObjects() {
	if (seen.kinds.length === 0)
		seen.kinds = (await ask("/fields")).kinds.map((kind) => ({...kind, fields: formFields(kind.fields, CHOICES)}));
	for (const {plural} of seen.kinds.filter((kind) => kind.plural !== "hosts"))
		seen.objects[plural] = await readList(`/${plural}?view=form`, plural);
	seen.settings = await ask("/settings");
	if (seen.profiles !== seen.objects.profiles)
		await readEffects();
	seen.profiles = seen.objects.profiles;
	draw();
}

/* ---- editing */

/** @param {Field[]} fields @param {Values} values @returns {(draft: Values) => any} */
function objectForm(fields, values) {
	const first = fields.filter((field) => field.required || COMMON_FIELDS.has(field.name) || field.name in values), rest = fields.filter((field) => !first.includes(field));
	return (draft) => h("fieldset.bare", {disabled: lacks("operator")}, h("div.fields", {}, drawFields(first, draft)),
		h("details", {}, h("summary", {}, "More settings"), h("div.fields", {}, drawFields(rest, draft))),
		drawUsualWarning(draft.profile, ...(draft.profiles || []).map((/** @type {string[]} */ pair) => pair[1])),
		isSame(values.match, {}) && h("p.caution", {}, "This group has an empty match, which selects every machine."));
}

/** @param {Kind} kind @param {Values} body */
export async function addObject(kind, body) {
	const subject = objectPath(kind.plural, body.name);
	const {ip} = await ask(`/${kind.plural}?view=form`, {method: "POST", body, subject, remedy: () => editOffer(kind.plural, body.name)});
	return `Added ${kind.noun} ${body.name}${ip ? ` with the address ${ip}` : ""}.`;
}

/** @param {Kind} kind @param {Values} values @returns {Question} */
export function addQuestion(kind, values = {}) {
	const fields = [nameField(kind.noun), ...kind.fields];
	return {title: `Add a ${kind.noun}`, yes: "Add", wide: true, fields, values, body: objectForm(fields, values), run: (body) => addObject(kind, body)};
}

/** @param {string} path @returns {Promise<{etag: string, values: Values}>} */
async function readVersion(path) {
	let etag = "";
	const values = await ask(`${path}?view=form`, {onHeaders: (/** @type {Headers} */ headers) => {
		etag = headers.get("ETag");
	}});
	return {etag, values};
}

/** Takes another operator's changes into the values that this one has not edited; maps and records key by key. Each change is added to `notes`.
 * @param {string} label @param {any} before @param {any} mine @param {any} theirs @param {string[]} notes @returns {any} */
function merged(label, before, mine, theirs, notes) {
	if (isSame(before, theirs))
		return mine;
	if (typeof (before ?? theirs) === "object" && !Array.isArray(before ?? theirs)) {
		return Object.fromEntries(Object.keys({...before, ...theirs, ...mine})
			.map((key) => [key, merged(`${label} ${key}`, before?.[key], mine?.[key], theirs?.[key], notes)]).filter(([, value]) => value !== undefined));
	}
	const isEdited = !isSame(before, mine);
	notes.push(`${label} is now ${valueText(theirs) || "not set"}${isEdited ? "; saving again replaces that with your value" : ""}.`);
	return isEdited ? mine : theirs;
}

/** Only edited fields are sent, and only if the object is still as it was read.
 * @param {Kind} kind @param {string} name @returns {Promise<Question>} */
export async function editQuestion(kind, name) {
	const path = objectPath(kind.plural, name), {fields} = kind;
	let version = await readVersion(path);
	const run = async (/** @type {Values} */ values, /** @type {Values} */ draft) => {
		const before = version.values, old = draftOf(fields, before);
		const body = Object.fromEntries(fields.filter((field) => !isSame(old[field.name], draft[field.name]))
			.map(({name: key}) => [key, values[key] ?? (key === "locked" ? "false" : null)]));
		if (Object.keys(body).length === 0)
			return "Nothing was changed.";
		try {
			const {ip, more_ip: more = []} = await ask(`${path}?view=form`, {method: "PATCH", body, headers: {"If-Match": version.etag}, subject: path, remedy: () => editOffer(kind.plural, name)});
			return `Saved ${kind.noun} ${name}${ip ? ` with the address ${[ip, ...more].join(" and ")}` : ""}.`;
		} catch (error) {
			if (error.status !== 412)
				throw error;
			version = await readVersion(path);
			const notes = [`Not saved: someone else has changed this ${kind.noun}. Review the form, then save again.`];
			Object.assign(draft, draftOf(fields, Object.fromEntries(fields.map((field) =>
				[field.name, merged(labelOf(field), before[field.name], (field.name in body ? values : before)[field.name], version.values[field.name], notes)]))));
			throw new Refusal(412, {error: notes.join("\n")});
		}
	};
	return {title: `${capitalised(kind.noun)} ${name}`, yes: lacks("operator") ? "" : "Save", wide: true, fields, values: version.values, body: objectForm(fields, version.values), run,
		buttons: offer("operator", "Remove…", () => removeQuestion(kind.noun, path, name, {"If-Match": version.etag}), ".apart")};
}

/** @param {string} noun @param {string} path @param {string} name @returns {Question} */
export function removeQuestion(noun, path, name, headers = {}) {
	/** @type {Field[]} */
	const fields = [{name: "force", shape: "flag", label: "Force: remove it even if it is in use"}];
	return {
		title: `Remove ${noun} ${name}`, text: "This cannot be undone.", yes: "Remove", danger: true, isFinal: true, fields,
		run: async ({force}) => {
			await ask(force ? `${path}?force=true` : path, {method: "DELETE", headers, subject: path}).catch((error) => {
				throw error.status === 412 ? new Refusal(412, {error: `Not removed: someone else has changed or removed this ${noun}. Open it again.`}) : error;
			});
			return `Removed ${noun} ${name}.`;
		},
	};
}

/* ---- tables */

/** The name, and the first fields that any of the objects sets.
 * @param {Kind} kind @param {Values[]} objects @returns {Column<Values>[]} */
function objectColumns(kind, objects) {
	const used = kind.fields.filter((field) => !field.shape.startsWith("script") && objects.some((object) => field.name in object)).slice(0, 5);
	return [{title: "Name", value: (object) => object.name, cell: (object) => act("viewer", object.name, () => editQuestion(kind, object.name), ".plain.name")},
		...used.map((field, i) => ({title: labelOf(field), value: (/** @type {Values} */ object) => valueText(object[field.name]), from: i > 0 ? 481 + 160 * i : 641,
			isBrief: true, cell: isNarrow() ? (/** @type {Values} */ object) => `${labelOf(field)}: ${valueText(object[field.name])}` : undefined}))];
}

/** @param {string} plural */
export function drawObjects(plural) {
	const kind = kindOf(plural), all = seen.objects[plural];
	const rows = memo(`found ${plural}`, [all, seen.find], () => (all || []).filter((/** @type {Values} */ object) => matches(...Object.values(object).map(valueText))));
	return drawSection(capitalised(plural), all && h("span.soft", {}, rows.length), kind && act("operator", `Add a ${kind.noun}`, () => addQuestion(kind), ".main"),
		rows.length > 0 ? drawTable(`${plural}-rows`, objectColumns(kind, all), rows, (object) => object.name) : drawEmpty(all, `There are no ${plural} yet.`));
}
