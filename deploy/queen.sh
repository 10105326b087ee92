#!/bin/bash
# queen.sh up|down|run|status|purge: one instance of the product, from the build to a healthy URL.
#
#   up      starts it in the background; says so when it is up already
#   run     starts it, stays until Ctrl-C or TERM, stops it
#   down    stops everything of it, also what is left after a crash
#   status  what runs; exit 0 when it is healthy
#   purge   removes the run directory of a stopped one, with its data
#
# Settings: QUEEN_PORT (6632), QUEEN_BIND (all addresses), QUEEN_RUN_DIR (.run in the checkout), QUEEN_WORKERS (half the cores),
# QUEEN_DATABASE_URL (a private cluster), QUEEN_BUILD_DIR (build); and those of the programs (docs/configuration.md).
set -euo pipefail
here=$(dirname "$(realpath "$0")")
checkout=$(dirname "$here")
# shellcheck source=deploy/place.sh
. "$here/place.sh"

QUEEN_PORT=${QUEEN_PORT:-6632}
QUEEN_WORKERS=${QUEEN_WORKERS:-$((($(nproc) + 1) / 2))} # decision 22
QUEEN_BIND=${QUEEN_BIND:-}
place=$(realpath -m -- "${QUEEN_RUN_DIR:-$checkout/.run}")
build=$(realpath -m -- "${QUEEN_BUILD_DIR:-$checkout/build}")
cd / # the instance's user may not be able to stay here
COMPONENTS='nginx worker flusher keeper postgres' # in the order in which they stop
MIN_OPEN_FILES=2048 RESERVED_OPEN_FILES=256         # of a worker, beside its clients (app/worker/main.c)

# A user that was given the capability (systemd: AmbientCapabilities=CAP_NET_BIND_SERVICE, number 10).
may_bind_any_port() {
    [ "$(id -u)" -ne 0 ] && [ $((0x$(awk '/^CapAmb/ { print $2 }' /proc/self/status) >> 10 & 1)) -eq 1 ]
}

check_settings() {
    [[ $QUEEN_PORT =~ ^[0-9]{1,5}$ && $QUEEN_PORT -ge 1 && $QUEEN_PORT -le 65535 ]] || die "QUEEN_PORT=$QUEEN_PORT: a port number is needed"
    [ "$QUEEN_PORT" -ge "$(cat /proc/sys/net/ipv4/ip_unprivileged_port_start 2>/dev/null || echo 1024)" ] || may_bind_any_port ||
        die "QUEEN_PORT=$QUEEN_PORT: only root may listen there, and nothing of this runs as root"
    [[ ${QUEEN_WORKER_SLOTS:-64} =~ ^[1-9][0-9]{0,3}$ ]] || die "QUEEN_WORKER_SLOTS=$QUEEN_WORKER_SLOTS: a number is needed"
    [[ $QUEEN_WORKERS =~ ^[0-9]{1,3}$ && $QUEEN_WORKERS -ge 1 && $QUEEN_WORKERS -le ${QUEEN_WORKER_SLOTS:-64} ]] ||
        die "QUEEN_WORKERS=$QUEEN_WORKERS: a number from 1 to ${QUEEN_WORKER_SLOTS:-64} (QUEEN_WORKER_SLOTS) is needed"
    [[ $QUEEN_BIND =~ ^[0-9a-zA-Z.:]*$ ]] || die "QUEEN_BIND=$QUEEN_BIND: an address is needed"
    [[ ${QUEEN_MAX_CONNECTIONS:-16} =~ ^[0-9]{2,7}$ ]] || die "QUEEN_MAX_CONNECTIONS=$QUEEN_MAX_CONNECTIONS: a number from 16 is needed"
    [[ ${QUEEN_FRONT_MAX_REQUESTS:-1} =~ ^[1-9][0-9]{0,6}$ ]] || die "QUEEN_FRONT_MAX_REQUESTS=$QUEEN_FRONT_MAX_REQUESTS: a number is needed"
    local program
    for program in queen-worker queen-flusher queen-keeper queenctl; do
        [ -x "$build/bin/$program" ] || die "$build/bin/$program is missing: run make first"
    done
    for program in nginx spawn-fcgi multiwatch setpriv flock curl; do
        command -v $program >/dev/null || die "$program is missing: run deploy/install-dependencies.sh"
    done
    local nofile
    nofile=$(ulimit -Hn)
    [ "$nofile" = unlimited ] || [ "$nofile" -ge $MIN_OPEN_FILES ] ||
        die "only $nofile open files are allowed: at least $MIN_OPEN_FILES are needed, 20000 for many consumers (ulimit -Hn, LimitNOFILE)"
}

