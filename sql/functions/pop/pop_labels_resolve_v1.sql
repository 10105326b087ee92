-- pop_labels_resolve_v1: subscribes a waiting poll's group to its labels, and lists their queues.
--
-- Parameters: as label_subscribe_v1; p_limit  the most queues to return
-- Returns:    as pop_labelled_queues_v1
-- Tables:     those of label_subscribe_v1 and pop_labelled_queues_v1
-- Locks:      those of label_subscribe_v1
create or replace function queen.pop_labels_resolve_v1(
    p_namespace text, p_task text, p_group text, p_sub_mode text, p_sub_from text, p_limit int
)
returns table (name text, rank int)
language plpgsql
as $$
begin
    perform queen.label_subscribe_v1(p_namespace, p_task, p_group, p_sub_mode, p_sub_from);
    return query select * from queen.pop_labelled_queues_v1(p_namespace, p_task, p_group, p_limit);
end
$$;
