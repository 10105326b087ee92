#!/bin/bash
# install-dependencies.sh [PURPOSE]: the packages needed on Debian 12 or 13 (or a derivative) to build and run the product (run),
# to test it as well (test, the default), or for one of the other purposes below.
#
# Nothing missing: says nothing, changes nothing. Root: installs what is missing by apt, without
# starting the services of the packages, and makes the system user queen. Not root: says what is
# missing and how to install it, exit 1. Without apt: looks for the programs and libraries themselves,
# and names those that are missing, exit 1.
#
# Debian's Node and Python are too old, so a purpose that needs them only checks their versions.
set -euo pipefail

oldest_libcurl=7.68 # for curl_multi_wakeup()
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
# For make test.
quick_packages=(
    chromium-headless-shell
    git
    jq
    libcmocka-dev
    libtap-parser-sourcehandler-pgtap-perl
    pgbouncer
    openssl
    php-cli
    php-fpm
    prometheus
    zstd
)
test_packages=(
    "${quick_packages[@]}"
    clang-format-22
    clang-tidy-22
    faketime
    iproute2
    multiwatch
    shellcheck
    systemd
)
# Debian 13 has no such package; see tests/lint/jobs.mjs.
grep -qs '^13\b' /etc/debian_version || test_packages+=(php-codesniffer)
client_packages=(
    awscli
    git
    iproute2
    php-cli
    php-symfony-amazon-sqs-messenger
    php-symfony-console
    php-symfony-framework-bundle
    php-symfony-yaml
)
failover_packages=(
    etcd-server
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
quick) packages=("${build_packages[@]}" "${run_packages[@]}" "${quick_packages[@]}") ;;
test) packages=("${build_packages[@]}" "${run_packages[@]}" "${test_packages[@]}") ;;
failover) packages=("${build_packages[@]}" "${run_packages[@]}" "${failover_packages[@]}") ;;
clients) packages=("${build_packages[@]}" "${run_packages[@]}" "${client_packages[@]}") ;;
libraries) packages=() ;;
package) packages=("${build_packages[@]}" "${packaging_packages[@]}") ;;
systemd) packages=("${build_packages[@]}" "${packaging_packages[@]}" systemd-container) ;;
container) packages=(buildah curl gcc libc6-dev mmdebstrap openssl postgresql procps) ;;
image-build) packages=("${build_packages[@]}") ;; # the two stages of deploy/container/Containerfile
image-run) packages=("${run_packages[@]/%postgresql/postgresql-client}") ;;
fuzz) packages=("${build_packages[@]}" clang-22 libclang-rt-22-dev) ;;
instructions) packages=(binutils valgrind) ;;
roots) packages=(debootstrap gcc git libc6-dev) ;;
*)
    echo "usage: $0 [run|quick|test|clients|failover|libraries|package|systemd|fuzz|instructions|roots|container|image-build|image-run]" >&2
    exit 2
    ;;
esac

# require_languages [python]: Node, and Python if it is named.
require_languages() {
    local lacking=''
    node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)' 2>/dev/null || lacking='Node 26'
    [ $# -eq 0 ] || python3 -c 'import sys; sys.exit(sys.version_info < (3, 15))' 2>/dev/null || lacking+="${lacking:+ and }Python 3.15"
    [ -n "$lacking" ] || return 0
    echo "This target needs $lacking on the PATH; make run does not." >&2
    exit 1
}

case $purpose in
quick | failover) require_languages ;;
test | clients | libraries | container) require_languages python ;;
esac

# The Makefile makes the same choice.
needs_clang() {
    [[ -z ${CC:-} && " ${packages[*]} " == *' gcc '* ]] && command -v cc && ! cc -std=c23 -fsyntax-only -x c /dev/null
} &>/dev/null

has_apt() {
    command -v apt-get && command -v dpkg-query
} >/dev/null

# What shows a package's presence on any system: "library HEADER NAME", "program NAME" or "file PATH".
evidence_of() {
    case $1 in
    libc6-dev) echo library sys/queue.h c ;;
    libcmocka-dev) echo library cmocka.h cmocka ;;
    libcurl4-openssl-dev) echo library curl/curl.h curl ;;
    libfcgi-dev) echo library fastcgi.h fcgi ;;
    libjson-c-dev) echo library json-c/json.h json-c ;;
    libpq-dev) echo library libpq-fe.h pq ;;
    libssl-dev) echo library openssl/core_names.h crypto ;;
    libsystemd-dev) echo library systemd/sd-daemon.h systemd ;;
    libxxhash-dev) echo library xxhash.h xxhash ;;
    libzstd-dev) echo library zstd.h zstd ;;
    uuid-dev) echo library uuid/uuid.h uuid ;;
    awscli) echo program aws ;;
    binutils) echo program strip ;;
    build-essential) echo program dpkg-buildpackage ;;
    debhelper) echo program dh ;;
    etcd-server) echo program etcd ;;
    gcc) echo program "${CC:-cc}" ;;
    iproute2) echo program ip ;;
    libtap-*) echo program prove ;;
    nginx-light) echo program nginx ;;
    php-cli) echo program php ;;
    php-codesniffer) echo program phpcs ;;
    php-symfony-*) echo program php ;;
    postgresql) echo program postgres ;;
    procps) echo program pgrep ;;
    python3-*) echo program python3 ;;
    systemd) echo program systemd-analyze ;;
    systemd-container) echo program systemd-nspawn ;;
    util-linux) echo program setpriv ;;
    postgresql-*pgtap) echo file "$(pg_config --sharedir 2>/dev/null)/extension/pgtap.control" ;;
    tzdata) echo file /usr/share/zoneinfo/UTC ;;
    # These have no fixed place, and the broker runs without them.
    ca-certificates | libclang-rt-*-dev | libjs-chart.js) ;;
    *) echo program "$1" ;;
    esac
}

