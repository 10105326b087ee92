-- jobs_early_check_v1: raises 22023 if group 0 would have more rows than the first pop of a group
-- can copy in good time.
create or replace function queen.jobs_early_check_v1(p_rows bigint)
returns void
language plpgsql
as $$
declare
    c_most constant int := 100000;
begin
    if p_rows > c_most then
        raise exception 'consumerGroup is required: at most % jobs can be cancelled for groups '
            'that do not exist yet. Name the group that will read the queue, or clear the queue.',
            c_most
            using errcode = '22023';
    end if;
end
$$;
