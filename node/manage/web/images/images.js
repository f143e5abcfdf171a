/* Images: their tables, and adding one from a file, a URL or the name of a system. */

import {h} from "../base/draw.js";
import {drawEmpty, drawSection, drawTable} from "../base/table.js";
import {size} from "../base/words.js";
import {objectsOf} from "../forms/choices.js";
import {drawFields} from "../forms/form.js";
import {objectPath, removeQuestion} from "../forms/objects.js";
import {act, flawed} from "../forms/question.js";
import {namesOf} from "../hosts/bulk.js";
import {inBackground, retryButton, runTask, sendFile} from "../tasks/work.js";
import {imageWhere, matches, seen} from "../view.js";
import {baseNameOf, contentOf, withoutCredentials} from "./content.js";
import {agentButton} from "./disk.js";
import {addLoadersButton, drawImageUse, imageUse, lacksIpxe, loaderImages, loaderPurpose, systemImages} from "./loaders.js";
import {profileQuestion} from "./recipe.js";
import {addSystemQuestion} from "./system.js";
import {versionNamed, versionOf} from "./versions.js";

/** The form values that each image was added with in this tab, so that it can be added again. Passwords are not kept.
 * @type {Map<string, Values>} */
export const imageSources = new Map();

/** An ISO or archive never gets the name of the boot loaders unasked.
 * @param {string} source */
function imageNameOf(source) {
	const name = baseNameOf(source);
	return loaderPurpose(name) ? `${name}-image` : name;
}

/** A recognised system is in the task's notes.
 * @param {string} name @param {Api.Result} result */
function drawRecognised(name, result) {
	const content = contentOf(versionNamed(name));
	return !result.system && content !== "files" && h("span.soft", {key: "content"}, `Recognised: ${content}`);
}

/** Runs the task.
 * @param {string} kind @param {Values} body @param {File} [file] to upload first */
function addImage(kind, body, file) {
	const source = imageSources.get(body.name);
	/** @type {Work} */
	const work = {title: `Add image ${body.name}`, next: () => [drawRecognised(body.name, work.result), profileButton(body.name, ".plain"),
		work.result.warnings.length > 0 && h("a.link", {key: "versions", href: `#image/${encodeURIComponent(body.name)}`}, "Its versions")]};
	work.remedy = () => retryButton(work, () => (source.system ? systemQuestion(source) : imageQuestion(Boolean(source.url), source)));
	return inBackground(work, async () => {
		if (file)
			body.upload = await sendFile(work, file);
		work.upload = body.upload;
		return runTask(kind, body, work);
	});
}

/** @param {boolean} byUrl @param {Values} values @returns {Question} */
export function imageQuestion(byUrl, values = {}) {
	const nameOf = (draft) => draft.name.trim() || imageNameOf(draft.url || draft.file?.name || "");
	const exists = (draft) => namesOf(objectsOf("images")).includes(nameOf(draft));
	/** @type {Field[]} */
	const fields = [byUrl ? {name: "url", label: "URL", shape: "text", required: true, help: "The node downloads it by HTTP or HTTPS.", example: "https://example.org/rescue.iso"}
		: {name: "file", shape: "file", required: true},
	{name: "name", shape: "text", help: "If empty, the image is named after the file.", example: "debian12"},
	{name: "sha256", label: "Checksum", shape: "text", help: "Optional: the publisher's SHA-256 or SHA-512, or the URL of its list. A file with another checksum is refused."},
	{name: "handling", label: "Content", shape: "text",
		options: [["", "recognise it"], ["keep_iso", "an ISO: unpack it, and also keep it whole"], ["as_file", "a file: store it as it is"],
			["files", "a tar archive of files for diskless machines"]]}];
	/** @type {Field} */
	const confirmation = {name: "loaders", label: "This file holds those boot loaders", shape: "flag"};
	return {
		title: byUrl ? "Add an image by URL" : "Upload an image",
		text: "It may be an ISO, a raw or qcow2 disk image, a tar or zip archive, or a single file. It is copied to all nodes.", fields: [...fields, confirmation], values,
		yes: (draft) => (exists(draft) ? "Replace" : byUrl ? "Add" : "Upload"),
		body: (draft) => [drawFields(fields.map((field) => (field.name === "name" ? {...field, default: nameOf(draft)} : field)), draft),
			exists(draft) && h("p.caution", {}, `The image ${nameOf(draft)} exists. Machines will get the new files, and the current version is kept as the previous one.`),
			drawImageUse(nameOf(draft)), loaderPurpose(nameOf(draft)) && drawFields([confirmation], draft)],
		run: async (given, draft) => {
			const {url, file, sha256, handling} = given, name = nameOf(draft), body = {name, sha256, [handling || "detect"]: true};
			if (loaderPurpose(name) && !given.loaders)
				throw flawed({field: "loaders", error: "Choose another name, or tick this box."});
			imageSources.set(name, {url: withoutCredentials(url), file, sha256: withoutCredentials(sha256), name, handling});
			return byUrl ? addImage("image-add", {...body, url}) : addImage("image-push", body, file);
		},
	};
}

/** The node downloads the system, and verifies it against its publisher's checksums.
 * @param {Values} values @returns {Promise<Question>} */
