/* The dialog in which the operator accepts the harms for which the cluster has refused a change. */

import {h, patch} from "../base/draw.js";
import {factOf, remedyOf} from "../base/messages.js";

/** @typedef {{code?: string, text: string, fact?: string, remedy?: string}} Harm */

/** The answer to the dialog that is open or was opened last. */
let lastAnswer = Promise.resolve(false);

/** @param {Harm[]} harms @returns {Promise<boolean>} */
function showConsent(harms) {
	const dialog = /** @type {HTMLDialogElement} */ (document.getElementById("consent"));
	const items = harms.map((harm) => h("li", {}, factOf(harm), h("div.soft", {}, remedyOf(harm))));
	const accept = h("button.danger", {type: "submit", value: "yes"}, "Continue anyway");
	const cancel = h("button", {type: "submit", value: "no", autofocus: true}, "Cancel");
	const form =
		h("form.sheet", {method: "dialog"}, h("h2", {id: "consent-title"}, "This change needs your consent"),
			h("ul.remarks", {id: "consent-harms", tabindex: "0"}, items),
			h("footer", {}, h("div.acts", {}, accept, cancel)));

	patch(dialog, [form]);
	dialog.returnValue = "";
	dialog.showModal();
	return new Promise((resolve) => {
		dialog.addEventListener("close", () => resolve(dialog.returnValue === "yes"), {once: true});
	});
}

/**
 * Returns true if the operator accepts the harms. Work in the background may ask at any time, so the questions wait for
 * each other.
 * @param {Harm[]} harms @returns {Promise<boolean>}
 */
export function askConsent(harms) {
	lastAnswer = lastAnswer.then(() => showConsent(harms));
	return lastAnswer;
}
