-- flow_counts_v1: the counts of GET /api/v1/flows/:key.
--
-- Parameters: p_key  a stored name
-- Tables:     flow_jobs, outbox (read)
-- Locks:      none
create or replace function queen.flow_counts_v1(p_key text)
returns json
language plpgsql stable
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    c_most constant bigint := queen.flow_count_limit_v1();
    c_held constant bigint := (
        select count(*)
        from (select from queen.flow_rows_v2(p_key, 'held', p_limit => c_most)
              union all
              select from queen.outbox o
              where o.flow is not null and (o.flow ->> 'key') collate "C" = queen.name_plain_v1(p_key)
                and queen.name_tenant_v1(o.queue) = queen.name_tenant_v1(p_key)
              limit c_most) as h);
    c_open constant bigint := (select count(*) from queen.flow_rows_v2(p_key, 'open', p_limit => c_most));
    c_failed constant bigint := (select count(*) from queen.flow_rows_v2(p_key, 'failed', p_limit => c_most));
begin
    return json_strip_nulls(json_build_object(
        'key', queen.name_plain_v1(p_key), 'held', c_held, 'open', c_open, 'failed', c_failed,
        'atLeast', array(select v.state
                         from (values ('held', c_held), ('open', c_open), ('failed', c_failed)) as v (state, jobs)
                         where v.jobs = c_most)));
end
$$;
