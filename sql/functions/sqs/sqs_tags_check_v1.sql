-- sqs_tags_check_v1: checks all the tags of a queue.
--
-- Raises:     22Q03
create or replace function queen.sqs_tags_check_v1(p_tags jsonb)
returns void
language plpgsql stable
as $$
declare
    c_count constant int := (select count(*) from jsonb_object_keys(p_tags));
    v_tag record;
begin
    if c_count > 50 then
        raise exception 'the queue would have % tags, the limit is 50', c_count
            using errcode = '22Q03';
    end if;
    for v_tag in
        select e.key, e.value #>> '{}' as value, jsonb_typeof(e.value) as type
        from jsonb_each(p_tags) as e
    loop
        if length(v_tag.key) not between 1 and 128 then
            raise exception 'a tag key must have 1 to 128 characters, found %', length(v_tag.key)
                using errcode = '22Q03';
        elsif v_tag.type <> 'string' or length(v_tag.value) > 256 then
            raise exception 'the tag "%" must be a string of up to 256 characters',
                left(v_tag.key, 40)
                using errcode = '22Q03';
        elsif v_tag.key || v_tag.value ~ e'[\\x01-\\x1f\\ufffe\\uffff]' then
            raise exception 'a tag must not contain a control character' using errcode = '22Q03';
        end if;
    end loop;
end
$$;
