/* Small graphs of the last hour, with one bar for each minute. */

import {h} from "../base/draw.js";
import {size} from "../base/words.js";
import {ask} from "../session/talk.js";
import {draw, seen} from "../view.js";

const GRAPHS = [["acks", "DHCP requests granted"], ["kernels", "Kernels loaded"], ["bytes", "Sent by HTTP and TFTP"], ["errors", "Boot errors"]];

export async function readActivity() {
	seen.minutes = (await ask("/activity")).minutes;
	draw();
}

/** @param {string[]} graph */
function drawGraph([name, title]) {
	/** @type {number[]} */
	const values = seen.minutes.map((minute) => minute[name]);
	const most = Math.max(1, ...values), text = name === "bytes" ? size : String;
	return h(`div.graph.${name}`, {key: name}, h("span.soft.cut", {}, title),
		h("div", {}, h("b", {}, text(values.reduce((sum, value) => sum + value, 0))), h("span.tag", {}, `last ${values.length} min`)),
		h("div.bars", {"aria-hidden": "true"}, values.map((value, i) =>
			h("i", {title: `${text(value)}, ${values.length - 1 - i} min ago`, style: {height: value > 0 ? `${Math.max(8, (100 * value) / most)}%` : "1px"}}))));
}

export const drawGraphs = () => h("div.graphs", {}, seen.minutes.length > 0 && GRAPHS.map(drawGraph));
