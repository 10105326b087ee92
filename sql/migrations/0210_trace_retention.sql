-- Retention finds the oldest traces by this index.
create index message_traces_created on queen.message_traces (created_at);
