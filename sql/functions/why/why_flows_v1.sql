-- why_flows_v1: the findings about a queue's held jobs.
--
-- Tables:     those of job_held_v1 and flows_blocked_v1 (read)
-- Locks:      none
create or replace function queen.why_flows_v1(p_queue text)
returns table (state text, finding json)
language sql stable
as $$
    select 'flow_held',
           json_build_object(
               'state', 'flow_held',
               'count', h.jobs,
               'explanation', format(
                   'Held jobs, which wait for their flow key and do not count as pending: %s%s.',
                   h.jobs,
                   case when h.jobs = queen.flow_count_limit_v1() then ' or more' end),
               'remedy', 'They are released as other jobs of their key end, and after any '
                         'cooldown. Check that those have a consumer in every queue and group, '
                         'that a keeper runs and that timersFireEnabled is on.')
    from queen.job_held_v1(p_queue, queen.flow_count_limit_v1()) as h (jobs)
    where h.jobs > 0
    union all
    select 'flow_blocked',
           json_build_object(
               'state', 'flow_blocked',
               'count', b.keys,
               'flowKey', b.flow_key,
               'explanation', format(
                   'A job of the flow %s has failed, so a job with after: '
                   '"completed" stays held.%s',
                   to_json(b.flow_key),
                   case when b.keys > 1 then ' Other flows are blocked too.' end),
               'remedy', 'Run the dead jobs of the flow again, or run or cancel the held job. '
               'GET /api/v1/flows/:key?state=failed lists the failures.')
    from queen.flows_blocked_v1(p_queue) as b;
$$;