# Whether somebody listens on the port, on any address of either family.
port_is_used() {
    local hex
    hex=$(printf ':%04X' "$QUEEN_PORT")
    awk -v port="$hex" '$4 == "0A" && substr($2, length($2) - 4) == port { found = 1 } END { exit !found }' \
        /proc/net/tcp /proc/net/tcp6 2>/dev/null
}

url() {
    case $QUEEN_BIND in
    '' | 0.0.0.0) echo "http://127.0.0.1:$QUEEN_PORT" ;;
    *:*) echo "http://[$QUEEN_BIND]:$QUEEN_PORT" ;;
    *) echo "http://$QUEEN_BIND:$QUEEN_PORT" ;;
    esac
}

healthy() {
    curl -gfs -m 5 -o /dev/null "$(url)/health"
}

# What the programs were started with, for queenctl and for `down`.
write_environment() {
    local name known
    known=$(as_user "$RUN/bin/queenctl.program" config) || die "a setting is wrong"
    (
        umask 077
        for name in ${!QUEEN_@} ${!PG@} $(sed 's/=.*//; /^QUEEN_/d' <<<"$known"); do
            case $name in QUEEN_TEST_* | *[!A-Za-z0-9_]*) continue ;; esac
            [ -z "${!name+set}" ] || printf 'export %s=%q\n' "$name" "${!name}"
        done | as_user tee "$RUN/environment" >/dev/null
    )
}

# The programs run from here: their user may not be able to read the checkout, and a build must not
# change what is running.
copy_programs() {
    local program
    as_user mkdir -p "$RUN/bin" "$RUN/log" "$RUN/pid" "$RUN/nginx"
    for program in queen-worker queen-flusher queen-keeper; do
        put_program "$build/bin/$program" "$program"
    done
    put_program "$build/bin/queenctl" queenctl.program
    put_program "$here/supervise.sh" supervise.sh
    # queenctl with this instance's settings, as its user: the shared memory is that user's.
    as_user rm -f "$RUN/bin/queenctl"
    as_user tee "$RUN/bin/queenctl" >/dev/null <<END
#!/bin/bash
if [ "\$(id -u)" -eq 0 ]; then
    export HOME='${HOME:-}'
    exec setpriv --reuid=$PRODUCT_USER --regid=$(id -gn "$PRODUCT_USER") --init-groups -- '$RUN/bin/queenctl' "\$@"
fi
. '$RUN/environment'
exec '$RUN/bin/queenctl.program' "\$@"
END
    as_user chmod 0755 "$RUN/bin/queenctl"
}

least() {
    echo $(($1 < $2 ? $1 : $2))
}

