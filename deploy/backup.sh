# shellcheck shell=bash
# queen backup, and the means that it shares with restore.sh. Sourced by queen.sh, whose functions it uses.
# shellcheck disable=SC2154 # here, place, programs and archive

PROGRESS_SECONDS=5
MOST_NAMES=100 # in a note about omitted tables
PSQL_OPTIONS=(--no-psqlrc --no-password --quiet --no-align --tuples-only -v ON_ERROR_STOP=1 -v VERBOSITY=terse)

children=() # the tools and the progress report that are running
cluster=''  # the process of a PostgreSQL that this command has started
partial=''  # the backup that is being written

# A checkout's instance may run programs that are older than this script, and those must stay as they are.
use_built_queenctl() {
    local name=queenctl.program
    if [ -x "$programs/queenctl" ] && ! cmp -s "$programs/queenctl" "$RUN/bin/$name"; then
        name=queenctl.built
        put_program $name <"$programs/queenctl"
    fi
    QUEENCTL=("${AS_USER[@]}" "$RUN/bin/$name")
}

# prepare_tools FUNCTION: sets QUEENCTL, ON_DATABASE and work, a directory for this command alone. The function runs at every exit.
prepare_tools() {
    conclude=$1
    export QUEEN_RUN_DIR=$RUN
    QUEENCTL=("$here/queenctl")
    installed || use_built_queenctl
    # A client that outlived this script would keep its locks.
    ON_DATABASE=("${QUEENCTL[@]}" pg setpriv --pdeathsig KILL)
    work=$(mktemp -d)
    trap 'trap "" INT TERM HUP; end_children; "$conclude" || true; stop_cluster; rm -rf "$work"' EXIT
    trap 'echo interrupted >&2; exit 130' INT TERM HUP
    check_database
}

