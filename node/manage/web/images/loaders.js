/* Images of boot loaders. The nodes look for them by name, so they are in use although no profile names them. */

import {h} from "../base/draw.js";
import {objectsOf} from "../forms/choices.js";
import {drawFields} from "../forms/form.js";
import {act} from "../forms/question.js";
import {namesOf} from "../hosts/bulk.js";
import {talk} from "../session/talk.js";
import {inBackground, runTask} from "../tasks/work.js";
import {seen} from "../view.js";

/** @type {Map<string, {purpose: string, users: string, isPackaged?: boolean}>} */
export const LOADER_IMAGES = new Map([
	["ipxe", {purpose: "iPXE, the default boot loader", users: "all profiles without another loader", isPackaged: true}],
	["grub", {purpose: "GRUB for UEFI", users: "profiles that chain GRUB or PXELINUX", isPackaged: true}],
	["shim", {purpose: "shim and GRUB, for Secure Boot", users: "profiles that chain shim", isPackaged: true}],
	["pxelinux", {purpose: "PXELINUX and MEMDISK for BIOS", users: "profiles that chain PXELINUX, and some plain ISOs", isPackaged: true}],
	["wimboot", {purpose: "wimboot, which starts Windows PE", users: "profiles that chain wimboot"}],
	["rpi", {purpose: "the firmware of the Raspberry Pi", users: "Raspberry Pi machines"}],
]);

/** The architectures whose first loader the cluster's settings take from the image.
 * @param {string} name @returns {string[]} */
const archesLoading = (name) => (seen.settings?.loaders || []).filter((one) => one.path.split("/")[0].split("@")[0] === name)
	.map((one) => one.arch);

/** Empty for the image of a system.
 * @param {string} name */
export const loaderPurpose = (name) => LOADER_IMAGES.get(name)?.purpose || (archesLoading(name).length > 0 ? "named in the cluster's settings" : "");

export const loaderImages = () => objectsOf("images").filter((image) => loaderPurpose(image.name));
export const systemImages = () => objectsOf("images").filter((image) => !loaderPurpose(image.name));

/** @param {string} name */
export const imageUse = (name) => [LOADER_IMAGES.get(name)?.users, ...archesLoading(name).map((arch) => `${arch} machines`),
	...seen.profiles.filter((profile) => [profile.image, profile.disk_image].some((image) => image?.split("@")[0] === name)).map((profile) => `profile ${profile.name}`)]
	.filter(Boolean).join("; ");

/** @param {string} name */
export const drawImageUse = (name) => (loaderPurpose(name)
	? h("p.caution", {}, `The image ${name} is for boot loaders (${loaderPurpose(name)}). It is used by ${imageUse(name)}. Without its files, these cannot boot.`)
	: imageUse(name) && h("p.caution", {}, `The image ${name} is used by ${imageUse(name)}.`));

/** @param {string} name that is chosen at first @returns {Question} */
export function loadersQuestion(name) {
	const exists = (draft) => namesOf(objectsOf("images")).includes(draft.name);
	/** @type {Field[]} */
	const fields = [{name: "name", label: "Boot loader", shape: "text", required: true,
		options: [["", "choose…"], ...[...LOADER_IMAGES].filter(([, one]) => one.isPackaged).map(([value, one]) => [value, `${value}: ${one.purpose}`])]}];
	return {
		title: "Add boot loaders", text: `They are taken from the Debian packages that are installed on ${talk.name}.`, fields, values: {name},
		yes: (draft) => (exists(draft) ? "Replace the boot loaders" : "Add"),
		body: (draft) => [drawFields(fields, draft), exists(draft) && h("p.caution", {}, `This replaces the boot loaders in the image ${draft.name}.`,
			draft.name === "ipxe" && " Debian's iPXE is not signed: if the image holds a signed release, machines with Secure Boot will no longer boot.")],
		run: async (values) => inBackground({title: `Add boot loaders ${values.name}`}, (work) => runTask("image-add-loaders", values, work)),
	};
}

export const lacksIpxe = () => seen.images && !namesOf(seen.images).includes("ipxe");
export const addLoadersButton = (style = "") => act("operator", "Add boot loaders…", () => loadersQuestion(lacksIpxe() ? "ipxe" : ""), style);
