-- flow_watch_v1: the list of a running job that is past its first second (README.md).
--
-- Tables:     flow_jobs (read)
-- Locks:      none
create or replace function queen.flow_watch_v1(p_job queen.flow_jobs, p_now timestamptz)
returns text
language plpgsql stable
as $$
declare
    v_next record;
begin
    select h.kind, h.due_at into v_next from queen.flow_rows_v1(p_job.key, 'held', 1, 2, 1) as h;
    if v_next.kind = 2 and v_next.due_at <= p_now then
        if p_job.message_id = (select o.message_id from queen.flow_rows_v1(p_job.key, 'open', 0, 2, 1) as o) then
            return 'final';
        end if;
    end if;
    return case when v_next.kind = 1 and v_next.due_at <= p_now then 'place' else 'rest' end;
end
$$;
