-- flow_rows_v2: a key's rows in one state, in the order of their release.
--
-- Parameters: p_only_after  only the jobs with `after`, which come last
-- Tables:     flow_jobs (read)
-- Locks:      none
create or replace function queen.flow_rows_v2(
    p_key text, p_state text, p_limit bigint, p_only_after boolean default false
)
returns setof queen.flow_jobs
language sql stable
as $$
    select f.*
    from queen.flow_jobs f
    where f.key = p_key collate "C"
      and f.state = p_state collate "C"
      and f.kind >= queen.flow_kind_v1(case when p_only_after then '["after"]'::jsonb end)
    order by f.kind, f.due_at, coalesce(f.turn_id, f.message_id)
    limit p_limit;
$$;
