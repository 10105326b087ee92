-- The long polls of one worker in one minute. A worker without any has no row.
create table queen.parked_minute (
    minute timestamptz not null,
    host text not null,
    worker int not null,  -- its process id
    polls jsonb not null, -- by queue id, the most that waited at once
    primary key (minute, host, worker)
);
