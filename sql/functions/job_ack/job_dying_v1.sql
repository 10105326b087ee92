-- job_dying_v1: the rows that an ack under retryMode "later" has left for job_dead_letters_v1, as
-- [{"off","hash"}]; NULL = none.
--
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.job_dying_v1(p_partition_id uuid, p_worker text)
returns jsonb
language plpgsql stable
as $$
begin
    return (
        select jsonb_agg(
            jsonb_build_object('off', j."offset", 'hash', encode(j.hash, 'hex'))
            order by j."offset")
        from queen.jobs_leased_v1(p_worker) as j
        where j.partition_id = p_partition_id
    );
end
$$;
