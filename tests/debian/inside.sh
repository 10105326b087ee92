#!/bin/bash
# inside.sh STEP: one step of run.sh, in its root and from the top of its clone.
set -euo pipefail
[ "$PWD" = /srv/queen ] || exit 2
trap 'echo "failed in line $LINENO: $BASH_COMMAND" >&2' ERR
set -E

# make run as the README has it: start, push, pop, Ctrl-C.
try_run() {
    local port=26632 pid
    # The root shares this machine's network.
    while (: </dev/tcp/127.0.0.1/$port) 2>/dev/null; do port=$((port + 1)); done
    local url=http://127.0.0.1:$port
    set -m # without job control, a background job ignores SIGINT
    QUEEN_PORT=$port make run &
    pid=$!
    until curl -fsS $url/health 2>/dev/null; do
        kill -0 $pid
        [ $SECONDS -lt 3600 ]
        sleep 1
    done
    [[ $(curl -fsS $url/api/v1/push -d '{"items":[{"queue":"orders","payload":"José"}]}') == *'"queued"'* ]]
    [[ $(curl -fsS "$url/api/v1/pop/queue/orders?wait=true&consumerGroup=g&subscriptionFrom=2020-01-01+05:00+US/Eastern") == *José* ]]
    curl -fsS -o /dev/null $url/dashboard/libraries/chart.js
    kill -INT -- -$pid
    wait $pid || true
    [ -z "$(pgrep '^(queen-|nginx|postgres)' || true)" ]
    make purge
}

try_deb() {
    rm -f build/queen_*.deb
    make deb
    lintian --fail-on error build/queen_*.deb
    apt-get install --simulate ./build/queen_*.deb >/dev/null
}

case $1 in
run) try_run ;;
test) make --keep-going test test-slow ;; # in turn, because each must install what it needs
deb) try_deb ;;
arm64) tests/debian/arm64.sh ;;
*) make "$1" ;;
esac
