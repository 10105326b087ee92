-- flow_rows_v1: a key's rows in one state and a range of kinds, in the order of their release.
--
-- Tables:     flow_jobs (read)
-- Locks:      none
create or replace function queen.flow_rows_v1(p_key text, p_state text, p_from_kind int, p_upto_kind int,
                                              p_limit bigint)
returns setof queen.flow_jobs
language sql stable
as $$
    select f.* from queen.flow_jobs f
    where f.key = p_key collate "C" and f.state = p_state collate "C" and f.kind between p_from_kind and p_upto_kind
    order by f.kind, f.due_at, f.message_id limit p_limit;
$$;
