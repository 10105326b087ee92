# shellcheck shell=bash
# queen restore. Sourced by queen.sh after backup.sh.
#
# One transaction renames the schema queen and loads the backup in its place. Only this shell sends the commit, so
# the transaction rolls back whichever process is killed. queenctl migrate then verifies the result. If it fails, the
# old schema gets its name back. A restore that is killed at that stage leaves the old schema, and the next one drops it.
# shellcheck disable=SC2154 # the variables of queen.sh and backup.sh

replaced=queen_replaced_${EPOCHREALTIME//[!0-9]/}
stage=loading  # then committing, then restored
BASE_COPY=.tmp # in the run directory: hidden, because every restore deletes it, and short for the socket
OMITS_TABLES="the restore loads only the schema queen, and omits these tables of the backup"
# A backup of 1.0.0 or earlier has these. A server in FIPS mode cannot build them, and queenctl migrate would drop them.
MD5_INDEXES='log_dlq_transaction|dlq_receipts_transaction|message_traces_message|flow_jobs_failed_ids'

# The lock is that of queenctl migrate. A statement must not go on after its client has been killed.
BEGIN_SQL="set client_min_messages = warning; set statement_timeout = 0; set client_connection_check_interval = 1000;
set standard_conforming_strings = on; set array_nulls = on; set quote_all_identifiers = off;
select set_config(name, '0', false) from pg_settings where name = 'transaction_timeout';
begin isolation level read committed; select pg_advisory_xact_lock(x'717565656e63746c'::bigint);"

# The major version of the pg_dump that wrote the archive. Since PostgreSQL 16, it is in the third string from byte 47.
# Each string follows five bytes, of which the second is its length.
archive_version() {
    local at=47
    for _ in 1 2; do at=$((at + 5 + $(od -An -tu1 -j $((at + 1)) -N 1 "$archive"))); done
    od -An -c -j $((at + 5)) -N 2 "$archive" | tr -cd 0-9
}

# choose_tools NAME: sets tools and PSQL. A pg_restore may be unable to read the archive of a newer pg_dump.
choose_tools() {
    find_tools restore
    for tools in "${installations[@]}"; do
        PSQL=("${ON_DATABASE[@]}" "$tools/psql" "${PSQL_OPTIONS[@]}")
        ! LC_ALL=C check_archive "$archive" 2>"$work/error" || return 0
        grep -q 'unsupported version' "$work/error" || { cat "$work/error" >&2 && die "$1 is not a backup of Queen"; }
    done
    ! in_container || die "$1 needs pg_restore $(archive_version), which this image lacks: run queen restore on a host that has it"
    die "$1 needs a newer pg_restore: install postgresql-client-$(archive_version), or put its programs on PATH"
}

# Reads the archive from descriptor 6, and reports how far it is until end_children.
open_archive() {
    exec 6<"$archive"
    report_progress "of $(($(stat -c %s "$archive") / 1000000)) MB read"
}

# restore_listed LIST OPTION...: prints the script for some lines of the table of contents. The archive is on stdin.
# The list goes through a pipe, because Queen's user cannot open the file.
restore_listed() {
    # shellcheck disable=SC2016
    as_user bash -c 'exec "$0" --file=- --use-list=<(cat <&3) "$@"' "$tools/pg_restore" "${@:2}" 3<"$1"
}

# archive_sql OPTION...: prints the schema queen of the archive on stdin. The script of pg_restore 17 or later begins with
# a setting that older servers refuse. A row of data may have the same text, so only the beginning is filtered.
archive_sql() {
    grep -Ev "^[0-9]+; 1259 [0-9]+ INDEX queen ($MD5_INDEXES) " "$work/contents" >"$work/load.list"
    restore_listed "$work/load.list" --schema=queen "$@" | {
        sed -u '/^SET transaction_timeout = /d; /^SET client_encoding = /q' && cat
    }
}

refuse_missing_keys() {
    local checker
    open_archive
    exec 7> >(exec "${QUEENCTL[@]}" check-keys 6<&- 9>&-)
    checker=$!
    children+=("$checker")
    run_tool archive_sql --data-only <&6 >&7 || die "the backup cannot be read"
    exec 7>&-
    wait "$checker" || die "the check of the encryption keys failed. To restore all the same, add --no-key-check after the file's name"
    end_children
}

# The sessions of a host that has just stopped get two seconds to end. A running host sends statements in that time.
# A pooler keeps its sessions open, under the names of their last clients. The activity of another role may be hidden.
refuse_hosts_sql() {
    cat <<'END'
do $$
declare
    v_hosts text;
    v_pids text;
    v_active boolean;
begin
    for attempt in 1 .. 20 loop
        perform pg_stat_clear_snapshot();
        select string_agg(distinct format('%s from %s', split_part(application_name, ' ', 1), coalesce(host(client_addr), 'a socket or a hidden address')), ', '),
               string_agg(pid::text, ', ' order by pid), bool_or(state <> 'idle' or state_change > statement_timestamp())
        into v_hosts, v_pids, v_active from pg_stat_activity where datname = current_database() and application_name like 'queen-%';
        exit when v_hosts is null;
        perform pg_sleep(0.1);
    end loop;
    if v_active then
        raise 'Queen is still connected to this database: stop it on every host. Its sessions are %', v_hosts;
    elsif v_hosts is not null then
        raise 'sessions are still open under Queen''s name. If Queen is running, stop it on every host. Otherwise a pooler keeps them: '
            'run "RECONNECT" in PgBouncer''s admin console, or restart the pooler. They are %, with the pids %', v_hosts, v_pids;
    end if;
end $$;
END
}

# Leaves an empty schema queen, and the session in the role of its owner.
set_aside_sql() {
    echo "select set_config('queen.replaced', '$replaced', true);"
    cat <<'END'
do $$
declare
    v_owner name;
    v_names text;
begin
    if to_regnamespace('queen') is null then
        create schema queen;
    end if;
    select pg_get_userbyid(nspowner) into v_owner from pg_namespace where nspname = 'queen';
    if not pg_has_role(v_owner, 'usage') then
        raise 'role % does not own the schema queen: set QUEEN_DATABASE_URL to connect as %', current_user, v_owner;
    elsif not has_database_privilege(current_database(), 'create') then
        raise 'a restore needs: grant create on database % to %', quote_ident(current_database()), quote_ident(current_user);
    elsif coalesce(to_regclass('queen.function_files'), to_regclass('queen.schema_functions')) is null
        and exists (select from pg_class where relnamespace = 'queen'::regnamespace) then
        raise 'the schema queen belongs to another program: name a separate database in QUEEN_DATABASE_URL';
    end if;

    -- These would be dropped with the old schema, or lose its tables.
    select string_agg(distinct pg_describe_object(d.classid, d.objid, 0), ', ') into v_names
    from pg_depend d, pg_identify_object(d.refclassid, d.refobjid, 0) as used
    where (used.schema = 'queen' or (used.type, used.name) = ('schema', 'queen'))
      and case when d.classid::regclass::text like 'pg_publication%' then true
               when d.deptype = 'n' then (pg_identify_object_as_address(d.classid, d.objid, 0)).object_names[1] !~ '^queen($|\.)' end;
    if v_names is not null then
        raise 'other objects depend on the schema queen: drop them, and create them again after the restore: %', v_names;
    end if;

    -- An application that calls queen.push from now on waits, and then writes to the restored tables.
    select string_agg(oid::regclass::text, ', ') into v_names from pg_class where relnamespace = 'queen'::regnamespace and relkind = 'r';
    if v_names is not null then
        set local lock_timeout = '10s';
        execute 'lock table ' || v_names;
    end if;
    execute format('alter schema queen rename to %I', current_setting('queen.replaced'));
    execute format('create schema queen authorization %I', v_owner);
    perform set_config('role', v_owner, true);
exception when lock_not_available then
    raise 'a backup or another open transaction uses Queen''s tables: let it end first';
end $$;
END
}

# The backup's grants, for the roles that this server has. They are made by the owner, whoever made them at first.
grants_sql() {
    grep -E '^[0-9]+; [0-9]+ [0-9]+ ((DEFAULT )?ACL queen|ACL - SCHEMA queen) ' "$work/contents" >"$work/grants.list" || true
    echo "select set_config('queen.grants', \$queen_grants\$"
    restore_listed "$work/grants.list" <"$archive" |
        sed -En 's/^(ALTER DEFAULT PRIVILEGES) FOR ROLE ("([^"]|"")*"|\S+)/\1/p; /^(GRANT|REVOKE) /p' || return
    cat <<'END'
$queen_grants$, true);
do $$
declare
    v_text text;
    v_missing text[] := '{}';
    v_privileges text;
    v_lacks_maintain boolean := false;
begin
    foreach v_text in array string_to_array(current_setting('queen.grants'), e'\n') loop
        v_privileges := substring(v_text from '(?:GRANT|REVOKE) ([A-Z,]*MAINTAIN[A-Z,]*) ON TABLE');
        if v_privileges is not null and current_setting('server_version_num')::integer < 170000 then
            v_lacks_maintain := true;
            continue when v_privileges = 'MAINTAIN';
            v_text := regexp_replace(v_text, v_privileges, regexp_replace(v_privileges, ',MAINTAIN|MAINTAIN,', ''));
        end if;
        begin
            execute v_text;
        exception when undefined_object then
            if sqlerrm <> all (v_missing) then
                raise warning '%, so its grants are not restored', sqlerrm;
                v_missing := v_missing || sqlerrm;
            end if;
        end;
    end loop;
    if v_lacks_maintain then
        raise warning 'the privilege MAINTAIN is not restored, because it needs PostgreSQL 17';
    end if;
    for v_text in select rolname from pg_roles
        where has_schema_privilege(oid, current_setting('queen.replaced'), 'usage') and not has_schema_privilege(oid, 'queen', 'usage')
    loop
        raise warning 'the backup has no grants for role %, which had access until now: grant them again', v_text;
    end loop;
end $$;
reset role;
END
}

