#!/bin/bash
# install.sh VERSION: prints the directory with the programs of this major version of PostgreSQL.
# Where Debian's is not installed, it installs conda-forge's with micromamba, once, and adds Debian's pgTAP, which is plain SQL.
set -euo pipefail
version=${1:-}
if ! [[ $version =~ ^[0-9]+$ && $version -ge 14 ]]; then
    echo "the version of PostgreSQL must be a whole number from 14 on, not '$version'" >&2
    exit 2
fi
if [ -x "/usr/lib/postgresql/$version/bin/postgres" ]; then
    echo "/usr/lib/postgresql/$version/bin"
    exit
fi

# Root starts the servers as another user, who may be unable to read the checkout.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/queen-test-postgres
[ "$(id -u)" != 0 ] || cache=/var/cache/queen-test-postgres
prefix=$cache/$version
umask 022
mkdir -p "$cache"
exec 3>"$prefix.lock"
flock --wait 900 3
if [ ! -e "$prefix/complete" ]; then
    if ! command -v micromamba >/dev/null; then
        echo "PostgreSQL $version is missing: install the packages postgresql-$version and postgresql-$version-pgtap, or micromamba" >&2
        exit 1
    fi
    rm -rf "$prefix"
    micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "postgresql=$version" >&2
    cp "$(pg_config --sharedir)"/extension/pgtap* "$("$prefix/bin/pg_config" --sharedir)/extension"
    touch "$prefix/complete"
fi
echo "$prefix/bin"
