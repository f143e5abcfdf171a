/* What an image holds, which decides how it becomes a profile. Pure. */

/** @typedef {"disk image" | "agent" | "ISO" | "host files" | "files"} Content */

/** pxectl stores each of them under a fixed path.
 * @type {[string, Content][]} */
const MARKS = [["disk.map", "disk image"], ["agent.img", "agent"], ["image.iso", "ISO"], [".modes", "host files"]];

/** @param {Api.ImageVersion | undefined} version @returns {Content} */
export function contentOf(version) {
	const mark = MARKS.find(([path]) => version?.files.some((file) => file.path === path));
	return mark ? mark[1] : "files";
}

/** @param {string} [url] */
export function withoutCredentials(url) {
	return url?.replace(/(https?:\/\/)[^/\s]*@/i, "$1");
}

/** "debian-13-amd64" for ".../debian-13-amd64.qcow2.xz".
 * @param {string} source a URL or the name of a file */
export function baseNameOf(source) {
	const file = (withoutCredentials(source) || "").replace(/[?#].*/, "").replace(/.*\//, "");
	const name = file.replace(/(\.(iso|qcow2|raw))?\.(iso|zip|tgz|qcow2|raw|tar)(\.(gz|xz|zst|bz2))?$/i, "");
	return name.replace(/[^\w.-]+/g, "-").slice(0, 55);
}