load_archive() {
    local session omitted=(--no-owner --no-acl --no-tablespaces --no-publications)
    # Only PostgreSQL 18 can load the planner's statistics, and analyze_tables replaces them.
    [[ $(as_user "$tools/pg_restore" --help) != *--no-statistics* ]] || omitted+=(--no-statistics)
    grants_sql >"$work/grants.sql" || die "$archive cannot be read"
    open_archive
    exec 7> >(exec "${PSQL[@]}" >/dev/null 6<&- 9>&-)
    session=$!
    children+=("$session")
    # In subshells, because the pipe breaks when psql stops at an error.
    (echo "$BEGIN_SQL" && refuse_hosts_sql && set_aside_sql) >&7 &&
        run_tool archive_sql "${omitted[@]}" <&6 >&7 &&
        (cat "$work/grants.sql" && refuse_hosts_sql) >&7 || return 1
    stage=committing
    (echo 'commit;') >&7 || return 1
    exec 7>&-
    wait "$session" || return 1
    end_children
}

# Copies what applications have pushed since the commit to the old schema. The loaded rows all have the same xmin.
keep_pushes_sql() {
    cat <<END
select string_agg(quote_ident(attname), ', ') as columns, count(*) > 0 as has_outboxes from (
    select attname from pg_attribute
    where attrelid in (to_regclass('queen.outbox'), to_regclass('$replaced.outbox')) and attnum > 0 and not attisdropped
      and attname not in ('id', 'pushed_by')
    group by attname having count(*) = 2) as shared \gset
\if :has_outboxes
lock table queen.queues, queen.outbox;
insert into $replaced.outbox (:columns) select :columns from queen.outbox
where xmin <> (select xmin from queen.schema_migrations order by number limit 1) order by id;
\endif
END
}

