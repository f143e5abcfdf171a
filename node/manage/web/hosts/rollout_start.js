/* Starts a rollout. The cluster checks every host first, and the confirmation names the disk that each would lose. */

import {h} from "../base/draw.js";
import {withoutRemedy} from "../base/messages.js";
import {capitalised, count} from "../base/words.js";
import {diskWords} from "../boots/story.js";
import {drawFields} from "../forms/form.js";
import {editQuestion, isSame, kindOf} from "../forms/objects.js";
import {act, errorText, flawed, offer} from "../forms/question.js";
import {ask} from "../session/talk.js";
import {drawRemarks} from "../tasks/remarks.js";
import {seen} from "../view.js";
import {bootQuestion, drawAftermath, verifyAction} from "./boot_once.js";
import {hostWords, namesOf, readTargets} from "./bulk.js";
import {linkToRollout} from "./rollouts.js";
import {drawSaving, saveVariables, verifyIdle} from "./variables.js";

const CHECKED_AGAIN = "The configuration has changed, so the hosts were checked again. Nothing has started yet.";

/** Every job but a plain boot ends with a result, which a rollout needs.
 * @param {string} name */
export const canRollOut = (name) => seen.effects.some((effect) => effect.profile === name && effect.job !== "boot");

/** @type {Field[]} */
export const ROLLOUT_FIELDS = [
	{name: "canaries", shape: "text", help: "The other hosts start only after this many have succeeded. Enter 0 for none.", example: "2"},
	{name: "batch", label: "Hosts in a batch", shape: "text", default: "10", help: "The next batch starts when all of these have ended.", example: "20"},
	{name: "max_failures", label: "Failure limit", shape: "text", default: "none", help: "The rollout pauses when this many hosts have failed.", example: "3"},
	{name: "until_booted", label: "Wait until the installed system has booted", shape: "flag",
		help: "A host then succeeds only when its new system reports its first boot. A profile that cannot report is refused."}];

/** @type {Field[]} */
export const MORE_ROLLOUT_FIELDS = [
	{name: "parallel", label: "Hosts at a time", shape: "text", default: "batches", help: "Instead of batches: the next host starts as soon as one has ended.", example: "20"},
	{name: "tries", shape: "text", default: "3", help: "How often a machine may start the installer.", example: "1"},
	{name: "minutes", member: "time_limit_s", label: "Time limit in minutes", shape: "text", default: "30", example: "15",
		help: "For a restarted machine to boot from the network, and for the installed system to boot. The installation itself has the time limit of its profile."},
	{name: "wake", label: "Power on the machines that are off", shape: "flag", help: "Running machines are not restarted."},
	{name: "boot_mode", shape: "text", options: [["", "that of each machine"], ["uefi", "UEFI"], ["bios", "BIOS"]], help: "For machines that the cluster powers on or restarts."}];

/** @param {Values} draft */
export const drawRolloutFields = (draft) => h("fieldset", {key: "rollout"}, h("legend", {}, "Rollout"), h("div.fields", {}, drawFields(ROLLOUT_FIELDS, draft)),
	h("details", {}, h("summary", {}, "More settings"), h("div.fields", {}, drawFields(MORE_ROLLOUT_FIELDS, draft))));

/** @param {Values} values of the form @returns {Values} RolloutOptions */
function rolloutOptions(values) {
	const number = (/** @type {string} */ field) => {
		if (field in values && !/^\d{1,7}$/.test(values[field]))
			throw flawed({field, error: "Enter a whole number."});
		return Number(values[field] || 0);
	};
	return {profile: values.profile, canaries: number("canaries"), batch: number("batch"), max_failures: number("max_failures"),
		...(number("parallel") > 0 && {parallel: number("parallel")}), tries: number("tries"), time_limit_s: 60 * number("minutes"), until_booted: Boolean(values.until_booted),
		...(number("days") > 0 && {within_s: 86400 * number("days")}), power_cycle: Boolean(values.cycle), wake: Boolean(values.wake), boot_mode: values.boot_mode || ""};
}

/** The remedies of the page, in place of the commands that the texts name.
 * @type {Record<string, string>} */
const PROBLEM_REMEDIES = {
	ROLLOUT_PROBLEM_NO_HOST: "Select the hosts again under Machines.",
	ROLLOUT_PROBLEM_LOCKED: "Leave the host out, or choose Unlock for it under Machines. A group is unlocked in its settings.",
	ROLLOUT_PROBLEM_ARMED: "Open the host, and cancel its one-time boot.",
	ROLLOUT_PROBLEM_ROLLOUT: "Leave the host out, or wait for its installation. Resume or cancel its rollout under Installations.",
	ROLLOUT_PROBLEM_DISK: "Set the variable disk in the settings of the host.",
};

/** These problems have many causes, so the page's remedy replaces only one that the node has marked.
 * @type {Record<string, string>} */
const MARKED_REMEDIES = {
	ROLLOUT_PROBLEM_BOOT: "Correct the settings of the host, its subnets or the profile, or add what is missing under Images.",
	ROLLOUT_PROBLEM_POWER: "Open the host and choose BMC login, or restart the machines yourself.",
};

const UNCONFIRMED_REMEDY = "To wait only until the host is installed, go back and clear Wait until the installed system has booted.";

const DISK_LEGEND = "To learn a machine's disks, choose Inspect first. MAC addresses and the variable disk are in the settings of a host, " +
	"and answers in those of a profile.";

/** @param {Api.RolloutPlan["hosts"][number]} check */
const noteOf = (check) => withoutRemedy({text: check.disk_note, fact: check.disk_fact});

