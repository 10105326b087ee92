-- flow_queue_check_v1: raises 22023 unless a queue takes jobs, or will once a push has created it.
--
-- Parameters: p_creates_jobs  the push would create it as a job queue, whatever the default profile
--                 is
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.flow_queue_check_v1(
    p_queue text, p_creates_jobs boolean default false
)
returns void
language plpgsql stable
as $$
begin
    if queen.queue_spread_v1(p_queue) >= 0 then
        if p_creates_jobs
            and not exists (select from queen.queues q where q.name = p_queue collate "default")
        then
            return;
        end if;
        raise exception 'flow needs a job queue, and "%" is none: '
            'configure it with the profile "jobs" first',
            queen.name_plain_v1(p_queue)
            using errcode = '22023';
    end if;
end
$$;
