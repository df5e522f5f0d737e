#!/usr/bin/env bash
# Builds the tarball in build/dist: parley with the libraries and the loader of this Debian host. Called by
# `make dist`.
#
# usage: build.sh BUILD_DIR
set -euo pipefail
umask 022
cd "$(dirname "$0")/../.."
out=build/dist
name=parley-$(sed -n 's/.*define MESH_VERSION "\(.*\)".*/\1/p' mesh/version.h)-linux-$(uname -m)
top=$out/$name
doc=$top/share/doc/parley
libdir=$(pkg-config --variable=libdir libwebsockets)

rm -rf "$out"
make -s install-command DESTDIR="$PWD/$out" PREFIX=/opt/parley
mv "$out/opt/parley" "$top"
rmdir "$out/opt"
strip -o "$top/lib/parley.bin" "$top/bin/parley"
install -s "$1/archive/launcher" "$top/bin/parley"
install -s -m 0644 "$1/archive/overrides.so" "$top/lib/"
install packaging/archive/install.sh "$top/share/parley/"

package_of() { # FILE: dpkg knows it either with or without /usr
    { dpkg-query -S "$1" 2>/dev/null || dpkg-query -S "${1#/usr}"; } | sed -n '$s/: .*//p'
}

# A separately installed compiler may have registered its own libstdc++, or redirected Debian's link to it. The tarball
# gets Debian's files, because NOTICE names their sources.
debian_file() { # LIBRARY
    local file
    file=$(readlink -f "$1")
    package_of "$file" &>/dev/null || file=$(dpkg-query -L "$(package_of "$1")" | grep -x "$1\.[0-9.]*") || return
    echo "$file"
}

plugin=$libdir/libwebsockets-evlib_uv.so
needed=$(LD_LIBRARY_PATH=$libdir ldd "$1/parley" "$plugin")
mapfile -t libraries < <(awk '$2 == "=>" { print $3 }' <<<"$needed" | sort -u)
packages=(ca-certificates tzdata libc-bin libleveldb-dev)
for library in "$plugin" "${libraries[@]}"; do
    file=$(debian_file "$library")
    install -m 0644 "$file" "$top/lib/${library##*/}"
    packages+=("$(package_of "$file")")
done
install "$(awk '$1 ~ /\/ld-linux/ { print $1; exit }' <<<"$needed")" "$top/lib/parley"
install -D -m 0644 {/usr,"$top"}/lib/locale/C.utf8/LC_CTYPE
tar -C /usr/share -c --exclude={right,posix,localtime} zoneinfo | tar -C "$top/share/parley" -x
# The bundle in /etc/ssl would also contain the private authorities of this host.
dpkg-query -L ca-certificates | grep '/mozilla/.*\.crt$' | xargs -d '\n' awk 1 >"$top/share/parley/ca-certificates.crt"

[ ! -e /usr/share/llhttp/llhttp.c ] || packages+=(node-llhttp) # compiled in, as LevelDB is
mkdir -p "$doc/licenses"
dpkg-query -W -f '${Package} ${source:Package}=${source:Version}\n' "${packages[@]}" | sort -u >"$doc/packages.txt"
while read -r package _; do
    cp "/usr/share/doc/$package/copyright" "$doc/licenses/$package.txt"
done <"$doc/packages.txt"
cp -RL /usr/share/common-licenses "$doc/licenses/"
packaging/copy-docs.sh "$doc"
cp --no-preserve=mode LICENSE packaging/archive/NOTICE "$doc/"
ln -s share/doc/parley/{LICENSE,NOTICE} "$top/"

tar -C "$out" -czf "$top.tar.gz" --sort=name --owner=0 --group=0 --numeric-owner \
    --mtime="@$(git log -1 --format=%ct 2>/dev/null || date +%s)" "$name"
echo "$top.tar.gz"
