analyzer:
  errors:
    path_does_not_exist: ignore # see pubspec_overrides.yaml
  language:
    strict-casts: true
    strict-raw-types: true
formatter:
  page_width: 120
