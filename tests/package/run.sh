#!/bin/bash
# Builds the package from a clone of HEAD, deletes the clone, and tries the package in a minimal
# Debian root (inside.sh). Needs root. Nothing is installed on this machine.
#
# QUEEN_TEST_CACHE keeps the base root between runs; remove it to get a new one.
# QUEEN_TEST_DEB names a package to try instead of building one.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/package/root.sh
. "$here/root.sh"
if [ "$(id -u)" -ne 0 ]; then
    echo 'make test-package needs root, for debootstrap and chroot' >&2
    exit 1
fi
suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
cache=${QUEEN_TEST_CACHE:-/var/cache/queen-test-package}
base=$cache/$suite
mkdir -p "$cache"
work=$(mktemp -d "$cache/run.XXXXXX")
trap 'rm -rf --one-file-system "$work"' EXIT
root=$work/root

# step TITLE COMMAND...: shows the command's output only when it fails.
step() {
    echo "== $1"
    "${@:2}" >"$work/log" 2>&1 || {
        tail -n 40 "$work/log" >&2
        exit 1
    }
}

make_base() {
    step "debootstrap $suite, once" bootstrap_root "$suite" "$root"
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
    step 'add PostgreSQL, once' in_root "$root" sh -c \
        'apt-get update && apt-get install -y --no-install-recommends postgresql iproute2 && apt-get clean'
    mv "$root" "$base"
}

[ -d "$base" ] || make_base
cp -a "$base" "$root"

if [ -n "${QUEEN_TEST_DEB:-}" ]; then
    cp "$QUEEN_TEST_DEB" "$root/first.deb"
else
    git -c advice.detachedHead=false clone -q "$here/../.." "$work/clone"
    step 'make deb in a fresh clone' make -C "$work/clone" deb
    mv "$work"/clone/build/queen_*.deb "$root/first.deb"
    rm -rf "$work/clone"
fi
step lintian lintian --fail-on error "$root/first.deb"

# The upgrade is the same package under a higher version.
dpkg-deb --raw-extract "$root/first.deb" "$work/next"
sed -i 's/^Version: .*/&+next/' "$work/next/DEBIAN/control"
dpkg-deb -Znone --build "$work/next" "$root/next.deb" >/dev/null

step install in_root "$root" sh -c 'apt-get update && apt-get install -y --no-install-recommends /first.deb'
cp "$here/inside.sh" "$root"
in_root "$root" unshare --net /inside.sh
