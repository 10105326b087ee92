#!/bin/bash
# install-dependencies.sh [run|test|clients|failover|package|fuzz]: the packages needed on Debian 12 (or a derivative) to
# build and run the product, to test it as well (the default), to package it, or to fuzz it.
#
# Nothing missing: says nothing, changes nothing. Root: installs what is missing by apt, without
# starting the services of the packages, and makes the system user queen. Not root: says what is
# missing and how to install it, exit 1.
set -euo pipefail

build_packages=(
    gcc
    make
    libc6-dev
    libcurl4-openssl-dev
    libfcgi-dev
    libjson-c-dev
    libpq-dev
    libssl-dev
    libsystemd-dev
    libxxhash-dev
    libzstd-dev
    uuid-dev
)
run_packages=(
    ca-certificates
    curl
    libjs-chart.js
    nginx-light
    postgresql
    procps
    spawn-fcgi
    tzdata
    util-linux
)
test_packages=(
    chromium
    clang-format
    clang-tidy
    flake8
    git
    jq
    libcmocka-dev
    libtap-parser-sourcehandler-pgtap-perl
    multiwatch
    nodejs
    pgbouncer
    npm
    openssl
    php-cli
    php-codesniffer
    shellcheck
    prometheus
    systemd
    zstd
)
failover_packages=(
    etcd-server
    nodejs
    patroni
    python3-etcd
)
packaging_packages=(
    build-essential
    debhelper
    debootstrap
    git
    lintian
)

purpose=${1:-test}
case $purpose in
run) packages=("${build_packages[@]}" "${run_packages[@]}") ;;
test) packages=("${build_packages[@]}" "${run_packages[@]}" "${test_packages[@]}") ;;
failover) packages=("${build_packages[@]}" "${run_packages[@]}" "${failover_packages[@]}") ;;
clients) packages=("${build_packages[@]}" "${run_packages[@]}" nodejs npm python3-venv) ;;
package) packages=("${build_packages[@]}" "${packaging_packages[@]}") ;;
container) packages=(buildah curl mmdebstrap nodejs npm openssl postgresql procps python3-venv) ;;
image-build) packages=("${build_packages[@]}") ;; # the two stages of deploy/container/Containerfile
image-run) mapfile -t packages < <(printf '%s\n' "${run_packages[@]}" | grep -v ^postgresql) ;;
fuzz) packages=("${build_packages[@]}" clang libclang-rt-dev) ;;
*)
    echo "usage: $0 [run|test|clients|failover|package|fuzz]" >&2
    exit 2
    ;;
esac

# Something that does the package's job, wherever it came from.
present() {
    case $1 in
    nginx-light) PATH=$PATH:/usr/sbin command -v nginx ;;
    nodejs) command -v node && [ "$(node -p 'parseInt(process.versions.node)')" -ge 18 ] ;;
    postgresql) [[ $purpose == run && -n ${QUEEN_DATABASE_URL:-} ]] || newest_postgres ;;
    chromium | clang-format | clang-tidy | curl | jq | make | npm | multiwatch | spawn-fcgi) command -v "$1" ;;
    *) dpkg-query -W -f '${db:Status-Status}\n' "$1" 2>/dev/null | grep -qx installed ;;
    esac >/dev/null 2>&1
}

# The newest installed server of version 14 or later.
newest_postgres() {
    local version
    for version in $(find /usr/lib/postgresql -mindepth 1 -maxdepth 1 -printf '%f\n' 2>/dev/null | sort -rn); do
        if [[ $version =~ ^[0-9]+$ && $version -ge 14 && -x /usr/lib/postgresql/$version/bin/postgres ]]; then
            echo "$version"
            return 0
        fi
    done
    return 1
}

missing=()
find_missing() {
    local package
    missing=()
    for package in "${packages[@]}"; do
        present "$package" || missing+=("$package")
    done
    [ "$purpose" = test ] || return 0
    # pgTAP comes for each server version; the default of the distribution is taken when there is none.
    if [ "$(newest_postgres || true)" != '' ]; then
        package=postgresql-$(newest_postgres)-pgtap
    else
        package=postgresql-15-pgtap
    fi
    present "$package" || missing+=("$package")
}

find_missing
if [ "$(id -u)" -ne 0 ]; then
    if [ ${#missing[@]} -gt 0 ]; then
        echo "Missing packages: ${missing[*]}" >&2
        echo "Install them with: sudo apt-get install --no-install-recommends ${missing[*]}" >&2
        exit 1
    fi
    exit 0
fi

if [ ${#missing[@]} -gt 0 ]; then
    # shellcheck source=deploy/apt-install.sh
    . "$(dirname "$0")/apt-install.sh"
    apt_install_stopped "${missing[@]}"
    find_missing
    if [ ${#missing[@]} -gt 0 ]; then
        echo "still missing after the installation: ${missing[*]}" >&2
        exit 1
    fi
fi

if ! id queen >/dev/null 2>&1; then
    useradd --system --user-group --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin queen
fi
