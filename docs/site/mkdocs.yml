# The manual as a searchable site. bin/site builds it. hooks.py supplies the pages and the navigation.
site_name: Multipaxos
docs_dir: ../../target/site-assets # holds only the script that draws the diagrams
site_dir: ../../target/site
strict: true
hooks: [hooks.py]
use_directory_urls: false # keeps relative paths in raw HTML valid
theme:
  name: material
  font: false # no requests to other sites
  # toc.integrate moves a page's headings into the left sidebar, which leaves the right side to the tables.
  features: [navigation.tabs, navigation.footer, toc.integrate, content.code.copy, search.highlight]
extra_css: [docs/site/site.css] # hooks.py copies it
plugins:
  - search:
      separator: '[\s\-,:!=\[\]()"`/.]+' # finds "replace" in members().replace(3, 4)
validation:
  nav: {omitted_files: ignore} # the decision records and source files are reached by links
  links: {anchors: warn, unrecognized_links: warn}
markdown_extensions:
  - tables
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # GitHub's anchors
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - {name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format }
