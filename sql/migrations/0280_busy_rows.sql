-- commits with the functions
-- Keys and the outbox under an open snapshot: see "Busy keys" and "Drained rows" in sql/README.md.

-- A call reads the switch in system_state before it enters kv_put_many_v1, whose earlier text needs the earlier
-- primary key. With this lock, such a call has either ended or will run the new text. The outbox comes first,
-- because its reader goes on to system_state.
lock table queen.outbox, queen.system_state, queen.kv;

alter table queen.kv
    add column generation bigint not null default 9223372036854775807, -- the default is kv_first_generation_v1
    add column rewrites smallint not null default 0,                   -- writes in this generation
    add column deleted boolean not null default false,                 -- a tombstone, swept at expires_at
    drop constraint kv_pkey,
    add primary key (namespace, key, generation);

-- The transaction that pushed the row. The keeper's first read finds the rows that have none.
alter table queen.outbox add column pushed_by xid8;
alter table queen.outbox alter column pushed_by set default pg_current_xact_id();
create index outbox_pushed_by on queen.outbox (pushed_by) where pushed_by is not null;
