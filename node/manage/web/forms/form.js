/* Form controls for the rows of /fields. Each shape of value has one control, so a new field needs no code here.
 *
 * The controls edit a draft: lists are text with an item on each line, and maps are arrays of pairs.
 */

import {h} from "../base/draw.js";
import {redrawing} from "../base/table.js";
import {size} from "../base/words.js";
import {CHOICES_MAX} from "./choices.js";
import {causeOffer} from "./offers.js";
import {drawQuestion, flawed, question} from "./question.js";

/**
 * @typedef {object} Field
 * @property {string} name
 * @property {string} shape as in /fields; or file, password, or lines (text that may have several)
 * @property {string} [member] its name in errors
 * @property {string} [label]
 * @property {string} [help]
 * @property {string | string[]} [example] of a map, a name and a value
 * @property {Choices} [choices]
 * @property {Choices} [nameChoices] of a map
 * @property {VNode} [offer] a button below it
 * @property {string} [syntax]
 * @property {string} [default]
 * @property {boolean} [required]
 * @property {string[][]} [options] values and their labels
 * @property {Field[]} [fields]
 */

/** @param {Field[]} fields @param {Values} values @returns {Values} */
export function draftOf(fields, values = {}) {
	return Object.fromEntries(fields.map(({name, shape, fields: inner}) => {
		const value = values[name];
		switch (shape) {
		case "record": return [name, draftOf(inner, value)];
		case "records": return [name, (value || []).map((/** @type {Values} */ item) => draftOf(inner, item))];
		case "map": case "scripts": return [name, Object.entries(value || {})];
		case "list": return [name, (value || []).join("\n")];
		default: return [name, value || ""];
		}
	}));
}

/** Null if it is not set.
 * @param {Field} field @param {any} draft */
function valueOfDraft(field, draft) {
	const unlessEmpty = (/** @type {any} */ value) => (Object.keys(value).length > 0 ? value : null);
	switch (field.shape) {
	case "record": return unlessEmpty(valuesOf(field.fields, draft));
	case "records": return unlessEmpty(draft.map((/** @type {Values} */ item) => valuesOf(field.fields, item)));
	case "map": case "scripts": return unlessEmpty(mapOfPairs(field, draft));
	case "list": return unlessEmpty(String(draft).split("\n").map((line) => line.trim()).filter(Boolean));
	case "script": case "file": case "password": return draft || null;
	default: return draft.trim() || null;
	}
}

/** @param {Field} field @param {string[][]} rows */
function mapOfPairs(field, rows) {
	const filled = rows.map(([name, text]) => [name.trim(), text]).filter(([name, text]) => name || text);
	const bad = filled.find(([name], i) => !name || filled.findIndex(([other]) => other === name) !== i);
	if (bad)
		throw flawed({field: field.name, error: bad[0] ? `${bad[0]} is listed twice.` : "A value has no name."});
	return Object.fromEntries(filled);
}

/** The fields that are set.
 * @param {Field[]} fields @param {Values} draft @returns {Values} */
export const valuesOf = (fields, draft) => Object.fromEntries(fields.map((field) => [field.name, valueOfDraft(field, draft[field.name])]).filter(([, value]) => value !== null));

/** @type {Record<string, string>} */
export const LABELS = {"args": "Kernel arguments", "args+": "More kernel arguments", "nbp": "Boot loaders", "vars": "Variables", "cidr": "Network", "options": "DHCP options",
	"profiles": "Profile by architecture", "mac": "MAC addresses", "ip": "Reserved addresses", "dhcpv6": "DHCPv6", "vlan": "VLAN", "own_ipxe": "Own iPXE"};

/** @param {Field} field */
export const labelOf = (field) => field.label || LABELS[field.name] ||
	field.name.replaceAll("_", " ").replace(/\b(bmc|dhcp|dns|grub|https|id|iso|mtu|ntp|pxelinux|uki|uuid)\b|^./g, (text) => text.toUpperCase());

/** @param {Field} field @returns {string[][] | undefined} */
function optionsOf(field) {
	if (field.shape === "toggle")
		return [["", field.default ? `default (${field.default})` : "not set"], ["true", "yes"], ["false", "no"]];
	return field.shape === "word" ? field.syntax.split("|").map((word, i) => [i > 0 ? word : "", word]) : field.options;
}

/** A menu that sets the control beside it, or adds a line to a list.
 * @param {Field} field @param {any} draft @param {string} path @param {string[]} choices */
function drawChooser(field, draft, path, choices) {
	const isList = field.shape === "list", lines = isList ? valueOfDraft(field, draft[field.name]) || [] : [];
	return h("select.chooser", {"key": "chooser", "name": `${path}.choose`, "aria-label": `choose for ${path}`, "oninput": redrawing(({target}) => {
		/* A last line that was typed to narrow the choices is replaced. */
		const kept = lines.filter((/** @type {string} */ line, /** @type {number} */ i) => i < lines.length - 1 || choices.includes(line) || !target.value.includes(line));
		if (target.value)
			draft[field.name] = [...kept, target.value].join("\n");
		target.value = "";
	})}, h("option", {key: "", value: ""}, isList ? "Add…" : "Choose…"),
	choices.filter((choice) => !lines.includes(choice)).map((choice) => h("option", {key: choice, value: choice}, choice)));
}

