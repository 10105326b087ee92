# shellcheck shell=bash
# queen import: moves a whole private cluster to another PostgreSQL version. Sourced by queen.sh.
#
# The dump is loaded into a temporary cluster, which is renamed once it is complete. So an import
# that fails or is killed leaves no cluster on which Queen could start.
# shellcheck disable=SC2154 # here and place
# shellcheck source=deploy/backup.sh
. "$here/backup.sh"
# shellcheck source=deploy/restore.sh
. "$here/restore.sh"

# Copies stdin to the file in archive. psql would load a truncated dump without an error.
receive_dump() {
    archive=$RUN/$BASE_COPY/postgres/dump.sql
    run_tool "${AS_USER[@]}" tee "$archive" >/dev/null || die "cannot store the dump in $RUN"
    grep -qx -e '-- PostgreSQL database cluster dump complete' <(as_user tail -c 200 "$archive") ||
        die "stdin is not the complete output of pg_dumpall"
}

# The new cluster has the role and the database queen, which the dump would create again.
load_dump() {
    "${PSQL[@]}" --dbname=postgres --command='drop database queen' || return
    sed '0,/^CREATE ROLE queen;$/{//d}' <&6 | "${PSQL[@]}" --dbname=postgres >/dev/null
}

import_conclude() {
    remove_copy_directory
    if [ -e "$RUN/postgres/data" ]; then
        echo "imported: Queen can be started"
    else
        echo "nothing was imported" >&2
    fi
}

import() {
    place_make "$place"
    private_cluster_wanted || die "an import makes a private cluster: unset QUEEN_DATABASE_URL"
    await_units
    lock
    refuse_running
    [ ! -e "$RUN/postgres/data" ] ||
        die "there is a cluster already: import into a new volume, or move $RUN/postgres/data away"
    installed || copy_programs
    prepare_tools import_conclude

    local copy=$RUN/$BASE_COPY
    make_copy_directory
    receive_dump
    start_cluster "$copy" || die "the new PostgreSQL does not start"
    tools=$("$here/private-postgres.sh" programs "$copy")
    PSQL=(on_copy psql "${PSQL_OPTIONS[@]}")

    echo "loading the dump into PostgreSQL $(as_user cat "$copy/postgres/data/PG_VERSION")"
    open_archive
    run_tool load_dump || die "the dump was not loaded"
    end_children
    analyze_tables || die "the dump is not that of a private cluster"
    stop_cluster

    as_user install -d -m 0700 "$RUN/postgres"
    [ ! -e "$copy/postgres/programs" ] || as_user mv "$copy/postgres/programs" "$RUN/postgres"
    as_user mv -T "$copy/postgres/data" "$RUN/postgres/data"
    sync "$RUN/postgres"
}
