/* The three actions that arm a one-time boot: Inspect, Install and Boot once. Each profile belongs to one of them. */

import {h} from "../base/draw.js";
import {list} from "../base/words.js";
import {drawFields} from "../forms/form.js";
import {readEffects, readObjects} from "../forms/objects.js";
import {act, flawed} from "../forms/question.js";
import {agentButton} from "../images/disk.js";
import {inBackground, runTask} from "../tasks/work.js";
import {seen} from "../view.js";

import {profileOptions} from "./act.js";
import {drawTargets, effectOf, hostWords, mayErase, namesOf, readTargets} from "./bulk.js";
import {canRollOut, drawRolloutFields, MORE_ROLLOUT_FIELDS, ROLLOUT_FIELDS, rolloutQuestion} from "./rollout_start.js";
import {drawSaving, drawVariables, enteredVariables, loadNeeds, saveVariables, variableOf} from "./variables.js";

/** @typedef {"Inspect" | "Install" | "Boot once"} Action */

/** Only Install offers a profile that is known to erase a disk, and Inspect only one that is known not to.
 * @param {string} profile @returns {Action} */
function actionOf(profile) {
	const {job = "boot", erases = ""} = effectOf(profile) ?? {};
	if (mayErase(profile) || !["boot", "inspect"].includes(job))
		return "Install";
	return job === "inspect" && erases === "ERASES_NO" ? "Inspect" : "Boot once";
}

/** @param {Action} action */
function profilesOf(action) {
	return profileOptions("").map(([name]) => name).filter((name) => actionOf(name) === action);
}

/** @param {Target} host */
function isLocked(host) {
	return Boolean(host.locked || host.row.lock);
}

/** Does its usual profile erase a disk? The machine boots that profile after its one-time boot.
 * @param {Target} host */
function isEndangered(host) {
	return !isLocked(host) && mayErase(host.row.profile);
}

/** The erasing profiles that may apply once the machine's hardware, architecture and subnet are known.
 * @param {Target} host @returns {string[]} */
function possibleErasers(host) {
	const {row} = host;
	/** @param {string} name @param {Values} scope @param {boolean} applies already @param {boolean} mayApply */
	const erasers = (name, scope, applies, mayApply = false) => {
		/* A form has a map of profiles, and a record a list. */
		const byArch = Object.values(scope.profiles ?? {}).map((one) => one.profile ?? one);
		const isOpen = applies ? !row.machine?.has_arch : mayApply;
		const profiles = isOpen ? [...byArch, !applies && scope.profile] : [];
		return profiles.filter(mayErase).map((profile) => `${profile} from ${name}`);
	};
	const ofGroup = (/** @type {Values} */ group) => {
		const {name, match} = group;
		const mayMatch = match && match.known !== "false" && (match.hardware || !row.machine);
		return erasers(`group ${name}`, group, row.groups.includes(name), mayMatch);
	};
	const ofSubnet = (/** @type {Values} */ subnet) =>
		erasers(`subnet ${subnet.name}`, subnet, row.subnet === subnet.name, !row.subnet);
	const byScope = [
		erasers("its own settings", host, true),
		seen.objects.groups.flatMap(ofGroup),
		seen.objects.subnets.flatMap(ofSubnet),
		erasers("the cluster", seen.settings, true),
	];
	/* The scope that sets the profile now overrides the wider ones. */
	return byScope.slice(0, ["host", "group", "subnet"].indexOf(row.profile_scope) + 1 || byScope.length).flat();
}

/** What may erase a disk after a one-time boot that does not.
 * @param {Target[]} hosts */
export function drawAftermath(hosts) {
	const causesOf = (/** @type {Target} */ host) =>
		(isEndangered(host) ? [host.row.profile] : possibleErasers(host));
	const exposed = hosts.filter((host) => !isLocked(host) && causesOf(host).length > 0);
	const text = `Afterwards, ${hostWords(exposed)} may boot a profile that erases a disk. Lock prevents that.`;
	return h("div", {key: "aftermath"},
		exposed.length > 0 && [h("p.caution", {}, text), drawTargets(exposed, (host) => list(causesOf(host)))]);
}

/** Someone may have changed the profile or the hosts since the form was opened.
 * @param {Action} action @param {Target[]} hosts @param {string} profile
 * @param {string[]} accepted the hosts of whose usual profile the form has warned */
export async function verifyAction(action, hosts, profile, accepted = []) {
	const refusal = (/** @type {string} */ reason) => flawed({error: `No host was armed: ${reason}.`});
	await readEffects();
	if (actionOf(profile) !== action)
		throw refusal(`the profile ${profile} has changed, and ${action} no longer offers it`);
	const current = action === "Install" ? [] : await readTargets(hosts);
	const endangered = current.filter((host) => isEndangered(host) && !accepted.includes(host.name));
	if (endangered.length > 0)
		throw refusal(`the usual profile of ${hostWords(endangered)} now erases a disk`);
}

