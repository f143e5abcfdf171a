/* The dialog in which every change is described, filled in and confirmed. */

/**
 * @typedef {object} Question
 * @property {string} title
 * @property {string} [text]
 * @property {string | ((draft: Values) => string)} [yes] the button that confirms; without it, the dialog only informs
 * @property {boolean} [danger]
 * @property {boolean} [wide]
 * @property {Field[]} [fields]
 * @property {Values} [values] at first
 * @property {(draft: Values) => any} [body] replaces the plain list of fields
 * @property {any} [buttons] further ones
 * @property {(values: Values, draft: Values) => Promise<string | Question>} [run] returns a message, or the next question
 */

/** @type {Question & {serial: number, draft: Values, error: string, flaws: Values[], busy: boolean}} */
let question = null;
const questionDialog = () => /** @type {HTMLDialogElement} */ (document.getElementById("question"));

const RANKS = {viewer: 0, operator: 1, admin: 2};
/** @param {string} role */
const lacks = (role) => !seen.me || RANKS[seen.me.role] < RANKS[role];

/** For screen readers.
 * @param {string} text */
function say(text) {
	document.getElementById("spoken").textContent = text;
}

/** @param {Question} next */
function openQuestion(next) {
	question = {fields: [], ...next, serial: (question?.serial || 0) + 1, draft: draftOf(next.fields || [], next.values), error: "", flaws: [], busy: false};
	questionDialog().close();
	drawQuestion();
	questionDialog().showModal();
}

/** Escape also closes a list of suggestions, so the first one does not discard a filled-in form.
 * @param {Event} event */
function guardDraft(event) {
	if (question.wide && !isSame(question.draft, draftOf(question.fields, question.values))) {
		event.preventDefault();
		question.error = "Your input is not saved. Close discards it.";
		draw();
	}
}

/** @param {any} error */
function errorText(error) {
	if (!(error instanceof Refusal))
		return "No node responded. The change may or may not have been applied: check, then try again.";
	return [...new Set([error.message, ...error.flaws.map((/** @type {Values} */ flaw) => flaw.error)])].join("\n");
}

/** @param {Event} event */
async function answerQuestion(event) {
	event.preventDefault();
	const asked = question, isShown = () => question === asked && questionDialog().open;
	Object.assign(asked, {busy: true, error: "", flaws: []});
	drawQuestion();
	try {
		const result = await asked.run(valuesOf(asked.fields, asked.draft), asked.draft);
		if (typeof result === "string") {
			notify(result);
			if (isShown())
				questionDialog().close();
		} else if (isShown()) {
			openQuestion(result);
		}
		readAll();
		readStory();
	} catch (error) {
		Object.assign(asked, {busy: false, error: errorText(error), flaws: error.flaws || []});
		if (!isShown())
			addWork({title: asked.title, state: "failed", messages: asked.error});
	}
	draw();
}

function drawQuestion() {
	const {serial, title, text, yes, danger, wide, fields, body, buttons, draft, error, busy} = question;
	patch(questionDialog(), [h(wide ? "form.sheet.roomy" : "form.sheet", {key: serial, onsubmit: answerQuestion},
		h("h2", {id: "question-title"}, title), h("p", {}, text), h("div", {}, body ? body(draft) : drawFields(fields, draft)),
		h("footer", {}, error && h("p.bad", {key: "error", role: "alert"}, error), h("div.acts", {key: "buttons"},
			yes && h(danger ? "button.danger" : "button.main", {type: "submit", disabled: busy}, busy ? "Working…" : typeof yes === "string" ? yes : yes(draft)),
			h("button", {type: "button", autofocus: danger && fields.length === 0, onclick: () => questionDialog().close()}, "Close"), buttons)))]);
}

/** Opens a question that may have to be loaded first.
 * @param {() => Question | Promise<Question>} load */
async function loadQuestion(load) {
	const loading = load();
	if (!(loading instanceof Promise)) {
		openQuestion(loading);
		return;
	}
	openQuestion({title: ASKING});
	const waiting = question;
	const next = await loading.catch((error) => ({title: "This is not possible", body: () => h("pre", {role: "alert"}, error.message)}));
	if (question === waiting && questionDialog().open)
		openQuestion(next);
}

/** A button that opens a question, if the token has the role.
 * @param {string} role @param {string} text @param {() => Question | Promise<Question>} load */
const act = (role, text, load, style = "") => h(`button${style}`, {key: text, type: "button", disabled: lacks(role), onclick: () => loadQuestion(load)}, text);

/** @param {string} role */
const whyNot = (role) => seen.me && lacks(role) &&
	h("p.soft", {}, `Your token has the ${seen.me.role} role. The disabled actions require the ${role} role: pxectl key add NAME --role ${role}`);
