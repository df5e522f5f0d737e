#!/usr/bin/env bash
# Builds the Debian packages parley, libparley0 and libparley-dev in build/deb from the output of `make`. Called by
# `make deb`. Requires dpkg-dev; run it on the Debian release that the packages are for.
set -euo pipefail
umask 022
cd "$(dirname "$0")/.."
out=build/deb
stage=$out/stage
arch=$(dpkg-architecture -qDEB_HOST_ARCH)
libdir=/usr/lib/$(dpkg-architecture -qDEB_HOST_MULTIARCH)
release=$(sed -n 's/.*define MESH_VERSION "\(.*\)".*/\1/p' mesh/version.h)
# The version of a development build sorts before its release and after all earlier builds.
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct 2>/dev/null || date +%s)
export SOURCE_DATE_EPOCH
version=${DEB_VERSION:-$release~$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y%m%d.%H%M%S)}
# Debian has another package named parley (KDE's vocabulary trainer), whose versions have epoch 4. Without a higher
# epoch, the next system upgrade would replace the chat server with it.
epoch=10
maintainer='parley <parley@localhost>'

rm -rf "$out"
mkdir -p "$stage/debian"
make -s install DESTDIR="$PWD/$stage/all" PREFIX=/usr LIBDIR="$libdir"

move() { # PACKAGE PATH...: moves installed files into a package
    local package=$1 path
    shift
    for path in "$@"; do
        mkdir -p "$stage/$package$(dirname "$path")"
        mv "$stage/all$path" "$stage/$package$(dirname "$path")/"
    done
}
move libparley-dev /usr/include/parley.h /usr/share/man/man3 /usr/share/parley/client.proto "$libdir/pkgconfig" \
    "$libdir/libparley.a" "$libdir/libparley.so"
move libparley0 "$libdir"
find "$stage/all" -type d -empty -delete
mv "$stage/all" "$stage/parley"
install -d -m 0755 "$stage/parley/etc/parley"
packaging/copy-docs.sh "$stage/parley/usr/share/doc/parley"

strip --strip-unneeded "$stage/parley/usr/bin/parley" "$stage/libparley0$libdir"/libparley.so.*.*
strip --strip-debug "$stage/libparley-dev$libdir/libparley.a"
find "$stage" -path '*/man/man*/*.[13]' -exec gzip -9n {} +

# Debian's libraries come first, because a separately installed compiler may have registered its own libstdc++.
depends() { # FILE: prints the packages that provide its shared libraries
    printf 'Source: parley\n\nPackage: parley\nArchitecture: any\n' >"$stage/debian/control"
    (cd "$stage" && dpkg-shlibdeps -l"$libdir" --warnings=1 -O "$1") | sed 's/^shlibs:Depends=//'
}

changelog() { # prints a changelog in Debian's format, whose only entry is this build
    printf 'parley (%s) unstable; urgency=medium\n\n' "$epoch:$version"
    printf '  * Build of parley %s. NEWS.gz lists the changes.\n\n' "$release"
    printf ' -- %s  %s\n' "$maintainer" "$(date -R -u -d "@$SOURCE_DATE_EPOCH")"
}

documents() { # DIRECTORY: writes the copyright file and the changelogs
    local name=changelog
    [[ $version != *-* ]] || name=changelog.Debian # the version has a Debian revision
    changelog | gzip -9n >"$1/$name.gz"
    gzip -9n <CHANGELOG.md >"$1/NEWS.gz"
    cp LICENSE "$1/copyright"
    # Where llhttp is available as source, the command and both libraries contain it (see LLHTTP in the Makefile).
    [ ! -e /usr/share/llhttp/llhttp.c ] || cat packaging/llhttp.copyright >>"$1/copyright"
    # The command also contains LevelDB (see LEVELDB_A in the Makefile).
    [ "${1##*/}" != parley ] || cat packaging/leveldb.copyright >>"$1/copyright"
}

package() { # NAME SECTION DEPENDS SYNOPSIS DESCRIPTION
    local root=$stage/$1 file
    mkdir -p "$root/DEBIAN" "$root/usr/share/doc/$1"
    documents "$root/usr/share/doc/$1"
    for file in packaging/debian/"$1".*; do
        [ ! -e "$file" ] || install -m 0755 "$file" "$root/DEBIAN/${file##*.}"
    done
    cat >"$root/DEBIAN/control" <<EOT
Package: $1
Version: $epoch:$version
Architecture: $arch
Maintainer: $maintainer
Section: $2
Priority: optional
Depends: $3
Installed-Size: $(du -sk --exclude=DEBIAN "$root" | cut -f1)
Description: $4
 $5
EOT
    (cd "$root" && find . -type f ! -path './DEBIAN/*' -printf '%P\0' | sort -z | xargs -0 md5sum >DEBIAN/md5sums)
    dpkg-deb --root-owner-group --build "$root" "$out/${1}_${version}_$arch.deb" >/dev/null
}

# Dependencies that dpkg-shlibdeps cannot detect: a plugin that libwebsockets loads at run time, and the CA
# certificates.
unseen='libwebsockets-evlib-uv, ca-certificates'
mkdir "$stage"/{parley,libparley0}/DEBIAN # dpkg-shlibdeps finds the root of a package by it
command_needs=$(depends parley/usr/bin/parley)
library_needs=$(depends libparley0"$libdir"/libparley.so.0)
package parley net "$command_needs, $unseen, procps, tzdata, systemd | systemd-standalone-sysusers" \
    'self-hosted chat backend' 'Chat server that runs as one process or as a cluster. Includes systemd units.'
# With shlibs, a package that links libparley gets its dependency from dpkg-shlibdeps.
echo "libparley 0 libparley0 (>= $epoch:$version)" >"$stage/libparley0/DEBIAN/shlibs"
package libparley0 libs "$library_needs, $unseen" \
    'C client library for the parley chat server' 'This package contains the shared library.'
package libparley-dev libdevel "libparley0 (= $epoch:$version)" \
    'C client library for the parley chat server (development files)' \
    'Header, static library, man page and protocol definition for libparley.'
rm -r "$stage"
ls "$out"
