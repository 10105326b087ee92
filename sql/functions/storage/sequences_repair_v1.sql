-- sequences_repair_v1: raises the sequences of sequences_behind_v1, and returns them.
--
-- Algorithm:  it runs as the owner, because the broker's role may not set sequences. An empty
--             database does not count as checked, because it may be the target of a move. A start
--             does not wait for a standby to record the check.
-- Tables:     system_state (insert, update), queues, kv, those of sequences_behind_v1 (read)
-- Locks:      that row of system_state; the caller holds the lock of migrate
create or replace function queen.sequences_repair_v1()
returns table (sequence regclass, reached bigint, needed bigint)
language plpgsql
security definer
set search_path = pg_catalog, pg_temp
as $$
begin
    for sequence, reached, needed in select * from queen.sequences_behind_v1() loop
        perform setval(sequence, greatest(needed, nextval(sequence)));
        return next;
    end loop;
    if current_setting('transaction_read_only') = 'off'
        and (exists (select from queen.queues) or exists (select from queen.kv))
        and not exists (
            select
            from queen.system_state s
            where s.key = 'sequences_checked' and s.value = queen.database_identity_v1()
        )
    then
        set local synchronous_commit = local;
        insert into queen.system_state (key, value)
        values ('sequences_checked', queen.database_identity_v1())
        on conflict (key)
        do update
        set value = excluded.value, updated_at = now();
    end if;
end
$$;