# Requests at a time: what nginx has connections for, but no more than the workers take, or the rest
# would wait for a connection instead of being refused. Each nginx process keeps some idle ones.
render_nginx() {
    local nofile connections listen features=() option kept held requests
    nofile=$(ulimit -Hn)
    [[ $nofile =~ ^[0-9]+$ && $nofile -le 20000 ]] || nofile=20000
    connections=$((nofile * 9 / 10))
    held=$(least $((nofile - RESERVED_OPEN_FILES)) "${QUEEN_MAX_CONNECTIONS:-16000}")
    held=$((held * QUEEN_WORKERS))
    kept=$(least $((connections / 18)) $((held / $(nproc) / 8 + 1)))
    requests=$(least $((connections * $(nproc) * 3 / 8)) $((held - kept * $(nproc))))
    [ "$requests" -ge 1 ] || requests=1
    listen=${QUEEN_BIND:+$QUEEN_BIND:}$QUEEN_PORT
    [[ $QUEEN_BIND == *:* ]] && listen="[$QUEEN_BIND]:$QUEEN_PORT"
    [ -z "$QUEEN_BIND" ] && [ -s /proc/net/if_inet6 ] && features+=(IPV6)
    option=$(nginx -V 2>&1)
    [[ $option == *--without-http_proxy_module* ]] || features+=(PROXY)
    [[ $option == *--without-http_uwsgi_module* ]] || features+=(UWSGI)
    [[ $option == *--without-http_scgi_module* ]] || features+=(SCGI)
    sed -e "$(printf 's/^@%s?//;' "${features[@]}" NONE)" -e '/^@[A-Z0-9]*?/d' \
        -e "s|@RUN@|$RUN|g; s|@PORT@|$QUEEN_PORT|g; s|@LISTEN@|$listen|g; s|@NOFILE@|$nofile|g; s|@CONNECTIONS@|$connections|g" \
        -e "s|@REQUESTS@|${QUEEN_FRONT_MAX_REQUESTS:-$requests}|g; s|@KEPT@|$kept|g; s|@MAX_BODY@|${QUEEN_MAX_BODY_BYTES:-67108864}|g" \
        -e "s|@READ_TIMEOUT@|$((10#${QUEEN_POP_MAX_TIMEOUT_MS:-300000} / 1000 + 30))|g" \
        "$checkout/nginx/nginx.conf.template" | as_user tee "$RUN/nginx.conf" >/dev/null
    for option in queen-http.conf queen-server.conf; do
        sed -e "s|unix:/run/queen/|unix:$RUN/|; s|keepalive 64;|keepalive $kept;|; s|67108864|${QUEEN_MAX_BODY_BYTES:-67108864}|" \
            -e "s|read_timeout 330s|read_timeout $((10#${QUEEN_POP_MAX_TIMEOUT_MS:-300000} / 1000 + 30))s|" \
            "$checkout/nginx/$option" | as_user tee "$RUN/nginx/$option" >/dev/null
    done
    as_user nginx -t -q -e stderr -p "$RUN" -c "$RUN/nginx.conf" -g 'daemon off;' || die "nginx refuses $RUN/nginx.conf"
}

# Pushes are promised on the strength of it.
check_spool() {
    [ -n "${FILE_BUFFER_DIR:-}" ] || return 0
    [[ $FILE_BUFFER_DIR == /* ]] || die "FILE_BUFFER_DIR=$FILE_BUFFER_DIR: an absolute path is needed"
    as_user mkdir -p "$FILE_BUFFER_DIR" 2>/dev/null || true
    as_user test -w "$FILE_BUFFER_DIR" -a -x "$FILE_BUFFER_DIR" ||
        die "FILE_BUFFER_DIR=$FILE_BUFFER_DIR: user $PRODUCT_USER must be able to write there"
}

# An instance that was started without the variables of last time would begin with an empty database.
check_database() {
    local last
    [ -z "${QUEEN_DATABASE_URL:-}" ] && [ -r "$RUN/environment" ] || return 0
    # shellcheck disable=SC2016
    last=$(as_user bash -c '. "$0" && echo "${QUEEN_DATABASE_URL:-}"' "$RUN/environment")
    [[ -z $last || $last == host=/*/postgres\ user=queen\ dbname=queen ]] ||
        die "this instance used another PostgreSQL last time: set QUEEN_DATABASE_URL again, or remove $RUN/environment for a private one"
}

