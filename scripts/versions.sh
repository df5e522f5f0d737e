#!/usr/bin/env bash
# Builds other versions of parley, for the mixed-version tests. The source has no test switches, so it patches a copy.
set -euo pipefail
cd "$(dirname "$0")/.."
root=$PWD
source=(Makefile client command edge libparley mesh presence proto push router store web)

usage() {
    cat <<'EOF'
usage: scripts/versions.sh VERSION [BUILD_DIR]
Prints the path of that version's binary, and builds it first if necessary.
  previous   a release build of the commit or tag in tests/live/previous, or in the variable PREVIOUS;
             all checkouts share it, in ~/.cache/parley/versions
The other versions are patched copies of this tree, built in the mode of BUILD_DIR (build/asan):
  later      the next release: supports this link version and the next, and a group level one higher
  apart      two releases ahead: has no link version in common with this one, and a newer row format
  narrow     an older release: its store does not support one log entry type (profile)
Exit status 3 means that this clone lacks the previous version's commit (a shallow clone or an archive).
EOF
}

die() {
    echo "versions.sh: $*" >&2
    exit 1
}

number() { # FILE NAME: prints the value of a numeric #define
    sed -nE "s/^#define $2 ([0-9]+)\b.*/\1/p" "$1" | grep . || die "$1 has no number $2"
}

define() { # FILE NAME VALUE
    grep -qE "^#define $2 " "$1" || die "$1 has no #define $2"
    sed -i -E "s|^#define $2 .*|#define $2 $3|" "$1"
    touch_users "$2"
}

# Most files that include mesh/version.h use none of the patched macros. This marks only the files that use MACRO as
# modified, directly or through another macro of that header. Comments do not count as uses.
touch_users() { # MACRO
    local file derived
    while read -r file; do
        if grep -qw "$1" <(cpp -fpreprocessed -dD -P -w "$file"); then touch "$file"; fi
    done < <(grep -rlw --include='*.[ch]' "$1" "${source[@]}" | grep -vx mesh/version.h)
    while read -r derived; do
        touch_users "$derived"
    done < <(cpp -fpreprocessed -dD -P -w mesh/version.h | sed -nE "s/^#define (\w+)\b.*\b$1\b.*/\1/p")
}

build() { # MODE: builds in the current directory, and prints only on failure
    make -s -j"$(nproc)" MODE="$1" "build/$1/parley" >make.log 2>&1 || {
        cat make.log >&2
        die "the build in $PWD failed"
    }
}

previous() {
    local named commit dir short
    named=${PREVIOUS:-$(awk '!/^#/ && NF { print $1; exit }' tests/live/previous)}
    [ -n "$named" ] || die "tests/live/previous names no commit"
    if ! commit=$(git rev-parse -q --verify "$named^{commit}" 2>/dev/null); then
        echo "versions.sh: this clone does not have the previous version, $named: git fetch --unshallow --tags" >&2
        exit 3
    fi
    short=${commit:0:12}
    # The binary needs this system's libraries, so an upgraded system builds it again.
    dir=${XDG_CACHE_HOME:-$HOME/.cache}/parley/versions/$short-$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    mkdir -p "${dir%/*}"
    exec 9>"$dir.lock"
    flock 9
    if [ ! -e "$dir/built" ]; then
        rm -rf "$dir"
        mkdir -p "$dir"
        git archive "$commit" | tar -x -C "$dir"
        cd "$dir"
        if grep -qw libjwt Makefile && ! pkg-config --exists 'libjwt < 3'; then
            die "$named needs a libjwt older than version 3; on Debian 12 or 13, install libjwt-dev"
        fi
        sed -i -E "s/^(#define MESH_VERSION \"[^\"+]*)\"/\1+$short\"/" mesh/version.h # so that `status` shows a different version
        build release
        touch built
    fi
    echo "$dir/build/release/parley"
}

# Copies the tree with its object files, so that only the files affected by the patch are recompiled.
variant() { # NAME BUILD_DIR
    local mode dir sum wire
    mode=$(basename "$2")
    dir=$root/build/versions/$1-$mode
    sum=$(find "${source[@]}" scripts/versions.sh -type f -print0 | sort -z | xargs -0 sha256sum | sha256sum)
    if [ -e "$dir/built" ] && [ "$(<"$dir/built")" = "$sum" ]; then
        echo "$dir/build/$mode/parley"
        return
    fi
    rm -rf "$dir"
    mkdir -p "$dir/build/$mode"
    cp -a "${source[@]}" "$dir/"
    if [ -d "build/$mode" ]; then # the POSIX format keeps exact timestamps, which make compares
        tar --format=posix -C "build/$mode" --exclude=./tests --exclude=./log --exclude=./parley -cf - . | tar -C "$dir/build/$mode" -xf -
    fi
    cd "$dir"
    wire=$(number mesh/version.h LINK_VERSION)
    case "$1" in
    later)
        define mesh/version.h LINK_VERSION $((wire + 1))
        define mesh/version.h LINK_VERSION_MIN "$wire"
        define mesh/version.h STORE_GROUP_LEVEL $(($(number mesh/version.h STORE_GROUP_LEVEL) + 1))
        ;;
    apart)
        define mesh/version.h LINK_VERSION $((wire + 2))
        define mesh/version.h LINK_VERSION_MIN $((wire + 1))
        define mesh/version.h STORE_FORMAT $(($(number mesh/version.h STORE_FORMAT) + 1))
        define mesh/version.h STORE_FORMAT_MIN "$(number mesh/version.h STORE_FORMAT)"
        ;;
    narrow)
        grep -q '\.apply = store_apply_profile,' store/apply/message_types.c || die "store/apply/message_types.c has no handler for profile"
        sed -i 's/\.apply = store_apply_profile,/.apply = NULL,/' store/apply/message_types.c
        ;;
    esac
    define mesh/version.h MESH_VERSION "\"$1\""
    touch -r "$root/mesh/version.h" mesh/version.h # `define` has marked the files to recompile
    build "$mode"
    echo "$sum" >built
    echo "$dir/build/$mode/parley"
}

case "${1:-}" in
previous) previous ;;
later | apart | narrow) variant "$1" "${2:-build/asan}" ;;
-h | --help) usage ;;
*)
    usage >&2
    exit 2
    ;;
esac
