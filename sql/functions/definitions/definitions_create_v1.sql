-- definitions_create_v1: creates the missing ones among the queues of some definitions.
--
-- Parameters: p_queues, p_options  distinct names, and a JSON object for each
--             p_may_configure      false = the caller may only push, so encryptionEnabled is the
--                 only option to be set
--             p_locks_all          it locks every queue that exists, not only the bare ones
--             p_admin              as of configure_v2
-- Returns:    as queues_apply_v1
-- Algorithm:  if the options would delete jobs of a bare queue, a caller who is no admin sets
--             all but the limits. A refusal would fail every add of the task.
-- Raises:     as queue_file_options_v1, and 22023 for the option from; also for a queue that exists
-- Tables:     those of job_queue_create_v1
-- Locks, in order: new queues by name, existing ones FOR UPDATE by id
create or replace function queen.definitions_create_v1(
    p_queues text[],
    p_options text[],
    p_may_configure boolean,
    p_locks_all boolean default false,
    p_admin boolean default false
)
returns table (
    queue_name text,
    kind text,
    subject text,
    old_value text,
    new_value text,
    schedule queen.schedules
)
language plpgsql
as $$
declare
    v_options jsonb;
    v_withheld text[];
    v_created record;
begin
    for queue_name, v_options in
        select u.name, queen.queue_file_options_v1(u.name, u.options)
        from unnest(p_queues, p_options) as u (name, options)
        order by (select q.id from queen.queues q where q.name = u.name) nulls first, u.name
    loop
        if v_options ? 'from' then
            raise exception 'queue "%": options: from does not belong in a definition; '
                'set it with configure or a queue file',
                left(queen.name_plain_v1(queue_name), 64)
                using errcode = '22023';
        end if;
        perform
        from queen.queues q
        where p_locks_all and q.name = queue_name
        for update;
        v_withheld := array(select jsonb_object_keys(v_options - 'encryptionEnabled'));
        if p_may_configure then
            begin
                select * into v_created
                from queen.job_queue_create_v1(queue_name, v_options, p_admin);
                v_withheld := '{}';
            exception when sqlstate '22L01' then
                v_withheld := array(
                    select listed.option
                    from unnest(v_withheld) as listed (option)
                    where listed.option = any (queen.options_deleting_v1()));
            end;
        end if;
        if not p_may_configure or v_withheld <> '{}' then
            select * into v_created
            from queen.job_queue_create_v1(queue_name, v_options - v_withheld);
        end if;
        if v_created.changed is null then
            return query
            select queue_name, 'warning', 'option "enforce" is unknown and was ignored', '',
                   null::text, null::queen.schedules
            where v_options ? 'enforce';
            continue;
        end if;
        return query
        select queue_name, r.*, '', null::text, null::queen.schedules
        from (
            values ('queue', ''), ('audit', array_to_string(v_created.changed, ','))
            union all
            select 'warning', jsonb_array_elements_text(v_created.warnings)
            union all
            select 'warning',
                   format(
                       'this token cannot set %s, so the defaults apply until a worker starts',
                       array_to_string(v_withheld, ', '))
            where v_withheld <> '{}'
        ) as r;
    end loop;
end
$$;
