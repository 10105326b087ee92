#!/bin/bash
# run-tests.sh STEP...: makes the targets one after another, all of them whatever fails, and says at the end
# how long each took and which failed. One that hangs is ended, with all it started, after 18 minutes.
# A step a+b makes both at the same time, and shows what b printed after what a did.
set -u
cd "$(dirname "$(realpath "$0")")/.." || exit 1
PATH=$(pg_config --bindir):$PATH # Debian's psql is a Perl script that takes longer than most statements
unset DATABASE_URL                    # another application's; it would stop every first start
summary='' failed=0 running=()
later=$(mktemp)
QUEEN_TEST_SKIPPED=$(mktemp) # tests append why they did not run
export QUEEN_TEST_SKIPPED
trap 'rm -f "$later" "$QUEEN_TEST_SKIPPED"' EXIT
trap 'kill "${running[@]}"; exit 1' INT TERM

start() {
    timeout --kill-after=20 18m make --no-print-directory --jobs="$(nproc)" "$1" &
    running+=($!)
}

# Waits for the target, the oldest that runs.
finish() {
    wait "${running[0]}"
    case $? in 0) verdict=passed ;; 124 | 137) verdict='HUNG, ended' failed=1 ;; *) verdict=FAILED failed=1 ;; esac
    running=("${running[@]:1}")
    summary+=$(printf '%-14s %s after %d s' "$1" "$verdict" $((SECONDS - started)))$'\n'
}

for step in "$@"; do
    started=$SECONDS first=${step%+*} second=${step#"${step%+*}"}
    echo "===== make $first"
    start "$first"
    [ -z "$second" ] || start "${second#+}" >"$later" 2>&1
    finish "$first"
    if [ -n "$second" ]; then
        finish "${second#+}"
        echo "===== make ${second#+}, at the same time"
        cat "$later"
    fi
    # Without programs nothing else says anything.
    if [ "$step" = all ] && [ $failed -ne 0 ]; then break; fi
done
printf '=====\n%s' "$summary"
cat "$QUEEN_TEST_SKIPPED"
exit $failed