end_children() {
    [ ${#children[@]} -gt 0 ] || return 0
    kill "${children[@]}" 2>/dev/null || true
    wait "${children[@]}" 2>/dev/null || true
    children=()
}

# run_tool COMMAND...: in the background, because bash would put off its traps until the command has ended.
run_tool() {
    local status=0
    "$@" <&0 9>&- &
    children+=($!)
    wait $! || status=$?
    unset 'children[-1]'
    return $status
}

# report_progress TEXT: until end_children, reports how far the tools have come in the file that is descriptor 6.
report_progress() {
    local start=$SECONDS position
    while sleep $PROGRESS_SECONDS >/dev/null 2>&1 && read -r _ position 2>/dev/null <"/proc/$$/fdinfo/6"; do
        echo "  $((position / 1000000)) $1 after $((SECONDS - start)) s"
    done 6>&- 9>&- &
    children+=($!)
}

# start_cluster DIR: the private cluster of that run directory. It ends with this script, and Ctrl-C does not reach it.
start_cluster() {
    setsid setpriv --pdeathsig KILL "$here/private-postgres.sh" run "$1" >"$work/postgres.log" 2>&1 6>&- 9>&- &
    cluster=$!
    until "$here/private-postgres.sh" status "$1" >/dev/null 2>&1; do
        if ! kill -0 "$cluster" 2>/dev/null; then
            cluster=''
            tail -n 5 "$work/postgres.log" >&2
            return 1
        fi
        sleep 0.1
    done
    "$here/private-postgres.sh" wait "$1" >/dev/null
}

stop_cluster() {
    [ -n "$cluster" ] || return 0
    # Until the server runs, the script before it ignores SIGINT.
    while kill -INT "$cluster" 2>/dev/null; do sleep 0.1; done
    cluster=''
}

# find_tools backup|restore: sets installations to the directories of PostgreSQL's clients that suit the server, and tools to the best.
find_tools() {
    "${QUEENCTL[@]}" pg --tools-for "$1" >"$work/tools" || {
        [ $? -ne 2 ] || die "queenctl is older than this script: run make"
        die "the $1 cannot begin"
    }
    mapfile -t installations <"$work/tools"
    tools=${installations[0]}
}

# check_archive FILE: writes its table of contents to $work/contents.
check_archive() {
    as_user "$tools/pg_restore" --list <"$1" >"$work/contents" && grep -q ' TABLE DATA queen schema_migrations ' "$work/contents"
}

# note_names TEXT: prints the text with the names on stdin, if there are any.
note_names() {
    local lines list
    mapfile -t lines
    [ ${#lines[@]} -gt 0 ] || return 0
    printf -v list ', %s' "${lines[@]:0:MOST_NAMES}"
    [ ${#lines[@]} -le $MOST_NAMES ] || list+=" and $((${#lines[@]} - MOST_NAMES)) more"
    list=${list//[[:cntrl:]]/?}
    echo "note: $1: ${list#, }"
}

# other_tables PSQL...: the tables outside Queen's schemas, one on a line.
other_tables() {
    "$@" "${PSQL_OPTIONS[@]}" <<'END'
select translate(format('%I.%I', nspname, relname), e'\n', '?')
from pg_class join pg_namespace on pg_namespace.oid = relnamespace
where relkind in ('r', 'p') and not relispartition
  and nspname !~ '^(queen|queen_replaced_[0-9]+|information_schema|pg_.*)$'
order by nspname, relname;
END
}

# other_databases PSQL...
other_databases() {
    "$@" "${PSQL_OPTIONS[@]}" <<'END'
select translate(quote_ident(datname), e'\n', '?') from pg_database
where datname not in (current_database(), 'postgres', 'template0', 'template1')
order by datname;
END
}

note_omitted_from_backup() {
    local encoding
    local psql=("${ON_DATABASE[@]}" "$tools/psql")
    other_tables "${psql[@]}" |
        note_names "the backup has only the schema queen, and omits these tables" || return
    private_cluster_wanted || return 0
    other_databases "${psql[@]}" | note_names "the backup omits these databases"
}

# A backup holds a lock on its work file, so those of killed backups can be told apart.
open_partial() {
    local file
    for file in "$archive".??????.partial; do
        [ ! -f "$file" ] || flock --nonblock "$file" rm -f "$file" || true
    done
    partial=$(mktemp --suffix .partial "$archive.XXXXXX") || die_of_access "cannot write in ${archive%/*}/"
    exec 6<>"$partial"
    flock 6 || true
}

backup_conclude() {
    [ -n "$partial" ] || return 0
    rm -f "$partial"
    echo "no backup was made, and $archive was not changed" >&2
}

backup() {
    local encoding
    [[ ! -e $archive || -f $archive ]] || die "$archive is not a regular file: name one, such as /var/backups/queen.dump"
    place_find "$place" || die "no instance in $place"
    prepare_tools backup_conclude
    await_units
    if cluster_is_needed; then
        [ -e "$RUN/postgres/data/PG_VERSION" ] || die "there is no private cluster, and QUEEN_DATABASE_URL is not set"
        lock
        ! cluster_is_needed || start_cluster "$place" || die "the private PostgreSQL does not start"
    fi
    find_tools backup
    # pg_dump would otherwise use the database's client_encoding, which may lack some characters.
    encoding=$("${ON_DATABASE[@]}" "$tools/psql" "${PSQL_OPTIONS[@]}" -c 'show server_encoding') || die "the backup cannot begin"
    open_partial
    echo "writing the backup"
    report_progress 'MB written'
    run_tool "${ON_DATABASE[@]}" "$tools/pg_dump" --no-password --format=custom --schema=queen --encoding="$encoding" >&6 || die "pg_dump failed"
    end_children
    echo "verifying it"
    check_archive "$partial" || die "the schema queen of this database is not Queen's"
    run_tool "${AS_USER[@]}" "$tools/pg_restore" --file=/dev/null <"$partial" || die "the new backup cannot be read"
    sync "$partial"
    mv -T "$partial" "$archive"
    partial=''
    sync "${archive%/*}/"
    note_omitted_from_backup || echo "warning: cannot list the tables that the backup omits" >&2
    ! spool_has_pushes || echo "warning: the backup lacks the pushes that are still in this host's spool" >&2
    echo "backed up to $archive ($(numfmt --to=si --suffix=B "$(stat -c %s "$archive")"))"
}
