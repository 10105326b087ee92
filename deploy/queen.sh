#!/bin/bash
# queen.sh COMMAND: runs one instance without systemd, with its workers under spawn-fcgi.
#
#   up      starts it in the background; says so when it is up already
#   run     starts it, stays until Ctrl-C or TERM, stops it
#   serve   as run, for containers: logs on stdout, and waits for the database
#   reload  gives it the current programs and settings file, without an outage;
#           in a checkout, it restarts if the new schema or shared memory does not suit the running programs
#   upgrade gives it newly installed programs: by a reload if possible, else by a restart
#   down    stops everything of it, also what is left after a crash
#   status  what runs; exit 0 when it is healthy, 4 when it serves but an upgrade is unfinished, else 3
#   ready   exit 0 when it is healthy; cheaper than status
#   alive   exit 0 when it is starting or its workers answer, even without a database
#   purge   removes the run directory of a stopped one, with its data
#
#   platform [COMMAND...]
#                  serves on PORT and DATABASE_URL, without the spool and within ten database
#                  connections; or runs that command with the same settings
#   drain [--undo] [--timeout SECONDS]
#                  takes it out of its balancer, and waits until it is idle and its spool is empty
#   backup FILE    writes its data to that file, while it runs or not
#   restore FILE [--no-key-check]
#                  replaces its data by a backup, once it is stopped on every host;
#                  with the option, also if this host lacks an encryption key of the backup
#   import         makes its private cluster from the output of pg_dumpall on stdin
#
# Settings come from the environment and the file that QUEEN_CONFIG names (docs/configuration.md).
set -euo pipefail
trap '' USR1 USR2
here=$(realpath "$0") && here=${here%/*}
checkout=${here%/*}
# shellcheck source=deploy/place.sh
. "$here/place.sh"
# shellcheck source=deploy/settings.sh
. "$here/settings.sh"
# shellcheck source=deploy/starter.sh
. "$here/starter.sh"
# shellcheck source=deploy/health.sh
. "$here/health.sh"
# shellcheck source=deploy/drain.sh
. "$here/drain.sh"

standalone() {
    [ -e "$here/standalone.sh" ]
}
# shellcheck source=deploy/container/standalone.sh
! standalone || . "$here/standalone.sh"

installed() {
    [ -e "$here/defaults.env" ]
}

# is_installed_default NAME VALUE: such a path is Queen's alone.
is_installed_default() {
    grep -qsxF "$1=$2" "$here/defaults.env"
}

find_programs() {
    programs=$here
    installed || programs=$(realpath -m -- "${QUEEN_BUILD_DIR:-$checkout/build}/bin")
}

usage() {
    sed -n '2,/^set /s/^# \{0,1\}//p' "$here/queen.sh"
}

find_programs
command='make' # the word before up and down in advice
! installed || command=queen
serving=
case ${1:-} in
up | run | down | status | ready | alive | purge) ;;
drain) drain_options=("${@:2}") ;;
reload | upgrade)
    # shellcheck source=deploy/upgrade.sh
    . "$here/upgrade.sh"
    ;;
backup | restore)
    checks_keys=yes
    if [[ $# -eq 3 && $1 == restore && $3 == --no-key-check ]]; then
        checks_keys=''
        set -- "$1" "$2"
    fi
    [[ $# -eq 2 && $2 == [!-]* ]] || { usage >&2 && exit 2; }
    archive=$(realpath -m -- "$2")
    # shellcheck source=deploy/backup.sh
    . "$here/backup.sh"
    # shellcheck source=deploy/restore.sh
    . "$here/restore.sh"
    ;;
import)
    [[ $# -eq 1 && ! -t 0 ]] || { usage >&2 && exit 2; }
    # shellcheck source=deploy/import.sh
    . "$here/import.sh"
    ;;
platform)
    settings_from_platform
    [ $# -eq 1 ] || exec "${@:2}"
    exec "$here/queen.sh" serve
    ;;
serve)
    serving=yes
    exec 2>&1
    trap 'exit 130' INT TERM HUP # process 1 gets only the signals that it handles
    ;;
--help) usage && exit ;;
--version) "$programs/queenctl" --version | sed 's/queenctl/queen/'; exit ;;
*) usage >&2 && exit 2 ;;
esac

export QUEEN_PRIVATE_CLUSTER=true
has_settings_file=
if installed || [ -n "${QUEEN_CONFIG:-}" ]; then
    has_settings_file=yes
    [ -z "${QUEEN_CONFIG:-}" ] || QUEEN_CONFIG=$(realpath -ms -- "$QUEEN_CONFIG")
    settings_refuse_writable "$here/defaults.env"
    settings_load "$programs/queenctl"
    find_programs
fi
settings_default_address
place=$(realpath -m -- "${QUEEN_RUN_DIR:-$checkout/.run}")
cd / # the instance's user may not be able to stay here
# Programs that were started by hand leave no marker.
if [[ -e $place/shm.lock && ! -e $place/$PLACE_MARKER ]] && is_installed_default QUEEN_RUN_DIR "${QUEEN_RUN_DIR:-}"; then
    as_user touch "$place/$PLACE_MARKER"
fi
COMPONENTS='nginx worker flusher keeper postgres' # in the order in which they stop
PROGRAMS=(queen-worker queen-flusher queen-keeper queen-pool queenctl)
MIN_OPEN_FILES=2048

check_settings() {
    local program
    for program in "${PROGRAMS[@]}"; do
        [ -x "$programs/$program" ] || die "$programs/$program is missing: $(installed && echo install Queen again || echo run make first)"
    done
    settings_refuse_wrong "$programs/queenctl" "$place"
    for program in nginx spawn-fcgi setpriv flock curl; do
        [ $program != nginx ] || bundled_nginx_wanted || continue
        command -v $program >/dev/null || die "$program is missing: $(installed && echo install its package || echo run deploy/install-dependencies.sh)"
    done
    local nofile
    nofile=$(ulimit -Hn)
    [ "$nofile" = unlimited ] || [ "$nofile" -ge $MIN_OPEN_FILES ] ||
        die "only $nofile open files are allowed: at least $MIN_OPEN_FILES are needed, 20000 for many consumers (ulimit -Hn, LimitNOFILE)"
}

# Through bash, because the run directory may be mounted noexec, as Docker's tmpfs is.
instance_queenctl() {
    if [ -n "$started_otherwise" ]; then
        QUEEN_RUN_DIR=$RUN "$here/queenctl" "$@"
    else
        as_user bash "$RUN/bin/queenctl" "$@"
    fi
}

# What the programs were started with, for queenctl and for `down`. Withheld settings are recorded
# under another name, so that they do not override the settings file.
write_environment() {
    local name known
    known=$(as_user "$RUN/bin/queenctl.program" config) || die "a setting is wrong"
    (
        umask 077
        for name in ${!QUEEN_@} ${!PG@} $(sed 's/=.*//; /^QUEEN_/d' <<<"$known"); do
            case $name in QUEEN_TEST_* | *[!A-Za-z0-9_]*) continue ;; esac
            [ -n "${!name+set}" ] || continue
            if [[ ${!name@a} == *x* ]]; then printf 'export '; else printf withheld_; fi
            printf '%s=%q\n' "$name" "${!name}"
        done | as_user tee "$RUN/environment" >/dev/null
    )
}

