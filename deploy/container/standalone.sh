# shellcheck shell=bash
# The standalone image's database port, and its role for applications. queen.sh sources this file where it is installed.
# Every start sets both up from APP_DATABASE_PASSWORD, so a volume keeps neither an old password nor an open port.

# Before PostgreSQL starts. These rules replace those of initdb, which trust every role on loopback.
standalone_prepare() {
    if [ -z "${APP_DATABASE_PASSWORD:-}" ]; then
        remove "$RUN/postgres/port.conf"
        return 0
    fi
    private_cluster_wanted || die "APP_DATABASE_PASSWORD is for the image's own PostgreSQL: unset it or QUEEN_DATABASE_URL"
    as_user install -d -m 0700 "$RUN/postgres"
    as_user tee "$RUN/postgres/hba.conf" <<<'local all all trust' >/dev/null
    as_user tee "$RUN/postgres/port.conf" >/dev/null <<END
listen_addresses = '$QUEEN_BIND'
hba_file = '$RUN/postgres/hba.conf'
END
}

standalone_sql() {
    as_user psql -X -q -v ON_ERROR_STOP=1 -o /dev/null "$(private_cluster_url)" || die "cannot set up the role app"
}

# After the migration. The port admits the role only once it has its password and grants.
standalone_admit() {
    [ -n "${APP_DATABASE_PASSWORD:-}" ] || return 0
    standalone_sql <<'END'
set client_min_messages = warning;
-- The password must not reach the log.
set log_min_duration_statement = -1;
set log_min_error_statement = panic;
\getenv password APP_DATABASE_PASSWORD
select 'create role app login createdb connection limit 100' where to_regrole('app') is null \gexec
alter role app password :'password';
-- The broker is a superuser here, so it must not find functions that the application creates.
alter role queen set search_path = queen;
grant create on database queen to app;
grant usage, create on schema public to app;
-- pg_dump locks and reads every table of the database.
grant pg_read_all_data to app;
grant usage on schema queen to app;
grant execute on function queen.add, queen.once, queen.push, queen.push_unique, queen.push_flow to app;
END
    as_user tee -a "$RUN/postgres/hba.conf" <<<'host all app all scram-sha-256' >/dev/null
    standalone_sql <<<'select pg_reload_conf()'
    echo "PostgreSQL for applications: port ${PGPORT:-5432}, role app, database queen"
}
