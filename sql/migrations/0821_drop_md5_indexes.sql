-- follows the functions
-- changes indexes concurrently
drop index queen.log_dlq_transaction;
drop index queen.dlq_receipts_transaction;
drop index queen.message_traces_message;
drop index queen.flow_jobs_failed_ids;