async function systemQuestion(values = {}) {
	const systems = (await runTask("systems", {})).result.systems;
	const kindOfDraft = (draft) => draft.kind || "installer";
	const downloadOf = (draft) => systems.find((one) => one.name === draft.system)?.[kindOfDraft(draft)];
	const nameOf = (draft) => draft.name.trim() || downloadOf(draft)?.image || "";
	const exists = (draft) => namesOf(objectsOf("images")).includes(nameOf(draft));
	/** @type {Field[]} */
	const fields = [{name: "system", shape: "text", required: true, options: [["", "choose…"], ...systems.map((one) => [one.name, one.name])]},
		{name: "kind", shape: "text", options: [["", "installer"], ["disk", "disk image"]]},
		{name: "name", shape: "text", help: "If empty, the image is named after the system."},
		{name: "mirror", shape: "text", help: "Optional: the URL of a copy of the publisher's files."}];
	return {
		title: "Add an image by name", text: "The node downloads it, and verifies it against its publisher's checksums.", fields, values,
		yes: (draft) => (exists(draft) ? "Update" : "Add"),
		body: (draft) => [drawFields(fields.map((field) => (field.name === "name" ? {...field, default: nameOf(draft)} : field)), draft),
			downloadOf(draft)?.signed === false && h("p.soft", {}, "The publisher does not sign these checksums, so only HTTPS protects them."),
			exists(draft) && h("p.caution", {}, `The image ${nameOf(draft)} exists. Machines will get the new files, and the current version is kept as the previous one.`),
			drawImageUse(nameOf(draft))],
		run: async ({system, mirror}, draft) => {
			const name = nameOf(draft), disk = kindOfDraft(draft) === "disk";
			const flaws = [!downloadOf(draft) && {field: "kind", error: "This system has no such download."},
				loaderPurpose(name) && {field: "name", error: "Choose another name: this one is for boot loaders."}].filter(Boolean);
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

/** The agent and boot loaders have no profile of their own, and an image that is still being copied cannot be read yet.
 * @param {string} name @param {string} style */
export function profileButton(name, style) {
	const image = seen.images?.find((one) => one.name === name);
	return Boolean(image?.current_digest) && !loaderPurpose(name) && !["agent", "host files"].includes(contentOf(versionOf(image))) &&
		act("operator", "Make a profile…", () => profileQuestion(name), style);
}

/** @param {string} image @param {string} style */
export const removeImageButton = (image, style) => act("operator", "Remove…", () => removeImageQuestion(image), style);
/** @param {Api.Image} image */
export const imageState = (image) => versionOf(image) && (image.current_digest ? imageWhere(versionOf(image), seen.status) : h("span.warn", {}, "not published yet"));
/** @param {string} name */
export const imageLink = (name) => h("a.name", {href: `#image/${encodeURIComponent(name)}`, title: name}, name);

/** @param {boolean} ofLoaders @returns {Column<Api.Image>[]} */
const imageColumns = (ofLoaders) => [
	{title: "Name", value: (image) => image.name, cell: (image) => imageLink(image.name)},
	!ofLoaders && {title: "Content", value: (image) => contentOf(versionOf(image)), width: "90px", from: 780, isBrief: true},
	{title: "Size", value: (image) => versionOf(image)?.bytes, cell: (image) => versionOf(image) && size(versionOf(image).bytes), width: "70px"},
	{title: "Copies", value: (image) => versionOf(image)?.holders.length, cell: imageState, width: "130px", from: 641, isBrief: true},
	{title: "Used by", value: (image) => imageUse(image.name), width: "minmax(0, 1.5fr)", from: 900, isBrief: true},
	ofLoaders ? {title: "Contents", value: (image) => loaderPurpose(image.name), width: "260px", from: 641}
		: {title: "Actions", head: h("span", {}), value: () => "", width: "260px", from: 641, cell: ({name}) => [profileButton(name, ".plain"), removeImageButton(name, ".plain")]},
].filter(Boolean);

export function drawImages() {
	const drawRows = (/** @type {string} */ id, /** @type {Values[]} */ all, /** @type {string} */ hint) => {
		const rows = all.filter((image) => matches(image.name, loaderPurpose(image.name)));
		return rows.length > 0 ? drawTable(id, imageColumns(id === "loader-rows"), rows, (image) => image.name) : drawEmpty(seen.images && all, hint);
	};
	return [drawSection("Images", seen.images && h("span.soft", {}, systemImages().length),
		[agentButton(), act("operator", "Add by name", () => systemQuestion()), act("operator", "Add by URL", () => imageQuestion(true)),
			act("operator", "Upload an image", () => imageQuestion(false)), act("operator", "Add a system", () => addSystemQuestion(), ".main")],
		drawRows("images-rows", systemImages(), "There are no images of systems yet.")),
	drawSection("Boot loaders", h("span.soft", {}, "Machines load these first, to start a system."), addLoadersButton(),
		lacksIpxe() && h("p.caution", {key: "missing"}, "The image ipxe is missing, so profiles without another boot loader cannot boot."),
		drawRows("loader-rows", loaderImages(), "There are no boot loaders yet."))];
}
