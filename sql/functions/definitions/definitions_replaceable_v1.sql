-- definitions_replaceable_v1: the queues whose definition a worker's own should now replace.
--
-- Returns:    those of p_queues that exist, and for which it is the live worker that started last.
--             A queue that has its definition already is left out.
-- Algorithm:  README.md. Normally each definition has a live, later worker, and no other is read.
-- Tables:     workers, defining_workers, queues, queue_definitions (read)
-- Locks:      none
create or replace function queen.definitions_replaceable_v1(
    p_worker queen.defining_workers, p_queues text[]
)
returns text[]
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_steady_after constant interval := '30 seconds';
    v_state text;
    v_is_steady boolean;
    v_queues text[];
begin
    select w.state,
           coalesce(w.returned_at, w.started_at) < statement_timestamp() - c_steady_after
           and not queen.worker_is_lost_v1(w.seen_at)
    into v_state, v_is_steady
    from queen.workers w
    where w.key = p_worker.key;
    if v_state <> 'working' then
        return '{}';
    end if;

    with others as materialized (
        select u.name, d.*
        from unnest(p_queues) as u (name)
        cross join lateral (select x.id from queen.queues x where x.name = u.name limit 1) as q
        left join lateral (
            select x.worker, x.started_at
            from queen.queue_definitions x
            where x.queue_id = q.id
            limit 1
        ) as d on true
        where d.worker is distinct from p_worker.key
    ), ended as materialized (
        select w.key
        from (select distinct o.worker from others o offset 0) as w (key)
        where not queen.defining_worker_is_live_v1(w.key)
    )
    select array_agg(o.name)
    into v_queues
    from others o
    where case
              when o.started_at is null or o.started_at < p_worker.started_at then true
              when v_is_steady is not true then false
              else o.worker is not null and o.worker in (select e.key from ended e)
          end;
    if v_queues is null then
        return '{}';
    end if;

    return array(
        select unnest(v_queues)
        except
        select unnest(later.queues)
        from queen.defining_workers later
        where later.tenant = p_worker.tenant
          and later.started_at > p_worker.started_at
          and (select w.state = 'working' from queen.workers w where w.key = later.key) is not false
          and queen.defining_worker_is_live_v1(later.key)
    );
end
$$;
