-- log_spared_changed_v1: updates the catalog after a change of a partition that retention has
-- spared at some time (sql/functions/retention/README.md).
--
-- Algorithm:  the partition returns to retention's list if its oldest segment has changed, or if a
--             push has reached spared_until.
-- Tables:     log_spared (delete), log_catalog (update)
-- Locks:      the log_catalog row; the caller holds the partition
create or replace function queen.log_spared_changed_v1(
    p_old queen.log_partitions, p_new queen.log_partitions
)
returns void
language plpgsql
as $$
declare
    v_listed_at timestamptz;
begin
    if p_new.last_offset >= p_old.spared_until
        or p_new.log_start <> p_old.log_start
        or p_new.oldest_live_at is distinct from p_old.oldest_live_at
    then
        delete from queen.log_spared spared where spared.partition_id = p_new.id;
        v_listed_at := p_new.oldest_live_at;
    elsif not exists (select from queen.log_spared spared where spared.partition_id = p_new.id) then
        v_listed_at := p_new.oldest_live_at;
    end if;

    update queen.log_catalog catalog
    set oldest_live_at = v_listed_at, oldest_txn_at = p_new.oldest_txn_at
    where catalog.id = p_new.id
      and (catalog.oldest_live_at, catalog.oldest_txn_at)
          is distinct from (v_listed_at, p_new.oldest_txn_at);
end
$$;
