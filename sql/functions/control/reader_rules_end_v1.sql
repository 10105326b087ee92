-- reader_rules_end_v1: the epoch from which a reader's current options apply to one of its sources.
--
-- Returns:    NULL = they apply to all messages
-- Tables:     reader_rules (read)
-- Locks:      none
create or replace function queen.reader_rules_end_v1(p_group_id bigint)
returns bigint
language plpgsql stable
as $$
begin
    return (
        select max(rule.until_epoch) from queen.reader_rules rule where rule.group_id = p_group_id
    );
end
$$;
