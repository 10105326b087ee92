// The schema and its record of migrations and functions.

/* The schema then appears to be at version 1. */
export const forgetMigrations = (instance) => instance.psql('delete from queen.schema_migrations where number > 1');

/* The next migration has to replace a function. */
export const OUTDATE_FUNCTION = "update queen.function_files set checksum = 'old' where name = 'uuid_v7_v1.sql'";

/* Statements that only the schema's owner may run. */
export const SCHEMA_CHANGES = ['create table queen.t ()', 'alter table queen.kv add n int', 'truncate queen.kv', 'drop function queen.uuid_v7_v1',
    'delete from queen.schema_migrations'];
export const RECORD_CHANGES = ['queen.schema_migrations', 'queen.function_files']
    .flatMap((table) => [`insert into ${table} default values`, `update ${table} set name = name`, `delete from ${table}`]);

/* Each creates another program's schema queen, with a table that is named like one of the broker's. */
export const FOREIGN_SCHEMAS = ['queues', 'schema_migrations'].map((table) => ({ table, create: `create schema queen; create table queen.${table} (id int)` }));

/* SQL that makes one migration of an empty database take at least this long. */
export const slowMigrationSql = (seconds) => `create function public.slow() returns event_trigger language plpgsql as $$ begin
        if current_query() like '%create table queen.log_groups%' and to_regclass('queen.log_groups') is null then perform pg_sleep(${seconds}); end if;
    end $$;
    create event trigger slow on ddl_command_start execute function public.slow()`;
