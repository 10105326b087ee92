-- flow_keys_with_v1: the rows of some keys, with changes added. Their floors may lie before their
-- first jobs.
--
-- Parameters: p_keys  distinct; p_changes  of those keys
-- Returns:    written_at  of the stored row; NULL = there is none
-- Tables:     flow_keys (read)
-- Locks:      none
create or replace function queen.flow_keys_with_v1(p_keys text[], p_changes queen.flow_changes[])
returns setof queen.flow_keys
language sql stable
as $$
    select p.key, max(p.written_at), sum(p.open)::bigint, sum(p.cooling)::bigint,
           sum(p.resting)::bigint, sum(p.delayed)::bigint, min(p.limited_due_at),
           min(p.limited_id::text collate "C")::uuid,
           min(p.final_due_at), min(p.final_id::text collate "C")::uuid, min(p.rests_since)
    from (
        select k.*
        from unnest(p_keys) as u (key), queen.flow_key_v1(u.key) as k
        union all
        select c.key, null, c.open, c.cooling, c.resting, c.delayed,
               case when h.is_limited then c.due_at end,
               case when h.is_limited then c.message_id end,
               case when h.is_final then c.due_at end,
               case when h.is_final then c.message_id end,
               c.rests_since
        from unnest(p_changes) as c,
             lateral (
                 select c.held_kind = queen.flow_kind_v1('["concurrency"]') as is_limited,
                        c.held_kind = queen.flow_kind_v1('["after"]') as is_final
             ) as h
    ) as p
    group by p.key;
$$;
