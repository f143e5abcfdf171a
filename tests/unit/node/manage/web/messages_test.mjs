import assert from "node:assert/strict";
import test from "node:test";

import {groupRemarks, lineWords, refusalText, remedyOf, withoutCommands} from "../../../../../node/manage/web/base/messages.js";

test("a known cause or kind replaces the command in a remedy", () => {
	const refusal = {text: "host a exists", remedy: "change it with set", cause: "exists"};
	assert.equal(refusalText(refusal), "host a exists. Choose another name.");
	assert.equal(remedyOf({kind: "pool_missing", remedy: "pxectl pool add"}), "Add a pool under Subnets.");
});

test("another remedy is kept unless it needs a terminal", () => {
	assert.equal(
		remedyOf({cause: "of_a_later_version", remedy: "use a well-known port"}), "Use a well-known port.");
	assert.equal(refusalText({text: "no pool", remedy: "see pxectl status"}), "no pool");
	assert.equal(remedyOf({remedy: "add --force"}), "");
});

test("the refusal of an older node is shown whole",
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

test("a message loses the clauses that advise a command, and keeps its facts", () => {
	assert.equal(withoutCommands("no lock on 10.0.0.1. Declare it: pxectl profile set a"), "no lock on 10.0.0.1");
	assert.equal(
		withoutCommands("a is full; see pxectl status\n  Nothing changed"), "a is full\n  Nothing changed");
	assert.equal(withoutCommands("image a does not exist: run pxectl image add"), "image a does not exist");
	assert.equal(withoutCommands("--ip 1.2.3: this is not an address"), "--ip 1.2.3: this is not an address");
});
