-- flow_cursor_moved_v1: what a seek or a position does to the flows of a job partition (README.md).
-- Call it after the move, and before flow_skips_note_v1.
--
-- Parameters: p_before  the cursor's committed offset before the move
-- Raises:     as flow_jobs_rewind_v1
-- Algorithm:  flows do not wait for an absent group, so it must take no place.
-- Tables:     those of the functions called
-- Locks:      those of the functions called; the caller holds the cursor
create or replace function queen.flow_cursor_moved_v1(
    p_group queen.log_groups, p_partition_id uuid, p_before bigint
)
returns void
language plpgsql
as $$
declare
    v_at record;
begin
    if not queen.job_cursor_is_v1(p_partition_id, p_group.consumer_group)
        or queen.group_is_absent_v1(p_group.queue_id, p_group.consumer_group)
    then
        return;
    end if;
    v_at := queen.job_position_v1(p_group, p_partition_id, now());

    -- 1. Give up the rewound jobs that the move has passed.
    perform queen.flow_replays_delete_v1(p_group, p_partition_id, v_at.committed);
    if v_at.committed >= p_before then
        return;
    end if;

    -- 2. Restore the marks that the move has deleted. Then hold and mark the other jobs.
    perform queen.flow_replays_mark_v1(p_group, p_partition_id, v_at.committed + 1);
    perform queen.flow_jobs_rewind_v1(p_group, p_partition_id, v_at.committed + 1, p_before);
    perform queen.flow_replays_mark_v1(p_group, p_partition_id, v_at.committed + 1);
end
$$;
