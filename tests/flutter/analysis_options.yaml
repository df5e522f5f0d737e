analyzer:
  language:
    strict-casts: true
    strict-raw-types: true
formatter:
  page_width: 120
