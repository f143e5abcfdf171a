/* The versions of an image and their files, and the panel that shows them. */

import {h} from "../base/draw.js";
import {redrawing} from "../base/table.js";
import {count, dateAndTime, size} from "../base/words.js";
import {closePanel, pairs} from "../boots/story.js";
import {objectsOf} from "../forms/choices.js";
import {act, whyNot} from "../forms/question.js";
import {ANSWER_MS, ask} from "../session/talk.js";
import {inBackground, runTask} from "../tasks/work.js";
import {ASKING, draw, imageWhere, seen} from "../view.js";
import {imageQuestion, profileButton, removeImageButton} from "./images.js";
import {drawImageUse, imageUse, LOADER_IMAGES, loaderPurpose, loadersQuestion} from "./loaders.js";

/** @typedef {{files: {path: string, bytes: number}[], matches: number, note?: string}} FoundFiles */

const FILES_SHOWN = 200, FILE_SEARCHES_KEPT = 100;
/** @type {Map<string, FoundFiles>} by digest and text */
const fileSearches = new Map();
let isSearchingFiles = false;
/** What the panel of `image` shows: the files of this version that contain this text. */
const filesView = {image: "", digest: "", text: ""};

/** @param {Api.Image} image */
export const versionOf = (image) => seen.versions.find((one) => one.image === image.name && one.digest === (image.current_digest || image.staged_digest));
/** @param {Api.ImageVersion} version */
export const fileCount = (version) => version.list_files || version.files.length;

/** @param {string} reference NAME or NAME@DIGEST @returns {Api.ImageVersion | undefined} */
export function versionNamed(reference) {
	const [name, digits] = reference.trim().replace("@sha256:", "@").split("@"), image = objectsOf("images").find((one) => one.name === name);
	return image && (digits ? seen.versions.find((one) => one.image === name && one.digest.startsWith(digits)) : versionOf(image));
}

/** @param {string} digest @param {string} text */
export async function searchFiles(digest, text) {
	isSearchingFiles = true;
	const key = `${digest} ${text}`, found = await ask(`/image-versions/${digest}/files?contains=${encodeURIComponent(text)}`, {answerMs: 20000}).catch((error) => {
		setTimeout(() => fileSearches.delete(key), ANSWER_MS);
		return {files: [], matches: 0, note: `The files cannot be listed: ${error.message}.`};
	});
	if (fileSearches.size >= FILE_SEARCHES_KEPT)
		fileSearches.clear();
	fileSearches.set(key, found);
	isSearchingFiles = false;
	draw();
}

/** The first files whose path contains the text. The node searches a large image; the page is drawn again when it has responded.
 * @param {Api.ImageVersion} version @param {string} text @returns {FoundFiles} */
export function findFiles(version, text) {
	if (!version.list_files) {
		const wanted = text.toLowerCase(), files = version.files.filter((file) => file.path.toLowerCase().includes(wanted));
		return {files: files.slice(0, FILES_SHOWN), matches: files.length};
	}
	const found = fileSearches.get(`${version.digest} ${text}`);
	if (!found && !isSearchingFiles)
		searchFiles(version.digest, text);
	return found || {files: [], matches: 0, note: ASKING};
}

/** @param {Api.ImageVersion | undefined} version */
export const isoFiles = (version) => (version ? findFiles(version, ".iso").files.map((file) => file.path).filter((path) => path.toLowerCase().endsWith(".iso")) : []);

/** @param {Api.ImageVersion} version @returns {Question} */
function tagQuestion({image, digest}) {
	const title = `Make ${digest.slice(0, 12)} the current version of ${image}`;
	return {title, text: "Machines get its files from their next boot on. The current version is kept as the previous one.", yes: "Use this version", danger: true,
		body: () => drawImageUse(image), run: async () => inBackground({title}, (work) => runTask("image-tag", {name: `${image}@${digest}`}, work))};
}

/** @param {Api.ImageOrigin} origin */
const originText = (origin) => `${origin.name}, verified ${origin.verified_by === "VERIFIED_BY_SIGNATURE" ? `by the signature of ${origin.signer}`
	: origin.verified_by === "VERIFIED_BY_HTTPS" ? "only by HTTPS" : "only by a mirror's unsigned checksums"}`;

/** @param {Api.Image} image @param {Api.ImageVersion} version @param {boolean} isShown */
function drawVersion(image, version, isShown) {
	const role = {[image.previous_digest]: "previous", [image.staged_digest]: "not published yet", [image.current_digest]: "current"}[version.digest] || "older";
	return h("li", {key: version.digest},
		h("div", {}, h("span.mono", {title: version.digest}, version.digest.slice(0, 12)), " ", h(role === "current" ? "b.good" : "b", {}, role)),
		h("div.soft", {}, `${dateAndTime(version.created_ms)} · ${size(version.bytes)} in ${count(fileCount(version), "file")} · `, imageWhere(version, seen.status)),
		version.origin && h("div.soft", {title: version.origin.url}, originText(version.origin)),
		h("div.links", {}, !isShown && h("button.plain", {key: "files", onclick: redrawing(() => (filesView.digest = version.digest))}, "Show its files"),
			version.published && role !== "current" && act("operator", "Use this version…", () => tagQuestion(version), ".plain")));
}

/** @param {Api.ImageVersion} version */
function drawFiles(version) {
	const {files, matches: many, note} = findFiles(version, filesView.text.trim());
	return [h("h3", {}, `Files of ${version.digest.slice(0, 12)}`),
		h("input", {"key": "find", "name": "file", "placeholder": "Search the files", "aria-label": "Search the files", "autocomplete": "off", "autocapitalize": "off",
			"value": filesView.text, "oninput": redrawing(({target}) => (filesView.text = target.value))}),
		h("table.files", {}, h("tbody", {}, files.map((file) => h("tr", {key: file.path}, h("td.mono", {}, file.path), h("td.n.soft", {}, size(file.bytes)))))),
		h("p.soft", {}, note || (many === 0 ? "No file matches." : many > files.length && `The first ${files.length} of ${count(many, "file")} are shown. Search to find the others.`))];
}

/** @param {string} name */
export function drawImagePanel(name) {
	const image = objectsOf("images").find((one) => one.name === name);
	const head = h("div.head", {}, h("h2", {id: "panel-title"}, `Image ${name}`), h("button", {onclick: closePanel}, "Close"));
	if (!image || !seen.status)
		return [head, h("p.soft", {}, seen.images && seen.status ? "There is no such image." : ASKING)];
	if (filesView.image !== name)
		Object.assign(filesView, {image: name, digest: "", text: ""});
	const versions = seen.versions.filter((one) => one.image === name).sort((a, b) => b.created_ms - a.created_ms);
	const shown = versions.find((one) => one.digest === filesView.digest) || versionOf(image);
	return [head, pairs([["boot loaders", loaderPurpose(name)], ["used by", imageUse(name) || "no profile"]]),
		h("div.acts", {}, profileButton(name, ""),
			act("operator", "Replace…", () => (LOADER_IMAGES.get(name)?.isPackaged ? loadersQuestion(name) : imageQuestion(false, {name}))), removeImageButton(name, "")),
		whyNot("operator"), h("h3", {}, "Versions"), h("ul.versions", {}, versions.map((version) => drawVersion(image, version, version === shown))), shown && drawFiles(shown)];
}
