-- generation_now_v1: the generation into which this transaction moves a schedule or a unique key
-- (log/README.md).
create or replace function queen.generation_now_v1()
returns bigint
language sql stable
as $$
    select pg_current_xact_id()::text::bigint / 8;
$$;
