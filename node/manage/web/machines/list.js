/* The tab Machines: one page of the inventory as a table, and the whole list as a CSV file. */

import {h} from "../base/draw.js";
import {drawMenu} from "../base/menu.js";
import {drawSection} from "../base/table.js";
import {count, digits} from "../base/words.js";
import {addQuestion, kindOf} from "../forms/objects.js";
import {act} from "../forms/question.js";
import {importQuestion} from "../hosts/import.js";
import {inBackground} from "../tasks/work.js";
import {ASKING, seen} from "../view.js";

import {COLUMNS, columnsOf, savedValue} from "./columns.js";
import {csvOf} from "./csv.js";
import {drawFilters, drawSearch, drawSummary} from "./filters.js";
import {keyOf, readAllRows} from "./inventory.js";
import {PAGE_SIZES, parseView, queryOf, viewHash} from "./list_view.js";
import {changeView, isCurrent, listing} from "./listing.js";
import {drawPageBox, drawRowBox, drawSelection} from "./selection.js";

/** @typedef {import("./columns.js").MachineColumn} MachineColumn */

const DOWNLOAD_MS = 60000;
/** The report has effective values, not settings. This empty column makes every release refuse to import it. */
const REPORT_COLUMN = "name.not_for_import";
const REPORT_HINT = "A report of the shown columns. For a table that can be imported, run: pxectl export --csv";
const NO_MACHINES = "No machine has been seen yet. Switch one on, add a host, or import a table.";

/** @param {ListView} view @param {Work} work */
async function saveCsv(view, work) {
	const onProgress = (/** @type {number} */ fraction) => {
		work.fraction = fraction;
		if (work.isStopped)
			throw new Error("It was stopped, and no file was saved.");
	};
	const rows = await readAllRows(queryOf(view), onProgress);
	const columns = columnsOf(view.columns, rows);
	const header = [...columns.map(({key}) => key), REPORT_COLUMN];
	const lines = rows.map((row) => [...columns.map((column) => savedValue(column, row)), ""]);
	const href = URL.createObjectURL(new Blob([csvOf([header, ...lines])], {type: "text/csv"}));
	Object.assign(document.createElement("a"), {href, download: `${seen.status.cluster}-report-machines.csv`})
		.click();
	setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_MS);
}

function drawColumnChoices() {
	const {page, columns} = listing.view;
	const shown = columnsOf(columns, listing.page?.rows ?? []).map(({key}) => key);
	const drawChoice = (/** @type {MachineColumn} */ {key, title}) => {
		const checked = shown.includes(key);
		const onchange = () =>
			changeView({page, columns: checked ? shown.filter((one) => one !== key) : [...shown, key]});
		const box = h("input", {type: "checkbox", name: `column ${key}`, checked, onchange});
		return h("div.option", {key}, h("label", {}, box, h("span", {}, title)));
	};
	const reset = h("button.plain", {onclick: () => changeView({page, columns: []})}, "Default columns");
	return [h("div.choices", {}, COLUMNS.slice(1).map(drawChoice)), reset];
}

/** @param {MachineColumn} column @param {boolean} isList */
function drawHeading({key, title, style}, isList) {
	const order = isList && {[key]: "ascending", [`-${key}`]: "descending"}[listing.view.sort];
	const props = {
		"aria-label": `sort by ${title}${order ? `; now ${order}` : ""}`,
		"onclick": () => changeView({sort: order === "ascending" ? `-${key}` : key}),
	};
	const button = h("button.sort", props, title, order && (order === "ascending" ? " ↑" : " ↓"));
	const tag = key === "name" ? "th.first" : style === "n" ? "th.n" : "th";
	return h(tag, {key, "scope": "col", "aria-sort": order}, isList ? button : title);
}

/** @param {MachineColumn} column @param {MachineRow} row */
function drawCell({key, style, value, cell = value}, row) {
	const tag = key === "name" ? "td.first" : style ? `td.${style}` : "td";
	return h(tag, {key, title: value(row)}, cell(row));
}

