/* The columns that the list of machines can have. */

import {h} from "../base/draw.js";
import {ago, archWords, dateAndTime, size} from "../base/words.js";
import {drawOnceState, onceOf} from "../hosts/installations.js";
import {linkTo, nowMs, seen} from "../view.js";

import {asText} from "./csv.js";

/**
 * @typedef {object} MachineColumn
 * @property {string} key in the URL, and in the header of a CSV file; the node sorts by it
 * @property {string} title
 * @property {(row: MachineRow) => string | number | undefined} value
 * @property {(row: MachineRow) => any} [cell] what the page shows, if not the value
 * @property {"mono" | "n"} [style]
 * @property {boolean} [isFormatted] the node or the page has formatted it, so it is not a machine's or a user's text
 */

const DEFAULT_KEYS = ["phase", "mac", "ip", "group", "profile", "model", "memory_gib", "disks", "last_seen"];

/** Empty if the host is not locked.
 * @param {MachineRow} row */
export function lockOf({host, lock}) {
	if (lock?.by_kind === "OBJECT_GROUP" && !host?.locked)
		return `by group ${lock.by_name}`;
	return lock || host?.locked ? "yes" : "";
}

/** The cluster records it once an hour; boots are more exact.
 * @param {MachineRow} row */
export function lastSeen(row) {
	return Math.max(row.last_ms, seen.heard.get(row.mac) || 0);
}

/** @param {MachineRow} row */
export function archOf({machine}) {
	return machine?.has_arch ? archWords(machine.arch) : "";
}

/** It is rounded as in a filter.
 * @param {MachineRow} row */
function memoryGib({hardware}) {
	return hardware?.memory_bytes ? Math.round(hardware.memory_bytes / 2 ** 30) : undefined;
}

/** For example "2 × 960 GB ssd, 1 × 8.0 TB hdd".
 * @param {MachineRow} row */
function diskSummary({hardware}) {
	const kinds = (hardware?.disks ?? []).map((disk) => `${size(disk.bytes)} ${disk.type}`.trim());
	return [...new Set(kinds)].map((kind) => `${kinds.filter((one) => one === kind).length} × ${kind}`).join(", ");
}

/** @param {MachineRow} row */
function switchPorts({hardware}) {
	const connected = (hardware?.nics ?? []).filter((nic) => nic.switch_port);
	return connected.map((nic) => `${nic.switch_name}:${nic.switch_port}`).join(", ");
}

/** @param {MachineRow} row */
function drawName(row) {
	const name = row.host ? h("span.name", {}, row.name) : h("span.warn", {}, "unknown");
	const tag = row.host ? lockOf(row) && "locked" : row.machine?.hostname;
	return [h("a", {href: linkTo(row.mac || row.name)}, name), tag && h("span.tag", {}, tag)];
}

/** @param {MachineRow} row */
function drawPhase(row) {
	const once = onceOf(row.name);
	if (once && (!row.phase || once.summary.status === `ONCE_STATUS_${row.phase.toUpperCase()}`))
		return drawOnceState(once);
	/* A waiting host may have no boot yet, and the two lists are not read at the same moment. */
	return row.phase && h("span.pill.soft", {key: row.phase}, row.phase);
}

/** @param {MachineRow} row */
function drawProfile({profile, profile_scope: scope, profile_from: from}) {
	const title = `Inherited from ${scope === "cluster" ? "the cluster" : `${scope} ${from}`}`;
	return [profile, scope && scope !== "host" && h("span.tag", {title}, `from ${scope}`)];
}

/** @type {MachineColumn[]} */
export const COLUMNS = [
	{key: "name", title: "Machine", value: (row) => row.name, cell: drawName},
	{key: "phase", title: "One-time boot", value: (row) => row.phase, cell: drawPhase},
	{key: "system", title: "Diskless system", value: (row) => row.system},
	{key: "locked", title: "Locked", value: (row) => lockOf(row) || "no"},
	{key: "mac", title: "MAC address", value: (row) => row.mac, style: "mono", isFormatted: true},
	{key: "ip", title: "Address", value: (row) => row.ip, style: "mono", isFormatted: true},
	{key: "ip6", title: "IPv6 address", value: (row) => row.ip6, style: "mono", isFormatted: true},
	{key: "subnet", title: "Subnet", value: (row) => row.subnet},
	{key: "group", title: "Groups", value: (row) => row.groups.join(", ")},
	{key: "profile", title: "Profile", value: (row) => row.profile, cell: drawProfile},
	{key: "booted", title: "Last booted", value: (row) => row.machine?.profile},
	{key: "vendor", title: "Vendor", value: (row) => row.hardware?.vendor},
	{key: "model", title: "Model", value: (row) => row.hardware?.model},
	{key: "serial", title: "Serial number", value: (row) => row.hardware?.serial, style: "mono"},
	{key: "cpu", title: "Processor", value: (row) => row.hardware?.cpu},
	{key: "cpu_threads", title: "Threads", value: (row) => row.hardware?.cpu_threads || undefined, style: "n"},
	{
		key: "memory_gib",
		title: "Memory",
		value: memoryGib,
		cell: (row) => memoryGib(row) && `${memoryGib(row)} GiB`,
		style: "n",
	},
	{key: "disks", title: "Disks", value: diskSummary, isFormatted: true},
	{key: "switch", title: "Switch ports", value: switchPorts},
	{key: "arch", title: "Firmware", value: archOf},
	{key: "bmc", title: "BMC", value: (row) => row.host?.bmc},
	{
		key: "last_seen",
		title: "Last seen",
		value: (row) => (lastSeen(row) ? dateAndTime(lastSeen(row)) : ""),
		cell: (row) => h("span.soft", {}, lastSeen(row) ? ago(nowMs() - lastSeen(row)) : "never"),
		isFormatted: true,
	},
];

/** The default columns include the IPv6 address if one of the rows has one.
 * @param {string[]} chosen keys @param {MachineRow[]} rows */
export function columnsOf(chosen, rows) {
	const keys = chosen.length > 0 ? chosen : [...DEFAULT_KEYS, rows.some((row) => row.ip6) && "ip6"];
	return COLUMNS.filter(({key}) => key === "name" || keys.includes(key));
}

/** @param {MachineColumn} column @param {MachineRow} row */
export function savedValue(column, row) {
	const value = column.value(row) ?? "";
	return typeof value === "string" && !column.isFormatted ? asText(value) : value;
}
