"""The calls by queue name: validation, queues, transactions and receipts."""
