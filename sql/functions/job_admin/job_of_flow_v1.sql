-- job_of_flow_v1: the job of a row of flow_jobs, with the columns of job_page_v1.
--
-- Returns:    one row. Its status has the queue and a group: one in which the job is unfinished, or
--             else has failed.
--             A job of which nothing else is left is cancelled with the reason purged, and has no
--             message.
-- Tables:     queues, those of the functions called (read)
-- Locks:      none
create or replace function queen.job_of_flow_v1(
    p_job queen.flow_jobs,
    p_now timestamptz,
    out source text,
    out status text,
    out partition_id uuid,
    out created_at timestamptz,
    out blob bytea,
    out index int,
    out txn bytea,
    out payload bytea
)
language plpgsql stable
as $$
#variable_conflict use_variable
declare
    c_order constant text[] :=
        '{running, retrying, ready, scheduled, held, dead, cancelled, completed}';
    c_queue_id constant uuid := (
        select q.id
        from queen.queues q
        where q.name = p_job.queue collate "default"
    );
    v_id uuid := case when p_job."offset" is null then p_job.message_id else p_job.partition_id end;
    c_number constant bigint := coalesce(
        p_job."offset", queen.job_number_v1(coalesce(p_job.deliver_at, p_job.due_at)));
    v_shown record;
begin
    source := case
        when p_job."offset" is not null then 'log'
        when p_job.state = 'failed' then 'cancelled'
        else 'timer'
    end;
    select m.member, g.consumer_group, s.letter_id
    into v_shown
    from (select) as one
    left join queen.job_groups_v1(c_queue_id) as g on true
    cross join lateral (
        select queen.job_group_v1(c_queue_id, g.consumer_group) as member offset 0
    ) as m
    cross join lateral queen.job_status_v1(m.member, source, v_id, c_number, p_now) as s
    where s.state is not null
      and (source <> 'log' or c_queue_id = (select k.queue_id from queen.log_catalog_v1(v_id) as k))
    order by array_position(c_order, s.state), s.reason, g.id
    limit 1;
    if found then
        if v_shown.letter_id is not null then
            select 'letter', v_shown.letter_id into source, v_id;
        end if;
        status := queen.job_json_v1(v_shown.member, source, v_id, c_number, p_now);
        select m.partition_id, m.created_at, m.blob, m.index, m.txn, m.payload
        into partition_id, created_at, blob, index, txn, payload
        from queen.job_message_v1(v_shown.member, source, v_id, c_number) as m;
    else
        status := queen.json_extend_v1(
            json_build_object(
                'state', 'cancelled',
                'attempts', null,
                'lastError', null,
                'reason', 'purged',
                'canCancel', false,
                'endedAt', queen.time_text_v1(p_job.ended_at)::json),
            queen.job_flow_v1('cancelled', p_job.message_id, null, null));
    end if;
    if blob is null and txn is null then
        select 'log', convert_to(coalesce(p_job.job_id, p_job.timer_key), 'UTF8') into source, txn;
    end if;
    status := queen.json_extend_v1(
        json_build_object(
            'queue', queen.name_plain_v1(p_job.queue),
            'consumerGroup', v_shown.consumer_group),
        status::json);
end
$$;
