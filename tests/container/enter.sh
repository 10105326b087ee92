#!/bin/bash
# enter.sh ROOT UID GID TMP DATA SHM COMMAND...: does what an engine does, which `buildah run --isolation chroot`
# leaves out. Run under `unshare --pid --fork --mount`, so that COMMAND becomes process 1.
# ROOT becomes read-only. The directories TMP, DATA and SHM are mounted at /tmp, /var/lib/queen and /dev/shm.
# The network stays the host's.
set -euo pipefail
root=$1 uid=$2 gid=$3 tmp=$4 data=$5 shm=$6
shift 6

mount --bind "$root" "$root"
mount -t proc proc "$root/proc"
mount -t tmpfs -o mode=755 tmpfs "$root/dev"
cp -a /dev/{null,zero,random,urandom} "$root/dev"
ln -s /proc/self/fd "$root/dev/fd"
mkdir "$root/dev/shm"
mount --bind "$shm" "$root/dev/shm"
mount --bind -o noexec "$tmp" "$root/tmp"
mount --bind -o noexec "$data" "$root/var/lib/queen"
mount -o remount,bind,ro "$root"

# Root keeps those of Docker's default capabilities that concern users and files.
capabilities=-all
[ "$uid" -ne 0 ] || capabilities=-all,+chown,+dac_override,+fowner,+kill,+setgid,+setuid
exec chroot "$root" setpriv --reuid="$uid" --regid="$gid" --clear-groups --no-new-privs \
    --bounding-set="$capabilities" --inh-caps=-all -- "$@"
