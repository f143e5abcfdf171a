/* What may be changed from here. Nothing is done at one touch: each asks first, and tells what follows. */

const RANKS = {viewer: 0, operator: 1, admin: 2};
const lacks = (role) => seen.me && RANKS[seen.me.role] < RANKS[role];

/* {title, text, yes, danger, fields: [{name, label, value, options, check}], run: (values) => words} */
let question = null;

function openQuestion(next) {
	question = {...next, error: "", busy: false};
	drawQuestion();
	document.getElementById("question").showModal();
}

function closeQuestion() {
	document.getElementById("question").close();
	question = null;
}

function say(text) {
	document.getElementById("spoken").textContent = text;
}

async function answerQuestion(event) {
	event.preventDefault();
	const form = event.target, values = {};
	for (const field of question.fields || [])
		values[field.name] = field.check ? form.elements[field.name].checked : form.elements[field.name].value.trim();
	question.busy = true;
	drawQuestion();
	try {
		say(await question.run(values));
		closeQuestion();
		readAll();
		readStory();
	} catch (error) {
		question.busy = false;
		question.error = error instanceof Refusal ? [error.message, ...error.flaws.map((flaw) => flaw.text || flaw.error || "").filter((text) => text && !error.message.includes(text))].join("; ")
			: "No node responded. The change may or may not have been applied: check, then try again.";
		drawQuestion();
	}
}

function drawField(field) {
	if (field.check)
		return h("label", {key: field.name}, h("input", {type: "checkbox", name: field.name, checked: field.value}), field.label);
	return h("label", {key: field.name}, h("span", {}, field.label), field.options
		? h("select", {name: field.name}, field.options.map(([value, text]) => h("option", {value, selected: value === field.value}, text)))
		: h("input", {name: field.name, value: field.value, required: true, autocomplete: "off", spellcheck: "false"}));
}

function drawQuestion() {
	const {title, text, yes, danger, fields = [], error, busy} = question;
	patch(document.getElementById("question"), [h("form.sheet", {key: title, onsubmit: answerQuestion},
		h("h2", {id: "question-title"}, title), h("p", {}, text), fields.map(drawField),
		error && h("p.bad", {role: "alert"}, error),
		h("div.acts", {}, h(danger ? "button.danger" : "button.main", {type: "submit", disabled: busy}, busy ? "Working…" : yes),
			h("button", {type: "button", onclick: closeQuestion}, "Close")))]);
}

/* A button, or why there is none for this token. */
const act = (role, text, next) => h("button", {key: text, disabled: lacks(role), onclick: () => openQuestion(next)}, text);
function whyNot(...roles) {
	const lacking = roles.filter(lacks);
	return lacking.length > 0 && h("p.soft", {}, `Your token has the ${seen.me.role} role. The disabled actions require the ${lacking[0]} role: pxectl key add NAME --role ${lacking[0]}`);
}

const profileOptions = (first) => [...(first ? [["", first]] : []), ...[...new Set([...seen.profiles.map((profile) => profile.name), "local", "menu"])].map((name) => [name, name])];
const hostPath = (name) => `/hosts/${encodeURIComponent(name)}`;

/* ---- of machines */

const adoptQuestion = (machine) => ({
	title: "Declare it as a host", yes: "Declare it",
	text: `This gives ${machine.mac} a name and lets you choose what it boots.`,
	fields: [{name: "name", label: "Name", value: /^[a-z0-9-]{1,63}$/i.test(machine.name) ? machine.name : ""},
		{name: "profile", label: "Profile", value: "", options: profileOptions("inherit from its subnet and groups")},
		{name: "fixed", label: "Reserve an address for it", check: true, value: true}],
	run: async ({name, profile, fixed}) => {
		await ask("/hosts", {method: "POST", body: {name, mac: [machine.mac], ...(profile && {profile}), ...(fixed && {ip: "auto"})}});
		return `${name} is declared.`;
	},
});

const onceQuestion = (machine) => ({
	title: `One-time boot of ${machine.name}`, yes: "Arm it",
	text: "Its next network boot uses this profile; later boots use its usual profile. The machine is not restarted. An installer may erase its disk.",
	fields: [{name: "profile", label: "Next boot", value: "", options: profileOptions()}],
	run: async ({profile}) => {
		await ask("/boot-once", {method: "POST", body: {host: machine.name, profile}});
		return `${machine.name} boots ${profile} next.`;
	},
});

const cancelQuestion = (machine, once) => ({
	title: `Cancel the one-time boot of ${machine.name}`, yes: "Cancel it",
	text: `${machine.name} then boots its usual profile, not ${once.profile}. A boot in progress continues.`,
	run: async () => {
		await ask("/boot-cancel", {method: "POST", body: {host: machine.name}});
		return "The one-time boot is cancelled.";
	},
});

const releaseQuestion = (lease) => ({
	title: `Release ${lease.ip}`, yes: "Release it", danger: true,
	text: "The address may then be leased to another machine. Its current user is not notified: do this only if that machine is off or removed, or two machines will use one address.",
	run: async () => {
		await ask(`/leases/${encodeURIComponent(lease.ip)}/release`, {method: "POST"});
		return `${lease.ip} is released.`;
	},
});

/* ---- of nodes */

function drainQuestion(node) {
	const others = seen.status.nodes.filter((one) => one.name !== node.name && one.state === "ok" && !one.witness).length;
	return {
		title: `Drain ${node.name}`, yes: `Drain ${node.name}`, danger: true,
		text: others > 0 ? `${count(others, "other node")} ${others === 1 ? "takes" : "take"} over its service addresses and new machines; transfers in progress finish first. ` +
			"It keeps its vote. Do this before you stop it." : "No other node is serving, so machines would get no reply.",
		run: async () => {
			await ask(`/nodes/${encodeURIComponent(node.name)}/drain`, {method: "POST"});
			return `${node.name} is draining.`;
		},
	};
}

const undrainQuestion = (node) => ({
	title: `Undrain ${node.name}`, yes: "Undrain", text: "The node serves machines and owns service addresses again.",
	run: async () => {
		await ask(`/nodes/${encodeURIComponent(node.name)}/undrain`, {method: "POST"});
		return `${node.name} is serving again.`;
	},
});
