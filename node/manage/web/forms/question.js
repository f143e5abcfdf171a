/* The dialog in which every change is described, filled in and confirmed. */

import {h, patch} from "../base/draw.js";
import {readAll} from "../session/reading.js";
import {drawDoor} from "../session/sign_in.js";
import {Refusal, talk} from "../session/talk.js";
import {addWork, notify} from "../tasks/work.js";
import {ASKING, draw, seen} from "../view.js";
import {draftOf, drawFields, valuesOf} from "./form.js";
import {isSame} from "./objects.js";
import {causeOffer} from "./offers.js";

/**
 * @typedef {object} Question
 * @property {string} title
 * @property {string} [text]
 * @property {string | ((draft: Values) => string)} [yes] the button that confirms; without it, the dialog only informs
 * @property {boolean} [danger]
 * @property {boolean} [wide]
 * @property {boolean} [isFinal] its success also ends the form that it was opened from
 * @property {Field[]} [fields]
 * @property {Values} [values] at first
 * @property {any} [refused] the error of an earlier attempt, which is shown at first
 * @property {(draft: Values) => any} [body] replaces the plain list of fields
 * @property {any} [buttons] further ones
 * @property {(values: Values, draft: Values) => Promise<string | Question>} [run] returns a message, or the next question
 */

/** @typedef {{field?: string, error: string} & Partial<Pick<Api.Error, "cause" | "object">>} Flaw what is wrong, with which field, and the object in the way */

/** `back` is the question that returns when this one ends.
 * @type {Question & {serial: number, draft: Values, error: string, flaws: Flaw[], unmarked: Flaw[], busy: boolean, back: any}} */
export let question = null;
let questionCount = 0;
export const questionDialog = () => /** @type {HTMLDialogElement} */ (document.getElementById("question"));

const RANKS = {viewer: 0, operator: 1, admin: 2};
/** @param {string} role */
export const lacks = (role) => !seen.me || RANKS[seen.me.role] < RANKS[role];

/** For screen readers.
 * @param {string} text */
export function say(text) {
	document.getElementById("spoken").textContent = text;
}

/** @param {typeof question} next */
function showQuestion(next) {
	question = {...next, serial: ++questionCount, error: "", flaws: [], unmarked: [], busy: false};
	questionDialog().close();
	drawQuestion();
	questionDialog().showModal();
}

const pendingQuestion = () => (questionDialog().open ? question.back : null);

/** @param {Question} next */
function openQuestion(next, back = pendingQuestion()) {
	showQuestion(/** @type {typeof question} */ ({fields: [], ...next, draft: draftOf(next.fields || [], next.values), back}));
	if (next.refused)
		showFlaws(next.refused);
}

function closeQuestion() {
	if (question.back)
		showQuestion(question.back);
	else
		questionDialog().close();
}

/** Escape also closes a list of suggestions, so the first one does not discard a filled-in form.
 * @param {Event} event */
export function guardDraft(event) {
	if (!talk.token) {
		event.preventDefault();
	} else if (!isSame(question.draft, draftOf(question.fields, question.values))) {
		event.preventDefault();
		question.error = `Your input is not saved. ${question.back ? "Back" : "Close"} discards it.`;
		draw();
	} else if (question.back && event.cancelable) {
		event.preventDefault();
		closeQuestion();
	}
}

/** A refusal that the page has found itself.
 * @param {...Flaw} flaws */
export const flawed = (...flaws) => new Refusal(400, {error: flaws[0].error, flaws});

/** @param {any} error @param {Flaw[]} marked flaws that are shown beside their fields */
export function errorText(error, marked = []) {
	if (!(error instanceof Refusal))
		return "No node responded. The change may or may not have been applied: check, then try again.";
	if (error.status === 401)
		return "Nothing was changed, because your session had ended. Try again.";
	const texts = new Set([error.message, ...error.flaws.map((/** @type {Flaw} */ flaw) => flaw.error)]);
	marked.forEach((flaw) => texts.delete(flaw.error));
	return [...(marked.length > 0 ? ["Nothing was changed. See the marked fields."] : []), ...texts].join("\n");
}

/** Draws the flaws beside their fields, and moves to the first. The others are listed below the form.
 * @param {any} error */
