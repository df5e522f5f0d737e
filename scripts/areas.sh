#!/usr/bin/env bash
# Reads paths from standard input, and prints the areas of check.sh that cover them.
#
# usage: areas.sh [--each]    --each prints one line for each path, with all its areas
set -euo pipefail

areas() { # FILE
    [[ $1 != *crypt* || $1 == *.md ]] || printf 'encryption '
    case "$1" in
    *.md | sdk/crypto/* | tests/sdk/crypto/*) echo ;;
    sdk/dart* | tests/sdk/flutter/* | tests/flutter/* | examples/flutter/*) echo dart ;;
    sdk/kotlin* | examples/android/*) echo kotlin ;;
    sdk/swift* | tests/sdk/apple/* | examples/ios/* | Package.swift) echo swift ;;
    sdk/python/* | tests/sdk/python*) echo python ;;
    sdk/* | tests/sdk/*) echo web dart kotlin swift ;;
    examples/phone/* | tests/phone/* | examples/react-native/*) echo phone ;;
    web/client/react-native/ui/* | web/client/react-native/expo/* | web/client/react-native/jest/*) echo phone ;;
    web/client/react*/* | web/client/view/*) echo web phone ;;
    web/* | tests/web/* | tests/client/* | scripts/web/*) echo web ;;
    examples/*) echo server web ;;
    *) echo server ;;
    esac
}

areas_of_each() {
    while IFS= read -r file; do
        [ -z "$file" ] || areas "$file"
    done
}

if [ "$*" = --each ]; then
    areas_of_each
else
    areas_of_each | xargs -r printf '%s\n' | sort -u
fi
