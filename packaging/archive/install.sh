#!/bin/sh
# Copies this tarball to /opt/parley, and adds the command, the systemd units and their list of users to /usr/local.
# The units cannot run it in place, because they have no access to /home and /tmp. `parley install` calls this script.
#
# usage: install.sh [--root=DIR]
set -eu
umask 022
case "$#:${1:-}" in
0:) root='' ;;
1:--root=?*) root=${1#--root=} ;;
*)
    echo 'usage: install.sh [--root=DIR]' >&2
    exit 2
    ;;
esac
from=$(readlink -f "$(dirname "$(readlink -f "$0")")/../..")
to=$root/opt/parley
usr=$root/usr/local
mkdir -p "$to" "$usr/bin" "$usr/lib/systemd/system" "$usr/lib/sysusers.d"

if [ "$from" != "$(readlink -f "$to")" ]; then
    for part in bin lib share; do
        if [ -e "$to/$part" ] && [ ! -e "$to/lib/parley.bin" ] && [ ! -e "$to/.new/old" ]; then
            echo "install.sh: $to/$part is not from a parley archive: move it away" >&2
            exit 1
        fi
    done
    # Running nodes have the old files mapped, so those are replaced and never overwritten.
    rm -rf "$to/.new"
    mkdir -p "$to/.new/old"
    cp -RP "$from/bin" "$from/lib" "$from/share" "$to/.new/"
    chmod -R a+rX "$to/.new"
    for part in bin lib share; do
        [ ! -e "$to/$part" ] || mv "$to/$part" "$to/.new/old/"
        mv "$to/.new/$part" "$to/"
    done
    rm -r "$to/.new"
fi
ln -sf /opt/parley/bin/parley "$usr/bin/parley"
cp "$to"/lib/systemd/system/*.service "$usr/lib/systemd/system/"
cp "$to/lib/sysusers.d/parley.conf" "$usr/lib/sysusers.d/"
echo "installed the program in $to"
