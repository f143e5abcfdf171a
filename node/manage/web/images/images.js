/* Images: their tables, and adding one from a file, a URL or the name of a system. */

import {h} from "../base/draw.js";
import {drawEmpty, drawSection, drawTable} from "../base/table.js";
import {size} from "../base/words.js";
import {objectsOf} from "../forms/choices.js";
import {drawFields} from "../forms/form.js";
import {objectPath, removeQuestion} from "../forms/objects.js";
import {act, flawed} from "../forms/question.js";
import {namesOf} from "../hosts/bulk.js";
import {dismiss, inBackground, runTask, sendFile} from "../tasks/work.js";
import {imageWhere, matches, seen} from "../view.js";
import {addLoadersButton, drawImageUse, imageUse, lacksIpxe, loaderImages, loaderPurpose, systemImages} from "./loaders.js";
import {profileQuestion} from "./recipe.js";
import {versionOf} from "./versions.js";

/** The form values that each image was added with in this tab, so that it can be added again. Passwords are not kept.
 * @type {Map<string, Values>} */
export const imageSources = new Map();

/** @param {string} [url] */
const withoutCredentials = (url) => url?.replace(/(https?:\/\/)[^/\s]*@/i, "$1");

/** "debian-13.1.0-amd64" of ".../debian-13.1.0-amd64.iso". An ISO or archive never gets the name of the boot loaders unasked.
 * @param {string} source */
