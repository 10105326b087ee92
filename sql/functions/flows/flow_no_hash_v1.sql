-- flow_no_hash_v1: the hash in the timer of a rewound job whose own hash is purged.
create or replace function queen.flow_no_hash_v1()
returns bytea
language sql immutable
as $$
    select decode(repeat('00', 16), 'hex');
$$;