/** @param {Field} field @param {any} draft @param {string} path @param {object} more attributes */
function drawControl(field, draft, path, more) {
	const value = draft[field.name], options = optionsOf(field);
	const props = {name: path, required: field.required, spellcheck: "false", autocomplete: "off", autocapitalize: "off", ...more, oninput: redrawing(({target}) => {
		draft[field.name] = field.shape === "flag" ? (target.checked ? "true" : "") : field.shape === "file" ? target.files[0] : target.value;
	})};
	if (options)
		return h("select", props, options.map(([one, text]) => h("option", {key: one, value: one, selected: one === value}, text)));
	if (field.shape === "flag")
		return h("input", {...props, type: "checkbox", checked: Boolean(value)});
	/* A form that has returned, or was filled in beforehand, has a file that its control cannot show. */
	if (field.shape === "file")
		return [h("input", {...props, type: "file", accept: field.syntax, required: field.required && !value}), value && h("small", {}, `${value.name}, ${size(value.size)}`)];
	if (field.shape === "password")
		return h("input", {...props, type: "password", value});
	const all = field.choices?.(value.split("\n").pop().trim(), question.draft) || [], typed = all.length > CHOICES_MAX ? value.split("\n").pop().trim() : "";
	const choices = [...new Set([...all.filter((choice) => choice.includes(typed)), ...all])].slice(0, CHOICES_MAX);
	const control = field.shape === "text" ? h("input", {placeholder: field.default, ...props, value, list: choices.length > 0 && `${path}-names`})
		: h(field.shape === "script" ? "textarea.mono" : "textarea", {placeholder: field.shape === "list" ? "one per line" : field.default, ...props, value,
			rows: Math.min(14, Math.max(field.shape === "script" ? 3 : field.shape === "lines" ? Math.ceil(value.length / 40) || 1 : 1, value.split("\n").length))});
	return h("div.control", {}, control, choices.length > 0 && [drawChooser(field, draft, path, choices),
		field.shape === "text" && h("datalist", {id: `${path}-names`}, choices.map((choice) => h("option", {value: choice})))]);
}

/** The rows of a map, or of a list of records.
 * @param {Field} field @param {any[]} rows @param {string} path */
function drawEntries(field, rows, path) {
	const drawPair = (/** @type {string[]} */ pair, /** @type {string} */ at) => ["name", "value"].map((part, i) =>
		drawControl({name: String(i), shape: i === 0 || field.choices ? "text" : field.shape === "scripts" ? "script" : "lines", choices: [field.nameChoices, field.choices][i]},
			pair, `${at}${part}`, {"aria-label": part, "placeholder": part}));
	return [rows.map((row, i) => h(`div.entry.${field.shape}`, {key: `${i} of ${rows.length}`},
		field.fields ? drawFields(field.fields, row, `${path}.${i}.`) : drawPair(row, `${path}.${i}.`),
		h("button.plain", {type: "button", onclick: redrawing(() => rows.splice(i, 1))}, "Remove"))),
	h("button.plain", {key: "add", type: "button", name: `${path}.add`, onclick: () => {
		rows.push(field.fields ? draftOf(field.fields) : ["", ""]);
		drawQuestion();
		/** @type {HTMLElement} */ (document.querySelector(`[name^="${path}.${rows.length - 1}."]`)).focus();
	}}, "+ Add")];
}

/** What is below a control: its flaws with their remedies, then its help and example.
 * @param {Field} field @param {Flaw[]} flaws */
function drawFieldNotes({help, example, offer: button}, flaws) {
	const sample = Array.isArray(example) ? ["name ", h("code", {}, example[0]), ", value ", h("code", {}, example[1])] : h("code", {}, example);
	return h("div", {key: "notes"}, flaws.map((flaw) => [h("small.bad.flaw", {}, flaw.error), causeOffer(flaw)]),
		h("small.soft", {}, help, example && [" Example: ", sample]), button);
}

/** @param {Field[]} fields @param {Values} draft @param {string} prefix of the controls' names @returns {VNode[]} */
export function drawFields(fields, draft, prefix = "") {
	return fields.map((field) => {
		const path = prefix + field.name, flaws = question.flaws.filter((flaw) => [path, prefix + field.member].includes(flaw.field));
		const note = drawFieldNotes(field, flaws);
		if (["record", "records", "map", "scripts"].includes(field.shape)) {
			return h("fieldset", {key: path}, h("legend", {}, labelOf(field)), note,
				field.shape === "record" ? h("div.fields", {}, drawFields(field.fields, draft[field.name], `${path}.`)) : drawEntries(field, draft[field.name], path));
		}
		const control = drawControl(field, draft, path, {"aria-invalid": flaws.length > 0 && "true"});
		return h(`label.${field.shape}`, {key: path}, field.shape === "flag" ? [control, labelOf(field)] : [h("span", {}, labelOf(field)), control], note);
	});
}
