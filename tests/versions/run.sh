#!/bin/bash
# Runs backup.test.mjs with the programs in QUEEN_TEST_NEWER_POSTGRES, or else with PostgreSQL 18 from conda-forge.
set -euo pipefail
if [ -z "${QUEEN_TEST_NEWER_POSTGRES:-}" ]; then
    if ! command -v micromamba >/dev/null; then
        echo 'install micromamba, or set QUEEN_TEST_NEWER_POSTGRES to a directory outside /usr/lib/postgresql with the programs of PostgreSQL 18' >&2
        exit 1
    fi
    # The servers' user may be unable to read the checkout. micromamba caches the downloads.
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    chmod 755 "$work"
    micromamba create --yes --quiet --prefix "$work/postgres" --override-channels --channel conda-forge postgresql=18
    export QUEEN_TEST_NEWER_POSTGRES=$work/postgres/bin
fi
node --test --test-reporter=spec "$(dirname "$0")/backup.test.mjs"
