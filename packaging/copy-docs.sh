#!/usr/bin/env bash
# Copies the documentation into a package, with every file and folder that its pages link to, directly or through other
# pages. The copies keep their paths, so that the links work without the source tree.
#
# usage: copy-docs.sh DIRECTORY
set -euo pipefail
umask 022
to=$(realpath -m "$1")
cd "$(dirname "$0")/.."

targets() { # PAGE...: prints the paths that their relative links name
    { grep -HoE '\]\([^)#:[:space:]]+[)#]' "$@" || true; } | sed -E 's|[^/]*:\]\((.*).$|\1|' |
        xargs -r -d '\n' realpath -e --relative-to=.
}

files='' paths=$(printf '%s\n' README.md docs monitoring)
while :; do
    mapfile -t roots <<<"$paths"
    found=$(find "${roots[@]}" \( -name node_modules -o -name __pycache__ \) -prune -o -type f -print | sort -u)
    [ "$found" != "$files" ] || break
    files=$found
    mapfile -t pages < <(grep '\.md$' <<<"$files")
    paths=$(echo "$files" && targets "${pages[@]}")
done
mkdir -p "$to"
xargs -d '\n' cp --parents --no-preserve=mode -t "$to" <<<"$files"
