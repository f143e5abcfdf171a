import assert from "node:assert/strict";
import test from "node:test";

import {drawRolloutPanel, rollouts} from "../../../../../node/manage/web/hosts/rollouts.js";

const STORED = "no login is stored for ipmi://b; to set one: pxectl host power login a";
const SHOWN =
	"power control failed: no login is stored for ipmi://b. Select the host under Machines, and set its BMC with BMC login.";

const textsOf = (drawn) => [drawn].flat(9).filter(Boolean).flatMap(
	(one) => (typeof one === "string" ? one : textsOf(one.kids)));

function powerErrors(host) {
	Object.assign(rollouts, {
		of: "1",
		all: [{number: 1, state: "ROLLOUT_RUNNING", started_ms: 1, options: {profile: "install"}}],
		hosts: [{host: "a", position: 0, text: "", power: "ROLLOUT_POWER_FAILED", power_text: STORED, ...host}]
	});
	return textsOf(drawRolloutPanel("1")).filter((text) => text.includes("ipmi://b"));
}

test("a failed power command is shown once, with the page's remedy", () => {
	assert.deepEqual(powerErrors({state: "ROLLOUT_HOST_ARMED"}), [SHOWN]);
	assert.deepEqual(powerErrors({
		state: "ROLLOUT_HOST_FAILED",
		cause: "ROLLOUT_CAUSE_POWER",
		text: `power control failed: ${STORED}`
	}),
		[SHOWN]);
});

test("no power error is shown after a success, or once the machine has started", () => {
	assert.deepEqual(powerErrors({state: "ROLLOUT_HOST_ARMED", power: "ROLLOUT_POWER_DONE"}), []);
	assert.deepEqual(powerErrors({state: "ROLLOUT_HOST_RUNNING"}), []);
});
