-- reader_count_v1: adds a batch to the counts of a reading queue.
--
-- Parameters: as of reader_commit_v1
-- Algorithm:  pushes and every round of the keeper read queue_sources, whose key has no generation.
--             So a batch changes that row only if it has a duplicate.
-- Tables:     queue_sources (update), reader_counts (insert, update)
-- Locks:      the row of queue_sources, which also guards that of reader_counts
create or replace function queen.reader_count_v1(
    p_group_id bigint,
    p_condition_version int,
    p_counted int,
    p_matched int,
    p_duplicates bigint
)
returns void
language plpgsql
as $$
declare
    v_link queen.queue_sources;
    v_before record;
begin
    select *
    into v_link
    from queen.queue_sources link
    where link.group_id = p_group_id
    for no key update;
    if not found then
        return;
    end if;
    if p_duplicates > 0 then
        update queen.queue_sources link
        set duplicates = link.duplicates + p_duplicates
        where link.group_id = p_group_id;
    end if;
    if p_condition_version <> v_link.condition_version then
        return;
    end if;
    v_before := queen.reader_counts_v1(v_link);
    if v_before.generation = 0 then
        insert into queen.reader_counts (group_id, generation, condition_version, judged, matched)
        values (p_group_id, 1, v_link.condition_version, p_counted, p_matched);
    else
        update queen.reader_counts counts
        set generation = counts.generation + 1,
            condition_version = v_link.condition_version,
            judged = v_before.judged + p_counted,
            matched = v_before.matched + p_matched
        where counts.group_id = p_group_id and counts.generation = v_before.generation;
    end if;
end
$$;