put_back() {
    "${PSQL[@]}" >/dev/null <<END
$BEGIN_SQL
select to_regnamespace('$replaced') is not null as committed \gset
\if :committed
$(keep_pushes_sql)
drop schema queen cascade;
alter schema $replaced rename to queen;
\endif
commit;
END
}

drop_replaced() {
    "${PSQL[@]}" >/dev/null <<END
$BEGIN_SQL
select format('drop schema %I cascade', nspname) from pg_namespace where nspname ~ '^queen_replaced_[0-9]+\$' \gexec
commit;
END
}

# A dump has no statistics. An empty table stays without them, or its plans would assume that it stays empty.
analyze_tables() {
    run_tool "${PSQL[@]}" >/dev/null <<END
$BEGIN_SQL
select format('analyze %s', oid::regclass) from pg_class
where relnamespace = 'queen'::regnamespace and relkind = 'r' and pg_relation_size(oid) > 0 \gexec
commit;
END
}

warn_of_maintenance() {
    "${PSQL[@]}" >&2 <<'END'
select format('warning: the backup has maintenance mode on, so %s. To end it, post {"enabled":false} to /api/v1/system/%s', effect, route)
from queen.maintenance_get_v1(),
     lateral (values (push, 'pushes wait in the spool', 'maintenance'), (pop, 'pops find nothing', 'maintenance/pop')) as mode (is_on, effect, route)
where is_on;
END
}

# In the table of contents, a table's line has its catalog (1259), schema, name and owner.
note_omitted_from_restore() {
    sed -En 's/^[0-9]+; 1259 [0-9]+ TABLE (\S+) (.+) \S*$/\1.\2/p' "$work/contents" |
        sed '/^queen\./d' | note_names "$OMITS_TABLES"
    other_tables "${ON_DATABASE[@]}" "$tools/psql" |
        note_names "these tables of the database stay as they were"
}

