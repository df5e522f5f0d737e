# The SDK's place in the repository. An app that depends on this package does not read this file.
dependency_overrides:
  parley:
    path: ../dart
