-- commits with the functions
-- schema.sql describes what is new.
alter table queen.queues add column group_overrides jsonb;
-- Every claim reads the column, and would unpack it for each option.
alter table queen.queues set (toast_tuple_target = 8160);
create index queues_with_group_options on queen.queues (id) where group_overrides is not null;
create type queen.options_in_force as (
    lease_time int,
    retry_limit int,
    retry_mode text,
    retry_scope text,
    retry_delay int,
    retry_backoff int,
    retry_delay_max int,
    max_deliveries int,
    max_concurrency int,
    rate_limit jsonb
);