/** @param {MachineRow[]} rows @param {boolean} isList otherwise they can be neither sorted nor selected */
function drawTable(rows, isList) {
	const columns = columnsOf(isList ? listing.view.columns : [], rows);
	const heads = [isList && h("td.box", {}, drawPageBox()), columns.map((one) => drawHeading(one, isList))];
	const drawRow = (/** @type {MachineRow} */ row) => h("tr", {key: keyOf(row)}, [
		isList && h("td.box", {}, drawRowBox(row)),
		columns.map((column) => drawCell(column, row)),
	]);
	const table = h("table", {"aria-label": "Machines"}, [
		h("thead", {}, h("tr", {}, heads)),
		h("tbody", {id: "machine-rows"}, rows.map(drawRow)),
	]);
	return h("div.grid.inventory", {key: "table"}, table);
}

/** The rows of the previous view stay until the node has answered, so that the list does not flicker.
 * @param {boolean} isList */
function drawRows(isList) {
	const {page, query, error} = listing;
	const rows = page?.rows;
	const empty = query?.filter || query?.search ? "Nothing matches the search or filter." : NO_MACHINES;
	return h("div", {"key": "rows", "id": "machine-list", "aria-busy": String(!isCurrent())}, [
		error && h("p.caution", {key: "error", id: "list-error", role: "alert"}, error),
		rows?.length ? drawTable(rows, isList) : !error && h("p.empty", {}, isCurrent() ? empty : ASKING),
	]);
}

/** @param {number} total */
function drawPager(total) {
	const {page, rows} = listing.view;
	const last = Math.ceil(total / rows);
	const turnTo = (/** @type {string} */ text, /** @type {number} */ to) => {
		const onclick = () => {
			changeView({page: to});
			scrollTo(0, 0);
		};
		return h("button", {disabled: to === page || to < 1 || to > last, onclick}, text);
	};
	const oninput = (/** @type {{target: HTMLSelectElement}} */ {target}) =>
		changeView({rows: Number(target.value)});
	const sizes = PAGE_SIZES.map(
		(size) => h("option", {key: `${size} ${size === rows}`, value: size, selected: size === rows},
			`${size} rows`));
	return h("div.tools.pager", {"key": "pager", "role": "group", "aria-label": "Pages"}, [
		[turnTo("First", 1), turnTo("Previous", page - 1), turnTo("Next", page + 1), turnTo("Last", last)],
		h("span.soft", {}, `Page ${digits(page)} of ${digits(last)}`),
		h("select", {"name": "rows", "aria-label": "Rows on a page", oninput}, sizes),
	]);
}

/** For example "51–100 of 200 machines". */
function extentWords() {
	const {page, query} = listing;
	if (!page)
		return "";
	const offset = query?.offset ?? 0;
	const part =
		page.rows.length < page.total ? `${digits(offset + 1)}–${digits(offset + page.rows.length)} of ` : "";
	return part + count(page.total, "machine");
}

export function drawMachines() {
	const total = listing.page?.total ?? 0;
	const save = () => inBackground({title: "Save the list as CSV"}, (work) => saveCsv(listing.view, work));
	const buttons = [
		act("operator", "Import CSV", importQuestion),
		kindOf("hosts") && act("operator", "Add a host", () => addQuestion(kindOf("hosts")), ".main"),
	];
	const tools = h("div.tools", {key: "tools"}, [
		drawSearch(),
		h("span.soft.extent", {role: "status"}, extentWords()),
		drawMenu("Columns", drawColumnChoices),
		h("button", {
			key: "save",
			title: REPORT_HINT,
			disabled: total === 0 || Boolean(listing.error),
			onclick: save
		},
			"Save as CSV"),
	]);
	const pager = total > PAGE_SIZES[0] && drawPager(total);
	return drawSection(
		"Machines", drawSummary(), buttons, tools, drawFilters(), drawSelection(), drawRows(true), pager);
}

/** The machines that the search of the overview finds. */
export function drawFoundMachines() {
	const link = h("a.link", {href: viewHash({...parseView(""), search: seen.typed})}, "Open under Machines");
	return drawSection("Machines", h("span.soft", {}, extentWords()), link, drawRows(false));
}
