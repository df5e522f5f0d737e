#!/usr/bin/env bash
# Runs a command as a container would: in a read-only root, with Debian's top-level directories, and with the
# host's /usr in place of the image's.
# pod.mjs calls it in new mount and UTS namespaces.
#
# usage: container.sh EMPTY_DIR HOST_NAME UID:GID GROUP [ro|rw SOURCE TARGET]… -- COMMAND…
set -euo pipefail
root=$1 user=$3 group=$4
hostname "$2"
shift 4

mount -t tmpfs -o mode=755 root "$root"
ln -s usr/{bin,lib,lib64,sbin} "$root"
mkdir "$root"/{boot,dev,etc,home,media,mnt,opt,proc,root,run,srv,sys,tmp,usr,var}
mount --rbind /dev "$root/dev"
mount --rbind /proc "$root/proc"
while [ "$1" != -- ]; do
    if [ -d "$2" ]; then mkdir -p "$root$3"; else install -D /dev/null "$root$3"; fi
    mount -o "bind,$1" "$2" "$root$3"
    shift 3
done
mount -o remount,ro "$root"
exec chroot --userspec "$user" --groups "$group" "$root" "${@:2}"
