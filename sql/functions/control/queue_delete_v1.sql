-- queue_delete_v1: queue_delete_v2 without a count.
create or replace function queen.queue_delete_v1(p_queue text)
returns boolean
language plpgsql
as $$
begin
    return (queen.queue_delete_v2(p_queue, null, null, null)).existed;
end
$$;
