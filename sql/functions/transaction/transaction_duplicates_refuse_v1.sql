-- transaction_duplicates_refuse_v1: rolls a transaction back because it has pushed duplicates.
--
-- Parameters: p_all  [push, index, off] of each; NULL = there are none, and nothing happens
-- Raises:     QT001, as of log_transaction_call_v3
create or replace function queen.transaction_duplicates_refuse_v1(p_all jsonb)
returns void
language plpgsql strict
as $$
begin
    raise exception 'a pushed transactionId is in the log already'
        using errcode = 'QT001',
        detail = jsonb_build_object(
            'push', p_all -> 0 -> 0,
            'index', p_all -> 0 -> 1,
            'off', p_all -> 0 -> 2,
            'all', p_all)::text;
end
$$;
