/* Importing hosts from a table: its errors beside their rows, where they can be corrected, and the preview of its changes. */

import {drawValueChange} from "../audit.js";
import {h} from "../base/draw.js";
import {groupRemarks, lineWords, refusalText} from "../base/messages.js";
import {redrawing} from "../base/table.js";
import {count} from "../base/words.js";
import {drawFields} from "../forms/form.js";
import {addOffer} from "../forms/offers.js";
import {act, flawed} from "../forms/question.js";
import {ask, CODE_CONFLICT, Refusal, talk} from "../session/talk.js";
import {drawRemarks, remarksOf} from "../tasks/remarks.js";
import {addWork, discardUpload, runTask, sendFile} from "../tasks/work.js";

const PLAN_CHANGES_SHOWN = 1000;

/** The lines of a table. It has none if it is not UTF-8, because a correction would then damage its other lines.
 * @param {File} file */
async function readLines(file) {
	try {
		return new TextDecoder("utf-8", {fatal: true}).decode(await file.arrayBuffer()).split(/\r\n|\n|\r/);
	} catch {
		return [];
	}
}

/** @param {Api.Result["changes"]} changes of a plan */
function drawChanges(changes) {
	const line = (/** @type {Values} */ {action, kind, name, fields = []}) => `${action} ${kind} ${name}  ${fields.map((/** @type {Values} */ one) =>
		(action === "add" ? `${one.field}: ${one.after}` : drawValueChange(one.field, one.before, one.after))).join("; ")}`;
	return [false, true].map((isNew) => {
		const some = changes.filter((change) => (change.action === "add") === isNew), more = some.length - PLAN_CHANGES_SHOWN;
		return some.length > 0 && h(`pre.targets.${isNew ? "good" : "warn"}`, {tabindex: "0"},
			(isNew ? some.slice(0, PLAN_CHANGES_SHOWN) : some).map(line).join("\n"), isNew && more > 0 && `\nand ${count(more, "more new host")}`);
	});
}

/** A node keeps only a few uploads, so the table is removed from it afterwards.
 * @param {File} file @param {Values} options @returns {Promise<Api.Result>} the task's result */
async function runImport(file, options) {
	const work = {title: "", base: talk.base}, upload = await sendFile(work, file);
	return (await runTask("host-import", {upload, ...options}, work).finally(() => discardUpload(work.base, upload))).result;
}

/** The import fails if the configuration has changed since this preview.
 * @param {File} table a copy in memory, which cannot change @returns {Promise<Question>} */
async function previewQuestion(table) {
	const result = await runImport(table, {preview: true}), {plan, changes = [], truncated} = result, warnings = remarksOf(result);
	const sum = `${plan.added} added, ${plan.changed} changed${plan.armed > 0 ? `, ${plan.armed} armed` : ""}`;
	const body = [drawRemarks(warnings), truncated && h("p.caution", {}, "There are too many changes to list."), drawChanges(changes)];
	return {
		title: `Import ${table.name}`, text: plan.total > 0 ? `Preview: ${sum}.` : "The hosts are already as this table describes them.", wide: true, yes: plan.total > 0 ? "Apply" : "",
		body: () => body, buttons: act("operator", "Preview again", () => previewQuestion(table), ".apart"),
		run: async () => {
			const done = await runImport(table, {if_revision: plan.revision}).catch(async (error) => {
				const isStale = error.code === CODE_CONFLICT && (await ask("/pools")).revision !== plan.revision;
				throw isStale ? new Refusal(412, {error: "The configuration has changed since this preview. Choose Preview again."}) : error;
			});
			const unseen = remarksOf(done).filter((/** @type {Remark} */ one) => !warnings.some((/** @type {Remark} */ known) => known.text === one.text));
			if (unseen.length > 0)
				addWork({title: "Imported with a warning", state: "done", remarks: unseen});
			return `Imported ${table.name}: ${sum}.`;
		},
	};
}

/** @typedef {{file: File, lines: string[], errors: Remark[]}} FaultyTable */

/** @param {string[]} lines @param {number} number of a line @param {Remark[]} errors that no other line has */
function drawFaultyRow(lines, number, errors) {
	return h("label", {key: `line ${number}`}, h("span", {}, `Line ${number}`),
		h("input.mono", {"name": `line.${number}`, "value": lines[number - 1], "aria-invalid": "true", "spellcheck": "false", "autocomplete": "off", "autocapitalize": "off",
			"oninput": redrawing(({target}) => (lines[number - 1] = target.value))}),
		errors.map((error) => h("small.bad", {}, refusalText(error))));
}

/** An error of several lines is shown once, and those lines only on request: it usually has one remedy.
 * @param {FaultyTable} table */
function drawFaultyRows({lines, errors}) {
	const groups = groupRemarks(errors), single = groups.filter((group) => group.lines.length === 1), own = new Set(single.map((error) => error.line));
	const drawRow = (/** @type {number} */ number) => drawFaultyRow(lines, number, single.filter((error) => error.line === number));
	const shared = [...new Set(errors.map((error) => error.line))].filter((number) => !own.has(number));
	return [groups.filter((group) => group.lines.length > 1).map((group) => h("p.caution", {}, h("b", {}, `${lineWords(group.lines)}: `), refusalText(group))),
		h("div.links", {}, ["groups", "profiles", "subnets"].map((plural) => addOffer(plural))),
		h("p.soft", {}, "You can correct lines here, or empty a line to leave it out, then preview again. Your file is not changed."),
		[...own].map(drawRow), shared.length > 0 && h("details", {key: "shared"}, h("summary", {}, `Edit the lines that share an error`), shared.map(drawRow))];
}

/** @returns {Question} */
export function importQuestion() {
	/** @type {Field[]} */
	const fields = [{name: "file", shape: "file", syntax: ".csv,.tsv", required: true, help: "A CSV table with a header, and a row for each host.",
		example: "name,mac,ip,groups\nn01,52:54:00:aa:00:01,auto,rack7"}];
	/** @type {FaultyTable | null} */
	let faulty = null;
	return {
		title: "Import hosts", yes: "Preview", wide: true, fields, text: "Existing hosts keep the settings that have no column. No host is removed.",
		body: (draft) => [drawFields(fields, draft), faulty?.file === draft.file && drawFaultyRows(faulty)],
		run: async ({file}) => {
			const corrected = faulty?.file === file && faulty.lines;
			const table = new File([corrected ? corrected.join("\n") : await file.arrayBuffer().catch(() => {
				throw flawed({field: "file", error: "The file has changed or cannot be read. Choose it again."});
			})], file.name);
			try {
				return await previewQuestion(table);
			} catch (error) {
				if (!(error instanceof Refusal))
					throw error;
				const lines = corrected || await readLines(table), errors = (error.result?.errors || []).filter((/** @type {Remark} */ one) => one.line <= lines.length && one.line > 0);
				faulty = errors.length > 0 || corrected ? {file, lines, errors} : null;
				const first = error.result?.errors?.[0];
				if (lines.length === 0 && first)
					throw flawed({field: "file", error: `Line ${first.line}: ${refusalText(first)}`});
				throw errors.length > 0 ? new Refusal(400, {error: `Nothing was imported: the table has ${count(error.result.error_count || errors.length, "error")}.` +
					(error.result.error_count > errors.length ? ` ${errors.length} of them are shown.` : "")}) : error;
			}
		},
	};
}
