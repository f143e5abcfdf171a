/* Times, sizes and states as a person reads them. Pure. */

export function duration(ms) {
	const s = Math.max(0, ms) / 1000;
	if (s < 9.95)
		return `${s.toFixed(1)} s`;
	if (s < 120)
		return `${Math.round(s)} s`;
	if (s < 7200)
		return `${Math.round(s / 60)} min`;
	return s < 172800 ? `${Math.round(s / 3600)} h` : `${Math.round(s / 86400)} days`;
}

export const ago = (ms) => (ms < 1500 ? "now" : `${duration(Math.max(1000, Math.floor(ms / 1000) * 1000)).replace(".0", "")} ago`);

export function size(bytes) {
	const units = ["B", "kB", "MB", "GB", "TB", "PB"];
	let value = bytes, unit = 0;
	while (value >= 1000 && unit < units.length - 1) {
		value /= 1000;
		unit++;
	}
	return `${value >= 10 || unit === 0 ? Math.round(value) : value.toFixed(1)} ${units[unit]}`;
}

export const digits = (number) => number.toLocaleString("en").replace(/,/g, " ");
export const count = (number, one, many) => `${digits(number)} ${number === 1 ? one : many || `${one}s`}`;

export function clock(ms) {
	const date = new Date(ms), two = (number) => String(number).padStart(2, "0");
	return `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
}

export const dateAndTime = (ms) => `${new Date(ms).toLocaleDateString("sv")} ${clock(ms)}`; /* Swedish dates are those of ISO 8601 */

/* The hexadecimal digits that a MAC address, or a part of one, may stand for: with any separator or none, without leading zeros, or
 * after the hardware type 01 as in PXELINUX's file names. Empty for other text, such as an IPv4 address. */
export function macSpellings(text) {
	const groups = text.toLowerCase().split(/[\s:._-]+/).filter(Boolean), joined = groups.join("");
	if (!/^[0-9a-f]{4,}$/.test(joined) || (/^\d{1,3}(\.\d{0,3}){1,3}$/.test(text)))
		return [];
	const padded = groups.length > 2 && groups.every((group) => group.length <= 2) ? groups.map((group) => group.padStart(2, "0")).join("") : joined;
	return [joined, padded, ...(padded.length === 14 && padded.startsWith("01") ? [padded.slice(2)] : [])];
}

export const isIp6 = (text) => text.includes(":");

/* An IPv6 address in the spelling of the API (RFC 5952); any other text as it is. */
export function canonical(text) {
	try {
		return new URL(`https://[${text}]`).hostname.slice(1, -1);
	} catch {
		return text;
	}
}

export const collator = new Intl.Collator("en", {numeric: true});

export const capitalised = (text) => text[0].toUpperCase() + text.slice(1);

export function list(words) {
	return words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} and ${words[words.length - 1]}`;
}

/* "EVENT_TFTP_DONE" as "TFTP done". */
const KIND_WORDS = {EVENT_SYSLOG: "log", EVENT_SYSTEM_UP: "system has started", EVENT_NFS_READ: "NFS read", EVENT_PHONE_HOME: "system report", EVENT_SCRIPT: "boot script",
	EVENT_MACHINE_NEW: "first seen", EVENT_DHCP_PROXY: "PXE offer", EVENT_DHCP_OBSERVED: "address",
	EVENT_TFTP_DONE: "TFTP", EVENT_HTTP_DONE: "HTTP"};
export function kindWords(kind) {
	const [first, ...rest] = kind.replace("EVENT_", "").split("_");
	const isName = ["DHCP", "TFTP", "HTTP"].includes(first);
	return KIND_WORDS[kind] || [isName ? first : first.toLowerCase(), ...rest.map((word) => word.toLowerCase())].join(" ");
}

const ARCHES = {0: "BIOS", 6: "UEFI 32-bit", 7: "UEFI", 9: "UEFI", 10: "UEFI ARM 32-bit", 11: "UEFI ARM", 16: "UEFI HTTP", 19: "UEFI ARM HTTP"};
export const archWords = (arch) => ARCHES[arch] || `architecture ${arch}`;
