#!/bin/bash
# booted.sh [CASE...]: runs in the root that boot.sh has booted. It installs the package, and runs the commands
# that the manual prints. Each case begins with the default settings and a running broker.
set -uo pipefail
[ -e /first.deb ] || exit 2
# shellcheck source=tests/package/api.sh
. /tests/api.sh
export DEBIAN_FRONTEND=noninteractive SYSTEMD_PAGER=cat HOME=/root
CASES=(settings restart balanced frozen_nginx work own_nginx backup move upgrade spawn_fcgi own_supervisor
    from_release from_release_failing back_to_release from_release_restricted from_release_spawn_fcgi)
SETTINGS=/etc/queen/queen.env
NEED_MIGRATION="update queen.function_files set checksum = 'other' where name = 'push.sql'"

# block PAGE HEADING [NUMBER]: prints a fenced block of the section. PAGE is in /docs, unless it is an absolute path.
block() {
    (cd /docs && awk -v heading="$2" -v wanted="${3:-1}" '
        /^```/ { fenced = !fenced; number += fenced && inside; next }
        !fenced && /^#+ / { inside = substr($0, index($0, " ") + 1) == heading }
        fenced && inside && number == wanted { print; found = 1 }
        END { exit !found }' "$1")
}

# manual PAGE HEADING [NUMBER]: runs that block, up to its first error.
manual() {
    local commands
    commands=$(block "$@")
    bash -exc "$commands"
}

await() {
    local until=$((SECONDS + 60))
    until "$@"; do
        [ $SECONDS -lt $until ] || return 1
        sleep 0.1
    done
}

# fails PATTERN COMMAND...: the command fails, and its output matches.
fails() {
    local output
    if output=$("${@:2}" 2>&1); then return 1; fi
    echo "$output"
    [[ $output =~ $1 ]]
}

# says PATTERN COMMAND...: the command succeeds, and its output matches.
says() {
    local output
    output=$("${@:2}" 2>&1) || { echo "$output" && return 1; }
    echo "$output"
    [[ $output =~ $1 ]]
}

healthy() {
    curl -fsS -m 2 -o /dev/null "${api%/api/v1}/health"
}

serves_version_of() {
    says "\"version\":\"$(dpkg-deb -f "$1" Version)\"" curl -fsS "${api%/api/v1}/health"
}

round_trip() {
    await healthy
    push "$1"
    consume "$1"
}

is_empty() {
    [ "$(curl -sS -o /dev/null -w '%{http_code}' "$api/pop/queue/$1")" = 204 ]
}

main_pid() {
    systemctl show --value -p MainPID "$1"
}

has_workers() {
    [ "$(pgrep -cx queen-worker)" -eq "$1" ]
}

has_ended() {
    [ ! -e "/proc/$1/exe" ]
}

# logged UNIT PATTERN: since the case began.
logged() {
    journalctl --sync
    says "$2" journalctl -q -u "$1" --since "@$began"
}

runs_installed_programs() {
    local pid program
    for program in pool worker flusher keeper; do
        pid=$(pgrep -nx queen-$program)
        [ "/proc/$pid/exe" -ef /usr/lib/queen/queen-$program ]
    done
}

# use_own_nginx [PAGE]: follows today's page, or that of a release.
use_own_nginx() {
    local page=${1:-nginx.md}
    block "$page" 'Add a location' >/etc/nginx/conf.d/shop.conf
    manual "$page" 'Add a location' 2
    bash -exc "$(block "$page" 'Start Queen' | sed 's/^queen up$/systemctl restart queen.target/')"
    api=http://127.0.0.1:8090/mq/api/v1
    await healthy
}

create_own_database() {
    runuser -u postgres -- psql -qc 'drop database if exists queen' -c 'drop role if exists queen'
    bash -exc "$(block database.md 'Your own PostgreSQL' | sed -n 1,2p)"
}

install_release() {
    dpkg --purge queen
    rm -rf /var/lib/queen /run/queen /dev/shm/queen.*
    dpkg -i /release.deb
    await healthy
}

schema_version() {
    queenctl pg psql -Atc 'select max(number) from queen.schema_migrations'
}

case_install() {
    mkdir /build
    cp /first.deb /build/queen_0_test.deb
    echo 'APT::Get::Assume-Yes "true";' >/etc/apt/apt.conf.d/90yes
    bash -exc "$(block operations.md Install | grep -vx 'make deb')"
    cp $SETTINGS /default.env
    round_trip installed
    [ "$(systemctl is-enabled queen.target)" = enabled ]
}

case_settings() {
    manual operations.md Services
    says $'^nginx +[0-9 ]+\nworker +[0-9 ]+\nflusher +[0-9 ]+\nkeeper +[0-9 ]+\npostgres +[0-9 ]+\nhealthy' queen status
    manual operations.md Settings
    echo QUEEN_WORKERS=3 >>$SETTINGS
    systemctl reload queen.target
    await has_workers 3
    local line
    for line in QUEEN_WORKERS=many 'not a setting'; do
        echo "$line" >>$SETTINGS
        fails 'Job for' systemctl reload queen-workers
        fails 'Job for' systemctl reload queen.target
    done
    round_trip reloaded
}

# Pushes until /stop exists, and records each push that was acknowledged.
keep_pushing() {
    while [ ! -e /stop ]; do
        curl -s "$api/push?[1-20]" -d '{"items":[{"queue":"load","payload":1}]}' >>"/pushed.$1" || sleep 0.05
    done
}

acknowledged() {
    cat /pushed.* | grep -o '"message_id":"[^"]*"[^}]*"status":"\(queued\|buffered\)"' | cut -d '"' -f 4 | sort
}

more_acknowledged() {
    [ "$(acknowledged | wc -l)" -gt "$1" ]
}

pop_finds_the_rest() {
    curl -fsS "$api/pop/queue/load?batch=10000&autoAck=true" >>/popped
    [ -z "$(comm -23 <(acknowledged) <(grep -o '"id":"[^"]*"' /popped | cut -d '"' -f 4 | sort))" ]
}

case_restart() {
    local client pool status
    # A request that nginx passes on only after the workers have stopped.
    pool=$(main_pid queen-workers)
    exec 3<>/dev/tcp/127.0.0.1/6632
    printf 'POST /api/v1/push HTTP/1.1\r\nHost: queen\r\nContent-Length: 2\r\nExpect: 100-continue\r\n\r\n' >&3
    read -r status <&3 && read -r _ <&3
    systemctl restart queen.target &
    await has_ended "$pool"
    await says 'inactive|restart running|stop running' bash -c 'systemctl is-active queen-workers; systemctl list-jobs queen-nginx.service'
    printf '{}' >&3
    read -r _ status _ <&3
    [ "$status" = 503 ]
    exec 3>&-
    wait $!

    rm -f /stop /pushed.*
    for client in 1 2 3 4; do keep_pushing $client & done
    trap 'touch /stop' EXIT
    for _ in 1 2 3 4 5; do
        await more_acknowledged "$(acknowledged | wc -l)"
        systemctl restart queen.target
    done
    touch /stop
    wait
    fails '' logged 'queen*' 'timed out|Killing process' >/dev/null
    await pop_finds_the_rest
}

case_frozen_nginx() {
    local master
    echo QUEEN_STMT_TIMEOUT_MS=5000 >>$SETTINGS
    queenctl reload
    master=$(main_pid queen-nginx)
    systemctl kill --signal STOP queen-nginx
    await has_ended "$master"
    round_trip thawed
}

# The job's handler is a site of Debian's nginx.
start_worker() {
    echo 'server { listen 127.0.0.1:8080; access_log /var/log/nginx/jobs.log; return 204; }' >/etc/nginx/conf.d/jobs.conf
    rm -f /var/log/nginx/jobs.log
    systemctl restart nginx
    await curl -fsS -o /dev/null "$api/configure" -d '{"queue":"mail","options":{"profile":"jobs"}}'
    (umask 077 && block runner.md 'Run it as a service' | sed "s|_SECRET=$|&whsec_$(openssl rand -base64 32)|" >/etc/queen/work/mail.env)
    [ $# -eq 0 ] || echo "$1" >>/etc/queen/work/mail.env
    systemctl restart queen-work@mail
}

works_a_job() {
    await healthy
    push mail
    await grep -q 'POST /jobs/mail' /var/log/nginx/jobs.log
}

case_work() {
    start_worker
    systemctl enable --now queen-work@mail
    works_a_job
    echo QUEEN_PORT=7000 >>$SETTINGS
    systemctl restart queen.target
    api=http://127.0.0.1:7000/api/v1
    start_worker
    works_a_job
}

# A stop declines a balancer's requests first, and a restart ends a drain.
case_balanced() {
    for _ in 1 2; do
        manual scaling.md 'Restarting a host'
        await queen ready
    done
    curl -fsS -H 'Queen-Balancer: 1' "$api/whoami"
    systemctl restart queen-nginx
    await healthy
    systemctl restart --no-block queen.target
    await says 'Queen-Declined.*draining' curl -si -H 'Queen-Balancer: 1' "$api/whoami"
    round_trip balanced
}

case_own_nginx() {
    use_own_nginx
    manual nginx.md 'Add a location' 2
    round_trip own-nginx
    queen alive
    says $'^nginx +your own.*\nworker +[0-9].*\nhealthy' queen status
    fails 'Job for' start_worker
    logged queen-work@mail 'QUEEN_NGINX.*QUEENCTL_URL'
    start_worker QUEENCTL_URL=http://127.0.0.1:8090/mq
    works_a_job
    systemctl stop queen-work@mail queen.target queen-workers
    fails 'no worker answers' queen alive
}

# The manual's commands, twice each. What was pushed between them is gone.
backs_up_and_restores() {
    push "$1"
    manual operations.md 'Backup and restore' 1
    manual operations.md 'Backup and restore' 1
    fails 'systemctl stop queen.target' queen restore /var/backups/queen.dump
    for _ in 1 2; do
        push "after-$1"
        manual operations.md 'Backup and restore' 2
        await healthy
        consume "$1"
        is_empty "after-$1"
    done
}

case_backup() {
    backs_up_and_restores saved
    # A start waits for a restore that is under way.
    push lost
    systemctl stop queen.target
    queen restore /var/backups/queen.dump >/restore.log &
    await grep -q ^loading /restore.log
    systemctl start queen.target
    wait $!
    await healthy
    consume saved
    is_empty lost
    fails '' logged queen-postgres 'lock file' >/dev/null
}

case_move() {
    create_own_database
    push moved
    manual operations.md 'Move to another server'
    manual operations.md 'Move to another server'
    await healthy
    [ ! -e /var/lib/queen/postgres/data/postmaster.pid ]
    consume moved
    backs_up_and_restores saved-elsewhere
}

case_upgrade() {
    local pool
    pool=$(main_pid queen-workers)
    consume parked &
    await says 'queen_parked_long_polls 1' curl -fsS http://127.0.0.1:6632/metrics/prometheus >/dev/null
    says reloaded dpkg -i /next.deb
    push parked
    wait $!
    [ "$(main_pid queen-workers)" = "$pool" ]
    # Another size of the shared memory needs a restart, as another layout does.
    echo QUEEN_WORKER_SLOTS=20 >>$SETTINGS
    says 'needs a restart' dpkg -i /next.deb
    round_trip restarted
    runs_installed_programs
    pool=$(main_pid queen-workers)
    echo QUEEN_WORKERS=many >>$SETTINGS
    fails 'QUEEN_WORKERS=many' dpkg -i /next.deb
    [ "$(main_pid queen-workers)" = "$pool" ]
    round_trip still-running
}

case_spawn_fcgi() {
    use_own_nginx
    systemctl disable --now queen.target
    for _ in 1 2; do
        manual nginx.md 'Start Queen'
        manual nginx.md Scaling
        await has_workers 2
        round_trip spawned
    done
    queen alive
    echo QUEEN_WORKER_SLOTS=20 >>$SETTINGS
    says 'Queen is up' dpkg -i /next.deb
    runs_installed_programs
    round_trip upgraded
    for _ in 1 2; do queen down; done
    fails '' pgrep -u queen
}

# The manual's commands, with transient units as the supervisor.
case_own_supervisor() {
    local command number=0
    use_own_nginx
    systemctl disable --now queen.target
    queen down
    create_own_database
    echo QUEEN_DATABASE_URL=postgresql:///queen >>$SETTINGS
    manual nginx.md 'With spawn-fcgi' 1
    while read -ra command; do
        systemd-run --unit "own-$((number += 1))" --collect -p Restart=always "${command[@]}"
    done < <(block nginx.md 'With spawn-fcgi' 2)
    [ $number -eq 3 ]
    round_trip supervised
    queenctl scale 2
    says reloaded dpkg -i /next.deb
    says $'\nworker +[0-9].*\nhealthy' queen status
    round_trip supervised
}

case_from_release() {
    install_release
    push old
    rm -rf /var/backups/queen*
    manual /release/docs/operations.md 'Backup and restore' 1
    curl -fsS "$api/system/maintenance" -d '{"enabled":true}'
    says buffered curl -fsS "$api/push" -d '{"items":[{"queue":"spooled","payload":1}]}'
    says 'needs a restart' dpkg -i /first.deb
    await serves_version_of /first.deb
    runs_installed_programs
    curl -fsS "$api/system/maintenance" -d '{"enabled":false}'
    await says '"data":1' curl -fsS "$api/pop/queue/spooled"
    consume old
    manual operations.md 'Backup and restore' 2
    await healthy
    consume old
}

case_from_release_failing() {
    install_release
    queenctl pg psql -c "$NEED_MIGRATION"
    queenctl pg psql <<'END'
create function public.refuse() returns event_trigger language plpgsql as $$ begin raise 'no room'; end $$;
create event trigger refuse on ddl_command_start when tag in ('create function') execute function public.refuse();
END
    fails 'no room.*dpkg --configure queen' dpkg -i /first.deb
    serves_version_of /release.deb
    round_trip not-migrated
    fails $'\nhealthy.*upgrade: NOT finished.*Run queen upgrade' queen status
    fails 'error: +upgrade: NOT finished' queenctl doctor
    # If both releases have the same functions, the older one would also apply that file.
    queenctl pg psql -c 'alter event trigger refuse disable'
    dpkg -i /release.deb
    await serves_version_of /release.deb
    says $'\nhealthy' queen status
    round_trip back
    queenctl pg psql -c "$NEED_MIGRATION" -c 'alter event trigger refuse enable'
    fails 'no room' dpkg -i /first.deb
    queenctl pg psql -c 'drop event trigger refuse'
    dpkg --configure queen
    await serves_version_of /first.deb
    await queen status
    says 'queen_upgrade_unfinished 0' curl -fsS http://127.0.0.1:6632/metrics/prometheus >/dev/null
    round_trip migrated
}

case_back_to_release() {
    local old
    install_release
    push before
    old=$(schema_version)
    # shellcheck disable=SC2016
    bash -exc "$(sed -n 's/.*keep the old package and run `\(.*\)`\.$/\1/p' /docs/operations.md)"
    dpkg -i /first.deb
    await serves_version_of /first.deb
    push lost
    queen backup /var/backups/queen-newer.dump
    cp /release.deb "/queen_$(dpkg-deb -f /release.deb Version)_test.deb"
    for _ in 1 2; do (cd / && manual operations.md 'Going back' 1); done
    fails '' systemctl is-active queen.target
    fails 'this release cannot use the backup' queen restore /var/backups/queen-newer.dump
    for _ in 1 2; do
        manual operations.md 'Going back' 2
        await serves_version_of /release.deb
        [ "$(schema_version)" = "$old" ]
        consume before
        is_empty lost
    done
    push again
    dpkg -i /first.deb
    await serves_version_of /first.deb
    consume again
}

# The hosts' role cannot migrate, and the package is installed before the owner has done it.
case_from_release_restricted() {
    local pool section='A database role with least privilege'
    install_release
    runuser -u postgres -- psql -qc 'drop database if exists queen'
    block security.md "$section" 1 | runuser -u postgres -- psql -q
    runuser -u postgres -- psql -qc "alter role queen_owner password 'OWNER_PASSWORD'" -c "alter role queen_app password 'APP_PASSWORD'"
    bash -exc "$(block security.md "$section" 2 | sed s/HOST/127.0.0.1/)"
    echo QUEEN_DATABASE_URL=postgresql://queen_app:APP_PASSWORD@127.0.0.1/queen >>$SETTINGS
    systemctl restart queen.target
    round_trip restricted
    runuser -u postgres -- psql -d queen -c "$NEED_MIGRATION"
    pool=$(main_pid queen-workers)
    says 'the upgrade is not finished' dpkg -i /first.deb
    round_trip not-migrated
    fails 'upgrade: NOT finished' queen status
    fails 'queenctl migrate as its owner.*was not restarted.*run queen upgrade' queen upgrade
    [ "$(main_pid queen-workers)" = "$pool" ]
    serves_version_of /release.deb
    fails 'too old for the new schema' bash -exc "$(block security.md "$section" 3 | sed s/HOST/127.0.0.1/)"
    systemctl stop queen.target
    for _ in 1 2; do
        bash -exc "$(block security.md "$section" 3 | sed s/HOST/127.0.0.1/)"
        systemctl start queen.target
        await serves_version_of /first.deb
        round_trip migrated
    done
}

case_from_release_spawn_fcgi() {
    install_release
    use_own_nginx /release/docs/nginx.md
    systemctl disable --now queen.target
    manual /release/docs/nginx.md 'Start Queen'
    await healthy
    push old
    says 'Queen is up' dpkg -i /first.deb
    await serves_version_of /first.deb
    consume old
    manual nginx.md Upgrades
    round_trip reloaded
}

# Undoes what a case has changed. It keeps the data.
reset() {
    systemctl disable --now queen-work@mail
    systemctl stop 'own-*'
    await says 'No jobs' systemctl list-jobs 'queen*' >/dev/null
    if cmp -s /default.env $SETTINGS && systemctl is-active queen.target && healthy; then return; fi
    cp /default.env $SETTINGS
    systemctl stop 'queen*'
    queen down
    rm -f /etc/nginx/conf.d/* /var/lib/queen/environment
    systemctl enable --now queen.target
    await healthy
}

# Shows a case's output only when it fails. In a condition, set -e would have no effect.
run_case() {
    local began=$EPOCHREALTIME start=$SECONDS
    (
        set -eE
        trap 'echo "failed in line $LINENO: $BASH_COMMAND" >&2' ERR
        [ "$1" = install ] || reset
        "case_$1"
    ) >/case.log 2>&1 </dev/null
    # shellcheck disable=SC2181
    if [ $? -eq 0 ]; then
        echo "ok      $1 ($((SECONDS - start)) s)"
        return
    fi
    echo "FAILED  $1"
    journalctl -q -u 'queen*' --since "@$began" | tail -n 15 | cut -c 1-220
    tail -n 25 /case.log
    failed=yes
}

failed=
[ $# -gt 0 ] || set -- "${CASES[@]}"
run_case install
[ -z "$failed" ] || exit 1
for name; do run_case "$name"; done
[ -z "$failed" ] && touch /passed