# An empty run directory for a temporary cluster.
make_copy_directory() {
    local copy=$RUN/$BASE_COPY
    as_user rm -rf "$copy"
    as_user mkdir -p -m 0700 "$copy/postgres"
    as_user touch "$copy/$PLACE_MARKER"
    [ ! -e "$RUN/postgres/programs" ] || as_user cp "$RUN/postgres/programs" "$copy/postgres"
}

remove_copy_directory() {
    [ -e "$RUN/$BASE_COPY" ] || return 0
    stop_cluster
    as_user rm -rf "$RUN/$BASE_COPY"
}

# on_copy CLIENT ARGUMENT...: runs a client on the temporary cluster. PGPORT names its socket.
on_copy() {
    as_user env -i PGHOST="$RUN/$BASE_COPY/postgres" PGPORT="${PGPORT:-}" PGUSER=queen \
        PGDATABASE=queen setpriv --pdeathsig KILL "$tools/$1" "${@:2}"
}

# Sets archive to a dump of the pg_basebackup directory that it names. The server runs on a copy.
dump_base_backup() {
    local copy=$RUN/$BASE_COPY
    [ -f "$archive/PG_VERSION" ] || die "$archive is a directory, but not one of pg_basebackup"
    echo "dumping a copy of the base backup"
    make_copy_directory
    as_user mkdir -m 0700 "$copy/postgres/data"
    # The copy must not follow a primary, or write to the original's WAL archive.
    tar -c -C "$archive" --exclude postgresql.auto.conf --exclude standby.signal . | as_user tar -x --no-overwrite-dir -C "$copy/postgres/data"
    start_cluster "$copy" || die "PostgreSQL does not start on the base backup"
    tools=$("$here/private-postgres.sh" programs "$copy")
    archive=$copy/dump
    run_tool on_copy pg_dump --format=custom --schema=queen --file="$archive" || die "pg_dump failed"
    other_tables on_copy psql | note_names "$OMITS_TABLES"
    other_databases on_copy psql | note_names "the restore omits these databases of the backup"
    stop_cluster
    as_user rm -rf "$copy/postgres"
}

restore_conclude() {
    if [ $stage = restored ]; then
        echo "restored: Queen can be started"
    elif [ $stage = committing ] && ! put_back; then
        echo "the restore is not verified: run it again. The earlier data is in the schema $replaced, if that exists, and else in queen" >&2
    else
        echo "nothing was restored, and the data is as it was" >&2
    fi
    remove_copy_directory
}

# find_starter also removes the shared memory, which would take pushes that the restore undoes for duplicates.
refuse_running() {
    find_starter
    if [ "$starter" = foreground ] && in_container; then
        die "Queen is running. Stop all its containers, and run this command in a new one"
    fi
    case $starter in
    nobody) ;;
    systemd) die "Queen is running. Stop it on every host first: systemctl stop queen.target" ;;
    other) die "Queen is running under another supervisor. Stop it on every host first" ;;
    *) die "Queen is running. Stop it on every host first: $(installed && echo queen || echo make) down" ;;
    esac
}

restore() {
    local source=$archive
    [ -e "$archive" ] || die "cannot read $archive"
    [ -r "$archive" ] || die_of_access "cannot read $archive"
    place_make "$place"
    await_units
    lock
    refuse_running
    installed || copy_programs
    prepare_tools restore_conclude
    # A restore listens nowhere.
    QUEEN_NGINX=false settings_check "$(installed && echo "$here/queenctl" || echo "$RUN/bin/queenctl.program")" --values-only || die "a setting is wrong"
    [ ! -d "$archive" ] || dump_base_backup
    ! cluster_is_needed || start_cluster "$place" ||
        die "the private PostgreSQL does not start. To restore into a new cluster, move $RUN/postgres/data away." \
            "Tables outside the schema queen then stay behind"
    choose_tools "$source"
    if [ -n "$checks_keys" ]; then
        echo "checking the encryption keys"
        refuse_missing_keys
    fi
    echo "loading $source, made on $(sed -n 's/^; Archive created at //p' "$work/contents")"
    load_archive || die "the backup was not loaded"
    echo "verifying it"
    run_tool "${QUEENCTL[@]}" migrate || die "this release cannot use the backup"
    stage=restored
    note_omitted_from_restore || echo "warning: cannot list the tables that the restore omits" >&2
    warn_of_maintenance || true
    drop_replaced || echo "warning: the earlier data is left in the schema $replaced: drop it" >&2
    echo "analyzing the tables"
    analyze_tables || echo "warning: queries may be slow until you run ANALYZE" >&2
    ! spool_has_pushes || echo "This host's spool has pushes. The next start adds them to the restored data."
}
