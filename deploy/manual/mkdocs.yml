# The manual as HTML pages, in build/manual:  mkdocs build -f deploy/manual/mkdocs.yml
# hooks.py takes the navigation from index.md. MkDocs's own themes cannot search from file:// URLs, so theme/ replaces them.
site_name: pxecluster manual
docs_dir: ../docs
site_dir: ../../build/manual
use_directory_urls: false
strict: true
hooks: [hooks.py]
theme:
  name: null
  custom_dir: theme
  include_search_page: true
  search_index_only: true
markdown_extensions:
  - toc: {anchorlink: true}
