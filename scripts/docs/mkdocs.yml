# build.mjs adds the folders and the navigation, which it reads from docs/contents.md.
site_name: parley
use_directory_urls: false
theme:
  name: material
  font: false # the default fonts come from another host
  palette: { primary: white }
  logo: icon.svg
  favicon: icon.svg
  features: [navigation.tabs, navigation.sections, toc.integrate, search.highlight]
extra_css: [site.css]
extra_javascript: [tabs.js]
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      # The same anchors as in the repository's Markdown.
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } }
