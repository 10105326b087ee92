-- pop_has_labels_v1: a row if a queue has the labels of a pop. A hidden queue has those of its
-- source. The planner inlines the function.
--
-- Parameters: p_namespace, p_task  '' = any
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.pop_has_labels_v1(
    p_queue queen.queues, p_namespace text, p_task text
)
returns setof boolean
language sql stable
as $$
    select true
    where p_namespace in ('', p_queue.namespace) and p_task in ('', p_queue.task)
       or p_queue.filter_of is not null
          and (
              select p_namespace in ('', source.namespace) and p_task in ('', source.task)
              from queen.queues source
              where source.id = p_queue.filter_of
          );
$$;
