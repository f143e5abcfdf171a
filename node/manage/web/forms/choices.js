/* What the fields of forms can refer to: other objects, and the files of an image. */

import {namesOf} from "../hosts/bulk.js";
import {contentOf} from "../images/content.js";
import {loaderImages, systemImages} from "../images/loaders.js";
import {fileCount, findFiles, isoFiles, versionNamed, versionOf} from "../images/versions.js";
import {seen} from "../view.js";

/** @typedef {(typed: string, draft: Values) => string[]} Choices what to offer for a control's text; `draft` is that of the whole form */

export const CHOICES_MAX = 200;
const BUILTIN_PROFILES = ["local", "menu", "wait"], BUILTIN_GROUPS = ["known", "unknown"];
const ARCH_NAMES = ["bios", "uefi-x64", "uefi-x86", "uefi-arm64", "uefi-riscv64", "uefi-x64-http", "uefi-arm64-http"];

/** @param {string} plural @returns {any[]} */
export const objectsOf = (plural) => (plural === "images" ? seen.images : seen.objects[plural]) || [];

/** @param {string} plural @param {string[]} builtin @returns {{choices: Choices}} */
const referenceTo = (plural, builtin = []) => ({choices: () => [...new Set([...namesOf(objectsOf(plural)), ...builtin])]});

/** In an image with too many files to offer, those that contain `hint` or the typed text.
 * @param {string} hint @returns {{choices: Choices}} */
const fileLike = (hint) => ({choices: (typed, draft) => {
	const version = versionNamed(draft.image || ""), paths = (/** @type {string} */ text) => findFiles(version, text).files.map((file) => file.path);
	return version ? [...new Set([...(fileCount(version) > CHOICES_MAX && typed ? paths(typed) : []), ...paths(hint), ...paths("")])] : [];
}});

/** @type {Record<string, Partial<Field>>} by the path of a field; for a map, `choices` are its values and `nameChoices` its names */
export const CHOICES = {
	"profile": referenceTo("profiles", BUILTIN_PROFILES),
	"profiles": {...referenceTo("profiles", BUILTIN_PROFILES), nameChoices: () => ARCH_NAMES},
	"menu.items.profile": referenceTo("profiles", ["local"]),
	"groups": referenceTo("groups"),
	"only": referenceTo("groups", BUILTIN_GROUPS),
	"except": referenceTo("groups", BUILTIN_GROUPS),
	"subnet": referenceTo("subnets"),
	"match.subnet": referenceTo("subnets"),
	"match.arch": {choices: () => ARCH_NAMES},
	"image": {choices: () => [...namesOf(systemImages()), ...namesOf(loaderImages())]},
	"disk_image": {choices: () => namesOf(systemImages().filter((image) => contentOf(versionOf(image)) === "disk image"))},
	"files": {choices: () => namesOf(systemImages().filter((image) => contentOf(versionOf(image)) === "host files"))},
	"kernel": fileLike("linu"),
	"initrd": fileLike("init"),
	"shim": fileLike(".efi"),
	"iso": {choices: (typed, draft) => isoFiles(versionNamed(draft.image || ""))},
	"nbp": {...fileLike(".efi"), nameChoices: () => [...ARCH_NAMES, "ipxe", "any"]},
	"seed": {choices: (typed, draft) => (draft.templates || []).map((/** @type {string[]} */ pair) => pair[0]).filter(Boolean)},
};