start_programs() {
    start_component flusher TERM "$RUN/bin/queen-flusher"
    start_component keeper TERM "$RUN/bin/queen-keeper"
    # multiwatch sends QUIT for "-s TERM" in Debian 12 (its names are off by one); workers take both.
    # It starts a worker anew when it ends, without a pause and, by default, three times only:
    # hence the number and the pause. Workers end when multiwatch dies.
    # shellcheck disable=SC2016
    start_component worker TERM spawn-fcgi -n -s "$RUN/worker.sock" -M 0660 -b 4096 -- \
        "$(command -v multiwatch)" -f "$QUEEN_WORKERS" -s TERM -r 1000000000 -- \
        /bin/sh -c 'sleep 0.2; exec setpriv --pdeathsig TERM -- "$0"' "$RUN/bin/queen-worker"
    start_component nginx QUIT nginx -e stderr -p "$RUN" -c "$RUN/nginx.conf" -g 'daemon off;'
}

show_logs() {
    local name
    for name in $COMPONENTS; do
        [ -s "$RUN/log/$name.log" ] || continue
        echo "--- the end of $RUN/log/$name.log" >&2
        tail -n 8 "$RUN/log/$name.log" >&2
    done
}

running_port() {
    sed -n 's/^export QUEEN_PORT=//p' "$RUN/environment" 2>/dev/null || true
}

# One script at a time works on an instance. The lock goes with this shell.
lock() {
    exec 9<"$RUN"
    flock -w 120 9 || die "another queen.sh works on $RUN"
}

# A start that fails or is interrupted leaves nothing running. A second Ctrl-C must not end what stops it.
start_failed() {
    trap '' INT TERM HUP
    trap - EXIT
    stop
}

# Whether each program has a supervisor, which starts it again when it ends.
supervised() {
    local name names='nginx worker flusher keeper'
    grep -qF "host=$RUN/postgres" "$RUN/environment" 2>/dev/null && names+=' postgres'
    for name in $names; do
        [ ! -e "$RUN/pid/$name.stopping" ] && [ -s "$RUN/pid/$name.supervisor" ] &&
            processes_of "$RUN/log/$name.log" | grep -qx "$(cat "$RUN/pid/$name.supervisor")" || return 1
    done
}

start() {
    check_settings
    place_make "$place"
    lock
    started_here=yes stopping=
    if [ -n "$(processes_of "$RUN/log/")" ]; then
        QUEEN_PORT=$(running_port)
        if supervised; then
            started_here=no
            if healthy; then
                echo "already up: $(url) (run directory $RUN); other settings take effect after make down"
                return 0
            fi
            echo "already running, but not healthy: $(url) (see $RUN/log; is its database reachable? make down stops it)" >&2
            return 3
        fi
        echo "ending what an earlier instance left in $RUN"
        stop
        QUEEN_PORT=${wanted_port:-$QUEEN_PORT}
    fi
    if port_is_used; then
        die "port $QUEEN_PORT is in use: set QUEEN_PORT to a free one"
    fi
    check_spool
    check_database
    trap start_failed EXIT
    trap 'echo "interrupted: stopping what was started" >&2; exit 130' INT TERM HUP
    ulimit -n "$(ulimit -Hn)" || true
    copy_programs
    export QUEEN_PORT QUEEN_WORKERS QUEEN_BIND QUEEN_RUN_DIR=$RUN
    local private=
    if [ -z "${QUEEN_DATABASE_URL:-}" ]; then
        private=yes
        QUEEN_DATABASE_URL=$("$here/private-postgres.sh" start "$place") || die "the private PostgreSQL does not start"
        export QUEEN_DATABASE_URL
    fi
    render_nginx
    # The programs of a release work with the schema of the next one: hosts are upgraded one by one.
    as_user rm -f "$RUN/log/migrate.log"
    if ! as_user "$RUN/bin/queenctl.program" migrate --allow-newer 2>&1 | as_user tee "$RUN/log/migrate.log" >/dev/null; then
        cat "$RUN/log/migrate.log" >&2
        [ -n "$private" ] || die "queenctl migrate failed on the database that QUEEN_DATABASE_URL names"
        die "queenctl migrate failed"
    fi
    grep -E '^warning|newer release' "$RUN/log/migrate.log" >&2 || true
    write_environment
    # Nothing runs: what a killed instance left may have another geometry.
    as_user "$RUN/bin/queenctl" shm-remove --force
    start_programs
    if ! within 60 healthy; then
        show_logs
        die "not healthy within 60 s"
    fi
    trap 'stopping=yes' INT TERM HUP
    trap - EXIT
    echo "Queen is up: $(url)"
    echo "try: curl $(url)/api/v1/push -d '{\"items\":[{\"queue\":\"orders\",\"payload\":{\"total\":30}}]}'"
    echo "     curl '$(url)/api/v1/pop/queue/orders?batch=10'"
    echo "run directory (logs, sockets, data): $RUN"
}

