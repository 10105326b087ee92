-- sqs_option_changed_v1: the trigger that checks the option sqs, which configure and apply can also
-- write.
--
-- Algorithm:  an attribute that keeps its value is not checked again, so a caller without access to
--             the dead-letter queue can change the others.
-- Raises:     SQLSTATE 22023, with a text that starts with the option's name
-- Locks:      none
create or replace function queen.sqs_option_changed_v1()
returns trigger
language plpgsql
as $$
declare
    v_name text;
    v_value text;
begin
    if exists (
            select
            from jsonb_each(new.sqs) as e
            where e.key not in ('attributes', 'tags') or jsonb_typeof(e.value) <> 'object'
        )
    then
        raise data_exception using message = 'it may only have the objects attributes and tags';
    end if;
    perform queen.sqs_tags_check_v1(new.sqs -> 'tags');
    for v_name, v_value in
        select *
        from jsonb_each_text(new.sqs -> 'attributes')
        except
        select *
        from jsonb_each_text(old.sqs -> 'attributes')
    loop
        if queen.sqs_attributes_given_v1(
                jsonb_build_object(v_name, v_value), queen.sqs_is_fifo_v1(new)) ->> v_name is null
        then
            raise data_exception using message = format('%s is empty; leave it out', v_name);
        elsif v_name in ('FifoQueue', 'MessageRetentionPeriod', 'SqsManagedSseEnabled')
            or (v_name = 'VisibilityTimeout' and v_value <> '0')
            or (v_name = 'DelaySeconds' and queen.sqs_is_ordered_v1(new))
        then
            raise data_exception
                using message = format(
                    '%s follows from the queue''s name and its other options; leave it out',
                    v_name);
        elsif v_name = 'RedrivePolicy' then
            perform queen.sqs_target_check_v1(new.name, v_value);
        end if;
    end loop;
    return new;
exception when data_exception then
    raise exception 'sqs of queue "%": %', left(queen.name_plain_v1(new.name), 48), sqlerrm
        using errcode = '22023';
end
$$;

create or replace trigger sqs_option_changed before update on queen.queues for each row
when (new.sqs is distinct from old.sqs)
execute function queen.sqs_option_changed_v1();
