-- job_letters_are_rewound_v1: whether any queue has a rewound dead letter. Acks ask this first,
-- because it reads one index page.
--
-- Tables:     log_dlq (read)
-- Locks:      none
create or replace function queen.job_letters_are_rewound_v1()
returns boolean
language plpgsql stable
as $$
begin
    return (
            select d.rewound_for
            from queen.log_dlq d
            where d.rewound_for is not null
            order by d.rewound_for
            limit 1
        ) is not null;
end
$$;