/** @param {Action} action @param {Target[]} hosts @returns {Field[]} */
function bootFields(action, hosts) {
	const options = [["", "choose…"], ...profilesOf(action).map((name) => [name, name])];
	const cycle = {
		name: "cycle",
		label: "Power-cycle now",
		shape: "flag",
		help: "Running systems are not shut down first."
	};
	const profile = {name: "profile", shape: "text", required: true, options};
	const days = {
		name: "days",
		member: "within_s",
		label: "Days to wait for the machine",
		shape: "text",
		help: "The boot then lapses. By default, a boot that may erase a disk has the cluster's arming limit.",
		example: "60"
	};
	return [profile, ...(hosts.every((host) => host.bmc) ? [cycle] : []), ...(action === "Inspect" ? [] : [days])];
}

/** @param {Target[]} hosts */
function restartWords(hosts) {
	const manual = hosts.filter((host) => !host.bmc);
	return manual.length > 0 ? ` No BMC is set for ${hostWords(manual)}, so you must restart the machines yourself.`
				 : "";
}

/** Arms all hosts at once, without a rollout's check.
 * @param {Action} action @param {Target[]} hosts @param {Values} values */
async function arm(action, hosts, {profile, cycle, days, vars = [], accepted}) {
	if (days && !/^\d{1,3}$/.test(days))
		throw flawed({field: "days", error: "Enter a whole number."});
	await verifyAction(action, hosts, profile, accepted);
	if (vars.length > 0) {
		const locked = (await readTargets(hosts)).filter(isLocked);
		if (locked.length > 0)
			throw flawed({error: `Nothing was changed, because of the lock of ${hostWords(locked)}.`});
		await saveVariables(hosts, vars);
	}
	const title = `${cycle ? "Arm and restart" : "Arm"} ${hostWords(hosts)} for ${profile}`;
	const body = {hosts: namesOf(hosts), profile, power_cycle: Boolean(cycle), ...(days && {within: `${days}d`})};
	return inBackground({title}, (work) => runTask("boot-once", body, work));
}

/* ---- Inspect */

/** @param {Target[]} hosts @param {Target[]} endangered @returns {Question} */
function endangeredQuestion(hosts, endangered) {
	const others = hosts.filter((host) => !endangered.includes(host));
	return {
		title: `${hostWords(endangered)} cannot be inspected safely`,
		text: "The next boot after the inspection would use a profile that erases a disk. " +
			"Choose Change and set the profile to local, or choose Lock.",
		body: () => drawTargets(endangered, (host) => host.row.profile),
		buttons: others.length > 0 &&
			act("operator", "Leave out these hosts", () => bootQuestion("Inspect", others)),
	};
}

/** @param {Target[]} hosts @param {Values} [values] @returns {Question} */
function inspectQuestion(hosts, values) {
	const title = `Inspect ${hostWords(hosts)}`;
	const profiles = profilesOf("Inspect");
	const endangered = hosts.filter(isEndangered);
	if (profiles.length === 0)
		return {
			title,
			text: "No profile inspects machines yet. Building the agent adds one.",
			buttons: agentButton()
		};
	if (endangered.length > 0)
		return endangeredQuestion(hosts, endangered);
	const fields = bootFields("Inspect", hosts);
	const aftermath = drawAftermath(hosts);
	const more = [...ROLLOUT_FIELDS.filter(({name}) => name !== "until_booted"), ...MORE_ROLLOUT_FIELDS];
	const drawMore = (/** @type {Values} */ draft) =>
		h("details", {}, h("summary", {}, "More settings"), drawFields(more, draft));
	/* Machines that are restarted by hand start in any order, so they are armed as one batch. */
	const batch = hosts.every((host) => host.bmc) ? "" : String(hosts.length);
	return {
		title,
		text: `The next network boot reports the hardware, and erases no disk.${restartWords(hosts)}`,
		fields: [...fields, ...more],
		values: values ?? {profile: profiles.includes("inspect") ? "inspect" : profiles[0], batch},
		yes: ({profile}) => (canRollOut(profile) ? `Check ${hostWords(hosts)}` : title),
		body: (draft) => [drawFields(fields, draft), aftermath, drawTargets(hosts),
			canRollOut(draft.profile) && drawMore(draft)],
		run: (chosen) => (canRollOut(chosen.profile) ? rolloutQuestion : arm)("Inspect", hosts, chosen),
	};
}

/* ---- Install */

/** Which groups and subnet apply is certain only when a machine boots, so all that name a disk are listed.
 * @param {string} profile */
function drawInheritedDisks(profile) {
	const scopes = ["group", "subnet", "profile"].flatMap((noun) => {
		/** @type {Values[]} */
		const all = seen.objects[`${noun}s`];
		const naming = all.filter((one) => one.vars?.disk && (noun !== "profile" || one.name === profile));
		return naming.map((one) => `${one.vars.disk} for ${noun} ${one.name}`);
	});
	if (variableOf(seen.settings, "disk"))
		scopes.push(`${variableOf(seen.settings, "disk")} for the cluster`);
	const none = "Neither a group, a subnet, this profile nor the cluster names a disk.";
	return h("p", {}, scopes.length > 0 ? `The inherited disk is ${list(scopes)}.` : none);
}

