/* What is to be seen is described anew each time by h(); patch() changes only what differs, so focus, selection and what a
 * screen reader is reading stay. Text is always text: nothing that came from a machine or a node is ever read as HTML. */

const SPECIAL = ["key", "style", "kids"];

/* h("div.class", {title: "..."}, "text", h(...), ...); null and false among the kids are left out. */
export function h(tag, props, ...kids) {
	const flat = kids.flat(9).filter((kid) => kid !== null && kid !== undefined && kid !== false && kid !== "");
	return {tag, props: props || {}, kids: flat.map((kid) => (typeof kid === "object" ? kid : String(kid)))};
}

function make(kid) {
	const [tag, ...classes] = kid.tag.split(".");
	const node = document.createElement(tag);
	node.pxe = {tag: kid.tag, key: kid.props.key, props: {}};
	if (classes.length > 0)
		node.className = classes.join(" ");
	return node;
}

function setProp(node, name, value) {
	if (name === "value" && node === document.activeElement && node.value === value)
		return; /* the user has typed it: keep the caret and the undo history */
	if (name.startsWith("on") || name === "value" || name === "checked")
		node[name] = value === undefined ? null : value;
	else if (value === undefined || value === null || value === false)
		node.removeAttribute(name);
	else
		node.setAttribute(name, value === true ? "" : value);
}

function update(node, kid) {
	const before = node.pxe.props, now = kid.props;
	for (const name of new Set([...Object.keys(before), ...Object.keys(now)]))
		if (!SPECIAL.includes(name) && before[name] !== now[name])
			setProp(node, name, now[name]);
	const old = before.style || {}, style = now.style || {};
	for (const name of new Set([...Object.keys(old), ...Object.keys(style)]))
		if (old[name] !== style[name])
			node.style.setProperty(name, style[name] === undefined ? "" : style[name]);
	node.pxe.props = now;
	patch(node, kid.kids);
}

export function patch(parent, kids) {
	const wanted = new Set(kids.map((kid) => kid.props && kid.props.key));
	const known = new Map();
	for (const node of [...parent.childNodes]) {
		const key = node.pxe && node.pxe.key;
		if (key === undefined)
			continue;
		if (wanted.has(key))
			known.set(key, node);
		else
			node.remove();
	}
	let at = parent.firstChild;
	for (const kid of kids) {
		if (typeof kid === "string") {
			if (at && at.nodeType === Node.TEXT_NODE) {
				if (at.data !== kid)
					at.data = kid;
				at = at.nextSibling;
			} else {
				parent.insertBefore(document.createTextNode(kid), at);
			}
			continue;
		}
		const key = kid.props.key;
		let node = key !== undefined ? known.get(key) : at;
		if (!node || !node.pxe || node.pxe.tag !== kid.tag || node.pxe.key !== key) {
			node = make(kid);
			parent.insertBefore(node, at);
		} else if (node === at) {
			at = at.nextSibling;
		} else {
			parent.insertBefore(node, at);
		}
		update(node, kid);
	}
	while (at) {
		const next = at.nextSibling;
		at.remove();
		at = next;
	}
}

/* A list of which only the rows in view are drawn. row(item) gives a node with a key. */
export function rowsInView(id, items, height, row) {
	const there = document.getElementById(id);
	const top = there ? there.getBoundingClientRect().top : 0;
	const first = Math.max(0, Math.floor(-top / height) - 8);
	const last = Math.min(items.length, Math.ceil((window.innerHeight - top) / height) + 8);
	const drawn = [];
	for (let i = first; i < last; i++) {
		const one = row(items[i]);
		drawn.push(h("div.place", {key: one.props.key, role: "listitem", "aria-setsize": items.length, "aria-posinset": i + 1,
			style: {top: `${i * height}px`, height: `${height}px`}}, one));
	}
	return h("div.rows", {id, role: "list", style: {height: `${items.length * height}px`}}, drawn);
}
