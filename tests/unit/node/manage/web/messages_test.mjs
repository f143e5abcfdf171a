import assert from "node:assert/strict";
import test from "node:test";

import {factOf, groupRemarks, lineWords, ownRemedy, powerText, refusalText, remedyOf, withoutRemedy} from "../../../../../node/manage/web/base/messages.js";

test("a known cause or code replaces the command in a remedy", () => {
	const refusal = {text: "host a exists", remedy: "change it with set", cause: "exists"};
	assert.equal(refusalText(refusal), "host a exists. Choose another name.");
	assert.equal(remedyOf({code: "pool_missing", remedy: "pxectl pool add"}), "Add a pool under Subnets.");
});

test("the code selects the remedy, whatever the text and the kind say", () => {
	const own = "Add a pool under Subnets.", text = "reworded: see pxectl host power status";
	const warning = {code: "pool_missing", kind: "rollout", text, fact: "a fact", remedy: "another"};
	assert.equal(refusalText(warning), `a fact. ${own}`);
	assert.equal(refusalText({code: 7, error_code: "pool_missing", text: "a fact"}), `a fact. ${own}`);
	assert.equal(ownRemedy(warning), own);
	assert.equal(withoutRemedy(warning), "a fact");
	assert.equal(powerText({code: "power_failed", text}), text);
});

test("another remedy is kept", () => {
	assert.equal(
		remedyOf({cause: "of_a_later_version", remedy: "use a well-known port"}), "Use a well-known port.");
});

test("a refusal without a fact is shown whole",
	() => { assert.equal(refusalText({error: "no pool: see pxectl status"}), "no pool: see pxectl status"); });

test("identical remarks are joined with their lines", () => {
	const remarks =
		[{text: "a", line: 2}, {text: "b", line: 2}, {text: "a", line: 2}, {text: "a", line: 5}, {text: "c"}];
	assert.deepEqual(
		groupRemarks(remarks).map(({text, lines}) => [text, lines]), [["a", [2, 5]], ["b", [2]], ["c", []]]);
});

test("consecutive lines are written as a range", () => {
	assert.equal(lineWords([7]), "Line 7");
	assert.equal(lineWords([2, 3, 4, 9, 11, 12]), "Lines 2–4, 9, 11–12");
});

test("a message loses only what its author has marked", () => {
	assert.equal(factOf({text: "a is full; see pxectl status", fact: "a is full"}), "a is full");
	assert.equal(factOf({text: "next: pxectl boot once", fact: ""}), "");
	assert.equal(factOf({text: "a is new. It needs --x"}), "a is new. It needs --x");
	assert.equal(withoutRemedy({text: "a is full.", remedy: ""}), "a is full.");
});

test("the stored error of a BMC gets the page's remedy", () => {
	const login = "Select the host under Machines, and set its BMC with BMC login.";
	const check = "Check the state of the machine before you switch it again.";
	for (const [fact, rest, own] of [
		     ["no login is stored for ipmi://b", "; to set one: pxectl host power login a", login],
		     ["the wrong machine might be switched", ". Correct one of them: pxectl host set NAME", login],
		     ["the machine may have been reset anyway", ": see pxectl host power status a", check],
		     ["the node did not report the result", "; see: pxectl host power status", check]])
		assert.equal(powerText({text: fact + rest}), `${fact}. ${own}`);
	assert.equal(refusalText({error: "it may be on: see pxectl host power status a"}), `it may be on. ${check}`);
	assert.equal(refusalText({text: "it may be on: see pxectl host power status a", error_code: "power_unknown"}),
		`it may be on. ${check}`);
	assert.equal(powerText({text: "ipmi://b: no answer"}), "ipmi://b: no answer");
});
