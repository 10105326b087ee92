#!/bin/sh
# run.sh SUITE|FILE...: fails on any report of a sanitizer, also if a test has passed because the process was started again.
set -eu
cd "$(dirname "$0")/../.."
reports=$(mktemp -d)
trap 'rm -rf "$reports"' EXIT
trap 'exit 1' INT TERM HUP
chmod 1777 "$reports" # the programs may run as another user

# GCC's UBSan writes only to stderr, so it aborts, and ASan reports that. The programs do not free their memory at exit.
export ASAN_OPTIONS="log_path=$reports/report:handle_abort=1:detect_leaks=0" UBSAN_OPTIONS="log_path=$reports/report:abort_on_error=1"
export QUEEN_BUILD_DIR="$PWD/build-address-undefined"
status=0
QUEEN_TEST_LOGS=$QUEEN_BUILD_DIR/test-logs node tests/pool/run.mjs tests/sanitize/programs.test.mjs "$@" || status=$?
count=$(find "$reports" -type f | wc -l)
find "$reports" -type f | head -n 3 | xargs -r head -n 25
echo "sanitizer reports: $count"
[ "$count" -eq 0 ] && exit "$status"
