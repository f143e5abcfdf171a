/* Questions about one machine, lease or node. */

import {drawFields} from "../forms/form.js";
import {nameField} from "../forms/objects.js";
import {question} from "../forms/question.js";
import {ask} from "../session/talk.js";
import {seen} from "../view.js";
import {drawUsualWarning} from "./bulk.js";

export const profileOptions = (first) => [...(first ? [["", first]] : []), ...[...new Set([...seen.profiles.map((profile) => profile.name), "local", "menu"])].map((name) => [name, name])];

/* ---- of machines */

export const adoptQuestion = (machine) => ({
	title: "Declare it as a host", yes: "Declare it",
	text: `This gives ${machine.mac} a name and lets you choose what it boots.`,
	fields: [nameField("host"), {name: "profile", shape: "text", help: "What it boots every time.", options: profileOptions("inherit from its subnet and groups")},
		{name: "fixed", label: "Reserve an address for it", shape: "flag"}],
	body: (draft) => [drawFields(question.fields, draft), drawUsualWarning(draft.profile)],
	values: {name: /^[a-z0-9-]{1,63}$/i.test(machine.name) ? machine.name : "", fixed: "true"},
	run: async ({name, profile, fixed}) => {
		const {ip} = await ask("/hosts", {method: "POST", body: {name, mac: [machine.mac], ...(profile && {profile}), ...(fixed && {ip: "auto"})}});
		return `${name} is declared${ip ? ` with the address ${ip}` : ""}.`;
	},
});

export const releaseQuestion = (lease) => ({
	title: `Release ${lease.ip}`, yes: "Release it", danger: true,
	text: "The address may then be leased to another machine. Its current user is not notified: do this only if that machine is off or removed, or two machines will use one address.",
	run: async () => {
		await ask(`/leases/${encodeURIComponent(lease.ip)}/release`, {method: "POST"});
		return `${lease.ip} is released.`;
	},
});

export const syslogQuestion = () => ({
	title: "Collect the logs of installers", yes: "Collect them", text: "The nodes then receive log lines from machines on UDP and TCP port 514.",
	run: async () => {
		await ask("/settings", {method: "PATCH", body: {syslog: "TOGGLE_YES"}});
		return "The nodes collect logs.";
	},
});

/* ---- of nodes */

export function drainQuestion(node) {
	const afterwards = node.sole_copy ? `Do not stop it yet, because it has the only copy of ${node.sole_copy}.` : "Do this before you stop it.";
	return {
		title: `Drain ${node.name}`, yes: `Drain ${node.name}`, danger: true,
		text: node.no_successor ? `No other node can take over: ${node.no_successor}. Machines may get no reply once ${node.name} stops.` :
			"Another node takes over its service addresses and new machines; transfers in progress finish first. " +
			`It keeps its vote, except in a pair. ${afterwards}`,
		run: async () => {
			await ask(`/nodes/${encodeURIComponent(node.name)}/drain`, {method: "POST"});
			return `${node.name} is draining.`;
		},
	};
}

export const undrainQuestion = (node) => ({
	title: `Undrain ${node.name}`, yes: "Undrain",
	text: node.conditions.some((one) => one.fault) ? `The node may not serve machines, because it is ${node.summary ?? node.state}.`
		: "The node takes machines and service addresses again as soon as it can.",
	run: async () => {
		await ask(`/nodes/${encodeURIComponent(node.name)}/undrain`, {method: "POST"});
		return `${node.name} is no longer drained.`;
	},
});
