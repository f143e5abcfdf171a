import assert from "node:assert/strict";
import test from "node:test";

import {BOOT_KINDS, bootKind, readBoot} from "../../../../../node/manage/web/boots/stages.js";

function filterOf(state) {
	const boot = {state: `BOOT_${state}`, started_ms: 1, newest_ms: 2, steps: [], stages: [], served_by: []};
	const {end} = readBoot(boot, 3);
	return new Map(BOOT_KINDS).get(bootKind(end));
}

test("a filter claims no more than the state that the node returns", () => {
	const filters = {
		UP: "up",
		REPORTED: "up",
		INSTALLED: "installed",
		HANDED_OVER: "handed over",
		TO_DISK: "local disk",
		RUNNING: "booting",
		INSTALLING: "booting",
		FAILED: "failed or stalled",
		STALLED: "failed or stalled",
		NOTHING: "nothing to boot",
		REPLACED: undefined,
		UNKNOWN: undefined
	};
	for (const [state, filter] of Object.entries(filters))
		assert.equal(filterOf(state), filter, state);
});
