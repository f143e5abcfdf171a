"""Hooks by which MkDocs renders deploy/docs, which is written for GitHub's Markdown, as pages that also work from file:// URLs."""

import re
from pathlib import Path
from typing import Any

ENTRY = re.compile(r"(?m)^- \[([^]]+)\]\(([\w-]+\.md)\)")


def sections(page: Path) -> dict[str, str]:
    return dict(re.findall(r"(?ms)^## ([^\n]+)\n(.*?)(?=^## |\Z)", page.read_text(encoding="utf-8")))


def outline(manual: Path) -> dict[str, dict[str, list[str]]]:
    """The parts of the index with their entries. Each entry has its own page, and then those that this page lists under "Further pages"."""
    def pages(name: str) -> list[str]:
        return [name, *(further for _, further in ENTRY.findall(sections(manual / name).get("Further pages", "")))]
    return {part: {title: pages(name) for title, name in ENTRY.findall(text)} for part, text in sections(manual / "index.md").items()}


def anchor(title: str, separator: str) -> str:
    """GitHub's rule. Unlike the default, it keeps repeated hyphens."""
    return re.sub(r"[^\w -]", "", title.lower()).replace(" ", separator)


def on_config(config: Any) -> None:
    parts = outline(Path(config["docs_dir"]))
    config["nav"] = ["index.md", *({part: [{title: pages} for title, pages in entries.items()]} for part, entries in parts.items())]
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
