-- job_result_refuse_v1: refuses a result in plain text for an encrypted queue.
--
-- Raises:     QE002, always. The message is the queue's name (app/worker/access/key_guard.h).
-- Tables:     none
-- Locks:      none
create or replace function queen.job_result_refuse_v1(p_queue text)
returns bytea
language plpgsql stable
as $$
begin
    raise exception '%', queen.name_plain_v1(p_queue) using errcode = 'QE002';
end
$$;
