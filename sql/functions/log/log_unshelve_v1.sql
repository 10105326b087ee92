-- log_unshelve_v1: the column `shelved` in any update of a cursor that may let it be claimed
-- earlier.
--
-- Algorithm:  PostgreSQL inlines it, so other cursors pay for one comparison. A trigger would slow
--             every claim and ack.
-- Tables:     those of log_relist_v1
-- Locks:      those of log_relist_v1
create or replace function queen.log_unshelve_v1(p_cursor queen.log_consumers)
returns boolean
language sql
as $$
    select case
        when p_cursor.shelved
            then queen.log_relist_v1(p_cursor.partition_id, p_cursor.consumer_group)
    end;
$$;
