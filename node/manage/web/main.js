/* The entry point. No other module touches the document when it is loaded, so that tests can import them without a browser. */

import {leaveMenu} from "./base/menu.js";
import {closePanel, panelOf, readStory} from "./boots/story.js";
import {guardDraft, questionDialog} from "./forms/question.js";
import {parseView} from "./machines/list_view.js";
import {showView} from "./machines/listing.js";
import {begin, readAllAgain, soon} from "./session/reading.js";
import {takeToken, talk} from "./session/talk.js";
import {draw, seen, tabHash, TABS} from "./view.js";

/* The history entry of a panel remembers the tab behind it, so that a reload and Back restore that tab too. */
function followTab() {
	if (panelOf() && !history.state)
		history.replaceState({behind: tabHash(seen.tab)}, "");
	const [, name, query] = /^#?([^?]*)\??(.*)$/.exec(panelOf() ? history.state.behind : location.hash);
	const tab = name || "overview";
	if (tab === "machines")
		showView(parseView(query));
	if (TABS.has(tab) && tab !== seen.tab) {
		Object.assign(seen, {tab, typed: "", find: "", findIp: "", findMacs: []});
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
addEventListener("hashchange", (event) => {
	/* A reload would discard the input of a form. */
	const hasForm = questionDialog().open;
	if (hasForm && takeToken(event.oldURL)) {
		begin();
	} else if (takeToken()) {
		/* If this document used a bad token, it would discard it, and the new one could not show the refusal. */
		talk.token = "";
		location.reload();
		return;
	}
	followTab();
	draw();
	readStory();
	soon.audit();
	soon.leases(true);
	soon.rollouts();
});
for (const kind of ["click", "focusin", "keydown"])
	addEventListener(kind, leaveMenu);
addEventListener("keydown", (event) => {
	if (event.key === "/" && !/INPUT|SELECT|TEXTAREA/.test(document.activeElement.tagName)) {
		event.preventDefault();
		document.getElementById("find")?.focus();
	}
});
const panel = document.getElementById("panel");
panel.addEventListener("close", () => panelOf() && closePanel());
panel.addEventListener("click", (event) => event.target === panel && closePanel());
begin();
