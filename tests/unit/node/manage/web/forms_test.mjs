import assert from "node:assert/strict";
import test from "node:test";

import {formFields} from "../../../../../node/manage/web/forms/fields.js";
import {baseNameOf, contentOf} from "../../../../../node/manage/web/images/content.js";

test("a field gets its help, its example and its extras", () => {
	const inner = {name: "vars", shape: "map", about: "variables", help: "variables; or none", example: "a=b=c"};
	const [outer] = formFields(
		[{name: "menu", shape: "record", help: "a menu", fields: [inner]}], {"menu.vars": {label: "L"}});
	const {help, example, label} = outer.fields[0];
	assert.deepEqual([outer.help, help, example, label], ["A menu.", "Variables.", ["a", "b=c"], "L"]);
});

test("an image is named after its file, without its format or the URL's secrets", () => {
	assert.equal(baseNameOf("https://kim:s3cret@example.org/a/debian-13.1.qcow2.xz?token=a/b"), "debian-13.1");
	assert.equal(baseNameOf("Rack 7 (new).tar.gz"), "Rack-7-new-");
	assert.equal(baseNameOf("memtest.efi"), "memtest.efi");
});

test("the content of an image follows from its top-level files", () => {
	const version = (...paths) => ({files: paths.map((path) => ({path}))});
	assert.equal(contentOf(version("disk.map", "disk.zst")), "disk image");
	assert.equal(contentOf(version("vmlinuz", "agent.img")), "agent");
	assert.equal(contentOf(version("doc/disk.map", "image.iso")), "ISO");
	assert.equal(contentOf(undefined), "files");
});
