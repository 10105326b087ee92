-- A step of its own, so that only writers of dead letters wait for it.
create index log_dlq_rewound on queen.log_dlq (rewound_for, partition_id, "offset") where rewound_for is not null;
