# The script build.py beside this file supplies the pages and the navigation.
site_name: Quorate
strict: true
use_directory_urls: false # so that the site also works without a server
# MkDocs' themes load scripts from the internet, and their search needs a server.
theme:
  name: null
  custom_dir: theme
  static_templates: [search.html]
plugins: []
