#!/usr/bin/env bash
# Prints the existing files that the last commits have changed, or that have uncommitted changes. The source file
# of a changed header counts too, because the linters see a header only through a source file. A change
# of nothing but `#include` lines does not count, because moving one header would otherwise select every source file.
#
# usage: recent-files.sh [COMMITS]    100 by default
set -euo pipefail
cd "$(dirname "$0")/.."
git() { command git -c core.quotePath=false "$@"; }
other_line='^([^#]|#[^i]|#i[^n])'
committed() { git rev-list -n "$1" HEAD | git log --stdin --no-walk -G "$other_line" --name-only --format=; }
{ committed "${1:-100}" && git diff --name-only HEAD; } | sed -n 'p; s/\.h$/.c/p' | sort -u |
    comm -12 - <(git ls-files | sort) | comm -23 - <(git ls-files --deleted | sort)