# The programs run from here: their user may not be able to read the checkout, and a build must not
# change what is running. Installed programs are linked instead, so that a reload finds an upgrade.
copy_programs() {
    as_user mkdir -p "$RUN/bin" "$RUN/log" "$RUN/pid" "$RUN/nginx"
    if installed; then
        as_user rm -rf "$RUN/bin/nginx"
        as_user ln -sf "$here"/{queen-*,supervise.sh,front-end.sh,nginx} "$RUN/bin"
        as_user ln -sf "$here/queenctl" "$RUN/bin/queenctl.program"
    else
        tar -ch --transform 's/^queenctl$/&.program/' -C "$programs" "${PROGRAMS[@]}" \
            -C "$here" supervise.sh front-end.sh -C "$checkout" nginx | as_user tar -x -C "$RUN/bin"
    fi
    # queenctl with this instance's settings, as its user: the shared memory is that user's.
    put_program queenctl <<END
#!/bin/bash
if [ \$EUID -eq 0 ]; then
    export HOME='${HOME:-}'
    exec setpriv --reuid=$PRODUCT_USER --regid=$PRODUCT_GID --init-groups -- '$RUN/bin/queenctl' "\$@"
fi
. '$RUN/environment'
exec '$RUN/bin/queenctl.program' "\$@"
END
}

