/* The controls that filter the list of machines. Their values, counts and terms come from the node. */

import {h} from "../base/draw.js";
import {drawMenu, menu} from "../base/menu.js";
import {redrawing} from "../base/table.js";
import {digits} from "../base/words.js";
import {soon} from "../session/reading.js";
import {ASKING} from "../view.js";

import {negated} from "./list_view.js";
import {changeView, listing} from "./listing.js";

/** The key of each menu.
 * @type {Record<string, string>} */
const MENU_KEYS = {
	"Group": "group",
	"Profile": "profile",
	"One-time boot": "phase",
	"Diskless system": "system",
	"Lock": "locked",
	"Subnet": "subnet",
	"Vendor": "vendor",
	"Model": "model",
	"Processor": "cpu",
	"Memory": "memory_gib",
	"Disks": "disks",
	"Disk type": "disk_type",
};
/** Their counts are always in view. */
const SUMMARY_KEYS = ["kind", "phase", "locked"];
/** @type {Record<string, string>} */
const TERM_WORDS = {
	"kind=host": "declared",
	"locked=yes": "locked",
	"locked=no": "not locked",
};
const SHORT_MENU = 12;
const MENU_VALUES_MAX = 200;

/** The view that the last keystroke has made. Further typing replaces it in the browser's history.
 * @type {ListView | null} */
let typedView = null;

export function countedKeys() {
	return [...new Set([...SUMMARY_KEYS, MENU_KEYS[menu.open]])].filter(Boolean);
}

/** @param {string} key */
export function countsOf(key) {
	return listing.page?.counts.find((counts) => counts.key === key);
}

/** @param {string} term */
function isChosen(term) {
	return listing.view.terms.includes(term);
}

/** @param {string} term @param {string} [opposite] which it replaces */
function toggle(term, opposite) {
	const others = listing.view.terms.filter((one) => one !== term && one !== opposite);
	changeView({terms: isChosen(term) ? others : [...others, term]});
}

/** @param {string} key @param {Api.InventoryValue} value */
function valueWords(key, {value, term}) {
	return TERM_WORDS[term] || (value && key === "memory_gib" ? `${value} GiB` : value || "none");
}

/** @param {string} key @param {Api.InventoryValue} value */
function drawValue(key, value) {
	const {term} = value;
	const words = valueWords(key, value);
	const box =
		{type: "checkbox", name: term, checked: isChosen(term), onchange: () => toggle(term, negated(term))};
	const exclusion = {
		"aria-label": `exclude ${words}`,
		"aria-pressed": String(isChosen(negated(term))),
		"onclick": () => toggle(negated(term), term),
	};
	return h("div.option", {key: term}, [
		h("label", {}, h("input", box), h("span", {}, words), h("span.tag", {}, digits(value.count))),
		h("button.plain", exclusion, "exclude"),
	]);
}

/** @param {string} key */
function drawValues(key) {
	const counts = countsOf(key);
	if (!counts)
		return h("p.soft", {}, listing.error ? "There are no counts for this view." : ASKING);
	const found =
		counts.values.filter((one) => valueWords(key, one).toLowerCase().includes(menu.typed.toLowerCase()));
	const oninput = redrawing(({target}) => (menu.typed = target.value));
	const finder =
		h("input", {"key": "find", "aria-label": "Find a value", "placeholder": "Find a value", oninput});
	const isPartial = counts.partial || found.length > MENU_VALUES_MAX;
	return [
		(counts.values.length > SHORT_MENU || menu.typed) && finder,
		found.slice(0, MENU_VALUES_MAX).map((value) => drawValue(key, value)),
		found.length === 0 && h("p.soft", {}, "There are no values."),
		isPartial && h("p.soft", {}, `There are more values. Type ${key}=VALUE into the search.`),
	];
}

/** @param {string} key @param {Api.InventoryValue} value */
function drawChip(key, value) {
	const {term} = value;
	const props = {
		"key": term,
		"aria-pressed": String(isChosen(term)),
		"onclick": () => toggle(term, negated(term))
	};
	return h("button", props, `${valueWords(key, value)} ${digits(value.count)}`);
}

export function drawSummary() {
	const isNotable = (/** @type {Api.InventoryValue} */ {term}) => !["phase=none", "locked=no"].includes(term);
	const chips =
		SUMMARY_KEYS.map((key) => countsOf(key)?.values.filter(isNotable).map((one) => drawChip(key, one)));
	return h("div.chips.counts", {"role": "group", "aria-label": "Show only"}, chips);
}

export function drawSearch() {
	return h("input", {
		"type": "search",
		"id": "find",
		"aria-label": "Search",
		"aria-invalid": Boolean(listing.error && !listing.page && listing.view.search) && "true",
		"aria-describedby": listing.error ? "list-error" : undefined,
		"placeholder": "Name, address, serial number, or terms such as phase=failed group!=rack2",
		"autocomplete": "off",
		"autocapitalize": "off",
		"spellcheck": "false",
		"value": listing.view.search,
		"oninput": (/** @type {{target: HTMLInputElement}} */ {target}) => {
			changeView({search: target.value}, typedView === listing.view);
			typedView = listing.view;
		},
	});
}

/** @param {string} term */
function drawTerm(term) {
	return h("button.term", {"key": term, "aria-label": `remove ${term}`, "onclick": () => toggle(term)},
		`${term} ×`);
}

export function drawFilters() {
	const {terms, search, sort} = listing.view;
	const reset = () => changeView({terms: [], search: "", sort: ""});
	const recount = () => soon.machines(true);
	const menus = Object.entries(MENU_KEYS).map(([title, key]) => drawMenu(title, () => drawValues(key), recount));
	return h("div.tools.filters", {"key": "filters", "role": "group", "aria-label": "Filters"}, [
		h("div.menus", {}, menus),
		terms.length > 0 && h("div.terms", {key: "terms"}, terms.map(drawTerm)),
		(terms.length > 0 || search || sort) && h("button.plain", {key: "reset", onclick: reset}, "Reset"),
	]);
}