/** @param {Api.RolloutPlan["hosts"][number]} check */
const remedyOf = ({code, problem, remedy}) => (code === "rollout_cannot_confirm" ? UNCONFIRMED_REMEDY
	: PROBLEM_REMEDIES[problem] || (remedy && MARKED_REMEDIES[problem]));

/** @param {Api.RolloutPlan["hosts"][number]} check @param {string[]} notes the footnotes */
function drawCheck(check, notes) {
	const {host, batch, canary, problem, text, remedy, disk} = check, note = noteOf(check);
	const mark = notes.includes(note) && h("sup", {}, notes.indexOf(note) + 1);
	return h("tr", {key: host}, h("td", {}, host), h("td.soft", {}, canary ? "canary" : `batch ${batch}`),
		text ? h("td", {}, h("span.bad", {}, withoutRemedy(check)), h("div.soft", {}, remedyOf(check)),
			remedy && h("details", {}, h("summary", {}, "On the command line"), h("span", {}, remedy)),
			problem !== "ROLLOUT_PROBLEM_NO_HOST" && offer("viewer", `Settings of ${host}…`, () => editQuestion(kindOf("hosts"), host)))
			: h("td", {}, disk ? diskWords(disk) : note ? "disk not known" : "no disk is erased", mark));
}

/** @param {Api.RolloutPlan} plan */
function drawRolloutPlan(plan) {
	const checks = [...plan.hosts].sort((a, b) => Number(!a.text) - Number(!b.text));
	const notes = [...new Set(checks.filter((check) => !check.text && check.disk_note).map(noteOf))];
	return [drawRemarks(plan.diagnostics.map((one) => (one.remedy ? one : {text: one.text}))),
		h("div.results.tall", {key: "hosts", tabindex: "0"}, h("table", {}, h("tbody", {}, checks.map((check) => drawCheck(check, notes))))),
		h("ol.footnotes.soft", {key: "notes"}, notes.map((note) => h("li", {}, capitalised(note)))),
		checks.some((check) => !check.text && check.disk_remedy) && h("p.soft", {key: "legend"}, DISK_LEGEND)];
}

/** @param {Target[]} hosts @param {Values} values of the form @param {Values} more members of the request */
const askRollout = (hosts, values, more) =>
	ask("/rollouts", {method: "POST", body: {hosts: namesOf(hosts), options: rolloutOptions(values), ...more}, answerMs: 120000, showsWarnings: true});

/** The rollout starts only at the revision that was checked, and keeps the profile as it was then.
 * @param {Target[]} hosts @param {Values} values @param {Api.RolloutPlan} plan */
async function startRollout(hosts, values, plan) {
	const {rollout} = await askRollout(hosts, values, {if_revision: plan.revision});
	location.hash = linkToRollout(rollout);
	return "";
}

/** Saving is one revision. After any other change, the operator confirms again.
 * @param {Target[]} hosts @param {Values} values @param {Api.RolloutPlan} confirmed @returns {Promise<string | Question>} */
async function saveAndStart(hosts, {vars, ...values}, confirmed) {
	await saveVariables(hosts, vars);
	try {
		const plan = await askRollout(hosts, values, {dry_run: true});
		if (plan.revision <= confirmed.revision + 1 && isSame(plan.hosts, confirmed.hosts))
			return await startRollout(hosts, values, plan);
		return {...await rolloutQuestion("Install", hosts, values), text: `The variables were saved. ${CHECKED_AGAIN}`};
	} catch (error) {
		throw flawed({error: `The variables were saved. ${capitalised(errorText(error))}`});
	}
}

/** The check only assumes the variables in `values.vars`, so nothing changes before the confirmation.
 * @param {import("./boot_once.js").Action} action @param {Target[]} hosts @param {Values} values of the form @returns {Promise<Question>} */
export async function rolloutQuestion(action, hosts, values) {
	const hasVars = values.vars?.length > 0;
	if (hasVars)
		await verifyIdle(hosts);
	const plan = await askRollout(hosts, values, {dry_run: true, ...(hasVars && {assumed_vars: values.vars})});
	await verifyAction(action, hosts, values.profile);
	const body = drawRolloutPlan(plan), back = act("operator", "Change the settings", () => bootQuestion(action, hosts, values), ".apart");
	if (plan.problems > 0) {
		const locked = new Set(plan.hosts.filter((check) => check.problem === "ROLLOUT_PROBLEM_LOCKED").map((check) => check.host));
		const others = hosts.filter((host) => !locked.has(host.name));
		const skip = locked.size > 0 && others.length > 0 && act("operator", "Leave out the locked hosts", () => bootQuestion(action, others, values));
		return {title: `${count(plan.problems, "host")} cannot start`, text: "Nothing was changed.", yes: "Check again", wide: true, body: () => body, buttons: [back, skip],
			run: () => rolloutQuestion(action, hosts, values)};
	}
	const effects = hasVars ? drawSaving(await readTargets(hosts), values.vars) : action === "Inspect" && drawAftermath(hosts);
	const restart = values.cycle ? "Each batch is power-cycled; running systems are not shut down first." : "Restart the machines of each batch when it is armed.";
	return {
		title: `${action} ${hostWords(hosts)} with ${values.profile}`, danger: action === "Install" || Boolean(values.cycle), wide: true, buttons: back,
		text: `${restart} The cluster continues the rollout if you close this page.`, yes: `${plan.erases ? "Erase and install" : action} ${hostWords(hosts)}`,
		body: () => [effects, plan.erases && h("p.caution", {}, "The installation erases a disk of each of these machines."), body],
		run: async () => {
			if ((await ask("/status")).revision > plan.revision)
				return {...await rolloutQuestion(action, hosts, values), text: CHECKED_AGAIN};
			return (hasVars ? saveAndStart : startRollout)(hosts, values, plan);
		},
	};
}
