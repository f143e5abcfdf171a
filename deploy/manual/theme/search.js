// Lists the sections of the manual that contain all words of the query. Words are compared as
// substrings, so that options, codes and console messages such as PXE-E51 are found. Only a match at
// the start of a word raises a section's rank, so that "ip" does not favour "recipe" and "script".

/** @typedef {{location: string, title: string, text: string}} Section */

const RESULTS_MAX = 40;
const EXCERPT_LENGTH = 220;

/**
 * Counts the occurrences of the term that no letter precedes.
 * @param {string} text
 * @param {string} term
 */
function countWordStarts(text, term) {
	let count = 0;
	for (let at = text.indexOf(term); at >= 0; at = text.indexOf(term, at + 1))
		count += /[a-z]/.test(text.charAt(at - 1)) ? 0 : 1;
	return count;
}

/**
 * Returns 0 unless the section has all words. Titles and the whole phrase count most.
 * @param {Section} section
 * @param {string[]} words
 */
function relevance(section, words) {
	const title = section.title.toLowerCase();
	const text = `${title} ${section.text.toLowerCase()}`;
	if (!words.every((word) => text.includes(word)))
		return 0;
	const terms = [...words, words.join(" ")];
	const inTitle = terms.filter((term) => countWordStarts(title, term) > 0).length;
	const counts = terms.map((term) => countWordStarts(text, term));
	const inText = counts.reduce((sum, count) => sum + count / (count + 1 + text.length / 1000), 0);
	return 1 + 2 * inTitle + inText + (counts[words.length] > 0 ? 1 : 0);
}

/**
 * @param {string} text
 * @param {string[]} words
 */
function excerpt(text, words) {
	const lower = text.toLowerCase();
	const term = [words.join(" "), ...words].find((each) => lower.includes(each)) ?? "";
	const at = lower.indexOf(term);
	const start = text.lastIndexOf(" ", at - EXCERPT_LENGTH / 3) + 1;
	const end = start + term.length + EXCERPT_LENGTH;
	const mark = document.createElement("mark");
	mark.textContent = text.slice(at, at + term.length);
	return [
		start > 0 ? "… " : "", text.slice(start, at), mark, text.slice(at + term.length, end),
		end < text.length ? " …" : ""
	];
}

/**
 * search-index.js calls this with an item for each page and each section.
 * @param {Section[]} index
 */
function showResults(index) {
	const query = new URLSearchParams(location.search).get("q") ?? "";
	const words = query.toLowerCase().split(/\s+/).filter(Boolean);
	const main = document.getElementsByTagName("main")[0];
	document.getElementsByTagName("input")[0].value = query;
	if (words.length === 0)
		return;
	const titles = new Map(index.map((each) => [each.location, each.title]));
	const sections = index.filter((each) => each.location.includes("#"));
	const scored = sections.map((each) => ({...each, score: relevance(each, words)}));
	const found = scored.filter((each) => each.score > 0).sort((a, b) => b.score - a.score);
	const limit = found.length > RESULTS_MAX ? ` These are the best ${RESULTS_MAX}.` : "";
	main.append(`Sections with all of these words: ${found.length}.${limit}`);
	for (const section of found.slice(0, RESULTS_MAX)) {
		const page = titles.get(section.location.split("#")[0]);
		const link = document.createElement("a");
		link.href = section.location;
		link.textContent = page === section.title ? page : `${page} › ${section.title}`;
		const result = main.appendChild(document.createElement("p"));
		result.append(link, document.createElement("br"), ...excerpt(section.text, words));
	}
}
