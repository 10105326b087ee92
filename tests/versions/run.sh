#!/bin/bash
# Runs the SQL tests on the oldest and the newest version, and then backups and restores between them.
# SHORT=1 leaves out the backups. Every part runs, whatever fails.
set -euo pipefail
VERSIONS=(14 18)
suite=test-sql
[ -z "${QUEEN_TEST_SHORT:-}" ] || suite=test-plans
failed=()
for version in "${VERSIONS[@]}"; do
    QUEEN_TEST_POSTGRES=$version QUEEN_TEST_LOGS=${QUEEN_TEST_LOGS:-build/test-logs}/postgres-$version \
        tests/pool/contained.sh node tests/pool/run.mjs tests/versions/chosen.test.mjs $suite || failed+=("PostgreSQL $version")
done

if [ -z "${QUEEN_TEST_SHORT:-}" ]; then
    QUEEN_TEST_OLDER_POSTGRES=$(tests/versions/install.sh "${VERSIONS[0]}")
    QUEEN_TEST_NEWER_POSTGRES=${QUEEN_TEST_NEWER_POSTGRES:-$(tests/versions/install.sh "${VERSIONS[-1]}")}
    export QUEEN_TEST_OLDER_POSTGRES QUEEN_TEST_NEWER_POSTGRES
    node tests/pool/run.mjs tests/versions/backup.test.mjs || failed+=(backups)
fi

if [ ${#failed[@]} -gt 0 ]; then
    printf 'FAILED: %s\n' "${failed[@]}"
    exit 1
fi
