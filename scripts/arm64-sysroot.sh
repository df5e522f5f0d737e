#!/usr/bin/env bash
# Unpacks what `make long-arm64` needs from the host's Debian mirror: the arm64 libraries in DIR/sysroot, and the cross
# compiler and qemu-user in DIR/tools. DIR/bin has the commands to call. It installs nothing, and does not need root.
#
# usage: arm64-sysroot.sh DIR MODULE…    the pkg-config modules, which must be installed for the host
set -euo pipefail

if [[ $# -lt 2 || $1 != /* ]]; then
    echo "usage: scripts/arm64-sysroot.sh /DIR MODULE…" >&2
    exit 2
fi
dir=$1 target=aarch64-linux-gnu
sysroot=$dir/sysroot tools=$dir/tools
gcc_version=$(/usr/bin/gcc -dumpversion) # Debian has a cross compiler for its own gcc, which need not be first in PATH

# Unpacks the packages, and those of their dependencies that the dpkg status file lacks.
unpack() { # TO ARCHITECTURE STATUS PACKAGE…
    local state=$scratch/${1##*/} package
    local apt=(apt-get -y -qq -o "APT::Architecture=$2" -o "APT::Architectures=$2" -o APT::Install-Recommends=false
        -o "Dir::State=$state" -o "Dir::State::status=$3" -o "Dir::Cache=$state" -o Debug::NoLocking=true
        -o "Dir::Etc::Preferences=$scratch/preferences" -o Acquire::Languages=none -c "$scratch/apt.conf")
    mkdir -p "$1" "$state"/{lists,archives}/partial
    "${apt[@]}" update
    "${apt[@]}" install --download-only --reinstall "${@:4}"
    for package in "$state"/archives/*.deb; do
        dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C "$1"
    done
}

# An absolute link would lead to the host's files.
make_links_relative() {
    local link
    find "$sysroot" -lname '/*' | while read -r link; do
        ln -sfnr "$sysroot$(readlink "$link")" "$link"
    done
}

add_command() { # NAME [VARIABLE=VALUE…] PROGRAM [ARGUMENT…]
    printf '#!/usr/bin/env bash\nexec env %s"$@"\n' "$(printf '%q ' "${@:2}")" >"$dir/bin/$1"
    chmod +x "$dir/bin/$1"
}

libraries=(libc6-dev libleveldb-dev libwebsockets-evlib-uv) # these have no module
[ -e /usr/share/llhttp/llhttp.c ] || libraries+=(libllhttp-dev)
for module in "${@:2}"; do
    libraries+=("$(dpkg-query -S "$(pkg-config --path "$module")" | cut -d : -f 1)")
done

wanted="gcc-$gcc_version ${libraries[*]}"
if [ "$wanted" != "$(cat "$dir/unpacked.txt" 2>/dev/null)" ]; then
    echo "arm64-sysroot.sh: unpacking packages in $dir"
    scratch=$(mktemp -d)
    trap 'rm -rf "$scratch"' EXIT
    chmod 755 "$scratch" # under root, apt downloads as another user
    rm -rf "$dir/unpacked.txt" "$sysroot" "$tools"
    mkdir -p "$sysroot/usr/lib" "$dir/bin"
    ln -s usr/lib "$sysroot/lib"
    # The host's hooks would refresh its own caches.
    printf '#clear %s;\n' APT::Update Acquire::IndexTargets::deb::DEP-11 >"$scratch/apt.conf"
    # On Debian 12, the host's libraft is a backport, which apt would not choose.
    printf 'Package: libraft*\nPin: version %s*\nPin-Priority: 990\n' "$(pkg-config --modversion raft)" \
        >"$scratch/preferences"
    unpack "$sysroot" arm64 /dev/null "${libraries[@]}"
    make_links_relative
    unpack "$tools" "$(dpkg --print-architecture)" /var/lib/dpkg/status \
        {gcc,cpp}-"$gcc_version-$target" "binutils-$target" "libgcc-$gcc_version-dev-arm64-cross" qemu-user
    echo "$wanted" >"$dir/unpacked.txt"
fi

tool_libraries=LD_LIBRARY_PATH=$tools/usr/lib/$(gcc -print-multiarch)
add_command "$target-gcc" "$tool_libraries" "$tools/usr/bin/$target-gcc-$gcc_version" --sysroot="$sysroot" \
    -Wl,-rpath-link,"$sysroot/usr/lib/$target"
add_command ar "$tool_libraries" "$tools/usr/bin/$target-ar"
add_command qemu-aarch64 "$tool_libraries" "$tools/usr/bin/qemu-aarch64" -L "$sysroot" -cpu neoverse-n1
add_command pkg-config PKG_CONFIG_SYSROOT_DIR="$sysroot" \
    PKG_CONFIG_LIBDIR="$sysroot/usr/lib/$target/pkgconfig:$sysroot/usr/share/pkgconfig" "$(command -v pkg-config)"
