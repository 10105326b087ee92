-- job_letters_acked_v1: job_letters_settle_v1 for the jobs of several cursors.
--
-- Parameters: aligned, one element per job
-- Tables:     log_catalog, log_groups (read), those of job_letters_settle_v1
-- Locks:      those of job_letters_settle_v1
create or replace function queen.job_letters_acked_v1(
    p_partition_ids uuid[], p_groups text[], p_offsets bigint[]
)
returns void
language plpgsql
as $$
begin
    perform queen.job_letters_settle_v1(row(g.*), t.id, t.offsets)
    from (
        select u.id, u.name, array_agg(u.off) as offsets
        from unnest(p_partition_ids, p_groups, p_offsets) as u (id, name, off)
        group by u.id, u.name
    ) as t
    cross join lateral queen.log_catalog_v1(t.id) as k
    cross join lateral queen.log_group_v1(k.queue_id, t.name) as g;
end
$$;
