-- why_flows_paused_v1: a finding for each queue in which a pause stops jobs that this queue's held
-- jobs wait for.
--
-- Algorithm:  it reads up to 10,000 released jobs in each queue of the tenant that has a pause, and
--             ends after ten findings. A job that is running, or that the paused group has ended,
--             is not stopped.
-- Tables:     queues, flow_jobs, log_jobs, those of job_held_v1 and present_cursors_v1 (read)
-- Locks:      none
create or replace function queen.why_flows_paused_v1(p_queue text)
returns table (finding json)
language plpgsql stable
rows 1
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_left int := 10;
    v_paused queen.queues;
begin
    if queen.job_held_v1(p_queue, 1) = 0 then
        return;
    end if;
    for v_paused in
        select *
        from queen.queues q
        where (q.paused or q.paused_groups <> '{}')
          and queen.name_tenant_v1(q.name) = queen.name_tenant_v1(p_queue)
        order by q.name
    loop
        select json_build_object(
            'state', 'flow_paused',
            'queue', o.name,
            'flowKey', queen.name_plain_v1(j.key),
            'groups', array_remove(array[g.name], null),
            'explanation', format(
                'Held jobs of the flow %s wait for its jobs in %s, %s is paused.',
                to_json(queen.name_plain_v1(j.key)), o.words,
                case
                    when v_paused.paused then 'which'
                    when g.name = '__QUEUE_MODE__' then 'whose default group'
                    else coalesce('whose group ' || g.name, 'where a group')
                end),
            'remedy', 'Resume it, or cancel those jobs. They keep their places in the '
                      'flow during a pause.')
        into finding
        from (
            select f.key, f.state, f.partition_id, f."offset"
            from queen.flow_jobs f
            where f.partition_id = queen.job_partition_of_v1(v_paused.id) and f."offset" is not null
            order by f."offset" desc
            limit queen.flow_count_limit_v1()
        ) as j
        cross join lateral (
            select
            from queen.flow_jobs h
            where h.queue = p_queue
              and h.key = j.key
              and h.state = 'held'
              and h.kind > 0
              and h.due_at <= now()
              and (h.deliver_at > now()) is not true
              and j.state = 'open'
            limit 1
        ) as awaited
        cross join lateral (
            select c.consumer_group
            from queen.log_partition_v1(j.partition_id) as p
            left join lateral queen.present_cursors_v1(row(p.*)) as c on true
            where queen.claim_pause_v1(v_paused, c.consumer_group) is not null
              and coalesce(
                  (
                      select queen.job_state_v1(r, now()) in ('ready', 'retrying')
                      from queen.job_row_v1(c.group_id, p.id, j."offset") as r
                  ),
                  j."offset" > c.committed, true)
            limit 1
        ) as stopped
        cross join queen.why_queue_words_v1(v_paused.name) as o
        left join lateral (select stopped.consumer_group) as g (name)
            on v_paused.paused is not true and o.name is not null
        limit 1;
        continue when not found;
        return next;
        v_left := v_left - 1;
        exit when v_left = 0;
    end loop;
end
$$;