function imageNameOf(source) {
	const name = withoutCredentials(source).replace(/[?#].*/, "").split("/").pop().replace(/\.(iso|zip|tgz|tar(\.\w+)?)$/i, "").replace(/[^\w.-]+/g, "-").slice(0, 55);
	return loaderPurpose(name) ? `${name}-image` : name;
}

/** Runs the task. If a web page, a text or an empty file would replace the image, it fails, and offers to repeat it with a confirmation.
 * @param {string} kind @param {Values} body @param {File} [file] to upload first */
function addImage(kind, body, file) {
	const source = imageSources.get(body.name);
	/** @type {Work} */
	const work = {title: `Add image ${body.name}`, next: () => [!loaderPurpose(body.name) && !body.disk && profileButton(body.name),
		work.result.warnings.length > 0 && h("a.link", {key: "versions", href: `#image/${encodeURIComponent(body.name)}`}, "Its versions")]};
	const verb = source.system ? "Add" : "Replace"; /* for a system, the question is about an unprotected mirror */
	const confirmationQuestion = () => ({title: `${verb} image ${body.name}`, text: work.result.confirmation.text, yes: verb, danger: true, run: async () => {
		dismiss(Object.assign(work, {upload: ""}));
		return addImage(kind, {...body, yes: true});
	}});
	work.remedy = () => (work.result?.confirmation ? act("operator", `${verb} anyway…`, confirmationQuestion, ".plain")
		: act("operator", "Try again…", () => (source.system ? systemQuestion(source) : imageQuestion(Boolean(source.url), source)), ".plain"));
	return inBackground(work, async () => {
		if (file)
			body.upload = await sendFile(work, file);
		work.upload = body.upload;
		return runTask(kind, body, work);
	});
}

/** @param {Values} values @param {string} name @returns {Flaw[]} */
const imageFlaws = ({url, sha256, loaders}, name) => [
	url && !/^https?:\/\/\S+$/i.test(url) && {field: "url", error: "Enter the whole URL, beginning with http or https."},
	!/^[\w.-]{1,63}$/.test(name) && {field: "name", error: "Enter up to 63 letters, digits, '-', '_' or '.'."},
	sha256 && !/\b([0-9a-f]{64}){1,2}\b|https?:\/\//i.test(sha256) && {field: "sha256", error: "Enter 64 or 128 hexadecimal digits, or the URL of a list."},
	loaderPurpose(name) && !loaders && {field: "loaders", error: "Choose another name, or tick this box."}].filter(Boolean);

/** @param {boolean} byUrl @param {Values} values @returns {Question} */
export function imageQuestion(byUrl, values = {}) {
	const nameOf = (/** @type {Values} */ draft) => draft.name.trim() || imageNameOf(draft.url || draft.file?.name || "");
	const exists = (/** @type {Values} */ draft) => namesOf(objectsOf("images")).includes(nameOf(draft));
	/** @type {Field[]} */
	const fields = [byUrl ? {name: "url", label: "URL", shape: "text", required: true, help: "The node downloads it by HTTP or HTTPS.", example: "https://example.org/rescue.iso"}
		: {name: "file", shape: "file", required: true},
	{name: "name", shape: "text", help: "If empty, the image is named after the file.", example: "debian12"},
	{name: "sha256", label: "Checksum", shape: "text", help: "Optional: the publisher's SHA-256 or SHA-512, or the URL of its list. A file with another checksum is refused."},
	{name: "keep_iso", label: "Also keep the whole ISO", shape: "flag", help: "Tick this for a small ISO that boots as it is, such as a firmware updater."}];
	/** @type {Field} */
	const confirmation = {name: "loaders", label: "This file holds those boot loaders", shape: "flag"};
	return {
		title: byUrl ? "Add an image by URL" : "Upload an image", text: "ISO images, tar and zip archives are unpacked, and copied to all nodes.", fields: [...fields, confirmation], values,
		yes: (draft) => (exists(draft) ? "Replace" : byUrl ? "Add" : "Upload"),
		body: (draft) => [drawFields(fields.map((field) => (field.name === "name" ? {...field, default: nameOf(draft)} : field)), draft),
			exists(draft) && h("p.caution", {}, `The image ${nameOf(draft)} exists. Machines will get the new files, and the current version is kept as the previous one.`),
			drawImageUse(nameOf(draft)), loaderPurpose(nameOf(draft)) && drawFields([confirmation], draft)],
		run: async (given, draft) => {
			const {url, file, sha256, keep_iso: keepsIso} = given, name = nameOf(draft), body = {name, sha256, keep_iso: Boolean(keepsIso)};
			if (imageFlaws(given, name).length > 0)
				throw flawed(...imageFlaws(given, name));
			imageSources.set(name, {url: withoutCredentials(url), file, sha256: withoutCredentials(sha256), name, keep_iso: keepsIso});
			return byUrl ? addImage("image-add", {...body, url}) : addImage("image-push", body, file);
		},
	};
}

/** The node downloads the system, and verifies it against its publisher's checksums.
 * @param {Values} values @returns {Promise<Question>} */
async function systemQuestion(values = {}) {
	/** @type {Values[]} */
	const systems = (await runTask("systems", {})).result.systems;
	const kindOfDraft = (/** @type {Values} */ draft) => draft.kind || "installer";
	const downloadOf = (/** @type {Values} */ draft) => systems.find((one) => one.name === draft.system)?.[kindOfDraft(draft)];
	const nameOf = (/** @type {Values} */ draft) => draft.name.trim() || downloadOf(draft)?.image || "";
	const exists = (/** @type {Values} */ draft) => namesOf(objectsOf("images")).includes(nameOf(draft));
	/** @type {Field[]} */
	const fields = [{name: "system", shape: "text", required: true, options: [["", "choose…"], ...systems.map((one) => [one.name, one.name])]},
		{name: "kind", shape: "text", options: [["", "installer"], ["disk", "disk image"]]},
		{name: "name", shape: "text", help: "If empty, the image is named after the system."},
		{name: "mirror", shape: "text", help: "Optional: the URL of a copy of the publisher's files."}];
	return {
		title: "Add a system", text: "The node downloads it, and verifies it against its publisher's checksums.", fields, values,
		yes: (draft) => (exists(draft) ? "Update" : "Add"),
		body: (draft) => [drawFields(fields.map((field) => (field.name === "name" ? {...field, default: nameOf(draft)} : field)), draft),
			downloadOf(draft)?.signed === false && h("p.soft", {}, "The publisher does not sign these checksums, so only HTTPS protects them."),
			exists(draft) && h("p.caution", {}, `The image ${nameOf(draft)} exists. Machines will get the new files, and the current version is kept as the previous one.`),
			drawImageUse(nameOf(draft))],
		run: async ({system, mirror}, draft) => {
			const name = nameOf(draft), disk = kindOfDraft(draft) === "disk";
			const flaws = [!downloadOf(draft) && {field: "kind", error: "This system has no such download."},
				loaderPurpose(name) && {field: "name", error: "Choose another name: this one is for boot loaders."},
				...imageFlaws({url: mirror, loaders: true}, name).map((flaw) => (flaw.field === "url" ? {...flaw, field: "mirror"} : flaw))].filter(Boolean);
			if (flaws.length > 0)
				throw flawed(...flaws);
			imageSources.set(name, {system, kind: draft.kind, name, mirror: withoutCredentials(mirror)});
			return addImage("image-add", {name, url: system, disk, mirror});
		},
	};
}

/** The nodes do not refuse to remove boot loaders, so the page does.
 * @param {string} name @returns {Question} */
function removeImageQuestion(name) {
	const plain = removeQuestion("image", objectPath("images", name), name);
	/** @type {Field[]} */
	const fields = [{name: "force", shape: "flag", label: "Remove these boot loaders, although machines may no longer boot"}];
	return !loaderPurpose(name) ? plain : {...plain, fields, body: (draft) => [drawImageUse(name), drawFields(fields, draft)], run: async (values, draft) => {
		if (!values.force)
			throw flawed({field: "force", error: "Boot loaders are removed only if this box is ticked."});
		return plain.run(values, draft);
	}};
}

/** @param {string} image */
const profileButton = (image) => act("operator", "Make a profile…", () => profileQuestion(image), ".plain");
/** @param {string} image @param {string} style */
export const removeImageButton = (image, style) => act("operator", "Remove…", () => removeImageQuestion(image), style);
/** @param {Values} image */
export const imageState = (image) => versionOf(image) && (image.current_digest ? imageWhere(versionOf(image), seen.status) : h("span.warn", {}, "not published yet"));
/** @param {string} name */
export const imageLink = (name) => h("a.name", {href: `#image/${encodeURIComponent(name)}`, title: name}, name);

/** @param {boolean} ofLoaders @returns {Column[]} */
const imageColumns = (ofLoaders) => [
	{title: "Name", value: (image) => image.name, cell: (image) => imageLink(image.name)},
	{title: "Size", value: (image) => versionOf(image)?.bytes, cell: (image) => versionOf(image) && size(versionOf(image).bytes), width: "70px"},
	{title: "Copies", value: (image) => versionOf(image)?.holders.length, cell: imageState, width: "130px", from: 641, isBrief: true},
	{title: "Used by", value: (image) => imageUse(image.name), width: "minmax(0, 1.5fr)", from: 900, isBrief: true},
	ofLoaders ? {title: "Contents", value: (image) => loaderPurpose(image.name), width: "260px", from: 641}
		: {title: "Actions", head: h("span", {}), value: () => "", width: "260px", from: 641, cell: ({name}) => [profileButton(name), removeImageButton(name, ".plain")]},
];

export function drawImages() {
	const drawRows = (/** @type {string} */ id, /** @type {Values[]} */ all, /** @type {string} */ hint) => {
		const rows = all.filter((image) => matches(image.name, loaderPurpose(image.name)));
		return rows.length > 0 ? drawTable(id, imageColumns(id === "loader-rows"), rows, (image) => image.name) : drawEmpty(seen.images && all, hint);
	};
	return [drawSection("Images", seen.images && h("span.soft", {}, systemImages().length),
		[act("operator", "Add a system", () => systemQuestion()), act("operator", "Add by URL", () => imageQuestion(true)), act("operator", "Upload an ISO", () => imageQuestion(false), ".main")],
		drawRows("images-rows", systemImages(), "There are no images of systems yet.")),
	drawSection("Boot loaders", h("span.soft", {}, "Machines load these first, to start a system."), addLoadersButton(),
		lacksIpxe() && h("p.caution", {key: "missing"}, "The image ipxe is missing, so profiles without another boot loader cannot boot."),
		drawRows("loader-rows", loaderImages(), "There are no boot loaders yet."))];
}
