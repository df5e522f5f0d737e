# shellcheck shell=bash
# Source this file to add the toolchain that `deps.sh dart` installs to PATH.
PATH+=:${XDG_CACHE_HOME:-${HOME:-}/.cache}/parley/dart-sdk/bin
