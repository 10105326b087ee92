-- flow_turn_beside_v1: the turn_id of a job that takes over another's turn. Only the random end
-- differs.
--
-- Returns:    NULL for no job
create or replace function queen.flow_turn_beside_v1(p_job queen.flow_jobs)
returns uuid
language sql volatile
as $$
    select (left(coalesce(p_job.turn_id, p_job.message_id)::text, 24)
                || right(gen_random_uuid()::text, 12))::uuid;
$$;
