/* Adding a system in one step: the node makes its image and its profile, as `pxectl system add` does. */

import {list} from "../base/words.js";
import {editOffer} from "../forms/offers.js";
import {flawed} from "../forms/question.js";
import {inBackground, retryButton, runTask, sendFile} from "../tasks/work.js";
import {seen} from "../view.js";

import {withoutCredentials} from "./content.js";

const TAR_BLOCK = 512;

/** A member of a ustar archive (POSIX, pax).
 * @param {string} name @param {Blob} data */
function tarMember(name, data) {
	const header = new Uint8Array(TAR_BLOCK);
	const put = (/** @type {number} */ at, /** @type {string} */ text) =>
		header.set(new TextEncoder().encode(text), at);
	put(0, name);
	put(100, "0000644");
	put(124, data.size.toString(8).padStart(11, "0"));
	put(148, "        0"); /* the checksum counts as spaces; a regular file */
	put(257, "ustar\u000000");
	put(148, `${header.reduce((sum, byte) => sum + byte).toString(8).padStart(6, "0")}\0`);
	return [header, data, new Uint8Array((TAR_BLOCK - data.size % TAR_BLOCK) % TAR_BLOCK)];
}

/** A task has one upload, so a kernel and its initrd are sent as an archive.
 * @param {File} kernel @param {File} initrd */
function kernelArchive(kernel, initrd) {
	const parts =
		[...tarMember("vmlinuz", kernel), ...tarMember("initrd.img", initrd), new Uint8Array(2 * TAR_BLOCK)];
	return new File(
		parts, `${kernel.name}.tar`, {lastModified: Math.max(kernel.lastModified, initrd.lastModified)});
}

/** @param {string[]} profiles */
function howToBoot(profiles) {
	const menu = seen.settings?.profile === "menu"
		? "start a machine without a profile from the network, and choose it in the menu"
		: "give its subnet the profile menu";
	return `The boot menu now has ${list(profiles)}. To boot it, ${
		menu}. Or tick a host under Machines, and choose Boot once.`;
}

/** @param {Values} values */
function addSystem(values) {
	const {source, file, initrd, name, args, mirror, replace} = values;
	const sources = source?.split(/\s+/);
	const shown = sources?.map(withoutCredentials).join(" ");
	/** @type {Work} */
	const work = {title: `Add system ${name || file?.name || shown}`, isLong: true};
	work.remedy = () => retryButton(
		work, () => addSystemQuestion({...values, source: shown, mirror: withoutCredentials(mirror)}));
	return inBackground(work, async () => {
		if (file)
			work.upload = await sendFile(work, initrd ? kernelArchive(file, initrd) : file);
		await runTask("system-add",
			{sources, upload: work.upload, name, args, mirror, replace: Boolean(replace)}, work);
		const profiles = work.result?.profiles ?? [];
		Object.assign(work, {hint: howToBoot(profiles), next: () => editOffer("profiles", profiles[0])});
	});
}

/** @param {Values} values @returns {Promise<Question>} */
export async function addSystemQuestion(values = {}) {
	const names = ((await runTask("systems", {})).result?.systems ?? [])
			      .filter((one) => one.installer)
			      .map((one) => one.name);
	/** @type {Field[]} */
	const fields = [
		{
			name: "source",
			label: "System or URL",
			shape: "text",
			choices: () => names,
			example: "debian:13",
			help: "The node downloads it. For a kernel and its initrd, write both URLs."
		},
		{name: "file", label: "Or a file", shape: "file", help: "An ISO, a tar or zip archive, or a kernel."},
		{name: "initrd", shape: "file", help: "Only for a kernel."},
		{name: "name", shape: "text", help: "If empty, it is named after the system or the file."},
		{name: "args", shape: "text", help: "Optional.", example: "console=ttyS0"},
		{name: "mirror", shape: "text", help: "Optional: the URL of a copy of the publisher's files."},
		{name: "replace", label: "Replace an image and a profile of that name", shape: "flag"},
	];
	return {
		title: "Add a system",
		text: "It becomes an image, a profile and an item of the boot menu. A known installer stays interactive.",
		yes: "Add",
		wide: true,
		fields,
		values,
		run: async (given) => {
			if (Boolean(given.source) === Boolean(given.file))
				throw flawed(
					{field: "source", error: "Either write a system or a URL, or choose a file."});
			if (given.initrd && !given.file)
				throw flawed({field: "file", error: "Choose the kernel of this initrd."});
			return addSystem(given);
		},
	};
}
