"""Puts the repository's Markdown on the site at its own paths, so that relative links work as they do on GitHub."""

import logging
import posixpath
import re
import shutil
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

ROOT = Path(__file__).resolve().parents[2]
JAVADOC = ROOT / "target/reports/apidocs"
API = "api/index.html"
CONTENTS = "docs/README.md"
LINK = re.compile(r"(?:\]\(|src=\")(?![a-z]+:|#)([^)#\"\s]+)")
STYLESHEET = "docs/site/site.css"
CELL = re.compile(r"<t[dh][ >].*?</t[dh]>", re.DOTALL)
CODE = re.compile(r"(?<=<code>)[^<]+(?=</code>)")
CITATION = re.compile(r"<code>(docs/[\w/-]+\.md)</code>")

# The build is strict, so a warning fails it.
log = logging.getLogger("mkdocs.hooks")


def read(file: Path) -> str:
    return file.read_text(encoding="utf-8")


def targets(page: str, text: str) -> list[str]:
    """Returns the paths in the repository that a text of a page links to, in their order."""
    paths = (posixpath.normpath(posixpath.join(posixpath.dirname(page), link)) for link in LINK.findall(text))
    return list(dict.fromkeys(paths))


def is_source(path: str) -> bool:
    return not path.endswith((".md", ".png", ".svg"))


def source_page(path: str) -> str:
    """Returns a page that shows a source file, or lists a directory."""
    file = ROOT / path
    if file.is_dir():
        text = "\n".join(sorted(entry.name for entry in file.iterdir() if entry.name != "target"))
    else:
        text = read(file)
    return f"---\nsearch: {{exclude: true}}\n---\n# {file.name}\n\n`{path}`\n\n````{file.suffix[1:]}\n{text}\n````\n"


def on_config(config: MkDocsConfig) -> None:
    """Makes a tab of each heading in the table of contents, with the pages that its section links to."""
    config.nav = [{"Home": ["README.md", CONTENTS]}]
    seen: set[str] = set()
    for section in read(ROOT / CONTENTS).split("\n## ")[1:]:
        pages = [page for page in targets(CONTENTS, section) if page not in seen]
        seen.update(pages)
        config.nav.append({section.split("\n")[0]: pages})
    config.nav.append({"Javadoc": API})
    for page in sorted(ROOT.glob("docs/guide/*.md")):
        if page.relative_to(ROOT).as_posix() not in seen:
            log.warning(f"{CONTENTS} does not list {page.name}")


def on_files(files: Files, config: MkDocsConfig) -> None:
    """Adds everything that the README leads to. A linked source file or directory becomes a page."""
    files.append(File.generated(config, API, abs_src_path=str(JAVADOC / "index.html")))
    files.append(File.generated(config, STYLESHEET, abs_src_path=str(ROOT / STYLESHEET)))
    queue = ["README.md"]
    for path in queue:
        if not (ROOT / path).exists():
            continue  # MkDocs reports the broken link, and names the page that has it.
        if is_source(path):
            files.append(File.generated(config, path + ".md", content=source_page(path)))
            continue
        files.append(File.generated(config, path, abs_src_path=str(ROOT / path)))
        if path.endswith(".md"):
            queue += [target for target in targets(path, read(ROOT / path)) if target not in queue]


def on_page_markdown(text: str, page: Page, **_: object) -> str:
    """Ranks the guide first in the search, and points the links to source files at their pages."""
    path = page.file.src_uri
    if "search" in page.meta:
        return text  # a source file
    if not path.startswith("docs/guide/"):
        page.meta["search"] = {"exclude": True} if path.startswith("docs/decisions/") else {"boost": 0.3}
    text = LINK.sub(lambda link: link[0].rstrip("/") + ".md" if is_source(link[1]) else link[0], text)
    up = "../" * path.count("/")
    if "```mermaid" in text:  # Otherwise the theme would load the script from another site.
        text += f'\n\n<script src="{up}mermaid.min.js"></script>\n'
    return text.replace("<!-- javadoc -->", f"**[Open the Javadoc]({up}{API})**")


def on_page_content(html: str, **_: object) -> str:
    """Lets code in a table wrap only at its spaces. CSS alone cannot stop a browser from wrapping after a hyphen."""

    def mark_words(code: re.Match[str]) -> str:
        return re.sub(r"\S+", r'<span class="name">\g<0></span>', code[0])

    return CELL.sub(lambda cell: CODE.sub(mark_words, cell[0]), html)


def on_post_build(config: MkDocsConfig) -> None:
    """Adds the Javadoc, and turns its citations of pages into links."""
    check_packages()
    site = Path(config.site_dir)
    for file in Path(shutil.copytree(JAVADOC, site / "api", dirs_exist_ok=True)).rglob("*.html"):
        link_citations(file, site)


def link_citations(file: Path, site: Path) -> None:
    def link(citation: re.Match[str]) -> str:
        page = citation[1].replace("README.md", "index.md").removesuffix(".md") + ".html"
        if not (site / page).exists():
            log.warning(f"the Javadoc of {file.stem} cites {citation[1]}, which is not on the site")
        up = "../" * len(file.parent.relative_to(site).parts)
        return f'<a href="{up}{page}">{citation[0]}</a>'

    file.write_text(CITATION.sub(link, read(file)), encoding="utf-8")


def check_packages() -> None:
    """Checks that the Javadoc has exactly the packages that the modules export to everyone."""
    descriptors = [*ROOT.glob("paxos-*/src/main/java/module-info.java")]
    descriptors += ROOT.glob("paxos-core/*/src/main/java/module-info.java")
    descriptors += ROOT.glob("extensions/*/src/main/java/module-info.java")
    exported = {name for file in descriptors for name in re.findall(r"exports ([\w.]+);", read(file))}
    documented = {line for line in read(JAVADOC / "element-list").split() if not line.startswith("module:")}
    for name in sorted(documented - exported):
        log.warning(f"the Javadoc shows the internal package {name}: add it to excludePackageNames in pom.xml")
    for name in sorted(exported - documented):
        log.warning(f"the Javadoc lacks the package {name}")
