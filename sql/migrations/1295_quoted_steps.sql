-- commits with the functions
-- Quotes the steps of stored conditions as app/where/step.h requires, which keeps their meaning.
-- A pop's condition is compared with its group's as text, and an exported one must be valid input.
do $$
declare
    c_letter constant text :=
        e'[^\\u0001-\\u002f\\u003a-\\u0040\\u005b-\\u005e\\u0060\\u007b-\\u00a9\\u00ab-\\u00b4'
        '\\u00b6-\\u00b9\\u00bb-\\u00bf\\u00d7\\u00f7\\u034f\\u061c\\u115f-\\u1160\\u180e'
        '\\u2000-\\u20ff\\u2190-\\u2bff\\u2e00-\\u2e7f\\u3000-\\u3004\\u3008-\\u3020\\u3164'
        '\\ufe00-\\ufe6f\\ufeff-\\uff0f\\uff1a-\\uff20\\uff3b-\\uff40\\uff5b-\\uff65\\uffa0'
        '\\uffe0-\\uffff\\U0001f000-\\U0001faff\\U000e0000-\\U000e01ef]';
    c_plain_step constant text := '^(?![-:])([-:$@]?' || c_letter || ')+$';
    -- A string, a header, a number, a step without quotes, or any other character.
    c_token constant text := $token$('[^']*'|headers[.][^ ]+|[0-9][^ ]*|[.]([^ .']+)|.)$token$;
    v_quoted jsonb;
begin
    -- 1. Map each condition that changes to its new text.
    select jsonb_object_agg(stored.condition, rewritten.condition)
    into v_quoted
    from (
        select queues.reads_where from queen.queues
        union
        select source ->> 'where'
        from queen.queues, jsonb_array_elements(queues.reads_from) as source
    ) as stored (condition)
    cross join lateral (
        select string_agg(
            case when token[2] !~ c_plain_step then '.''' || token[2] || '''' else token[1] end,
            '' order by place)
        from regexp_matches(stored.condition, c_token, 'g') with ordinality as found (token, place)
    ) as rewritten (condition)
    where rewritten.condition <> stored.condition;

    -- 2. Replace those of queues, and those of single sources.
    update queen.queues
    set reads_where = v_quoted ->> queues.reads_where
    where v_quoted ? queues.reads_where;
    update queen.queues
    set reads_from = (
        select jsonb_agg(
            case
                when v_quoted ? (source ->> 'where')
                    then jsonb_set(source, '{where}', v_quoted -> (source ->> 'where'))
                else source
            end
            order by place)
        from jsonb_array_elements(queues.reads_from) with ordinality as listed (source, place)
    )
    where exists (
        select
        from jsonb_array_elements(queues.reads_from) as source
        where v_quoted ? (source ->> 'where')
    );

    -- 3. Quote the steps of partitionBy too, unless it has quotes already.
    update queen.queues
    set reads_partition_by = (
        select string_agg(
            case
                when step ~ c_plain_step then step
                else '''' || replace(step, e'\\', e'\\\\') || ''''
            end,
            '.' order by place)
        from string_to_table(queues.reads_partition_by, '.') with ordinality as path (step, place)
    )
    where queues.reads_partition_by ~ '^data[.][^''"]+$';
end
$$;
