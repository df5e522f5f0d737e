#!/usr/bin/env bash
# Looks for the contents of Debian packages without a package manager, and prints a line for each one that is missing.
# deps.sh calls it for the packages that it cannot install. The minimum versions are those of Debian 12.
#
# usage: deps-probe.sh PACKAGE…
set -euo pipefail
PATH+=:/usr/sbin
read -ra compiler <<<"${CC:-gcc} ${CPPFLAGS:-} ${CFLAGS:-}"

need() { # DESCRIPTION COMMAND…
    "${@:2}" &>/dev/null || echo "  $1 (Debian: $package)"
}

program() { # NAME
    need "$1" command -v "$1"
}

library() { # MODULE OPERATOR VERSION
    local found
    found=$(pkg-config --modversion "$1" 2>/dev/null) || found=''
    need "$*${found:+, found $found}" pkg-config --exists "$*"
}

macros_of() { # HEADER [OPTION…]
    "${compiler[@]}" "${@:2}" -E -dM -x c - <<<"#include <$1>"
}

has_llhttp() {
    [ -e /usr/share/llhttp/llhttp.c ] || macros_of llhttp.h
}

has_websockets_with_libuv() {
    local macros
    macros=$(macros_of lws_config.h "-I$(pkg-config --variable=includedir libwebsockets)") || return
    [[ $macros == *'LWS_WITH_LIBUV '* ]] || return
    [[ $macros != *LWS_WITH_EVLIB_PLUGINS* || -e $(pkg-config --variable=libdir libwebsockets)/libwebsockets-evlib_uv.so ]]
}

for package in "$@"; do
    case "$package" in
    libcmocka-dev) library cmocka '>=' 1.1 ;;
    libcurl4-openssl-dev) library libcurl '>=' 7.88 ;;
    libczmq-dev) library libczmq '>=' 4.2 ;;
    libedit-dev) library libedit '>=' 3.1 ;;
    libisal-dev) library libisal '>=' 2.30 ;;
    libjansson-dev) library jansson '>=' 2.14 ;;
    libmicrohttpd-dev) library libmicrohttpd '>=' 0.9.75 ;;
    libprotobuf-c-dev) library libprotobuf-c '>=' 1.4 ;;
    libraft-dev) library raft = 0.22.1 ;;
    libsodium-dev) library libsodium '>=' 1.0.18 ;;
    libsqlite3-dev | libsqlite3-0) library sqlite3 '>=' 3.40 ;;
    libssl-dev) library openssl '>=' 3.0 ;;
    libutf8proc-dev) library libutf8proc '>=' 2.6 ;;
    libuv1-dev) library libuv '>=' 1.44 ;;
    libwebsockets-dev) library libwebsockets '>=' 4.1 ;;
    libzmq3-dev) library libzmq '>=' 4.3 ;;
    zlib1g-dev) library zlib '>=' 1.2 ;;

    # These have no file for pkg-config on Debian 12.
    libleveldb-dev) need 'leveldb 1.23, as a static library' macros_of leveldb/c.h ;;
    libllhttp-dev | node-llhttp) need 'llhttp >= 8.1' has_llhttp ;;
    libwebsockets-evlib-uv) need 'libuv support in libwebsockets' has_websockets_with_libuv ;;

    chromium | chromium-headless-shell)
        need 'Chromium, as /usr/bin/chromium or at the path in CHROMIUM' test -x "${CHROMIUM:-/usr/bin/chromium}"
        ;;
    gcc) program "${compiler[0]}" ;;
    iproute2) program ss ;;
    libfaketime) program faketime ;;
    mkdocs-material) need 'Material for MkDocs' python3 -c 'import material' ;;
    nftables) program nft ;;
    nghttp2-server) program nghttpd ;;
    nodejs) need 'Node >= 18' command -v node ;;
    pkgconf) program pkg-config ;;
    procps) program pkill ;;
    protobuf-c-compiler) program protoc-gen-c ;;
    protobuf-compiler) program protoc ;;
    python3-pymdownx) need 'PyMdown Extensions' python3 -c 'import pymdownx' ;;
    time) need 'GNU time' type -P time ;;
    tzdata) need 'the time zone database' test -d "${TZDIR:-/usr/share/zoneinfo}" ;;

    # Only Debian packages, HTTPS clients, screenshots and fuzzing need these.
    dpkg-dev | ca-certificates | fonts-liberation | libclang-rt-dev) ;;
    *) program "$package" ;;
    esac
done
