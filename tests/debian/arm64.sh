#!/bin/bash
# Cross-builds for arm64 and runs the unit tests under qemu-user, in a root that run.sh made for it.
# PostgreSQL and nginx are native. No binfmt handler is needed: scripts stand in for the programs that tests start.
set -euo pipefail
[ "$PWD" = /srv/queen ] || exit 2
build='build-arm64'
emulated=$build/emulated

if ! command -v qemu-aarch64 >/dev/null; then
    dpkg --add-architecture arm64
    apt-get update
    mapfile -t libraries < <(grep -oE '[a-z0-9-]+-dev\b' deploy/debian/control)
    # shellcheck source=deploy/apt-install.sh
    . deploy/apt-install.sh
    apt_install_stopped gcc-aarch64-linux-gnu {libc6-dev,libcmocka-dev}:arm64 "${libraries[@]/%/:arm64}" \
        nginx-light postgresql qemu-user tzdata
fi

mapfile -t tests < <(basename -s .c tests/unit/*/*_test.c)
make -j"$(nproc)" BUILD=$build CC=aarch64-linux-gnu-gcc AR=aarch64-linux-gnu-ar CFLAGS=-O1 WERROR=-Werror \
    all "${tests[@]/#/$build/unit/}"

# A test looks for the programs in ../bin, from its own file.
rm -rf $emulated
mkdir -p $emulated/bin
cp -r $build/unit $emulated
for program in "$build"/bin/*; do
    printf '#!/bin/sh\nexec qemu-aarch64 %s "$@"\n' "$PWD/$program" | install /dev/stdin "$emulated/bin/${program##*/}"
done

failed=()
for test in "${tests[@]}"; do
    echo "== $test"
    timeout --kill-after=5 15m qemu-aarch64 "$emulated/unit/$test" || failed+=("$test")
done
echo "arm64: $((${#tests[@]} - ${#failed[@]})) of ${#tests[@]} programs passed${failed[*]:+; failed: ${failed[*]}}"
[ ${#failed[@]} -eq 0 ]
