/* During an upgrade, the page may fail over to a node whose one-time boots have no summary. Pure. */

/** A node before 0.5.0 has no phases either. Only its open boots are shown.
 * @type {Record<string, Api.Once["phase"]>} */
const PHASES = {
	ONCE_ARMED: "PHASE_ARMED",
	ONCE_CLAIMED: "PHASE_RUNNING"
};

/** @type {Record<string, string>} */
const WORDS = {
	PHASE_ARMED: "armed",
	PHASE_LOADING: "running",
	PHASE_RUNNING: "running",
	PHASE_ERASING: "running",
	PHASE_SUCCEEDED: "succeeded",
	PHASE_FAILED: "failed",
	PHASE_CANCELLED: "withdrawn",
	PHASE_NOT_ARMED: "withdrawn",
};

/** @param {Api.Once} once */
export function addSummary(once) {
	if (once.summary)
		return;
	once.phase ??= PHASES[once.state];
	const hasFailed = once.first_boot?.state === "FIRST_BOOT_FAILED";
	const word = hasFailed ? "failed" : WORDS[once.phase] || "none";
	once.summary = {
		status: /** @type {Api.Once["summary"]["status"]} */ (`ONCE_STATUS_${word.toUpperCase()}`),
		word,
		cause: "BOOT_CAUSE_NONE",
		reason: hasFailed ? `first boot failed: ${once.first_boot.text}` : once.text || once.progress,
		advice: "",
		waits_in_rollout: 0,
	};
}
