/* The rows of /fields as the fields of a form. Pure. */

/** A map's example is NAME=VALUE, and the form has a control for each part.
 * @param {Api.FormField} row */
function exampleOf({example, shape}) {
	if (!example || !["map", "scripts"].includes(shape))
		return example;
	const at = example.indexOf("=");
	return [example.slice(0, at), example.slice(at + 1)];
}

/** @param {Api.FormField[]} rows @param {Record<string, Partial<Field>>} extras by the path of a field
 * @returns {Field[]} */
export function formFields(rows, extras, prefix = "") {
	return rows.map((row) => {
		const path = prefix + row.name;
		const about = row.about || row.help;
		const inner = /** @type {Api.FormField[] | undefined} */ (row.fields);
		const help = about && `${about[0].toUpperCase()}${about.slice(1)}.`;
		const fields = inner && formFields(inner, extras, `${path}.`);
		return {...row, help, example: exampleOf(row), fields, ...extras[path]};
	});
}
