# Builds the files of a tagged release, and attaches them to a draft once the areas pass. It publishes nothing.
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  check:
    uses: ./.github/workflows/check.yml

  build:
    runs-on: ubuntu-24.04
    container: debian:12
    env:
      LANG: C.UTF-8
    steps:
      # The tarball contains Debian's libraries, and Debian keeps the sources of only their current versions.
      - name: Upgrade the packages, and install Git
        run: |
          apt-get update
          apt-get upgrade -y
          apt-get install -y --no-install-recommends ca-certificates git
          git config --system safe.directory '*'
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Check that the tag names the version in mesh/version.h
        run: grep -F "define MESH_VERSION \"${GITHUB_REF_NAME#v}\"" mesh/version.h
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: scripts/deps.sh kotlin python helm
      - run: scripts/release.sh
      - name: Extract the changelog's section
        run: |
          awk -v version="${GITHUB_REF_NAME#v}" '/^## / { on = $2 == version; next } on' CHANGELOG.md >build/notes.md
          test -s build/notes.md
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: |
            build/artifacts
            build/notes.md

  # Only this job may write to the repository, and it runs none of the project's code or dependencies.
  draft:
    needs: [check, build]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file notes.md artifacts/*