# links HEADER LIBRARY, with the flags that the Makefile takes.
links() {
    local includes
    includes=$(pg_config --includedir) || true
    # shellcheck disable=SC2086
    {
        printf '#include <%s>\n' stdarg.h stddef.h stdint.h setjmp.h "$1"
        [ "$2" != curl ] || echo "_Static_assert(CURL_AT_LEAST_VERSION(${oldest_libcurl/./, }, 0), \"too old\");"
    } |
        ${CC:-cc} ${CFLAGS:-} ${includes:+-isystem "$includes"} -shared -x c - ${LDFLAGS:-} "-l$2" -o /dev/null
}

installed() {
    local kind name library
    if has_apt; then
        dpkg-query -W -f '${db:Status-Status}\n' "$1" | grep -qx installed
        return
    fi
    read -r kind name library <<<"$(evidence_of "$1")"
    case $kind in
    library) ! installed gcc || links "$name" "$library" ;;
    program) PATH=$PATH:/usr/sbin command -v "$name" ;;
    file) [ -e "$name" ] ;;
    esac
}

# Something that does the package's job, wherever it came from.
present() {
    case $1 in
    nginx-light) PATH=$PATH:/usr/sbin command -v nginx ;;
    php-fpm) PATH=$PATH:/usr/sbin compgen -c php-fpm ;;
    postgresql) [[ $purpose == run && -n ${QUEEN_DATABASE_URL:-} ]] || newest_postgres || postgres_on_path ;;
    chromium-headless-shell) command -v "$1" || { ! has_apt && command -v chromium; } ;;
    curl | jq | make | multiwatch | spawn-fcgi) command -v "$1" ;;
    *) installed "$1" ;;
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

# Where other systems than Debian have the server.
postgres_on_path() {
    ! has_apt && command -v initdb && [[ $(postgres --version) =~ [0-9]+ && ${BASH_REMATCH[0]} -ge 14 ]]
}

missing=()
find_missing() {
    local package version wanted=("${packages[@]}")
    if needs_clang; then
        wanted+=(clang-22)
        [[ $purpose != test && $purpose != quick ]] || wanted+=(libclang-rt-22-dev) # for the sanitizers
    fi
    missing=()
    for package in "${wanted[@]}"; do
        present "$package" || missing+=("$package")
    done
    [[ $purpose == test || $purpose == quick ]] || return 0
    # pgTAP comes for each server version. Without a server, the virtual package stands for it.
    version=$(newest_postgres) || true
    package=postgresql-${version:+$version-}pgtap
    present "$package" || missing+=("$package")
}

name_missing() {
    local package kind name library
    echo 'There is no apt here. Install these with the package manager of this system:'
    for package in "${missing[@]}"; do
        read -r kind name library <<<"$(evidence_of "$package")"
        case $package in
        gcc) name+='; the libraries cannot be checked without it' ;;
        libcurl4-openssl-dev) name+=", version $oldest_libcurl or later" ;;
        clang-22) name+=', or a cc that accepts -std=c23' ;;
        postgresql) name+=' with initdb, version 14 or later, on the PATH' ;;
        esac
        echo "  $kind ${library:+lib$library with its header }$name (Debian's $package)"
    done
}

find_missing
if [ ${#missing[@]} -gt 0 ] && ! has_apt; then
    name_missing >&2
    exit 1
fi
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
    # A second round installs what depends on the first: the server's pgTAP, and clang if gcc lacks C23.
    [ "${missing[-1]}" != postgresql-pgtap ] || unset 'missing[-1]'
    for _ in first second; do
        [ ${#missing[@]} -eq 0 ] || apt_install_stopped "${missing[@]}"
        find_missing
    done
    if [ ${#missing[@]} -gt 0 ]; then
        echo "still missing after the installation: ${missing[*]}" >&2
        exit 1
    fi
fi

if [[ $purpose != roots && $purpose != libraries ]] && ! id queen >/dev/null 2>&1; then
    useradd --system --user-group --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin queen
fi
