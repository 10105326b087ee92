-- ephemeral_ack_v1: completes messages of a group, or makes them due for redelivery.
--
-- Parameters: p_ids, p_completed  aligned
-- Returns:    the answer of POST /api/v1/ephemeral/ack
-- Tables:     ephemeral_leases (update), those of ephemeral_finish_v1
-- Locks:      the queue's row
create or replace function queen.ephemeral_ack_v1(
    p_name text, p_group text, p_ids text[], p_completed boolean[]
)
returns text
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_retry_limit constant int := queen.ephemeral_options_v1(p_name) -> 'retryLimit';
    v_id uuid;
    v_results text;
    v_finished bigint[];
    v_failed bigint[];
    v_seq bigint;
    v_exhausted int;
begin
    update queen.ephemeral_queues q
    set used_at = now()
    where q.name = p_name
    returning q.id
    into v_id;
    select string_agg(
               format(
                   '{"id":%s,"outcome":"%s"}', to_json(a.id),
                   case
                       when l.seq is not null
                           then case
                               when a.completed or l.is_last then 'acked'
                               else 'redelivered'
                           end
                       when a.seq is not null and a.epoch is distinct from v_id::text then 'stale'
                       else 'unknown'
                   end),
               ',' order by a.ord),
           array_agg(l.seq) filter (where l.seq is not null and (a.completed or l.is_last)),
           array_agg(l.seq) filter (where not a.completed and not l.is_last),
           count(distinct l.seq) filter (where not a.completed and l.is_last)
    into v_results, v_finished, v_failed, v_exhausted
    from (
        select u.*,
               split_part(u.id, ':', 2) as epoch,
               case
                   when u.id ~ '^e:.+:.+:[0-9]{1,18}$' then split_part(u.id, ':', -1)::bigint
               end as seq
        from unnest(p_ids, p_completed) with ordinality as u (id, completed, ord)
    ) as a
    left join lateral (
        select x.seq, x.attempts + 1 >= c_retry_limit as is_last
        from queen.ephemeral_leases x
        where a.epoch = v_id::text
          and x.queue_id = v_id
          and x.seq = a.seq
          and x.consumer_group = p_group
        limit 1
    ) as l on true;
    foreach v_seq in array coalesce(v_failed, '{}') loop
        update queen.ephemeral_leases l
        set expires_at = '-infinity'
        where l.queue_id = v_id and l.seq = v_seq and l.consumer_group = p_group;
    end loop;
    perform queen.ephemeral_finish_v1(v_id, p_group, v_finished, v_exhausted);
    return format('{"results":[%s]}', v_results);
end
$$;