# nginx first, which takes no new request but finishes those it has; the workers, which answer
# parked polls and finish; then what the workers need.
stop() {
    stop_begin nginx QUIT
    local tenths=20
    while [ $tenths -gt 0 ] && [ -n "$(processes_of "$RUN/log/nginx.log")" ] && port_is_used; do
        sleep 0.1
        tenths=$((tenths - 1))
    done
    stop_begin worker TERM
    stop_end worker 12
    stop_end nginx 5
    stop_begin flusher TERM
    stop_end flusher 10
    stop_begin keeper TERM
    stop_end keeper 10
    "$here/private-postgres.sh" stop "$place"
    if [ -x "$RUN/bin/queenctl" ] && [ -r "$RUN/environment" ]; then
        as_user "$RUN/bin/queenctl" shm-remove --force || true
    fi
    as_user rm -f "$RUN/worker.sock" "$RUN"/*.fifo "$RUN/nginx.pid"
}

up() {
    start
}

down() {
    if ! place_find "$place"; then
        echo "nothing to stop: no instance in $place"
        return 0
    fi
    lock
    local was
    was=$(processes_of "$RUN/log/")
    QUEEN_PORT=$(running_port)
    QUEEN_PORT=${QUEEN_PORT:-6632}
    stop
    if [ -n "$was" ]; then echo "stopped ($RUN)"; else echo "was not running ($RUN)"; fi
}

run() {
    start
    [ "$started_here" = yes ] || die "stop that instance first (make down), or set QUEEN_RUN_DIR and QUEEN_PORT"
    echo "Ctrl-C stops it"
    exec 9>&-
    while [ -z "$stopping" ]; do
        sleep 3600 &
        wait $! || true
    done
    kill %% 2>/dev/null || true
    trap '' INT TERM HUP
    echo "stopping"
    down
}

status() {
    if ! place_find "$place"; then
        echo "no instance in $place"
        return 3
    fi
    QUEEN_PORT=$(running_port)
    QUEEN_PORT=${QUEEN_PORT:-6632}
    local name pids
    for name in $COMPONENTS; do
        pids=$(processes_of "$RUN/log/$name.log" | tr '\n' ' ')
        printf '%-9s %s\n' "$name" "${pids:-not running}"
    done
    if healthy; then
        echo "healthy: $(url) (run directory $RUN)"
    else
        echo "not healthy: $(url) (run directory $RUN)"
        return 3
    fi
}

wanted_port=$QUEEN_PORT
purge() {
    if ! place_find "$place"; then
        [ ! -e "$place/where" ] || rm -r -- "$place" # what it names is gone
        return 0
    fi
    [ -z "$(processes_of "$RUN/log/")" ] || die "still running: make down first"
    rm -rf -- "$RUN" "$(realpath -m -- "$place")"
    echo "removed $RUN"
}

case ${1:-} in
up | down | run | status | purge) "$1" ;;
*)
    sed -n '2,11s/^# \{0,1\}//p' "$here/queen.sh" >&2
    exit 2
    ;;
esac
