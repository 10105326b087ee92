# prepare.sh: the work directory, the cached roots and the packages of run.sh and boot.sh; sourced, not run (bash, root).
# shellcheck shell=bash
#
# QUEEN_TEST_CACHE keeps the roots and the packages of releases between runs; remove it to get new ones.
# QUEEN_TEST_DEB names a package to try instead of that of HEAD.
here=$(dirname "$(realpath "$0")")
checkout=$(realpath "$here/../..")
# shellcheck source=tests/package/root.sh
. "$here/root.sh"
if [ "$(id -u)" -ne 0 ]; then
    echo 'the tests of the package need root, for debootstrap and chroot' >&2
    exit 1
fi
suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
cache=${QUEEN_TEST_CACHE:-/var/cache/queen-test-package}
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

# add_packages PACKAGE...: installs them in the root, without starting their services.
add_packages() {
    step "add $*, once" in_root "$root" sh -c "apt-get update && apt-get install -y --no-install-recommends $* && apt-get clean"
}

# Makes the root a minimal Debian with PostgreSQL.
copy_base() {
    if [ ! -d "$cache/$suite" ]; then
        step "debootstrap $suite, once" bootstrap_root "$suite" "$root"
        printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
        add_packages postgresql iproute2
        mv -T "$root" "$cache/$suite"
    fi
    cp -a "$cache/$suite" "$root"
}

# build_package COMMIT FILE, unless that file exists. The clone is deleted, so the package cannot rely on it.
build_package() {
    [ ! -e "$2" ] || return 0
    git clone -q --no-checkout "$checkout" "$work/clone"
    git -C "$work/clone" checkout -q --detach "$1"
    step "make deb in a fresh clone of $1" make -C "$work/clone" deb
    install -D -m 644 "$work"/clone/build/queen_*.deb "$2.partial"
    mv "$2.partial" "$2"
    rm -rf "$work/clone"
}

# Puts into the root: these scripts as /tests, the package as /first.deb, and the same under a higher version as /next.deb.
copy_packages() {
    local commit package=${QUEEN_TEST_DEB:-}
    if [ -z "$package" ]; then
        commit=$(git -C "$checkout" rev-parse --short HEAD)
        package=$checkout/build/packages/$suite-$commit${DEB_BUILD_OPTIONS:+-$DEB_BUILD_OPTIONS}.deb
        build_package "$commit" "$package"
    fi
    cp "$package" "$root/first.deb"
    dpkg-deb --raw-extract "$root/first.deb" "$work/next"
    sed -i 's/^Version: .*/&+next/' "$work/next/DEBIAN/control"
    dpkg-deb -Znone --build "$work/next" "$root/next.deb" >/dev/null
    cp -r "$here" "$root/tests"
}
