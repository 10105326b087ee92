-- feed_walk_v1: one step of the walk that puts a tenant's partitions into the backlog.
--
-- Parameters: p_rows  of queues and partitions
-- Returns:    the state afterwards, which the caller stores
-- Tables:     queues, log_catalog (read), those of feed_backlog_add_v1
-- Locks:      none; the caller holds the feed's turn
create or replace function queen.feed_walk_v1(p_state queen.feed_states, p_rows int)
returns queen.feed_states
language plpgsql
as $$
declare
    c_first_id constant uuid := '00000000-0000-0000-0000-000000000000';
    v_page record;
begin
    while p_state.walk_queue_id is not null and p_rows > 0 loop
        if exists (select from queen.feed_queue_v1(p_state.tenant, p_state.walk_queue_id)) then
            v_page := queen.log_walk_page_v1(
                p_state.walk_queue_id, p_state.walk_partition_id, p_rows);
            p_state.backlog_from := least(
                p_state.backlog_from, queen.feed_backlog_add_v1(p_state.tenant, v_page.ids));
            p_state.walk_partition_id := v_page.next_id;
            exit when v_page.next_id is not null;
            p_rows := p_rows - cardinality(v_page.ids);
        end if;
        p_rows := p_rows - 1;
        p_state.walk_partition_id := c_first_id;
        p_state.walk_queue_id := (
            select queues.id
            from queen.queues
            where queues.id > p_state.walk_queue_id
            order by queues.id
            limit 1
        );
    end loop;
    return p_state;
end
$$;