# A socket for another user's nginx lies in a directory of its own, and inherits that one's group.
make_socket_directory() {
    local directory group=${QUEEN_SOCKET_GROUP:-}
    [ -n "${QUEEN_SOCKET:-}$group" ] || return 0
    directory=${QUEEN_SOCKET%/*}
    # systemd leaves the directory behind as root's.
    if [ ! -e "$directory" ] || { [[ $EUID -eq 0 && -n $group ]] && is_installed_default QUEEN_SOCKET "$QUEEN_SOCKET"; }; then
        install -d -m 2750 -o "$PRODUCT_USER" -g "${group:-$PRODUCT_GID}" "$directory" ||
            die "QUEEN_SOCKET: cannot make $directory${group:+ for QUEEN_SOCKET_GROUP=$group}"
    fi
    as_user test -w "$directory" || die "QUEEN_SOCKET: user $PRODUCT_USER must be able to write in $directory"
    [[ -z $group || (-g $directory && $(stat -c %G "$directory") == "$group") ]] ||
        die "QUEEN_SOCKET_GROUP=$group: $directory must have that group and mode 2750"
}

# Whether this script last started the instance on another database than the private cluster.
used_other_database() {
    local last
    [ -r "$RUN/environment" ] || return 1
    # shellcheck disable=SC2016
    last=$(as_user bash -c '. "$0" && echo "$QUEEN_DATABASE_URL$withheld_QUEEN_DATABASE_URL$QUEEN_DATABASE_URL_FILE$withheld_QUEEN_DATABASE_URL_FILE"' "$RUN/environment") ||
        die "cannot read $RUN/environment"
    [[ -n $last && $last != host=/*/postgres\ user=queen\ dbname=queen ]]
}

# An instance that was started without the variables of last time would begin with an empty database.
check_database() {
    [ -n "${QUEEN_DATABASE_URL:-}${QUEEN_DATABASE_URL_FILE:-}" ] || ! used_other_database ||
        die "this instance used another PostgreSQL last time: set QUEEN_DATABASE_URL again, or remove $RUN/environment for a private one"
}

# Before 2.0.0, a checkout listened on all addresses by default. Only then did its nginx.conf have a port without an address.
check_former_address() {
    [ -z "$QUEEN_BIND" ] && bundled_nginx_wanted && grep -qsE '^ *listen [0-9]+ ' "$RUN/nginx.conf" || return 0
    die "this instance has listened on all addresses, but the default is now 127.0.0.1. Nothing was changed." \
        "Stop it if it runs ($command down), and start it once with QUEEN_BIND=127.0.0.1." \
        "If other hosts use it, always start it with QUEEN_BIND=0.0.0.0, and with JWT_SECRET or JWT_ENABLED=false"
}

cluster_is_needed() {
    private_cluster_wanted && ! "$here/private-postgres.sh" status "$place" >/dev/null
}

# Exit code 3 means that the database cannot be reached. Each new reason is shown once.
await_database() {
    local shown reason last=''
    until shown=$(as_user "$RUN/bin/queenctl.program" status 2>/dev/null) || [ $? -ne 3 ]; do
        reason=$(sed -n 's/^database: NOT reachable: //p' <<<"$shown")
        [ "$reason" = "$last" ] || echo "waiting for the database: $reason"
        last=$reason
        sleep 1
    done
}

