-- filter_source_changed_v1: the trigger that keeps hidden queues in line with their source.
--
-- Tables:     those of filter_follow_v1
-- Locks:      those of filter_follow_v1
create or replace function queen.filter_source_changed_v1()
returns trigger
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
begin
    perform queen.filter_follow_v1(new);
    return null;
end
$$;

create or replace trigger filter_source_changed after update on queen.queues for each row
when (new.filtered_groups is not null)
execute function queen.filter_source_changed_v1();
