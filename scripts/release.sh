#!/usr/bin/env bash
# Builds every artifact of the current commit in build/artifacts, with their checksums in SHA256SUMS. Publishes nothing.
# It needs the tools of `scripts/deps.sh long`. If a part fails, the artifacts of the earlier parts keep their checksums.
# Without arguments, it first checks the docs, and fails if the manual exceeds its word budget.
#
# usage: release.sh [PART…]
# parts: source archive deb javascript dart kotlin python chart library-sources (default: all of these)
#        crypto-linux crypto-android crypto-ios: the encryption library; sdk/crypto/README.md lists what each needs
#        crypto-aar: an AAR of the libraries in build/crypto/android, which crypto-android builds
set -euo pipefail
umask 022
cd "$(dirname "$0")/.."
# shellcheck source=/dev/null
. scripts/toolchains.sh
out=$PWD/build/artifacts
version=$(sed -n 's/.*define MESH_VERSION "\(.*\)".*/\1/p' mesh/version.h)

die() {
    echo "release.sh: $*" >&2
    exit 2
}

part_source() {
    git archive --prefix="parley-$version/" -o "$out/parley-$version-source.tar.gz" HEAD
}

part_archive() {
    make -s dist
    cp build/dist/*.tar.gz "$out/"
}

# apt gets a source list and a state of its own, so this needs no root and leaves the host's settings alone.
part_library-sources() {
    local doc package source sources apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list"
        -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work")
    compgen -G "$out/parley-$version-linux-*" >/dev/null || part_archive
    doc=$(echo build/dist/*/share/doc/parley)
    mapfile -t sources < <(while read -r package source; do
        ! grep -qE 'GPL|\bMPL|(General|Mozilla) Public' "$doc/licenses/$package.txt" || echo "$source"
    done <"$doc/packages.txt" | sort -u)
    mkdir -p "$work/lists/partial" "$work/library-sources"
    # shellcheck disable=SC2016 # apt's own placeholders
    apt-get indextargets --format 'deb-src $(REPO_URI) $(RELEASE) main #$(ORIGIN)' 'Created-By: Packages' |
        grep '#Debian' | sort -u >"$work/sources.list"
    "${apt[@]}" update
    (cd "$work/library-sources" && "${apt[@]}" source --download-only --only-source "${sources[@]}" >/dev/null) ||
        die "a library's source is unavailable. Upgrade this host's packages, because Debian keeps only current" \
            "versions, and use a mirror that has sources. Do not publish the tarball without them."
    tar -C "$work" -cf "$out/parley-$version-library-sources.tar" --owner=0 --group=0 library-sources
}

part_deb() {
    make -s deb DEB_VERSION="$version"
    cp build/deb/*.deb "$out/"
}

part_javascript() {
    npm pack --loglevel=error --pack-destination "$out" ./web/client
}

part_dart() {
    git archive --prefix=parley_dart/ -o "$out/parley-$version-dart.tar.gz" HEAD:sdk/dart
    git archive --prefix=parley_encryption/ -o "$out/parley-$version-dart-encryption.tar.gz" HEAD:sdk/dart_encryption
}

part_kotlin() {
    node scripts/package-kotlin.mjs --encryption "$work/maven"
    cp "$work"/maven/parley/*/*/* "$out/"
}

part_python() {
    [ -x "$SDK_PYTHON" ] || die "the wheel needs the tools of \`scripts/deps.sh python\`"
    "$SDK_PYTHON" -m flit_core.wheel --outdir "$out" sdk/python
}

pack_crypto() { # PLATFORM FILE…: the files are in build/crypto
    tar -czf "$out/parley-$version-crypto-$1.tar.gz" --owner=0 --group=0 -C "$PWD/sdk/crypto" LICENSE include \
        -C "$PWD/build/crypto" "${@:2}"
}

part_crypto-linux() {
    scripts/crypto.sh build
    scripts/crypto.sh notices
    pack_crypto "linux-$(uname -m)" libparley_crypto.so THIRD-PARTY-NOTICES.txt
}

part_crypto-android() {
    scripts/crypto.sh android
    pack_crypto android android
}

part_crypto-aar() {
    scripts/crypto.sh aar
    cp build/crypto/aar/* "$out/"
}

part_crypto-ios() {
    scripts/crypto.sh ios
    pack_crypto ios ios
}

part_chart() {
    PATH+=:${XDG_CACHE_HOME:-$HOME/.cache}/parley/kubernetes-helm/bin # where deps.sh installs it
    helm package --destination "$out" packaging/helm
}

if [ $# -eq 0 ]; then
    node scripts/lint-docs.mjs --release
    set -- source archive deb javascript dart kotlin python chart library-sources
fi
for part in "$@"; do
    declare -F -- "part_$part" >/dev/null || die "$(sed -n '/^# usage:/,/^[^#]/s/^# //p' scripts/release.sh)"
done
[ -z "$(git status --porcelain)" ] || echo 'release.sh: warning: the source and Dart archives omit uncommitted changes' >&2
rm -rf "$out"
mkdir -p "$out"
checksum=(sha256sum)
command -v sha256sum >/dev/null || checksum=(shasum -a 256) # macOS, where crypto-ios runs
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for part in "$@"; do
    echo "release.sh: building $part"
    "part_$part" >/dev/null
    (cd "$out" && GLOBIGNORE=SHA256SUMS && "${checksum[@]}" -- * >SHA256SUMS)
done
cat "$out/SHA256SUMS"
