-- Room under maxSize that is promised to pushes in flight. Losing it only loosens the limit for a moment.
create unlogged table queen.queue_admissions (
    queue_id uuid primary key references queen.queues (id) on delete cascade,
    promised bigint not null default 0,  -- messages that the queue will have received in all, once they are stored
    expires_at timestamptz not null default '-infinity'
) with (fillfactor = 50);