# Makes every log a name of one FIFO, which a relay copies to stdout. The names still tell the components'
# processes apart, lines stay whole, and no program has to open /dev/stdout, which may be another user's.
# The relay ends when descriptor 8 and all writers have closed.
relay_logs() {
    local name fifo=$RUN/log/relay
    as_user mkfifo -m 0600 "$fifo"
    for name in $COMPONENTS access queenctl; do
        as_user ln --backup=simple --suffix=.old "$fifo" "$RUN/log/$name.log"
    done
    # shellcheck disable=SC2016
    exec 8> >(exec "${AS_USER[@]}" bash -c '
        trap "" INT TERM HUP
        exec 3<>"$0" 4<"$0"
        cat <&0 >/dev/null 2>&1 &
        exec 3>&-
        until cat <&4; do sleep 0.1; done' "$fifo" 9>&-)
    relay=$!
}

relay_has_ended() {
    ! kill -0 "$relay" 2>/dev/null
}

# When process 1 ends, the kernel kills the relay with the last lines in it.
finish_relay() {
    [ -n "${relay:-}" ] || return 0
    exec 8>&-
    within 2 relay_has_ended || true
}

# Opening a FIFO that no relay reads would wait forever.
remove_log_fifos() {
    local file fifos=()
    for file in "$RUN"/log/*; do [[ ! -p $file || -L $file ]] || fifos+=("$file"); done
    remove "${fifos[@]}"
}

start_programs() {
    start_component flusher TERM "$RUN/bin/queen-flusher"
    start_component keeper TERM "$RUN/bin/queen-keeper"
    start_component worker TERM spawn-fcgi -n -s "${QUEEN_SOCKET:-$RUN/worker.sock}" -M 0660 -b 4096 -- "$RUN/bin/queen-pool"
    bundled_nginx_wanted || return 0
    start_component nginx QUIT nginx -e stderr -p "$RUN" -c "$RUN/nginx.conf" -g 'daemon off;'
}

show_logs() {
    local name
    for name in $COMPONENTS; do
        [ -s "$RUN/log/$name.log" ] || continue
        echo "--- the end of $RUN/log/$name.log" >&2
        log_end "$name" 8 >&2
    done
}

# Takes over where the running instance listens, whatever this command was given.
adopt_address() {
    local line pattern='^(export |withheld_)(QUEEN_(PORT|BIND|NGINX|SOCKET))=([A-Za-z0-9/._+@=:,-]+)$'
    [ -r "$RUN/environment" ] || return 0
    QUEEN_BIND='' QUEEN_NGINX='' QUEEN_SOCKET=''
    while read -r line; do
        [[ ! ${line//\\,/,} =~ $pattern ]] || printf -v "${BASH_REMATCH[2]}" %s "${BASH_REMATCH[4]}"
    done <"$RUN/environment"
    # A reload may have turned TLS on or off since the start.
    QUEEN_TLS_CERTIFICATE=$(sed -n 's/^ *ssl_certificate \([^;]*\);.*/\1/p' "$RUN/nginx.conf" 2>/dev/null || true)
}

# One script at a time works on an instance. The lock goes with this shell.
lock() {
    exec 9<"$RUN"
    ! flock -w 2 9 || return 0
    echo "waiting for another command that works on $RUN" >&2
    flock -w 120 9 || die "another queen.sh works on $RUN"
}

# A spool file begins with a header of 16 bytes.
spool_has_pushes() {
    [ -n "$(find "${FILE_BUFFER_DIR:-$RUN/spool}" -maxdepth 1 -name '*.spool' -size +16c -print -quit 2>/dev/null)" ]
}

# The last words of a stop. Its exit code stays, because the messages are safe if the directory is kept.
warn_of_spool() {
    # shellcheck disable=SC2016
    local FILE_BUFFER_DIR=${FILE_BUFFER_DIR:-$(as_user bash -c '. "$0" && echo "$FILE_BUFFER_DIR$withheld_FILE_BUFFER_DIR"' "$RUN/environment" 2>/dev/null)}
    ! spool_has_pushes || echo "WARNING: accepted messages are still in the spool, ${FILE_BUFFER_DIR:-$RUN/spool}." \
        "They are LOST unless Queen starts again with that directory. Without a persistent disk, set QUEEN_SPOOL=false." >&2
}

# A start that fails or is interrupted leaves nothing running. A second Ctrl-C must not end what stops it.
start_failed() {
    trap '' INT TERM HUP
    trap - EXIT
    stop
    # await_database makes a segment before there is an environment by which stop could remove it.
    [ -z "$serving" ] || as_user "$RUN/bin/queenctl.program" shm-remove --force 2>/dev/null || true
    warn_of_spool
    finish_relay
}

# Whether each program has a supervisor, which starts it again when it ends.
supervised() {
    local name supervisor names='worker flusher keeper'
    bundled_nginx_wanted && names+=' nginx'
    grep -qF "host=$RUN/postgres" "$RUN/environment" 2>/dev/null && names+=' postgres'
    for name in $names; do
        [ ! -e "$RUN/pid/$name.stopping" ] && find_supervisor "$name" || return 1
    done
}

start() {
    check_settings
    place_make "$place"
    lock
    check_former_address
    started_here=yes stopping=
    if [ -n "$(processes_of "$RUN/log/")" ]; then
        if (adopt_address && supervised); then
            adopt_address
            started_here=no
            if healthy; then
                echo "already up: $(url) (run directory $RUN); other settings take effect after $command down"
                return 0
            fi
            if [ -e "$RUN/draining" ]; then
                echo "already running, but draining: $(url) (queenctl drain --undo ends that)" >&2
                return 3
            fi
            echo "already running, but not healthy: $(url) (see $RUN/log; is its database reachable? $command down stops it)" >&2
            explain_token_keys
            return 3
        fi
        echo "ending what an earlier instance left in $RUN"
        (
            adopt_address
            stop
        )
    fi
    refuse_foreign_pool
    if bundled_nginx_wanted && port_is_used; then
        die "port $QUEEN_PORT is in use: set QUEEN_PORT to a free one"
    fi
    [ -z "${FILE_BUFFER_DIR:-}" ] || as_user mkdir -p "$FILE_BUFFER_DIR" 2>/dev/null || true # settings_check says why not
    check_database
    trap start_failed EXIT
    trap 'echo "interrupted: stopping what was started" >&2; exit 130' INT TERM HUP
    ulimit -n "$(ulimit -Hn)" || true
    release_ballast
    copy_programs
    remove_log_fifos
    [ -z "$serving" ] || relay_logs
    export QUEEN_RUN_DIR=$RUN
    local private='' database
    database=$(settings_check "$RUN/bin/queenctl.program") || die "a setting is wrong"
    make_socket_directory
    ! standalone || standalone_prepare
    if bundled_nginx_wanted; then
        as_user "$RUN/bin/front-end.sh" write
    fi & # while PostgreSQL starts
    if private_cluster_wanted; then
        private='private cluster'
        [ -e "$RUN/postgres/data/PG_VERSION" ] || private='a new, empty private cluster: QUEEN_DATABASE_URL is not set'
        "$here/private-postgres.sh" start "$place" >/dev/null || die "the private PostgreSQL does not start"
        settings_default QUEEN_DATABASE_URL "$(private_cluster_url)"
    fi
    wait $!
    [ -z "$serving" ] || await_database
    # A newer schema may still serve this release, so that hosts can be upgraded one by one.
    remove "$RUN/log/migrate.log" "$RUN/scale" "$RUN/timers.fifo" "$RUN/keeper-ready" "$RUN/listening"
    if ! as_user "$RUN/bin/queenctl.program" migrate --allow-newer 2>&1 | as_user tee "$RUN/log/migrate.log" |
        sed -un '/the migration waits/p' >&2; then
        cat "$RUN/log/migrate.log" >&2
        [ -n "$private" ] || die "queenctl migrate failed on the database that QUEEN_DATABASE_URL names"
        die "queenctl migrate failed"
    fi
    if [ -n "$serving" ]; then
        cat "$RUN/log/migrate.log"
    else
        grep -E '^warning|newer release' "$RUN/log/migrate.log" >&2 || true
    fi
    ! standalone || standalone_admit
    [ -z "$has_settings_file" ] || settings_withhold
    export QUEEN_RUN_DIR
    write_environment
    # Nothing runs: what a killed instance left may have another geometry.
    instance_queenctl shm-remove --force
    start_programs
    if ! within 60 started; then
        show_logs
        die "not healthy within 60 s"
    fi
    within 5 test -e "$RUN/keeper-ready" || true # until then, even a single host spools no ordered push
    trap 'stopping=yes' INT TERM HUP
    trap - EXIT
    remove "$RUN/$RESTART_MARKER"
    explain_token_keys
    echo "Queen is up: $(url)"
    echo "$database${private:+ ($private)}"
    [ -z "$serving" ] || return 0
    if bundled_nginx_wanted; then
        echo "dashboard: $(url)/"
        echo "try: curl $(url)/api/v1/push -d '{\"items\":[{\"queue\":\"orders\",\"payload\":{\"total\":30}}]}'"
        echo "     curl '$(url)/api/v1/messages?queue=orders'"
    fi
    echo "run directory (logs, sockets, data): $RUN"
}

# nginx first, which takes no new request but finishes those it has; the workers, which answer
# parked polls and finish; then what the workers need.
stop() {
    leave_balancer || true
    stop_begin nginx QUIT
    local tenths=20
    while [ $tenths -gt 0 ] && port_is_used && processes_of "$RUN/log/nginx.log" >/dev/null; do
        sleep 0.1
        tenths=$((tenths - 1))
    done
    stop_begin worker TERM
    stop_end worker 12
    stop_end nginx 5
    stop_begin flusher TERM
    stop_begin keeper TERM
    stop_end flusher 10
    stop_end keeper 10
    remove_log_fifos
    "$here/private-postgres.sh" stop "$place"
    if [ -e "$RUN/bin/queenctl" ] && [ -r "$RUN/environment" ]; then
        instance_queenctl shm-remove --force || true
    fi
    remove "$RUN"/*.sock "$RUN"/*.fifo "$RUN/nginx.pid" "$RUN/pid/foreground" "$RUN"/{draining,balanced}
}

up() {
    start
}

reload() {
    place_find "$place" || die "no instance in $place"
    lock
    [ -S "$RUN/pool.sock" ] || die "the instance in $RUN is stopped or too old to reload: $command down, then $command up"
    (refuse_changed_environment)
    installed || check_with_new_build
    (adopt_address && check_former_address)
    copy_programs
    if installed; then
        instance_queenctl reload
    else
        reload_or_restart
        advise_nginx_reload
    fi
}

refuse_changed_environment() {
    local name
    settings_withhold
    for name in $(compgen -e QUEEN_); do
        case $name in QUEEN_RUN_DIR | QUEEN_BUILD_DIR | QUEEN_PRIVATE_CLUSTER | QUEEN_TEST_*) continue ;; esac
        grep -qxF -f <(printf 'export %s=%q\n' "$name" "${!name}") "$RUN/environment" ||
            die "$name: a change of the environment needs a restart; a reload reads only the settings file"
    done
}

advise_nginx_reload() {
    find_address
    bundled_nginx_wanted || echo "Reload your nginx, so that it uses this version's include files: nginx -t && systemctl reload nginx"
}

drain() {
    place_find "$place" || die "no instance in $place"
    find_address
    instance_queenctl drain "${drain_options[@]}"
}

down() {
    if ! place_find "$place"; then
        echo "nothing to stop: no instance in $place"
        return 0
    fi
    lock
    remove "$RUN/$RESTART_MARKER"
    local was
    was=$(processes_of "$RUN/log/") || refuse_foreign_pool
    adopt_address
    stop
    if [ -n "$was" ]; then echo "stopped ($RUN)"; else echo "was not running ($RUN)"; fi
    warn_of_spool
}

run() {
    start
    [ "$started_here" = yes ] || die "stop that instance first ($command down), or set QUEEN_RUN_DIR and QUEEN_PORT"
    [ -n "$serving" ] || echo "Ctrl-C stops it"
    as_user tee "$RUN/pid/foreground" <<<$$ >/dev/null
    exec 9>&-
    while [ -z "$stopping" ] && find_foreground && [ "$foreground" = $$ ]; do
        setpriv --pdeathsig KILL sleep 1 8>&- &
        wait $! || true
    done
    trap '' INT TERM HUP
    if [ -n "$stopping" ]; then
        kill $! 2>/dev/null || true
        echo "stopping"
        down
    else
        echo "stopped by another command ($RUN)"
    fi
    finish_relay
}

serve() {
    run
}

purge() {
    if ! place_find "$place"; then
        [ ! -e "$place/where" ] || rm -r -- "$place" # what it names is gone
        return 0
    fi
    [ -z "$(processes_of "$RUN/log/")" ] || die "still running: $command down first"
    refuse_foreign_pool
    if [ -e "$RUN/lost+found" ] || mountpoint -q "$RUN" || [ ! -w "${RUN%/*}/" ]; then
        find "$RUN" -mindepth 1 -maxdepth 1 ! -name lost+found -exec rm -rf -- {} + # a volume itself stays
    else
        rm -rf -- "$RUN"
    fi
    [ "$place" = "$RUN" ] || rm -rf -- "$place"
    echo "removed $RUN"
}

"$1"
