#!/bin/bash
# private-postgres.sh start|stop|status|run|wait|programs DIR: a PostgreSQL cluster of this instance's own.
#
# Unix socket only, in a directory of mode 0700; user queen (superuser of this cluster), database
# queen. It lives in DIR/postgres, or, where the product's user cannot use DIR, in the directory that
# DIR/where names. Prints the connection string. A supervisor restarts the server when it dies.
# For systemd and queen restore: run becomes the server itself, which stops when its parent ends, and
# wait returns once the database can be used. programs prints the directory of the server's programs.
set -euo pipefail
here=$(realpath "$0") && here=${here%/*}
# shellcheck source=deploy/place.sh
. "$here/place.sh"

usage() {
    echo "usage: $0 start|stop|status|run|wait|programs DIR" >&2
    exit 2
}
[ $# -eq 2 ] || usage

# suits DIRECTORY VERSION: sets bin if it has all the programs, of that major version or, without one, of 14 or later.
suits() {
    local name
    for name in postgres initdb psql pg_isready; do [ -x "$1/$name" ] || return 1; done
    # Debian's directories are named after their version, which saves a process.
    [[ $1 =~ ^/usr/lib/postgresql/([0-9]+)/bin$ || $(as_user "$1/postgres" --version 2>/dev/null) =~ \)\ ([0-9]+) ]] || return 1
    [[ ${BASH_REMATCH[1]} -ge 14 && ${BASH_REMATCH[1]} == "${2:-${BASH_REMATCH[1]}}" ]] && bin=$1
}

# search LIST VERSION: as suits, for a list like PATH. A link to postgres leads to the other programs of its installation.
# Sets found to both places, because an upgrade may move the link or remove its target.
search() {
    local directory directories real
    IFS=: read -ra directories <<<"$1"
    for directory in "${directories[@]}"; do
        [[ $directory == /* && -x $directory/postgres ]] || continue
        real=$(realpath -- "$directory/postgres")
        found=$directory:${real%/*}
        if suits "${real%/*}" "$2" || suits "$directory" "$2"; then return 0; fi
    done
    return 1
}

# Sets bin to Debian's newest server, or else to the first on PATH. An existing cluster needs its own version, which may
# also be where the last start found it: systemd and cron have another PATH than a shell.
find_programs() {
    local version wanted=''
    found=''
    [ -r "$pg/data/PG_VERSION" ] && wanted=$(<"$pg/data/PG_VERSION")
    ! search "${QUEEN_POSTGRES_BIN:-}" "$wanted" || return 0 # the tests choose a version with it
    for version in ${wanted:-$(find /usr/lib/postgresql -mindepth 1 -maxdepth 1 -printf '%f\n' 2>/dev/null | sort -rn)}; do
        ! suits "/usr/lib/postgresql/$version/bin" "$wanted" || return 0
    done
    if search "$PATH" "$wanted" || search "$(as_user cat "$pg/programs" 2>/dev/null)" "$wanted"; then return 0; fi
    if [ -n "$wanted" ] && in_container; then
        die "the cluster in $pg/data was made by PostgreSQL $wanted, which this image lacks." \
            "Start the image that made it, and move the data to a new volume with queen import:" \
            'see "A new PostgreSQL version" in docs/containers.md'
    fi
    local advice="put postgres, initdb, psql and pg_isready on PATH where user $PRODUCT_USER can run them"
    [ -z "$wanted" ] || die "the cluster in $pg/data was made by PostgreSQL $wanted, which is not installed: install postgresql-$wanted, or $advice"
    die "no PostgreSQL 14 or later found: install the package postgresql, set QUEEN_DATABASE_URL, or $advice"
}

# app/ctl/pg_tools.c reads this file too. On a full disk, the earlier one stays.
remember_programs() {
    [[ -n $found && $found != "$(as_user cat "$pg/programs" 2>/dev/null)" ]] || return 0
    as_user tee "$pg/programs.new" <<<"$found" >/dev/null || return 0
    as_user mv -f "$pg/programs.new" "$pg/programs"
}

# What `queenctl resources` says: a line for each one that has a limit. Nothing without the program.
resources() {
    local program=$here/queenctl
    [ -x "$program" ] || program=$RUN/bin/queenctl.program
    as_user "$program" resources 2>/dev/null || true
}

# Written at every start, so that a new version's settings reach an existing cluster.
write_settings() {
    local workers=$((10#${QUEEN_WORKERS:-2})) slots=$((10#${QUEEN_WORKER_SLOTS:-64})) compression=lz4 per_worker memory_mb='' cores=0 buffers_mb=256 name value
    while read -r name value; do
        case $name in memory_mb) memory_mb=$value ;; cores) cores=$value ;; esac
    done <<<"$(resources)"
    [ -z "$memory_mb" ] || buffers_mb=$((memory_mb < 128 ? 16 : memory_mb < 2048 ? memory_mb / 8 : 256))
    per_worker=$((${QUEEN_PUSH_CONNECTIONS:-2} + ${QUEEN_POP_CONNECTIONS:-2} + ${QUEEN_ACK_CONNECTIONS:-2} + ${QUEEN_ADMIN_CONNECTIONS:-1} + ${QUEEN_KV_CONNECTIONS:-1} + ${QUEEN_TRANSACTION_CONNECTIONS:-2} + ${QUEEN_STREAMS_CONNECTIONS:-1} + ${QUEEN_REPORT_CONNECTIONS:-1}))
    # Room for `queenctl scale` up to one worker a core, and at least eight, as far as there are slots.
    workers=$((workers > cores ? workers : cores))
    workers=$((workers > 8 ? workers : 8))
    workers=$((workers < slots ? workers : slots))
    # PostgreSQL 15 can do better than its own compression, which holds commits up after a checkpoint.
    as_user "$bin/postgres" -D "$pg/data" -C wal_compression -c config_file=/dev/null -c wal_compression=lz4 >/dev/null 2>&1 || compression=on
    # Twice the workers' share: a restarted worker may connect before the old one's sessions ended.
    as_user tee "$pg/data/queen.conf" >/dev/null <<END
# Written by private-postgres.sh at every start: changes belong into postgresql.auto.conf (ALTER SYSTEM).
listen_addresses = ''
unix_socket_directories = '$pg'
unix_socket_permissions = 0700
max_connections = $((60 + 2 * workers * per_worker))
fsync = on
synchronous_commit = on
full_page_writes = on
shared_buffers = ${buffers_mb}MB
max_wal_size = 2GB
min_wal_size = 1GB
checkpoint_timeout = 10min
wal_compression = $compression
autovacuum = on
logging_collector = off
log_destination = stderr
log_line_prefix = '%m [%p] %a '
log_min_duration_statement = 1s
log_parameter_max_length = 0
log_error_verbosity = terse
log_checkpoints = off
timezone = UTC
log_timezone = UTC
# The keeper shrinks the WAL there as the disk fills (app/keeper/headroom.c).
include_if_exists '../headroom.conf'
END
    # The standalone image's database port (container/standalone.sh).
    [ ! -e "$pg/port.conf" ] || as_user tee -a "$pg/data/queen.conf" <<<"include '../port.conf'" >/dev/null
}

make_cluster() {
    [ -e "$pg/data/PG_VERSION" ] && return 0
    getent passwd "$PRODUCT_UID" >/dev/null ||
        die_of_access "PostgreSQL needs a user with a name, and uid $PRODUCT_UID has none"
    as_user mkdir -p -m 0700 "$pg"
    # Into another name first: an interrupted initdb leaves no half cluster. Every commit waits while a
    # new WAL segment is written full of zeros: 40 to 80 ms for the usual 16 MB.
    as_user rm -rf "$pg/data.new" "$RUN/log/initdb.log"
    as_user env LC_ALL=C "$bin/initdb" -D "$pg/data.new" -U queen --auth=trust --encoding=UTF8 --locale=C \
        --data-checksums --wal-segsize=4 2>&1 | as_user tee "$RUN/log/initdb.log" >/dev/null || die "initdb failed: $(tail -n 5 "$RUN/log/initdb.log")"
    echo "include 'queen.conf'" | as_user tee -a "$pg/data.new/postgresql.conf" >/dev/null
    as_user mv "$pg/data.new" "$pg/data"
}

answers() {
    as_user "$bin/pg_isready" -q -h "$pg" -U queen -d postgres
}

# Looking for the socket costs less than asking.
count_databases() {
    compgen -G "$pg/.s.PGSQL.*" >/dev/null &&
        databases=$(PGCONNECT_TIMEOUT=3 as_user "$bin/psql" -X -h "$pg" -U queen -d postgres -Atc "select count(*) from pg_database where datname = 'queen'" 2>/dev/null)
}

prepare() {
    place_make "$1"
    pg=$RUN/postgres
    find_programs
    [[ -d $RUN/bin && -d $RUN/log && -d $RUN/pid ]] || as_user mkdir -p "$RUN/bin" "$RUN/log" "$RUN/pid"
}

run() {
    prepare "$1"
    release_ballast
    make_cluster
    remember_programs
    write_settings
    exec "${AS_USER[@]}" setpriv --pdeathsig INT "$bin/postgres" -D "$pg/data"
}

start() {
    prepare "$1"
    if [ -e "$RUN/pid/postgres.supervisor" ] && processes_of "$RUN/log/postgres.log" >/dev/null; then
        : # started earlier; it may still be coming up
    else
        release_ballast
        make_cluster
        remember_programs
        write_settings
        cmp -s "$here/supervise.sh" "$RUN/bin/supervise.sh" || put_program supervise.sh <"$here/supervise.sh"
        # What a killed server left in postmaster.pid may be another process's number by now. The
        # supervisor has made sure that no server of ours runs; one started by hand is respected.
        # shellcheck disable=SC2016
        start_component postgres INT sh -c '
            pid=; read -r pid 2>/dev/null <"$1/postmaster.pid"
            [ -n "$pid" ] && [ "$(readlink "/proc/$pid/cwd")" != "$1" ] && rm -f "$1/postmaster.pid" "$1"/../.s.PGSQL.*.lock
            [ ! -e "$1/../ballast" ] || rm -f "$1/../ballast"
            exec "$2/postgres" -D "$1"' postgres "$pg/data" "$bin"
    fi
    await_database
}

await_database() {
    local databases
    within 60 count_databases || die "PostgreSQL does not answer; the end of $RUN/log/postgres.log: $(log_end postgres 5)"
    if [ "$databases" = 0 ]; then
        as_user "$bin/psql" -X -q -h "$pg" -U queen -d postgres -c 'create database queen'
    fi
    conninfo
}

conninfo() {
    echo "host=$pg user=queen dbname=queen"
}

stop() {
    place_find "$1" || return 0
    # A server that was killed together with its supervisor has left shared memory, which only a
    # start removes.
    if ! processes_of "$RUN/log/postgres.log" >/dev/null; then
        [ -e "$RUN/postgres/data/postmaster.pid" ] || return 0
        start "$1" >/dev/null
    fi
    stop_begin postgres INT
    stop_end postgres 60
}

status() {
    place_find "$1" || { echo "no cluster for $1"; return 1; }
    pg=$RUN/postgres
    [ -e "$pg/data/PG_VERSION" ] || { echo "no cluster in $pg"; return 1; }
    find_programs
    answers || { echo "PostgreSQL in $pg is stopped"; return 1; }
    conninfo
}

place=$(realpath -m -- "$2")
cd / # the cluster's user may not be able to stay here
case $1 in
start | stop | status | run) "$1" "$place" ;;
wait)
    prepare "$place"
    await_database
    ;;
programs)
    prepare "$place"
    echo "$bin"
    ;;
*) usage ;;
esac
