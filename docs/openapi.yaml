openapi: 3.1.0
info:
  title: Queen HTTP API
  version: v1
  description: |
    The routes and fields of the broker. api.md has the rules, the limits and the other input forms that are accepted.

    With authentication on, x-access names the access that a route needs (security.md). With tenancy on, the token or the
    X-Queen-Tenant header names the tenant.

    In a request, null counts as absent, except in payloads, values, expect and where stated. Answers may gain fields.
    In a request, maxLength counts bytes of UTF-8.
    Every answer has an X-Request-Id header and Cache-Control no-store. Queen-Warning reports input that was ignored or adjusted.
servers:
  - url: http://localhost:6632
security:
  - {}
  - token: []
tags:
  - name: Messaging
  - name: Queues
  - name: Consumer groups
  - name: Messages and dead letters
  - name: Traces
  - name: Key/value and locks
  - name: Timers
  - name: Schedules
  - name: Reads without a lease
  - name: Ephemeral queues
  - name: Streams
  - name: Status
  - name: System
paths:
  /api/v1/push:
    post:
      operationId: push
      summary: Push messages
      description: Also takes a binary body that begins with QPB1, which can ask for counts instead of results. See "Binary bodies" in api.md.
      tags: [Messaging]
      x-access: write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [items]
              properties:
                items: {type: array, items: {$ref: '#/components/schemas/PushItem'}}
      responses:
        '201':
          description: Created
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/PushResult'}}}}
        '429': {$ref: '#/components/responses/QueueFull'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/pop/queue/{queue}:
    get:
      operationId: pop
      summary: Lease messages of a queue
      tags: [Messaging]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/consumerGroup'
        - $ref: '#/components/parameters/batch'
        - $ref: '#/components/parameters/partitions'
        - $ref: '#/components/parameters/leaseSeconds'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/autoAck'
        - $ref: '#/components/parameters/commitOnDelivery'
        - $ref: '#/components/parameters/frames'
        - $ref: '#/components/parameters/subscriptionMode'
        - $ref: '#/components/parameters/subscriptionFrom'
        - $ref: '#/components/parameters/conflation'
        - $ref: '#/components/parameters/autopilot'
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/Batch'}}}
        '204': {description: No message is available.}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/pop/queue/{queue}/partition/{partition}:
    get:
      operationId: popPartition
      summary: Lease messages of one partition
      tags: [Messaging]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/partitionInPath'
        - $ref: '#/components/parameters/consumerGroup'
        - $ref: '#/components/parameters/batch'
        - $ref: '#/components/parameters/partitions'
        - $ref: '#/components/parameters/leaseSeconds'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/autoAck'
        - $ref: '#/components/parameters/commitOnDelivery'
        - $ref: '#/components/parameters/frames'
        - $ref: '#/components/parameters/subscriptionMode'
        - $ref: '#/components/parameters/subscriptionFrom'
        - $ref: '#/components/parameters/conflation'
        - $ref: '#/components/parameters/autopilot'
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/Batch'}}}
        '204': {description: No message is available.}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/pop:
    get:
      operationId: popDiscover
      summary: Lease messages by namespace or task
      description: At least one of namespace and task is required.
      tags: [Messaging]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/namespace'
        - $ref: '#/components/parameters/task'
        - $ref: '#/components/parameters/consumerGroup'
        - $ref: '#/components/parameters/batch'
        - $ref: '#/components/parameters/partitions'
        - $ref: '#/components/parameters/leaseSeconds'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/autoAck'
        - $ref: '#/components/parameters/commitOnDelivery'
        - $ref: '#/components/parameters/frames'
        - $ref: '#/components/parameters/subscriptionMode'
        - $ref: '#/components/parameters/subscriptionFrom'
        - $ref: '#/components/parameters/conflation'
        - $ref: '#/components/parameters/autopilot'
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/Batch'}}}
        '204': {description: No message is available.}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/ack:
    post:
      operationId: ack
      summary: Acknowledge a message and those before it
      tags: [Messaging]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [transactionId, partitionId]
              properties:
                transactionId: {$ref: '#/components/schemas/TransactionId'}
                partitionId: {type: string, format: uuid}
                leaseId: {type: string}
                status:
                  type: string
                  default: completed
                  description: completed, retry, dlq or failed. success, acked and ok mean completed; any other word means failed.
                error: {type: string, description: The reason kept with a dead letter.}
                consumerGroup: {$ref: '#/components/schemas/Name'}
                answer: {type: string, enum: [counts]}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/AckAnswer'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/ack/batch:
    post:
      operationId: ackBatch
      summary: Acknowledge several messages
      tags: [Messaging]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [acknowledgments]
              properties:
                consumerGroup: {$ref: '#/components/schemas/Name'}
                acknowledgments: {type: array, items: {$ref: '#/components/schemas/Ack'}}
                answer: {type: string, enum: [counts]}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/AckAnswer'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/lease/{leaseId}/extend:
    post:
      operationId: extendLease
      summary: Extend a lease
      tags: [Messaging]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/leaseIdInPath'
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                seconds: {type: number, description: A fraction is rounded up. The default is 60.}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [leaseId, success, renewed, newExpiresAt, expiresAt, lease_expires_at]
                properties:
                  leaseId: {type: string}
                  success: {type: boolean}
                  renewed: {type: integer}
                  newExpiresAt: {type: [string, 'null'], format: date-time}
                  expiresAt: {type: [string, 'null'], format: date-time}
                  lease_expires_at: {type: [string, 'null'], format: date-time}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/transaction:
    post:
      operationId: commitTransaction
      summary: Commit acks, pushes, keys, timers and positions together
      description: Also takes a binary body that begins with QTB1. See "Binary bodies" in api.md.
      tags: [Messaging]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              anyOf:
                - required: [operations]
                - {required: [kv], properties: {kv: {type: array, minItems: 1}}, additionalProperties: true}
                - {required: [timers], properties: {timers: {type: array, minItems: 1}}, additionalProperties: true}
                - {required: [positions], properties: {positions: {type: array, minItems: 1}}, additionalProperties: true}
              properties:
                operations:
                  type: array
                  items:
                    anyOf:
                      - type: object
                        required: [type, items]
                        properties:
                          type: {type: string, enum: [push]}
                          items: {type: array, items: {$ref: '#/components/schemas/SinkItem'}}
                      - type: object
                        required: [type, queue]
                        properties:
                          type: {type: string, enum: [push]}
                          queue: {$ref: '#/components/schemas/Name'}
                          payload: {}
                          partition: {$ref: '#/components/schemas/Name', default: Default}
                          transactionId: {$ref: '#/components/schemas/TransactionId', description: The deduplication key; generated when absent.}
                          traceId: {type: string}
                          headers: {$ref: '#/components/schemas/Headers'}
                      - type: object
                        required: [type, queue, from]
                        properties:
                          type: {type: string, enum: [link]}
                          queue: {$ref: '#/components/schemas/Name'}
                          partition: {$ref: '#/components/schemas/Name', default: Default}
                          from:
                            allOf:
                              - $ref: '#/components/schemas/LinkSource'
                              - anyOf: [{required: [partitionId]}, {required: [queue]}]
                          headers: {$ref: '#/components/schemas/Headers', description: Replace the source's headers of the same name.}
                      - type: object
                        required: [type, transactionId, partitionId]
                        properties:
                          type: {type: string, enum: [ack]}
                          transactionId: {$ref: '#/components/schemas/TransactionId'}
                          partitionId: {type: string, format: uuid}
                          leaseId: {type: string}
                          status:
                            type: string
                            default: completed
                            description: completed, retry, dlq or failed. success, acked and ok mean completed; any other word means failed.
                          error: {type: string, description: The reason kept with a dead letter.}
                          consumerGroup: {$ref: '#/components/schemas/Name'}
                requiredLeases: {type: array, items: {type: string}}
                kv:
                  type: array
                  maxItems: 64
                  items:
                    allOf:
                      - $ref: '#/components/schemas/KvOperation'
                      - {type: object, properties: {op: {enum: [get, getMany, put, putIfAbsent, delete, incr, check]}}, additionalProperties: true}
                timers: {type: array, maxItems: 256, items: {$ref: '#/components/schemas/TransactionTimer'}}
                positions: {type: array, maxItems: 16384, items: {$ref: '#/components/schemas/Position'}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success]
                properties:
                  success: {type: boolean, description: False when the transaction was rolled back.}
                  transactionId: {type: string}
                  reason: {type: string}
                  error: {type: string}
                  ok: {type: boolean}
                  failedIndex: {type: integer}
                  kvReason: {type: string}
                  version: {type: integer}
                  value: {}
                  pushed: {type: integer, description: Only for a binary body that asks for counts.}
                  duplicate: {type: integer}
                  acked: {type: integer}
                  results:
                    type: array
                    items:
                      type: object
                      required: [index, type]
                      properties:
                        index: {type: integer}
                        opIndex: {type: integer}
                        type: {type: string, enum: [push, link, ack, kv, timer, position]}
                        success: {type: boolean}
                        transactionId: {type: string}
                        queueName: {type: string}
                        duplicate: {type: boolean}
                        error: {type: [string, 'null']}
                        dlq: {type: boolean}
                        op: {type: string}
                        found: {type: boolean}
                        applied: {type: boolean}
                        reason: {type: string, enum: [exists, absent, version, limit, type]}
                        key: {type: string}
                        value: {}
                        version: {type: integer}
                        expiresAt: {type: [string, 'null'], format: date-time}
                        updatedAt: {type: string, format: date-time}
                        rows: {type: array, items: {$ref: '#/components/schemas/KvEntry'}}
                        missing: {type: array, items: {type: string}}
                        truncated: {type: boolean}
                        nextAfter: {type: [string, 'null']}
                        ok: {type: boolean}
                        status: {type: string, enum: [scheduled, rescheduled, cancelled, absent, too_late]}
                        queue: {type: string}
                        timerKey: {type: string}
                        txn: {type: [string, 'null']}
                        messageId: {type: [string, 'null'], format: uuid}
                        deliverAt: {type: [string, 'null'], format: date-time}
        '429': {$ref: '#/components/responses/QueueFull'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/configure:
    post:
      operationId: configureQueue
      summary: Create a queue or change its options
      description: A NUL character in the options gets 400, also in an unknown one. Without an options object, this holds for the whole body.
      tags: [Queues]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [queue]
              properties:
                queue: {$ref: '#/components/schemas/Name'}
                namespace: {$ref: '#/components/schemas/NameOrEmpty'}
                task: {$ref: '#/components/schemas/NameOrEmpty'}
                mode:
                  type: string
                  enum: [merge, replace, create]
                  default: merge
                  description: replace resets the omitted options, except paused, maxConcurrency and rateLimit. create answers 409 if the queue exists.
                override: {type: boolean, description: Lets an admin change a protected queue. Other calls get a warning and change nothing.}
                options: {$ref: '#/components/schemas/QueueOptions'}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [configured, queueId, queue, namespace, task, options]
                properties:
                  configured: {type: boolean}
                  queueId: {type: string, format: uuid}
                  partitionId: {type: [string, 'null']}
                  queue: {type: string}
                  namespace: {type: string}
                  task: {type: string}
                  storage: {type: string}
                  options: {$ref: '#/components/schemas/QueueOptions'}
                  pausedGroups: {type: array, items: {type: string}, description: Present if the call lifts the pause of the queue and these groups stay paused.}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/queues:
    get:
      operationId: listQueues
      summary: List queues
      tags: [Queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/search'
        - $ref: '#/components/parameters/sort'
        - $ref: '#/components/parameters/count'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [queues]
                properties:
                  queues:
                    type: array
                    items:
                      type: object
                      properties:
                        id: {type: string}
                        name: {type: string}
                        namespace: {type: string}
                        task: {type: string}
                        createdAt: {type: string, format: date-time}
                        partitions: {type: integer}
                        retainedBytes: {type: integer}
                        segments: {$ref: '#/components/schemas/SegmentCounts'}
                        messages: {$ref: '#/components/schemas/Backlog'}
                        oldestSeconds: {type: [number, 'null']}
                        pushed: {type: integer, description: A running total. This field and the next four need count=true.}
                        consumed: {type: integer, description: A running total over all groups.}
                        waitingPolls: {type: integer, description: Long polls on all hosts. Each worker counts them every five seconds.}
                        leases: {type: integer, description: 'Running leases, one for each partition and group.'}
                        oldestLeaseSeconds: {type: integer}
                        paused: {type: boolean, description: This field and the next two are present only while they are in effect.}
                        maxConcurrency: {type: integer}
                        rateLimit: {$ref: '#/components/schemas/RateLimit'}
                  total: {type: integer}
                  timestamp: {type: string, format: date-time}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/queues/{queue}:
    get:
      operationId: getQueue
      summary: Show a queue and its partitions
      tags: [Queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [id, name, namespace, task, createdAt, options, partitions, totals, retainedBytes, segments]
                properties:
                  id: {type: string}
                  name: {type: string}
                  namespace: {type: string}
                  task: {type: string}
                  createdAt: {type: string, format: date-time}
                  options: {$ref: '#/components/schemas/QueueOptions'}
                  partitions:
                    type: array
                    items:
                      type: object
                      properties:
                        id: {type: string}
                        name: {type: string}
                        createdAt: {type: string, format: date-time}
                        stats: {$ref: '#/components/schemas/MessageCounts'}
                        oldestMessage: {type: [string, 'null'], format: date-time}
                        newestMessage: {type: [string, 'null'], format: date-time}
                  totals: {$ref: '#/components/schemas/MessageCounts'}
                  retainedBytes: {type: integer}
                  segments: {$ref: '#/components/schemas/SegmentCounts'}
                  cleanup:
                    description: Present while the keeper finishes a clear or the deletion of a group.
                    type: object
                    properties:
                      clearing: {type: boolean}
                      removedGroups: {type: array, items: {type: string}}
                      partitionsDone: {type: integer}
                      partitions: {type: integer}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteQueue
      summary: Delete a queue
      tags: [Queues]
      x-access: admin
      parameters:
        - $ref: '#/components/parameters/queueInPath'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [deleted, queue, existed]
                properties:
                  deleted: {type: boolean}
                  queue: {type: string}
                  existed: {type: boolean}
                  message: {type: string}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/queues/{queue}/depth:
    get:
      operationId: getQueueDepth
      summary: Count pending messages
      tags: [Queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/group'
        - $ref: '#/components/parameters/consumerGroup'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [queue, group, pending, processing, ready, partitionsPending, partitionsReady, conflation, effectivePending, effectiveReady, partitions]
                properties:
                  queue: {type: string}
                  group: {type: [string, 'null']}
                  pending: {type: integer}
                  processing: {type: integer}
                  ready: {type: integer}
                  partitionsPending: {type: integer}
                  partitionsReady: {type: integer}
                  conflation: {type: boolean}
                  effectivePending: {type: integer}
                  effectiveReady: {type: integer}
                  partitions:
                    type: array
                    items:
                      type: object
                      properties:
                        partition: {type: string}
                        pending: {type: integer}
                        processing: {type: integer}
                        ready: {type: integer}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/queues/{queue}/why:
    get:
      operationId: explainQueue
      summary: Explain why messages are waiting
      tags: [Queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/consumerGroup'
        - $ref: '#/components/parameters/partition'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
        - {name: deleteMetadata, in: query, description: The kind of removal that the groups' figures assume., schema: {type: boolean, default: true}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [queue, pending, deadLetters, maintenance, heldBackBy, groups, total, partitions]
                properties:
                  queue: {type: string}
                  pending: {type: integer}
                  deadLetters: {type: integer}
                  maintenance:
                    type: object
                    properties:
                      push: {type: boolean}
                      pop: {type: boolean}
                  heldBackBy: {type: [string, 'null']}
                  paused: {type: boolean}
                  maxConcurrency: {type: [integer, 'null'], description: This limit and the next three are null unless they are in effect.}
                  rateLimit: {anyOf: [{$ref: '#/components/schemas/RateLimit'}, {type: 'null'}]}
                  maxDeliveries: {type: [integer, 'null']}
                  maxSize: {type: [integer, 'null']}
                  full: {type: boolean}
                  schedules:
                    type: object
                    properties:
                      count: {type: integer}
                      capped: {type: boolean, description: There may be more schedules than were counted.}
                      paused: {type: integer}
                      nextAt: {type: [string, 'null'], format: date-time}
                      overdue: {type: integer}
                      lastError: {type: [string, 'null']}
                      fireEnabled: {type: boolean}
                  findings:
                    type: array
                    description: What concerns the whole queue.
                    items:
                      type: object
                      properties:
                        state: {type: string}
                        explanation: {type: string}
                        remedy: {type: string}
                  groups:
                    type: array
                    items:
                      type: object
                      properties:
                        name: {type: string}
                        queueMode: {type: boolean}
                        pending: {type: integer}
                        partitionsPending: {type: integer}
                        leases: {type: integer}
                        oldestSeconds: {type: [number, 'null']}
                        lastActiveAt: {type: [string, 'null'], format: date-time}
                        holdsBack: {type: integer}
                        holdsRetention: {type: boolean}
                        paused: {type: boolean}
                        idle: {type: boolean, description: Offer to remove a group only if this is true.}
                        redeliveredIfRemoved: {type: integer}
                        skippedIfRemoved: {type: integer}
                        removalExact: {type: boolean, description: False if redeliveredIfRemoved is an upper bound.}
                  total: {type: integer}
                  partitions:
                    type: array
                    items:
                      type: object
                      properties:
                        partition: {type: string}
                        partitionId: {type: string}
                        consumerGroup: {type: string}
                        state: {type: string}
                        explanation: {type: string}
                        remedy: {type: string}
                        pending: {type: integer}
                        oldestSeconds: {type: [number, 'null']}
                        leasedUntil: {type: [string, 'null'], format: date-time}
                        pausedUntil: {type: [string, 'null'], format: date-time}
                        delayedUntil: {type: [string, 'null'], format: date-time}
                        limitedUntil: {type: [string, 'null'], format: date-time}
                        attempts: {type: integer}
                        retriesUsed: {type: integer}
                        retryLimit: {type: integer}
                        expiries: {type: integer, description: Leases that expired at this head.}
                        batchSize: {type: integer, description: Unsettled messages of the last delivery.}
                        slowConsumer: {type: boolean, description: Present if an ack arrived after its lease had expired.}
                        suspects:
                          type: [object, 'null']
                          description: 'In a crash loop, the offsets of the messages that may be its cause.'
                          properties:
                            from: {type: integer}
                            to: {type: integer}
                            otherPartitions: {type: integer}
                            headOnly: {type: boolean}
                        lastError:
                          type: [object, 'null']
                          properties:
                            error: {type: string}
                            at: {type: string, format: date-time}
                            offset: {type: integer}
                        head:
                          type: [object, 'null']
                          properties:
                            offset: {type: integer}
                            createdAt: {type: [string, 'null'], format: date-time}
                            id: {type: string, format: uuid}
                            transactionId: {type: string}
                            data: {}
                            headers: {$ref: '#/components/schemas/Headers'}
                            replayOf: {$ref: '#/components/schemas/ReplayOf'}
                            decryptionError: {type: string}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/queues/{queue}/clear:
    delete:
      operationId: clearQueue
      summary: Delete the messages of a queue
      tags: [Queues]
      x-access: admin
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - {name: partition, in: query, description: Only this partition., schema: {$ref: '#/components/schemas/Name'}}
        - $ref: '#/components/parameters/counts'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, queue, cleared]
                properties:
                  success: {type: boolean}
                  queue: {type: string}
                  cleared: {type: integer}
                  skipped: {type: integer}
                  redelivered: {type: integer}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/partitions:
    get:
      operationId: listPartitions
      summary: List partitions
      tags: [Queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/search'
        - $ref: '#/components/parameters/sort'
        - $ref: '#/components/parameters/count'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [partitions]
                properties:
                  partitions:
                    type: array
                    items:
                      type: object
                      properties:
                        id: {type: string}
                        name: {type: string}
                        partition: {type: string, description: The same as name}
                        queue: {type: string}
                        pending: {type: integer}
                        processing: {type: integer}
                        lagSeconds: {type: integer, description: The age of the oldest pending message}
                        lastOffset: {type: integer}
                        logStart: {type: integer}
                        lastWriteAt: {type: string, format: date-time}
                        messages: {$ref: '#/components/schemas/Backlog'}
                        oldestSeconds: {type: [number, 'null']}
                  total: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/queue-options:
    get:
      operationId: listQueueOptions
      summary: Describe the options of a queue
      tags: [Queues]
      x-access: read
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [options]
                properties:
                  options: {type: array, items: {$ref: '#/components/schemas/QueueOption'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/namespaces:
    get:
      operationId: listNamespaces
      summary: List namespaces
      tags: [Queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [namespaces]
                properties:
                  namespaces:
                    type: array
                    items:
                      type: object
                      properties:
                        namespace: {type: string}
                        queues: {type: integer}
                        partitions: {type: integer}
                        messages:
                          type: object
                          properties:
                            total: {type: integer}
                            pending: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/tasks:
    get:
      operationId: listTasks
      summary: List tasks
      tags: [Queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [tasks]
                properties:
                  tasks:
                    type: array
                    items:
                      type: object
                      properties:
                        task: {type: string}
                        queues: {type: integer}
                        partitions: {type: integer}
                        messages:
                          type: object
                          properties:
                            total: {type: integer}
                            pending: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/overview:
    get:
      operationId: getOverview
      summary: Show totals over all queues
      tags: [Queues]
      x-access: read
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [queues, partitions, namespaces, tasks, messages, lag, throughput, timestamp, statsAge]
                properties:
                  queues: {type: number}
                  partitions: {type: number}
                  namespaces: {type: number}
                  tasks: {type: number}
                  messages:
                    type: object
                    properties:
                      total: {type: [number, 'null']}
                      pending: {type: [number, 'null']}
                      processing: {type: [number, 'null']}
                      completed: {type: [number, 'null']}
                      failed: {type: [number, 'null']}
                      deadLetter: {type: [number, 'null']}
                  lag:
                    type: object
                    properties:
                      time: {$ref: '#/components/schemas/Spread'}
                      offset: {$ref: '#/components/schemas/Spread'}
                  throughput:
                    type: object
                    properties:
                      ingestedPerSecond: {type: [number, 'null']}
                      processedPerSecond: {type: [number, 'null']}
                  timestamp: {type: string, format: date-time}
                  statsAge: {type: number}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/activity:
    get:
      operationId: getActivity
      summary: Show recent activity
      tags: [Queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/minutes'
        - $ref: '#/components/parameters/queue'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [timestamp, queues, partitions, pushed, consumed, pending, processing, deadLetters, minutes]
                properties:
                  timestamp: {type: string, format: date-time}
                  queues: {type: integer}
                  partitions: {type: integer}
                  pushed: {type: integer}
                  consumed: {type: integer}
                  pending: {type: integer}
                  processing: {type: integer}
                  deadLetters: {type: integer}
                  waitingPolls: {type: integer}
                  minutes:
                    type: array
                    items:
                      type: object
                      properties:
                        minute: {type: string, format: date-time}
                        pushedPerSecond: {type: number}
                        consumedPerSecond: {type: number}
                        pending: {type: [integer, 'null'], description: Null for a minute without a measurement.}
                        processing: {type: [integer, 'null']}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/attention:
    get:
      operationId: listFindings
      summary: List what needs attention, most urgent first
      tags: [Queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [findings, total]
                properties:
                  findings:
                    type: array
                    items:
                      type: object
                      properties:
                        state:
                          type: string
                          enum: [pop_maintenance, push_maintenance, crash_loop, full, timers_overdue, schedules_overdue, slow_consumer, lagging, paused, group_paused, dead_letters]
                          description: >-
                            A group has at most one finding in a queue. It is lagging five minutes after the queue's own delay has passed.
                            A pause is listed while messages are pending, and dead letters while the newest is under an hour old.
                        queue: {type: [string, 'null']}
                        consumerGroup: {type: [string, 'null']}
                        count: {type: [integer, 'null'], description: 'The messages, timers, schedules or dead letters concerned. Only the 10,000 timers and schedules of all tenants that are due first are counted.'}
                        oldestSeconds: {type: [integer, 'null']}
                  total: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/timers:
    get:
      operationId: listAllTimers
      summary: List the timers of all queues, by queue and key
      tags: [Queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queue'
        - {name: timerKey, in: query, description: A whole key., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
        - {name: afterQueue, in: query, description: The queue of the previous page's last timer., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
        - {name: afterKey, in: query, description: That timer's key., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
        - $ref: '#/components/parameters/limit'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [timers, more]
                properties:
                  timers:
                    type: array
                    items:
                      type: object
                      properties:
                        queue: {type: string}
                        timerKey: {type: string}
                        partition: {type: string}
                        deliverAt: {type: string, format: date-time}
                        lastError: {type: [string, 'null']}
                  more: {type: boolean}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/queues/{queue}/leases:
    get:
      operationId: listLeases
      summary: List a queue's running leases, oldest first
      tags: [Queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: One entry for each partition and group.
          content:
            application/json:
              schema:
                type: object
                required: [leases, total]
                properties:
                  leases:
                    type: array
                    items:
                      type: object
                      properties:
                        partition: {type: string}
                        consumerGroup: {type: string}
                        messages: {type: integer}
                        ageSeconds: {type: integer, description: Since the pop. A renewal does not reset it.}
                        expiresAt: {type: string, format: date-time}
                  total: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups:
    get:
      operationId: listGroups
      summary: List consumer groups
      tags: [Consumer groups]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/consumerGroup'
        - $ref: '#/components/parameters/search'
        - $ref: '#/components/parameters/sort'
        - $ref: '#/components/parameters/count'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                anyOf:
                  - {type: array, items: {$ref: '#/components/schemas/Group'}}
                  - type: object
                    required: [groups, total]
                    properties:
                      groups: {type: array, items: {$ref: '#/components/schemas/Group'}}
                      total: {type: integer}
                    description: With count=true.
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups/lagging:
    get:
      operationId: listLagging
      summary: List lagging cursors
      tags: [Consumer groups]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/minLagSeconds'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  properties:
                    consumer_group: {type: string}
                    queue_name: {type: string}
                    partition_name: {type: string}
                    partition_id: {type: string}
                    worker_id: {type: [string, 'null']}
                    offset_lag: {type: integer}
                    time_lag_seconds: {type: integer}
                    lag_hours: {type: number}
                    oldest_unconsumed_at: {type: string, format: date-time}
                    last_consumed_at: {type: [string, 'null'], format: date-time}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups/{group}:
    get:
      operationId: getGroup
      summary: Show the cursors of a group, by queue name
      tags: [Consumer groups]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/groupInPath'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                additionalProperties:
                  type: object
                  properties:
                    conflation: {type: boolean}
                    paused: {type: boolean, description: Present only when true.}
                    partitions:
                      type: array
                      items:
                        type: object
                        properties:
                          partition: {type: string}
                          workerId: {type: [string, 'null']}
                          lastConsumedAt: {type: [string, 'null'], format: date-time}
                          totalConsumed: {type: integer}
                          offsetLag: {type: integer}
                          timeLagSeconds: {type: number}
                          leaseActive: {type: boolean}
                          metadata: {type: string}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteGroup
      summary: Delete a group
      tags: [Consumer groups]
      x-access: admin
      parameters:
        - $ref: '#/components/parameters/groupInPath'
        - $ref: '#/components/parameters/deleteMetadata'
        - $ref: '#/components/parameters/counts'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, consumerGroup, deletedPartitions, metadataDeleted]
                properties:
                  success: {type: boolean}
                  consumerGroup: {type: string}
                  deletedPartitions: {type: integer}
                  metadataDeleted: {type: boolean}
                  skipped: {type: integer}
                  redelivered: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups/{group}/queues/{queue}:
    delete:
      operationId: deleteGroupFromQueue
      summary: Delete a group from one queue
      tags: [Consumer groups]
      x-access: admin
      parameters:
        - $ref: '#/components/parameters/groupInPath'
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/deleteMetadata'
        - $ref: '#/components/parameters/counts'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, consumerGroup, queueName, deletedPartitions, metadataDeleted]
                properties:
                  success: {type: boolean}
                  consumerGroup: {type: string}
                  queueName: {type: string}
                  deletedPartitions: {type: integer}
                  metadataDeleted: {type: boolean}
                  skipped: {type: integer}
                  redelivered: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups/{group}/subscription:
    post:
      operationId: setSubscription
      summary: Change the subscription time of a group
      tags: [Consumer groups]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/groupInPath'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [subscriptionTimestamp]
              properties:
                subscriptionTimestamp: {allOf: [{$ref: '#/components/schemas/Time'}, {not: {const: ''}}]}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, consumerGroup, newTimestamp, rowsUpdated]
                properties:
                  success: {type: boolean}
                  consumerGroup: {type: string}
                  newTimestamp: {type: string, format: date-time}
                  rowsUpdated: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups/{group}/queues/{queue}/seek:
    post:
      operationId: seekQueue
      summary: Move the cursors of a group
      tags: [Consumer groups]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/groupInPath'
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/counts'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Seek'}}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success]
                properties:
                  success: {type: boolean}
                  consumerGroup: {type: string}
                  queueName: {type: string}
                  seekToEnd: {type: boolean}
                  targetTimestamp: {type: [string, 'null'], format: date-time}
                  partitionsUpdated: {type: integer}
                  dryRun: {type: boolean}
                  partitions: {type: integer}
                  skipped: {type: integer}
                  redelivered: {type: integer}
                  leases: {type: integer}
                  newCursors: {type: integer}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups/{group}/queues/{queue}/partitions/{partition}/seek:
    post:
      operationId: seekPartition
      summary: Move one cursor
      tags: [Consumer groups]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/groupInPath'
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/partitionInPath'
        - $ref: '#/components/parameters/counts'
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: '#/components/schemas/Seek'}}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success]
                properties:
                  success: {type: boolean}
                  consumerGroup: {type: string}
                  queueName: {type: string}
                  partitionName: {type: string}
                  seekToEnd: {type: boolean}
                  targetTimestamp: {type: [string, 'null'], format: date-time}
                  updated: {type: boolean}
                  dryRun: {type: boolean}
                  partitions: {type: integer}
                  skipped: {type: integer}
                  redelivered: {type: integer}
                  leases: {type: integer}
                  newCursors: {type: integer}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups/{group}/queues/{queue}/pause:
    post:
      operationId: pauseGroup
      summary: Stop deliveries to a group
      tags: [Consumer groups]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/groupInPath'
        - $ref: '#/components/parameters/queueInPath'
      requestBody:
        required: false
        content: {application/json: {schema: {type: object, properties: {dryRun: {type: boolean}}}}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/GroupPause'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups/{group}/queues/{queue}/resume:
    post:
      operationId: resumeGroup
      summary: End the pause of a group
      tags: [Consumer groups]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/groupInPath'
        - $ref: '#/components/parameters/queueInPath'
      requestBody:
        required: false
        content: {application/json: {schema: {type: object, properties: {dryRun: {type: boolean}}}}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/GroupPause'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups/{group}/queues/{queue}/partitions/{partition}/end-lease:
    post:
      operationId: endLease
      summary: Let a lease expire now
      tags: [Consumer groups]
      x-access: admin
      parameters:
        - $ref: '#/components/parameters/groupInPath'
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/partitionInPath'
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                dryRun: {type: boolean}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, ended, skipped, redelivered]
                properties:
                  success: {type: boolean}
                  ended: {type: boolean, description: False if there was no live lease.}
                  skipped: {type: integer}
                  redelivered: {type: integer}
                  exhausted:
                    type: object
                    description: Present if the lease holds the last delivery that maxDeliveries allows. The next pop retires the message, which redelivered includes.
                    required: [outcome, certain]
                    properties:
                      outcome: {type: string, enum: [dead_letter, dropped]}
                      certain: {type: boolean, description: False if a pop for more than one message would still deliver it.}
                  dryRun: {type: boolean}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/messages:
    get:
      operationId: listMessages
      summary: List messages
      tags: [Messages and dead letters]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/partition'
        - $ref: '#/components/parameters/namespace'
        - $ref: '#/components/parameters/task'
        - $ref: '#/components/parameters/status'
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/limit'
        - {name: offset, in: query, description: Rows to skip., schema: {type: integer, format: int64, maximum: 10000, default: 0}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [messages, mode, total]
                properties:
                  messages:
                    type: array
                    items:
                      type: object
                      properties:
                        id: {type: [string, 'null'], format: uuid}
                        transactionId: {type: [string, 'null']}
                        txnHash: {type: [string, 'null']}
                        partitionId: {type: string}
                        queuePath: {type: string}
                        queue: {type: string}
                        partition: {type: string}
                        namespace: {type: string}
                        task: {type: string}
                        status: {type: string}
                        queueStatus: {type: string}
                        busStatus:
                          type: object
                          properties:
                            consumedBy: {type: integer}
                            totalGroups: {type: integer}
                        traceId: {type: [string, 'null']}
                        producerSub: {type: [string, 'null']}
                        queuePriority: {type: integer}
                        payloadAvailable: {type: boolean}
                        segment:
                          type: object
                          properties:
                            seq: {type: integer}
                            frameIdx: {type: integer}
                        createdAt: {type: string, format: date-time}
                        leaseExpiresAt: {type: [string, 'null'], format: date-time}
                        data: {}
                        payload: {}
                        isEncrypted: {type: boolean}
                        headers: {$ref: '#/components/schemas/Headers'}
                        replayOf: {$ref: '#/components/schemas/ReplayOf'}
                        decryptionError: {type: string}
                  mode: {$ref: '#/components/schemas/QueueMode'}
                  total: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/messages/search:
    get:
      operationId: searchMessages
      summary: Search for messages, one step at a time
      description: >-
        At least one of transactionId, header and text is required, and a message must match all that are given.
        Repeat the call with cursor set to next until that is null. See search.md.
      tags: [Messages and dead letters]
      x-access: read
      parameters:
        - {name: transactionId, in: query, description: The exact id., schema: {type: string, maxLength: 1024}}
        - {name: header, in: query, description: 'NAME, or NAME:VALUE.', schema: {type: string, maxLength: 1024}}
        - {name: text, in: query, description: 'Part of the payload, in any letter case and with any white space around JSON punctuation.', schema: {type: string, maxLength: 1024}}
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/partition'
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - {name: limit, in: query, description: 'Most messages in one step, up to 100.', schema: {type: integer, format: int64, default: 50}}
        - {name: cursor, in: query, description: next of the previous step of the same search., schema: {type: string}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [messages, progress, unreadable, next]
                properties:
                  messages:
                    type: array
                    items:
                      type: object
                      properties:
                        queue: {type: string}
                        partition: {type: string}
                        partitionId: {type: string}
                        offset: {type: integer}
                        id: {type: [string, 'null'], format: uuid}
                        transactionId: {type: [string, 'null']}
                        createdAt: {type: [string, 'null'], format: date-time}
                        inLog: {type: boolean, description: False if only a dead letter is left of the message.}
                        data: {}
                        dataOmitted: {type: boolean, description: Present if the payload exceeds 256 KiB.}
                        dataBytes: {type: integer}
                        isEncrypted: {type: boolean}
                        decryptionError: {type: string}
                        headers: {anyOf: [{$ref: '#/components/schemas/Headers'}, {type: 'null'}]}
                        traceId: {type: string, format: uuid}
                        producerSub: {type: string}
                        replayOf: {$ref: '#/components/schemas/ReplayOf'}
                        groups:
                          type: array
                          items:
                            type: object
                            required: [name, state]
                            properties:
                              name: {type: string}
                              state: {type: string, enum: [pending, processing, retrying, completed, dead_letter, skipped]}
                              dlqId: {type: string, format: uuid}
                              reason: {type: [string, 'null']}
                        moreGroups: {type: boolean}
                  progress:
                    type: object
                    description: Over all steps so far.
                    properties:
                      scanned: {type: integer}
                      total: {type: integer, description: An estimate.}
                      counting: {type: boolean, description: total is still rising.}
                  unreadable:
                    type: object
                    description: Messages that could not be searched, over all steps so far.
                    properties:
                      encrypted: {type: integer}
                      damaged: {type: integer}
                  next: {type: [string, 'null']}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/messages/{partitionId}/{transactionId}:
    get:
      operationId: getMessage
      summary: Show a message
      tags: [Messages and dead letters]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/partitionIdInPath'
        - $ref: '#/components/parameters/transactionIdInPath'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [id, transactionId, txnHash, partitionId, queuePath, queue, partition, namespace, task, status, queueStatus, busStatus, traceId, producerSub, queuePriority, payloadAvailable, segment, createdAt, leaseExpiresAt, data, payload, isEncrypted, errorMessage, retryCount, consumerGroups, queueConfig, mode]
                properties:
                  id: {type: string}
                  transactionId: {type: string}
                  txnHash: {type: string}
                  partitionId: {type: string}
                  queuePath: {type: string}
                  queue: {type: string}
                  partition: {type: string}
                  namespace: {type: string}
                  task: {type: string}
                  status: {type: string}
                  queueStatus: {type: string}
                  busStatus:
                    type: object
                    properties:
                      consumedBy: {type: integer}
                      totalGroups: {type: integer}
                  traceId: {type: [string, 'null']}
                  producerSub: {type: [string, 'null']}
                  queuePriority: {type: integer}
                  payloadAvailable: {type: boolean}
                  segment:
                    type: object
                    properties:
                      seq: {type: integer}
                      frameIdx: {type: integer}
                  createdAt: {type: string, format: date-time}
                  leaseExpiresAt: {type: [string, 'null'], format: date-time}
                  data: {}
                  payload: {}
                  isEncrypted: {type: boolean}
                  errorMessage: {type: [string, 'null']}
                  retryCount: {type: integer}
                  consumerGroups:
                    type: array
                    items:
                      type: object
                      properties:
                        name: {type: string}
                        group: {type: string}
                        consumed: {type: boolean}
                        leaseExpiresAt: {type: [string, 'null'], format: date-time}
                  queueConfig:
                    type: object
                    properties:
                      leaseTime: {type: integer}
                      retryLimit: {type: integer}
                      retryDelay: {type: integer}
                      ttl: {type: integer}
                      priority: {type: integer}
                  mode: {$ref: '#/components/schemas/QueueMode'}
                  headers: {$ref: '#/components/schemas/Headers'}
                  replayOf: {$ref: '#/components/schemas/ReplayOf'}
                  decryptionError: {type: string}
                  lastErrors:
                    type: array
                    description: Present while some group is retrying the message.
                    items:
                      type: object
                      properties:
                        consumerGroup: {type: string}
                        error: {type: string}
                        at: {type: string, format: date-time}
                        offset: {type: integer}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteDeadLetter
      summary: Delete the dead letters of a message
      tags: [Messages and dead letters]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/partitionIdInPath'
        - $ref: '#/components/parameters/transactionIdInPath'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, partitionId, transactionId, message]
                properties:
                  success: {type: boolean}
                  partitionId: {type: string}
                  transactionId: {type: string}
                  message: {type: string}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/messages/{partitionId}/{transactionId}/retry:
    post:
      operationId: retryMessage
      summary: Replay the newest dead letter of a message
      tags: [Messages and dead letters]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/partitionIdInPath'
        - $ref: '#/components/parameters/transactionIdInPath'
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                {}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/Replay'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/messages/{partitionId}/{transactionId}/dlq:
    post:
      operationId: deadLetterMessage
      summary: Dead-letter the next message of a group
      tags: [Messages and dead letters]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/partitionIdInPath'
        - $ref: '#/components/parameters/transactionIdInPath'
        - $ref: '#/components/parameters/counts'
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                consumerGroup: {$ref: '#/components/schemas/Name'}
                error: {type: string}
                endLease: {type: boolean, description: Ends a live lease first. It needs the admin role.}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, partitionId, transactionId, dlqId, message]
                properties:
                  success: {type: boolean}
                  partitionId: {type: string}
                  transactionId: {type: string}
                  dlqId: {type: string}
                  message: {type: string}
                  skipped: {type: integer}
                  redelivered: {type: integer}
                  leaseEnded: {type: boolean}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/dlq:
    get:
      operationId: listDeadLetters
      summary: List dead letters
      tags: [Messages and dead letters]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/consumerGroup'
        - $ref: '#/components/parameters/partition'
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/reason'
        - $ref: '#/components/parameters/cause'
        - $ref: '#/components/parameters/count'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [messages, pagination, total]
                properties:
                  messages:
                    type: array
                    items:
                      type: object
                      properties:
                        id: {type: string}
                        transactionId: {type: [string, 'null']}
                        partitionId: {type: string}
                        queue: {type: string}
                        partition: {type: string}
                        consumerGroup: {type: string}
                        errorMessage: {type: string}
                        retryCount: {type: integer}
                        data: {}
                        producerSub: {type: [string, 'null']}
                        createdAt: {type: [string, 'null'], format: date-time}
                        failedAt: {type: string, format: date-time}
                        headers: {$ref: '#/components/schemas/Headers'}
                        replayOf: {$ref: '#/components/schemas/ReplayOf'}
                        traceId: {type: [string, 'null'], format: uuid}
                        decryptionError: {type: string}
                  pagination: {$ref: '#/components/schemas/Page'}
                  total: {type: integer}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: purgeDeadLetters
      summary: Delete matching dead letters
      tags: [Messages and dead letters]
      x-access: admin
      parameters:
        - $ref: '#/components/parameters/queueRequired'
        - $ref: '#/components/parameters/consumerGroup'
        - $ref: '#/components/parameters/partition'
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/reason'
        - $ref: '#/components/parameters/cause'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, deleted, queue, consumerGroup]
                properties:
                  success: {type: boolean}
                  deleted: {type: integer}
                  queue: {type: string}
                  consumerGroup: {type: [string, 'null']}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/dlq/reasons:
    get:
      operationId: listDeadLetterReasons
      summary: Count dead letters by reason
      tags: [Messages and dead letters]
      x-access: read
      parameters:
        - {name: groupBy, in: query, description: 'reason, or cause to ignore ids and numbers.', schema: {type: string, default: reason}}
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/consumerGroup'
        - $ref: '#/components/parameters/partition'
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/reason'
        - $ref: '#/components/parameters/cause'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [total, deadLetters, reasons]
                properties:
                  total: {type: integer}
                  deadLetters: {type: integer}
                  reasons:
                    type: array
                    items:
                      type: object
                      properties:
                        queue: {type: string}
                        reason: {type: string, description: 'With groupBy=cause, an example.'}
                        cause: {type: string, description: 'With groupBy=cause: the first line of the error, with <*> for each word that holds a digit and each e-mail address, cut to 120 characters.'}
                        variants: {type: integer, description: 'With groupBy=cause: the number of different first lines.'}
                        count: {type: integer}
                        firstFailedAt: {type: string, format: date-time}
                        lastFailedAt: {type: string, format: date-time}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/dlq/replay:
    post:
      operationId: replayDeadLetters
      summary: Replay matching dead letters
      tags: [Messages and dead letters]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [queue]
              additionalProperties: false
              properties:
                queue: {$ref: '#/components/schemas/Name'}
                consumerGroup: {$ref: '#/components/schemas/NameOrEmpty'}
                partition: {$ref: '#/components/schemas/NameOrEmpty'}
                reason: {$ref: '#/components/schemas/NameOrEmpty'}
                cause: {$ref: '#/components/schemas/NameOrEmpty'}
                from: {$ref: '#/components/schemas/Time'}
                to: {$ref: '#/components/schemas/Time', description: Repeat the call with the returned value until remaining is 0. A date alone means the start of that day.}
                limit: {type: integer, format: int64, default: 500}
                startAt: {type: string, format: uuid, description: The `next` of the previous step.}
                dryRun: {type: boolean}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, dryRun, replayed, remaining, unreadable, to, groups, note]
                properties:
                  success: {type: boolean}
                  dryRun: {type: boolean}
                  replayed: {type: integer, description: Matching dead letters that were removed.}
                  copies: {type: integer, description: Messages that were pushed for them.}
                  remaining: {type: integer, description: 'After a step by cause, at most `limit`. A dry run counts all.'}
                  next: {type: string, format: uuid, description: Where the next step of a replay by cause starts.}
                  unreadable: {type: integer}
                  to: {type: string, format: date-time}
                  groups: {type: array, items: {type: string}}
                  note: {type: string}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/dlq/{id}/replay:
    post:
      operationId: replayDeadLetter
      summary: Replay one dead letter
      tags: [Messages and dead letters]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/idInPath'
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: '#/components/schemas/Destination'}}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/Replay'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/traces:
    post:
      operationId: addTrace
      summary: Record an event for a message
      tags: [Traces]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [transactionId, partitionId, data]
              properties:
                transactionId: {$ref: '#/components/schemas/Text', minLength: 1, maxLength: 1024}
                partitionId: {type: string, format: uuid}
                data: {}
                consumerGroup: {$ref: '#/components/schemas/Name'}
                eventType: {$ref: '#/components/schemas/Name', default: info}
                traceNames: {anyOf: [{$ref: '#/components/schemas/Name'}, {type: array, maxItems: 100, items: {$ref: '#/components/schemas/Name'}}]}
                workerId: {$ref: '#/components/schemas/Name'}
      responses:
        '201':
          description: Created
          content:
            application/json:
              schema:
                type: object
                required: [success, traceId]
                properties:
                  success: {type: boolean}
                  traceId: {type: string}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/traces/names:
    get:
      operationId: listTraceNames
      summary: List trace names
      tags: [Traces]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [trace_names, total, pagination]
                properties:
                  trace_names:
                    type: array
                    items:
                      type: object
                      properties:
                        trace_name: {type: string}
                        trace_count: {type: integer}
                        message_count: {type: integer}
                        last_seen: {type: string, format: date-time}
                  total: {type: integer}
                  pagination: {$ref: '#/components/schemas/Page'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/traces/by-name/{name}:
    get:
      operationId: listTracesByName
      summary: List the events with a name
      tags: [Traces]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/nameInPath'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [traces, total, pagination]
                properties:
                  traces:
                    type: array
                    items:
                      type: object
                      properties:
                        id: {type: string}
                        event_type: {type: string}
                        data: {}
                        consumer_group: {type: string}
                        worker_id: {type: [string, 'null']}
                        created_at: {type: string, format: date-time}
                        trace_names: {type: array, items: {type: string}}
                        transaction_id: {type: string}
                        partition_id: {type: string}
                        queue_name: {type: [string, 'null']}
                        partition_name: {type: [string, 'null']}
                        message_payload: {}
                  total: {type: integer}
                  pagination: {$ref: '#/components/schemas/Page'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/traces/{partitionId}/{transactionId}:
    get:
      operationId: listMessageTraces
      summary: List the events of a message
      tags: [Traces]
      x-access: read
      parameters:
        - {name: partitionId, in: path, required: true, schema: {type: string, format: uuid}}
        - $ref: '#/components/parameters/transactionIdInPath'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [traces]
                properties:
                  traces:
                    type: array
                    items:
                      type: object
                      properties:
                        id: {type: string}
                        event_type: {type: string}
                        data: {}
                        consumer_group: {type: string}
                        worker_id: {type: [string, 'null']}
                        created_at: {type: string, format: date-time}
                        trace_names: {type: array, items: {type: string}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/kv:
    post:
      operationId: applyKv
      summary: Run key/value operations atomically
      tags: [Key/value and locks]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              anyOf:
                - type: object
                  required: [operations]
                  properties:
                    operations: {type: array, maxItems: 256, items: {$ref: '#/components/schemas/KvOperation'}}
                - {type: array, maxItems: 256, items: {$ref: '#/components/schemas/KvOperation'}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                anyOf:
                  - type: object
                    required: [results]
                    properties:
                      results: {type: array, items: {$ref: '#/components/schemas/KvResult'}}
                  - $ref: '#/components/schemas/KvLost'
        default: {$ref: '#/components/responses/Error'}
  /api/v1/kv/{ns}/{key}:
    get:
      operationId: getKey
      summary: Read a key
      tags: [Key/value and locks]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/nsInPath'
        - $ref: '#/components/parameters/keyInPath'
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/KvResult'}}}
        default: {$ref: '#/components/responses/Error'}
    put:
      operationId: putKey
      summary: Write a key
      tags: [Key/value and locks]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/nsInPath'
        - $ref: '#/components/parameters/keyInPath'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [value]
              allOf: [{$ref: '#/components/schemas/Expiry'}]
              properties:
                value: {}
                ttlSeconds: {$ref: '#/components/schemas/TtlSeconds', description: A write needs either this or forever.}
                forever: {type: boolean}
                expect: {type: integer, format: int64, minimum: 0, description: The version that the key must have; 0 = absent.}
                required: {type: boolean, description: Write nothing of the call if this operation does not apply.}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {anyOf: [{$ref: '#/components/schemas/KvResult'}, {$ref: '#/components/schemas/KvLost'}]}}}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteKey
      summary: Delete a key
      tags: [Key/value and locks]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/nsInPath'
        - $ref: '#/components/parameters/keyInPath'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                expect: {type: integer, format: int64, minimum: 0}
                required: {type: boolean}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {anyOf: [{$ref: '#/components/schemas/KvResult'}, {$ref: '#/components/schemas/KvLost'}]}}}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/kv/namespaces:
    get:
      operationId: listKvNamespaces
      summary: List key/value namespaces
      tags: [Key/value and locks]
      x-access: read
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [namespaces]
                properties:
                  namespaces:
                    type: array
                    items:
                      type: object
                      properties:
                        namespace: {type: string}
                        keys: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/kv/list:
    post:
      operationId: listKeys
      summary: List keys
      tags: [Key/value and locks]
      x-access: read
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [namespace]
              properties:
                namespace: {$ref: '#/components/schemas/KvNamespace'}
                prefix: {$ref: '#/components/schemas/Text'}
                after: {$ref: '#/components/schemas/Text'}
                limit: {type: integer, format: int64, default: 100}
                keysOnly: {type: boolean}
                includeExpired: {type: boolean}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [rows, truncated, nextAfter, bytes]
                properties:
                  rows: {type: array, items: {$ref: '#/components/schemas/KvEntry'}}
                  truncated: {type: boolean}
                  nextAfter: {type: [string, 'null']}
                  bytes: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/locks:
    post:
      operationId: applyLocks
      summary: Acquire, renew, release or read locks and semaphores
      tags: [Key/value and locks]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              anyOf:
                - type: object
                  required: [operations]
                  properties:
                    operations: {type: array, maxItems: 64, items: {$ref: '#/components/schemas/LockOperation'}}
                - {type: array, maxItems: 64, items: {$ref: '#/components/schemas/LockOperation'}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [results]
                properties:
                  results: {type: array, items: {$ref: '#/components/schemas/LockResult'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/timers:
    post:
      operationId: applyTimers
      summary: Schedule or cancel timers
      tags: [Timers]
      x-access: write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              anyOf:
                - type: object
                  required: [operations]
                  properties:
                    operations: {type: array, maxItems: 256, items: {$ref: '#/components/schemas/TimerOperation'}}
                - {type: array, maxItems: 256, items: {$ref: '#/components/schemas/TimerOperation'}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [results]
                properties:
                  results: {type: array, items: {$ref: '#/components/schemas/TimerResult'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/timers/{queue}:
    get:
      operationId: listTimers
      summary: List or count timers
      tags: [Timers]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/mode'
        - $ref: '#/components/parameters/prefix'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                properties:
                  rows:
                    type: array
                    items:
                      type: object
                      properties:
                        queue: {type: string}
                        timerKey: {type: string}
                        partition: {type: string}
                        deliverAt: {type: string, format: date-time}
                        txn: {type: string}
                        messageId: {type: string}
                        payloadZstd: {type: boolean}
                        encrypted: {type: boolean}
                        producerSub: {type: [string, 'null']}
                        attempts: {type: integer}
                        lastError: {type: [string, 'null']}
                        claimed: {type: boolean}
                        createdAt: {type: string, format: date-time}
                        updatedAt: {type: string, format: date-time}
                        headers: {$ref: '#/components/schemas/Headers'}
                        traceId: {type: [string, 'null'], format: uuid}
                  truncated: {type: boolean}
                  nextAfter: {type: [string, 'null']}
                  count: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/timers/{queue}/{key}:
    get:
      operationId: getTimer
      summary: Show a timer
      tags: [Timers]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/keyInPath'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [found, queue, timerKey]
                properties:
                  found: {type: boolean}
                  queue: {type: string}
                  timerKey: {type: string}
                  partition: {type: string}
                  deliverAt: {type: string, format: date-time}
                  txn: {type: string}
                  messageId: {type: string}
                  payloadZstd: {type: boolean}
                  encrypted: {type: boolean}
                  producerSub: {type: [string, 'null']}
                  attempts: {type: integer}
                  lastError: {type: [string, 'null']}
                  claimed: {type: boolean}
                  createdAt: {type: string, format: date-time}
                  updatedAt: {type: string, format: date-time}
                  payload: {type: [string, 'null'], description: JSON as base64.}
                  headers: {$ref: '#/components/schemas/Headers'}
                  traceId: {type: [string, 'null'], format: uuid}
                  decryptionError: {type: string}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: cancelTimer
      summary: Cancel a timer
      tags: [Timers]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/keyInPath'
        - $ref: '#/components/parameters/txn'
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                txn: {type: string, description: As in the query}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/TimerResult'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/schedules:
    get:
      operationId: listSchedules
      summary: List schedules
      tags: [Schedules]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/scheduleAfter'
        - $ref: '#/components/parameters/limit'
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/SchedulePage'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/schedules/{queue}:
    get:
      operationId: listQueueSchedules
      summary: List the schedules of a queue
      tags: [Schedules]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/scheduleAfter'
        - $ref: '#/components/parameters/limit'
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/SchedulePage'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/schedules/{queue}/{key}:
    put:
      operationId: putSchedule
      summary: Create or replace a schedule
      tags: [Schedules]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/keyInPath'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [payload]
              oneOf: [{required: [cron]}, {required: [everySeconds]}]
              properties:
                cron: {type: string, maxLength: 512, description: 'Five fields, or a name such as @daily. See schedules.md.'}
                timezone: {type: string, default: UTC, description: The tzdata name of the zone in which cron is read.}
                everySeconds: {type: integer, minimum: 1, maximum: 315360000}
                payload: {}
                partition: {$ref: '#/components/schemas/Name', default: Default}
                headers: {$ref: '#/components/schemas/Headers'}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/Schedule'}}}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    get:
      operationId: getSchedule
      summary: Show a schedule
      tags: [Schedules]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/keyInPath'
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/Schedule'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteSchedule
      summary: Delete a schedule
      tags: [Schedules]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/keyInPath'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [deleted, queue, key]
                properties:
                  deleted: {type: boolean}
                  queue: {type: string}
                  key: {type: string}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/schedules/{queue}/{key}/pause:
    post:
      operationId: pauseSchedule
      summary: Stop the ticks of a schedule
      description: A PUT keeps the pause.
      tags: [Schedules]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/keyInPath'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      requestBody:
        required: false
        content: {application/json: {schema: {type: object, properties: {dryRun: {type: boolean}}}}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/SchedulePause'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/schedules/{queue}/{key}/resume:
    post:
      operationId: resumeSchedule
      summary: End the pause of a schedule
      description: Ticks that were missed are skipped.
      tags: [Schedules]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/keyInPath'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      requestBody:
        required: false
        content: {application/json: {schema: {type: object, properties: {dryRun: {type: boolean}}}}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/SchedulePause'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/schedules/{queue}/{key}/run:
    post:
      operationId: runSchedule
      summary: Push the message of a schedule now
      description: The schedule stays as it is, and may be paused.
      tags: [Schedules]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/keyInPath'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                transactionId: {type: string, minLength: 1, maxLength: 1024, description: Makes a repeat a duplicate. The default is the key and the time.}
                dryRun: {type: boolean}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [queue, key, transactionId]
                properties:
                  queue: {type: string}
                  key: {type: string}
                  transactionId: {type: string}
                  status: {type: string, enum: [queued, duplicate], description: Absent in a dry run.}
                  dryRun: {type: boolean}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/fetch:
    post:
      operationId: fetch
      summary: Read messages from given offsets
      tags: [Reads without a lease]
      x-access: read
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [entries]
              properties:
                entries:
                  type: array
                  maxItems: 1024
                  items:
                    type: object
                    required: [queue, offset]
                    properties:
                      queue: {$ref: '#/components/schemas/Name'}
                      partition: {anyOf: [{$ref: '#/components/schemas/Name'}, {type: integer, format: int64}]}
                      offset: {type: integer, format: int64, minimum: 0}
                      maxBytes: {type: integer, format: int64, default: 1048576, description: 'Compressed bytes, up to 8 MiB.'}
                maxWaitMs: {type: integer, format: int64, default: 0}
                minBytes: {type: integer, format: int64, default: 1}
                maxBytes: {type: integer, format: int64, description: Payload bytes of the whole call.}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [entries]
                properties:
                  entries:
                    type: array
                    items:
                      type: object
                      required: [queue, partition, records, highWatermark, logStartOffset]
                      properties:
                        queue: {type: string}
                        partition: {type: string}
                        records:
                          type: array
                          items:
                            type: object
                            required: [offset, transactionId, payload, ts]
                            properties:
                              offset: {type: integer}
                              transactionId: {type: string}
                              payload: {}
                              ts: {type: string, format: date-time}
                              headers: {$ref: '#/components/schemas/Headers'}
                              replayOf: {$ref: '#/components/schemas/ReplayOf'}
                              traceId: {type: string, format: uuid}
                              producerSub: {type: string}
                        highWatermark: {type: integer, description: The next offset to be written.}
                        logStartOffset: {type: integer}
                        error: {type: string, enum: [UNKNOWN_TOPIC_OR_PARTITION, OFFSET_OUT_OF_RANGE]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/fetch/offsets:
    post:
      operationId: findOffsets
      summary: Find the first offset at or after a time
      tags: [Reads without a lease]
      x-access: read
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [entries]
              properties:
                entries:
                  type: array
                  maxItems: 1024
                  items:
                    type: object
                    required: [queue, timestamp]
                    properties:
                      queue: {$ref: '#/components/schemas/Name'}
                      partition: {anyOf: [{$ref: '#/components/schemas/Name'}, {type: integer, format: int64}]}
                      timestamp: {anyOf: [{type: string, minLength: 1}, {type: integer, minimum: 0, maximum: 253402300799999, description: Milliseconds since 1970.}]}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [entries]
                properties:
                  entries:
                    type: array
                    items:
                      type: object
                      required: [queue, partition, offset, ts, highWatermark, logStartOffset]
                      properties:
                        queue: {type: string}
                        partition: {type: string}
                        offset: {type: [integer, 'null']}
                        ts: {type: [string, 'null'], format: date-time}
                        highWatermark: {type: integer, description: The next offset to be written.}
                        logStartOffset: {type: integer}
                        error: {type: string, enum: [UNKNOWN_TOPIC_OR_PARTITION, OFFSET_OUT_OF_RANGE]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/partitions/changed:
    post:
      operationId: listChangedPartitions
      summary: List the partitions written since a time
      tags: [Reads without a lease]
      x-access: read
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [entries]
              properties:
                entries:
                  type: array
                  maxItems: 1024
                  items:
                    type: object
                    required: [queue]
                    properties:
                      queue: {$ref: '#/components/schemas/Name'}
                      since: {$ref: '#/components/schemas/Time'}
                      after: {$ref: '#/components/schemas/Text', description: next of the previous page.}
                      limit: {type: integer, format: int64, default: 1000}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [safeTime, safeTimeDegraded, entries]
                properties:
                  safeTime: {type: string, format: date-time, description: The since of the next round.}
                  safeTimeDegraded: {type: boolean}
                  entries:
                    type: array
                    items:
                      type: object
                      required: [queue, partitions, next]
                      properties:
                        queue: {type: string}
                        partitions:
                          type: array
                          items:
                            type: object
                            required: [id, name, lastOffset, logStart, lastWriteAt]
                            properties:
                              id: {type: string, format: uuid, description: New after a deletion.}
                              name: {type: string}
                              lastOffset: {type: integer}
                              logStart: {type: integer}
                              lastWriteAt: {type: string, format: date-time}
                        next: {type: [string, 'null']}
                        error: {type: string, enum: [UNKNOWN_TOPIC_OR_PARTITION, BAD_CURSOR]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/ephemeral/push:
    post:
      operationId: pushEphemeral
      summary: Push messages, all or none
      tags: [Ephemeral queues]
      x-access: write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [queue, messages]
              properties:
                queue: {$ref: '#/components/schemas/EphemeralName'}
                partition: {$ref: '#/components/schemas/EphemeralNameOrEmpty', default: Default}
                messages:
                  type: array
                  maxItems: 10000
                  items:
                    type: object
                    required: [payload]
                    properties:
                      payload: {}
      responses:
        '201':
          description: Created
          content:
            application/json:
              schema:
                type: object
                required: [pushed]
                properties:
                  pushed: {type: integer}
        '429': {$ref: '#/components/responses/QueueFull'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/ephemeral/pop:
    get:
      operationId: popEphemeral
      summary: Lease messages
      tags: [Ephemeral queues]
      x-access: read-write
      parameters:
        - {name: queue, in: query, required: true, description: A queue name., schema: {$ref: '#/components/schemas/EphemeralName'}}
        - {name: partition, in: query, description: A partition name., schema: {$ref: '#/components/schemas/EphemeralNameOrEmpty'}}
        - {name: group, in: query, description: A consumer group., schema: {$ref: '#/components/schemas/EphemeralNameOrEmpty'}}
        - $ref: '#/components/parameters/batch'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/autoAck'
        - $ref: '#/components/parameters/commitOnDelivery'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [queue, messages]
                properties:
                  queue: {type: string}
                  messages:
                    type: array
                    items:
                      type: object
                      required: [id, partition, attempts, payload]
                      properties:
                        id: {type: string}
                        partition: {type: string}
                        attempts: {type: integer}
                        payload: {}
                        decryptionError: {type: string}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/ephemeral/ack:
    post:
      operationId: ackEphemeral
      summary: Acknowledge messages
      tags: [Ephemeral queues]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [queue, acks]
              properties:
                queue: {$ref: '#/components/schemas/EphemeralName'}
                group: {$ref: '#/components/schemas/EphemeralNameOrEmpty'}
                acks:
                  type: array
                  maxItems: 10000
                  items:
                    type: object
                    required: [id]
                    properties:
                      id: {type: string, minLength: 1, pattern: '^[^\x00]*$'}
                      status: {type: string, enum: [completed, failed, retry], default: completed}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [results]
                properties:
                  results:
                    type: array
                    items:
                      type: object
                      required: [id, outcome]
                      properties:
                        id: {type: string}
                        outcome: {type: string, enum: [acked, redelivered, stale, unknown]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/ephemeral/configure:
    post:
      operationId: configureEphemeral
      summary: Declare a queue
      tags: [Ephemeral queues]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [queue]
              properties:
                queue: {$ref: '#/components/schemas/EphemeralName'}
                options: {$ref: '#/components/schemas/EphemeralOptions'}
      responses:
        '201':
          description: Created
          content:
            application/json:
              schema:
                type: object
                required: [queue, tier, options]
                properties:
                  queue: {type: string}
                  tier: {type: string}
                  options: {$ref: '#/components/schemas/EphemeralOptions'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/ephemeral/reset:
    post:
      operationId: resetEphemeral
      summary: Empty a queue and forget its groups
      tags: [Ephemeral queues]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [queue]
              properties:
                queue: {$ref: '#/components/schemas/EphemeralName'}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [queue, dropped]
                properties:
                  queue: {type: string}
                  dropped: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/ephemeral/queue/{queue}:
    delete:
      operationId: deleteEphemeral
      summary: Delete a queue
      tags: [Ephemeral queues]
      x-access: read-write
      parameters:
        - {name: queue, in: path, required: true, schema: {$ref: '#/components/schemas/EphemeralName'}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [queue, deleted, declared]
                properties:
                  queue: {type: string}
                  deleted: {type: boolean}
                  declared: {type: boolean}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/ephemeral/queues:
    get:
      operationId: listEphemeral
      summary: List queues
      tags: [Ephemeral queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [queues, count, cellBytes]
                properties:
                  queues:
                    type: array
                    items:
                      type: object
                      properties:
                        queue: {type: string}
                        tier: {type: string}
                        depth: {type: integer}
                        bytes: {type: integer}
                        partitions: {type: integer}
                        groups: {type: integer}
                        drops:
                          type: object
                          properties:
                            bounds: {type: integer}
                            ttl: {type: integer}
                            retry: {type: integer}
                        options: {$ref: '#/components/schemas/EphemeralOptions'}
                  count: {type: integer}
                  cellBytes: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/ephemeral/queues/{queue}/depth:
    get:
      operationId: getEphemeralDepth
      summary: Count pending messages
      tags: [Ephemeral queues]
      x-access: read
      parameters:
        - {name: queue, in: path, required: true, schema: {$ref: '#/components/schemas/EphemeralName'}}
        - {name: group, in: query, description: A consumer group., schema: {$ref: '#/components/schemas/EphemeralNameOrEmpty'}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [queue, group, tier, pending, partitionsPending, bytes, partitions, groups]
                properties:
                  queue: {type: string}
                  group: {type: [string, 'null']}
                  tier: {type: string}
                  pending: {type: integer}
                  partitionsPending: {type: integer}
                  bytes: {type: integer}
                  partitions:
                    type: array
                    items:
                      type: object
                      properties:
                        partition: {type: string}
                        bytes: {type: integer}
                        pending: {type: integer}
                  groups:
                    type: array
                    items:
                      type: object
                      properties:
                        group: {type: string}
                        pending: {type: integer}
                        skipped: {type: integer}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /streams/v1/queries:
    post:
      operationId: registerQuery
      summary: Register a stream query
      tags: [Streams]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name, source_queue, config_hash]
              properties:
                name: {$ref: '#/components/schemas/Name'}
                source_queue: {$ref: '#/components/schemas/Name'}
                sink_queue: {$ref: '#/components/schemas/NameOrEmpty'}
                config_hash: {$ref: '#/components/schemas/Name'}
                reset: {type: boolean, description: Delete the state of the query.}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, query_id, name, config_hash, fresh, reset]
                properties:
                  success: {type: boolean}
                  query_id: {type: string}
                  name: {type: string}
                  config_hash: {type: string}
                  fresh: {type: boolean}
                  reset: {type: boolean}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /streams/v1/state/get:
    post:
      operationId: getState
      summary: Read the state of a partition
      tags: [Streams]
      x-access: read
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [query_id, partition_id]
              properties:
                query_id: {type: string, format: uuid}
                partition_id: {type: string, format: uuid}
                keys: {type: array, items: {$ref: '#/components/schemas/StateKey'}}
                key_prefix: {$ref: '#/components/schemas/Text'}
                ripe_at_or_before: {type: number, description: Only values whose windowEnd is at or below this.}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, rows]
                properties:
                  success: {type: boolean}
                  rows:
                    type: array
                    items:
                      type: object
                      properties:
                        key: {type: string}
                        value: {}
                        updated_at: {type: string, format: date-time}
        default: {$ref: '#/components/responses/Error'}
  /streams/v1/state/partitions:
    post:
      operationId: listStatePartitions
      summary: List the partitions with state
      tags: [Streams]
      x-access: read
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [query_id]
              properties:
                query_id: {type: string, format: uuid}
                untouched_for_ms: {type: integer, format: int64, minimum: 0}
                after: {type: string, format: uuid}
                limit: {type: integer, format: int64, default: 1000}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, partitions, next]
                properties:
                  success: {type: boolean}
                  partitions:
                    type: array
                    items:
                      type: object
                      properties:
                        partition_id: {type: string}
                        partition: {type: string}
                  next: {type: [string, 'null']}
        default: {$ref: '#/components/responses/Error'}
  /streams/v1/claim:
    post:
      operationId: claimPartitions
      summary: Lease partitions that have nothing to read
      tags: [Streams]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [query_id, partition_ids]
              properties:
                query_id: {type: string, format: uuid}
                consumer_group: {$ref: '#/components/schemas/Name'}
                partition_ids: {type: array, maxItems: 1000, items: {type: string, format: uuid}}
                lease_seconds: {type: integer, minimum: 1, maximum: 86400, default: 30}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success]
                properties:
                  success: {type: boolean}
                  error: {type: string}
                  lease_id: {type: string, format: uuid}
                  now_ms: {type: integer}
                  partitions:
                    type: array
                    items:
                      type: object
                      required: [partition_id, partition, status]
                      properties:
                        partition_id: {type: string, format: uuid}
                        partition: {type: string}
                        status: {type: string, enum: [claimed, busy, backlog, missing]}
        default: {$ref: '#/components/responses/Error'}
  /streams/v1/cycle:
    post:
      operationId: commitCycle
      summary: Commit state, sink messages and an ack together
      tags: [Streams]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [query_id, partition_id]
              properties:
                query_id: {type: string, format: uuid}
                partition_id: {type: string, format: uuid}
                consumer_group: {$ref: '#/components/schemas/Name'}
                state_ops:
                  type: array
                  items:
                    type: object
                    required: [type, key]
                    properties:
                      type: {type: string, enum: [upsert, delete]}
                      key: {$ref: '#/components/schemas/StateKey'}
                      value: {}
                push_items: {type: array, items: {$ref: '#/components/schemas/SinkItem'}}
                ack:
                  type: object
                  required: [leaseId]
                  properties:
                    transactionId: {$ref: '#/components/schemas/TransactionId'}
                    leaseId: {type: string}
                    status: {type: string}
                    count: {type: integer, minimum: 0, maximum: 2147483647}
                release_lease: {type: boolean, default: true}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, query_id, partition_id, queueName, state_ops_applied, push_results, ack_result]
                properties:
                  success: {type: boolean}
                  query_id: {type: string}
                  partition_id: {type: string}
                  queueName: {type: [string, 'null']}
                  state_ops_applied: {type: integer}
                  push_results:
                    type: array
                    items:
                      type: object
                      properties:
                        queue: {type: string}
                        partition: {type: string}
                        status: {type: string}
                        baseOffset: {type: integer}
                        transactionId: {type: string}
                  ack_result:
                    type: [object, 'null']
                    properties:
                      success: {type: boolean}
                      count: {type: integer}
                      lease_released: {type: boolean}
                      dlq: {type: boolean}
                  error: {type: string}
        default: {$ref: '#/components/responses/Error'}
  /health:
    get:
      operationId: getHealth
      summary: Check the broker and its database
      tags: [Status]
      x-access: public
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [status, database, engine, version, schema, flusher, keeper, storage]
                properties:
                  status: {type: string}
                  database: {type: string}
                  engine: {type: string}
                  version: {type: string}
                  schema: {type: string}
                  tokenKeys: {type: string, enum: [ready, missing]}
                  workers: {type: string}
                  flusher: {type: string}
                  keeper: {type: string}
                  storage: {type: string, enum: [ok, full, unknown, unwatched]}
        '503':
          description: The broker is unhealthy. The body has the fields of a 200. While a lane can get no database connection, `connections` is `exhausted` or `failing`.
          content: {application/json: {schema: {type: object}}}
        default: {$ref: '#/components/responses/Error'}
  /status:
    get:
      operationId: getLiveness
      summary: Check that a worker answers
      tags: [Status]
      x-access: read
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [status, engine]
                properties:
                  status: {type: string}
                  engine: {type: string}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/whoami:
    get:
      operationId: getCaller
      summary: Show the role and tenant of the caller
      tags: [Status]
      x-access: read
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [authenticated, subject, role, tenant, mayChooseTenant, confined, operator]
                properties:
                  authenticated: {type: boolean}
                  subject: {type: [string, 'null']}
                  role: {type: string}
                  tenant: {type: [string, 'null'], format: uuid}
                  mayChooseTenant: {type: boolean}
                  confined: {type: boolean}
                  operator: {type: boolean}
        default: {$ref: '#/components/responses/Error'}
  /metrics:
    get:
      operationId: getMetrics
      summary: Show the figures of this host
      tags: [Status]
      x-access: public
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [uptime, requests, messages, database, memory, cpu]
                properties:
                  uptime: {type: number}
                  requests:
                    type: object
                    properties:
                      total: {type: [number, 'null']}
                      rate: {type: [number, 'null']}
                  messages:
                    type: object
                    properties:
                      total: {type: [number, 'null']}
                      rate: {type: [number, 'null']}
                  database:
                    type: object
                    properties:
                      poolSize: {type: [number, 'null']}
                      idleConnections: {type: [number, 'null']}
                      waitingRequests: {type: [number, 'null']}
                  memory:
                    type: object
                    properties:
                      rss: {type: [number, 'null']}
                      heapTotal: {type: [number, 'null']}
                      heapUsed: {type: [number, 'null']}
                      external: {type: [number, 'null']}
                      arrayBuffers: {type: [number, 'null']}
                  cpu:
                    type: object
                    properties:
                      user: {type: [number, 'null']}
                      system: {type: [number, 'null']}
        default: {$ref: '#/components/responses/Error'}
  /metrics/prometheus:
    get:
      operationId: getPrometheusMetrics
      summary: Export metrics for Prometheus
      tags: [Status]
      x-access: public
      responses:
        '200':
          description: OK
          content: {text/plain: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/status:
    get:
      operationId: getStatus
      summary: Show throughput and totals
      tags: [Status]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/namespace'
        - $ref: '#/components/parameters/task'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [timeRange, bucketMinutes, pointCount, throughput, queues, messages, leases, deadLetterQueue, workers, errors, statsAge]
                properties:
                  timeRange: {$ref: '#/components/schemas/TimeRange'}
                  bucketMinutes: {type: number}
                  pointCount: {type: number}
                  throughput:
                    type: array
                    items:
                      type: object
                      properties:
                        timestamp: {type: [string, 'null'], format: date-time}
                        ingested: {type: [number, 'null']}
                        processed: {type: [number, 'null']}
                        popMessages: {type: [number, 'null']}
                        ingestedPerSecond: {type: [number, 'null']}
                        processedPerSecond: {type: [number, 'null']}
                        popPerSecond: {type: [number, 'null']}
                        avgLagMs: {type: [number, 'null']}
                        maxLagMs: {type: [number, 'null']}
                        avgEventLoopLagMs: {type: [number, 'null']}
                        maxEventLoopLagMs: {type: [number, 'null']}
                        minFreeSlots: {type: [number, 'null']}
                        dbErrors: {type: [number, 'null']}
                        ackFailed: {type: [number, 'null']}
                        dlqCount: {type: [number, 'null']}
                        queenCpuUserPct: {type: [number, 'null']}
                        queenCpuSysPct: {type: [number, 'null']}
                        queenRssMb: {type: [number, 'null']}
                        dbPoolActive: {type: [number, 'null']}
                        dbPoolIdle: {type: [number, 'null']}
                        dbPoolSize: {type: [number, 'null']}
                  queues:
                    type: array
                    items:
                      type: object
                      properties:
                        id: {type: [string, 'null']}
                        name: {type: [string, 'null']}
                        namespace: {type: [string, 'null']}
                        task: {type: [string, 'null']}
                        partitions: {type: [number, 'null']}
                        totalConsumed: {type: [number, 'null']}
                  messages:
                    type: object
                    properties:
                      total: {type: [number, 'null']}
                      pending: {type: [number, 'null']}
                      processing: {type: [number, 'null']}
                      completed: {type: [number, 'null']}
                      failed: {type: [number, 'null']}
                      deadLetter: {type: [number, 'null']}
                      requests:
                        type: object
                        properties:
                          push: {type: [number, 'null']}
                          pop: {type: [number, 'null']}
                          ack: {type: [number, 'null']}
                      batchEfficiency:
                        type: object
                        properties:
                          push: {type: [number, 'null']}
                          pop: {type: [number, 'null']}
                          ack: {type: [number, 'null']}
                  leases:
                    type: object
                    properties:
                      active: {type: [number, 'null']}
                      partitionsWithLeases: {type: [number, 'null']}
                      totalBatchSize: {type: [number, 'null']}
                      totalAcked: {type: [number, 'null']}
                  deadLetterQueue:
                    type: object
                    properties:
                      totalMessages: {type: [number, 'null']}
                      currentMessages: {type: [number, 'null']}
                      affectedPartitions: {type: [number, 'null']}
                      topErrors:
                        type: array
                        items:
                          type: object
                          properties:
                            error: {type: [string, 'null']}
                            count: {type: [number, 'null']}
                  workers: {type: array, items: {$ref: '#/components/schemas/Instance'}}
                  errors:
                    type: object
                    properties:
                      dbErrors: {type: [number, 'null']}
                      ackFailed: {type: [number, 'null']}
                      dlqMessages: {type: [number, 'null']}
                  statsAge: {type: number}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/status/queues:
    get:
      operationId: listQueueStatus
      summary: List queues with message counts
      tags: [Status]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/namespace'
        - $ref: '#/components/parameters/task'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [queues, pagination]
                properties:
                  queues:
                    type: array
                    items:
                      type: object
                      properties:
                        id: {type: string}
                        name: {type: string}
                        namespace: {type: string}
                        task: {type: string}
                        createdAt: {type: string, format: date-time}
                        partitions: {type: integer}
                        messages:
                          type: object
                          properties:
                            total: {type: integer}
                            pending: {type: integer}
                            processing: {type: integer}
                            completed: {type: integer}
                            deadLetter: {type: integer}
                  pagination: {$ref: '#/components/schemas/Page'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/status/queues/{queue}:
    get:
      operationId: getQueueStatus
      summary: Show the status of a queue
      tags: [Status]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [queue, partitions, totals]
                properties:
                  queue:
                    type: object
                    properties:
                      id: {type: string}
                      name: {type: string}
                      namespace: {type: string}
                      task: {type: string}
                      priority: {type: integer}
                      createdAt: {type: string, format: date-time}
                      config:
                        type: object
                        properties:
                          leaseTime: {type: integer}
                          retryLimit: {type: integer}
                          retryDelay: {type: integer}
                          ttl: {type: integer}
                          maxQueueSize: {type: integer}
                          deadLetterQueue: {type: boolean}
                  partitions:
                    type: array
                    items:
                      type: object
                      properties:
                        id: {type: string}
                        name: {type: string}
                        createdAt: {type: string, format: date-time}
                        messages: {$ref: '#/components/schemas/MessageCounts'}
                        stats: {$ref: '#/components/schemas/MessageCounts'}
                        cursor:
                          type: object
                          properties:
                            totalConsumed: {type: integer}
                            batchesConsumed: {type: integer}
                        lastActivity: {type: string, format: date-time}
                        oldestMessage: {type: [string, 'null'], format: date-time}
                        newestMessage: {type: [string, 'null'], format: date-time}
                  totals:
                    type: object
                    properties:
                      messages: {$ref: '#/components/schemas/MessageCounts'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/status/analytics:
    get:
      operationId: getMessageSeries
      summary: Count messages over time
      tags: [Status]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/interval'
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/namespace'
        - $ref: '#/components/parameters/task'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [dataPoints, interval, from, to]
                properties:
                  dataPoints:
                    type: array
                    items:
                      type: object
                      properties:
                        timestamp: {type: [string, 'null'], format: date-time}
                        messages: {type: [number, 'null']}
                  interval: {type: string}
                  from: {type: string, format: date-time}
                  to: {type: string, format: date-time}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/status/buffers:
    get:
      operationId: getSpool
      summary: Show the spool of this host
      tags: [Status]
      x-access: read
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [pending, failed, dbHealthy, worker]
                properties:
                  pending: {type: integer}
                  failed: {type: integer}
                  dbHealthy: {type: boolean}
                  worker: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/analytics/system-metrics:
    get:
      operationId: getSystemSeries
      summary: Show CPU and memory over time
      tags: [Status]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/hostname'
        - $ref: '#/components/parameters/workerId'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [timeRange, replicas, replicaCount, bucketMinutes, pointCount]
                properties:
                  timeRange: {$ref: '#/components/schemas/TimeRange'}
                  replicas:
                    type: array
                    items:
                      type: object
                      properties:
                        hostname: {type: [string, 'null']}
                        port: {type: [number, 'null']}
                        workerId: {type: [string, 'null']}
                        timeSeries:
                          type: array
                          items:
                            type: object
                            properties:
                              timestamp: {type: [string, 'null'], format: date-time}
                              sampleCount: {type: [number, 'null']}
                              metrics:
                                type: object
                                properties:
                                  cpu:
                                    type: object
                                    properties:
                                      user_us: {$ref: '#/components/schemas/Gauge'}
                                      system_us: {$ref: '#/components/schemas/Gauge'}
                                  memory:
                                    type: object
                                    properties:
                                      rss_bytes: {$ref: '#/components/schemas/Gauge'}
                                      virtual_bytes: {$ref: '#/components/schemas/Gauge'}
                                  database:
                                    type: object
                                    properties:
                                      pool_size: {$ref: '#/components/schemas/Gauge'}
                                      pool_idle: {$ref: '#/components/schemas/Gauge'}
                                      pool_active: {$ref: '#/components/schemas/Gauge'}
                                      pool_waiting: {$ref: '#/components/schemas/Gauge'}
                                  threadpool: {type: [number, 'null']}
                                  registries: {type: [number, 'null']}
                                  shared_state:
                                    type: object
                                    properties:
                                      pop_parked: {$ref: '#/components/schemas/Gauge'}
                                      connections: {$ref: '#/components/schemas/Gauge'}
                  replicaCount: {type: number}
                  bucketMinutes: {type: number}
                  pointCount: {type: number}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/analytics/worker-metrics:
    get:
      operationId: getWorkerSeries
      summary: Show requests over time
      tags: [Status]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/hostname'
        - $ref: '#/components/parameters/workerId'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [timeRange, bucketMinutes, pointCount, timeSeries, workers, queues, summary]
                properties:
                  timeRange: {$ref: '#/components/schemas/TimeRange'}
                  bucketMinutes: {type: number}
                  pointCount: {type: number}
                  timeSeries:
                    type: array
                    items:
                      type: object
                      properties:
                        timestamp: {type: [string, 'null'], format: date-time}
                        pushMessages: {type: [number, 'null']}
                        popMessages: {type: [number, 'null']}
                        ackMessages: {type: [number, 'null']}
                        pushRequests: {type: [number, 'null']}
                        popRequests: {type: [number, 'null']}
                        ackRequests: {type: [number, 'null']}
                        jobsDone: {type: [number, 'null']}
                        pushPerSecond: {type: [number, 'null']}
                        popPerSecond: {type: [number, 'null']}
                        ackPerSecond: {type: [number, 'null']}
                        avgEventLoopLagMs: {type: [number, 'null']}
                        maxEventLoopLagMs: {type: [number, 'null']}
                        avgFreeSlots: {type: [number, 'null']}
                        minFreeSlots: {type: [number, 'null']}
                        dbConnections: {type: [number, 'null']}
                        avgJobQueueSize: {type: [number, 'null']}
                        maxJobQueueSize: {type: [number, 'null']}
                        backoffSize: {type: [number, 'null']}
                        avgLagMs: {type: [number, 'null']}
                        maxLagMs: {type: [number, 'null']}
                        lagCount: {type: [number, 'null']}
                        dbErrors: {type: [number, 'null']}
                        ackSuccess: {type: [number, 'null']}
                        ackFailed: {type: [number, 'null']}
                        dlqCount: {type: [number, 'null']}
                  workers: {type: array, items: {$ref: '#/components/schemas/Instance'}}
                  queues:
                    type: array
                    items:
                      type: object
                      properties:
                        queueName: {type: [string, 'null']}
                        popCount: {type: [number, 'null']}
                        avgLagMs: {type: [number, 'null']}
                        maxLagMs: {type: [number, 'null']}
                  summary:
                    type: object
                    properties:
                      totalPushMessages: {type: [number, 'null']}
                      totalPopMessages: {type: [number, 'null']}
                      totalAckMessages: {type: [number, 'null']}
                      totalPushRequests: {type: [number, 'null']}
                      totalPopRequests: {type: [number, 'null']}
                      totalAckRequests: {type: [number, 'null']}
                      totalDbErrors: {type: [number, 'null']}
                      totalAckFailed: {type: [number, 'null']}
                      totalDlq: {type: [number, 'null']}
                      pendingMessages: {type: [number, 'null']}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/analytics/postgres-stats:
    get:
      operationId: getPostgresStats
      summary: Show PostgreSQL statistics
      tags: [Status]
      x-access: read
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [timestamp, database, databaseCache, tableCache, indexCache, cacheSummary, deadTuples, hotUpdates, activeQueries, autovacuumStatus, bufferConfig, bufferUsage, tableSizes]
                properties:
                  timestamp: {type: string, format: date-time}
                  database: {type: string}
                  databaseCache:
                    type: object
                    properties:
                      blocksRead: {type: [number, 'null']}
                      blocksHit: {type: [number, 'null']}
                      hitRatio: {type: [number, 'null']}
                      commits: {type: [number, 'null']}
                      rollbacks: {type: [number, 'null']}
                      deadlocks: {type: [number, 'null']}
                      temporaryBytes: {type: [number, 'null']}
                      connections: {type: [number, 'null']}
                  tableCache: {type: array, items: {$ref: '#/components/schemas/CacheUse'}}
                  indexCache: {type: array, items: {$ref: '#/components/schemas/CacheUse'}}
                  cacheSummary:
                    type: object
                    properties:
                      tableHitRatio: {type: [number, 'null']}
                      indexHitRatio: {type: [number, 'null']}
                  deadTuples:
                    type: array
                    items:
                      type: object
                      properties:
                        table: {type: [string, 'null']}
                        live: {type: [number, 'null']}
                        dead: {type: [number, 'null']}
                        deadRatio: {type: [number, 'null']}
                  hotUpdates:
                    type: array
                    items:
                      type: object
                      properties:
                        table: {type: [string, 'null']}
                        updates: {type: [number, 'null']}
                        hot: {type: [number, 'null']}
                        hotRatio: {type: [number, 'null']}
                  activeQueries:
                    type: array
                    items:
                      type: object
                      properties:
                        pid: {type: [number, 'null']}
                        application: {type: [string, 'null']}
                        state: {type: [string, 'null']}
                        waitEvent: {type: [string, 'null']}
                        seconds: {type: [number, 'null']}
                        query: {type: [string, 'null']}
                  autovacuumStatus:
                    type: array
                    items:
                      type: object
                      properties:
                        table: {type: [string, 'null']}
                        count: {type: [number, 'null']}
                        last: {type: [string, 'null'], format: date-time}
                  bufferConfig:
                    type: object
                    properties:
                      effective_cache_size: {type: [string, 'null']}
                      maintenance_work_mem: {type: [string, 'null']}
                      max_connections: {type: [string, 'null']}
                      shared_buffers: {type: [string, 'null']}
                      wal_buffers: {type: [string, 'null']}
                      work_mem: {type: [string, 'null']}
                  bufferUsage:
                    type: object
                    properties:
                      checkpointBuffers: {type: [number, 'null']}
                      cleanerBuffers: {type: [number, 'null']}
                      backendBuffers: {type: [number, 'null']}
                      allocated: {type: [number, 'null']}
                      timedCheckpoints: {type: [number, 'null']}
                      requestedCheckpoints: {type: [number, 'null']}
                  tableSizes:
                    type: array
                    items:
                      type: object
                      properties:
                        table: {type: [string, 'null']}
                        totalBytes: {type: [number, 'null']}
                        tableBytes: {type: [number, 'null']}
                        indexBytes: {type: [number, 'null']}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/analytics/queue-lag:
    get:
      operationId: getLagSeries
      summary: Show lag per queue over time
      tags: [Status]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  properties:
                    queueName: {type: [string, 'null']}
                    popCount: {type: [number, 'null']}
                    avgLagMs: {type: [number, 'null']}
                    maxLagMs: {type: [number, 'null']}
                    bucketMinutes: {type: [number, 'null']}
                    bucketTime: {type: [string, 'null'], format: date-time}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/analytics/queue-ops:
    get:
      operationId: getQueueSeries
      summary: Show throughput per queue over time
      tags: [Status]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [timeRange, bucketMinutes, series, queues]
                properties:
                  timeRange: {$ref: '#/components/schemas/TimeRange'}
                  bucketMinutes: {type: number}
                  series:
                    type: array
                    items:
                      type: object
                      properties:
                        bucket: {type: [string, 'null'], format: date-time}
                        queueName: {type: [string, 'null']}
                        pushRequests: {type: [number, 'null']}
                        pushMessages: {type: [number, 'null']}
                        popMessages: {type: [number, 'null']}
                        popEmpty: {type: [number, 'null']}
                        ackRequests: {type: [number, 'null']}
                        ackSuccess: {type: [number, 'null']}
                        ackFailed: {type: [number, 'null']}
                        transactions: {type: [number, 'null']}
                        partitionsCreated: {type: [number, 'null']}
                        partitionsDeleted: {type: [number, 'null']}
                        partitionCount: {type: [number, 'null']}
                        avgLagMs: {type: [number, 'null']}
                        maxLagMs: {type: [number, 'null']}
                        pushPerSecond: {type: [number, 'null']}
                        popPerSecond: {type: [number, 'null']}
                        ackPerSecond: {type: [number, 'null']}
                        emptyPerSecond: {type: [number, 'null']}
                        parkedCount: {type: [number, 'null']}
                  queues: {type: array, items: {type: string}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/analytics/queue-parked-replicas:
    get:
      operationId: getParkedPolls
      summary: Show the long polls per queue and worker over time
      tags: [Status]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [timeRange, bucketMinutes, series, replicas]
                properties:
                  timeRange: {$ref: '#/components/schemas/TimeRange'}
                  bucketMinutes: {type: number}
                  series:
                    type: array
                    items:
                      type: object
                      properties:
                        bucket: {type: string, format: date-time}
                        queueName: {type: string}
                        hostname: {type: string}
                        workerId: {type: integer, description: The worker's process id}
                        parkedCount: {type: integer, description: The most polls that were counted at once}
                  replicas:
                    type: array
                    items:
                      type: object
                      properties:
                        hostname: {type: string}
                        workerId: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/analytics/retention:
    get:
      operationId: getRetentionSeries
      summary: Show what retention deleted over time
      tags: [Status]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/queue'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [timeRange, bucketMinutes, series, totals]
                properties:
                  timeRange: {$ref: '#/components/schemas/TimeRange'}
                  bucketMinutes: {type: number}
                  series:
                    type: array
                    items:
                      type: object
                      properties:
                        bucket: {type: [string, 'null'], format: date-time}
                        retentionMsgs: {type: [number, 'null']}
                        completedRetentionMsgs: {type: [number, 'null']}
                        evictionMsgs: {type: [number, 'null']}
                        totalMsgs: {type: [number, 'null']}
                        eventCount: {type: [number, 'null']}
                  totals:
                    type: object
                    properties:
                      retentionMsgs: {type: [number, 'null']}
                      completedRetentionMsgs: {type: [number, 'null']}
                      evictionMsgs: {type: [number, 'null']}
                      totalMsgs: {type: [number, 'null']}
                      eventCount: {type: [number, 'null']}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/stats/refresh:
    post:
      operationId: refreshStats
      summary: Refresh the cached statistics
      tags: [System]
      x-access: admin
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [engine, queuesUpdated, segPartitions, namespaces, tasks, system, refreshedAt]
                properties:
                  engine: {type: string}
                  queuesUpdated: {type: integer}
                  segPartitions: {type: integer}
                  namespaces:
                    type: object
                    properties:
                      namespacesUpdated: {type: integer}
                  tasks:
                    type: object
                    properties:
                      tasksUpdated: {type: integer}
                  system:
                    type: object
                    properties:
                      systemUpdated: {type: integer}
                  refreshedAt: {type: string, format: date-time}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/system/maintenance:
    get:
      operationId: getPushMaintenance
      summary: Show push maintenance
      tags: [System]
      x-access: admin
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [maintenanceMode, popMaintenanceMode, bufferedMessages, bufferHealthy, bufferStats]
                properties:
                  maintenanceMode: {type: boolean}
                  popMaintenanceMode: {type: boolean}
                  bufferedMessages: {type: integer}
                  bufferHealthy: {type: boolean}
                  bufferStats: {$ref: '#/components/schemas/Spool'}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: setPushMaintenance
      summary: Divert pushes to the spool, or drain it
      tags: [System]
      x-access: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [enabled]
              properties:
                enabled: {type: boolean}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [maintenanceMode, popMaintenanceMode, bufferedMessages, bufferHealthy, bufferStats, message]
                properties:
                  maintenanceMode: {type: boolean}
                  popMaintenanceMode: {type: boolean}
                  bufferedMessages: {type: integer}
                  bufferHealthy: {type: boolean}
                  bufferStats: {$ref: '#/components/schemas/Spool'}
                  message: {type: string}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/system/maintenance/pop:
    get:
      operationId: getPopMaintenance
      summary: Show pop maintenance
      tags: [System]
      x-access: admin
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [popMaintenanceMode, message]
                properties:
                  popMaintenanceMode: {type: boolean}
                  message: {type: string}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: setPopMaintenance
      summary: Pause or resume pops
      tags: [System]
      x-access: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [enabled]
              properties:
                enabled: {type: boolean}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [popMaintenanceMode, message]
                properties:
                  popMaintenanceMode: {type: boolean}
                  message: {type: string}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/system/kv-timers:
    get:
      operationId: getSwitches
      summary: Show the key/value and timer switches
      tags: [System]
      x-access: admin
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [kvEnabled, timersScheduleEnabled, timersFireEnabled, quotaTenants, quotaAgeMs, quotaHot]
                properties:
                  kvEnabled: {type: boolean}
                  timersScheduleEnabled: {type: boolean}
                  timersFireEnabled: {type: boolean}
                  quotaTenants: {type: integer}
                  quotaAgeMs: {type: [number, 'null']}
                  quotaHot: {type: boolean}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: setSwitches
      summary: Switch key/value or timers on or off
      tags: [System]
      x-access: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              anyOf: [{required: [kv]}, {required: [timersSchedule]}, {required: [timersFire]}]
              properties:
                kv: {type: boolean}
                timersSchedule: {type: boolean}
                timersFire: {type: boolean}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [kvEnabled, timersScheduleEnabled, timersFireEnabled, mirrored, message]
                properties:
                  kvEnabled: {type: boolean}
                  timersScheduleEnabled: {type: boolean}
                  timersFireEnabled: {type: boolean}
                  mirrored: {type: boolean}
                  message: {type: string}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/system/shared-state:
    get:
      operationId: getSharedState
      summary: Show the shared memory of this host
      tags: [System]
      x-access: admin
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [enabled, runDirectory, maintenance, slots, counters, registry, dedup, board]
                properties:
                  enabled: {type: boolean}
                  runDirectory: {type: string}
                  maintenance:
                    type: object
                    properties:
                      push: {type: boolean}
                      pop: {type: boolean}
                  slots:
                    type: array
                    items:
                      type: object
                      properties:
                        slot: {type: [number, 'null']}
                        kind: {type: [string, 'null']}
                        pid: {type: [number, 'null']}
                        generation: {type: [number, 'null']}
                        alive: {type: boolean}
                        heartbeatAgeMs: {type: [number, 'null']}
                        uptimeMs: {type: [number, 'null']}
                  counters: {type: object, additionalProperties: {type: [number, 'null']}}
                  registry: {type: object, additionalProperties: {type: number}}
                  dedup: {type: object, additionalProperties: {type: number}}
                  board: {type: object, additionalProperties: {type: number}}
        default: {$ref: '#/components/responses/Error'}
components:
  securitySchemes:
    token: {type: http, scheme: bearer, bearerFormat: JWT}
  parameters:
    queueInPath: {name: queue, in: path, required: true, schema: {$ref: '#/components/schemas/Name'}}
    consumerGroup: {name: consumerGroup, in: query, description: A consumer group., schema: {$ref: '#/components/schemas/Name'}}
    batch: {name: batch, in: query, description: 'Most messages, up to 10,000. The default is 200.', schema: {type: integer, format: int64}}
    partitions: {name: partitions, in: query, description: Most partitions to claim., schema: {type: integer, format: int64, default: 1}}
    leaseSeconds: {name: leaseSeconds, in: query, description: Overrides the leaseTime of the queue., schema: {type: integer, format: int64}}
    wait: {name: wait, in: query, description: Wait for messages., schema: {type: boolean, default: false}}
    timeout: {name: timeout, in: query, description: Longest wait in milliseconds., schema: {type: integer, format: int64, default: 30000}}
    autoAck: {name: autoAck, in: query, description: 'Commit on delivery, without a lease.', schema: {type: boolean, default: false}}
    frames: {name: frames, in: query, description: Permits a binary answer. The answer is JSON all the same., schema: {type: boolean, default: false}}
    commitOnDelivery: {name: commitOnDelivery, in: query, description: Another name for autoAck., schema: {type: boolean, default: false}}
    subscriptionMode:
      name: subscriptionMode
      in: query
      description: Where a new group starts.
      schema: {type: string, enum: [all, new]}
    subscriptionFrom: {name: subscriptionFrom, in: query, description: 'A time, or now, at which a new group starts.', schema: {$ref: '#/components/schemas/Text'}}
    conflation:
      name: conflation
      in: query
      description: Deliver only the newest message of each partition. true needs consumerGroup, and is refused with autoAck or commitOnDelivery.
      schema: {type: boolean}
    autopilot:
      name: autopilot
      in: query
      description: Let the broker choose batch and partitions if they are left out. Acks then renew the lease, and batches shrink after a failure or an expiry.
      schema: {type: boolean, default: false}
    partitionInPath: {name: partition, in: path, required: true, schema: {$ref: '#/components/schemas/Name'}}
    namespace: {name: namespace, in: query, description: Only queues of this namespace., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
    task: {name: task, in: query, description: Only queues of this task., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
    leaseIdInPath: {name: leaseId, in: path, required: true, schema: {type: string}}
    search: {name: search, in: query, description: 'Part of a name, in any letter case.', schema: {$ref: '#/components/schemas/NameOrEmpty'}}
    sort: {name: sort, in: query, description: Order of the rows., schema: {type: string, enum: [name, pending]}}
    count: {name: count, in: query, description: Also count all matching rows., schema: {type: boolean, default: false}}
    limit: {name: limit, in: query, description: Rows per page., schema: {type: integer, format: int64}}
    offset: {name: offset, in: query, description: Rows to skip., schema: {type: integer, format: int64, default: 0}}
    group: {name: group, in: query, description: A consumer group., schema: {$ref: '#/components/schemas/Name'}}
    partition: {name: partition, in: query, description: A partition name., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
    queue: {name: queue, in: query, description: A queue name., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
    minutes: {name: minutes, in: query, description: Minutes of history., schema: {type: integer, minimum: 0, maximum: 60, default: 0}}
    minLagSeconds: {name: minLagSeconds, in: query, description: Least lag to list., schema: {type: integer, format: int64, default: 3600}}
    groupInPath: {name: group, in: path, required: true, schema: {$ref: '#/components/schemas/Name'}}
    counts: {name: counts, in: query, description: Add skipped and redelivered to the answer., schema: {type: boolean, default: false}}
    deleteMetadata: {name: deleteMetadata, in: query, description: Also delete the subscription., schema: {type: boolean, default: true}}
    status:
      name: status
      in: query
      description: Only messages in this state.
      schema: {type: string, enum: [pending, processing, completed, dead_letter]}
    from: {name: from, in: query, description: Start of the time range. A time series covers up to ten years., schema: {type: string}}
    to: {name: to, in: query, description: 'End of the time range, inclusive. A date alone includes that day, except in a purge of dead letters and in their listing with count=true and limit=1.', schema: {type: string}}
    partitionIdInPath: {name: partitionId, in: path, required: true, schema: {type: string}}
    transactionIdInPath: {name: transactionId, in: path, required: true, schema: {type: string}}
    cause: {name: cause, in: query, description: 'A cause as /api/v1/dlq/reasons?groupBy=cause lists it.', schema: {$ref: '#/components/schemas/NameOrEmpty'}}
    reason: {name: reason, in: query, description: A reason as /api/v1/dlq/reasons lists it., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
    queueRequired: {name: queue, in: query, required: true, description: A queue name., schema: {$ref: '#/components/schemas/Name'}}
    idInPath: {name: id, in: path, required: true, schema: {type: string}}
    nameInPath: {name: name, in: path, required: true, schema: {$ref: '#/components/schemas/Name'}}
    nsInPath: {name: ns, in: path, required: true, schema: {$ref: '#/components/schemas/KvNamespace'}}
    ifMatch:
      name: If-Match
      in: header
      description: Write only if the key or schedule has one of these ETags; * = if it exists.
      schema: {type: string, pattern: '^(\*|(W/)?"[0-9]+"(, ?(W/)?"[0-9]+")*)$'}
    ifNoneMatch:
      name: If-None-Match
      in: header
      description: Write only if the key or schedule has none of these ETags; * = if it does not exist.
      schema: {type: string, pattern: '^(\*|(W/)?"[0-9]+"(, ?(W/)?"[0-9]+")*)$'}
    keyInPath: {name: key, in: path, required: true, schema: {$ref: '#/components/schemas/Name'}}
    after: {name: after, in: query, description: nextAfter of the previous page., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
    scheduleAfter: {name: after, in: query, description: nextAfter of the previous page., schema: {type: string}}
    mode: {name: mode, in: query, description: Count instead of listing. Not with after or limit., schema: {type: string, enum: [count]}}
    prefix: {name: prefix, in: query, description: 'The start of the keys. mode=count needs it, and it must not be empty.', schema: {$ref: '#/components/schemas/Text', maxLength: 128}}
    txn: {name: txn, in: query, description: The transaction id of the timer., schema: {$ref: '#/components/schemas/Text'}}
    interval: {name: interval, in: query, description: Width of a bucket., schema: {type: string, enum: [minute, hour, day]}}
    hostname: {name: hostname, in: query, description: Only this host., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
    workerId: {name: workerId, in: query, description: Only this instance., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
  headers:
    RequestId: {required: true, description: The id of the request in the logs., schema: {type: string, minLength: 1}}
    RetryAfter: {description: Seconds to wait before repeating the request., schema: {type: integer, minimum: 0}}
  responses:
    NotFound:
      description: It does not exist.
      headers:
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    Conflict:
      description: The stored state does not allow it.
      headers:
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    PreconditionFailed:
      description: If-Match or If-None-Match does not hold. Nothing was written.
      headers:
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    QueueFull:
      description: The queue is full, or the broker is overloaded.
      headers:
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
        Retry-After: {$ref: '#/components/headers/RetryAfter'}
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    Error:
      description: >-
        400, 413, 414 or 431 for bad input, 401 or 403 for a token that is missing or insufficient,
        403 for a timer beyond the horizon, 429 or 503 for overload, maintenance or an outage.
      headers:
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
        Retry-After: {$ref: '#/components/headers/RetryAfter'}
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
  schemas:
    Error:
      type: object
      required: [error]
      properties:
        error: {type: string}
        code: {type: string}
        reason: {type: string}
        detail: {type: string}
      additionalProperties: true
    Text: {type: string, pattern: '^[^\x00]*$'}
    Name: {type: string, minLength: 1, maxLength: 512, pattern: '^[^\x00]*$'}
    NameOrEmpty: {type: string, maxLength: 512, pattern: '^[^\x00]*$'}
    EphemeralName: {type: string, minLength: 1, maxLength: 512, pattern: '^[^\x00-\x1f]*$'}
    EphemeralNameOrEmpty: {type: string, maxLength: 512, pattern: '^[^\x00-\x1f]*$'}
    TransactionId: {type: string, maxLength: 1024}
    StateKey: {type: string, maxLength: 2048, pattern: '^[^\x00]*$'}
    KvNamespace: {type: string, pattern: '^[A-Za-z0-9._-]{1,64}$'}
    TtlSeconds: {type: integer, minimum: 1, maximum: 3155760000}
    Expiry:
      type: object
      oneOf:
        - required: [ttlSeconds]
        - {required: [forever], properties: {forever: {const: true}}, additionalProperties: true}
    Time: {anyOf: [{type: string, description: 'RFC 3339, or another form that api.md lists.'}, {type: number}]}
    Headers:
      type: object
      additionalProperties: {type: string}
      description: >-
        Up to 64 headers and 8 KiB. Names are folded to lower case and use a-z, 0-9, dot, underscore and hyphen.
        Numbers and booleans are stored as text. An invalid header is left out with a warning.
    ReplayOf:
      type: object
      description: The ids of the original. Only a replayed message has this member.
      required: [id, transactionId]
      properties:
        id: {type: string}
        transactionId: {type: string}
    PushItem:
      type: object
      required: [queue, payload]
      properties:
        queue: {$ref: '#/components/schemas/Name'}
        payload: {}
        partition: {$ref: '#/components/schemas/Name', default: Default}
        transactionId: {$ref: '#/components/schemas/TransactionId', description: The deduplication key; generated when absent.}
        traceId: {type: string}
        headers: {$ref: '#/components/schemas/Headers'}
    SinkItem:
      type: object
      required: [queue]
      properties:
        queue: {$ref: '#/components/schemas/Name'}
        payload: {}
        data: {description: Another name for payload.}
        messageId: {type: string, format: uuid}
        partition: {$ref: '#/components/schemas/Name', default: Default}
        transactionId: {$ref: '#/components/schemas/TransactionId', description: The deduplication key; generated when absent.}
        traceId: {type: string}
        headers: {$ref: '#/components/schemas/Headers'}
        link: {$ref: '#/components/schemas/LinkSource', description: Only in a stream cycle. Its partition is the cycle's by default.}
    LinkSource:
      type: object
      description: A stored message that is copied with its ids and headers.
      required: [offset]
      properties:
        partitionId: {type: string, format: uuid}
        queue: {$ref: '#/components/schemas/Name'}
        partition: {$ref: '#/components/schemas/Name', default: Default}
        offset: {type: integer, minimum: 0, maximum: 9223372036854775807}
        transactionId: {$ref: '#/components/schemas/TransactionId', description: The id that the message must have.}
        consumerGroup: {type: string, description: Has no effect.}
    PushResult:
      type: object
      required: [index, message_id, transaction_id, queueName, status]
      properties:
        index: {type: integer}
        message_id: {type: string, format: uuid}
        transaction_id: {type: string}
        queueName: {type: string}
        status: {type: string, enum: [queued, duplicate, buffered, failed]}
        offset: {type: integer}
        error: {type: string}
    Message:
      type: object
      required: [id, transactionId, offset, data, traceId, producerSub, createdAt, partitionId, partition, leaseId, consumerGroup, deliveryAttempt, queue]
      properties:
        id: {type: string, format: uuid}
        transactionId: {type: string}
        offset: {type: integer}
        data: {}
        headers: {$ref: '#/components/schemas/Headers'}
        replayOf: {$ref: '#/components/schemas/ReplayOf'}
        traceId: {type: [string, 'null'], format: uuid}
        producerSub: {type: [string, 'null']}
        createdAt: {type: string, format: date-time}
        partitionId: {type: string, format: uuid}
        partition: {type: string}
        leaseId: {type: string}
        consumerGroup: {type: string}
        deliveryAttempt: {type: integer}
        queue: {type: string}
    Batch:
      type: object
      required: [success, messages]
      properties:
        success: {type: boolean}
        queue: {type: string}
        partition: {type: string}
        partitionId: {type: string}
        leaseId: {type: string, description: Empty with autoAck.}
        consumerGroup: {type: string}
        messages: {type: array, items: {$ref: '#/components/schemas/Message'}}
        partitionsClaimed: {type: integer}
        conflation: {type: boolean}
        conflationConflict: {type: boolean}
        paused: {type: boolean}
        autopilot:
          type: object
          properties:
            partitions: {type: integer}
            batch: {type: integer}
            waitMs: {type: integer}
    Ack:
      type: object
      required: [transactionId, partitionId]
      properties:
        transactionId: {$ref: '#/components/schemas/TransactionId'}
        partitionId: {type: string, format: uuid}
        leaseId: {type: string}
        status:
          type: string
          default: completed
          description: completed, retry, dlq or failed. success, acked and ok mean completed; any other word means failed.
        error: {type: string, description: The reason kept with a dead letter.}
        consumerGroup: {$ref: '#/components/schemas/Name'}
    AckAnswer:
      anyOf:
        - type: array
          items:
            type: object
            required: [index, transactionId, success, error, leaseReleased, dlq, noop]
            properties:
              index: {type: integer}
              transactionId: {type: string}
              success: {type: boolean}
              error: {type: [string, 'null']}
              leaseReleased: {type: boolean}
              dlq: {type: boolean}
              noop: {type: boolean}
              conflated: {type: integer}
        - type: object
          required: [count, success, failed, error]
          properties:
            count: {type: integer}
            success: {type: integer}
            failed: {type: integer}
            error: {type: [string, 'null']}
          description: With answer=counts.
    QueueOptions:
      type: object
      properties:
        namespace: {$ref: '#/components/schemas/NameOrEmpty'}
        task: {$ref: '#/components/schemas/NameOrEmpty'}
        leaseTime: {type: integer, format: int32}
        retryLimit: {type: integer, format: int32}
        retryScope: {type: string, enum: [batch, message]}
        maxDeliveries: {type: integer, minimum: 0, maximum: 1000000}
        enforce: {type: array, maxItems: 3, items: {type: string, enum: [retryDelay, maxSize, priority]}}
        retryDelay: {type: integer, format: int32}
        retryBackoff: {type: integer, minimum: 1, maximum: 100}
        retryDelayMax: {type: integer, minimum: 1, maximum: 2147483647}
        maxSize: {type: integer, format: int32}
        priority: {type: integer, format: int32}
        deadLetterQueue: {type: boolean}
        dlqAfterMaxRetries: {type: boolean}
        retentionEnabled: {type: boolean}
        retentionSeconds: {type: integer, format: int32}
        completedRetentionSeconds: {type: integer, format: int32}
        maxWaitTimeSeconds: {type: integer, format: int32}
        dedupWindowSeconds: {type: integer, format: int32}
        delayedProcessing: {type: integer, format: int32}
        windowBuffer: {type: integer, format: int32}
        minPopWaitTime: {type: integer, format: int32}
        encryptionEnabled: {type: boolean}
        protected: {type: boolean}
        paused: {type: boolean}
        maxConcurrency: {type: integer, minimum: 0, maximum: 1000000}
        rateLimit: {$ref: '#/components/schemas/RateLimit'}
        ttl: {type: integer, format: int32}
        retentionSinkHold: {type: string, pattern: '^[A-Za-z0-9._-]{0,64}$'}
        retentionSinkHoldMaxSeconds: {type: integer, minimum: 60, maximum: 31536000}
      description: queues.md explains each option. In a request, null restores the default.
    RateLimit:
      type: object
      required: [messages, perSeconds]
      properties:
        messages: {type: integer, minimum: 1, maximum: 1000000000}
        perSeconds: {type: integer, minimum: 1, maximum: 86400}
      additionalProperties: false
    QueueOption:
      type: object
      required: [name, type, default, optional, keptByReplace, hasEffect, section, description]
      properties:
        name: {type: string}
        type: {type: string, enum: [integer, boolean, string, choice, choices, rate]}
        default: {description: What applies while nobody sets the option.}
        min: {type: integer, description: 'For a string, min and max count bytes.'}
        max: {type: integer}
        unit: {type: string}
        pattern: {type: string, description: A regular expression for the whole string.}
        choices: {type: array, items: {type: string}}
        fields:
          type: array
          description: The integers of a rate.
          items:
            type: object
            properties:
              name: {type: string}
              min: {type: integer}
              max: {type: integer}
              unit: {type: string}
        optional: {type: boolean, description: A queue reports the option only when it is set.}
        keptByReplace: {type: boolean}
        hasEffect: {type: boolean}
        needsEnforce: {type: string, description: The option has no effect until enforce lists this word.}
        needsOption: {type: string, description: The option has no effect until this other option is true.}
        section: {type: string}
        description: {type: string}
    GroupPause:
      type: object
      required: [success, queue, consumerGroup, paused, changed]
      properties:
        success: {type: boolean}
        queue: {type: string}
        consumerGroup: {type: string}
        paused: {type: boolean}
        changed: {type: boolean, description: False if the group was in that state already.}
        queuePaused: {type: boolean, description: Present after a resume if the whole queue is still paused.}
        dryRun: {type: boolean}
    Schedule:
      type: object
      required: [queue, key, cron, timezone, everySeconds, partition, payload, headers, next, lastFiredAt]
      properties:
        queue: {type: string}
        key: {type: string}
        cron: {type: [string, 'null']}
        timezone: {type: [string, 'null']}
        everySeconds: {type: [integer, 'null']}
        partition: {type: string}
        payload: {}
        producerSub: {type: [string, 'null']}
        headers: {anyOf: [{$ref: '#/components/schemas/Headers'}, {type: 'null'}]}
        encrypted: {type: boolean}
        decryptionError: {type: string}
        paused: {type: boolean, description: Only while it is paused; next is then empty.}
        next: {type: array, maxItems: 3, items: {type: string, format: date-time}}
        lastFiredAt: {type: [string, 'null'], format: date-time}
        overdueSince: {type: [string, 'null'], format: date-time, description: The oldest tick that is over five seconds late.}
        attempts: {type: integer, description: Failed tries to push that tick.}
        lastError: {type: [string, 'null']}
        createdAt: {type: string, format: date-time}
        updatedAt: {type: string, format: date-time}
        created: {type: boolean, description: Only in the answer to a PUT.}
        changed: {type: boolean, description: Only in the answer to a PUT.}
    SchedulePause:
      type: object
      required: [queue, key, paused, changed, next]
      properties:
        queue: {type: string}
        key: {type: string}
        paused: {type: boolean}
        changed: {type: boolean}
        next: {type: array, maxItems: 3, items: {type: string, format: date-time}}
        dryRun: {type: boolean}
    SchedulePage:
      type: object
      required: [schedules, truncated, nextAfter]
      properties:
        schedules: {type: array, items: {$ref: '#/components/schemas/Schedule'}}
        truncated: {type: boolean}
        nextAfter: {type: [string, 'null']}
    Seek:
      type: object
      anyOf:
        - {required: [toEnd], properties: {toEnd: {const: true}}, additionalProperties: true}
        - {required: [timestamp], properties: {timestamp: {not: {const: ''}}}, additionalProperties: true}
      properties:
        toEnd: {type: boolean}
        timestamp: {$ref: '#/components/schemas/Time'}
        dryRun: {type: boolean, description: Only count what would be skipped or redelivered.}
    Destination:
      type: object
      properties:
        queue: {$ref: '#/components/schemas/Name'}
        partition: {$ref: '#/components/schemas/Name'}
      description: Where the message goes; by default, where it came from.
    Replay:
      type: object
      required: [success, result]
      properties:
        success: {type: boolean}
        result: {type: string, enum: [moved, duplicate]}
        queue: {type: string}
        partition: {type: string}
        consumerGroup: {type: string}
        dlqId: {type: string, format: uuid}
        originalTransactionId: {type: [string, 'null']}
        replayedAs: {$ref: '#/components/schemas/PushResult'}
        dlqRowRemoved: {type: boolean}
        otherGroups: {type: array, items: {type: string}, description: 'The further groups that receive the copy, if there are any.'}
    KvOperation:
      type: object
      description: A call may write a key once. It may name 1,024 keys, and a transaction 256.
      required: [op, ns]
      anyOf:
        - {required: [key], properties: {op: {enum: [get, delete]}}, additionalProperties: true}
        - {required: [keys], properties: {op: {enum: [getMany]}}, additionalProperties: true}
        - {required: [prefix], properties: {op: {enum: [getPrefix]}}, additionalProperties: true}
        - {required: [key, expect], properties: {op: {enum: [check]}}, additionalProperties: true}
        - {required: [key, value], properties: {op: {enum: [put]}}, allOf: [{$ref: '#/components/schemas/Expiry'}], additionalProperties: true}
        - {required: [key, value], properties: {op: {enum: [putIfAbsent]}, expect: {const: 0}}, allOf: [{$ref: '#/components/schemas/Expiry'}], additionalProperties: true}
        - {required: [key, delta], properties: {op: {enum: [incr]}, expect: false}, allOf: [{$ref: '#/components/schemas/Expiry'}], additionalProperties: true}
      properties:
        op: {type: string, enum: [get, getMany, getPrefix, put, putIfAbsent, delete, incr, check]}
        ns: {$ref: '#/components/schemas/KvNamespace'}
        key: {$ref: '#/components/schemas/Name'}
        keys: {type: array, maxItems: 1024, items: {$ref: '#/components/schemas/Name'}}
        prefix: {$ref: '#/components/schemas/Text', minLength: 1}
        after: {$ref: '#/components/schemas/Text'}
        limit: {type: integer, format: int64}
        keysOnly: {type: boolean}
        value: {}
        ttlSeconds: {$ref: '#/components/schemas/TtlSeconds', description: A write needs either this or forever.}
        forever: {type: boolean}
        expect: {type: integer, format: int64, minimum: 0, description: The version that the key must have; 0 = absent.}
        required: {type: boolean, description: Write nothing of the call if this operation does not apply.}
        delta: {type: number}
        min: {type: number}
        max: {type: number}
    KvEntry:
      type: object
      properties:
        key: {type: string}
        value: {}
        version: {type: integer}
        expiresAt: {type: [string, 'null'], format: date-time}
        updatedAt: {type: string, format: date-time}
        expired: {type: boolean}
    KvResult:
      type: object
      required: [index]
      properties:
        index: {type: integer}
        op: {type: string}
        found: {type: boolean}
        applied: {type: boolean}
        reason: {type: string, enum: [exists, absent, version, limit, type]}
        key: {type: string}
        value: {}
        version: {type: integer}
        expiresAt: {type: [string, 'null'], format: date-time}
        updatedAt: {type: string, format: date-time}
        rows: {type: array, items: {$ref: '#/components/schemas/KvEntry'}}
        missing: {type: array, items: {type: string}}
        truncated: {type: boolean}
        nextAfter: {type: [string, 'null']}
    KvLost:
      type: object
      required: [ok, reason]
      properties:
        ok: {type: boolean}
        reason: {type: string, enum: [kv_precondition]}
        failedIndex: {type: integer}
        kvReason: {type: string}
        version: {type: integer}
        value: {}
      description: A required operation did not apply, and nothing was written.
    LockOperation:
      type: object
      description: A call may name a lock once.
      required: [op, name]
      anyOf:
        - {properties: {op: {enum: [get]}}, additionalProperties: true}
        - {required: [ttlSeconds], properties: {op: {enum: [acquire]}}, additionalProperties: true}
        - {required: [ttlSeconds, token], properties: {op: {enum: [renew]}}, additionalProperties: true}
        - {required: [token], properties: {op: {enum: [release]}}, additionalProperties: true}
      properties:
        op: {type: string, enum: [acquire, renew, release, get]}
        name: {type: string, minLength: 1, maxLength: 256, pattern: '^[^\x00-\x1f#]*$'}
        owner: {type: string, minLength: 1, maxLength: 256, pattern: '^[^\x00-\x1f]*$'}
        ttlSeconds: {$ref: '#/components/schemas/TtlSeconds', description: Required for acquire and renew.}
        limit: {type: integer, minimum: 1, maximum: 1024, default: 1, description: 'Permits. A call may name 4,096 in all.'}
        token: {type: integer, format: int64, minimum: 1, description: Required for renew and release.}
        slot: {type: integer, minimum: 0, maximum: 1023, description: 'If absent, the token identifies the permit.'}
    LockResult:
      type: object
      required: [index, op, name]
      properties:
        index: {type: integer}
        op: {type: string}
        name: {type: string}
        acquired: {type: boolean}
        renewed: {type: boolean}
        released: {type: boolean}
        held: {type: boolean}
        already: {type: boolean}
        reason: {type: string, enum: [held, contended, lost]}
        slot: {type: integer}
        token: {type: integer}
        owner: {type: [string, 'null']}
        guard: {$ref: '#/components/schemas/KvOperation'}
        holders:
          type: array
          items:
            type: object
            required: [slot, owner]
            properties:
              slot: {type: integer}
              owner: {type: [string, 'null']}
              token: {type: integer}
              since: {type: string, format: date-time}
              expiresAt: {type: [string, 'null'], format: date-time}
              renewedAt: {type: string, format: date-time}
    TimerOperation:
      type: object
      description: A call may name a timer once.
      required: [op, queue, timerKey]
      anyOf:
        - {properties: {op: {enum: [cancel]}}, additionalProperties: true}
        - {$ref: '#/components/schemas/TimerSetting'}
      properties:
        op: {type: string, enum: [schedule, reschedule, cancel]}
        queue: {$ref: '#/components/schemas/Name'}
        timerKey: {$ref: '#/components/schemas/Name'}
        partition: {$ref: '#/components/schemas/Name', default: Default}
        delayMs: {type: number}
        delaySeconds: {type: number}
        deliverAt: {$ref: '#/components/schemas/Time', description: A time that has passed means now.}
        data: {description: 'Any JSON, in place of payload.'}
        txn: {type: string, minLength: 1, maxLength: 1024, description: The transaction id of the message. The default is its id.}
        payloadZstd: {type: boolean}
        traceId: {type: string}
        headers: {$ref: '#/components/schemas/Headers'}
        payload:
          description: A string is base64 of JSON. Any other value is the message itself.
          anyOf:
            - type: string
              contentEncoding: base64
              contentMediaType: application/json
              pattern: '^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/][AQgw]==|[A-Za-z0-9+/]{2}[AEIMQUYcgkosw048]=)?$'
            - {type: [object, array, number, boolean, 'null']}
    TransactionTimer:
      type: object
      description: A transaction may name a timer once.
      required: [op, queue]
      allOf: [{anyOf: [{required: [timerKey]}, {required: [key]}]}]
      anyOf:
        - {properties: {op: {enum: [cancel]}}, additionalProperties: true}
        - {$ref: '#/components/schemas/TimerSetting'}
      properties:
        op: {type: string, enum: [schedule, reschedule, cancel]}
        queue: {$ref: '#/components/schemas/Name'}
        timerKey: {$ref: '#/components/schemas/Name'}
        partition: {$ref: '#/components/schemas/Name', default: Default}
        delayMs: {type: number}
        delaySeconds: {type: number}
        deliverAt: {$ref: '#/components/schemas/Time', description: A time that has passed means now.}
        data: {description: 'Any JSON, in place of payload.'}
        txn: {type: string, minLength: 1, maxLength: 1024, description: The transaction id of the message. The default is its id.}
        payloadZstd: {type: boolean}
        traceId: {type: string}
        headers: {$ref: '#/components/schemas/Headers'}
        payload: {description: 'JSON, plain or as base64.'}
        key: {$ref: '#/components/schemas/Name', description: Another name for timerKey.}
    TimerSetting:
      type: object
      description: A timer needs a message, and either a delay or a time.
      properties: {op: {enum: [schedule, reschedule]}}
      additionalProperties: true
      allOf:
        - anyOf: [{required: [payload]}, {required: [data]}]
        - oneOf: [{anyOf: [{required: [delayMs]}, {required: [delaySeconds]}]}, {required: [deliverAt]}]
    TimerResult:
      type: object
      properties:
        ok: {type: boolean}
        status: {type: string, enum: [scheduled, rescheduled, cancelled, absent, too_late]}
        queue: {type: string}
        timerKey: {type: string}
        txn: {type: [string, 'null']}
        messageId: {type: [string, 'null'], format: uuid}
        deliverAt: {type: [string, 'null'], format: date-time}
    Position:
      type: object
      required: [queue, consumerGroup, offset]
      properties:
        queue: {$ref: '#/components/schemas/Name'}
        consumerGroup: {$ref: '#/components/schemas/Name'}
        partition: {$ref: '#/components/schemas/Name', default: Default}
        offset: {type: [integer, 'null'], minimum: 0, maximum: 9007199254740991, description: The next offset to read; null removes the position.}
        subscriptionMode: {type: string, enum: [all, new]}
        metadata: {$ref: '#/components/schemas/Text', maxLength: 4096}
    EphemeralOptions:
      type: object
      additionalProperties: false
      properties:
        maxBytes: {type: integer, minimum: 1, maximum: 1099511627776}
        maxLength: {type: integer, minimum: 1, maximum: 2147483647}
        policy: {type: string, enum: [reject, dropOldest]}
        ttlSeconds: {type: integer, minimum: 0, maximum: 2147483647}
        leaseSeconds: {type: integer, minimum: 1, maximum: 2147483647}
        retryLimit: {type: integer, minimum: 0, maximum: 2147483647}
        windowBuffer:
          type: object
          properties:
            ms: {type: integer, minimum: 0, maximum: 2147483647}
            count: {type: integer, minimum: 0, maximum: 2147483647}
      description: queues.md explains each option. In a request, null restores the default.
    Gauge:
      type: object
      properties:
        avg: {type: [number, 'null']}
        min: {type: [number, 'null']}
        max: {type: [number, 'null']}
        last: {type: [number, 'null']}
    Spread:
      type: object
      properties:
        avg: {type: [number, 'null']}
        max: {type: [number, 'null']}
        min: {type: [number, 'null']}
        median: {type: [number, 'null']}
    TimeRange:
      type: object
      properties:
        from: {type: [string, 'null'], format: date-time}
        to: {type: [string, 'null'], format: date-time}
    Page:
      type: object
      properties:
        limit: {type: integer}
        offset: {type: integer}
    MessageCounts:
      type: object
      properties:
        total: {type: integer}
        pending: {type: integer}
        processing: {type: integer}
        completed: {type: integer}
        failed: {type: [number, 'null']}
        deadLetter: {type: integer}
    Backlog:
      type: object
      properties:
        total: {type: integer}
        pending: {type: integer}
        processing: {type: integer}
        deadLetter: {type: integer}
    SegmentCounts:
      type: object
      properties:
        segments: {type: integer}
        messages: {type: integer}
    QueueMode:
      type: object
      properties:
        hasQueueMode: {type: boolean}
        busGroupsCount: {type: integer}
        type: {type: string}
    CacheUse:
      type: object
      properties:
        table: {type: [string, 'null']}
        blocksRead: {type: [number, 'null']}
        blocksHit: {type: [number, 'null']}
        hitRatio: {type: [number, 'null']}
    Spool:
      type: object
      properties:
        pendingCount: {type: integer}
        failedCount: {type: integer}
        dbHealthy: {type: boolean}
        failedFiles:
          type: object
          properties:
            count: {type: integer}
            totalBytes: {type: integer}
            totalMB: {type: number}
            failoverCount: {type: integer}
            qos0Count: {type: integer}
    Instance:
      type: object
      properties:
        hostname: {type: [string, 'null']}
        workerId: {type: [string, 'null']}
        avgEventLoopLagMs: {type: [number, 'null']}
        maxEventLoopLagMs: {type: [number, 'null']}
        freeSlots: {type: [number, 'null']}
        dbConnections: {type: [number, 'null']}
        jobQueueSize: {type: [number, 'null']}
        messagesProcessed: {type: [number, 'null']}
        lastSeen: {type: [string, 'null'], format: date-time}
    Group:
      type: object
      properties:
        name: {type: string}
        topics: {type: array, items: {type: string}}
        queueName: {type: string}
        members: {type: integer}
        partitionCursors: {type: integer}
        partitionsWithLag: {type: integer}
        totalLag: {type: integer}
        maxTimeLag: {type: integer}
        state: {type: string}
        storage: {type: string}
        subscriptionMode: {type: [string, 'null']}
        subscriptionTimestamp: {type: [string, 'null'], format: date-time}
        subscriptionCreatedAt: {type: [string, 'null'], format: date-time}
        conflation: {type: boolean}
        paused: {type: boolean, description: Present only when true.}
        queuePaused: {type: boolean, description: Present only when true.}
