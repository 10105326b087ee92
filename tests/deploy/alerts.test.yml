# For `promtool test rules`. In each case the input is healthy at 20m and broken at 40m.
rule_files: [../../deploy/monitoring/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - series: up{instance="a", job="queen"}
        values: 1x20 0x20
    alert_rule_test:
      - {alertname: QueenDown, eval_time: 20m, exp_alerts: []}
      - alertname: QueenDown
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: a, job: queen, severity: critical}
            exp_annotations:
              summary: a does not answer scrapes.
              runbook_url: docs/troubleshooting.md#queendown

  - interval: 1m
    input_series:
      - series: queen_processes{instance="a", job="queen", kind="keeper"}
        values: 1x20 0x20
    alert_rule_test:
      - {alertname: QueenProcessMissing, eval_time: 20m, exp_alerts: []}
      - alertname: QueenProcessMissing
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: a, job: queen, kind: keeper, severity: warning}
            exp_annotations:
              summary: a has no live keeper.
              runbook_url: docs/troubleshooting.md#queenprocessmissing

  - interval: 1m
    input_series:
      - series: queen_upgrade_unfinished{instance="a", job="queen"}
        values: 0x15 1x25
      - series: queen_upgrade_unfinished{instance="new", job="queen"}
        values: 0x40
    alert_rule_test:
      - {alertname: QueenUpgradeUnfinished, eval_time: 20m, exp_alerts: []}
      - alertname: QueenUpgradeUnfinished
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: a, job: queen, severity: warning}
            exp_annotations:
              summary: a has not finished an upgrade for ten minutes.
              runbook_url: docs/troubleshooting.md#queenupgradeunfinished

  - interval: 1m
    input_series:
      - series: queen_file_buffer_db_healthy{instance="a", job="queen"}
        values: 1x20 0x20
    alert_rule_test:
      - {alertname: QueenDatabaseUnreachable, eval_time: 20m, exp_alerts: []}
      - alertname: QueenDatabaseUnreachable
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: a, job: queen, severity: critical}
            exp_annotations:
              summary: a cannot connect to PostgreSQL.
              runbook_url: docs/troubleshooting.md#queendatabaseunreachable

  - interval: 1m
    input_series:
      - series: queen_file_buffer_db_healthy{instance="a", job="queen"}
        values: 1x41
      - series: queen_database_lanes_without_connection{instance="a", job="queen", cause="exhausted"}
        values: 0x20 3x20
      - series: queen_database_lanes_without_connection{instance="a", job="queen", cause="failing"}
        values: 0x20 1x20
    alert_rule_test:
      - {alertname: QueenDatabaseUnreachable, eval_time: 20m, exp_alerts: []}
      - alertname: QueenDatabaseUnreachable
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: a, job: queen, severity: critical}
            exp_annotations:
              summary: a cannot connect to PostgreSQL.
              runbook_url: docs/troubleshooting.md#queendatabaseunreachable

  - interval: 1m
    input_series:
      - series: queen_http_route_requests_total{instance="a", job="queen", status="400"}
        values: 0+100x41
      - series: queen_http_route_requests_total{instance="a", job="queen", status="503"}
        values: 0x20 0+20x20
    alert_rule_test:
      - {alertname: QueenRequestsFailing, eval_time: 20m, exp_alerts: []}
      - alertname: QueenRequestsFailing
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: a, job: queen, severity: critical}
            exp_annotations:
              summary: More than 5% of the requests to a fail.
              runbook_url: docs/troubleshooting.md#queenrequestsfailing

  - interval: 1m
    input_series:
      - series: queen_http_request_duration_seconds_bucket{instance="a", job="queen", route="/api/v1/push", long_poll="false", le="1"}
        values: 0+100x20 2000x20
      - series: queen_http_request_duration_seconds_bucket{instance="a", job="queen", route="/api/v1/push", long_poll="false", le="10"}
        values: 0+100x41
      - series: queen_http_request_duration_seconds_bucket{instance="a", job="queen", route="/api/v1/push", long_poll="false", le="+Inf"}
        values: 0+100x41
    alert_rule_test:
      - {alertname: QueenRequestsSlow, eval_time: 20m, exp_alerts: []}
      - alertname: QueenRequestsSlow
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: a, job: queen, route: /api/v1/push, severity: warning}
            exp_annotations:
              summary: The 99th percentile of /api/v1/push is above one second.
              runbook_url: docs/troubleshooting.md#queenrequestsslow

  - interval: 1m
    input_series:
      - series: queen_group_oldest_pending_age_seconds{instance="a", job="queen", queue="orders", group="billing"}
        values: 5x20 700x20
    alert_rule_test:
      - {alertname: QueenConsumerLagging, eval_time: 20m, exp_alerts: []}
      - alertname: QueenConsumerLagging
        eval_time: 40m
        exp_alerts:
          - exp_labels: {job: queen, queue: orders, group: billing, severity: warning}
            exp_annotations:
              summary: Group billing is more than ten minutes behind on orders.
              runbook_url: docs/troubleshooting.md#queenconsumerlagging
      - {alertname: QueenReaderBehind, eval_time: 40m, exp_alerts: []}

  - interval: 1m
    input_series:
      - series: queen_group_oldest_pending_age_seconds{instance="a", job="queen", queue="orders", group="__QUEEN_READER__:big", tenant="t"}
        values: 5x20 700x20
      - series: queen_group_oldest_pending_age_seconds{instance="b", job="queen", queue="orders", group="__QUEEN_READER__:big", tenant="t"}
        values: 5x20 700x20
      - series: queen_group_oldest_pending_age_seconds{instance="a", job="queen", queue="orders", group="__QUEEN_READER__:paused"}
        values: 700x40
      - series: queen_group_paused{instance="a", job="queen", queue="orders", group="__QUEEN_READER__:paused"}
        values: 1x40
    alert_rule_test:
      - {alertname: QueenReaderBehind, eval_time: 20m, exp_alerts: []}
      - {alertname: QueenConsumerLagging, eval_time: 40m, exp_alerts: []}
      - alertname: QueenReaderBehind
        eval_time: 40m
        exp_alerts:
          - exp_labels: {job: queen, tenant: t, queue: orders, group: "__QUEEN_READER__:big", reader: big, severity: warning}
            exp_annotations:
              summary: The reading queue big is more than five minutes behind orders.
              runbook_url: docs/troubleshooting.md#queenreaderbehind

  - interval: 1m
    input_series:
      - series: queen_group_oldest_pending_age_seconds{instance="a", job="queen", queue="orders", group="billing"}
        values: 700x70
      - series: queen_group_pending_messages{instance="a", job="queen", queue="orders", group="billing"}
        values: 5x70
      - series: queen_group_pending_messages{instance="a", job="queen", queue="orders", group="mail"}
        values: 5x70
      - series: queen_group_paused{instance="a", job="queen", queue="orders", group="billing"}
        values: 1x70
    alert_rule_test:
      - {alertname: QueenConsumerLagging, eval_time: 40m, exp_alerts: []}
      - {alertname: QueenLeftPaused, eval_time: 40m, exp_alerts: []}
      - alertname: QueenLeftPaused
        eval_time: 65m
        exp_alerts:
          - exp_labels: {job: queen, queue: orders, group: billing, severity: warning}
            exp_annotations:
              summary: A pause has kept messages of orders from group billing for an hour.
              runbook_url: docs/troubleshooting.md#queenleftpaused

  - interval: 1m
    input_series:
      - series: queen_ack_failed_total{instance="a", job="queen"}
        values: 0x20 0+50x20
      - series: queen_process_ack_messages_total{instance="a", job="queen"}
        values: 0+100x41
    alert_rule_test:
      - {alertname: QueenAcksRefused, eval_time: 20m, exp_alerts: []}
      - alertname: QueenAcksRefused
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: a, job: queen, severity: warning}
            exp_annotations:
              summary: More than 5% of the acks on a are refused.
              runbook_url: docs/troubleshooting.md#queenacksrefused

  - interval: 1m
    input_series:
      - series: queen_ack_dead_letters_total{instance="a", job="queen"}
        values: 7x30 8x10
    alert_rule_test:
      - {alertname: QueenDeadLetters, eval_time: 20m, exp_alerts: []}
      - alertname: QueenDeadLetters
        eval_time: 40m
        exp_alerts:
          - exp_labels: {job: queen, severity: warning}
            exp_annotations:
              summary: Messages were dead-lettered in the last 15 minutes.
              runbook_url: docs/troubleshooting.md#queendeadletters

  - interval: 1m
    input_series:
      - series: queen_file_buffer_pending{instance="a", job="queen"}
        values: 0x20 9x20
    alert_rule_test:
      - {alertname: QueenSpoolNotDraining, eval_time: 20m, exp_alerts: []}
      - alertname: QueenSpoolNotDraining
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: a, job: queen, severity: warning}
            exp_annotations:
              summary: Messages have waited in the spool of a for 15 minutes.
              runbook_url: docs/troubleshooting.md#queenspoolnotdraining

  - interval: 1m
    input_series:
      - series: queen_spool_broken{instance="a", job="queen"}
        values: 0x41
      - series: queen_file_buffer_failed{instance="a", job="queen"}
        values: 0x20 1x20
    alert_rule_test:
      - {alertname: QueenSpoolFailing, eval_time: 20m, exp_alerts: []}
      - alertname: QueenSpoolFailing
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: a, job: queen, severity: critical}
            exp_annotations:
              summary: The spool of a cannot be written or has failed files.
              runbook_url: docs/troubleshooting.md#queenspoolfailing

  - interval: 1m
    input_series:
      - series: queen_database_oldest_transaction_age_seconds{instance="a", job="queen"}
        values: 0x20 0+60x20
    alert_rule_test:
      - {alertname: QueenOldTransaction, eval_time: 20m, exp_alerts: []}
      - alertname: QueenOldTransaction
        eval_time: 40m
        exp_alerts:
          - exp_labels: {job: queen, severity: warning}
            exp_annotations:
              summary: A PostgreSQL transaction has been open for more than five minutes.
              runbook_url: docs/troubleshooting.md#queenoldtransaction

  - interval: 1m
    input_series:
      - series: queen_outbox_oldest_age_seconds{instance="a", job="queen"}
        values: 0x20 0+60x20
    alert_rule_test:
      - {alertname: QueenOutboxNotDraining, eval_time: 20m, exp_alerts: []}
      - alertname: QueenOutboxNotDraining
        eval_time: 40m
        exp_alerts:
          - exp_labels: {job: queen, severity: warning}
            exp_annotations:
              summary: Pushes from SQL have waited for more than a minute.
              runbook_url: docs/troubleshooting.md#queenoutboxnotdraining

  - interval: 1m
    input_series:
      - series: queen_timers_oldest_late_seconds{instance="a", job="queen"}
        values: 0x20 0+60x20
    alert_rule_test:
      - {alertname: QueenTimersLate, eval_time: 20m, exp_alerts: []}
      - alertname: QueenTimersLate
        eval_time: 40m
        exp_alerts:
          - exp_labels: {job: queen, severity: warning}
            exp_annotations:
              summary: Timers are more than a minute overdue.
              runbook_url: docs/troubleshooting.md#queentimerslate

  - interval: 1m
    input_series:
      - series: queen_backlog_measurement_age_seconds{instance="a", job="queen"}
        values: 30x20 stale
      - series: queen_file_buffer_db_healthy{instance="a", job="queen"}
        values: 1x41
    alert_rule_test:
      - {alertname: QueenBacklogUnmeasured, eval_time: 20m, exp_alerts: []}
      - alertname: QueenBacklogUnmeasured
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: a, job: queen, severity: warning}
            exp_annotations:
              summary: a reports no current backlog figures.
              runbook_url: docs/troubleshooting.md#queenbacklogunmeasured

  - interval: 1m
    input_series:
      - series: queen_refusals_total{instance="a", job="queen", class="producing", reason="backlog"}
        values: 0+1x20 620+600x20
    alert_rule_test:
      - {alertname: QueenRefusingRequests, eval_time: 20m, exp_alerts: []}
      - alertname: QueenRefusingRequests
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: a, job: queen, class: producing, reason: backlog, severity: warning}
            exp_annotations:
              summary: "a refuses producing requests: backlog."
              runbook_url: docs/troubleshooting.md#queenrefusingrequests

  # a runs short, b is told by PostgreSQL, c cannot measure, and d has room inside its table.
  - interval: 1m
    input_series:
      - series: queen_storage_free_bytes{instance="a", job="queen"}
        values: 130x20 120x20
      - series: queen_storage_reusable_bytes{instance="a", job="queen"}
        values: 0x41
      - series: queen_storage_reserve_bytes{instance="a", job="queen"}
        values: 100x41
      - series: queen_storage_full{instance="b", job="queen"}
        values: 0x20 1x20
      - series: queen_storage_unreadable{instance="c", job="queen"}
        values: 0x20 1x20
      - series: queen_storage_free_bytes{instance="d", job="queen"}
        values: 90x41
      - series: queen_storage_reusable_bytes{instance="d", job="queen"}
        values: 40x41
      - series: queen_storage_reserve_bytes{instance="d", job="queen"}
        values: 100x41
    alert_rule_test:
      - {alertname: QueenStorageLow, eval_time: 20m, exp_alerts: []}
      - alertname: QueenStorageLow
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: a, job: queen, severity: critical}
            exp_annotations:
              summary: The database's disk is nearly full, or a cannot read it.
              runbook_url: docs/troubleshooting.md#queenstoragelow
          - exp_labels: {instance: b, job: queen, severity: critical}
            exp_annotations:
              summary: The database's disk is nearly full, or b cannot read it.
              runbook_url: docs/troubleshooting.md#queenstoragelow
          - exp_labels: {instance: c, job: queen, severity: critical}
            exp_annotations:
              summary: The database's disk is nearly full, or c cannot read it.
              runbook_url: docs/troubleshooting.md#queenstoragelow

  - interval: 1m
    input_series:
      - series: queen_jobs_recent{instance="a", job="queen", queue="q", group="g", outcome="failed"}
        values: 0x20 15x20 9x5
      - series: queen_jobs_recent{instance="a", job="queen", queue="q", group="g", outcome="completed"}
        values: 20x20 5x20 11x5
      - series: queen_jobs_recent{instance="a", job="queen", queue="q", tenant="t", group="g", outcome="failed"}
        values: 10x47
      - series: queen_jobs_recent{instance="a", job="queen", queue="q", tenant="t", group="g", outcome="completed"}
        values: 90x47
      - series: queen_jobs_recent{instance="a", job="queen", queue="few", group="g", outcome="failed"}
        values: 4x47
      - series: queen_jobs_recent{instance="a", job="queen", queue="few", group="g", outcome="completed"}
        values: 0x47
    alert_rule_test:
      - {alertname: QueenJobsFailing, eval_time: 20m, exp_alerts: []}
      - alertname: QueenJobsFailing
        eval_time: 40m
        exp_alerts:
          - exp_labels: {job: queen, queue: q, group: g, severity: warning}
            exp_annotations:
              summary: Most recent jobs of q have failed in group g.
              runbook_url: docs/troubleshooting.md#queenjobsfailing
      - {alertname: QueenJobsFailing, eval_time: 43m, exp_alerts: []}

  - interval: 1m
    input_series:
      - series: queen_schedule_blocked_seconds{instance="a", job="queen", queue="q", group="__QUEUE_MODE__"}
        values: 60+60x20 stale
      - series: queen_schedule_blocked_seconds{instance="a", job="queen", queue="unread"}
        values: 60+60x20 stale
      - series: queen_schedule_blocked_seconds{instance="a", job="queen", queue="busy", group="g"}
        values: 120x30
    alert_rule_test:
      - {alertname: QueenScheduleBlocked, eval_time: 12m, exp_alerts: []}
      - alertname: QueenScheduleBlocked
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: queen, queue: q, group: __QUEUE_MODE__, severity: warning}
            exp_annotations:
              summary: >-
                A schedule of q skips its ticks, because its last job waits for a consumer.
                Start one in group __QUEUE_MODE__, or remove that group if it is not used.
              runbook_url: docs/troubleshooting.md#queenscheduleblocked
          - exp_labels: {job: queen, queue: unread, severity: warning}
            exp_annotations:
              summary: A schedule of unread skips its ticks, because its last job waits for a consumer. Start one.
              runbook_url: docs/troubleshooting.md#queenscheduleblocked
      - {alertname: QueenScheduleBlocked, eval_time: 25m, exp_alerts: []}

  - interval: 1m
    input_series:
      - series: queen_jobs_no_worker_seconds{instance="a", job="queen", queue="mail", group="g"}
        values: _ 60 120 stale
      - series: queen_jobs_no_worker_seconds{instance="b", job="queen", queue="mail", group="g"}
        values: _ 60 120 stale
    alert_rule_test:
      - {alertname: QueenNoWorker, eval_time: 1m, exp_alerts: []}
      - alertname: QueenNoWorker
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job: queen, queue: mail, group: g, severity: critical}
            exp_annotations:
              summary: Jobs are ready in mail, but no worker polls for them.
              runbook_url: docs/troubleshooting.md#queennoworker
      - {alertname: QueenNoWorker, eval_time: 3m, exp_alerts: []}

  - interval: 1m
    input_series:
      - series: queen_flows_blocked{instance="a", job="queen", queue="reports"}
        values: 1x6 stale
      - series: queen_flows_blocked{instance="a", job="queen", queue="mail"}
        values: 0x8
    alert_rule_test:
      - {alertname: QueenFlowBlocked, eval_time: 4m, exp_alerts: []}
      - alertname: QueenFlowBlocked
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: queen, queue: reports, severity: warning}
            exp_annotations:
              summary: A failed job blocks a flow in reports.
              runbook_url: docs/troubleshooting.md#queenflowblocked
      - {alertname: QueenFlowBlocked, eval_time: 8m, exp_alerts: []}

  - interval: 1m
    input_series:
      - series: queen_queue_no_consumer_seconds{instance="a", job="queen", queue="mial", tenant="t"}
        values: 0+60x20 stale
      - series: queen_queue_no_consumer_seconds{instance="b", job="queen", queue="mial", tenant="t"}
        values: 0+60x20 stale
      - series: queen_queue_no_consumer_seconds{instance="a", job="queen", queue="starting"}
        values: 0+60x8 stale
    alert_rule_test:
      - {alertname: QueenNoConsumer, eval_time: 10m, exp_alerts: []}
      - alertname: QueenNoConsumer
        eval_time: 12m
        exp_alerts:
          - exp_labels: {job: queen, queue: mial, tenant: t, severity: warning}
            exp_annotations:
              summary: Messages wait in mial, which has no consumer. Start one, or check the queue's name.
              runbook_url: docs/troubleshooting.md#queennoconsumer
      - {alertname: QueenNoConsumer, eval_time: 22m, exp_alerts: []}

  - interval: 1m
    input_series:
      - series: queen_group_last_expiry_age_seconds{instance="a", job="queen", queue="orders", group="billing", tenant="t"}
        values: _x2 10+60x20
      - series: queen_group_last_expiry_age_seconds{instance="b", job="queen", queue="orders", group="billing", tenant="t"}
        values: _x2 12+60x20
      - series: queen_group_last_expiry_age_seconds{instance="a", job="queen", queue="orders", group="long-ago"}
        values: 86400+60x22
    alert_rule_test:
      - {alertname: QueenMessagesExpired, eval_time: 1m, exp_alerts: []}
      - alertname: QueenMessagesExpired
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job: queen, queue: orders, group: billing, tenant: t, severity: warning}
            exp_annotations:
              summary: A limit or a forced truncation has deleted messages of orders that group billing had not finished.
              runbook_url: docs/troubleshooting.md#queenmessagesexpired
      - {alertname: QueenMessagesExpired, eval_time: 18m, exp_alerts: []}
