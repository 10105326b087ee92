-- filter_source_changed_v1: the trigger that keeps hidden queues in line with their source.
--
-- Tables:     queues (read), those of filter_follow_v1
-- Locks:      those of filter_follow_v1
create or replace function queen.filter_source_changed_v1()
returns trigger
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
begin
    if exists (select from queen.queues where queues.filter_of = new.id) then
        perform queen.filter_follow_v1(new);
    end if;
    return null;
end
$$;

create or replace trigger filter_source_changed after update on queen.queues for each row
when (new.filter_of is null)
execute function queen.filter_source_changed_v1();
