# Alert rules for Queen. They expect a scrape job named "queen"; see docs/monitoring.md.
groups:
  - name: queen
    rules:
      - alert: QueenDown
        expr: up{job="queen"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer scrapes."
          runbook_url: docs/troubleshooting.md#queendown

      - alert: QueenProcessMissing
        expr: queen_processes == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no live {{ $labels.kind }}."
          runbook_url: docs/troubleshooting.md#queenprocessmissing

      - alert: QueenUpgradeUnfinished
        expr: queen_upgrade_unfinished == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not finished an upgrade for ten minutes."
          runbook_url: docs/troubleshooting.md#queenupgradeunfinished

      - alert: QueenDatabaseUnreachable
        expr: queen_file_buffer_db_healthy == 0 or sum without (cause) (queen_database_lanes_without_connection) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot connect to PostgreSQL."
          runbook_url: docs/troubleshooting.md#queendatabaseunreachable

      - alert: QueenRequestsFailing
        expr: >-
          sum by (job, instance) (rate(queen_http_route_requests_total{status=~"5.."}[5m]))
          / sum by (job, instance) (rate(queen_http_route_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "More than 5% of the requests to {{ $labels.instance }} fail."
          runbook_url: docs/troubleshooting.md#queenrequestsfailing

      - alert: QueenRequestsSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, route, le) (rate(
          queen_http_request_duration_seconds_bucket{long_poll="false", route=~"/api/v1/(push|pop|ack|transaction).*"}[5m]
          ))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The 99th percentile of {{ $labels.route }} is above one second."
          runbook_url: docs/troubleshooting.md#queenrequestsslow

      - alert: QueenRefusingRequests
        expr: sum by (job, instance, class, reason) (rate(queen_refusals_total[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses {{ $labels.class }} requests: {{ $labels.reason }}."
          runbook_url: docs/troubleshooting.md#queenrefusingrequests

      - alert: QueenStorageLow
        expr: >-
          queen_storage_full == 1 or queen_storage_unreadable == 1
          or queen_storage_free_bytes + queen_storage_reusable_bytes < 1.25 * queen_storage_reserve_bytes
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The database's disk is nearly full, or {{ $labels.instance }} cannot read it."
          runbook_url: docs/troubleshooting.md#queenstoragelow

      - alert: QueenConsumerLagging
        expr: >-
          max by (job, tenant, queue, group) (queen_group_oldest_pending_age_seconds{group!~"__QUEEN_READER__:.*"}) > 600
          unless on (job, tenant, queue, group) queen_group_paused
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} is more than ten minutes behind on {{ $labels.queue }}."
          runbook_url: docs/troubleshooting.md#queenconsumerlagging

      - alert: QueenReaderBehind
        expr: >-
          label_replace(
          max by (job, tenant, queue, group) (queen_group_oldest_pending_age_seconds{group=~"__QUEEN_READER__:.*"}) > 300
          unless on (job, tenant, queue, group) queen_group_paused,
          "reader", "$1", "group", "__QUEEN_READER__:(.*)")
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The reading queue {{ $labels.reader }} is more than five minutes behind {{ $labels.queue }}."
          runbook_url: docs/troubleshooting.md#queenreaderbehind

      - alert: QueenNoWorker
        # The broker has already waited for a minute. After an outage, workers need a few seconds to return.
        expr: max by (job, tenant, queue, group) (queen_jobs_no_worker_seconds) > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Jobs are ready in {{ $labels.queue }}, but no worker polls for them."
          runbook_url: docs/troubleshooting.md#queennoworker

      - alert: QueenFlowBlocked
        expr: max by (job, tenant, queue) (queen_flows_blocked) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A failed job blocks a flow in {{ $labels.queue }}."
          runbook_url: docs/troubleshooting.md#queenflowblocked

      - alert: QueenNoConsumer
        expr: max by (job, tenant, queue) (queen_queue_no_consumer_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Messages wait in {{ $labels.queue }}, which has no consumer. Start one, or check the queue's name."
          runbook_url: docs/troubleshooting.md#queennoconsumer

      # increase() of the count would miss a group's first loss, with which its series begins.
      - alert: QueenMessagesExpired
        expr: min by (job, tenant, queue, group) (queen_group_last_expiry_age_seconds) < 900
        labels: {severity: warning}
        annotations:
          summary: "A limit or a forced truncation has deleted messages of {{ $labels.queue }} that group {{ $labels.group }} had not finished."
          runbook_url: docs/troubleshooting.md#queenmessagesexpired

      - alert: QueenLeftPaused
        expr: >-
          max by (job, tenant, queue, group) (queen_group_pending_messages) > 0
          and on (job, tenant, queue, group) queen_group_paused
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "A pause has kept messages of {{ $labels.queue }} from group {{ $labels.group }} for an hour."
          runbook_url: docs/troubleshooting.md#queenleftpaused

      - alert: QueenAcksRefused
        expr: rate(queen_ack_failed_total[5m]) / rate(queen_process_ack_messages_total[5m]) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 5% of the acks on {{ $labels.instance }} are refused."
          runbook_url: docs/troubleshooting.md#queenacksrefused

      - alert: QueenDeadLetters
        expr: sum by (job) (increase(queen_ack_dead_letters_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Messages were dead-lettered in the last 15 minutes."
          runbook_url: docs/troubleshooting.md#queendeadletters

      - alert: QueenJobsFailing
        expr: >-
          (max by (job, tenant, queue, group) (queen_jobs_recent{outcome="failed"}) >= 5)
          > max by (job, tenant, queue, group) (queen_jobs_recent{outcome="completed"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Most recent jobs of {{ $labels.queue }} have failed in group {{ $labels.group }}."
          runbook_url: docs/troubleshooting.md#queenjobsfailing

      - alert: QueenSpoolNotDraining
        expr: queen_file_buffer_pending > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Messages have waited in the spool of {{ $labels.instance }} for 15 minutes."
          runbook_url: docs/troubleshooting.md#queenspoolnotdraining

      - alert: QueenSpoolFailing
        expr: queen_spool_broken + queen_file_buffer_failed > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The spool of {{ $labels.instance }} cannot be written or has failed files."
          runbook_url: docs/troubleshooting.md#queenspoolfailing

      - alert: QueenOldTransaction
        expr: max by (job) (queen_database_oldest_transaction_age_seconds) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A PostgreSQL transaction has been open for more than five minutes."
          runbook_url: docs/troubleshooting.md#queenoldtransaction

      - alert: QueenOutboxNotDraining
        expr: max by (job) (queen_outbox_oldest_age_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Pushes from SQL have waited for more than a minute."
          runbook_url: docs/troubleshooting.md#queenoutboxnotdraining

      - alert: QueenTimersLate
        expr: max by (job) (queen_timers_oldest_late_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Timers are more than a minute overdue."
          runbook_url: docs/troubleshooting.md#queentimerslate

      - alert: QueenScheduleBlocked
        expr: max by (job, tenant, queue, group) (queen_schedule_blocked_seconds) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            A schedule of {{ $labels.queue }} skips its ticks, because its last job waits for a consumer.
            {{ if $labels.group }}Start one in group {{ $labels.group }}, or remove that group if it is not used.{{ else }}Start one.{{ end }}
          runbook_url: docs/troubleshooting.md#queenscheduleblocked

      - alert: QueenBacklogUnmeasured
        expr: >-
          queen_backlog_measurement_age_seconds > 900
          or (queen_file_buffer_db_healthy == 1 unless queen_backlog_measurement_age_seconds)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports no current backlog figures."
          runbook_url: docs/troubleshooting.md#queenbacklogunmeasured
