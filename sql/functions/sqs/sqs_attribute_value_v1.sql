-- sqs_attribute_value_v1: checks one attribute against its row of sqs_attributes_v1.
--
-- Returns:    the value to store; NULL removes the attribute
-- Raises:     22Q01, 22Q02
create or replace function queen.sqs_attribute_value_v1(p_name text, p_value text)
returns text
language plpgsql stable
as $$
declare
    v_spec record;
    v_json jsonb;
    v_policy record;
    v_expected text;
begin
    select *
    into v_spec
    from queen.sqs_attributes_v1() as a
    where a.name = p_name;
    if not found then
        raise exception 'the attribute "%" is unknown or cannot be set', left(p_name, 64)
            using errcode = '22Q01';
    elsif v_spec.type = 'refused' then
        if p_value <> '' then
            raise exception '% cannot be set: %', p_name, v_spec.refusal using errcode = '22Q02';
        end if;
    elsif v_spec.type = 'integer' then
        if (case when p_value ~ '^[0-9]{1,9}$' then p_value::int end)
                between v_spec.low and v_spec.high
        then
            return p_value::int;
        end if;
        v_expected := format('a whole number from %s to %s', v_spec.low, v_spec.high);
    elsif v_spec.type = 'choice' then
        p_value := coalesce(
            (select c from unnest(v_spec.choices) as c where lower(c) = lower(p_value)), p_value);
        v_expected := case
            when (p_value = any (v_spec.choices)) is not true
                then array_to_string(v_spec.choices, ' or ')
        end;
    elsif p_value is null or octet_length(p_value) > v_spec.high then
        v_expected := format('a string of up to %s bytes', v_spec.high);
    elsif p_value <> '' then
        begin
            v_json := p_value::jsonb;
        exception when data_exception or statement_too_complex then
            v_json := null;
        end;
        if jsonb_typeof(v_json) is distinct from 'object' then
            v_expected := 'a JSON object';
        elsif v_spec.type = 'allow' then
            v_expected := queen.sqs_allow_policy_fault_v1(v_json);
        else
            select * into v_policy from queen.sqs_redrive_policy_v1(p_value);
            v_expected := case
                when v_json - '{deadLetterTargetArn,maxReceiveCount}'::text[] <> '{}'
                    then 'an object with only deadLetterTargetArn and maxReceiveCount'
                -- A longer name could be the stored name of another tenant's queue.
                when (octet_length(v_policy.target) <= 512) is not true
                    then 'an object whose deadLetterTargetArn is the ARN of a queue'
                when v_policy.max_receive_count !~ '^([1-9][0-9]{0,2}|1000)$'
                    then 'an object whose maxReceiveCount is from 1 to 1000'
            end;
            if v_expected is null then
                return format(
                    '{"deadLetterTargetArn":%s,"maxReceiveCount":%s}',
                    v_json -> 'deadLetterTargetArn', v_policy.max_receive_count);
            end if;
        end if;
    end if;
    if v_expected is not null then
        raise exception '% must be %, found %', p_name, v_expected,
            coalesce('"' || left(p_value, 40) || '"', 'null')
            using errcode = '22Q02';
    end if;
    return nullif(p_value, '');
end
$$;
