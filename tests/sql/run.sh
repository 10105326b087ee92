#!/bin/sh
# Runs the SQL tests: pgTAP files against real PostgreSQL.
#
#   tests/sql/run.sh [path ...]        all tests, or these folders and files; a path starts here or in the current folder
#   tests/sql/run.sh --prepare         makes a cluster and prints its folder; a run with that as QUEEN_TEST_SQL_CLUSTER starts from a copy
#
# QUEEN_TEST_DATABASE_URL: libpq conninfo (key=value words) of an EMPTY scratch database, as a superuser.
# It is left filled; each file runs in a copy of it. Without it, a private PostgreSQL is started and removed.
set -eu

# One file, for prove, in a copy of the database: files do not see each other's sequences and statistics.
# (pg_prove cannot take a conninfo with "=" in it.)
if [ "${1:-}" = --one ]; then
    copy=queen_test_$$
    psql -qX -d "$QUEEN_TEST_DATABASE_URL dbname=postgres" -c "create database $copy template $QUEEN_TEST_TEMPLATE $QUEEN_TEST_COPYING" || exit 1
    status=0
    QUEEN_TEST_DATABASE_URL="$QUEEN_TEST_DATABASE_URL dbname=$copy"
    psql -qAtX -P pager=off -v ON_ERROR_STOP=1 -d "$QUEEN_TEST_DATABASE_URL" -f "$2" || status=$?
    psql -qX -d "$QUEEN_TEST_DATABASE_URL dbname=postgres" -c "drop database $copy with (force)" || status=1
    exit $status
fi

here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
sql=$here/../../sql
private=

if [ "${1:-}" != --prepare ]; then
    [ $# -gt 0 ] || set -- .
    for name; do
        shift
        [ -e "$here/$name" ] || name=$(realpath -e --relative-to="$here" -- "$name")
        set -- "$@" "$name"
    done
fi

stop_private() {
    [ -n "$private" ] || return 0
    $as_postgres "$bin/pg_ctl" -D "$private/data" -m immediate stop >/dev/null 2>&1 || true
    rm -rf "$private"
}
trap stop_private EXIT
trap 'exit 1' INT TERM HUP

make_cluster() {
    $as_postgres "$bin/initdb" -D "$private/data" --no-sync --auth=trust -U queen -E UTF8 --locale=C.UTF-8 >"$private/initdb.log" 2>&1 ||
        { cat "$private/initdb.log" >&2; exit 1; }
    # The broker turns jit off in its sessions too. The other settings only save time.
    cat >>"$private/data/postgresql.conf" <<'END'
jit = off
fsync = off
full_page_writes = off
wal_init_zero = off
autovacuum = off
END
}

start_private() {
    $as_postgres "$bin/pg_ctl" -D "$private/data" -w -l "$private/postgres.log" start \
        -o "-c listen_addresses='' -c unix_socket_directories='$private'" >/dev/null ||
        { cat "$private/postgres.log" >&2; exit 1; }
}

run_sql() { psql -qX -v ON_ERROR_STOP=1 -d "$QUEEN_TEST_DATABASE_URL" "$@"; }

load_schema() {
    if [ -n "$(run_sql -At -c "select 1 from pg_namespace where nspname = 'queen'")" ]; then
        echo "run.sh: the database has a schema queen already: give me an empty one" >&2
        exit 1
    fi
    # As queenctl migrate does it: each migration in a transaction, then all functions in one.
    for file in "$sql"/migrations/*.sql; do
        printf '%s\n' 'begin;' "\\i '$file'" 'commit;'
    done | run_sql -f -
    {
        echo 'set local check_function_bodies = off;'
        cat "$sql"/functions/*/*.sql
    } | run_sql -1 -f -
    run_sql -c 'create extension if not exists pgtap'
    # A test decides when its tables are vacuumed and analyzed: both change plans, and the buffers that it counts.
    run_sql -f - <<'END'
select format('alter table %s set (autovacuum_enabled = off)', oid::regclass)
from pg_class where relnamespace = 'queen'::regnamespace and relkind = 'r' \gexec
END
    # Or every copy would plan its catalog queries without statistics.
    run_sql -c 'vacuum (freeze, analyze) pg_attribute, pg_class, pg_depend, pg_index, pg_proc, pg_type'
}

export PGTZ=UTC PGOPTIONS="-c client_min_messages=warning -c queen_test.soak=${QUEEN_TEST_SOAK:-}"
if [ -n "${QUEEN_TEST_DATABASE_URL:-}" ]; then
    load_schema
else
    bin=${QUEEN_POSTGRES_BIN:-$(pg_config --bindir)}
    as_postgres=
    private=$(mktemp -d --tmpdir queen-sql-XXXXXX)
    if [ "$(id -u)" = 0 ]; then # PostgreSQL refuses root
        as_postgres='setpriv --reuid=postgres --regid=postgres --clear-groups'
        chown postgres "$private"
    fi
    export QUEEN_TEST_DATABASE_URL="host=$private user=queen dbname=scratch"
    if [ -n "${QUEEN_TEST_SQL_CLUSTER:-}" ]; then
        cp -a "$QUEEN_TEST_SQL_CLUSTER/data" "$private"
        start_private
    else
        make_cluster
        start_private
        $as_postgres "$bin/createdb" -h "$private" -U queen scratch
        load_schema >/dev/null
    fi
    if [ "${1:-}" = --prepare ]; then
        $as_postgres "$bin/pg_ctl" -D "$private/data" -w stop >/dev/null
        echo "$private"
        private=
        exit
    fi
fi
QUEEN_TEST_TEMPLATE=$(run_sql -At -c 'select quote_ident(current_database())')
# From version 15 on, the default is to write every page to the WAL.
QUEEN_TEST_COPYING=$(run_sql -At -c "select 'strategy file_copy' where current_setting('server_version_num')::int >= 150000")
export QUEEN_TEST_TEMPLATE QUEEN_TEST_COPYING

cd "$here" # sessions.psql reads helpers.psql from the current folder
prove --failures --comments --recurse --ext .sql --exec "$here/run.sh --one" "$@"
