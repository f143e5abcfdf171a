/* The cluster's service addresses. */

import {h} from "../base/draw.js";
import {drawSection} from "../base/table.js";
import {addWork, runTask} from "../tasks/work.js";
import {seen} from "../view.js";

import {act, lacks, whyNot} from "./question.js";

const PURPOSE = "Machines load their files from these addresses, which move to another node when their owner fails.";

/** @returns {Question} */
function serviceQuestion() {
	const help =
		"Unused addresses outside the pools, best one for each node. The first is the DHCP server identifier.";
	return {
		title: "Service addresses",
		text: PURPOSE,
		yes: "Save",
		fields: [{name: "service", label: "Addresses", shape: "list", help, example: "10.20.0.5"}],
		values: {service: seen.status.service.map((address) => address.ip)},
		run: async ({service = ["none"]}) => {
			const work = await runTask("service-set", {service: service.join(",")});
			/* A note reports a machine that answers for one of the addresses. */
			const hasWarning = Boolean(work.result?.notes.length);
			addWork({...work, title: "Set the service addresses", state: "done", hasWarning});
			return "";
		},
	};
}

export function drawService() {
	const texts = seen.status.service.map(({ip, summary = ""}) => `${ip} ${summary}`);
	const button = act("admin", "Set service addresses…", serviceQuestion);
	return drawSection("Service addresses", null, button, h("p", {}, texts.join("; ") || "There are none yet."),
		h("p.soft", {}, PURPOSE), !lacks("operator") && whyNot("admin"));
}
