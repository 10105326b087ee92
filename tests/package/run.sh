#!/bin/bash
# Tries the package of HEAD in a minimal Debian root without systemd (inside.sh). Needs root.
set -euo pipefail
[ -z "${QUEEN_TEST_SHORT:-}" ] || export DEB_BUILD_OPTIONS=noopt
# shellcheck source=tests/package/prepare.sh
. "$(dirname "$0")/prepare.sh"

# tests/e2e/docs/links.test.mjs checks the links of the installed manual. They hold if packaging renames and compresses nothing.
check_manual() {
    make -C "$checkout" install-docs DESTDIR="$work/manual" PREFIX=/usr &&
        dpkg-deb --extract "$root/first.deb" "$work/packaged" &&
        find "$work/manual" -type f -printf '%P\0' | env -C "$work/packaged" xargs -0 ls >/dev/null
}

copy_base
copy_packages
step 'the files of the manual' check_manual
step lintian lintian --fail-on error "$root/first.deb"
step install in_root "$root" sh -c 'apt-get update && apt-get install -y --no-install-recommends /first.deb'
in_root "$root" unshare --net /tests/inside.sh
