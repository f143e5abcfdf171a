/* The entry point. No other module touches the document when it is loaded, so that tests can import them without a browser. */

import {closePanel, panelOf, readStory} from "./boots/story.js";
import {guardDraft, questionDialog} from "./forms/question.js";
import {begin, readAllAgain, soon} from "./session/reading.js";
import {takeToken} from "./session/talk.js";
import {draw, seen, TABS} from "./view.js";

function followTab() {
	const tab = location.hash.slice(1) || "overview";
	if (TABS.has(tab) && tab !== seen.tab) {
		Object.assign(seen, {tab, find: "", findIp: "", findMacs: []});
		scrollTo(0, 0);
	}
}

takeToken();
followTab();
questionDialog().addEventListener("cancel", guardDraft);
questionDialog().addEventListener("close", draw);
document.addEventListener("visibilitychange", readAllAgain);
addEventListener("scroll", draw, {passive: true});
addEventListener("resize", draw);
addEventListener("hashchange", () => {
	if (takeToken())
		location.reload();
	followTab();
	draw();
	readStory();
	soon.audit();
	soon.rollouts();
});
addEventListener("keydown", (event) => {
	if (event.key === "/" && !/INPUT|SELECT|TEXTAREA/.test(document.activeElement.tagName)) {
		event.preventDefault();
		document.getElementById("find").focus();
	}
});
const panel = document.getElementById("panel");
panel.addEventListener("close", () => panelOf() && closePanel());
panel.addEventListener("click", (event) => event.target === panel && closePanel());
begin();
