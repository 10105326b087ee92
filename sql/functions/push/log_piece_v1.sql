-- log_piece_v1: the blob of one message as a piece of a split blob (app/log/segment.h).
create or replace function queen.log_piece_v1(p_blob bytea)
returns bytea
language sql immutable parallel safe
as $$
    select e'\\x5a2a4d1808000000'::bytea || int4send(1) || int4send(length(p_blob)) || p_blob;
$$;
