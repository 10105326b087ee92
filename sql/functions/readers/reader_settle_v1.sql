-- reader_settle_v1: deletes the earlier rules of a place once no message needs them. A place whose
-- source is no longer listed goes with them.
--
-- Parameters: p_source  the stored name; p_epoch  of reader_rules_end_v1
-- Algorithm:  if a lock is refused, a later claim tries again.
-- Tables:     reader_rules (delete), queue_sources, those of reader_lags_v1 and reader_unlink_v1
-- Locks, in order: for a place that goes, that of readers_turn_v1; the row of queue_sources, its
--             rules, those of reader_unlink_v1. It waits at most 0.2 s for each.
create or replace function queen.reader_settle_v1(p_group_id bigint, p_source text, p_epoch bigint)
returns void
language plpgsql
set lock_timeout = '200ms'
as $$
declare
    v_link queen.queue_sources;
begin
    select * into v_link from queen.queue_sources link where link.group_id = p_group_id;
    if not found or queen.reader_lags_v1(v_link, p_epoch) then
        return;
    end if;
    perform queen.readers_turn_v1(p_source) where v_link.is_leaving;
    select *
    into v_link
    from queen.queue_sources link
    where link.group_id = p_group_id
    for no key update;
    delete from queen.reader_rules rule
    where rule.group_id = p_group_id and rule.until_epoch <= p_epoch;
    if v_link.is_leaving and queen.reader_rules_end_v1(p_group_id) is null then
        perform queen.reader_unlink_v1(v_link);
    end if;
exception when lock_not_available then
    return;
end
$$;
