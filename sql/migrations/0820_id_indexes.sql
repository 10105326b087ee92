-- changes indexes concurrently
-- These replace the indexes on MD5 digests, which OpenSSL refuses in FIPS mode. An id may be longer
-- than an index entry, so it is hashed. Text has no immutable conversion to bytea, and so no SHA-256.
create index log_dlq_address on queen.log_dlq (partition_id, sha256(transaction_id));
create index dlq_receipts_address on queen.dlq_receipts (sha256(transaction_id), partition_id);
create index message_traces_address on queen.message_traces
    (partition_id, sha256(transaction_id), created_at);
create index flow_jobs_failed_by_id on queen.flow_jobs
    (hashtextextended(key || queue || coalesce(job_id, timer_key), 0)) where state = 'failed';
