-- sqs_attributes_given_v1: checks the attributes of a request.
--
-- Returns:    an object of their values as they are stored, with null for those to remove
-- Raises:     22Q01, 22Q02
create or replace function queen.sqs_attributes_given_v1(p_attributes jsonb, p_fifo boolean)
returns jsonb
language plpgsql stable
as $$
declare
    c_misplaced constant text := (
        select min(a.name)
        from queen.sqs_attributes_v1() as a
        where a.is_fifo and not p_fifo and p_attributes ? a.name
    );
begin
    if c_misplaced is not null then
        raise exception 'the attribute % applies only to a FIFO queue', c_misplaced
            using errcode = '22Q01';
    end if;
    return (
        select coalesce(jsonb_object_agg(e.key, queen.sqs_attribute_value_v1(e.key, e.value)), '{}')
        from jsonb_each_text(p_attributes) as e
    );
end
$$;
