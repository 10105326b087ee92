-- definition_schedules_merge_v1: merges a definition's schedules into its queue, and stores their
-- digests.
--
-- Parameters: p_last  the digests by key; NULL = the queue has had no definition
--             p_is_start  false = a hand-over or a repeat, which restores no deleted schedule
-- Returns:    as queues_apply_v1
-- Raises:     QS003 if a first tick has passed
-- Tables:     schedules (delete), queue_definitions (update), those of schedule_put_v1
-- Locks:      new schedules; the caller holds the queue and the schedules of both definitions
create or replace function queen.definition_schedules_merge_v1(
    p_queue queen.queues,
    p_last jsonb,
    p_new queen.defined_schedule[],
    p_is_start boolean
)
returns table (kind text, subject text, schedule queen.schedules)
language plpgsql
as $$
declare
    v record;
    v_old queen.schedules;
    v_digest text;
    v_keys text[] := '{}';
    v_digests text[] := '{}';
begin
    for v in
        select *, n.queue is null as is_dropped
        from unnest(p_new) as n
        full join jsonb_each_text(p_last) as l (key, last_digest) using (key)
        order by key
    loop
        select * into v_old from queen.schedule_get_v1(p_queue.name, v.key);
        v_digest := queen.schedule_digest_v1(v_old);
        if v_old.updated_at = v.matched_at then
            null;
        elsif v_old.key is not null
            and p_last is not null
            and v_digest is distinct from v.last_digest
        then
            return query
            select 'warning',
                   format(
                       'schedule "%s" stays as an operator has set it; '
                       'to hand it back to the definition, delete it',
                       v.key),
                   schedule;
            continue when v.is_dropped;
            v_digest := v.last_digest;
        elsif v.is_dropped and v_old.paused then
            return query
            select 'warning',
                   format(
                       'schedule "%s" is no longer defined, but stays while it is paused; '
                       'you can delete it',
                       v.key),
                   schedule;
        elsif v.is_dropped then
            return query
            delete from queen.schedules s
            where s.queue = p_queue.name and s.key = v.key
            returning text 'schedule', s.key, s;
            continue;
        elsif v_old.key is null and p_last ? v.key and not p_is_start then
            -- It stays in the stored definition, so that the next hand-over leaves it too.
            v_digest := v.last_digest;
        else
            select queen.schedule_digest_v1(s)
            into v_digest
            from queen.schedule_put_v1(
                v.queue, v.key, nullif(v.cron, ''), nullif(v.timezone, ''),
                nullif(v.every_seconds, 0), v.partition, v.payload, v.first_at,
                p_skips_overlap => v.skips_overlap) as s;
            if not found then
                raise exception 'the first tick of a schedule has passed' using errcode = 'QS003';
            end if;
            return query select 'schedule', v.key, v_old;
        end if;
        v_keys := v_keys || v.key;
        v_digests := v_digests || v_digest;
    end loop;
    update queen.queue_definitions d
    set schedules = jsonb_object(v_keys, v_digests)
    where d.queue_id = p_queue.id and d.schedules <> jsonb_object(v_keys, v_digests);
end
$$;
