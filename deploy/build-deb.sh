#!/bin/bash
# build-deb.sh DIRECTORY: builds the Debian package into that directory.
# debhelper needs debian/ at the top of the sources, so it works on a copy of them.
set -euo pipefail
out=$(realpath -m -- "${1:?usage: $0 DIRECTORY}")
cd "$(dirname "$0")/.."
version=$(sed -n 's/^#define QUEEN_VERSION *"\(.*\)"/\1/p' app/base/version.h)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

mkdir -p "$out" "$work/queen"
cp -r Makefile app sql nginx deploy docs deploy/debian "$work/queen"
cp --parents README.md tests/README.md tests/{bench,manual,lib/differential}/README.md "$work/queen"
cat >"$work/queen/debian/changelog" <<END
queen ($version) unstable; urgency=medium

  * Build version $version from its sources.

 -- $(sed -n 's/^Maintainer: //p' deploy/debian/control)  $(git log -1 --format=%cD 2>/dev/null || date -R)
END

build() {
    env -C "$work/queen" -u MAKEFLAGS -u BUILD -u WERROR dpkg-buildpackage --build=binary --no-sign
}

echo "  packaging queen $version (V=1 shows the steps)"
if [ "${V:-}" = 1 ]; then
    build
elif ! build >"$work/log" 2>&1; then
    tail -n 40 "$work/log" >&2
    exit 1
fi
mv "$work"/*.deb "$out"
ls "$out/queen_${version}_"*.deb
