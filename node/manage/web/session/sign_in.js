/* Signing in with a token, and signing out. */

import {h} from "../base/draw.js";
import {questionDialog} from "../forms/question.js";
import {seen} from "../view.js";

import {begin} from "./reading.js";
import {setToken, talk, tokenOf} from "./talk.js";

export function leave() {
	setToken("");
	location.replace(location.pathname);
}

/** @param {Event & {target: {elements: {token: HTMLInputElement}}}} event */
function enterToken(event) {
	event.preventDefault();
	setToken(tokenOf(event.target.elements.token.value));
	talk.refusal = "";
	begin();
}

/** With keepsInput it stands in the dialog, in place of a form that returns afterwards.
 * @param {string} tag */
export function drawDoor(tag, keepsInput = false) {
	const title = seen.me ? "Your session has ended: sign in again" : "Sign in with a token";
	const command = h("code", {}, `pxectl key add NAME --role ${seen.me?.role || "viewer"}`);
	const input =
		h("input", {type: "password", name: "token", required: true, autocomplete: "off", autofocus: true});
	const discard = h("button", {type: "button", onclick: () => questionDialog().close()}, "Discard the input");
	return h(tag, {key: "door", onsubmit: enterToken}, [
		h(keepsInput ? "h2" : "h1", {}, title),
		keepsInput && h("p", {}, "Your input is kept, and returns when you have signed in here."),
		h("p.soft", {}, "An admin can create a token on a node: ", command),
		h("p.soft", {}, "For a link that signs you in, run: ", h("code", {}, "sudo pxectl cluster page")),
		h("label", {}, h("span", {}, "Token or link"), input),
		talk.refusal && h("p.bad", {role: "alert"}, talk.refusal),
		h("div.acts", {}, h("button.main", {type: "submit"}, "Sign in"), keepsInput && discard),
	]);
}
