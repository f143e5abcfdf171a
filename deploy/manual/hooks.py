"""Hooks by which MkDocs renders deploy/docs, which is written for GitHub's Markdown, as pages that also work from file:// URLs."""

import re
from pathlib import Path
from typing import Any

ENTRY = re.compile(r"(?m)^- \[([^]]+)\]\(([\w-]+\.md)\)")


def sections(text: str, mark: str = "##") -> dict[str, str]:
    return dict(re.findall(rf"(?ms)^{mark} ([^\n]+)\n(.*?)(?=^{mark} |\Z)", text))


def outline(manual: Path) -> dict[str, dict[str, dict[str, list[str]]]]:
    """The parts of the index, their chapters, and the entries of those. Each entry has its own page, and then those that this page lists under
    "Further pages", unless they are entries of the index too."""
    index = (manual / "index.md").read_text(encoding="utf-8")
    entries = {name for _, name in ENTRY.findall(index)}

    def pages(name: str) -> list[str]:
        listed = ENTRY.findall(sections((manual / name).read_text(encoding="utf-8")).get("Further pages", ""))
        return [name, *(further for _, further in listed if further not in entries)]
    return {part: {chapter: {title: pages(name) for title, name in ENTRY.findall(items)} for chapter, items in sections(text, "###").items()}
            for part, text in sections(index).items()}


def navigation(node: Any) -> Any:
    """MkDocs takes a list with one dictionary for each title."""
    return [{title: navigation(below)} for title, below in node.items()] if isinstance(node, dict) else node


def anchor(title: str, separator: str) -> str:
    """GitHub's rule. Unlike the default, it keeps repeated hyphens."""
    return re.sub(r"[^\w -]", "", title.lower()).replace(" ", separator)


def on_config(config: Any) -> None:
    config["nav"] = ["index.md", *navigation(outline(Path(config["docs_dir"])))]
    config["mdx_configs"]["toc"]["slugify"] = anchor


def transitions(diagram: re.Match[str]) -> str:
    """A Mermaid flowchart as a table, because drawing it would need a large script."""
    labels = dict(re.findall(r'(\w+)\(?\["?([^]"]+)', diagram[0]))
    edges = re.findall(r'(\w+) -->\|"(.*)"\| (\w+)', diagram[0])
    edges += [(start, labels[note], "unchanged") for start, note in re.findall(r"(\w+) -\.- (\w+)", diagram[0])]
    rows = "".join(f"| {labels.get(start, start)} | {event} | {labels.get(end, end)} |\n" for start, event, end in edges)
    return f"| from | event | to |\n|---|---|---|\n{rows}"


def indent_item(item: re.Match[str]) -> str:
    """Python-Markdown needs four spaces before the further blocks of a list item, and an empty line after them."""
    return "\n" + item[0].replace("\n   ", "\n    ") + "\n"


def on_page_markdown(markdown: str, **_: Any) -> str:
    markdown = re.sub(r"(?s)```mermaid.*?```", transitions, markdown)
    return re.sub(r"(?m)^\d\. .*\n(?:\n?   .*\n)*", indent_item, markdown)


def on_page_content(html: str, **_: Any) -> str:
    """In a table, GitHub also unescapes the vertical bars within code."""
    return re.sub(r"(?s)<table>.*?</table>", lambda table: table[0].replace("\\|", "|"), html)


def on_post_build(config: Any) -> None:
    """A page from a file:// URL can load the search index only as a script. The sitemap has the date, which would make packages differ."""
    site = Path(config["site_dir"])
    index = site / "search" / "search_index.json"
    (site / "search-index.js").write_bytes(b"showResults(" + index.read_bytes() + b".docs);\n")
    for unused in (index, *site.glob("sitemap.xml*")):
        unused.unlink()
    index.parent.rmdir()
