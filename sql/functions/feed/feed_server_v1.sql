-- feed_server_v1: a value that changes with every restore, failover and restart of PostgreSQL.
--
-- A physical copy has the identity of its original, but another start.
create or replace function queen.feed_server_v1()
returns jsonb
language sql stable
as $$
    select queen.database_identity_v1()
        || to_jsonb(extract(epoch from pg_postmaster_start_time()));
$$;
