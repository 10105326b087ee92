-- database_identity_v1: a value that differs in any copy of the schema, except on a physical
-- standby.
create or replace function queen.database_identity_v1()
returns jsonb
language sql stable
as $$
    select jsonb_build_array(
        s.system_identifier::text, d.oid, 'queen.log_groups_id_seq'::regclass::oid)
    from pg_control_system() as s, pg_database d
    where d.datname = current_database();
$$;
