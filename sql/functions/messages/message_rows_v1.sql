-- message_rows_v1: what the rows of log_jobs say about one message. Always one row.
--
-- Parameters: the last three from log_progress_v1
-- Returns:    status      for message_status_v1; NULL = the cursors decide. It is cancelled once no
--                 group that counts awaits it.
--             unconsumed  named groups that have passed it without consuming it
--             lease_expires_at  of the queue mode
--             failures, last_error, facts  of the open row with the most deliveries. facts: JSON
--                 members for the answer
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.message_rows_v1(
    p_partition_id uuid,
    p_offset bigint,
    p_group_ids bigint[],
    p_positions bigint[],
    p_queue_mode_id bigint
)
returns table (
    status text,
    unconsumed int,
    lease_expires_at timestamptz,
    failures int,
    last_error text,
    facts json
)
language sql stable
as $$
    select t.status, t.unconsumed, t.lease_expires_at, (t.job).failures, (t.job).last_error,
           queen.job_facts_json_v1(t.job)
    from (
        select case
                   when bool_or(s.state = 'running') then 'processing'
                   when bool_or(s.state = 'retrying') then 'retrying'
                   when bool_or(s.state = 'ready') then 'pending'
                   when bool_or(j.due_at = 'infinity')
                       and not bool_or(
                           s.state is null
                           and g.committed < p_offset
                           and (g.id = p_queue_mode_id) is not false)
                       then min(s.state)
               end as status, -- cancelled before completed
               count(nullif(s.state, 'completed'))
                   filter (
                       where g.committed >= p_offset
                         and g.id is distinct from p_queue_mode_id)::int as unconsumed,
               max(j.due_at)
                   filter (
                       where s.state = 'running' and g.id = p_queue_mode_id) as lease_expires_at,
               (array_agg(j order by j.attempts desc, j.due_at)
                    filter (where j.due_at < 'infinity'))[1] as job
        from unnest(p_group_ids, p_positions) as g (id, committed)
        left join lateral queen.job_row_v1(g.id, p_partition_id, p_offset) as j on true
        cross join lateral (select queen.job_state_v1(j, statement_timestamp()) as state) as s
    ) as t;
$$;
