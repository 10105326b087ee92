-- reader_group_v1: the consumer group that holds a reading queue's place in each of its sources.
--
-- Parameters: p_reader  the stored name
-- Algorithm:  a group's name has at most 512 bytes, so a long name is cut and ends in its hash.
--             app/worker/core/name.c has the same prefix.
create or replace function queen.reader_group_v1(p_reader text)
returns text
language sql stable
as $$
    select '__QUEEN_READER__:'
        || case
            when octet_length(reader.name) <= 480 then reader.name
            else left(reader.name, 100) || '~'
                || encode(sha256(convert_to(reader.name, 'UTF8')), 'hex')
        end
    from queen.name_plain_v1(p_reader) as reader (name);
$$;
