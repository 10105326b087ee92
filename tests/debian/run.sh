#!/bin/bash
# Tries a clone of HEAD in bare Debian roots, where the project's own scripts must install all but make, Node and Python.
# Needs root, and micromamba for the steps that run tests. The output of each step goes to build/debian/SUITE-STEP.log.
#
#   run.sh                            the STEPS (run test deb; see inside.sh) on the SUITES (bookworm trixie)
#   run.sh enter SUITE [COMMAND...]   a shell or a command in a kept root, with its clone updated to HEAD
#
# KEEP=1 keeps each root with its packages and build, and uses the root that an earlier run kept.
# QUEEN_TEST_CACHE holds the kept roots and the bare ones that they are copied from.
set -euo pipefail
checkout=$(realpath "$(dirname "$(realpath "$0")")/../..")
# shellcheck source=tests/package/root.sh
. "$checkout/tests/package/root.sh"
cache=${QUEEN_TEST_CACHE:-/var/cache/queen-test-debian}
logs=$checkout/build/debian
commit=$(git -C "$checkout" rev-parse HEAD)
CLONE=/srv/queen
LANGUAGES=/opt/languages

die() {
    echo "$*" >&2
    exit 1
}

# logged NAME COMMAND...: prints one line with the verdict, and the end of the log after a failure.
logged() {
    local log=$logs/$1.log started=$SECONDS
    echo "== $1, see $log"
    if "${@:2}" >"$log" 2>&1 </dev/null; then
        echo "$1 passed after $((SECONDS - started)) s"
    else
        tail -n 40 "$log"
        echo "$1 FAILED after $((SECONDS - started)) s"
        return 1
    fi
}

# copy_bare_root SUITE ROOT: neither root gets its name before it is complete.
copy_bare_root() {
    if [ ! -d "$cache/$1.bare" ]; then
        logged "$1-debootstrap" bootstrap_root "$1" "$work/new"
        mv -T "$work/new" "$cache/$1.bare"
    fi
    cp -a "$cache/$1.bare" "$work/new"
    logged "$1-make" in_root "$work/new" sh -c 'apt-get update && apt-get install -y --no-install-recommends make'
    mv -T "$work/new" "$2"
}

# update_root ROOT: gives it HEAD with its history, and this machine's way to the npm registry and PyPI.
update_root() {
    local file
    git init -q "$1$CLONE"
    git -C "$1$CLONE" fetch -q --update-shallow "$checkout" "$commit"
    git -C "$1$CLONE" checkout -q --force --detach FETCH_HEAD
    : >"$1/root/.npmrc"
    command -v npm >/dev/null || return 0
    echo "registry=$(npm config get registry)" >>"$1/root/.npmrc"
    for file in /etc/ssl/certs/ca-certificates.crt "$(npm config get cafile)" "${NODE_EXTRA_CA_CERTS:-}"; do
        [ ! -f "$file" ] || cat "$file"
    done >"$1/root/npm-ca.pem"
    [ -s "$1/root/npm-ca.pem" ] || return 0
    echo cafile=/root/npm-ca.pem >>"$1/root/.npmrc"
    printf '[global]\ncert = /root/npm-ca.pem\n' >"$1/etc/pip.conf"
}

# add_languages ROOT: the tests need a newer Node and Python than Debian's. make run is tried without them.
add_languages() {
    local program
    [ ! -e "$1/usr/local/bin/python3" ] || return 0
    micromamba create --yes --quiet --prefix "$1$LANGUAGES" --relocate-prefix $LANGUAGES --override-channels --channel conda-forge \
        nodejs=26 python=3.15 pip
    for program in node npm npx python3; do ln -sf "$LANGUAGES/bin/$program" "$1/usr/local/bin"; done
}

[ "$(id -u)" -eq 0 ] || die 'make test-debian needs root, for debootstrap and chroot'
if [ "${1:-}" = enter ]; then
    root=$cache/${2:?usage: $0 enter SUITE [COMMAND...]}
    [ -d "$root" ] || die "there is no $root: run make test-debian SUITES=$2 KEEP=1"
    [ $# -gt 2 ] || set -- "$@" bash
    update_root "$root"
    in_root "$root" env -C $CLONE TERM="${TERM:-dumb}" "${@:3}"
    exit
fi

read -ra suites <<<"${SUITES:-bookworm trixie}"
read -ra steps <<<"${STEPS:-run test deb}"
for suite in "${suites[@]}"; do
    [[ $suite =~ ^[a-z]+$ ]] || die "SUITES: $suite is not a name such as trixie"
done
for step in "${steps[@]}"; do
    [[ $step =~ ^(run|deps|check|test|deb|arm64)$ ]] || die "STEPS: $step is none of run, deps, check, test, deb and arm64"
done
mkdir -p "$cache" "$logs"
work=$(mktemp -d "$cache/run.XXXXXX")
trap 'rm -rf --one-file-system "$work"' EXIT
trap 'exit 1' INT TERM

roots=$work failed=()
[ "${KEEP:-}" != 1 ] || roots=$cache
for suite in "${suites[@]}"; do
    for step in "${steps[@]}"; do
        root=$roots/$suite
        # Its libraries displace those of this machine's architecture.
        [ "$step" != arm64 ] || root+=-arm64
        [ -d "$root" ] || copy_bare_root "$suite" "$root"
        update_root "$root"
        [[ ! $step =~ ^(deps|check|test)$ ]] || logged "$suite-languages" add_languages "$root"
        logged "$suite-$step" in_root "$root" env -C $CLONE QUEEN_TEST_SECOND_RUN="${QUEEN_TEST_SECOND_RUN:-}" \
            tests/debian/inside.sh "$step" || failed+=("$suite-$step")
    done
done
[ ${#failed[@]} -eq 0 ] || die "failed: ${failed[*]}"
echo "${commit:0:7} passed on ${suites[*]}: ${steps[*]}"