/** @param {Target[]} hosts @param {string} profile */
function drawErasure(hosts, profile) {
	const diskOf = (/** @type {Target} */ host) => variableOf(host, "disk");
	const warning = "The installation erases a disk of each of these machines. " +
		"The shipped recipes use the disk that the variable disk names, or else the only one.";
	return [
		h("p.caution", {}, warning),
		drawTargets(hosts, (host) => (diskOf(host) ? `disk=${diskOf(host)}` : "inherited disk")),
		!hosts.every(diskOf) && drawInheritedDisks(profile),
	];
}

/** The hosts as they are once these variables are saved.
 * @param {Target[]} hosts @param {Api.Variable[]} vars */
function withVariables(hosts, vars) {
	return hosts.map((host) => ({...host, vars: [...vars, ...host.vars]}));
}

/** A profile that reports its result is booted by a rollout, and any other on all hosts at once.
 * @param {Target[]} hosts @param {Values} [values] @returns {Question} */
function installQuestion(hosts, values) {
	const title = `Install ${hostWords(hosts)}`;
	const fields = bootFields("Install", hosts);
	const loaded = new Map();
	const needsOf = (/** @type {string} */ name) => loaded.get(name) ?? loaded.set(name, loadNeeds(name)).get(name);
	const entered = (/** @type {Values} */ draft) =>
		(draft.profile ? enteredVariables(needsOf(draft.profile), draft) : []);
	const isChecked = (/** @type {Values} */ {profile}) => !profile || canRollOut(profile);
	if (profilesOf("Install").length === 0)
		return {
			title,
			text: "No profile installs unattended yet. Make one under Images. For an interactive installer, choose Boot once."
		};
	return {
		title,
		text: `The next network boot uses this profile, once.${restartWords(hosts)}`,
		danger: true,
		wide: true,
		fields: [...fields, ...ROLLOUT_FIELDS, ...MORE_ROLLOUT_FIELDS],
		values: values ?? {canaries: hosts.length > 1 ? "1" : ""},
		yes: (draft) => `${isChecked(draft) ? "Check" : "Erase and install"} ${hostWords(hosts)}`,
		body: (draft) => {
			const {profile} = draft;
			for (const {name, value} of values?.vars ?? [])
				draft[`vars.${name}`] ??= value;
			return [
				drawFields(fields, draft),
				isChecked(draft) ? drawTargets(hosts)
						 : drawErasure(withVariables(hosts, entered(draft)), profile),
				h("div", {key: "variables"}, profile && drawVariables(needsOf(profile), hosts, draft)),
				!isChecked(draft) && drawSaving(hosts, entered(draft)),
				canRollOut(profile) && drawRolloutFields(draft),
			];
		},
		run: async (chosen, draft) => {
			if (values?.vars?.length > 0 && !needsOf(draft.profile).vars)
				throw flawed(
					{error: "The variables are not listed yet, so your values would be left out."});
			const start = isChecked(chosen) ? rolloutQuestion : arm;
			return start("Install", hosts, {...chosen, vars: entered(draft)});
		},
	};
}

/* ---- Boot once */

/** @param {string} profile */
function drawUncertainty(profile) {
	const text =
		`The cluster cannot tell whether ${profile} erases a disk. Declare that in the profile's field Erases.`;
	return effectOf(profile)?.erases === "ERASES_UNKNOWN" && h("p.soft", {}, text);
}

/** @param {Target[]} hosts @returns {Question} */
function onceQuestion(hosts) {
	const title = `Boot ${hostWords(hosts)} once`;
	const fields = bootFields("Boot once", hosts);
	const accepted = namesOf(hosts.filter(isEndangered));
	const aftermath = drawAftermath(hosts);
	return {
		title,
		text: `The next network boot uses this profile, such as a rescue system or a memory test.${
			restartWords(hosts)}`,
		fields,
		danger: accepted.length > 0,
		yes: accepted.length > 0 ? `${title} and accept the erasure` : title,
		body: (draft) => [drawFields(fields, draft), drawUncertainty(draft.profile), aftermath,
			drawTargets(hosts)],
		run: (chosen) => arm("Boot once", hosts, {...chosen, accepted}),
	};
}

const QUESTIONS = {
	"Inspect": inspectQuestion,
	"Install": installQuestion,
	"Boot once": onceQuestion,
};

/** @param {Action} action @param {Target[]} hosts @param {Values} [values] at first @returns {Promise<Question>} */
export async function bootQuestion(action, hosts, values) {
	await Promise.all([readObjects(), readEffects()]);
	return QUESTIONS[action](await readTargets(hosts), values);
}

/** @param {Target[]} hosts */
export function bootActions(hosts) {
	const actions = /** @type {Action[]} */ (Object.keys(QUESTIONS));
	return actions.map((action) => act("operator", `${action}…`, () => bootQuestion(action, hosts)));
}
