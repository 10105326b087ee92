-- log_auto_ack_check_v1: stops an autoAck pop from committing messages that the worker may be
-- unable to decrypt.
--
-- Parameters: p_blob  a segment that the pop serves
-- Returns:    true
-- Raises:     QE001 if it has the mark of an encrypted payload (app/log/segment.h); the worker then
--             takes a lease.
--             The mark can be anywhere, because timers that fire together are concatenated.
create or replace function queen.log_auto_ack_check_v1(p_blob bytea)
returns boolean
language plpgsql immutable
as $$
begin
    if position(e'\\x28b52ffd2000010000'::bytea in p_blob) > 0 then
        raise exception 'autoAck of encrypted messages needs a lease' using errcode = 'QE001';
    end if;
    return true;
end
$$;
