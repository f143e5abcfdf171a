/* Images: their table, adding one from a file or a URL, and making a profile of the system in it. */

/** "debian-13.1.0-amd64" of ".../debian-13.1.0-amd64.iso".
 * @param {string} source */
const imageNameOf = (source) => source.replace(/[?#].*/, "").split("/").pop().replace(/\.(iso|zip|tgz|tar(\.\w+)?)$/i, "").replace(/[^\w.-]+/g, "-").slice(0, 55);

const UNCONFIRMED = /^(.*)\n +This requires confirmation.*$/m;

/** Runs the task. If a web page or an empty file would replace the image, it fails, and offers to repeat it with a confirmation.
 * @param {string} kind @param {Values} body @param {File} [file] to upload first */
function addImage(kind, body, file) {
	let reason = "";
	/** @type {Work} */
	const work = {title: `Add image ${body.name}`, next: () => profileButton(body.name),
		remedy: () => reason && act("operator", "Replace anyway…", () => ({title: `Replace image ${body.name}`, text: reason, yes: "Replace", danger: true,
			run: async () => {
				dismiss(work);
				return addImage(kind, {...body, yes: true});
			}}), ".plain")};
	return inBackground(work, async () => {
		if (file)
			body.upload = await sendFile(work, file);
		return runTask(kind, body, work).catch((error) => {
			reason = UNCONFIRMED.exec(error.message)?.[1] || "";
			throw reason ? new Refusal(0, {error: `${reason}\nThe image was not changed.`}) : error;
		});
	});
}

/** @param {boolean} byUrl @returns {Question} */
function imageQuestion(byUrl) {
	const nameOf = (/** @type {Values} */ draft) => draft.name.trim() || imageNameOf(draft.url || draft.file?.name || "");
	const exists = (/** @type {Values} */ draft) => seen.images?.some((/** @type {Values} */ image) => image.name === nameOf(draft));
	/** @type {Field[]} */
	const fields = [byUrl ? {name: "url", label: "URL", shape: "text", required: true, help: "http or https; the node downloads it"} : {name: "file", shape: "file", required: true},
		{name: "name", shape: "text"}, {name: "sha256", label: "SHA-256", shape: "text", help: "optional; a file with another checksum is refused"},
		{name: "keep_iso", label: "Also keep the whole ISO", shape: "flag", help: "for a small ISO that boots as it is"}];
	return {
		title: byUrl ? "Add an image by URL" : "Upload an image", text: "ISO images, tar and zip archives are unpacked, and copied to all nodes.", fields,
		yes: (draft) => (exists(draft) ? "Replace" : byUrl ? "Add" : "Upload"),
		body: (draft) => [drawFields(fields.map((field) => (field.name === "name" ? {...field, default: nameOf(draft)} : field)), draft),
			exists(draft) && h("p.caution", {}, `The image ${nameOf(draft)} exists. Its profiles will boot the new files.`)],
		run: async ({url, file, sha256, keep_iso: keepsIso}, draft) => {
			const name = nameOf(draft), body = {name, sha256, keep_iso: Boolean(keepsIso)};
			if (!/^[\w.-]{1,63}$/.test(name))
				throw new Refusal(400, {error: "Name: write up to 63 letters, digits, '-', '_' or '.'"});
			return byUrl ? addImage("image-add", {...body, url}) : addImage("image-push", body, file);
		},
	};
}

/** @param {Values} recipe @returns {Field} */
const variablesField = (recipe) => ({name: "vars", label: "Answers", shape: "record",
	help: recipe.needs_one_of.length > 0 ? `to log in, you need one of ${list(recipe.needs_one_of)}` : "",
	fields: recipe.vars.map((/** @type {Values} */ one) => ({name: one.name, label: one.name, shape: "lines", default: one.default,
		help: `${one.help}${one.required ? " (required here, or for each host)" : ""}${one.secret ? ". A value entered here is not secret" : ""}`}))});

/** @param {string} image @returns {Promise<Question>} */
async function recipeQuestion(image) {
	const [recipe] = JSON.parse((await runTask("recipes", {image})).output).recipes, installs = recipe.kind === "unattended";
	/** @type {Field[]} */
	const first = [NAME_FIELD, {name: "args", label: LABELS["args+"], shape: "text"},
		installs && {name: "unattended", label: "Install unattended", shape: "flag", help: "erases a disk without asking; otherwise the installer is interactive"}].filter(Boolean);
	/** @type {Field[]} */
	const answers = [variablesField(recipe), {name: "secrets", label: "Take from secrets", shape: "record", help: "set their values with pxectl secret set NAME",
		fields: recipe.vars.filter((/** @type {Values} */ one) => one.secret).map((/** @type {Values} */ one) => ({name: one.name, label: one.name, shape: "flag"}))}]
		.filter((field) => field.fields.length > 0);
	return {
		title: `Make a profile of ${image}`, text: `Recognised: ${recipe.title}.`, yes: "Add the profile", wide: true, fields: [...first, ...answers],
		values: {name: installs ? `install-${image}` : image},
		body: (draft) => h("div.fields", {}, drawFields(installs && !draft.unattended ? first : [...first, ...answers], draft)),
		run: async ({name, args, unattended, vars, secrets}) => {
			const asks = installs && !unattended;
			const work = await runTask("profile-add-os", {name, image, args, ask: asks, ...(!asks && {vars, secrets: secrets && Object.keys(secrets)})});
			addWork({...work, title: `Add profile ${name}`, state: "done"});
			return "";
		},
	};
}

/** @param {string} image */
const profileButton = (image) => act("operator", "Make a profile…", () => recipeQuestion(image), ".plain");
/** @param {Values} image */
const versionOf = (image) => seen.versions.find((one) => one.image === image.name && one.digest === (image.current_digest || image.staged_digest));

/** @type {Column[]} */
const IMAGE_COLUMNS = [
	{title: "Name", value: (image) => image.name, cell: (image) => h("span.name", {title: image.name}, image.name), width: "minmax(0, 1.5fr)"},
	{title: "Size", value: (image) => versionOf(image)?.bytes, cell: (image) => versionOf(image) && size(versionOf(image).bytes), width: "80px", from: 641},
	{title: "Copies", value: (image) => versionOf(image)?.holders.length, cell: (image) => imageState(image), from: 641},
	{title: "Profiles", value: (image) => seen.profiles.filter((profile) => profile.image?.split("@")[0] === image.name).map((profile) => profile.name).join(", "), from: 900},
	{title: "Actions", head: h("span", {}), value: () => "", width: "225px", cell: ({name}) =>
		[profileButton(name), act("operator", "Remove…", () => removeQuestion("image", objectPath("images", name), name), ".plain")]},
];

/** @param {Values} image */
const imageState = (image) => versionOf(image) && (image.current_digest ? imageWhere(versionOf(image), seen.status) : h("span.warn", {}, "not published yet"));

function drawImages() {
	const rows = (seen.images || []).filter((/** @type {Values} */ image) => matches(image.name));
	return drawSection("Images", seen.images && h("span.soft", {}, rows.length),
		[act("operator", "Add by URL", () => imageQuestion(true)), act("operator", "Upload an ISO", () => imageQuestion(false), ".main")],
		rows.length > 0 ? drawTable("images-rows", IMAGE_COLUMNS, rows, (image) => image.name) : drawEmpty(seen.images, "There are no images yet."));
}
