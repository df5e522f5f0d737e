# shellcheck shell=bash
# Source this file to add the toolchain that `deps.sh dart` installs to PATH.
PATH+=:${XDG_CACHE_HOME:-${HOME:-}/.cache}/parley/dart-sdk/bin
# The interpreter of `deps.sh python`, which has the libraries and tools of the Python SDK.
export SDK_PYTHON=${XDG_CACHE_HOME:-${HOME:-}/.cache}/parley/python/bin/python