function showFlaws(error) {
	question.flaws = error.flaws || [];
	drawQuestion();
	const notes = [...questionDialog().querySelectorAll(".flaw")], first = notes[0]?.closest("label, fieldset");
	const marked = question.flaws.filter((flaw) => notes.some((note) => note.textContent === flaw.error));
	Object.assign(question, {error: errorText(error, marked), unmarked: question.flaws.filter((flaw) => !marked.includes(flaw))});
	notes.forEach((note) => note.closest("details")?.setAttribute("open", ""));
	/** @type {HTMLElement} */ (first?.querySelector("input, textarea, select"))?.focus({preventScroll: true});
	notes[0]?.scrollIntoView({block: "center"});
}

/** @param {Event} event */
async function answerQuestion(event) {
	event.preventDefault();
	const asked = question, isShown = () => question === asked && questionDialog().open;
	Object.assign(asked, {busy: true, error: "", flaws: [], unmarked: []});
	drawQuestion();
	try {
		const result = await asked.run(valuesOf(asked.fields, asked.draft), asked.draft);
		if (typeof result === "string") {
			notify(result);
			if (asked.isFinal)
				asked.back = asked.back?.back;
			if (isShown())
				closeQuestion();
		} else if (isShown()) {
			openQuestion(result);
		}
		readAll(true);
	} catch (error) {
		asked.busy = false;
		if (isShown())
			showFlaws(error);
		else
			addWork({title: asked.title, state: "failed", error});
	}
	draw();
}

export function drawQuestion() {
	const {serial, title, text, yes, danger, wide, fields, body, buttons, draft, error, unmarked, busy, back} = question;
	patch(questionDialog(), [!talk.token && drawDoor("form.sheet.door", true), h(wide ? "form.sheet.roomy" : "form.sheet", {key: serial, hidden: !talk.token, onsubmit: answerQuestion},
		h("h2", {id: "question-title"}, title), h("p", {}, text), h("div", {}, body ? body(draft) : drawFields(fields, draft)),
		h("footer", {}, error && h("p.bad", {key: "error", role: "alert"}, error), unmarked.map(causeOffer), h("div.acts", {key: "buttons"},
			yes && h(danger ? "button.danger" : "button.main", {type: "submit", disabled: busy}, busy ? "Working…" : typeof yes === "string" ? yes : yes(draft)),
			h("button", {type: "button", autofocus: danger && fields.length === 0, onclick: closeQuestion}, back ? "Back" : "Close"), buttons)))].filter(Boolean));
	const door = questionDialog().querySelector(".door");
	if (door && !door.contains(document.activeElement))
		door.querySelector("input").focus();
}

/** Opens a question that may have to be loaded first.
 * @param {() => Question | Promise<Question>} load */
async function loadQuestion(load, back = pendingQuestion()) {
	const loading = load();
	if (!(loading instanceof Promise)) {
		openQuestion(loading, back);
		return;
	}
	openQuestion({title: ASKING}, back);
	const waiting = question;
	const next = await loading.catch((error) => ({title: "This could not be opened", body: () => h("pre", {role: "alert"}, error.message),
		buttons: act("viewer", "Try again", load, ".apart")}));
	if (question === waiting && questionDialog().open)
		openQuestion(next);
}

/** @param {string} role @param {string} text @param {string} style @param {() => void} onclick */
const drawAction = (role, text, style, onclick) =>
	h(`button${style}`, {key: text, type: "button", disabled: lacks(role), title: lacks(role) && `This requires the ${role} role.`, onclick}, text);

/** A button that opens a question, if the token has the role.
 * @param {string} role @param {string} text @param {() => Question | Promise<Question>} load */
export const act = (role, text, load, style = "") => drawAction(role, text, style, () => loadQuestion(load));

/** As act(). If it is in a form, that form returns afterwards with its input.
 * @param {string} role @param {string} text @param {() => Question | Promise<Question>} load */
export const offer = (role, text, load, style = ".plain") => drawAction(role, text, style, () => loadQuestion(load, questionDialog().open ? question : null));

/** @param {string} role */
export const whyNot = (role) => seen.me && lacks(role) &&
	h("p.soft", {}, `Your token has the ${seen.me.role} role. The disabled actions require the ${role} role: pxectl key add NAME --role ${role}`);
