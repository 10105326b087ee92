# For the sake of client generators, which tests/clients/generated.test.mjs runs:
# - A rule across an object's fields goes under "if" and "then". With anyOf, oneOf or allOf beside them, the fields are lost.
# - A field of a request body states its default in its description. With "default", the field becomes required.
openapi: 3.1.0
info:
  title: Queen HTTP API
  version: v1
  description: |
    The routes and fields of the broker. api.md is an introduction. The rules that several routes share are in the descriptions of their tags.

    With authentication on, x-access names the access that a route needs (security.md). With tenancy on, the token or the
    X-Queen-Tenant header names the tenant.

    In a request, null counts as absent, except in payloads, values, expect and where stated. Answers may gain fields.
    In a request, maxLength counts bytes of UTF-8.
    Every answer has an X-Request-Id header and Cache-Control no-store. Queen-Warning reports input that was ignored or adjusted, or after "note:" a consequence of the request.
    Queen-Drained on the answer to a long poll hints that nothing else is ready.

    concepts.md defines the main terms. Here, a *nack* is an ack with a status other than `completed`, and a *segment* is a stored batch of messages.
    A message is *settled* once a group has finished with it, and *open* until then. A *claim* is a pop's attempt to lease messages in PostgreSQL.

    ## Limits

    api.md lists the main limits. In addition:
    | What | Limit |
    |---|---|
    | Request headers | 16 KiB each in the bundled nginx. The target and the headers that Queen reads may have 64 KiB together. More gets 431. |
    | Names in a path | nginx refuses a path that climbs above the root, such as a queue named `../../../..`. |
    | One pop | 250 partitions on a large queue |
    | Poll timeout | Lowered to `QUEEN_POP_MAX_TIMEOUT_MS` (300 s). nginx's read timeout must be longer. |
    | Stream state | Keys of 2,048 bytes. A read of more than 100,000 rows or 64 MiB gets 413, because clients do not page. |
    | Criteria of a search | 1,024 bytes each; 100 messages in a step |
    | Key and `cron` of a schedule | 512 bytes each |
    | Paused groups of a queue | 1,000 |
    | Listing without `limit` | 10,000 rows, also for the partitions in a queue's detail. Sums cover all rows. |

    The body limit also applies to what a binary body unpacks to, and to what a request's links copy.

    ## Bodies

    - A body is JSON in UTF-8, whatever its `Content-Type`. A byte order mark is skipped.
    - UTF-16, UTF-32 and compressed bodies are refused with a 400 that names the encoding.
    - Field names match in any letter case: `"Status"` is `"status"`. A field with two values is a 400.
    - Query parameters and queue options match only as spelled. So do values: `Orders` and `orders` are two queues.
    - `null` counts as absent, except as a payload, a stored value or a queue option, where it restores the default.
    - `[]` counts as `{}` in an optional body or field, because PHP writes an empty object that way.
    - Payloads are stored byte for byte. Their keys are never checked.

    | Field | Accepted | Otherwise |
    |---|---|---|
    | `seconds` of a lease extension | `600` or `"600"`; a fraction is rounded up. Without it, or without a body, 60. | 400. A body that is no JSON object gives 60, with a warning. |
    | `options` of `configure` | An object. If it is absent, `null` or `[]`, options are read from the top level. | 400 |
    | A queue option | Numbers and booleans, also in quotes and inside `rateLimit` | 400 |
    | A boolean | `true` or `false`; in a query also `1` or `0` | 400 |
    | `status` of an ack | `completed` (also `success`, `acked`, `ok`), `failed`, `retry`, `dlq` | Counts as `failed`, with a warning |
    | `error` of an ack | Any JSON value. NUL is stored as U+FFFD. | |
    | The group of a queue's `depth` | `group=` or `consumerGroup=` | |

    ## Warnings

    A near miss of a name that the route reads, a known field that cannot apply and an unusable value get 400, and change nothing (api.md).
    A name is a near miss if it differs only in letter case, `_` and `-`, in a unit of time, or in one letter after the first of five or more, or is a usual other name such as `group`.
    Such a name, or a misplaced one, only gets a warning if its value is empty or repeats the one that is read in the same object, the query or the top of the body. So do the other fields of a delivered message that is acked or forwarded whole.

    | A warning for | Example |
    |---|---|
    | A field, option, query parameter or body that the route does not know | `colour` |
    | A page, batch, wait or extension above its maximum | `limit=5000` |
    | Another number outside its range that Queen MQ's libraries send | `"leaseTime":0`, `minPopWaitTime`, `batch=0` in a pop, the `limit` of keys and timers |
    | An option without effect, set to neither its default nor 0; `retryDelay` also at its default | `"ttl":60`; `retentionSeconds` without `retentionEnabled` |
    | A configure call that weakens a queue, or would change a protected one | `encryptionEnabled was turned off` |
    | A `traceId` that is no UUID, with or without hyphens, because Queen MQ's libraries send any text | `request-1` |
    | An ack's `result` that cannot be stored, because a refusal would repeat the job | One of over 64 KiB |

    Key/value routes refuse a query string instead.

    A warning does not change the status or the body. An answer has at most eight, and their wording may change.
    The defaults of the client libraries raise none, except in such a configure call. The libraries do not show the header, so each warning is also logged as
    `input ignored or adjusted`, with the path and the request id, under the log's rate limit.

    With the header `Prefer: handling=strict` (RFC 7240), every route answers 400 instead of ignoring a field, option, parameter, body or unknown ack status, and changes nothing.
    The error names the first one, and has the code `ignored_input` unless the route refuses it in any case. Each answer to such a request has `Preference-Applied: handling=strict`.
    Adjusted values stay warnings, as do fields that turn out to have no effect only while the call is carried out.

    ## Dry runs, conditions and selectors

    A route that changes something never ignores input that would have narrowed the change. If it cannot obey, it answers 400 and changes nothing.

    | Input | Refused |
    |---|---|
    | `dryRun`, in the body or the query | By a route without a dry run. A lease extension ignores it. |
    | A condition such as `ifNotExists`, or any name that begins with `expected` | By every route but a lease extension. Keys take `expect`. |
    | `If-Match`, `If-None-Match` | By `configure`, timers, deletions and other actions, if the condition could fail. These have no entity tags, so `If-None-Match` with a tag passes, and so does `If-Match: *` where nothing is created. Keys and schedules obey them. A push or ack ignores them with a warning. |
    | A selector such as `partition`, `queue` or `until` | By a pause, seek, reset, maintenance switch or similar action that has no such field, if it could exclude something. A `configure` that pauses refuses a group or partition. |

    A selector that excludes nothing is accepted: `*`, a limit of 0, `false` or -1, or a value that repeats the path, the body or the caller's tenant.
    So are the ids of the action's own target, while other ids get 400:

    | Route | Checks |
    |---|---|
    | `end-lease` | `leaseId` and `partitionId`; without `leaseId`, also that a `transactionId` or `offset` belongs to the lease. Among running jobs, it ends only those that the ids name. |
    | The seek of a partition | `leaseId`, `partitionId`, and that no job runs which they do not name. The seek ends that lease, so a repeat with its id gets 400. |
    | Moving a message to the dead letters | `leaseId` |
    | Pausing, resuming or running a schedule | `partition` |

    A condition in a reader's `where` gets 400 for a member that would change its meaning, such as `"not":true` beside `field`.

    ## Deletions

    A `DELETE` takes its filters from the query. Any other parameter or body field is a 400 if it might have been meant to narrow the deletion,
    such as `olderThan=7d`, `dryRun=true` or a misspelled filter. The following are ignored with a warning.

    | Kind | Examples |
    |---|---|
    | Cache busters and transport options | `_=1`, `nocache`, `pretty`, `timeout=5` |
    | Flags that hold nothing back | `confirm=yes`, `dryRun=false`; `force=true`, except in the deletion of a queue, which obeys it |
    | Annotations | `comment`, `requestId`; `reason`, except in a purge of dead letters, where it is a filter |
    | A field that is `null`, or repeats the path or the query | `{"queue":"orders"}` when deleting `orders` |

    The body of a `DELETE` may have 16 KiB. The `DELETE` of a key reads `expect` from its body, and that of a timer reads `txn`.

    ## HTTP

    - **204 is bare**: no body, no `Content-Length`, no `Content-Type`. Long polls end within their own timeout; the clients add 5 s to it.
    - **Connections may idle**: nginx closes an idle connection after 90 s. The clients close theirs after 4 to 30 s, so they never reuse one that nginx is closing.
    - **A `Content-Type` on GET and DELETE** without a body is normal. An unexpected body gets a warning, or 400 if it might narrow a `DELETE`.
    - **Headers for balancers and affinity** are not needed: every worker serves every partition. `X-Queen-Tenant` is used for tenancy.
    - **Typed clients** (Rust, Go) fail on a missing key or an unknown status word. Identity keys are strings, `""` when there is no value; times are `YYYY-MM-DDTHH:MM:SS.ffffffZ`.
    - Path segments are decoded after routing, so `a%2Fb` is one name. A group called `lagging` has no detail page.
    - A client's `X-Request-Id` is kept if it consists of 1 to 128 letters, digits and `_.:@=+/-`.
    - CORS preflight requests need no token. Errors that nginx answers itself carry no CORS headers.

    ## Durability

    When a database connection breaks, the broker retries for up to `QUEEN_REQUEST_TIMEOUT_MS`. Its own retries never apply a write twice.
    An answer that a write is already done, such as a repeated ack or the deletion of an absent key, waits for the synchronous standbys as
    the write would. Reads do not wait: after a restart of the primary, they may show an unacknowledged write that a failover then removes.
servers:
  - url: http://localhost:6632
security:
  - {}
  - token: []
tags:
  - name: Messaging
  - name: Queues
    description: |
      queues.md introduces the options. These are their finer rules.

      ## Retries

      A waiting poll is served when the pause ends. A seek ends the pause early. If retention deletes the failed message, the pause ends and the retry count returns to zero.
      There is no pause after an expired lease, a dead letter, or a `retry` ack without `delaySeconds`.
      When autopilot chooses the batch, retries count as with `"retryScope":"message"`, because each message is its own batch after a failure.
      In a job queue's named partition, a retry is delivered without the messages behind it, and has its `lastError`.

      Under `retryMode: "later"`:

      - Retries are delivered one at a time, and never beside another message of their named partition. Conflating groups and stream queries still retry in order.
      - A waiting retry is also listed as a timer whose key starts with `retry:`. Cancelling that timer drops the retry.
      - A clear, the removal of the group and a seek to the end drop retries. Any other seek keeps the retries of messages before its target.

      ## maxDeliveries

      queues.md lists the two steps. A seek, a clear or a manual dead letter resets the count. If dead letters are off, step 2 drops the message.
      Consumers that pop with `batch=1` start at step 2, and so does autopilot after the first expiry.
      Leases that expired before the option was set count for step 1, but not for step 2. A lease that an admin ends counts as expired.
      A suspect waits for a delivery apart from the others for at most ten times the length of its lease, or five minutes if that is longer. `why` shows the cause `crash_loop/turn`.
      The option does not apply to `autoAck` pops, which hold no lease, or to conflating groups, which move on when a newer message arrives.

      ## Pauses

      Once the call has answered, no new claim delivers, on any host. A pop that PostgreSQL was already serving may still arrive.
      The two pauses are independent, so a group receives messages only when both are lifted. The answer to a resume names what is left, in `queuePaused` or `pausedGroups`.

      | During a pause | |
      |---|---|
      | Pops of every kind | Get nothing. A long poll keeps waiting, and a pop by namespace or task is served from its other queues. |
      | Leases | Can be renewed and acked, and expire as usual |
      | Pushes, transactions, timers, seeks | Continue |
      | Retention and `maxSize` | Still apply, so a long pause can lose old messages or fill the queue |
      | `fetch`, listings and search | Still read messages, because they consume nothing |
      | Stream queries | Get no messages, but still close the windows of partitions that they have finished |

      - A group can be paused before its first pop. That pop still subscribes it, and decides where it starts.
      - The pause of a group survives a seek and the deletion of the group, so running consumers do not start again by themselves. It ends with `resume`, or when the queue is deleted.
      - The listings of groups show `"paused":true`, also for a group without cursors. `GET /api/v1/consumer-groups` adds `"queuePaused":true` in a paused queue.
      - An unknown queue gets 404. A queue can have 1,000 paused groups; a further one gets 400.

      ## maxConcurrency and rateLimit

      | | `maxConcurrency` | `rateLimit` |
      |---|---|---|
      | Counts | Partitions with a live lease | Messages delivered in the last `perSeconds`, including redeliveries |
      | A pop that asks for more | Gets fewer partitions | Gets a shorter batch |
      | Capacity returns | When a lease ends in any way, but not with an ack that keeps the lease | As deliveries leave the window. A failed message is not refunded. |
      | `autoAck` pops | Wait while the limit is reached, but do not count | Count |
      | Conflating groups | Count | Count one message for each partition |
      | Setting or lowering it | Existing leases count, and none is ended. | Only deliveries made under a `rateLimit` count. They are judged by the new values at once. A longer period may miss those that had left the old one, and `configure` warns about that. |

      A message can count for up to a sixtieth longer than `perSeconds`. Deleting a group with its subscription resets its rate.

      A pop by namespace or task applies the limits of each queue to that queue alone, and skips those at their limit. `fetch` is not limited.

      Under a limit, up to 200 partitions with work are served oldest first. A larger backlog is served in rounds, so that no pop reads all of it.
      A round visits each partition once, and partitions that get work meanwhile wait for the next.

      Consumers that name their partition compete for the capacity. Each worker prefers the poll that has waited longest, but there is no order between hosts:
      the host that receives an ack usually gets the next lease. Spread such consumers' requests over all hosts, or pop without a partition.

      ### Blocked long polls

      A long poll that a pause or a limit blocks sends no claims to PostgreSQL, even while messages arrive. It wakes on any host when the pause is lifted, the limit changes,
      a lease of its group ends or the rate allows a message again. If such a wake-up is lost, the keeper repeats it within `QUEEN_FALLBACK_POLL_MS`. As a last resort, waiting polls claim once a minute.
      To find lost wake-ups, the keeper reads the groups of all queues with `maxConcurrency` once per interval, but only while a poll on its host is blocked.

      A poll by namespace or task still claims after each push, because a push can create a queue that it should read.

      ## maxSize

      `maxSize` limits the queue's `pending` count, which includes leased messages. A refusal has `Retry-After: 1`.
      PostgreSQL checks the size in the transaction that stores the messages, so the limit holds for any number of producers, workers and hosts.
      An ack frees space at once, unless the queue has a backlog in 250 or more partitions, or 1,000 or more open jobs.
      Such a queue may refuse for another 0.2 s per 1,000 of those partitions, up to a second, or for 5 ms per 1,000 open jobs.
      A request that lacks room only because of earlier ones waits for them, because they may be duplicates.

      | Writer | When the queue is full |
      |---|---|
      | Push or transaction | Refused. So is a duplicate, because the size is checked before deduplication. |
      | Transaction that also acks a message of that queue | Accepted, so that a consumer which pushes to its own queue can still drain it. |
      | Timers, replayed dead letters, stream sinks, `queen.push`, the spool's drain | Never refused, because nobody could send them again. They count towards the size. |

      Writes to one limited queue take turns, and concurrent requests share a commit. Below the limit, the cost of the check does not depend on the backlog.

      Once a queue has been full or locked for a second, each worker keeps about 16 MiB of pushes and as much of transactions waiting for it.
      A request counts as its body plus 16 KiB. A full queue also keeps at most 32 of each.
      The others get 429. Requests for other queues do not wait behind them, and a waiting request is dropped when its client leaves.

      | If the size cannot be checked | Answer |
      |---|---|
      | The queue or one of its partitions is locked | Requests wait, and get 503 `timeout` after `QUEEN_REQUEST_TIMEOUT_MS`. Those beyond the 16 MiB get 429 `overloaded`. |
      | PostgreSQL is unreachable, or push maintenance is on | Each worker spools up to `maxSize` messages of the queue, and then answers 429 until its spool has drained. The queue can exceed its limit by that much. A worker that started during an outage knows no limits. |

      A worker learns of a new limit before `configure` answers, unless it cannot reach the database in time. Until it does, PostgreSQL still enforces the limit.
      But a push to several queues may then be stored in part: the items for the full queue are reported as `failed`.

      A configure call that sets a new limit takes a second, so that every worker knows the limit when it returns. So can a change of `leaseScope`, `spread` or `encryptionEnabled`.

      ## Priorities

      A pop by `namespace` or `task` serves the queue with the highest `priority` first.
      The order is strict: a busy queue can starve the ones below it.

      ## Counts and listings

      - `pending` counts the messages from the slowest group's cursor on, leased ones included; without a group, all stored messages. Delete an unused group to
        stop it from holding the count up. Depth with `group=` is that group's own.

      `resources/queues`, `resources/partitions` and `consumer-groups` take these parameters besides `limit` and `offset`:

      | Parameter | Effect |
      |---|---|
      | `search` | Keeps names that contain the text, in any letter case. A database with the encoding `SQL_ASCII` folds only ASCII letters. |
      | `sort=pending` | Puts the largest backlog first. This reads every selected partition. |
      | `count=true` | Adds `total`, and to queues and partitions their message counts and `oldestSeconds`. `consumer-groups` then answers `{groups, total}`. |
      | `queue`, `consumerGroup` | Select by exact name: partitions by queue, groups by either. |
  - name: Consumer groups
    description: |
      - `POST /api/v1/consumer-groups/:group/queues/:queue/pause` and `resume` work for any group name, also `__QUEUE_MODE__` and one that has never popped.
        A repeat answers `changed: false`. The pause outlasts the deletion of the group.
      - A seek subscribes a group that the queue does not have, and warns, because the name may be misspelt. The group gets all that is pushed afterwards, even if its first pop says `new`.
        After a seek of one partition, that pop chooses where the other existing partitions start, and retention there waits for the group only from then on. `subscriptionMode` is null until that pop.
      - A changed `subscriptionTimestamp` moves no cursor. It applies when the group's cursors are next created: after a deletion with `deleteMetadata=false`, or in a queue that gets the group's labels.
        The answer warns if the group has cursors. `rowsUpdated` counts the group's queues, and is 0 for an unknown group.
      - The deletion of a group ends its subscriptions by namespace or task. They outlast `deleteMetadata=false`, and a deletion from one queue, which warns about it.
      - If PostgreSQL's clock is set back, no group skips a message. Leases, retry pauses, delays, rate limits and timers end later by the length of the step.
      - In a queue with more than 500 partitions, a new group finds its old messages in steps, and receives the first ones meanwhile.
        If it starts from a past time, its `pending` is too low until the last step.

      ## What an action skips or redelivers

      With `?counts=true`, each action that moves a cursor answers with `skipped` and `redelivered`. `end-lease` and `endLease` always do, and need no parameter.
      A change of a subscription's time moves none.

      | Action | `skipped` | `redelivered` | To know beforehand |
      |---|---|---|---|
      | Seek | Messages that it passes | Settled messages that it goes back over, and leased ones that stay pending | `dryRun` |
      | Removal of a group | `skippedIfRemoved` | `redeliveredIfRemoved` | `why` |
      | Clear | Messages that were still pending | 0 | `pending` of the queue or partition |
      | Dead letter by request | 1 | The rest of a lease that it ended | `batchSize` in `why`, minus 1 |
      | End of a lease | 0 | Its unsettled messages | `dryRun` |

      A seek and a removal also end leases. The replay of one dead letter lists the `otherGroups` that receive it too, if there are any.

      With `"dryRun":true` in its body, a seek changes nothing. It answers how many messages would be `skipped` and `redelivered`, how many `leases` would end,
      and how many `newCursors` it would create.

      ## Seeking to an offset

      The seek of a partition takes an `offset` instead of `toEnd` or `timestamp`. As in a transaction's `positions`, it is the next offset that the group receives.
      The answer and the dry run give that as `targetOffset`.

      - If the offset is no longer stored, the seek goes to the oldest stored message, and warns.
      - The highest offset allowed is the one that the next push gets. A higher one gets 400, because the group would miss messages that are yet to be pushed.
      - Running jobs, retries and replays before the offset stay open. Those from the offset on are delivered again in their place in the log.
  - name: Messages and dead letters
    description: |
      ## Filters

      The listing, `reasons`, the purge and the replay share the filters `queue`, `consumerGroup`, `partition`, `reason`, `cause`, `from` and `to`. A reason is the first line of
      the error's text, cut to 120 characters, or `(no reason)`. Indented JSON counts as one line. The listing's `total` is the length of the page; with `count=true` it is the number of all matches.
      A page costs the same however many dead letters there are, unless it combines two of `consumerGroup`, `partition` and `reason`. `reasons` and a filtered count read every match.
      `reasons?groupBy=cause` merges errors that differ only in ids, numbers and e-mail addresses, into a `cause` such as `order <*> timed out`.
      That filter has no index: a count reads all dead letters that the other filters select.
      A step of a replay by cause therefore counts at most `limit` as `remaining`. Send its `next` as the `startAt` of the following step, so that nothing is read again.

      Dead letters and traces do not expire unless `QUEEN_DLQ_RETENTION_DAYS` or `QUEEN_TRACE_RETENTION_DAYS` is set. Both apply to all queues and tenants.

      ## Replays

      A bulk replay has `onlyFailedGroup` and `keepId` by default. The two routes for one dead letter do not.
      Without `onlyFailedGroup`, a replay appends a copy of the message to its partition, so every group receives it. The copy has a new `id` and the `transactionId` `dlq:<dead letter's id>`.
      `replayOf` keeps the ids of the first message, even after several replays. Replaying a dead letter without a payload gets 409, with `payloadExpired: true` if a limit or a truncation had deleted its message.

      If a message failed in both `billing` and `audit`, each group has a dead letter. Replaying the one of `billing` brings the copy to `audit` too.
      These rules keep `audit` from receiving a second copy:

      - The replay also removes the dead letter of `audit`, even if the filters did not select it. The same goes for dead letters of earlier copies of the message.
      - A group keeps its dead letter if it might not receive the copy: it conflates, was deleted, or has its cursor beyond the end of the partition.
      - A request to replay the removed dead letter, by its id or by partition and transaction id, succeeds once and pushes nothing.
        It answers `moved`, and `replayedAs` names the existing copy with the status `duplicate`.
      - A replay also pushes nothing if the group's cursor has not yet passed an earlier copy. It does push if `retentionSeconds` or `maxWaitTimeSeconds` could delete that copy.

      With `keepId`, only the group of the dead letter receives the copy, which keeps its `transactionId`.
      A job with a receipt of `queen.once`, in any group, is always replayed in this way, unless `queue` names another queue. A `partition` is then ignored with a warning.

      The copy expires like any message. If one of those two options deletes it before `audit` has read it, `audit` has neither the message nor a dead letter.

      A replay to another queue or partition makes one copy for each dead letter, and removes no other dead letters.
  - name: Jobs
    description: |
      These routes serve a queue with `leaseScope: "message"`, which the profile `jobs` sets. Any other queue gets 409 with the code `not_a_job_queue`.

      ## Groups

      A job has a state in each consumer group. `consumerGroup` may be left out if the queue has one group, or if the job waits for a delay of its own. Otherwise the call gets 400 (`group_required`),
      and an unknown group gets 404 (`no_such_group`). Both list the `consumerGroups`.

      While a queue has no group, every stored job is ready or scheduled. A cancel then holds for all groups that come later, for up to 100,000 jobs.
      A cancel that names a group holds only for it, and subscribes it from the oldest message.

      ## Turns

      Due retries and replays get every second pop, and at least a fifth of the deliveries. Beside named partitions, plain jobs get about every second pop.
      For a named group, autopilot takes up to 1,000 quick jobs at once, but only one under `retryLimit: 0`, where a failed batch would make dead letters of them all.

      ## Ids

      If several jobs share a transaction id, a look-up prefers one that waits for a delay of its own, then the newest running or retrying one, then the newest. `partition` and `offset` select another, and are the quickest look-up.
      Beyond the jobs whose ids are still indexed, it searches the newest 100,000 segments, and only those of `Default` unless `partition` is given.
      A job without history that is older than the dedup window and `completedRetentionSeconds` can be hidden by an earlier dead or cancelled job with its id.
      `autoAck` and seeks leave no history, so a job that they complete is forgotten with its message. Only a replay that has had an attempt keeps its record after `autoAck`.

      The id of a job that is cancelled during a delay of its own is free again. That of any other job stays a duplicate for the dedup window, because other groups may still run it.

      ## Dead jobs

      A seek back makes a dead job ready again. Its dead letter is deleted when the job succeeds or is cancelled, and replaced when it dies again. If a seek skips the job first, or its message is deleted, it is dead again.
      After `autoAck` or in a named partition, `GET /api/v1/dlq` lists the dead letter until the next round of retention, but no replay takes it.

      An ack with the status `completed` also completes a job that has died since its lease expired, and stores its result. The answer has `noop: true`. Such an ack does not undo a nack of the same lease.

      ## Ordered messages

      Messages in named partitions are counted and listed too, and their waiting retries can be cancelled, run and moved. Any other ready message there gets 409 (`job_is_ordered`) when it is cancelled,
      and so does every job of a conflating group or a stream query. A seek back delivers a cancelled message of a named partition again, and also a job whose dead letter was removed.

      ## Input

      A POST takes its fields in the body or in the query. As with a `DELETE`, any other field or parameter gets 400 if it might narrow the change.
  - name: Traces
    description: |
      Traces outlive their queue, but are then no longer listed by name. The listings ignore `search`, `from` and `to`, with a warning.
      With tenancy on, a trace for an unknown partition gets 404.
  - name: Key/value and locks
    description: |
      - Values are stored byte for byte.
      - A key's version always rises, even across deletion, so it can serve as a fencing token.
      - `check` compares a key with `expect` (0 = absent) and changes nothing. When it holds, other writers of the key wait until the call or transaction commits.
      - One call may write a key once and read it any number of times. Reads of many keys see the call's writes.
      - `expect: null` is refused, so that a missing version cannot become an unconditional write.
      - `incr` handles numbers of up to 4,000 characters with a three-digit exponent. Anything else fails with `type`. A refused `incr` answers with the stored number, or else 0.
      - Deletes and timer cancels still work while `/api/v1/system/kv-timers` has the feature switched off.

      ## Conditional writes

      `PUT` and `DELETE` of `/api/v1/kv/:ns/:key` honour two headers. The `ETag` of a key is its version in quotes.

      | Header | The write happens if |
      |---|---|
      | `If-Match: "12"`, or a list such as `"12", "15"` | the key has one of these versions |
      | `If-Match: *` | the key exists |
      | `If-None-Match: *` | the key does not exist |
      | `If-None-Match: "12"`, or a list | the key has none of these versions |

      Otherwise the answer is 412 `precondition_failed`, with the current `ETag` if the key exists. The check and the write are atomic.

      - A weak tag, `W/"12"`, counts like a strong one, because a proxy that compresses an answer weakens its `ETag`.
      - If the body has `expect`, both must hold. The header is checked first, and a failed `expect` still answers 200.
      - A malformed header gets 400, and so does either header on a batch or transaction that writes keys. Use `expect` there.
      - Reads ignore both headers. A header with an empty value counts as absent, because nginx does not pass it on.

      ## Locks and semaphores

      - A permit is the key `<name>#<slot>` in `queen-locks`, or in `queen-locks.<namespace>`. `limit` (up to 1,024) makes the lock a semaphore; all its users must send the same limit.
      - `token` is a fencing token: it rises with each holder and each renewal. A renewal invalidates the previous token.
      - The last renewal can be repeated with the previous token. Each repeat returns a higher token, and the permit has at least `ttlSeconds` to live.
        If a delayed repeat replaces your token, that token still renews and releases the permit, but its `guard` fails until you renew. This covers 16 repeats.
      - A refused renewal or release has the reason `lost` and lists the `holders`.
      - `renew` and `release` find the permit by its token, so `slot` is optional.
      - **Tokens can fall after a failover to an asynchronous standby**, or after a restore. The latest permits may be lost and their tokens issued again,
        so two processes can hold one lock. Use synchronous replication if tokens fence an outside resource.
      - Put the answer's `guard` into a transaction's `kv` to commit only while you hold the lock.
      - An `owner` that acquires again gets its permit back with `already: true`, the same token and at least `ttlSeconds` to live. Use this to recover
        from a lost answer, and give each process an owner of its own.
      - An acquire does not wait for the holder. The up to 64 operations of a call succeed or fail independently.
  - name: Timers
    description: |
      - The message is any JSON in `data`, or in `payload`, where a string is read as base64 of JSON. `payloadZstd` is unpacked on arrival and read back as plain base64. `encrypted: true` is refused.
        In an answer, `encrypted` says whether the payload is encrypted at rest.
      - A page of the timer listing ends after 64 MiB of stored messages, with `truncated: true`.
      - Timer messages skip deduplication. A later push with the same id is a duplicate.
      - A timer fires in one transaction, so `claimed` is always false.
      - If its message cannot be stored, the timer is retried without limit, after 1 s and doubling up to a minute. `lastError` has the reason.
      - A cancel that loses the race against the firing or another cancel reports `too_late`.
      - Deleting a queue deletes its timers.
      - A write-only token can schedule timers. A `cancel` in its batch gets 403. So does a batch that would replace a retry or another caller's timer, with the reason `timers_not_owner`.
  - name: Schedules
    description: |
      recipes/delays-and-schedules.md describes cron expressions. Any kind of space may separate their fields.

      | Route | Result |
      |---|---|
      | `PUT /api/v1/schedules/:queue/:key` | Creates or replaces the schedule. `created` and `changed` say what happened. |
      | `GET /api/v1/schedules/:queue/:key` | The schedule, or 404 |
      | `DELETE /api/v1/schedules/:queue/:key` | `deleted` says whether there was one. No tick is stored after the answer. |
      | `GET /api/v1/schedules`, `GET /api/v1/schedules/:queue` | A page of `limit` schedules (100, at most 1,000), which also ends after 4 MiB of payloads. Repeat with `after` set to `nextAfter` until that is null. |

      | Field | Meaning |
      |---|---|
      | `cron`, `timezone` | A cron expression, and a name from tzdata. The default is `UTC`. `EST` and `MST` have no summer time, and `Etc/GMT+5` is UTC-5; such names get a warning. |
      | `everySeconds` | An interval instead, from 1 to 315,360,000. It counts from the whole second at which it was set. |
      | `payload` | Any JSON, up to `QUEEN_TIMERS_MAX_PAYLOAD_BYTES`. Its bytes are kept as sent. |
      | `partition`, `headers` | Optional, as in a push |

      An application can PUT its schedules at every start. The same `cron` and `timezone`, or the same `everySeconds`, keeps the next tick, even if the payload changes.
      Another timing starts at the PUT. A tick that is already due is pushed in either case, with the new payload, and a new timing then counts from that tick.

      PUT and DELETE obey `If-Match` and `If-None-Match` as for keys, so `If-None-Match: *` only creates. GET and PUT return the `ETag`, which ticks do not change.

      ## Ticks

      - Each tick is pushed exactly once, on any number of hosts and through crashes. It does not depend on the dedup window.
      - Its `transactionId` is the key and the time, such as `daily@2027-01-04T01:30:00.000000Z`. Its `producerSub` is that of the PUT.
      - After downtime, only the latest missed tick is pushed.
      - PostgreSQL's clock decides. If it is set back, the schedule waits until the clock reaches its next tick.
      - Without `overlap: "skip"`, a tick is pushed even if the previous one is unfinished.
      - Schedules fire in the order of their times, whatever their tenant. While timers are due as well, a keeper gives those at least half of its time.
      - A PUT creates the queue. Deleting a queue or a tenant deletes its schedules.

      ## When a schedule does not fire

      A tick that is over five seconds late shows in `overdueSince`, and in the queue's `why`. Ticks count in the metrics of timers, and follow their rules:

      | Situation | Effect |
      |---|---|
      | The queue is full or paused, or push maintenance is on | The tick is stored. |
      | `timersFire` is off in `/api/v1/system/kv-timers`, no keeper runs, or the disk is exhausted | Ticks wait. |
      | `timersSchedule` is off, or the disk is full | A PUT that would change something gets 503 or 507. |
      | The host lacks the time zone or the key, PostgreSQL refuses the message, or its partition stays locked for a second | `lastError` has the reason and `attempts` the count. The keeper tries again after 1 s, doubling up to a minute. Each try of a locked partition delays other ticks and timers by up to 2 s. |

      ## Encryption

      On an encrypted queue, the stored payload and every tick are encrypted. A host without the key refuses the PUT, but can fire an encrypted schedule.

      A schedule from before encryption was enabled stays plain until its next tick or PUT. Only a host with the key fires that tick.
      After a key rotation, the next tick or PUT on such a host moves the schedule to the new key. So PUT schedules that fire rarely before you remove the old key.

      A tick never decrypts a schedule. After you turn off a queue's encryption, its schedules and their new ticks stay encrypted until you PUT them again.
      Do that before you remove the key, or consumers cannot read the ticks.
  - name: Reads without a lease
    description: |
      - `fetch` moves no cursor, and ignores delays and pop maintenance. It waits up to `maxWaitMs` (at most 30 s) for `minBytes` of payload.
      - A call has up to 1,024 entries and returns about 64 MiB at most. An entry returns up to 10,000 records.
      - The call's `maxBytes` counts payloads in entry order and is exceeded by at most one record. An entry's `maxBytes` counts compressed segments and always allows one.
      - After `OFFSET_OUT_OF_RANGE`, resume at `logStartOffset`. An unknown partition of an existing queue reads as empty.
      - To follow a queue, read all pages of `partitions/changed` and send its `safeTime` as the next `since`. A partition may be reported again without a change.
        If PostgreSQL's clock is set back, no write is missed. Until the clock has caught up, every round reports all partitions written since the step.
      - `safeTimeDegraded` means that the broker cannot see other database roles' transactions. `safeTime` is then five minutes ago. Granting `pg_read_all_stats` to the broker's role ends this.
  - name: Ephemeral queues
    description: |
      Ephemeral queues live in unlogged PostgreSQL tables, so all hosts see the same queue. A crash or failover of PostgreSQL empties them, but declared options survive.

      ## Options

      `POST /api/v1/ephemeral/configure` declares a queue. An option that is left out keeps its value, and `null` restores the default.

      | Option | Default | Meaning |
      |---|---|---|
      | `maxLength`, `maxBytes` | 10,000, 16 MiB | Bounds over all partitions of the queue. There is no bound over all queues. |
      | `policy` | `reject` | `reject` refuses a whole push that does not fit, with 429 `queue_full`. `dropOldest` makes room. |
      | `ttlSeconds` | 0 | Older messages are dropped; 0 = never. |
      | `leaseSeconds` | 30 | Time until an unacknowledged message is delivered again |
      | `retryLimit` | 5 | Deliveries, including the first, before a message is dropped for the group; 0 acts like 1. There are no dead letters. |
      | `windowBuffer` | off | `{"count","ms"}`: a waiting pop returns when `count` messages or a full batch are ready, or the oldest is `ms` old. |

      A push or pop creates an undeclared queue with these defaults. It is deleted, with its messages, after five minutes without a push, pop or ack
      (`QUEEN_EPHEMERAL_IMPLICIT_IDLE_S`).

      ## Delivery

      - Messages are delivered oldest first and leased one by one, so several consumers can work on one partition. An ack covers only its own message.
      - A pop subscribes its group to the partition it names, or to the whole queue. A new group starts with what the queue still holds.
      - A message is deleted when every subscribed group has finished it. For fan-out, let each group pop once before the first push.
      - A group that stops reading holds messages until the queue is reset or deleted. Use `dropOldest` or `ttlSeconds` where groups come and go.
        A subscription to one partition ends when the partition is empty and the group has been away for the idle time above.
      - `attempts` is 1 on the first delivery.

      | Outcome of an ack | Meaning |
      |---|---|
      | `acked` | The message is completed, or it was dropped because attempt number `retryLimit` failed. |
      | `redelivered` | The status was `failed` or `retry`, and the message comes again. |
      | `stale` | The id is from before a reset, deletion or crash. |
      | `unknown` | The group has no such open message. |

      ## Limits

      - Messages have only a payload. There is no deduplication, so a repeated push is stored twice.
      - The routes answer 503 while PostgreSQL is unreachable. The spool and maintenance mode do not apply.
      - Calls on one queue run one at a time, over the connections of `QUEEN_KV_CONNECTIONS`.
      - A host with `QUEEN_ENCRYPTION_KEY` encrypts every ephemeral payload. On a host that lacks the key, a pop gets 503 `decryption_failed` and consumes nothing,
        and a push is refused.
  - name: Streams
    description: |
      - `claim` leases partitions that the group has read to the end, so that only one consumer closes their windows. A cycle that acks the lease with `count: 0`
        ends it and leaves the cursor. Other partitions report `busy` (leased), `backlog` (unread messages) or `missing` (no cursor).
      - A failed cycle applies nothing and reports no results.
      - `push_results` has one element per item, in order. `baseOffset` is the message's offset, or the original's for a duplicate.
      - A sink message without `queue` gets 400. A missing payload is `{}`.
      - A sink message with `"link":{"offset","transactionId"}` is a link from the cycle's partition, or from its `partitionId`. A payload or id of its own replaces the source's.
        With a payload, a missing source only gets a warning; without one, the cycle fails. The payload is encrypted if the source was and the host has a key.
      - `release_lease: false` never moves the cursor past a message outside the leased batch. `count` defaults to the whole batch, and `ack_result.count` is the number completed.
      - Repeating a committed cycle fails with `invalid or expired lease`. With `release_lease: false` the lease is still live, so read the state before repeating a cycle
        after `outcome_unknown`.
      - State values are stored byte for byte. `key_prefix` has no wildcards. `windowEnd` is read as a double.
  - name: Status
    description: |
      - A figure that nothing measures is `null` in JSON and absent from Prometheus, never 0. Examples are `failed` messages and requests per queue.
      - Keepers write the time series once a minute. A host that crashes loses up to a minute of counts. `workerId` names an instance by its run directory.
      - `analytics/queue-parked-replicas` gives the most long polls that waited at once on each queue in each worker. Workers count them every five seconds.
        A tenant, or a token with a `queues` claim, gets the sum of all workers, with an empty `hostname` and `workerId` 0.
        Here `workerId` is a process id. Polls by namespace or task, fetches and ephemeral queues are not counted.
      - `ingested`, `processed` and `status/analytics` are derived from offsets, so they include timers, `autoAck` and stream cycles.
      - The overview's bytes, segment counts and lags are refreshed once a minute, from a sample above 10,000 table pages or 100,000 cursors. `statsAge` gives their age,
        and `POST /api/v1/stats/refresh` refreshes them.
      - Host-wide `avgLagMs` is the age of messages at delivery. Per queue, it and `maxLagMs` are the age of each cursor's oldest unconsumed message, less the time for which `delayedProcessing` or `windowBuffer` holds it.
      - In Prometheus, per-queue pops and acks both count consumed messages, and `queen_queue_pop_lag_milliseconds` disappears after five idle minutes.
        Dead letters are counted once a minute. Purging the time series does not lower the `queen_cluster_*` totals.
      - Listings read a row per partition. They use their own connections (`QUEEN_REPORT_CONNECTIONS`), so they do not delay other requests.
  - name: System
paths:
  /api/v1/push:
    post:
      operationId: push
      summary: Push messages
      description: |
        Also takes a binary body that begins with QPB1, which can ask for counts instead of results.

        - An item of a push, transaction or stream cycle, and a timer, may have `headers` (an object of strings) and a `traceId` (a UUID). Pops and listings
          return them, and they survive the spool, dead-lettering and replay. A message without headers has no `headers` member.
        - Header names are folded to lower case. They are 1 to 64 characters of `a-z0-9._-` and must not begin with `queen-`. A number or boolean is kept as text, and `null` counts as absent.
        - When one request repeats a `transactionId` for a partition, the first item is stored and the others report `duplicate`, even with deduplication off.
          An empty id counts as absent.
        - A push that cannot reach PostgreSQL is written to the host's spool and reports `buffered`. This happens after `QUEEN_PUSH_SPOOL_AFTER_MS` when no
          connection is up, and at `QUEEN_REQUEST_TIMEOUT_MS` otherwise. `failed` means that the spool could not take it either.
        - If PostgreSQL or the spool fails for every item, the push gets 503 `not_stored`, or 500 in push maintenance.
        - A host with peers spools only in push maintenance, with the balancer's header `Queen-Balancer: last`, or if every item goes to the `Default` partition of a job queue, a spread queue or a task.
          Any other push that needs the spool gets 503 `spool_off`.
          So does a push to a worker without an encryption key that started during the outage, unless the deployment is known to need no key.
        - A push that was sent to PostgreSQL without an answer gets 503 `timeout`. It is not spooled, because it may already be stored.
        - Later pushes to the partition stay behind the spooled ones on the same host.
        - Spooled messages are deduplicated when the spool drains, so a duplicate also reports `buffered`.
        - Draining recreates a queue that was deleted in the meantime. A message that was being stored during the deletion may arrive twice.
        - Records that PostgreSQL refuses permanently and damaged spool files move to `failed/` in the spool directory. `failedCount` counts these files.
          `bufferHealthy` is false while a worker cannot write to the spool.
        - Transactions, timers and delayed items are never spooled, and push maintenance does not divert them.
        - A push with an `expectedOffset` is never spooled either. Where another would be, it gets 503 `timeout` and stores nothing.
        - A `duplicate` has the first message's id and `offset`.
        - The ids that Queen gives to the messages of one push ascend, because stream queries sort a batch by `createdAt` and `id`.

        ## Order and the spool

        On one host, a push sent after a `buffered` answer is stored behind that message. This holds after maintenance, an outage and a restart.

        | While a partition has spooled messages | Behaviour |
        |---|---|
        | Push | Waits up to 2 s for them to drain, then joins the spool if it may, and answers `buffered`. The wait lets the spool empty under steady load. |
        | Transaction or stream cycle that pushes to it | Waits up to `QUEEN_REQUEST_TIMEOUT_MS`, then answers 503 and changes nothing. |
        | Other partitions | Usually unaffected. After a restart with a non-empty spool, every partition waits. |

        `bufferedMessages` in `GET /api/v1/system/maintenance` is 0 when the answering host's spool is empty.
        Timers and dead-letter replays do not wait for the spool. Nor do transactions and stream cycles while push maintenance is on.
        A spool file that cannot be read, or that was moved to `failed/`, holds nothing back.

        ## Binary bodies

        The Python and Rust clients can send a push or a transaction in a binary form. Queen unpacks it and applies the rules of JSON items, so it saves
        bandwidth but no work on the server. A body that cannot be read gets 400 `bad_body`.

        A binary body waits for its turn like a JSON body with the same items. Its unpacked bytes, its messages and its answer then count against `QUEEN_WORKER_MEMORY_MB`; without room, the answer is 429.
        If the queue names and ids that the answer repeats exceed both that setting and `QUEEN_MAX_BODY_BYTES`, the request gets 413. Send fewer messages, or use flag 2.

        Integers are little-endian. `s8`, `s16` and `s32` are bytes that follow their length, which has that many bits.

        | Part | Layout |
        |---|---|
        | Push | `QPB1`, a flag byte, a u32 number of groups, the groups |
        | Transaction | `QTB1`, a flag byte (0 or 2), s32 JSON without the pushes, a u32 number of groups, the groups as with flag 8 |
        | Group | s16 queue, s16 partition, a u32 number of messages, the messages |
        | Message | s32 JSON payload |
        | Flag 1 | After the flag byte come a u32 size and one zstd frame with the rest. |
        | Flag 2 | A push answers `{count, queued, duplicate, error}`, where buffered messages count as queued. A transaction answers `pushed`, `duplicate` and `acked`, and lists only its key/value, timer and position results. |
        | Flag 4 | Each message begins with an s16 `transactionId`. An empty one counts as absent. |
        | Flag 8, not with 1 | A group's messages are one s32 zstd frame that states its size. Inside, each is an s32 of: a byte (0 or 8), the 16-byte message id, s16 `transactionId`, s16 headers if that byte is 8, the payload. |
        | Headers | A u16 count, then an s8 name and an s16 value for each |

        A transaction's results list its JSON operations first, then the binary pushes.
        A pop with `frames=true` is answered as `application/x-queen-pop`, which Queen MQ's libraries read. There, `createdAt` ends with milliseconds, and `partitionId` is a string of 19 digits that requests take in place of the UUID.
        The answer stays JSON for jobs, partitions that 1.x has created, and messages with `lastError`, `leaseExpiries` or `replayOf`.
      tags: [Messaging]
      x-access: write
      parameters:
        - $ref: '#/components/parameters/queenTask'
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
        '404': {$ref: '#/components/responses/NoTaskQueue'}
        '409': {$ref: '#/components/responses/OffsetConflict'}
        '429': {$ref: '#/components/responses/QueueFull'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/pop/queue/{queue}:
    get:
      operationId: pop
      summary: Lease messages of a queue
      description: |
        These rules apply to all pop routes.

        - With `where`, a pop of one queue or partition makes or joins a filtered group. Each of its answers has `"filtered":true`, and an empty one is a 200.
        - During a database outage, a pop with `wait=true` gets 204 at its deadline. Any other pop gets 503 with `timeout` in the text.
        - If the client disconnects during a claim, or the claim ends over two seconds after the poll's deadline, the lease is released without counting an attempt.
        - The partition that has waited longest is served first, but plain jobs alternate with all named partitions of their queue. With `batch=1`, a pop may instead get the next message of a partition that is being acked, until another has waited 250 ms. If more than 2,000 partitions have work, they are scanned in parts of that size in turn, and the order holds within a part.
        - A message pushed through another host normally wakes a poll at once. Behind a transaction pooler, and for some acks on another host, it takes up to
          `QUEEN_FALLBACK_POLL_MS`. Other hosts learn of a host's first waiting poll within a second, or within five after a keeper restart.
        - A pop that a pause, `maxConcurrency` or `rateLimit` holds back is answered like one on an empty queue. `rateLimit` can also shorten a batch.
        - Messages of a damaged or missing segment become dead letters without a payload.
        - A batch ends early at 64 MiB of messages, and at 4 MiB when many pops are served at a time.

        **`minPopWaitTime`** counts from the moment the first message became available, and adds up the messages of all partitions. A held poll is served
        shortly before its timeout. A conflating pop is never held.

        **Conflation** needs a named group: `conflation=true` without one gets 400.

        - `autoAck=true` on a conflating group delivers the newest message and commits everything up to it.
        - An ack of any message in the leased span completes the batch if it carries the lease id. Without the id, it moves the cursor only just past that message.
        - The answer for a conflated batch always has `conflated`, even when it is 0.
        - A pop by namespace or task serves each queue by its own policy. If the policies differ, the answer omits `conflation` and, if the pop sent that parameter, sets `conflationConflict`.
        - During an outage, an empty answer echoes the policy that the pop asked for.

        **Autopilot** chooses `batch` and `partitions` by these rules. For a named group on the queue route, the answer has the chosen upper limits in `autopilot`.

        | When | The broker |
        |---|---|
        | A group starts, or has caught up | Gives each pop one partition |
        | The consumer's pace is unknown | Delivers up to 100 messages |
        | A batch has ended | Delivers up to what fits in two thirds of the lease at that pace, between 100 and 1,000 messages |
        | Batches take less than a second | Doubles the partitions, up to 64, but never beyond the consumer's share of those that are ready |
        | Batches take longer | Gives the next pop about a second of work, and at least one partition |
        | The consumer acks | Renews the lease in all its partitions. It expires `leaseTime` after the last ack, or up to a second later. |
        | A message fails | Delivers the rest of that partition's batch one message at a time. Only a message that keeps failing becomes a dead letter. |
        | `retryLimit` is 0 | Delivers one message at a time, unless the pop has `autoAck`. |
        | A lease expires | Delivers one message, then doubles the batch up to what the consumer finishes in two thirds of the lease. Each partition learns this by itself. |

        - A `batch` or `partitions` that the pop sets is kept. With both set, none of these rules applies.
        - A pop with `autoAck` does not show when its work ends, so it counts as quick.
        - The pace is that of the last batch, in the group or in the partition. So a new partition may start with 100 messages again.
        - Pops of a named partition, or by namespace or task, get one partition and up to 200 messages. If they leave out `batch`, they also start with 100, and the last three rules apply.
          So do pops without a group, unless the host has `QUEEN_AUTOPILOT_DEFAULT_GROUP=true`.
        - A group with `maxConcurrency` or `rateLimit` usually gets one partition for each pop. Autopilot does not apply to a conflating group.
      tags: [Messaging]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queenTask'
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/consumerGroup'
        - $ref: '#/components/parameters/batch'
        - $ref: '#/components/parameters/partitions'
        - $ref: '#/components/parameters/leaseSeconds'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/pollWorkerId'
        - $ref: '#/components/parameters/autoAck'
        - $ref: '#/components/parameters/commitOnDelivery'
        - $ref: '#/components/parameters/frames'
        - $ref: '#/components/parameters/subscriptionMode'
        - $ref: '#/components/parameters/subscriptionFrom'
        - $ref: '#/components/parameters/popWhere'
        - $ref: '#/components/parameters/conflation'
        - $ref: '#/components/parameters/consumer'
        - $ref: '#/components/parameters/autopilot'
        - $ref: '#/components/parameters/batchRetries'
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/Batch'}}}
        '204': {description: No message is available.}
        '404': {$ref: '#/components/responses/NoTaskQueue'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/pop/queue/{queue}/partition/{partition}:
    get:
      operationId: popPartition
      summary: Lease messages of one partition
      tags: [Messaging]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queenTask'
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/partitionInPath'
        - $ref: '#/components/parameters/consumerGroup'
        - $ref: '#/components/parameters/batch'
        - $ref: '#/components/parameters/partitions'
        - $ref: '#/components/parameters/leaseSeconds'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/pollWorkerId'
        - $ref: '#/components/parameters/autoAck'
        - $ref: '#/components/parameters/commitOnDelivery'
        - $ref: '#/components/parameters/frames'
        - $ref: '#/components/parameters/subscriptionMode'
        - $ref: '#/components/parameters/subscriptionFrom'
        - $ref: '#/components/parameters/popWhere'
        - $ref: '#/components/parameters/conflation'
        - $ref: '#/components/parameters/consumer'
        - $ref: '#/components/parameters/autopilot'
        - $ref: '#/components/parameters/batchRetries'
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/Batch'}}}
        '204': {description: No message is available.}
        '404': {$ref: '#/components/responses/NoTaskQueue'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/pop/queues:
    post:
      operationId: popQueues
      summary: Lease messages of the first of several queues that has some
      description: |
        The first entry with work supplies the whole answer. An entry overrides the parameters of the query.

        - A pop without `wait` asks the database about each entry. With `wait`, the order is that of the work which this host knows of, and another host's push, seek or replay may be up to `QUEEN_FALLBACK_POLL_MS` late.
        - All queues are created and all groups subscribed at once. One entry that the token may not use gives 403, and creates nothing.
        - `minPopWaitTime` holds only a list of one entry.
        - `Queen-Drained` covers the whole list. An empty answer is 204, unless the pop sends `conflation=true`.
      tags: [Messaging]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queenTask'
        - $ref: '#/components/parameters/consumerGroup'
        - $ref: '#/components/parameters/batch'
        - $ref: '#/components/parameters/partitions'
        - $ref: '#/components/parameters/leaseSeconds'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/pollWorkerId'
        - $ref: '#/components/parameters/autoAck'
        - $ref: '#/components/parameters/commitOnDelivery'
        - $ref: '#/components/parameters/frames'
        - $ref: '#/components/parameters/subscriptionMode'
        - $ref: '#/components/parameters/subscriptionFrom'
        - $ref: '#/components/parameters/conflation'
        - $ref: '#/components/parameters/consumer'
        - $ref: '#/components/parameters/autopilot'
        - $ref: '#/components/parameters/batchRetries'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [queues]
              properties:
                queues: {$ref: '#/components/schemas/QueueList'}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/Batch'}}}
        '204': {description: No message is available.}
        '404': {$ref: '#/components/responses/NoTaskQueue'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/pop:
    get:
      operationId: popDiscover
      summary: Lease messages by namespace or task
      description: |
        At least one of namespace and task is required. Higher priorities are served first, and then the partition that has waited longest.

        The group's first pop subscribes it to these labels, until the group is deleted. A queue that gets them later has the group at once, also for lag and retention.
        There the group starts where that first pop said, so `new` means since that pop. The subscription covers only the queues that the pop's token may use.
        Without `consumerGroup` there is no such subscription: the default group joins a later queue at its next pop, and starts at the first stored message.

        A waiting poll follows new queues and changed labels. It reads idle queues and their labels as seldom as a pop of a list does.
        So its cost does not grow with the idle queues, up to 4,000 of them. A pop without `wait` reads them all.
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
        - $ref: '#/components/parameters/pollWorkerId'
        - $ref: '#/components/parameters/autoAck'
        - $ref: '#/components/parameters/commitOnDelivery'
        - $ref: '#/components/parameters/frames'
        - $ref: '#/components/parameters/subscriptionMode'
        - $ref: '#/components/parameters/subscriptionFrom'
        - $ref: '#/components/parameters/conflation'
        - $ref: '#/components/parameters/consumer'
        - $ref: '#/components/parameters/autopilot'
        - $ref: '#/components/parameters/batchRetries'
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/Batch'}}}
        '204': {description: No message is available.}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/ack:
    post:
      operationId: ack
      summary: Acknowledge a message
      description: |
        These rules apply to both ack routes. `"answer":"counts"` replaces the result array with counts, where `error` is the first refusal.

        - In an ordered partition, `completed` also completes the messages before it, and so does a nack that makes a dead letter. Any other nack leaves them open.
        - By default, the retry budget (`retryLimit`) belongs to the batch, not to each message. With `retryMode` `later`, each message has its own, and the cursor passes a failed one.
        - `leaseReleased` is true on each successful item of the call that released the lease. `dlq` is true only on the message that became a dead letter.
        - Repeating the call that released a cursor's last lease gives the same answer.
        - A completed item that follows a nack in its partition succeeds with `"redelivers":true`, because its message comes again. Stop at the first failure.
        - If the flusher dies, the worker commits the ack itself. 503 `outcome_unknown` means that PostgreSQL did not answer, or that another consumer has held the lease since.
        - A batch that is unfinished at `QUEEN_REQUEST_TIMEOUT_MS` gets 503 `outcome_unknown` if none of its items is finished.
          Otherwise it gets 200, and the `error` of each unfinished item starts with `timeout` or `outcome_unknown`: send those items again. Its `next` is then null.
        - If an ack is refused because its lease belongs to another `consumerGroup`, a warning names that group.
        - A delivered message can be acknowledged at any age. If retention deletes it while it is leased, a copy is kept for its ack until at most 15 minutes after the lease.
        - An empty `consumerGroup` gets 400.

        **An id can occur twice** in a partition when deduplication is off or its window has passed. An `offset` then selects the message, if that has the id.
        Without one, each mention means the lowest open message with that id.
        A leased batch ends before a repeated id. Without a `leaseId`, an id that one of the last 1,000 settled messages has may be a repeat.
        It then counts only if it skips no message, unless the batch was redelivered after an expiry or a `retry`.

        After a nack has ended a lease, **an ack without a `leaseId`** passes only those messages of the batch that it names, until they are delivered again.
        A `completed` behind any other open message of the batch is not counted: it gets `"redelivers":true` and a warning.

        **A nack without a `leaseId`** also acts on an open message that nobody holds. So a repeated `failed` uses another retry.

        - Within an expired batch, a nack that makes a dead letter also completes the messages before it, and warns of that.
        - While a failed message waits to come again in order, `failed` and `retry` count only for it and for the first open message. Any other gets a warning, and comes again with them.
        - Outside such a batch, a `dlq` or a `failed` that would exhaust the retries is not counted while open messages precede it. It gets a warning.
        - Under `retryMode` `later`, the same holds for any nack of a message that more than 1,000 open ones precede.
        - A message that has stepped aside under `retryMode` `later` takes a nack only while it is delivered.
        - `failed` or a delay for a job that was never delivered is `unresolvable` if 1,000 or more such jobs precede it.
      tags: [Messaging]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queenTask'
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
                  description: completed, retry, dlq or failed. success, acked and ok mean completed; any other word means failed. The default is completed.
                error: {type: string, description: The reason kept with a dead letter.}
                delaySeconds: {$ref: '#/components/schemas/AckDelay'}
                offset: {$ref: '#/components/schemas/AckOffset'}
                unstarted: {$ref: '#/components/schemas/AckUnstarted'}
                result: {$ref: '#/components/schemas/JobResult'}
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
      description: |
        With `next`, the call also pops for the same group, and answers `{"results": ..., "next": ...}`.

        - The pop never waits. `next` is null where a pop would get 204, and may be null after a fault has delayed the acks. Go on with a poll.
        - With `queues` in place of `queue`, entries may name other groups, and `next` is null whenever the host knows of no work.
        - It needs a pop's rights, and counts towards `QUEEN_TENANT_RATE_LIMIT`.
        - A refused or failed pop does not undo the acks, and a refused ack does not prevent the pop. If the whole call gets an error from the broker, it keeps no new lease.
        - A repeat of the call pops again. The messages of a lost answer return when their lease expires, or at once if the client disconnected before the answer was sent.
      tags: [Messaging]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queenTask'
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
                next: {$ref: '#/components/schemas/Next'}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/AckAnswer'
                  - $ref: '#/components/schemas/AckAnswerWithNext'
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
                seconds: {type: number, exclusiveMinimum: 0, description: A fraction is rounded up. The default is 60.}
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
                  jobs: {type: array, items: {type: string}, description: 'The partitionId of each job that the lease still holds. Absent if it holds none, as with ordered messages.'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/transaction:
    post:
      operationId: commitTransaction
      summary: Commit acks, pushes, keys, timers and positions together
      description: |
        Also takes a binary body that begins with QTB1; the push operation describes it.

        A transaction is atomic, its dead letters included. An empty `operations` succeeds. A *step* is a transaction that acks a message and writes its results.

        | Status | Meaning |
        |---|---|
        | 200 | Committed, or rolled back because of the stored state (`success: false` with a `reason`) |
        | 400, 413 | The request is malformed or too large. |
        | 403 | It uses something that is not allowed or is switched off. |
        | 409 `offset_conflict` | Rolled back, because a push or link is not at its `expectedOffset`, or because only some of the partitions with one are repeats. |
        | 409 `partition_replaced` | Rolled back, because the partition of a push or link does not have its `partitionId`. |
        | 409 `history_changed` | Rolled back, because the record before a push or link does not have its `previousTs`. |
        | 503 `timeout` | PostgreSQL is unreachable, and nothing was done. |
        | 503 `outcome_unknown` | It may have committed. |

        - With status 200, the `error` of a rollback starts with `QTXN transaction rolled back:`, or with `QDUP` for a duplicate, and then explains it.
        - An ack uses its own `leaseId`, which must be live. Without one, it uses the partition's live lease if `requiredLeases` or another ack names it.
        - Behind a message that becomes a dead letter or is dropped, the other acks count too. They stop at a message that will be retried, or that has no ack and no `completed` after it.
        - A `completed` behind a message that will be retried rolls the transaction back with `rejected_ack`, and the batch's messages are next delivered singly.
          A transaction of acks alone commits, and that result has `"redelivers":true`.
        - A step that acks under a lease commits once. It is rolled back with `rejected_ack` if the lease has ended or the message is already settled.
        - The steps and plain acks of one batch may arrive in any order. A message's step still commits, once, after a later message was acked or dead-lettered.
          That holds also if the lease has ended meanwhile, until an hour after it would have expired.
        - With `positions`, or without acks, every lease in `requiredLeases` must be live. Otherwise only the leases of the acks are checked.
        - A position ends its partition's lease, so send one for each batch. A transaction with a lease cannot move another cursor of its group
          that the same pop could have leased, if that cursor has since been leased, moved or paused for a retry.
        - A transaction that only acks can be repeated while its lease is live. It can also be repeated after it has ended the lease, if it named only open messages
          and its lease is in `requiredLeases` alone.
        - A transaction that names no lease tolerates acks of settled messages, so its repeat commits again. Acks of an `autoAck` pop are also tolerated beside a live lease.
        - A push of a `transactionId` that is already stored rolls the transaction back as `duplicate`. After a lost answer, this shows that the first try committed.
          If an acked message is still open, as after a seek back, the `error` and a warning say so. Then ack that message without the push, or it blocks its partition.

        ## Links

        A `link` operation copies a stored message into another queue, with its `id`, `transactionId`, payload, `traceId`, headers and `replayOf`.
        Its `producerSub` is the caller. The copy takes its own space and has its own retention.

        ```json
        {"type":"link","queue":"audit","partition":"customer-42","from":{"queue":"orders","partition":"customer-42","offset":7,"transactionId":"order-1001"},"headers":{"by":"billing"}}
        ```

        - `from` has an `offset`, and either `partitionId` or `queue` and `partition`. Both partitions default to `Default`. `consumerGroup` is allowed, but offsets are the same for every group.
        - The link's `headers` replace those of the same name. An encrypted message stays encrypted.
        - If the target partition stores that message within its dedup window, the result has `duplicate: true`. Unlike with a push, the transaction still commits.
        - If another message there has its `transactionId`, or a deleted one had it, the copy gets `ID~MESSAGEID`, as in a reading queue. So does a stream's sink that links, unless it has a `transactionId` of its own.
        - The transaction is rolled back with `source_gone` if there is no such message that the caller may see, and with `source_mismatch` if it has another `transactionId`.

        ## Positions

        `positions` moves cursors after the acks and in the same commit, and ends their leases.
        In a job queue, the offset after a running job completes that job and the earlier ones of its lease. Any other offset moves the whole group, so send it with `requiredLeases`.

        | field | meaning |
        |---|---|
        | `queue` | Required. An unknown queue rolls the transaction back with `queue_not_found`. |
        | `consumerGroup` | Required. A new group is registered under `subscriptionMode`; its first pop decides whether it conflates. |
        | `partition` | `Default` if absent; created if needed. |
        | `offset` | Required: the next offset to read. One beyond the end skips future messages. `null` returns to the start of the subscription. |
        | `metadata` | Up to 4,096 bytes of text, shown by `GET /api/v1/consumer-groups/:group`. |
      tags: [Messaging]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              if: {type: object}
              then:
                anyOf:
                  - required: [operations]
                  - {required: [kv], properties: {kv: {type: array, minItems: 1, items: {}}}, additionalProperties: true}
                  - {required: [timers], properties: {timers: {type: array, minItems: 1, items: {}}}, additionalProperties: true}
                  - {required: [positions], properties: {positions: {type: array, minItems: 1, items: {}}}, additionalProperties: true}
              properties:
                operations:
                  type: array
                  items:
                    anyOf:
                      - type: object
                        required: [type, items]
                        properties:
                          type: {type: string, enum: [push]}
                          items: {type: array, items: {$ref: '#/components/schemas/TransactionItem'}}
                      - type: object
                        required: [type, queue]
                        if: {type: object}
                        then: {$ref: '#/components/schemas/Delay'}
                        properties:
                          uniqueKey: {$ref: '#/components/schemas/UniqueKey'}
                          flow: {$ref: '#/components/schemas/Flow'}
                          expectedOffset: {$ref: '#/components/schemas/ExpectedOffset'}
                          expectedPartitionId: {$ref: '#/components/schemas/ExpectedPartitionId'}
                          partitionId: {$ref: '#/components/schemas/ExpectedPartitionId'}
                          previousTs: {$ref: '#/components/schemas/PreviousTs'}
                          delaySeconds: {$ref: '#/components/schemas/DelaySeconds'}
                          deliverAt: {$ref: '#/components/schemas/DeliverAt'}
                          type: {type: string, enum: [push]}
                          queue: {$ref: '#/components/schemas/Name'}
                          payload: {}
                          partition: {$ref: '#/components/schemas/Name', description: The default is Default.}
                          transactionId: {$ref: '#/components/schemas/TransactionId', description: The deduplication key; generated when absent.}
                          traceId: {type: string}
                          headers: {$ref: '#/components/schemas/Headers'}
                      - type: object
                        required: [type, queue, from]
                        properties:
                          type: {type: string, enum: [link]}
                          queue: {$ref: '#/components/schemas/Name'}
                          partition: {$ref: '#/components/schemas/Name', description: The default is Default.}
                          from:
                            $ref: '#/components/schemas/LinkSource'
                            if: {type: object}
                            then: {anyOf: [{required: [partitionId]}, {required: [queue]}]}
                          headers: {$ref: '#/components/schemas/Headers', description: Replace the source's headers of the same name.}
                          expectedOffset: {$ref: '#/components/schemas/ExpectedOffset'}
                          expectedPartitionId: {$ref: '#/components/schemas/ExpectedPartitionId'}
                          partitionId: {$ref: '#/components/schemas/ExpectedPartitionId'}
                          previousTs: {$ref: '#/components/schemas/PreviousTs'}
                      - type: object
                        required: [type, transactionId, partitionId]
                        properties:
                          type: {type: string, enum: [ack]}
                          transactionId: {$ref: '#/components/schemas/TransactionId'}
                          partitionId: {type: string, format: uuid}
                          leaseId: {type: string}
                          status:
                            type: string
                            description: completed, retry, dlq or failed. success, acked and ok mean completed; any other word means failed. The default is completed.
                          error: {type: string, description: The reason kept with a dead letter.}
                          delaySeconds: {$ref: '#/components/schemas/AckDelay'}
                          offset: {$ref: '#/components/schemas/AckOffset'}
                          unstarted: {$ref: '#/components/schemas/AckUnstarted'}
                          result: {$ref: '#/components/schemas/JobResult'}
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
                        offset: {$ref: '#/components/schemas/PushedOffset'}
                        ts: {type: string, format: date-time, description: 'With a condition: the previousTs of the next append.'}
                        partitionId: {type: string, format: uuid, description: With a condition.}
                        duplicate: {type: boolean}
                        flow: {$ref: '#/components/schemas/Flow', description: 'The flow of the item.'}
                        error: {type: [string, 'null']}
                        dlq: {type: boolean}
                        redelivers: {type: boolean, description: 'Only if true: the message was completed after a nack in its partition, and comes again.'}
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
        '409': {$ref: '#/components/responses/OffsetConflict'}
        '429': {$ref: '#/components/responses/QueueFull'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/configure:
    post:
      operationId: configureQueue
      summary: Create a queue or change its options
      description: |
        A NUL character in the options gets 400, also in an unknown one. Without an options object, this holds for the whole body.

        - `paused`, `maxConcurrency` and `rateLimit` change only when a call names them, even with `"mode":"replace"`. `null` unsets each, and `false` or `0` turns it off.
          A `rateLimit` needs both `messages` and `perSeconds`, and any other field in it gets 400. The listing of queues shows the three only while they are in effect.
        - `configure` with `"mode":"create"` answers 409 if the queue exists, and changes nothing. A repeat after a lost answer gets that 409 too.

        ## Reading queues

        With `from`, the queue also receives copies of other queues' messages. A call that sends `from` and chooses no retention keeps the queue's own,
        or gives a new queue that of its first source. `"retentionEnabled":false` chooses none. Without `from`, `where`, `partitionBy` and `start` get 400.
        The call also warns if `start` cannot apply to a source that is listed already.

        | Status and `code` | Cause |
        |---|---|
        | 400 `source_not_found` | A source does not exist. |
        | 400 `bad_source` | An entry of `from` is malformed, repeated or a job queue, or the call would make a source a job queue. |
        | 400 `route_loop` | The queue would read itself, at any depth, or a message would pass through more than 8 readers. |
        | 400 `too_many_sources`, `too_many_readers` | A queue would have more than 16 sources, or more than 64 readers. |
        | 400 `bad_where` | A condition is invalid, or the queue has no `from`. The text names the place and the cause. |
        | 403 `forbidden` | The token does not cover a source. |

        ## Protected queues

        Every `create()` of the JavaScript, Python and PHP clients sends `leaseTime`, `retryLimit`, `priority`, `delayedProcessing`, `windowBuffer`, `maxSize`,
        `retentionSeconds`, `completedRetentionSeconds` and `encryptionEnabled`, even if the caller did not set them. Such a call never turns encryption off.

        | Call on a protected queue | Result |
        |---|---|
        | By an admin, with `"override":true` | Applied. The queue stays protected, unless the call resets `protected` or omits it with `"mode":"replace"`. |
        | Any other that would change an option, including `override` from another role | 200 with the stored options and a warning. Nothing changes. |
        | One that would change nothing | 200 without a warning |
        | One with an invalid value | 400, as on any queue |

        - Whoever may configure a queue may protect it. With authentication off, every caller is an admin, so `override` alone is enough.
        - `override` may also stand among the `options`, where the client libraries can send it. It is not stored, and has no effect on other queues.
        - Protection covers the options only. An admin can still clear or delete the queue, and the next push then creates it with the defaults.
          Other roles keep their rights to its messages and groups. An ephemeral queue of the same name is a separate queue and cannot be protected.

        ## Weakened options

        A call that weakens a queue gets a warning for each of these changes. Its `queue.configure` line in the audit log lists them as `weakened`, without a rate limit.

        | Option | Change |
        |---|---|
        | `encryptionEnabled`, `protected` | Turned off |
        | `retentionSeconds`, `completedRetentionSeconds`, `maxWaitTimeSeconds`, `retentionBytes` | Turned off or raised, which keeps messages longer; lowered, which deletes them sooner |
        | `maxSize` | Turned off or raised |
        | `retentionKeepLast` | Turned off or lowered |

        Only values in effect count. `"retentionEnabled":false` turns off the first two periods.
      tags: [Queues]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queenTask'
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
                  description: replace resets the omitted options, except encryptionEnabled, profile, paused, maxConcurrency, rateLimit, retentionBytes, retentionKeepLast, jobHistory, postponeByPush, sqs, from, where, partitionBy, start and dedupBy. create answers 409 if the queue exists. The default is merge.
                override: {type: boolean, description: Lets an admin change a protected queue. Other calls get a warning and change nothing.}
                options: {$ref: '#/components/schemas/QueueOptions'}
                dryRun: {type: boolean, description: Only report what the call would do.}
                expect: {$ref: '#/components/schemas/ExpectedOptions'}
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
                  dryRun: {type: boolean}
                  requested: {type: object, description: Only in a dry run. The numbers and rates of the request as they were read.}
                  deletes: {$ref: '#/components/schemas/Deletions'}
                  queueId: {type: string, format: uuid}
                  partitionId: {type: [string, 'null']}
                  queue: {type: string}
                  namespace: {type: string}
                  task: {type: string}
                  storage: {type: string}
                  options: {$ref: '#/components/schemas/QueueOptions'}
                  groupOptions: {$ref: '#/components/schemas/OwnOptionsByGroup'}
                  pausedGroups: {type: array, items: {type: string}, description: Present if the call lifts the pause of the queue and these groups stay paused.}
                  route:
                    type: object
                    description: Present if the queue reads others, or the call has sent from.
                    required: [from]
                    properties:
                      from:
                        type: array
                        items:
                          type: object
                          required: [queue, where]
                          properties:
                            queue: {type: string}
                            where: {type: [string, 'null'], description: The conditions that apply to this source.}
                      partitionBy: {type: string}
                      catchingUp: {type: boolean, description: 'As at the top. Present if it is true, or the queue has the option start.'}
                  catchingUp: {type: boolean, description: 'Present with route. The reader has yet to judge messages that a source held when it was added with start all, or at the last seek.'}
        '404': {$ref: '#/components/responses/NoTaskQueue'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/export:
    get:
      operationId: exportQueues
      summary: Export queues with their own options and their schedules
      description: Defaults and pauses are left out. More than 20,000 queues and schedules, or 32 MiB of payloads, get 413.
      tags: [Queues]
      x-access: read
      parameters:
        - {name: queue, in: query, description: Only this queue, schema: {$ref: '#/components/schemas/Name'}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/QueueFile'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/apply:
    post:
      operationId: applyQueues
      summary: Make the named queues match a file
      description: |
        One transaction for up to 1,000 queues and 10,000 schedules, which is safe to repeat. Options and schedules that a named queue does not list are reset or removed. So are its groups' options, if it has `groups`.
        Pauses and other queues stay. An unknown field or a number outside its range gets 400, and a change of a protected queue's options 409. See recipes/queue-file.md.

        Sources and their readers may stand in any order. A fault in a route has the code that configureQueue gives it, and `where`, `partitionBy` or `start` without `from` gets 400.
        A reader that lists no retention keeps its own, and a new queue takes that of its first source.
      tags: [Queues]
      x-access: read-write
      parameters:
        - {name: dryRun, in: query, description: Only report the changes., schema: {type: boolean}}
        - {name: override, in: query, description: Lets an admin change protected queues., schema: {type: boolean}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/QueueFile'}}}
      responses:
        '200': {$ref: '#/components/responses/Applied'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/definitions:
    post:
      operationId: applyDefinitions
      summary: Apply the definitions of tasks
      description: |
        One transaction with the limits of applyQueues, but without a dry run. Each queue also gets the profile jobs, and postponeByPush false.
        What an operator has changed since the last definition stays, with a warning. See job-rules.md.
        The definitions stay in force until a worker of the queue starts. The options of a reading queue get 400.
      tags: [Queues]
      x-access: read-write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [queues]
              properties:
                queues: {$ref: '#/components/schemas/QueuesByName'}
      responses:
        '200': {$ref: '#/components/responses/Applied'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/definitions/create:
    post:
      operationId: createDefinedQueues
      summary: Create the missing queues of tasks
      description: |
        Like applyDefinitions, but it takes no schedules and changes no existing queue. A write-only token sets no option but encryptionEnabled.
        A job queue that a push has created counts as missing until it is configured or read. The answer warns of a queue that lacks its task's encryption.
      tags: [Queues]
      x-access: write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [queues]
              properties:
                queues:
                  type: object
                  description: By name
                  additionalProperties: {type: object, properties: {options: {$ref: '#/components/schemas/QueueOptions'}}}
      responses:
        '200': {$ref: '#/components/responses/Applied'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/queues:
    get:
      operationId: listQueues
      summary: List queues
      tags: [Queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/search'
        - {name: sort, in: query, description: 'Order of the rows. With bytes, the highest retainedBytes comes first.', schema: {type: string, enum: [name, pending, bytes]}}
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
                        options: {$ref: '#/components/schemas/QueueOptions', description: 'Without the labels, from, where, partitionBy and start.'}
                        route: {$ref: '#/components/schemas/ListedRoute'}
                        partitions: {type: integer}
                        retainedBytes: {$ref: '#/components/schemas/RetainedBytes'}
                        segments: {$ref: '#/components/schemas/SegmentCounts'}
                        messages: {$ref: '#/components/schemas/Backlog'}
                        oldestSeconds: {type: [number, 'null']}
                        noWorker: {type: boolean, description: 'Present with count=true, while the finding no_worker applies.'}
                        pushed: {type: integer, description: A running total. This field and the next four need count=true.}
                        consumed: {type: integer, description: A running total over all groups.}
                        waitingPolls: {type: integer, description: Long polls on all hosts. Each worker counts them every five seconds.}
                        leases: {type: integer, description: 'Running leases, one for each partition and group.'}
                        oldestLeaseSeconds: {type: integer}
                        paused: {type: boolean, description: This field and the next three are present only while they are in effect.}
                        retentionBytes: {type: integer}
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
                  held: {$ref: '#/components/schemas/HeldCount'}
                  totals: {$ref: '#/components/schemas/MessageCounts'}
                  retainedBytes: {$ref: '#/components/schemas/RetainedBytes'}
                  groupOptions: {$ref: '#/components/schemas/OwnOptionsByGroup'}
                  segments: {$ref: '#/components/schemas/SegmentCounts'}
                  route: {$ref: '#/components/schemas/QueueRoute'}
                  routeCounts: {$ref: '#/components/schemas/QueueRouteCounts'}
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
      description: |
        This takes the same short time at any size. The keeper then removes the data in small steps.
        A queue that others read gets 409 with the code `has_readers`, unless `force` is true.
      tags: [Queues]
      x-access: admin
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - {name: force, in: query, description: Also removes the queue from the sources of its readers. They keep their copies. false gets 400 as in any deletion., schema: {type: boolean, enum: [true]}}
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
        '409': {$ref: '#/components/responses/Conflict'}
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
        - {name: releasing, in: query, description: 'Add the field releasing. Its cost grows with the flow keys that wait, up to 10,000.', schema: {type: boolean}}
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
                  filtered: {type: boolean, description: Present only for a filtered group.}
                  where: {type: string, description: The condition of a filtered group.}
                  waitingRetries: {type: integer, description: 'Messages with a retry that waits for its time, if there are any. pending includes them, each once.'}
                  expiredUnread: {$ref: '#/components/schemas/ExpiredUnread'}
                  lastExpiredAt: {type: string, format: date-time}
                  effectiveReady: {type: integer}
                  held: {$ref: '#/components/schemas/HeldCount'}
                  releasing: {type: boolean, description: 'Whether the group, or else the default group, is about to get a job of a flow without another job having to end first.'}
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
      description: |
        `why` takes no lease and creates no cursor. Its answer describes the queue, its groups and the partitions that are behind.

        | Of the queue | Meaning |
        |---|---|
        | `paused`, `maxConcurrency`, `rateLimit`, `maxDeliveries`, `maxSize` | The options in effect. A limit that is off is null. |
        | `full` | `maxSize` is reached, so a push of one message gets 429. |
        | `schedules` | The `count` of its schedules, up to 1,000, how many are `overdue`, and `nextAt` |
        | `findings` | An `explanation` and a `remedy` for each `state` of the whole queue |
        | `heldBackBy` | The group with the largest backlog. One with `awaitsFirstPop` comes last. |

        | Of each of `groups` | Meaning |
        |---|---|
        | `holdsBack` | How far the queue's `pending` would fall if the group were removed |
        | `holdsRetention` | It keeps `completedRetentionSeconds` from deleting messages. Those that `retentionKeepLast` spares do not count. |
        | `lastActiveAt` | Its last lease, ack, renewal or seek. A group in a retry pause counts as active now. |
        | `paused` | The group itself is paused. |
        | `idle`, `redeliveredIfRemoved`, `skippedIfRemoved` | See "Idle groups" below. |

        `partitions` has an entry for each partition and group with a backlog, failing ones first, then the oldest. Select them with `consumerGroup`, `partition`,
        `limit` (20, at most 100) and `offset`. An entry has the `head` message, its `attempts`, `retriesUsed` of `retryLimit`, an `explanation`, a `remedy` and a `state`:

        | `state` | The head message |
        |---|---|
        | `maintenance` | is held by pop maintenance |
        | `paused`, `group_paused` | is held because the queue or the group is paused |
        | `duplicate_step` | is in a batch whose lease expired after its transaction was rolled back as a `duplicate` |
        | `crash_loop` | is in a batch whose leases keep expiring |
        | `leased` | is with a consumer until `leasedUntil` |
        | `retry_pause` | failed, and waits until `pausedUntil` |
        | `delayed`, `window_buffer` | is held by `delayedProcessing` or `windowBuffer` until `delayedUntil` |
        | `max_concurrency` | waits until one of the group's leases ends |
        | `rate_limit` | is held by `rateLimit` until `limitedUntil` |
        | `lease_expired` | is ready again, because its lease expired |
        | `retrying` | is ready again, after it or a later message of its batch has failed |
        | `waiting` | is ready, and no consumer has taken it |

        Each open job, and each retry under `retryMode: "later"`, has an entry of its own. Its `kind` is `job` or `retry`. The jobs that were never delivered share one entry.
        A job's `partitionId` in `partition` selects its entry.

        One cause, such as a stopped group, can fill a whole page. With `byCause=true`, `limit` and `offset` apply to each cause, and `causes` counts the entries of each.
        A `cause` is a state, or a variant with its own explanation, such as `waiting/idle`.

        If a later message of the batch is the one that fails, `failing` has it, in the form of `head`. Each has only `offset` and `createdAt` if its segment is unreadable or the answer is already very large.

        `lastError` has the `error` of the last nack that gave one, or a note on a duplicate step, its time `at`, and the `offset` of the nacked message. The text is cut to 500 characters, and is
        not encrypted. It is null again once that message is settled, or after a seek. Until then, the message's detail lists it in `lastErrors`.

        ## Busy consumers

        A group gets one of these findings once ten messages of ordered partitions wait, one of them for two seconds, while its consumers hold leases:

        | `state` | Cause |
        |---|---|
        | `hot_partition` | Each partition with a backlog has a consumer already. |
        | `consumers_busy` | Further partitions wait for a consumer. |
        | `max_concurrency`, `rate_limit` | That option holds the group back. |

        A lease whose next ack is overdue by the group's pace counts as no busy consumer, unless it is being renewed. Only the leases of about 300 partitions are checked for that.

        ## Crash loops

        A partition is in `crash_loop` once two leases have expired at the same head, whether or not a consumer holds it now. `expiries` counts them, and `batchSize` is
        the number of unsettled messages in the last delivery. Any message of the lease may be the cause, so `suspects` gives their offsets `from` and `to`, and how many
        `otherPartitions` the lease covers. The head is the only suspect if `headOnly` is true.

        Set `maxDeliveries` on the queue. It takes effect in a running loop, and finds the message by delivering the batch one message at a time.
        Messages of other queues or groups that share the crashing process can be dead-lettered too.

        If an ack or a transaction arrives after its lease has expired, the consumer is alive. The entry then has `"slowConsumer":true` and is no `crash_loop`, until a batch ends in time
        or two more leases expire without such an ack. Raise `leaseTime`, renew the lease or pop a smaller batch. `maxDeliveries` would make dead letters of healthy messages.

        ## Idle groups

        A consumer that pops after its group was removed starts again as at its first pop. So `why`, `queenctl` and the dashboard suggest removal only for a group that is `idle`:
        a message has been ready for it for an hour, and in that hour it has had no lease, ack, seek, pause or limit.
        It must also have been inactive on the queues of the same namespace or task that have a higher priority.
        Queen does not record empty polls, so a consumer that runs less than once an hour, or waits on one quiet partition, also looks idle.
        So does one that has not reconnected yet after an outage of over an hour.

        | Subscription | `redeliveredIfRemoved` | `skippedIfRemoved` |
        |---|---|---|
        | `all` | Every stored message that it has consumed | 0 |
        | `new` | 0 | Its backlog |
        | From a time, or any with `deleteMetadata=false` | The consumed messages since the subscription's time | Its backlog from before that time |

        A conflating group receives at most one message of each partition again. `why?deleteMetadata=false` gives the figures for a removal that keeps the subscription.
        If over 500 consumed partitions hold messages from before the subscription's time, `removalExact` is false and `redeliveredIfRemoved` is an upper bound.
      tags: [Queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/consumerGroup'
        - $ref: '#/components/parameters/partition'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
        - {name: deleteMetadata, in: query, description: The kind of removal that the groups' figures assume., schema: {type: boolean, default: true}}
        - {name: byCause, in: query, description: Give a page of entries for each cause., schema: {type: boolean, default: false}}
        - {name: cause, in: query, description: 'With byCause, give only the entries of this cause.', schema: {type: string}}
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
                    description: What concerns the whole queue. The states are consumers_busy, hot_partition, max_concurrency, rate_limit, expired_unread, flow_blocked, flow_held, flow_paused, full, paused, no_consumer, no_key, no_worker, worker_stuck, starved, reader_behind, reader_empty, reader_no_match, retries_waiting, schedules_overdue and schedules_blocked.
                    items:
                      type: object
                      properties:
                        state: {type: string}
                        explanation: {type: string}
                        remedy: {type: string}
                        groups: {type: array, items: {type: string}, description: 'The groups that wait, or that lost messages. In flow_paused, the paused group, or none if its whole queue is paused.'}
                        partitions: {type: integer, description: 'With the next four, in a finding about busy consumers. The partitions that have the backlog.'}
                        busyConsumers: {type: integer, description: The leases that are being worked on.}
                        holders: {type: array, items: {type: string}, description: The holders of up to three of them.}
                        idleConsumers: {type: integer, description: 'The group''s waiting polls on all hosts, counted about once a second. Polls that do not wait are not counted.'}
                        messagesPerSecond: {type: [number, 'null'], description: 'Of all busy consumers, measured from pop to ack in their latest batches. Null before the first ack.'}
                        queue: {type: [string, 'null'], description: 'In starved, the queue that the workers have served instead for 30 seconds. In flow_paused, the queue with the pause. Null if the token may not see it.'}
                        schedules: {type: array, items: {type: string}, description: 'In no_worker, the keys of up to ten schedules that a task has defined and that still add jobs.'}
                        seconds: {type: integer, description: In no_worker and starved. How long nobody has taken a ready job.}
                        consumerGroup: {type: [string, 'null'], description: 'Only in schedules_blocked, which is listed for each group; see blockedBy of a schedule.'}
                        count: {type: integer, description: 'The group''s expiredUnread, the schedules that this group blocks, the stuck workers, the held jobs up to 10,000, or the blocked flow keys up to 100.'}
                        flowKey: {type: string, description: In flow_blocked and flow_paused. One of the keys.}
                        reader: {type: string, description: 'The reading queue that the finding concerns. With source, groups has its group, and count the messages.'}
                        source: {type: string, description: 'In the states that begin with reader_, and in a reader''s expired_unread. Both queues have these findings, except reader_empty and reader_no_match.'}
                        obstacle: {$ref: '#/components/schemas/ReaderObstacle'}
                        where: {type: [string, 'null'], description: In reader_empty and reader_no_match. The condition for that source.}
                        seek:
                          type: object
                          description: With the obstacle unreadable, the seek of the reader's group that gets past the damage.
                          properties:
                            partition: {type: string}
                            offset: {type: integer}
                            skipped: {type: integer}
                  groups:
                    type: array
                    items:
                      type: object
                      properties:
                        name: {type: string}
                        queueMode: {type: boolean}
                        reader: {$ref: '#/components/schemas/GroupReader'}
                        filtered: {type: boolean, description: Present only for a filtered group.}
                        where: {type: string, description: The condition of a filtered group.}
                        pending: {type: integer}
                        partitionsPending: {type: integer}
                        leases: {type: integer}
                        oldestSeconds: {type: [number, 'null']}
                        lastActiveAt: {type: [string, 'null'], format: date-time}
                        holdsBack: {type: integer}
                        holdsRetention: {type: boolean}
                        awaitsFirstPop: {$ref: '#/components/schemas/AwaitsFirstPop'}
                        expiredUnread: {$ref: '#/components/schemas/ExpiredUnread'}
                        lastExpiredAt: {type: string, format: date-time}
                        waitingRetries: {type: integer, description: 'Retries that wait for their time, if there are any. pending includes them.'}
                        nextRetryAt: {type: string, format: date-time}
                        paused: {type: boolean}
                        idle: {type: boolean, description: Offer to remove a group only if this is true.}
                        redeliveredIfRemoved: {type: integer}
                        skippedIfRemoved: {type: integer}
                        removalExact: {type: boolean, description: False if redeliveredIfRemoved is an upper bound.}
                        ownOptions: {type: object, description: 'The options in which the group differs from its queue, if it has any.'}
                        notSubscribed: {$ref: '#/components/schemas/NotSubscribed'}
                  total: {type: integer}
                  causes:
                    type: array
                    description: Only with byCause.
                    items:
                      type: object
                      properties:
                        cause: {type: string}
                        total: {type: integer, description: Its entries.}
                        pending: {type: integer, description: Their messages.}
                        groups: {type: array, items: {type: string}}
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
                        holder: {$ref: '#/components/schemas/Holder'}
                        leasedUntil: {type: [string, 'null'], format: date-time}
                        pausedUntil: {type: [string, 'null'], format: date-time}
                        delayedUntil: {type: [string, 'null'], format: date-time}
                        limitedUntil: {type: [string, 'null'], format: date-time}
                        attempts: {type: integer}
                        retriesUsed: {type: integer}
                        retryLimit: {type: integer}
                        expiries: {type: integer, description: Leases that expired at this head.}
                        cause: {type: string, description: Only with byCause.}
                        reader: {$ref: '#/components/schemas/GroupReader'}
                        kind: {type: string, enum: [job, retry], description: Absent for the next messages of an ordered partition.}
                        batchSize: {type: integer, description: Unsettled messages of the last delivery.}
                        slowConsumer: {type: boolean, description: Present if an ack arrived after its lease had expired.}
                        suspects:
                          type: [object, 'null']
                          description: 'In a crash loop, the offsets of the messages that may be its cause.'
                          properties:
                            from: {type: integer}
                            to: {type: integer}
                            offsets: {type: array, items: {type: integer}, description: 'The first 100, if other messages lie between them, as for a filtered group.'}
                            otherPartitions: {type: integer}
                            headOnly: {type: boolean}
                        lastError:
                          type: [object, 'null']
                          properties:
                            error: {type: string}
                            at: {type: string, format: date-time}
                            offset: {type: integer}
                        failing: {type: object, description: 'The nacked message, if it lies behind the head. It has the fields of head.'}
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
      description: |
        - Clearing a queue keeps its groups, dead letters and dedup history. It commits up to 50 partitions or 500 stored batches at a time, so pushes continue, and those that arrive meanwhile may be dropped too.
          It goes on if the client leaves. After a 503, a part may be cleared: send it again.
        - In a queue with more than 5,000 partitions, a clear and the deletion of a group take effect at once, and the keeper deletes the data afterwards. Later pushes are kept, and the group's name can be used again.
          Until the keeper is done, `GET /api/v1/resources/queues/:queue` has a `cleanup` with `partitionsDone` and `partitions`. Meanwhile the pops of that queue or group are slower,
          listings and searches may show cleared messages, and an earlier lease may still be acked. `?counts=true` reads every partition that has a backlog, and gives the figures of `why` for a group.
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
  /api/v1/queues/{queue}/erase:
    post:
      operationId: erasePartition
      summary: Erase all that is stored of a partition
      description: |
        - The erase commits in steps, and goes on if the client leaves. After a 503, a part may be erased: send it again.
        - A partition or queue that does not exist gets 200, because timers can precede it and traces can outlast it. A missing queue also gets a warning.
        - Its leases end, and acks, stream cycles and traces that name its `partitionId` are refused. A later push creates it again, with another id and from offset 0.
        - The call first waits until this host's spool has no message of the partition.
        - Any other field or query parameter gets 400, because it may be a misspelt `dryRun`.
        - It also erases the partition of the same name in reading queues. If one may keep copies, the call needs `force`. A dry run only warns of that.
        - `Default` includes a queue's jobs. recipes/erasing.md lists what stays.
      tags: [Queues]
      x-access: admin
      parameters:
        - $ref: '#/components/parameters/queueInPath'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [partition]
              additionalProperties: false
              properties:
                partition: {$ref: '#/components/schemas/Name'}
                force: {type: boolean, default: false, description: Erase although reading queues may keep copies. Those queues stay as they are.}
                override: {type: boolean, default: false, description: Also erase in protected reading queues.}
                dryRun: {type: boolean, default: false, description: Only count.}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, dryRun, queue, partition, counts, complete]
                properties:
                  success: {type: boolean}
                  dryRun: {type: boolean}
                  queue: {type: string}
                  partition: {type: string}
                  counts: {$ref: '#/components/schemas/EraseCounts'}
                  complete: {type: boolean, description: False if a reading queue may keep copies.}
                  erasedReaders:
                    type: array
                    description: The reading queues that the call covers, each after its sources. It is absent if there is none.
                    items:
                      type: object
                      required: [queue, counts]
                      properties:
                        queue: {type: string}
                        counts: {$ref: '#/components/schemas/EraseCounts'}
                  readers: {$ref: '#/components/schemas/EraseReadersLeft'}
                  reasons: {$ref: '#/components/schemas/EraseReasons'}
        '409':
          description: A reading queue may keep copies. Nothing was erased, unless the readers changed during the call, which `error` then says.
          content:
            application/json:
              schema:
                type: object
                required: [error, code]
                properties:
                  error: {type: string}
                  code: {type: string, enum: [has_readers]}
                  readers: {$ref: '#/components/schemas/EraseReadersLeft'}
                  reasons: {$ref: '#/components/schemas/EraseReasons'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/queues/{queue}/truncate:
    post:
      operationId: truncatePartition
      summary: Delete a partition's messages before an offset
      description: |
        - It deletes exactly those messages, whatever `retentionKeepLast` says. Offsets and deduplication go on. Dead letters, replays, traces and the copies in reading queues stay.
        - It commits in steps, and goes on if the client leaves. A repeat is harmless, so send it again after a 503.
          A group that subscribes or seeks back between two steps makes it end with 409, and the earlier steps stand.
        - A job queue gets 400 with the code `not_ordered`, and an offset beyond the end 400 with `offset_out_of_range`. An unknown queue or partition gets 404 with `queue_not_found` or `partition_not_found`.
        - Any other field or query parameter gets 400, because it may be a misspelt `dryRun`.
      tags: [Queues]
      x-access: admin
      parameters:
        - $ref: '#/components/parameters/queueInPath'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [partition, beforeOffset]
              additionalProperties: false
              properties:
                partition: {$ref: '#/components/schemas/Name'}
                beforeOffset: {type: integer, minimum: 0, maximum: 9007199254740991, description: The first offset that stays. At most the partition's highWatermark.}
                partitionId: {type: string, format: uuid, description: Refuse if the partition has another id.}
                force: {type: boolean, default: false, description: Also delete what a group or reader has not finished. It counts as expired unread. A lease on it can still be acked.}
                override: {type: boolean, default: false, description: A protected queue needs it.}
                dryRun: {type: boolean, default: false, description: 'Give the same answer or refusal, and delete nothing.'}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, dryRun, queue, partition, partitionId, deleted, logStartOffset, highWatermark, unfinished, deadLettersKept]
                properties:
                  success: {type: boolean}
                  dryRun: {type: boolean}
                  queue: {type: string}
                  partition: {type: string}
                  partitionId: {type: string, format: uuid}
                  deleted: {type: integer, description: Messages that this call has deleted.}
                  logStartOffset: {type: integer, description: The first offset that is stored afterwards.}
                  highWatermark: {type: integer, description: The offset of the next push.}
                  unfinished: {$ref: '#/components/schemas/UnfinishedGroups'}
                  deadLettersKept: {type: integer, description: Dead letters of messages before beforeOffset.}
        '404': {$ref: '#/components/responses/NotFound'}
        '409':
          description: A group or reader is behind, the partition has another id, or the queue is protected.
          content:
            application/json:
              schema:
                type: object
                required: [error, code]
                properties:
                  error: {type: string}
                  code: {type: string, enum: [unfinished, partition_replaced, protected]}
                  unfinished: {$ref: '#/components/schemas/UnfinishedGroups'}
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
                        lagSeconds: {type: integer, description: 'The age of the oldest pending message, less the time for which delayedProcessing or windowBuffer holds it.'}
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
      description: The defaults include the answering host's settings.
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
      description: The clients call it `admin.getNamespaces()`.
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
      description: The clients call it `admin.getTasks()`.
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
      description: |
        `minutes` of history end two minutes ago. Their `pending` and `processing` are those of a minute's last measurement, and `null` if it had none.
        `pushed` and `consumed` are running totals at `timestamp`. `queue` narrows the whole answer to one queue. A deleted queue leaves the history.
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
        - {name: byCause, in: query, description: 'List the first finding of each state, then the second of each, and so on.', schema: {type: boolean, default: false}}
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
                          enum: [pop_maintenance, push_maintenance, no_worker, crash_loop, duplicate_step, jobs_failing, flow_blocked, reader_stuck, full, timers_overdue, schedules_overdue, no_consumer, expired_unread, schedules_blocked, defaults_differ, slow_consumer, lagging, paused, group_paused, dead_letters, retries_waiting]
                          description: >-
                            A group has at most one finding in a queue, besides no_worker, expired_unread, retries_waiting, schedules_blocked and jobs_failing, which counts the failures among its latest jobs. It is lagging five minutes after the queue's own delay or a retry's pause has passed, or after half of the time that an age limit leaves, if that is sooner.
                            no_consumer counts the messages of a queue to which no group is subscribed, once the oldest has been ready for that long. It includes those that an age limit has deleted unread, until an hour after the last deletion. It leaves out paused queues, and ordered ones that were fetched in the last seven days.
                            no_worker counts the ready jobs of a group for which nobody has polled in a minute, and its oldestSeconds is that wait. The count is 0 if an age limit has just deleted them. Busy consumers, pauses and limits do not cause it.
                            expired_unread gives a group's expiredUnread, until an hour after the last deletion.
                            A pause is listed while messages are pending, and dead letters while the newest is under an hour old.
                            defaults_differ counts the `QUEEN_DEFAULT_*` settings in which the running hosts differ.
                            flow_blocked counts the keys, up to 100, in which a failure blocks a held job of the queue.
                            reader_stuck counts the messages of a source that a fault has kept from a reading queue for over ten seconds.
                        flowKey: {type: string, description: Only in flow_blocked. One of the keys.}
                        reader: {$ref: '#/components/schemas/GroupReader'}
                        obstacle: {$ref: '#/components/schemas/ReaderObstacle'}
                        queue: {type: [string, 'null']}
                        consumerGroup: {type: [string, 'null']}
                        count: {type: [integer, 'null'], description: 'The messages, timers, schedules or dead letters concerned. Only the 10,000 timers and schedules of all tenants that are due first are counted.'}
                        oldestSeconds: {type: [integer, 'null']}
                  total: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/resources/jobs:
    get:
      operationId: getJobsOverview
      summary: Show what runs and what fails in all job queues
      description: |
        Its cost does not grow with the backlog. For each group it reads up to `sampleSize` each of the retries that wait, those that are due, the jobs that it took last,
        the newest dead letters and the named partitions that have work. The running jobs outside named partitions are all counted.
      tags: [Queues]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queue'
        - {name: limit, in: query, description: 'Of each list, from 1 to 200. The default is 25.', schema: {type: integer, format: int64, minimum: 1}}
        - $ref: '#/components/parameters/search'
        - {name: sort, in: query, description: 'With trouble, queues starts with the groups that have some.', schema: {type: string, enum: [trouble]}}
        - {name: runningOffset, in: query, description: How many entries of running to skip., schema: {type: integer, format: int64, minimum: 0, maximum: 2147483647, default: 0}}
        - {name: errorsOffset, in: query, description: How many entries of errors to skip., schema: {type: integer, format: int64, minimum: 0, maximum: 2147483647, default: 0}}
        - {name: queuesOffset, in: query, description: How many entries of queues to skip., schema: {type: integer, format: int64, minimum: 0, maximum: 2147483647, default: 0}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [sampleSize, running, runningTotal, runningSampled, errors, errorsTotal, errorsSampled, minutes, queues, queuesTotal]
                properties:
                  sampleSize: {type: integer, description: 'From 200 down to 20, as the number of groups grows.'}
                  running:
                    type: array
                    description: Those that have run longest come first.
                    items:
                      type: object
                      properties:
                        queue: {type: string}
                        consumerGroup: {type: string}
                        partition: {type: string}
                        offset: {type: integer}
                        transactionId: {type: [string, 'null'], description: 'Null if the message is unreadable, is larger than 4 MiB, or follows 16 MiB of others.'}
                        attempts: {type: integer}
                        startedAt: {type: string, format: date-time}
                        leaseExpiresAt: {type: string, format: date-time}
                        progress: {description: 'Any JSON, or null.'}
                        progressError: {type: string, description: Why the progress cannot be decrypted.}
                        holder: {$ref: '#/components/schemas/Holder'}
                        worker: {$ref: '#/components/schemas/JobWorker'}
                        data: {description: The payload.}
                        dataOmitted: {type: boolean, description: 'data is null because the stored payload exceeds 16 KiB, or for the reasons of transactionId.'}
                        decryptionError: {type: string}
                  runningTotal: {type: integer}
                  runningSampled: {type: boolean, description: More jobs may be running in named partitions.}
                  errors:
                    type: array
                    description: One for each group and cause. Those of the last hour come first, and then the most frequent. partition, offset and transactionId are those of the job that failed last.
                    items:
                      type: object
                      properties:
                        queue: {type: string}
                        consumerGroup: {type: string}
                        cause: {type: string, description: As in the reasons of dead letters.}
                        retrying: {type: integer, description: 'Jobs that have failed or lost their lease, and now wait, are due or run again.'}
                        dead: {type: integer}
                        dropped: {type: integer, description: Among the jobs that the group took last.}
                        atLeast: {type: array, items: {type: string, enum: [retrying, dead]}, description: The counts that come from a sample.}
                        lastError: {type: [string, 'null']}
                        lastFailedAt: {type: string, format: date-time}
                        partition: {type: string}
                        offset: {type: integer}
                        transactionId: {type: [string, 'null']}
                  errorsTotal: {type: integer}
                  errorsSampled: {type: boolean, description: There may be other errors.}
                  minutes:
                    type: array
                    description: The last hour, over all groups. The last two minutes are listed once they have figures.
                    items:
                      type: object
                      properties:
                        minute: {type: string, format: date-time}
                        completed: {type: integer, description: It includes delivered jobs that a clear or a seek has removed.}
                        failed: {type: integer, description: Jobs that became dead or were dropped.}
                  queues:
                    type: array
                    description: One for each group, those with the most open jobs first. With sort=trouble, the first entry of trouble decides before that.
                    items:
                      type: object
                      properties:
                        noWorker: {type: boolean, description: Present if the finding no_worker applied when the counts were measured.}
                        pausedBy: {$ref: '#/components/schemas/PausedBy'}
                        trouble:
                          type: array
                          description: Only with sort=trouble, the most urgent first. dead and failing are current, like errors. The others are as old as the counts.
                          items: {type: string, enum: [no_worker, flow_blocked, dead, failing]}
                        queue: {type: string}
                        consumerGroup: {type: [string, 'null']}
                        counts: {type: [object, 'null'], additionalProperties: {type: integer}, description: 'Jobs by state, as in the metric queen_jobs; null if they are not measured yet.'}
                  queuesTotal: {type: integer}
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
        - {name: retries, in: query, description: List the waiting retries too., schema: {type: boolean, default: true}}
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
                        transactionId: {type: [string, 'null'], description: 'Only a retry has this and the next three. It is null if the message is unreadable, or the page has read 16 MiB of messages.'}
                        consumerGroup: {type: [string, 'null']}
                        partitionId: {type: string, format: uuid}
                        offset: {type: integer, format: int64}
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
          description: One entry for each partition and group, and for each running job.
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
                        kind: {type: string, enum: [job], description: Absent in an ordered partition.}
                        partitionId: {type: string, description: Of the job. It can stand for the partition's name to end this lease.}
                        holder: {$ref: '#/components/schemas/Holder'}
                        ageSeconds: {type: integer, description: Since the pop. A renewal does not reset it.}
                        reader: {$ref: '#/components/schemas/GroupReader'}
                        expiresAt: {type: string, format: date-time}
                  total: {type: integer}
        '404': {$ref: '#/components/responses/NotFound'}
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
                    worker_id: {type: [string, 'null'], description: The lease id. It is null for a caller who may not ack.}
                    offset_lag: {type: integer}
                    time_lag_seconds: {type: integer}
                    lag_hours: {type: number}
                    reader: {$ref: '#/components/schemas/GroupReader'}
                    oldest_unconsumed_at: {type: string, format: date-time}
                    last_consumed_at: {$ref: '#/components/schemas/LastConsumedAt'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups/{group}:
    get:
      operationId: getGroup
      summary: Show the cursors of a group, by queue name
      description: An unknown group gives `{}`.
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
                    ownOptions: {$ref: '#/components/schemas/GroupOptions'}
                    notSubscribed: {$ref: '#/components/schemas/NotSubscribed'}
                    paused: {type: boolean, description: Present only when true.}
                    reader: {$ref: '#/components/schemas/GroupReader'}
                    expiredUnread: {$ref: '#/components/schemas/ExpiredUnread'}
                    lastExpiredAt: {type: string, format: date-time}
                    partitions:
                      type: array
                      items:
                        type: object
                        properties:
                          partition: {type: string}
                          workerId: {type: [string, 'null'], description: The lease id. It is null for a caller who may not ack.}
                          lastConsumedAt: {$ref: '#/components/schemas/LastConsumedAt'}
                          totalConsumed: {type: integer}
                          offsetLag: {type: integer}
                          timeLagSeconds: {type: number}
                          leaseActive: {type: boolean}
                          metadata: {type: string}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteGroup
      summary: Delete a group
      description: The group that holds a reading queue's place gets 409. Remove the source from that queue's `from` instead.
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
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups/{group}/queues/{queue}/lag:
    get:
      operationId: getGroupLag
      summary: Show the lag of a group in one queue over time
      description: There is a point for each minute in which the keeper has measured the group, oldest first. At most 1,000 groups with lag are measured at once.
      tags: [Consumer groups]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/groupInPath'
        - $ref: '#/components/parameters/queueInPath'
        - {name: minutes, in: query, description: Minutes of history., schema: {type: integer, minimum: 1, maximum: 1440, default: 60}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [consumerGroup, queueName, points]
                properties:
                  consumerGroup: {type: string}
                  queueName: {type: string}
                  points:
                    type: array
                    items:
                      type: object
                      required: [timestamp, totalLag, maxTimeLag]
                      properties:
                        timestamp: {type: string, format: date-time}
                        totalLag: {type: integer}
                        maxTimeLag: {type: integer, description: Seconds.}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups/{group}/queues/{queue}:
    get:
      operationId: getGroupInQueue
      summary: Show a group in one queue, with a page of the partitions
      description: |
        Partitions without lag follow those with lag, by name. `limit` is 100 by default, and at most 1,000. An unknown group or queue gives 404.
        A page reads the partitions that have work, and the names of others up to its end. So a search with few matches reads every name, while `partition` looks up one.
        While a new group is still getting its cursors, the order by lag is inexact: a partition that it has not reached yet is listed among those without lag.

        `state`, `failing`, `attempts` and `lastError` describe the message at the cursor. Among jobs and retries, they describe the first that is failing, or else one that is leased.
      tags: [Consumer groups]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/groupInPath'
        - $ref: '#/components/parameters/queueInPath'
        - {name: partition, in: query, description: 'List only the partition of exactly this name. The totals still cover the queue.', schema: {$ref: '#/components/schemas/NameOrEmpty'}}
        - $ref: '#/components/parameters/search'
        - {name: sort, in: query, description: 'By lag in messages, by lag in time, or by name.', schema: {type: string, enum: [lag, time, name], default: lag}}
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [consumerGroup, queueName, timestamp, paused, queuePaused, totalLag, maxTimeLag, partitionsWithLag, lastPopAt, lastAckAt, waitingPolls, partitionCount, partitions, hasMore]
                properties:
                  consumerGroup: {type: string}
                  queueName: {type: string}
                  timestamp: {type: string, format: date-time}
                  paused: {type: boolean}
                  queuePaused: {type: boolean}
                  filtered: {type: boolean, description: Present only for a filtered group.}
                  where: {type: string, description: The condition of a filtered group.}
                  awaitsFirstPop: {$ref: '#/components/schemas/AwaitsFirstPop'}
                  options: {$ref: '#/components/schemas/GroupOptions', description: All that are in force}
                  ownOptions: {$ref: '#/components/schemas/GroupOptions'}
                  notSubscribed: {$ref: '#/components/schemas/NotSubscribed'}
                  totalLag: {type: integer}
                  maxTimeLag: {type: integer, description: 'The age in seconds of the oldest pending message, less the time for which delayedProcessing or windowBuffer holds it.'}
                  partitionsWithLag: {type: integer}
                  lastPopAt: {type: [string, 'null'], format: date-time, description: 'An empty pop counts too, if it named only this queue.'}
                  lastAckAt: {type: [string, 'null'], format: date-time, description: The last ack that completed a message or made a dead letter.}
                  waitingPolls: {type: integer, description: 'On all hosts. Workers report this, pops and acks every five seconds.'}
                  partitionCount: {type: integer, description: 'All partitions of the queue, whatever the search.'}
                  reader: {$ref: '#/components/schemas/GroupReader'}
                  expiredUnread: {$ref: '#/components/schemas/ExpiredUnread'}
                  lastExpiredAt: {type: string, format: date-time}
                  partitions:
                    type: array
                    items:
                      type: object
                      required: [partition, partitionId, jobs, cursor, highWatermark, offsetLag, timeLagSeconds, lastConsumedAt, lease]
                      properties:
                        partition: {type: string}
                        partitionId: {type: string, format: uuid}
                        jobs: {type: boolean, description: The group leases each message of this partition by itself.}
                        cursor: {type: [integer, 'null'], description: 'The offset of the next message to ack, or of the next job to hand out. Null, like the lags, where the group has no position.'}
                        logStartOffset: {type: integer, description: 'The oldest stored offset, or highWatermark if there is none.'}
                        highWatermark: {type: integer, description: The offset that the next push gets.}
                        offsetLag: {type: [integer, 'null'], description: 'The messages from the cursor on, and the open jobs and retries before it.'}
                        timeLagSeconds: {type: [integer, 'null']}
                        lastConsumedAt: {$ref: '#/components/schemas/LastConsumedAt'}
                        lease:
                          type: [object, 'null']
                          description: For several running jobs, their number, the earliest times, and the holder of the oldest.
                          properties:
                            messages: {type: integer}
                            holder: {$ref: '#/components/schemas/Holder'}
                            acquiredAt: {type: string, format: date-time}
                            expiresAt: {type: string, format: date-time}
                        state: {type: [string, 'null'], description: 'caught_up, or the state that why gives the message. Null where the group has no position.'}
                        failing: {type: boolean, description: 'The message or its batch has failed, or a lease of it has expired. It stays true during the next delivery.'}
                        deliveredSingly: {type: boolean, description: 'Pops get one message at a time, because of maxDeliveries or a transaction that went past a failure.'}
                        attempts: {type: integer, description: 'The deliveries of the message so far, a running one included.'}
                        lastError:
                          type: [object, 'null']
                          description: As in why.
                          properties:
                            error: {type: string}
                            at: {type: string, format: date-time}
                            offset: {type: integer}
                  hasMore: {type: boolean}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteGroupFromQueue
      summary: Delete a group from one queue
      description: The group that holds a reading queue's place gets 409. Remove the source from that queue's `from` instead.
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
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups/{group}/subscription:
    post:
      operationId: setSubscription
      summary: Change the subscription time or the condition of a group
      description: With `queue` and `where`, it changes the condition of a filtered group for later pushes. With null or `[]`, the group takes everything. Blank text gets 400. A group without a filter gets 404.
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
              oneOf: [{required: [subscriptionTimestamp]}, {required: [queue, where]}]
              properties:
                queue: {$ref: '#/components/schemas/Name', description: Only with where.}
                where: {anyOf: [{$ref: '#/components/schemas/Conditions'}, {type: 'null'}]}
                subscriptionTimestamp: {$ref: '#/components/schemas/Time', not: {const: ''}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, consumerGroup]
                properties:
                  queueName: {type: string}
                  where: {const: set}
                  success: {type: boolean}
                  consumerGroup: {type: string}
                  newTimestamp: {type: string, format: date-time}
                  rowsUpdated: {type: integer}
        '404': {$ref: '#/components/responses/NotFound'}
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
                  filtered: {type: boolean, description: Present only for a filtered group.}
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
                  filtered: {type: boolean, description: Present only for a filtered group.}
                  targetOffset: {type: integer, description: 'Only in a seek to an offset: the next offset that the group receives.'}
                  updated: {type: boolean}
                  dryRun: {type: boolean}
                  partitions: {type: integer}
                  skipped: {type: integer}
                  redelivered: {type: integer}
                  leases: {type: integer}
                  newCursors: {type: integer}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/consumer-groups/{group}/queues/{queue}/configure:
    post:
      operationId: configureGroup
      summary: Set the options in which a group differs from its queue
      description: |
        Values, warnings and protection are those of configureQueue. `null` inherits the queue's value again. An option that only a queue has gets 400, as does the group of a reading queue.
        The call does not subscribe the group. Up to 200 groups of a queue can have options.
      tags: [Consumer groups]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/groupInPath'
        - $ref: '#/components/parameters/queueInPath'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [options]
              properties:
                options: {$ref: '#/components/schemas/GroupOptions'}
                mode: {type: string, enum: [merge, replace], description: 'With replace, the group inherits every option that the call omits.'}
                override: {type: boolean, description: Lets an admin change a group of a protected queue.}
                dryRun: {type: boolean, description: Only report what the call would do.}
                expect: {$ref: '#/components/schemas/ExpectedOptions', description: Among the group's own options}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [configured, queue, consumerGroup, options, ownOptions]
                properties:
                  configured: {type: boolean}
                  dryRun: {type: boolean}
                  requested: {type: object, description: As of configureQueue}
                  queue: {type: string}
                  consumerGroup: {type: string}
                  options: {$ref: '#/components/schemas/GroupOptions', description: All that are in force}
                  ownOptions: {$ref: '#/components/schemas/GroupOptions'}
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
      description: |
        The answer says whether a lease was `ended`, and how many messages are `redelivered`. The lease expires at once, which counts towards `maxDeliveries`.
        Acks and renewals under it are refused in that partition, but its consumer is not stopped and may finish the work a second time.
        Without a live lease, it answers `ended: false`. If the expiry uses up `maxDeliveries`, `exhausted` and a warning say so, also in a dry run.
        In a job queue, `Default` ends the leases of all running jobs of the group. A job's `partitionId` in place of the name ends only its lease.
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
                    description: Present if the lease holds the last delivery that maxDeliveries allows. The next pop dead-letters or drops the message, although redelivered counts it.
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
      description: |
        - A message has a state in each group, as a search shows. Its `status` is the first of these that it has in any group: `dead_letter`, `processing`, `retrying`, `pending`, `cancelled`, `completed`, `skipped`.
          Once consumers without a group have finished it, a named group keeps it open only with a nack or an open job.
        - Counts such as a queue's `completed` include cancelled and skipped messages.
        - A page of messages reads at most 64 MB of segments; further entries show `payloadAvailable: false`. `to` is exact.
          A time window that ended long ago is slow on many partitions.
        - An `offset` above 10,000 gets 400. `from` and `to` reach older messages, and so does `toOffset`.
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
        - {name: offset, in: query, description: Rows to skip., schema: {type: integer, format: int64, minimum: 0, maximum: 10000, default: 0}}
        - {name: toOffset, in: query, description: 'Start the list at the message with this offset, or the nearest before it. It needs queue and partition. With it, from has no default.', schema: {type: integer, format: int64, minimum: 0}}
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
                        offset: {$ref: '#/components/schemas/MessageOffset'}
                        namespace: {type: string}
                        task: {type: string}
                        status: {type: string}
                        queueStatus: {type: string}
                        attempts: {type: integer, description: 'Of an open job or retry: its deliveries, in the group that has had most.'}
                        lastError: {type: string}
                        nextRetryAt: {type: string, format: date-time}
                        busStatus:
                          type: object
                          properties:
                            consumedBy: {type: integer, description: 'The named groups that have completed, skipped or dead-lettered it, or whose condition it does not match.'}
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
      description: |
        At least one of transactionId, header and text is required, and a message must match all that are given.
        Repeat the call with the parameter cursor set to next until that is null.

        | Parameter | Matches |
        |---|---|
        | `transactionId` | Every message with exactly this id, and its replayed copies. This is the fastest search, because stored hashes rule out most segments within the dedup window. |
        | `header` | `NAME` or `NAME:VALUE`. The name may have any letter case, and ends at the first colon. The value must be exact, and may contain colons. |
        | `text` | A part of the payload's JSON text, in any letter case. Escapes are decoded, so `josé` finds `"Jos\u00e9"`. Keys and numbers match too. White space beside `{ } [ ] : ,` is ignored, so `"order":4711` finds `"order": 4711`. Other white space and accents must be as stored. |
        | `queue`, `partition` | Only this queue or partition. Without `queue`, all queues of the caller's tenant and `queues` claim are searched. |
        | `from`, `to` | The time of the push, inclusive |
        | `limit` | At most this many hits in one answer: 1 to 100, by default 50 |
        | `cursor` | `next` of the previous answer |

        Ephemeral queues, the outbox and the spool are not searched. Timers need `includeWaiting`. A replayed dead letter is a hit of its own,
        and its `replayOf` names the original. If it was replayed to another queue or partition, the original's id finds it only after the dedup window;
        `text` and `header` find it at once.

        The broker does not log what you search for, and sends PostgreSQL only the hash of an id. If nginx fails a request, its error log quotes the whole query.

        ## Steps

        One call is one step, and may find nothing. Repeat it with the same parameters and `cursor` until `next` is null. Any host can continue a search.

        A step reads about 10,000 rows or 4 MiB of unpacked messages at most. A larger segment is a step of its own. A step also ends when its hits reach 2 MiB.
        A whole search takes at least 80 steps for every 100,000 partitions that hold messages, so give `partition` if you know it.

        The messages of the last hour come first, and then the older ones. Each of the two rounds takes the partitions in turn, from their newest message back.
        Messages that are pushed after the first step are left out, and no hit is repeated.

        | Field | Meaning, for all steps so far |
        |---|---|
        | `progress.scanned` | Messages looked at |
        | `progress.total` | An estimate of the messages to look at. With thousands of partitions it rises during the first steps, and `counting` is true meanwhile. |
        | `unreadable.encrypted` | Payloads that `text` could not be compared with, because this host cannot decrypt them. Ids and headers need no key. |
        | `unreadable.damaged` | Messages that could not be read at all |

        If either `unreadable` count is above 0, the search may have missed a message.

        ## Waiting jobs

        With `includeWaiting=true`, the search also covers these messages. Their `inLog` is false.

        | Message | Its hit has |
        |---|---|
        | A timer, such as a delayed push or a scheduled, debounced or held job | `timer`, and no `partitionId`, `offset` or groups |
        | A job that was cancelled while it was a timer | The same |
        | A replay for one group whose message retention has removed | `inReplay` |

        The timers come first, and `counting` is true until they are searched. The search then covers all messages that have reached the log so far.
        So a timer that fires or is cancelled meanwhile is not missed, but it can be found again with the same `id`.

        ## Hits

        `inLog` is false if retention has removed the message and only its dead letter is left.
        A payload of over 256 KiB is searched but not shown: `data` is null, `dataOmitted` is true, and `dataBytes` is its stored size.

        `groups` has at most 50 entries, and `moreGroups` says whether there are others. Groups with a dead letter come first.

        | `state` | Meaning |
        |---|---|
        | `pending` | The message waits for delivery, also after an expired lease, or as a job whose retry is due. |
        | `scheduled` | `delayedProcessing` holds it back. Without `includeWaiting`, it is `pending`. |
        | `processing` | A consumer holds a lease on it. |
        | `retrying` | It has failed, and waits for a pause to end or holds up its ordered partition. |
        | `completed` | The group has acked it, or set a position past it. |
        | `dead_letter` | The group has a dead letter of it, with this `dlqId` and `reason`. A seek can make it `pending` again. |
        | `cancelled` | The job or its retry was cancelled for the group. |
        | `skipped` | The group started later, or a seek, a clear or retention moved it past the message. Or the message does not match its condition, or it was dropped, or its dead letter was deleted. |

        A message also shows as `completed` if it was conflated, or if its dead letter was replayed. So can one that retention removed
        unread. A cursor remembers the last eight ranges that seeks and clears skipped, until a position moves it, and the last 32 that it dropped; older ones can show as `completed` too.
      tags: [Messages and dead letters]
      x-access: read
      parameters:
        - {name: transactionId, in: query, description: 'A transaction id or a message id, with or without white space around it.', schema: {type: string, maxLength: 1024}}
        - {name: header, in: query, description: 'NAME, or NAME:VALUE.', schema: {type: string, maxLength: 1024}}
        - {name: text, in: query, description: 'Part of the payload, in any letter case and with any white space around JSON punctuation.', schema: {type: string, maxLength: 1024}}
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/partition'
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - {name: limit, in: query, description: 'Most messages in one step, up to 100.', schema: {type: integer, format: int64, minimum: 1, default: 50}}
        - {name: includeWaiting, in: query, description: Also search the jobs and timers that wait outside the log., schema: {type: boolean, default: false}}
        - {name: cursor, in: query, description: 'next of the previous step of the same search. It has nothing to do with the cursor of a group.', schema: {type: string}}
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
                        partitionId: {type: [string, 'null'], description: Null only for a timer.}
                        offset: {type: [integer, 'null'], description: Null only for a timer.}
                        id: {type: [string, 'null'], format: uuid}
                        transactionId: {type: [string, 'null']}
                        createdAt: {type: [string, 'null'], format: date-time}
                        inLog: {type: boolean, description: 'False for a timer, or if only a dead letter or a replay is left of the message.'}
                        inReplay: {type: boolean, description: Present if only a replay is left of the message.}
                        timer:
                          type: object
                          description: Present if the message has not reached the log.
                          required: [state, runAt, isJob]
                          properties:
                            state: {type: string, enum: [scheduled, held, cancelled]}
                            runAt: {type: [string, 'null'], format: date-time}
                            isJob: {type: boolean, description: 'Its queue is a job queue, so the job routes show it.'}
                            cancelledId: {$ref: '#/components/schemas/CancelledId'}
                            timerKey: {type: string, description: Absent once it is cancelled.}
                            consumerGroup: {type: string, description: Present if it is a replay for one group.}
                        data: {}
                        dataOmitted: {type: boolean, description: Present if the payload exceeds 256 KiB.}
                        payloadExpired: {$ref: '#/components/schemas/PayloadExpired'}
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
                              state: {type: string, enum: [pending, scheduled, processing, retrying, completed, dead_letter, cancelled, skipped]}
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
      description: |
        `lastErrors` is present only while some group is retrying the message. A dead letter stands for a message that the log does not have.
      tags: [Messages and dead letters]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/partitionIdInPath'
        - $ref: '#/components/parameters/transactionIdInPath'
        - $ref: '#/components/parameters/messageOffset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [id, transactionId, txnHash, partitionId, queuePath, queue, partition, offset, namespace, task, status, queueStatus, busStatus, traceId, producerSub, queuePriority, payloadAvailable, segment, createdAt, leaseExpiresAt, data, payload, isEncrypted, errorMessage, retryCount, consumerGroups, queueConfig, mode]
                properties:
                  id: {type: string}
                  transactionId: {type: string}
                  txnHash: {type: string}
                  partitionId: {type: string}
                  queuePath: {type: string}
                  queue: {type: string}
                  partition: {type: string}
                  offset: {$ref: '#/components/schemas/MessageOffset'}
                  namespace: {type: string}
                  task: {type: string}
                  status: {type: string}
                  queueStatus: {type: string}
                  attempts: {type: integer, description: 'Of an open job or retry: its deliveries, in the group that has had most.'}
                  lastError: {type: string}
                  nextRetryAt: {type: string, format: date-time}
                  busStatus:
                    type: object
                    properties:
                      consumedBy: {type: integer, description: 'The named groups that have completed, skipped or dead-lettered it, or whose condition it does not match.'}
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
                        reader: {$ref: '#/components/schemas/GroupReader'}
                        ownOptions: {$ref: '#/components/schemas/GroupOptions', description: They override queueConfig.}
                        state: {type: string, enum: [ready, running, retrying, cancelled, skipped, dead_letter], description: 'Absent if the group has completed it, or has it pending in order.'}
                        attempts: {type: integer}
                        lastError: {type: string}
                        nextRetryAt: {type: string, format: date-time}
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
      description: The message itself stays in the log, and the answer warns of that. A message without dead letters gets 404.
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
      description: During push maintenance, this gets 503.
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
                onlyFailedGroup: {$ref: '#/components/schemas/OnlyFailedGroup'}
                keepId: {$ref: '#/components/schemas/KeepId'}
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
      summary: Dead-letter the next or the failing message of a group
      description: |
        This takes the next unleased message of the body's `consumerGroup`, or any of its unfinished jobs and retries that is not running. Without a group, it is refused on a queue that only named groups consume.
        It also takes the message that `why` gives as `failing`. The group still receives those before it, in order.
        With `"endLease":true`, which needs the admin role, it ends a live lease and dead-letters the message in one transaction. A refused request ends no lease.
      tags: [Messages and dead letters]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/partitionIdInPath'
        - $ref: '#/components/parameters/transactionIdInPath'
        - $ref: '#/components/parameters/messageOffset'
        - $ref: '#/components/parameters/counts'
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                consumerGroup: {$ref: '#/components/schemas/Name'}
                error: {type: string, description: "The default is the consumer's last error for this message. For the first message of a failed batch, that error may be another's, so it is only the second line."}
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
      description: A page of more than 128 MiB gets 413, as does such a page of traces.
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
                        offset: {$ref: '#/components/schemas/MessageOffset'}
                        consumerGroup: {type: string}
                        errorMessage: {type: string}
                        retryCount: {type: integer}
                        data: {}
                        payloadAvailable: {type: boolean, description: 'Present, as false, if `data` is null because the dead letter has no payload.'}
                        payloadExpired: {$ref: '#/components/schemas/PayloadExpired'}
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
      description: This deletes every match, 10,000 per transaction. `limit`, `offset` and filters in the body get 400.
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
        - {name: groupBy, in: query, description: 'reason, or cause to ignore ids and numbers.', schema: {type: string, enum: [reason, cause], default: reason}}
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
                        cause: {type: string, description: 'With groupBy=cause: the first line of the error that is not blank, or the exception of a Python traceback, cut to 120 characters. <*> stands for each e-mail address and each word that holds a digit, except HTTP statuses, exit codes, signals and names of exceptions.'}
                        variants: {type: integer, description: 'With groupBy=cause: the number of different such lines.'}
                        count: {type: integer}
                        firstFailedAt: {type: string, format: date-time}
                        lastFailedAt: {type: string, format: date-time}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/dlq/replay:
    post:
      operationId: replayDeadLetters
      summary: Replay matching dead letters
      description: |
        A replay needs `queue`. One call moves up to `limit` dead letters (500, at most 1,000) or about 4 MiB back to the groups that failed them, with their ids and in
        one transaction. Repeat it until `remaining` is 0, passing the first answer's `to` so that messages that fail again are left alone. Repeated and concurrent calls
        replay each dead letter once. Those without a payload stay and are counted in `unreadable`.
        A dead letter also stays if it must return to a group that does not read the queue. The last call counts those in `withoutGroup`, and earlier ones may count them in `remaining`.
        Naming such a group in `consumerGroup` gets 400.
        With a filter, each call counts the remaining matches, so a larger `limit` helps when there are very many dead letters.

        With `onlyFailedGroup: false`, copies are appended in the original order, and every group of the queue receives them; the answer lists them in `groups`. `replayed` counts matching dead letters, and `copies` the messages
        pushed for them. The dead letters of one message share a copy and move in the same call, so `replayed` can exceed `limit`.
        An unknown field gets 400. During push maintenance, a replay gets 503.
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
                limit: {type: integer, format: int64, minimum: 1, description: The default is 500.}
                startAt: {type: string, format: uuid, description: The `next` of the previous step.}
                onlyFailedGroup: {$ref: '#/components/schemas/OnlyFailedGroup'}
                keepId: {$ref: '#/components/schemas/KeepId'}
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
                  expired: {type: integer, description: 'Those of `unreadable` whose payload had expired, if there are any.'}
                  withoutGroup: {type: integer, description: 'Dead letters that stay because their group does not read the queue, if there are any.'}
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
  /api/v1/workers:
    get:
      operationId: listWorkers
      summary: List the runners and library workers
      description: >-
        Live workers come first, by host. A worker that has been silent for 45 seconds is lost, and stays listed for a day. One that has stopped is not listed.
        A page ends early after 2 MiB, so go on until you have total workers. A token with a queues claim sees only those queues and their workers.
      tags: [Jobs]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queue'
        - {name: limit, in: query, description: 'From 1 to 1,000. The default is 100.', schema: {type: integer, format: int64, minimum: 1}}
        - $ref: '#/components/parameters/offset'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [workers, total]
                properties:
                  workers:
                    type: array
                    items:
                      type: object
                      properties:
                        id: {type: string}
                        kind: {type: string, description: 'runner, node, python, or what another client sends.'}
                        host: {type: string}
                        pid: {type: integer}
                        state: {type: string, enum: [working, stopping, lost]}
                        queues: {type: array, items: {type: string}}
                        consumerGroups: {type: array, items: {type: [string, 'null']}, description: One for each queue. Null is the default group.}
                        concurrency: {type: integer}
                        running: {type: integer, description: Its jobs at the last heartbeat.}
                        startedAt: {type: string, format: date-time, description: Its first heartbeat.}
                        lastSeenAt: {type: string, format: date-time}
                        lastSeenSeconds: {type: integer}
                        stuckQueues: {type: array, items: {type: string}, description: The queues of which it can start no job. Empty unless its state is working.}
                  total: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/workers/{workerId}:
    post:
      operationId: sendHeartbeat
      summary: Send a worker's heartbeat
      description: >-
        Send one every ten seconds, and within two when the leases change. It feeds reports and keeps the worker's definitions in force, but renews no lease. A repeated queue and group counts once.
        A tenant keeps up to 5,000 workers in 32 MiB, which includes their queues and leases. Beyond that, the token that has the most loses workers first.
        Tokens with the same sub and queues claims count as one. A worker that finds no room gets a warning.
      tags: [Jobs]
      x-access: read-write
      parameters:
        - {name: workerId, in: path, required: true, description: 'Up to 64 bytes. Choose a new one at each start, such as a UUID.', schema: {type: string, minLength: 1, maxLength: 64, pattern: '^[^\x00-\x1f]*$'}}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [kind, host, queues]
              properties:
                kind: {type: string, minLength: 1, maxLength: 64, pattern: '^[^\x00-\x1f]*$'}
                host: {type: string, minLength: 1, maxLength: 255, pattern: '^[^\x00-\x1f]*$'}
                pid: {type: integer, minimum: 0, maximum: 2147483647}
                state: {type: string, enum: [working, stopping, stopped], description: 'The default is working. The others end the polls that have this workerId, and let another worker''s definitions apply after 20 seconds. After stopped, heartbeats with this id are ignored for five minutes.'}
                concurrency: {type: integer, minimum: 1, maximum: 2147483647}
                running: {type: integer, minimum: 0, maximum: 2147483647, description: 'A worker that has reached its concurrency counts as busy, so its queues are not reported as no_worker. The default is the number of leases.'}
                queues:
                  type: array
                  minItems: 1
                  maxItems: 1000
                  items:
                    type: object
                    additionalProperties: false
                    required: [queue]
                    properties:
                      queue: {$ref: '#/components/schemas/Name'}
                      consumerGroup: {$ref: '#/components/schemas/Name'}
                      stuck: {type: boolean, description: 'The worker can start no job of this queue, as when each slot has a hung handler. It causes the finding worker_stuck.'}
                leases: {type: array, maxItems: 2000, items: {type: string, minLength: 1, maxLength: 64, pattern: '^[^\x00-\x1f]*$'}, description: The lease ids of its jobs.}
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
                  endsPolls: {type: boolean, description: Always true. A heartbeat can end the polls that have its workerId.}
                  define: {type: array, items: {type: string}, description: The queues whose definitions the worker should now send again. Absent if the broker has no record of its definitions.}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/workers/{workerId}/definitions:
    post:
      operationId: sendWorkerDefinitions
      summary: Send the definitions of a worker's tasks
      description: |
        Like applyDefinitions, but it leaves each queue that is defined by a script or a live worker that came later. The answer also describes the queues.
        Only the worker's first definition of a queue restores a schedule that was deleted.
        A worker can send up to 10,000 definitions in several requests. It must then send heartbeats under the same id.
      tags: [Jobs]
      x-access: read-write
      parameters:
        - {name: workerId, in: path, required: true, description: As in sendHeartbeat., schema: {type: string, minLength: 1, maxLength: 64, pattern: '^[^\x00-\x1f]*$'}}
        - {name: uptimeMs, in: query, description: The time since the worker started. The default is 0., schema: {type: integer, format: int64, minimum: 0, maximum: 1000000000000}}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [queues]
              properties:
                queues: {$ref: '#/components/schemas/QueuesByName'}
      responses:
        '200': {$ref: '#/components/responses/Applied'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/jobs/{queue}:
    get:
      operationId: listJobs
      summary: Count and list jobs by state
      description: >-
        Jobs with a delay of their own come soonest first, dead and completed ones newest first, and the others in push order. Those that delayedProcessing holds are the last scheduled ones. Named partitions follow Default.
        Without a state, the order is running, retrying, ready, scheduled, held, dead, cancelled and completed. A page may end early after 16 MiB.
        The cost of the counts grows with the running, retrying, dead, cancelled and scheduled jobs, but not with the backlog or the completed ones.
      tags: [Jobs]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/consumerGroup'
        - {name: state, in: query, description: List only jobs in this state., schema: {$ref: '#/components/schemas/JobState'}}
        - {name: partition, in: query, description: List only this partition. The counts stay those of the queue., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
        - name: cause
          in: query
          description: >-
            List only the jobs that /api/v1/resources/jobs counts for this cause, from a sample as there. With the state retrying, these include
            the retries that are due or run. With cancelled, they are the dropped jobs. Other states refuse it.
          schema: {type: string}
        - {name: limit, in: query, description: 'Jobs per page, up to 1,000. With 0, only the counts.', schema: {type: integer, format: int64, minimum: 0, default: 50}}
        - {name: countLimit, in: query, description: 'Stop counting the waiting retries of a partition at this number, and the due ones too. 0 means no limit.', schema: {type: integer, format: int64, minimum: 0, maximum: 2147483647, default: 0}}
        - $ref: '#/components/parameters/after'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [queue, consumerGroup, consumerGroups, counts, jobs, nextAfter]
                properties:
                  queue: {type: string}
                  consumerGroup: {type: [string, 'null']}
                  consumerGroups: {type: array, items: {type: string}, description: 'The groups of the queue, up to 1,000.'}
                  hasPartitions: {type: boolean, description: Whether the queue has named partitions.}
                  counts:
                    type: object
                    required: [scheduled, ready, running, retrying, completed, dead, cancelled]
                    properties:
                      scheduled: {type: integer}
                      held: {$ref: '#/components/schemas/HeldCount'}
                      ready: {type: integer}
                      running: {type: integer}
                      retrying: {type: integer}
                      completed: {type: [integer, 'null'], description: Null if countLimit has cut a count short.}
                      dead: {type: integer}
                      cancelled: {type: integer}
                  atLeast: {type: array, items: {$ref: '#/components/schemas/JobState'}, description: 'The states whose counts are cut short. Present with countLimit, or with 10,000 held jobs.'}
                  jobs: {type: array, items: {$ref: '#/components/schemas/Job'}}
                  nextAfter: {type: [string, 'null']}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: changeJobs
      summary: Cancel or run all jobs in a state
      description: >-
        cancel takes the states scheduled, held, ready and retrying. run takes scheduled, held, retrying and dead. Jobs that are pushed after the call has begun are left alone.
        Scheduled jobs that are run still wait for their flows.
        Jobs that delayedProcessing holds are cancelled for one group. They count as skipped in a run, and in a cancel that names none of several groups.
        It commits in steps of up to 1,000 jobs, so after an error some may have changed. Send it again for the rest.
      tags: [Jobs]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queueInPath'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [action, state]
              additionalProperties: false
              properties:
                action: {type: string, enum: [cancel, run]}
                state: {type: string, enum: [scheduled, held, ready, retrying, dead]}
                consumerGroup: {$ref: '#/components/schemas/Name'}
                dryRun: {type: boolean}
                cause: {type: string, description: 'Changes only the jobs with this cause, as `GET /api/v1/dlq/reasons?groupBy=cause` shows it. It needs the state dead or retrying.'}
                cutoff: {type: integer, format: int64, minimum: -1, description: 'From the answer of a dry run for this state. Jobs pushed since then are left alone. It is refused in a dry run, and for dead jobs.'}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, queue, consumerGroup, action, state, dryRun, count, skipped]
                properties:
                  success: {type: boolean}
                  queue: {type: string}
                  consumerGroup: {type: [string, 'null'], description: null if the change holds for all groups.}
                  action: {type: string}
                  state: {$ref: '#/components/schemas/JobState'}
                  dryRun: {type: boolean}
                  cutoff: {type: integer, description: 'In a dry run, unless the state is dead.'}
                  count: {type: integer, description: 'Jobs that changed, or would.'}
                  skipped: {type: integer, description: 'Jobs in that state that cannot change: ordered messages, or dead letters without a payload.'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/jobs/{queue}/{transactionId}:
    get:
      operationId: getJob
      summary: Show a job, and its state in each group
      description: >-
        With jobHistory, a job without a partition is shown for completedRetentionSeconds after its end, even if its message is deleted.
        A wait without consumerGroup keeps its group if the queue gets a second one.
      tags: [Jobs]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/transactionIdInPath'
        - $ref: '#/components/parameters/consumerGroup'
        - $ref: '#/components/parameters/partition'
        - {name: offset, in: query, description: The offset of the job., schema: {$ref: '#/components/schemas/JobOffset'}}
        - {name: createdAt, in: query, description: 'Instead of offset, and not with wait.', schema: {$ref: '#/components/schemas/JobCreatedAt'}}
        - {name: cancelledId, in: query, description: Instead of offset., schema: {$ref: '#/components/schemas/CancelledId'}}
        - {name: wait, in: query, description: 'Answer once the job is completed, dead or cancelled, or at the timeout. The job need not exist yet.', schema: {type: boolean, default: false}}
        - $ref: '#/components/parameters/timeout'
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/Job'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/jobs/{queue}/{transactionId}/cancel:
    post:
      operationId: cancelJob
      summary: Cancel a job
      description: >-
        A job that waits for a delay of its own is cancelled for all groups, and any other for one. A completed or dead job gets 409 with its state,
        and so does a running one without the field running.
      tags: [Jobs]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/transactionIdInPath'
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: '#/components/schemas/JobCancel'}}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/JobChange'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/jobs/{queue}/{transactionId}/progress:
    post:
      operationId: reportJobProgress
      summary: Store the progress of a running job
      description: It answers 409 with the code lease_lost if the lease has expired, or the job has ended or was cancelled. It does not renew the lease.
      tags: [Jobs]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/transactionIdInPath'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [leaseId, progress]
              properties:
                leaseId: {$ref: '#/components/schemas/Name'}
                progress: {description: Any JSON up to 1 KiB. The dashboard draws a number from 0 to 100 as a bar.}
                consumerGroup: {$ref: '#/components/schemas/Name'}
                offset: {$ref: '#/components/schemas/JobOffset'}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [success, stored]
                properties:
                  success: {type: boolean}
                  stored: {type: boolean, description: false for a message of an ordered partition.}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/jobs/{queue}/{transactionId}/move:
    post:
      operationId: moveJob
      summary: Give a scheduled, held or retrying job another time
      description: >-
        Give either delaySeconds or deliverAt; a time that has passed means now. Nothing else changes, so a held job still waits for its key.
        Any other job gets 409 with its state, and so does one that delayedProcessing holds.
      tags: [Jobs]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/transactionIdInPath'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/JobMove'}}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/JobChange'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/jobs/{queue}/{transactionId}/run:
    post:
      operationId: runJob
      summary: Run a scheduled, held, retrying or dead job now
      description: >-
        A dead job is replayed only to its group. It keeps its transactionId, and gets a replayOf and a fresh budget of retries.
        A scheduled or held job of a flow is released, even above its concurrency. A dead one becomes held.
        A ready job stays as it is. So does one that delayedProcessing holds, with a warning. A running, completed or cancelled job gets 409 with its state.
      tags: [Jobs]
      x-access: read-write
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/transactionIdInPath'
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: '#/components/schemas/JobChoice'}}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/JobChange'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/flows/{key}:
    get:
      operationId: getFlow
      summary: Count and list the jobs of a flow key
      description: >-
        An unknown key has zeros. Completed jobs are left out, and the counts can trail the end of a job by a moment.
        Without a state, the order is failed, open, held and scheduled. A page may end early after 16 MiB.
        Each job is shown in a group in which it is unfinished, or else has failed. A token that is confined to queues gets 403.
      tags: [Jobs]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/keyInPath'
        - {name: state, in: query, description: List only these jobs., schema: {$ref: '#/components/schemas/FlowState'}}
        - {name: limit, in: query, description: 'Jobs per page, up to 1,000. With 0, only the counts.', schema: {type: integer, format: int64, minimum: 0, default: 50}}
        - $ref: '#/components/parameters/after'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [key, held, open, failed, atLeast, jobs, nextAfter]
                properties:
                  key: {type: string}
                  scheduled: {type: integer, description: Jobs that wait for their own time. Absent if there are none.}
                  held: {type: integer, description: 'Jobs that wait for their key. Here and in scheduled, those still in the outbox are counted, but not listed.'}
                  open: {type: integer, description: Released jobs that have not ended in every group.}
                  failed: {type: integer, description: 'Jobs that have ended without completing, such as dead and cancelled ones.'}
                  atLeast: {type: array, items: {$ref: '#/components/schemas/FlowState'}, description: 'The counts that have stopped at 10,000.'}
                  jobs: {type: array, items: {$ref: '#/components/schemas/Job'}}
                  nextAfter: {type: [string, 'null']}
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
                eventType: {$ref: '#/components/schemas/Name', description: The default is info.}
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
      description: A condition that is not met answers 200. A value over 64 KiB gets 413.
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
              if: {type: object}
              then: {$ref: '#/components/schemas/Expiry'}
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
                limit: {type: integer, format: int64, description: The default is 100.}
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
      parameters:
        - $ref: '#/components/parameters/queenTask'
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
        '404': {$ref: '#/components/responses/NoTaskQueue'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/timers/{queue}:
    get:
      operationId: listTimers
      summary: List or count timers
      description: |
        A waiting retry of a job, or under `retryMode: "later"`, is listed as a timer whose key starts with `retry:`. Its `attempts` and `lastError` are those of the message.
        Cancelling that timer cancels the retry. In a transaction, the `txn` of that result is null.
      tags: [Timers]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/mode'
        - $ref: '#/components/parameters/prefix'
        - {name: retries, in: query, description: List the waiting retries too., schema: {type: boolean, default: true}}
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
        - $ref: '#/components/parameters/queenTask'
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/keyInPath'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ScheduleDefinition'
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/Schedule'}}}
        '404': {$ref: '#/components/responses/NoTaskQueue'}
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
      description: |
        Each entry of the answer is one page. While it has `hasMore`, fetch again at its `nextOffset`.
        A message that is damaged or cannot be decrypted gives 500.
        Offsets start again at 0 after a partition is erased or its queue is deleted. So store the `partitionId` with your offset, and send both.
        The offsets of `Default` continue across a queue's first change of `leaseScope`. After a further change, reads by offset see the messages of the current setting.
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
                    oneOf:
                      - {required: [offset], additionalProperties: true}
                      - {required: [last], additionalProperties: true}
                    dependentSchemas:
                      previousTs: {required: [offset], properties: {offset: {minimum: 1}}, additionalProperties: true}
                    properties:
                      queue: {$ref: '#/components/schemas/Name'}
                      partition: {anyOf: [{$ref: '#/components/schemas/Name'}, {type: integer, format: int64}]}
                      partitionId: {type: [string, 'null'], format: uuid, description: 'Of the answer that gave you the offset. If that partition is gone, the entry gets no records and the error PARTITION_REPLACED.'}
                      offset: {type: integer, format: int64, minimum: 0}
                      last: {type: integer, minimum: 1, maximum: 2147483647, description: 'In place of offset: starts so many records before the end, or at logStartOffset if there are fewer. With hasMore, the newest are on later pages.'}
                      limit: {type: integer, format: int64, minimum: 1, description: 'The most records of the page, up to the default of 10000.'}
                      previousTs: {type: string, format: date-time, description: 'The ts of the record before offset, with its microseconds. If the log has another record there, or none yet, the entry gets the error HISTORY_CHANGED. If that record was deleted without keeping its time, as releases before 1.2.0 did, it gets HISTORY_UNKNOWN. At offset 0, it is ignored with a warning.'}
                      maxBytes: {type: integer, format: int64, minimum: 1, description: 'Compressed bytes, up to 8 MiB. The default is 1048576.'}
                maxWaitMs: {type: integer, format: int64, minimum: 0, description: The default is 0.}
                minBytes: {type: integer, format: int64, minimum: 0, description: The default is 1.}
                maxBytes: {type: integer, format: int64, minimum: 1, description: Payload bytes of the whole call.}
                peek: {type: boolean, description: 'The caller only looks, so the queues can still be reported as no_consumer. The default is false.'}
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
                      required: [queue, partition, records, nextOffset, hasMore, highWatermark, logStartOffset]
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
                        nextOffset: {type: integer, description: 'The offset after the last record. Without records, as after an error, it is the one at which the entry starts.'}
                        hasMore: {type: boolean, description: 'The partition has records from nextOffset on, which a limit has kept out of this page. It is false after an error.'}
                        highWatermark: {type: integer, description: The next offset to be written.}
                        logStartOffset: {type: integer}
                        partitionId: {type: [string, 'null'], format: uuid, description: null while the partition does not exist.}
                        error: {type: string, enum: [UNKNOWN_TOPIC_OR_PARTITION, OFFSET_OUT_OF_RANGE, PARTITION_REPLACED, HISTORY_CHANGED, HISTORY_UNKNOWN]}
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
                        partitionId: {type: [string, 'null'], format: uuid, description: null while the partition does not exist.}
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
                      limit: {type: integer, format: int64, minimum: 1, description: The default is 1000.}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [safeTime, safeTimeDegraded, entries]
                properties:
                  safeTime: {type: string, format: date-time, description: Send it as since in the next round.}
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
  /api/v1/feed:
    post:
      operationId: readFeed
      summary: Read the stored messages of all queues in one order
      description: >-
        A page has whole positions, even beyond its limits. An unknown field is a 400. So is a position that the feed has not given,
        but one over 2^20 beyond the newest is a 503 `feed_position_ahead`. A read from now is a 503 `feed_catching_up` while many older messages lack a position.
      tags: [Reads without a lease]
      x-access: read
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                from:
                  description: The first position. The default is now, or earliest with since.
                  anyOf: [{type: integer, format: int64, minimum: 0}, {type: string, pattern: '^(earliest|now|[0-9]{1,18})$'}]
                previousTs: {type: string, format: date-time, description: 'The ts of the last entry that you have read before from, with its microseconds. If the feed has lost that entry, the answer is a 409 HISTORY_CHANGED.'}
                since: {$ref: '#/components/schemas/Time', description: Leaves out the entries with an earlier ts.}
                queues: {type: array, maxItems: 256, items: {$ref: '#/components/schemas/Name'}, description: A name may have * and ?.}
                namespace: {$ref: '#/components/schemas/Name'}
                partitions: {type: array, maxItems: 1000, items: {$ref: '#/components/schemas/Name'}}
                where:
                  $ref: '#/components/schemas/Conditions'
                  description: As for a reading queue, but also with the fields position and offset, and up to 256 values for in.
                kinds: {type: array, maxItems: 16, items: {type: string, enum: [push]}}
                shard:
                  type: object
                  description: Only the partitions whose name's 32-bit FNV-1a hash, modulo count, is index.
                  required: [count, index]
                  additionalProperties: false
                  properties:
                    count: {type: integer, minimum: 1, maximum: 4096}
                    index: {type: integer, minimum: 0, maximum: 4095}
                    queues: {type: array, maxItems: 256, items: {$ref: '#/components/schemas/Name'}, description: Other queues are read whole.}
                maxRecords: {type: integer, format: int64, minimum: 1, description: 'The default is 1000, and the most 10000.'}
                maxBytes: {type: integer, format: int64, minimum: 1, description: 'Of payloads and headers. The default is 1 MiB, and the most 16 MiB.'}
                maxWaitMs: {type: integer, format: int64, minimum: 0, description: 'The wait for a match. The default is 0, and the most 30000.'}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [entries, mayHaveLost, next, applied, caughtUp, resolvedTs]
                properties:
                  entries:
                    type: array
                    items:
                      type: object
                      required: [kind, position, queue, partition, partitionId, offset, id, transactionId, payload, ts]
                      properties:
                        kind: {type: string, enum: [push]}
                        position: {type: integer}
                        queue: {type: string}
                        partition: {type: string}
                        partitionId: {type: string, format: uuid}
                        offset: {type: integer}
                        id: {type: string, format: uuid}
                        transactionId: {type: string}
                        payload: {}
                        ts: {type: string, format: date-time, description: The time of the position. It can be later than the message's createdAt.}
                        traceId: {type: string}
                        producerSub: {type: string}
                        headers: {type: object}
                        replayOf: {type: object}
                  mayHaveLost: {type: array, items: {type: string}, description: The queues that may have lost messages in the range of this page. * stands for any queue.}
                  next: {type: integer, description: Send it as from in the next call.}
                  applied: {type: integer, description: The newest position.}
                  caughtUp: {type: boolean, description: Every push that was answered before the call lies before next.}
                  resolvedTs: {type: string, format: date-time, description: Every entry from next on has a later ts.}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/ephemeral/push:
    post:
      operationId: pushEphemeral
      summary: Push messages, all or none
      description: A full queue answers 429 `queue_full` without `Retry-After`.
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
                partition: {$ref: '#/components/schemas/EphemeralNameOrEmpty', description: The default is Default.}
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
      description: Without messages, the answer is 200 with an empty list.
      tags: [Ephemeral queues]
      x-access: read-write
      parameters:
        - {name: queue, in: query, required: true, description: A queue name., schema: {$ref: '#/components/schemas/EphemeralName'}}
        - {name: partition, in: query, description: A partition name., schema: {$ref: '#/components/schemas/EphemeralNameOrEmpty'}}
        - {name: group, in: query, description: A consumer group., schema: {$ref: '#/components/schemas/EphemeralNameOrEmpty'}}
        - {name: batch, in: query, description: 'Most messages, up to 10,000.', schema: {type: integer, format: int64, minimum: 1}}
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
                      status: {type: string, enum: [completed, failed, retry], description: The default is completed.}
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
      description: Another `config_hash` under the same name gets 409, unless `reset` is true.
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
                limit: {type: integer, format: int64, minimum: 1, description: The default is 1000.}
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
                partition_ids: {type: array, maxItems: 1000, items: {type: string}, description: 'UUIDs, or the 19 digits of a framed pop. The answer repeats each as it was sent.'}
                consumer: {$ref: '#/components/schemas/Consumer'}
                lease_seconds: {type: integer, minimum: 1, maximum: 86400, description: The default is 30.}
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
                        partition_id: {type: string}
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
                release_lease: {type: boolean, description: The default is true.}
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
      description: |
        `GET /health` answers 200 when the database is connected, the schema is ready, no token keys are missing and each of the host's connection pools can connect, and 503 otherwise.

        One pool without a connection gives 503, even if pushes and pops still work. Hosts share PostgreSQL's limit, so they can all answer 503 at once, and a
        balancer or a Kubernetes Service then sends traffic to none. Leave spare connections, and use `GET /status` or `queen alive` as the liveness probe.

        | Field | Values |
        |---|---|
        | `database` | `connected`, or `disconnected` without an answer in 2 s. The check uses any idle connection, so a slow call does not delay it. |
        | `schema` | `ready`; `missing` or `outdated` (run `queenctl migrate`); `forbidden` (run `queenctl grant`); `unknown` while disconnected |
        | `tokenKeys` | Only with tokens on: `ready`, or `missing` while the worker has no key to verify tokens. `missing` gives 503 until the key set arrives. |
        | `connections` | Only while a pool cannot connect: `exhausted` if PostgreSQL has none left, otherwise `failing`. Pools keep trying, so the host recovers without traffic. |
        | `workers`, `flusher`, `keeper` | `running`, `stalled` (no heartbeat for 3 s) or `stopped`. `workers` is `stalled` if one of them is. They do not affect the status code. |
        | `draining` | Only after `queen drain`: `true`, which gives 503. |
        | `memory` | Only for a minute after a request has found no memory in a worker: `short`. It does not affect the status code. |
        | `storage` | `ok`, `full`, `unknown` or `unwatched`. It does not affect the status code. |

        | `storage` | Meaning |
        |---|---|
        | `ok` | The disk has room |
        | `full` | Free space has fallen to the reserve, or PostgreSQL reports a full disk |
        | `unknown` | A watched directory cannot be read |
        | `unwatched` | The database is not the private cluster, and `QUEEN_DATA_DIR` is not set |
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
                  memory: {type: string, enum: [short]}
                  spool: {type: string, enum: ['off']}
        '503':
          description: The broker is unhealthy. The body has the fields of a 200. While a pool cannot connect to the database, `connections` is `exhausted` or `failing`.
          content: {application/json: {schema: {type: object, additionalProperties: true}}}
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
  /api/v1/tokens:
    post:
      operationId: mintToken
      summary: Mint a client token
      description: |
        The new token has the caller's tenant, and at most its roles, grants and lifetime. `{sub}` in a grant becomes `sub`.
        It has the caller's message rate, with a budget of its own if the caller has a grant with `{sub}`. Its messages have the `producerSub` `MINTER/~SUB`.
        It works only on the routes that grants cover: push, the pops of named queues, acks, renewals, transactions, fetches, keys, a queue's timers, and what a job worker reads and reports.

        | Refusal | When |
        |---|---|
        | 400 `invalid_request` | A field is wrong or unknown, the `sub` has the separator of a grant such as `{sub}:*`, or the token would have over 7,000 bytes. |
        | 403 `client_blocked` | The caller or the `sub` is blocked. |
        | 403 `forbidden` | The caller has no token, or a minted one. |
        | 404 `key_unknown` | `key` is not the `sub` of the caller's token. |
        | 409 `minting_off` | Authentication is off, or the host has no `JWT_SECRET` to sign with. |

        A proxy can confine any request in the same way, with the header `X-Queen-Scope`. Each of its layers must have a grant that allows the request:
        `{"v":1,"layers":[[{"kind":"queue","name":"=orders","partition":"^eu/","group":"*","key":"*","ops":["produce"]}]]}`.
        All six fields are required. `=` starts a name, and `^` a prefix. A value that cannot be read gets 403 `scope_invalid`.
        What the grants do not allow gets 403 `scope_denied`, as do this route and `/health`.
        So does a pop or a position that would choose a new group's start, `conflation` or `where` without a grant for all partitions.
      tags: [Status]
      x-access: any-role
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [sub]
              additionalProperties: false
              properties:
                sub: {type: string, pattern: '^[A-Za-z0-9._@+:|-]{1,128}$'}
                ttlSeconds: {type: integer, minimum: 1, maximum: 86400, default: 3600}
                key: {type: string, description: 'The `sub` of the caller''s token, which takes the place of a stored key.'}
                allow:
                  type: array
                  minItems: 1
                  maxItems: 16
                  description: Grants that must hold as well as the caller's. Each has one of `queue`, `kv` and `timers`.
                  items:
                    type: object
                    required: [ops]
                    additionalProperties: false
                    properties:
                      queue: {type: string}
                      kv: {type: string}
                      timers: {type: string}
                      partition: {type: string}
                      group: {type: string}
                      key: {type: string}
                      ops: {type: array, minItems: 1, items: {type: string, enum: [produce, consume, read, write]}}
      responses:
        '201':
          description: Created
          content:
            application/json:
              schema:
                type: object
                required: [token, sub, key, expiresAt, expiresIn]
                properties:
                  token: {type: string, description: '`qt_` and a JWT'}
                  sub: {type: string}
                  key: {type: string}
                  expiresAt: {type: string, format: date-time}
                  expiresIn: {type: integer}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/blocks:
    get:
      operationId: listBlocks
      summary: List the blocked subjects, newest first
      tags: [Status]
      x-access: read
      parameters:
        - {name: search, in: query, description: A part of the subject., schema: {$ref: '#/components/schemas/Name'}}
        - {name: limit, in: query, description: 'Up to 1,000.', schema: {type: integer, format: int64, minimum: 1, default: 100}}
        - {name: offset, in: query, schema: {type: integer, format: int64, minimum: 0, maximum: 2147483647, default: 0}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [blocks, total]
                properties:
                  blocks:
                    type: array
                    items:
                      type: object
                      required: [sub, reason, createdAt, createdBy, endsAt]
                      properties:
                        sub: {type: string}
                        reason: {type: [string, 'null']}
                        createdAt: {type: string, format: date-time}
                        createdBy: {type: [string, 'null']}
                        endsAt: {type: [string, 'null'], format: date-time}
                  total: {type: integer}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: blockSubject
      summary: Block a subject
      description: |
        The call takes a second. From its answer on, every host that has its database answers the subject's tokens with 403 `client_blocked` (security.md).
        A repeat replaces the block's end. A tenant can have 10,000 blocks.

        It then searches the tenant's timers, delayed pushes and held jobs for those that the subject has produced.
        If that takes over half of `QUEEN_REQUEST_TIMEOUT_MS`, the answer has `nextAfter`. Repeat the call with it as `after`, and add up the counts.

        It gets 409 `tokens_off` without authentication, and 409 `own_subject` for the caller's own `sub`.
      tags: [Status]
      x-access: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [sub]
              properties:
                sub: {$ref: '#/components/schemas/Name'}
                ttlSeconds: {type: integer, minimum: 1, maximum: 315360000, description: 'Without it, the block lasts until it is deleted.'}
                reason: {type: string, maxLength: 1024}
                cancelDelayed: {type: boolean, description: Cancels the subject's delayed messages. The default is false.}
                after: {type: string}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [sub, reason, createdAt, createdBy, endsAt, delayed, cancelled, nextAfter]
                properties:
                  sub: {type: string}
                  reason: {type: [string, 'null']}
                  createdAt: {type: string, format: date-time}
                  createdBy: {type: [string, 'null']}
                  endsAt: {type: [string, 'null'], format: date-time}
                  delayed: {type: integer, description: Its messages that still wait for their time}
                  cancelled: {type: integer}
                  nextAfter: {type: [string, 'null']}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: unblockSubject
      summary: End the block of a subject
      tags: [Status]
      x-access: admin
      parameters:
        - {name: sub, in: query, required: true, schema: {$ref: '#/components/schemas/Name'}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [removed]
                properties:
                  removed: {type: boolean, description: Whether the subject was blocked}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/whoami:
    get:
      operationId: getCaller
      summary: Show the role and tenant of the caller
      description: |
        `confined` means that the token has a `queues` claim or grants, or that `X-Queen-Scope` has reached the broker. `seesHosts` means that it may read the routes that span tenants, and `operator` that it may also change what they control.
        `authenticated` means that a token was verified, or that nginx has passed on a user or a role. `subject` is that user, or else the token's `sub`.
        A confined caller gets `grants`: a list in the form of the claim, cut after 256 grants, with what its token and `X-Queen-Scope` both allow. The role still applies. A name of the `queues` claim also has the op `manage`.
      tags: [Status]
      x-access: any-role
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
                  seesHosts: {type: boolean}
                  grants:
                    type: array
                    items:
                      type: object
                      required: [ops]
                      properties:
                        queue: {type: string}
                        kv: {type: string}
                        timers: {type: string}
                        partition: {type: string}
                        group: {type: string}
                        key: {type: string}
                        ops: {type: array, items: {type: string, enum: [produce, consume, manage, read, write]}}
        default: {$ref: '#/components/responses/Error'}
  /metrics:
    get:
      operationId: getMetrics
      summary: Show the figures of this host
      description: The clients call it `admin.metrics()`.
      tags: [Status]
      x-access: read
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
      x-access: read
      responses:
        '200':
          description: OK
          content: {text/plain: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/status:
    get:
      operationId: getStatus
      summary: Show throughput and totals
      description: The clients call it `admin.getStatus()`.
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
      description: The clients call it `admin.getQueueStats()`.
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
      description: The clients call it `admin.getQueueDetail()`.
      tags: [Status]
      x-access: read
      parameters:
        - $ref: '#/components/parameters/queueInPath'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/offset'
        - name: includePartitions
          in: query
          description: With false, `partitions` is empty and the answer has `partitionCount`.
          schema: {type: boolean, default: true}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [queue, partitions, totals]
                properties:
                  partitionCount: {type: integer}
                  route: {$ref: '#/components/schemas/QueueRoute'}
                  routeCounts: {$ref: '#/components/schemas/QueueRouteCounts'}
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
      description: The clients call it `admin.getAnalytics()`.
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
      description: The clients call it `admin.getSystemMetrics()`.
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
      description: The clients call it `admin.getWorkerMetrics()`.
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
      description: The clients call it `admin.getPostgresStats()`.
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
      description: The clients call it `admin.refreshConsumerStats()`.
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
      description: The clients call it `admin.getMaintenanceMode()`.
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
      description: The clients call it `admin.getPopMaintenanceMode()`.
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
      description: The clients call it `admin.setPopMaintenanceMode()`.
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
  /api/v1/system/suspensions:
    get:
      operationId: listSuspensions
      summary: List the suspended tenants
      tags: [System]
      x-access: admin
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [suspensions]
                properties:
                  suspensions: {type: array, items: {$ref: '#/components/schemas/Suspension'}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: setSuspension
      summary: Suspend a tenant, or end that
      description: |
        Every request for a suspended tenant's data gets 503 `tenant_suspended` with `Retry-After`, and changes nothing. That includes an operator's.
        Earlier requests and spooled pushes may still change its data until `waitingFor` is empty, so read the list until then.
        Without tenants, a suspension gets 409 `tenants_off`.
      tags: [System]
      x-access: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [tenant, suspended]
              properties:
                tenant: {type: string, format: uuid}
                suspended: {type: boolean}
                reason: {type: string, maxLength: 1024}
      responses:
        '200':
          description: The suspension, or `removed` if it was to end
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Suspension'}
        '409': {$ref: '#/components/responses/Conflict'}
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
              if: {type: object}
              then: {anyOf: [{required: [kv]}, {required: [timersSchedule]}, {required: [timersFire]}]}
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
                  spoolEnabled: {type: boolean, description: Present only if it is false.}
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
    batch: {name: batch, in: query, description: 'Most messages, up to 10,000. The default is 200.', schema: {type: integer, format: int64, minimum: 0}}
    partitions: {name: partitions, in: query, description: Most partitions to claim., schema: {type: integer, format: int64, default: 1}}
    leaseSeconds: {name: leaseSeconds, in: query, description: Overrides the leaseTime of the queue., schema: {type: integer, format: int64, minimum: 0, maximum: 2147483647}}
    wait: {name: wait, in: query, description: Wait for messages., schema: {type: boolean, default: false}}
    timeout: {name: timeout, in: query, description: Longest wait in milliseconds., schema: {type: integer, format: int64, minimum: 0, default: 30000}}
    consumer: {name: consumer, in: query, schema: {$ref: '#/components/schemas/Consumer'}}
    pollWorkerId:
      name: workerId
      in: query
      description: >-
        The id in the client's heartbeats. A heartbeat with the state stopping or stopped ends the wait, on any host, so the client need not hang up on an answer that may have messages.
        Repeat that heartbeat until the poll is answered.
      schema: {type: string}
    autoAck: {name: autoAck, in: query, description: 'Commit on delivery, without a lease.', schema: {type: boolean, default: false}}
    frames: {name: frames, in: query, description: Permits the binary answer application/x-queen-pop. The answer may be JSON all the same., schema: {type: boolean, default: false}}
    commitOnDelivery: {name: commitOnDelivery, in: query, description: Another name for autoAck., schema: {type: boolean, default: false}}
    subscriptionMode:
      name: subscriptionMode
      in: query
      description: Where a new group starts.
      schema: {type: string, enum: [all, new]}
    popWhere: {name: where, in: query, description: 'The condition of a filtered group, as text or as JSON. Blank text gets 400.', schema: {$ref: '#/components/schemas/Text'}}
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
    batchRetries:
      name: batchRetries
      in: query
      description: Deliver retried and replayed jobs in batches too. Use it only if one bad job does not fail the whole batch. It needs batch and partitions.
      schema: {type: boolean, default: false}
    partitionInPath: {name: partition, in: path, required: true, schema: {$ref: '#/components/schemas/Name'}}
    namespace: {name: namespace, in: query, description: Only queues of this namespace., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
    task: {name: task, in: query, description: Only queues of this task., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
    leaseIdInPath: {name: leaseId, in: path, required: true, schema: {type: string}}
    search: {name: search, in: query, description: 'Part of a name, in any letter case.', schema: {$ref: '#/components/schemas/NameOrEmpty'}}
    sort: {name: sort, in: query, description: Order of the rows., schema: {type: string, enum: [name, pending]}}
    count: {name: count, in: query, description: Also count all matching rows., schema: {type: boolean, default: false}}
    limit: {name: limit, in: query, description: Rows per page., schema: {type: integer, format: int64, minimum: 1}}
    offset: {name: offset, in: query, description: Rows to skip., schema: {type: integer, format: int64, minimum: 0, maximum: 2147483647, default: 0}}
    group: {name: group, in: query, description: A consumer group., schema: {$ref: '#/components/schemas/Name'}}
    partition: {name: partition, in: query, description: A partition name., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
    queue: {name: queue, in: query, description: A queue name., schema: {$ref: '#/components/schemas/NameOrEmpty'}}
    minutes: {name: minutes, in: query, description: Minutes of history., schema: {type: integer, minimum: 0, maximum: 60, default: 0}}
    minLagSeconds: {name: minLagSeconds, in: query, description: Least lag to list., schema: {type: integer, format: int64, minimum: 0, maximum: 2147483647, default: 3600}}
    groupInPath: {name: group, in: path, required: true, schema: {$ref: '#/components/schemas/Name'}}
    counts: {name: counts, in: query, description: Add skipped and redelivered to the answer., schema: {type: boolean, default: false}}
    deleteMetadata: {name: deleteMetadata, in: query, description: Also delete the subscription., schema: {type: boolean, default: true}}
    status:
      name: status
      in: query
      description: Only messages in this state. failed means dead_letter.
      schema: {type: string, enum: [pending, processing, retrying, completed, cancelled, skipped, dead_letter, failed]}
    from: {name: from, in: query, description: Start of the time range. A time series covers up to ten years., schema: {type: string}}
    to: {name: to, in: query, description: 'End of the time range, inclusive. A date alone includes that day, except in a purge of dead letters and in their listing with count=true and limit=1.', schema: {type: string}}
    partitionIdInPath: {name: partitionId, in: path, required: true, schema: {type: string}}
    messageOffset: {name: offset, in: query, schema: {$ref: '#/components/schemas/AckOffset'}}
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
    queenTask:
      name: Queen-Task
      in: header
      description: |
        Marks the request of a task. The job libraries send it.

        - A missing queue is not created. The answer is 404 `no_such_queue`; an ack has it in `next`. Send the task's definition, and repeat the request.
        - A push during a database outage or during the deletion of its queue may be accepted instead. It then creates a job queue.
        - With `encrypted`, payloads are encrypted whatever the queue's options are. A host that lacks the key of the other hosts answers 503.
        - The items of a push, or the timers of a batch, must all be for one queue.
      schema: {type: string, enum: [plain, encrypted]}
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
    Applied:
      description: OK
      content:
        application/json:
          schema:
            type: object
            required: [dryRun, changes, warnings]
            properties:
              dryRun: {type: boolean}
              deletes: {$ref: '#/components/schemas/Deletions'}
              changes:
                type: array
                items:
                  type: object
                  properties:
                    queue: {type: string}
                    kind: {type: string, enum: [queue, option, group, filter, schedule], description: queue means that it was created. A group's values are all its own options. A filter is the condition of a group.}
                    name: {type: string, description: 'The option, the group or the key'}
                    from: {description: The old value or schedule; null if there was none}
                    to: {description: The new value or schedule; null if there is none}
              warnings:
                type: array
                items: {type: object, properties: {queue: {type: string}, text: {type: string}}}
              queues:
                type: object
                description: By name. Only in sendWorkerDefinitions.
                additionalProperties:
                  type: object
                  properties:
                    options: {$ref: '#/components/schemas/QueueOptions'}
                    consumerGroups: {type: array, items: {type: string}, description: From the oldest to the newest}
                    groupOptions: {$ref: '#/components/schemas/OwnOptionsByGroup'}
    NotFound:
      description: It does not exist.
      headers:
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    NoTaskQueue:
      description: The request has the header Queen-Task, and its queue does not exist.
      headers:
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    Conflict:
      description: The stored state does not allow it.
      headers:
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    OffsetConflict:
      description: An item would not be stored at its expectedOffset, in the partition with its partitionId, or behind a record with its previousTs. Nothing was stored.
      headers:
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
      content:
        application/json:
          schema:
            type: object
            required: [error, code, queue, partition, expectedOffset]
            properties:
              error: {type: string}
              code: {type: string, enum: [offset_conflict, partition_replaced, history_changed]}
              index: {type: integer, description: The item of a push.}
              failedIndex: {type: integer, description: The operation of a transaction.}
              queue: {type: string}
              partition: {type: string}
              expectedOffset: {type: integer}
              expectedPartitionId: {type: string, format: uuid, description: With partition_replaced.}
              previousTs: {type: string, format: date-time, description: With history_changed.}
              nextOffset: {type: integer, description: 'With offset_conflict: the offset that the partition''s next message gets.'}
            additionalProperties: true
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
    AckDelay: {type: number, minimum: 0, maximum: 315360000, description: 'With failed or retry: the message returns after this time, in place of the queue''s pause.'}
    Suspension:
      type: object
      properties:
        tenant: {type: string, format: uuid}
        reason: {type: [string, 'null']}
        createdAt: {type: string, format: date-time}
        createdBy: {type: [string, 'null']}
        waitingFor:
          type: array
          description: The hosts that may still have a request or a spooled push of the tenant
          items:
            type: object
            required: [host, instance, lastSeenAt, away]
            properties:
              host: {type: string}
              instance: {type: string, description: Its run directory}
              lastSeenAt: {type: string, format: date-time}
              away: {type: boolean, description: 'It has stopped with pushes in its spool, or has been silent for three minutes.'}
        removed: {type: boolean, description: Only in the answer to its end. Whether the tenant was suspended.}
    AckOffset:
      type: integer
      format: int64
      minimum: 0
      description: The message's offset, which tells it from others with the same id. If the message there has another id, or is no longer on record, it is ignored with a warning.
    AckUnstarted: {type: boolean, description: 'With retry: the consumer has not started the message, so this delivery counts as no attempt.'}
    KeepId: {type: boolean, description: 'The copy keeps the transactionId of the dead letter. It implies onlyFailedGroup.'}
    OwnOptionsByGroup: {type: object, additionalProperties: {type: object}, description: 'The own options of each group, by its name. Absent if no group has any.'}
    RetainedBytes: {type: integer, description: 'The compressed size of the stored messages. With retentionBytes in effect, it is counted every RETENTION_INTERVAL. Otherwise it is estimated once a minute. It includes the copies that filtered groups store, which do not count towards retentionBytes.'}
    OnlyFailedGroup: {type: boolean, description: 'Only the group of the dead letter receives the copy. That group must be subscribed, and no destination may be given. It gets the replays of a partition by offset, in turns with newer messages. Without it, a single replay into a queue with retentionKeepLast gets a warning.'}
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
    Time:
      anyOf: [{type: string}, {type: number}]
      description: |
        These forms apply to a seek's `timestamp`, to `subscriptionTimestamp` and `subscriptionFrom`, and to `from` and `to` of listings and reports.
        A date alone in `to` includes that day. In a purge or replay of dead letters it means the start of the day, with a warning.
        So it does in `GET /api/v1/dlq?count=true&limit=1`, the count that precedes a purge.
        A time without a zone is UTC. A local time that a clock change skips or repeats gets the later of its two readings.

        | Form | Examples |
        |---|---|
        | ISO 8601 | `2026-03-01T12:00:00.5+02:00`, `2026-03-01 10:00`, `2026-03-01`, `20260301T100000Z` |
        | Epoch seconds (9 or 10 digits) or milliseconds (12 or 13), as a number or text | `1772359200`, `"1772359200000"` |
        | An offset after `GMT` or `UTC`; plus is east | `2026-03-01 12:00:00 GMT+02:00` is 10:00 UTC |
        | An offset whose `+` became a space in a URL | `2026-03-01T12:00:00 02:00` |
        | In any letter case, a tzdata name, also an old one such as `US/Eastern`, or an abbreviation that PostgreSQL knows (`CST` is American, `BST` British) | `2026-03-01 11:00 Europe/Rome`, `2026-03-01 11:00 CET` |
        | An English month name | `Sun, 01 Mar 2026 10:00:00 GMT`, `March 1, 2026 10:00 AM` |
        | The year last | `12/25/2026`, `25.12.2026`, `3/1/2026, 10:00:00 AM` |
        | A Julian day | `J2461101` |
        | Words | `now`, `today`, `yesterday 10:00`, `tomorrow`, `epoch` or `0`, `infinity`, `-infinity` |

        An ambiguous time is read as PostgreSQL reads it, and a warning shows the result. The month comes first, so `05.01.2026` is 1 May. A purge of dead letters refuses such a time.
        An abbreviation is a fixed offset, so `EST` on a date in summer gets a warning. A two-digit year lies between 1970 and 2069, and `IST` is Israel's +02:00. A time outside the years 1 to 9999 counts as the nearest one inside.

        A seek answers with `targetTimestamp`: an RFC 3339 time as it was sent, and any other form as it was understood, in UTC.

        `subscriptionFrom` also takes `now-<milliseconds>`, and `all`, `beginning` or `earliest` for the whole history.
        An invalid value, including `infinity`, is a 400. Without a group, any value is ignored with a warning.
        In a pop by namespace or task, one registration on a matching queue is enough, and `subscriptionMode` applies to the other queues.
    Headers:
      type: object
      additionalProperties: {type: string}
      description: >-
        Up to 64 headers and 8 KiB. Names are folded to lower case and use a-z, 0-9, dot, underscore and hyphen.
        Numbers and booleans are stored as text. A name that begins with queen- is reserved, and is left out with a warning.
    ReplayOf:
      type: object
      description: The ids of the original. Only a replayed message has this member.
      required: [id, transactionId]
      properties:
        id: {type: string}
        transactionId: {type: string}
    DelaySeconds:
      type: [number, 'null']
      maximum: 315360000
      description: >-
        Makes the item a timer whose key is its transactionId, or its message id if another timer of the queue has that key. 0 or less is no delay.
        QUEEN_TIMERS_MAX_HORIZON_S sets the maximum. With the id of a delivered message, the item may be stored as a postponement,
        with a Queen-Warning; see recipes/delays-and-schedules.md.
    DeliverAt: {$ref: '#/components/schemas/Time', description: 'The same with a time, within the same limit. One that has passed means now.'}
    Delay:
      type: object
      description: An item has a delay or a time, not both. With either or a flow, its transactionId must be a timer's key, and its payload fit a timer.
      additionalProperties: true
      not:
        anyOf:
          - required: [delaySeconds, deliverAt]
          - required: [flow, uniqueKey]
          - required: [flow, partition]
          - required: [expectedOffset, delaySeconds]
          - required: [expectedOffset, deliverAt]
          - required: [expectedOffset, flow]
      anyOf:
        - {not: {anyOf: [{required: [delaySeconds]}, {required: [deliverAt]}, {required: [flow]}]}}
        - {properties: {transactionId: {$ref: '#/components/schemas/NameOrEmpty'}}, additionalProperties: true}
    ExpectedOffset:
      type: integer
      minimum: 0
      maximum: 9007199254740991
      description: >-
        The item is stored only at this offset, and the request's later items for its partition only directly behind it; see api.md#conditional-appends.
        In a queue that makes jobs or has the option spread, the item needs a partition other than Default.
    ExpectedPartitionId:
      anyOf: [{type: string, format: uuid}, {type: 'null'}]
      description: >-
        The partitionId of a fetch or pop. It needs an expectedOffset in the same item. If the partition has another id or does not exist, the request gets 409 partition_replaced.
    PreviousTs:
      anyOf: [{type: string, format: date-time}, {type: 'null'}]
      description: >-
        The ts of the record before expectedOffset, which must be above 0. Only the first item of a partition takes it. If the log has another record there, or none, the request gets 409 history_changed.
    PushedOffset: {type: integer, description: 'The offset of the message, or of the original of a duplicate. It is absent while that message has not reached the log.'}
    PushItem:
      type: object
      required: [queue, payload]
      if: {type: object}
      then: {$ref: '#/components/schemas/Delay'}
      properties:
        uniqueKey: {$ref: '#/components/schemas/UniqueKey'}
        flow: {$ref: '#/components/schemas/Flow'}
        delaySeconds: {$ref: '#/components/schemas/DelaySeconds'}
        deliverAt: {$ref: '#/components/schemas/DeliverAt'}
        expectedOffset: {$ref: '#/components/schemas/ExpectedOffset'}
        expectedPartitionId: {$ref: '#/components/schemas/ExpectedPartitionId'}
        partitionId: {$ref: '#/components/schemas/ExpectedPartitionId'}
        previousTs: {$ref: '#/components/schemas/PreviousTs'}
        queue: {$ref: '#/components/schemas/Name'}
        payload: {}
        partition: {$ref: '#/components/schemas/Name', description: The default is Default.}
        transactionId: {$ref: '#/components/schemas/TransactionId', description: The deduplication key; generated when absent.}
        traceId: {type: string}
        headers: {$ref: '#/components/schemas/Headers'}
    TransactionItem:
      type: object
      required: [queue]
      if: {type: object}
      then: {$ref: '#/components/schemas/Delay'}
      properties:
        queue: {$ref: '#/components/schemas/Name'}
        payload: {}
        data: {description: Another name for payload.}
        partition: {$ref: '#/components/schemas/Name', description: The default is Default.}
        transactionId: {$ref: '#/components/schemas/TransactionId', description: The deduplication key; generated when absent.}
        traceId: {type: string}
        headers: {$ref: '#/components/schemas/Headers'}
        uniqueKey: {$ref: '#/components/schemas/UniqueKey'}
        flow: {$ref: '#/components/schemas/Flow'}
        delaySeconds: {$ref: '#/components/schemas/DelaySeconds'}
        deliverAt: {$ref: '#/components/schemas/DeliverAt'}
        expectedOffset: {$ref: '#/components/schemas/ExpectedOffset'}
        expectedPartitionId: {$ref: '#/components/schemas/ExpectedPartitionId'}
        partitionId: {$ref: '#/components/schemas/ExpectedPartitionId'}
        previousTs: {$ref: '#/components/schemas/PreviousTs'}
    SinkItem:
      type: object
      required: [queue]
      properties:
        queue: {$ref: '#/components/schemas/Name'}
        payload: {}
        data: {description: Another name for payload.}
        messageId: {type: string, format: uuid}
        partition: {$ref: '#/components/schemas/Name', description: The default is Default.}
        transactionId: {$ref: '#/components/schemas/TransactionId', description: The deduplication key; generated when absent.}
        traceId: {type: string}
        headers: {$ref: '#/components/schemas/Headers'}
        link: {$ref: '#/components/schemas/LinkSource', description: Its partition is the cycle's by default.}
    LinkSource:
      type: object
      description: A stored message that is copied with its ids and headers.
      required: [offset]
      properties:
        partitionId: {type: string, format: uuid}
        queue: {$ref: '#/components/schemas/Name'}
        partition: {$ref: '#/components/schemas/Name', description: The default is Default.}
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
        flow: {$ref: '#/components/schemas/Flow', description: 'The flow of the item.'}
        offset: {$ref: '#/components/schemas/PushedOffset'}
        ts: {type: string, format: date-time, description: 'With a condition: the previousTs of the next append.'}
        partitionId: {type: string, format: uuid, description: With a condition.}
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
        leaseExpiries: {type: integer, description: 'How often its lease has expired, if ever. A job or retry counts only leases of its own. In an ordered batch, only the first message has this field.'}
        lastError: {type: string, description: 'The error of the last nack, for a job or a retry that comes back.'}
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
        filtered: {type: boolean, description: Present only for a filtered group.}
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
          description: completed, retry, dlq or failed. success, acked and ok mean completed; any other word means failed. The default is completed.
        error: {type: string, description: The reason kept with a dead letter.}
        delaySeconds: {$ref: '#/components/schemas/AckDelay'}
        offset: {$ref: '#/components/schemas/AckOffset'}
        unstarted: {$ref: '#/components/schemas/AckUnstarted'}
        result: {$ref: '#/components/schemas/JobResult'}
        consumerGroup: {$ref: '#/components/schemas/Name'}
    Next:
      type: object
      description: It has either queue or queues. The fields mean what they mean in a pop, and have the same defaults.
      properties:
        queue: {$ref: '#/components/schemas/Name'}
        queues: {$ref: '#/components/schemas/QueueList'}
        partition: {$ref: '#/components/schemas/Name'}
        batch: {type: integer, format: int64, minimum: 0}
        partitions: {type: integer, format: int64}
        leaseSeconds: {type: integer, format: int64, minimum: 0, maximum: 2147483647}
        autoAck: {type: boolean}
        commitOnDelivery: {type: boolean}
        subscriptionMode: {type: string, enum: [all, new]}
        subscriptionFrom: {$ref: '#/components/schemas/Text'}
        where: {anyOf: [{$ref: '#/components/schemas/Conditions'}, {type: 'null'}]}
        conflation: {type: boolean}
        autopilot: {type: boolean}
        batchRetries: {type: boolean}
        consumer: {$ref: '#/components/schemas/Consumer'}
    QueueList:
      type: array
      description: No two entries have the same queue and consumerGroup.
      minItems: 1
      maxItems: 1000
      items:
        type: object
        required: [queue]
        properties:
          queue: {$ref: '#/components/schemas/Name'}
          consumerGroup: {$ref: '#/components/schemas/Name'}
          batch: {type: integer, format: int64, minimum: 0}
          partitions: {type: integer, format: int64}
          leaseSeconds: {type: integer, format: int64, minimum: 0, maximum: 2147483647}
          batchRetries: {type: boolean}
    AckAnswerWithNext:
      type: object
      required: [results, next]
      properties:
        results: {$ref: '#/components/schemas/AckAnswer'}
        next:
          anyOf:
            - type: 'null'
            - $ref: '#/components/schemas/Batch'
            - type: object
              required: [success, status, error, messages]
              properties:
                success: {type: boolean, enum: [false]}
                status: {type: integer, description: The HTTP status that the pop would have got.}
                error: {type: string}
                code: {type: string}
                messages: {type: array, maxItems: 0, items: {}}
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
              redelivers: {type: boolean, description: 'Only if true: the message was completed after a nack in its partition, and comes again.'}
              conflated: {type: integer}
        - type: object
          required: [count, success, failed, error]
          properties:
            count: {type: integer}
            success: {type: integer}
            failed: {type: integer}
            error: {type: [string, 'null']}
          description: With answer=counts.
    ExpectedOptions:
      type: object
      description: Options with the values that the caller has seen, or null for one that was not set. If one differs, a call that would change anything gets 409. So does a call that would create the queue.
    Deletions:
      type: array
      description: Only in a dry run whose options would delete messages at once.
      items:
        type: object
        properties:
          queue: {type: string}
          messages: {type: integer, format: int64}
          unread: {type: integer, format: int64, description: Those among them that a group has not finished}
          exact: {type: boolean, description: 'False if over 2,000 partitions may lose messages, or if the queue stores over 20,000 batches and more than half of its new retentionBytes.'}
    QueueOptions:
      type: object
      properties:
        namespace: {$ref: '#/components/schemas/NameOrEmpty'}
        task: {$ref: '#/components/schemas/NameOrEmpty'}
        leaseTime: {type: integer, minimum: 0, maximum: 2147483647}
        retryLimit: {type: integer, minimum: 0, maximum: 2147483647}
        profile: {type: string, enum: [none, jobs]}
        spread: {type: integer, minimum: 0, maximum: 4096}
        retryMode: {type: string, enum: [inOrder, later]}
        jobHistory: {type: boolean}
        postponeByPush: {type: boolean}
        leaseScope: {type: string, enum: [partition, message]}
        retryScope: {type: string, enum: [batch, message]}
        maxDeliveries: {type: integer, minimum: 0, maximum: 1000000}
        retryDelay: {type: integer, minimum: 0, maximum: 2147483647}
        retryBackoff: {type: integer, minimum: 1, maximum: 100}
        retryDelayMax: {type: integer, minimum: 1, maximum: 2147483647}
        maxSize: {type: integer, minimum: 0, maximum: 2147483647}
        priority: {type: integer, minimum: -2147483648, maximum: 2147483647}
        deadLetterQueue: {type: boolean}
        dlqAfterMaxRetries: {type: boolean}
        retentionEnabled: {type: boolean}
        retentionSeconds: {type: integer, minimum: 0, maximum: 2147483647}
        completedRetentionSeconds: {type: integer, minimum: 0, maximum: 2147483647}
        maxWaitTimeSeconds: {type: integer, minimum: 0, maximum: 2147483647}
        retentionBytes: {type: integer, minimum: 0, maximum: 9007199254740991}
        retentionKeepLast: {type: integer, minimum: 0, maximum: 2147483647}
        dedupWindowSeconds: {type: integer, minimum: 0, maximum: 2147483647}
        delayedProcessing: {type: integer, minimum: 0, maximum: 2147483647}
        windowBuffer: {type: integer, minimum: 0, maximum: 2147483647}
        minPopWaitTime: {type: integer, format: int32}
        encryptionEnabled: {type: boolean}
        protected: {type: boolean}
        paused: {type: boolean}
        maxConcurrency: {type: integer, minimum: 0, maximum: 1000000}
        rateLimit: {$ref: '#/components/schemas/RateLimit'}
        from:
          description: The queues whose messages this one copies. null or an empty list ends the intake. Answers show a list.
          anyOf:
            - $ref: '#/components/schemas/Source'
            - {type: array, maxItems: 16, items: {$ref: '#/components/schemas/Source'}}
        where: {$ref: '#/components/schemas/Conditions'} # For the sources that have none of their own.
        partitionBy: {type: string, maxLength: 1024, pattern: '^(same|data(\.[^.\x00]+){1,16}|headers\.[A-Za-z0-9._-]{1,64})$'}
        start: {type: string, enum: [now, all]}
        dedupBy: {type: string, enum: [transactionId, message], description: 'Without it, a copy whose transactionId is taken gets ID~MESSAGEID. With message, every copy does. With transactionId, such a match gets no copy.'}
        sqs: {type: object, readOnly: true, description: The attributes and tags of the SQS endpoint. A request may send back what an answer had.}
        ttl: {type: integer, minimum: 0, maximum: 2147483647}
        retentionSinkHold: {type: string, maxLength: 0, pattern: '^[^\x00]*$'}
        retentionSinkHoldMaxSeconds: {type: integer, minimum: 60, maximum: 31536000}
      description: queues.md explains each option. In a request, null restores the default, and a duration or a size may be text with a unit, such as 1h30m or 5GB.
    Source:
      anyOf:
        - $ref: '#/components/schemas/Name'
        - type: object
          required: [queue]
          additionalProperties: false
          properties:
            queue: {$ref: '#/components/schemas/Name'}
            where: {$ref: '#/components/schemas/Conditions'}
    Conditions:
      description: |
        Selects the messages that are copied, as in `data.total >= 1000 and (partition prefix 'eu-' or data.tags contains 'gift')`. All entries of a list must hold. Answers show the text.
        There are at most 16 conditions, and 32 levels of nesting. readers.md has the rules.
      anyOf:
        - $ref: '#/components/schemas/Text'
        - $ref: '#/components/schemas/Clause'
        - type: array
          maxItems: 16
          items:
            anyOf:
              - {type: array, minItems: 2, maxItems: 3, items: {}, description: 'The field, the operator and the value'}
              - $ref: '#/components/schemas/Clause'
    Clause:
      anyOf:
        - type: object
          required: [field, op]
          properties:
            field: {type: string, description: 'queue, partition, transactionId, headers.NAME, data or data.PATH'}
            op: {type: string, enum: ['=', '==', '!=', '<>', '<', '<=', '>', '>=', in, exists, contains, prefix, '!prefix', not in, not exists, not contains, not prefix]}
            value: {description: The operators exists and not exists need none.}
        - type: object
          minProperties: 1
          maxProperties: 1
          additionalProperties: false
          properties:
            and: {type: array, minItems: 1, maxItems: 16, items: {}, description: Entries as in the list of Conditions. All must hold.}
            or: {type: array, minItems: 1, maxItems: 16, items: {}, description: Such entries. At least one must hold.}
            not: {description: One such entry. It must not hold.}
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
        type: {type: string, enum: [integer, boolean, string, choice, rate]}
        format: {type: string, description: 'With sources, the option also takes a list of sources.'}
        default: {description: What applies while nobody sets the option.}
        min: {type: integer, description: 'For a string, min and max count bytes.'}
        max: {type: integer}
        unit: {type: string}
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
        perGroup: {type: boolean, description: Present if a group may have its own value.}
        jobsDefault: {description: 'The default under the profile jobs, if that sets one.'}
        needsOption: {type: string, description: The option has no effect until this other option is true.}
        section: {type: string}
        description: {type: string}
    JobState:
      type: string
      enum: [scheduled, ready, running, retrying, completed, dead, cancelled, held]
      description: A held job waits for its flow key. completed includes skipped jobs, and cancelled includes failed ones that have no dead letter. Those have a reason.
    JobReason:
      type: [string, 'null']
      enum: [purged, expired, replayed, dropped, skipped, null]
      description: Why the job ended, if not by an ack or a cancel.
    JobResult: {description: 'Any JSON up to 64 KiB, for a job that is completed. A larger one is dropped with a warning.'}
    UniqueKey:
      type: string
      description: While a job with this key has not started, the item is a duplicate, and its result has that job's ids. With an age limit, that holds only for the first tenth of the limit. The header queen-unique-key does the same.
    Flow:
      type: object
      description: >-
        Makes a job wait for the other jobs of its key. It needs a job queue, and excludes uniqueKey and a named partition.
        A token that is confined to queues gets 403.
      required: [key]
      additionalProperties: false
      if: {type: object}
      then:
        dependentRequired: {cooldownSeconds: [concurrency]}
        not: {required: [concurrency, after]}
      properties:
        key: {$ref: '#/components/schemas/Name', description: 'It belongs to the tenant, and spans its job queues.'}
        concurrency: {type: integer, minimum: 1, maximum: 10000, description: The job is released when fewer jobs of its key are open.}
        cooldownSeconds: {type: number, minimum: 0, maximum: 86400, description: How long its place stays taken after its end. It needs concurrency.}
        after: {type: string, enum: [completed, ended], description: 'The job is released when the other jobs of its key have completed, or ended in any way. It does not wait for later jobs with after. Not with concurrency.'}
        strict: {type: boolean, deprecated: true, description: Has no effect.}
    JobFlow:
      type: object
      description: The flow of an unfinished or failed job.
      required: [key]
      properties:
        key: {type: string}
        concurrency: {type: integer}
        cooldownSeconds: {type: number}
        after: {type: string, enum: [completed, ended]}
        waitsFor: {type: string, enum: [place, jobs, failure], description: 'Only for a held job. With failure, it stays held until the failed jobs have completed, or you run or cancel it.'}
        inCooldown: {type: boolean, description: Present if the place that it waits for is taken only by a cooldown.}
    PausedBy: {type: string, enum: [queue, group], description: Present for waiting jobs while their queue or group is paused.}
    JobCreatedAt: {type: string, format: date-time, description: 'The createdAt of a job without an offset. It selects that job among those with its id, also just after it has become ready.'}
    CancelledId: {type: string, format: uuid, description: 'Of a job that was cancelled before it had an offset. It selects that job, also after its id was used again.'}
    FlowState: {type: string, enum: [scheduled, held, open, failed]}
    HeldCount: {type: integer, description: 'Jobs that wait for their flow key, up to 10,000. Absent if there are none. No other count includes them.'}
    Consumer:
      type: string
      description: Names the holder of the lease, in up to 256 bytes. The default is the token's subject, or else the client's address. In an ack's next, it is the holder of the first ack's leaseId.
      maxLength: 256
      pattern: '^[^\x00-\x1f]*$'
    Holder:
      type: [string, 'null']
      description: The consumer that took the lease, which may have expired. Null without a lease, for a reading queue, and if the name is unknown.
    JobWorker:
      type: object
      description: The worker of a running job. It is absent until a heartbeat has named the job's lease.
      required: [id, host, pid]
      properties:
        id: {type: string}
        host: {type: string}
        pid: {type: integer}
    JobTime: {type: [string, 'null'], format: date-time}
    JobOffset: {type: integer, format: int64, minimum: 0, maximum: 140737488355328}
    Job:
      type: object
      required: [transactionId, state, attempts, lastError, createdAt, partition, partitionId, offset, data]
      properties:
        transactionId: {type: [string, 'null'], description: null if the message cannot be read.}
        state: {$ref: '#/components/schemas/JobState'}
        attempts: {type: [integer, 'null'], description: Deliveries so far. null for a completed job without a history.}
        lastError: {type: [string, 'null']}
        runAt: {$ref: '#/components/schemas/JobTime', description: 'When a scheduled job, a retry or a replay is due.'}
        startedAt: {$ref: '#/components/schemas/JobTime', description: When a running job was delivered.}
        leaseExpiresAt: {$ref: '#/components/schemas/JobTime'}
        holder: {$ref: '#/components/schemas/Holder'}
        worker: {$ref: '#/components/schemas/JobWorker'}
        failedAt: {$ref: '#/components/schemas/JobTime', description: 'Its last nack, or when it became a dead letter.'}
        cancelledAt: {$ref: '#/components/schemas/JobTime'}
        reason: {$ref: '#/components/schemas/JobReason'}
        endedAt: {$ref: '#/components/schemas/JobTime'}
        durationMs: {type: [integer, 'null'], description: Of the last attempt of a job that has ended.}
        retriesLeft: {type: [integer, 'null'], description: 'Of a running job. At 0, a failure is final.'}
        canCancel: {type: boolean, description: 'Whether it can be cancelled. A running job needs running=true.'}
        pausedBy: {$ref: '#/components/schemas/PausedBy'}
        cancelledId: {$ref: '#/components/schemas/CancelledId'}
        flow: {$ref: '#/components/schemas/JobFlow'}
        dlqId: {type: [string, 'null'], format: uuid}
        createdAt: {$ref: '#/components/schemas/JobTime'}
        partition: {type: string}
        partitionId: {type: [string, 'null'], format: uuid}
        offset: {type: [integer, 'null'], description: 'null, like partitionId, for a job that waits for a delay of its own or its flow key, or was cancelled meanwhile.'}
        id: {type: [string, 'null'], format: uuid, description: 'null, like data, if the message is deleted or cannot be read.'}
        payloadExpired: {$ref: '#/components/schemas/PayloadExpired'}
        data: {description: The payload.}
        decryptionError: {type: string}
        headers: {$ref: '#/components/schemas/Headers'}
        replayOf: {$ref: '#/components/schemas/ReplayOf'}
        traceId: {type: string, format: uuid}
        producerSub: {type: string}
        queue: {type: string, description: 'This and the following fields are absent in a listing. That of a flow has queue and consumerGroup.'}
        consumerGroup: {type: [string, 'null']}
        groups: {type: array, items: {$ref: '#/components/schemas/JobInGroup'}}
        history:
          type: array
          description: 'The last 20 ended attempts, oldest first. If the last error is older, it replaces the oldest of them.'
          items:
            type: object
            required: [startedAt, endedAt, outcome, error]
            properties:
              startedAt: {$ref: '#/components/schemas/JobTime'}
              endedAt: {$ref: '#/components/schemas/JobTime'}
              outcome: {type: string, enum: [completed, failed, postponed, expired, cancelled]}
              error: {type: [string, 'null']}
        result: {$ref: '#/components/schemas/JobResult'}
        resultDropped: {type: boolean}
        resultError: {type: string, description: Why the result cannot be decrypted.}
        progress: {description: What the last attempt of an open or cancelled job has reported.}
        progressError: {type: string, description: Why the progress cannot be decrypted.}
    JobInGroup:
      type: object
      required: [consumerGroup, state]
      properties:
        consumerGroup: {type: string}
        state: {$ref: '#/components/schemas/JobState'}
        attempts: {type: [integer, 'null']}
        lastError: {type: [string, 'null']}
        runAt: {$ref: '#/components/schemas/JobTime'}
        startedAt: {$ref: '#/components/schemas/JobTime'}
        leaseExpiresAt: {$ref: '#/components/schemas/JobTime'}
        holder: {$ref: '#/components/schemas/Holder'}
        worker: {$ref: '#/components/schemas/JobWorker'}
        failedAt: {$ref: '#/components/schemas/JobTime'}
        cancelledAt: {$ref: '#/components/schemas/JobTime'}
        reason: {$ref: '#/components/schemas/JobReason'}
        endedAt: {$ref: '#/components/schemas/JobTime'}
        durationMs: {type: [integer, 'null'], description: Of the last attempt of a job that has ended.}
        retriesLeft: {type: [integer, 'null'], description: 'Of a running job. At 0, a failure is final.'}
        canCancel: {type: boolean, description: 'Whether it can be cancelled. A running job needs running=true.'}
        pausedBy: {$ref: '#/components/schemas/PausedBy'}
        cancelledId: {$ref: '#/components/schemas/CancelledId'}
        flow: {$ref: '#/components/schemas/JobFlow'}
        dlqId: {type: [string, 'null'], format: uuid}
    JobChoice:
      type: object
      additionalProperties: false
      properties:
        consumerGroup: {$ref: '#/components/schemas/Name'}
        partition: {$ref: '#/components/schemas/Name'}
        offset: {$ref: '#/components/schemas/JobOffset'}
        createdAt: {$ref: '#/components/schemas/JobCreatedAt'}
    JobCancel:
      type: object
      additionalProperties: false
      properties:
        running: {type: boolean, description: Cancel it even if it runs. Its ack is then refused.}
        consumerGroup: {$ref: '#/components/schemas/Name'}
        partition: {$ref: '#/components/schemas/Name'}
        offset: {$ref: '#/components/schemas/JobOffset'}
        createdAt: {$ref: '#/components/schemas/JobCreatedAt'}
    JobMove:
      type: object
      additionalProperties: false
      if: {type: object}
      then: {oneOf: [{required: [delaySeconds]}, {required: [deliverAt]}]}
      properties:
        delaySeconds: {type: number}
        deliverAt: {$ref: '#/components/schemas/Time'}
        consumerGroup: {$ref: '#/components/schemas/Name'}
        partition: {$ref: '#/components/schemas/Name'}
        offset: {$ref: '#/components/schemas/JobOffset'}
        createdAt: {$ref: '#/components/schemas/JobCreatedAt'}
    JobChange:
      type: object
      required: [success, queue, consumerGroup, transactionId, state, changed]
      properties:
        success: {type: boolean}
        queue: {type: string}
        consumerGroup: {type: [string, 'null'], description: null if the change holds for all groups.}
        transactionId: {type: string}
        state: {$ref: '#/components/schemas/JobState'}
        changed: {type: boolean, description: false if the job was in that state already.}
    GroupOptions:
      type: object
      properties:
        leaseTime: {type: [integer, 'null'], minimum: 1, maximum: 2147483647}
        maxConcurrency: {type: [integer, 'null'], minimum: 0, maximum: 1000000}
        rateLimit: {anyOf: [{$ref: '#/components/schemas/RateLimit'}, {const: false}, {type: 'null'}], description: 'With false, the group has no limit.'}
        retryLimit: {type: [integer, 'null'], minimum: 0, maximum: 2147483647}
        retryMode: {type: [string, 'null'], enum: [inOrder, later, null]}
        retryScope: {type: [string, 'null'], enum: [batch, message, null]}
        retryDelay: {type: [integer, 'null'], minimum: 0, maximum: 2147483647}
        retryBackoff: {type: [integer, 'null'], minimum: 1, maximum: 100}
        retryDelayMax: {type: [integer, 'null'], minimum: 1, maximum: 2147483647}
        maxDeliveries: {type: [integer, 'null'], minimum: 0, maximum: 1000000}
    NotSubscribed:
      type: boolean
      description: Present if the group has only options so far. A list with `queue`, but neither `count` nor `consumerGroup`, leaves it out, because job workers choose their group from that list.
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
        overlap: {type: string, enum: [skip], description: This and the next three fields are present only with skip.}
        skipped: {type: integer}
        lastSkippedAt: {type: [string, 'null'], format: date-time}
        lastSkipReason: {type: [string, 'null']}
        blockedBy:
          type: object
          description: Present while the latest tick was skipped, and the last job waits for a consumer of a group that is not paused.
          properties:
            consumerGroup: {type: [string, 'null'], description: Null if no group reads the queue.}
            explanation: {type: string}
            remedy: {type: string}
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
    ScheduleDefinition:
      type: object
      required: [payload]
      if: {type: object}
      then: {oneOf: [{required: [cron]}, {required: [everySeconds]}]}
      properties:
        cron: {type: string, maxLength: 512, description: 'Five fields, or a name such as @daily. See recipes/delays-and-schedules.md.'}
        timezone: {type: string, description: The tzdata name of the zone in which cron is read. The default is UTC.}
        everySeconds: {type: integer, minimum: 1, maximum: 315360000}
        overlap: {type: string, enum: [allow, skip], description: 'With skip, no tick is pushed while the last one is an unfinished job in any group.'}
        payload: {}
        partition: {$ref: '#/components/schemas/Name', description: The default is Default.}
        headers: {$ref: '#/components/schemas/Headers'}
    QueueFile:
      type: object
      required: [queues]
      properties:
        dryRun: {type: boolean, description: As the parameter of apply}
        queues: {$ref: '#/components/schemas/QueuesByName'}
    QueuesByName:
      type: object
      description: By name
      propertyNames: {$ref: '#/components/schemas/NameOrEmpty'}
      additionalProperties:
        type: object
        properties:
          options: {$ref: '#/components/schemas/QueueOptions'}
          groups:
            type: object
            description: By name, up to 2,000 in a file. A definition takes none.
            propertyNames: {$ref: '#/components/schemas/Name'}
            additionalProperties:
              type: object
              properties:
                options: {$ref: '#/components/schemas/GroupOptions'}
                where: {description: 'Makes it a filtered group, or changes its condition. null or [] removes the condition, and without where it stays.', anyOf: [{$ref: '#/components/schemas/Conditions'}, {type: 'null'}]}
                start: {type: string, enum: [now, all], default: now, description: Only with where. Where a new filtered group starts.}
                conflation: {type: boolean, default: false, description: Only with where. Whether a new filtered group conflates.}
          schedules: {type: object, description: By key, propertyNames: {$ref: '#/components/schemas/Name'}, additionalProperties: {$ref: '#/components/schemas/ScheduleDefinition'}}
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
      if: {type: object}
      then:
        anyOf:
          - {required: [toEnd], properties: {toEnd: {const: true}}, additionalProperties: true}
          - {required: [timestamp], properties: {timestamp: {not: {const: ''}}}, additionalProperties: true}
          - {required: [offset], additionalProperties: true}
      properties:
        toEnd: {type: boolean}
        timestamp: {$ref: '#/components/schemas/Time'}
        offset: {type: integer, minimum: 0, maximum: 9007199254740991, description: 'The next offset that the group receives. Only for one partition, and without toEnd and timestamp.'}
        dryRun: {type: boolean, description: Only count what would be skipped or redelivered.}
    Destination:
      type: object
      properties:
        queue: {$ref: '#/components/schemas/Name'}
        partition: {$ref: '#/components/schemas/Name'}
        onlyFailedGroup: {$ref: '#/components/schemas/OnlyFailedGroup'}
        keepId: {$ref: '#/components/schemas/KeepId'}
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
      if: {type: object}
      then:
        anyOf:
          - {required: [key], properties: {op: {enum: [get, delete]}}, additionalProperties: true}
          - {required: [keys], properties: {op: {enum: [getMany]}}, additionalProperties: true}
          - {required: [prefix], properties: {op: {enum: [getPrefix]}}, additionalProperties: true}
          - {required: [key, expect], properties: {op: {enum: [check]}}, additionalProperties: true}
          - {required: [key, value], properties: {op: {enum: [put]}}, allOf: [{$ref: '#/components/schemas/Expiry'}], additionalProperties: true}
          - {required: [key, value], properties: {op: {enum: [putIfAbsent]}, expect: {const: 0}}, allOf: [{$ref: '#/components/schemas/Expiry'}], additionalProperties: true}
          - {required: [key, delta], properties: {op: {enum: [incr]}, expect: {not: {}}}, allOf: [{$ref: '#/components/schemas/Expiry'}], additionalProperties: true}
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
      if: {type: object}
      then:
        anyOf:
          - {properties: {op: {enum: [get]}}, additionalProperties: true}
          - {required: [ttlSeconds], properties: {op: {enum: [acquire]}}, additionalProperties: true}
          - {required: [ttlSeconds, token], properties: {op: {enum: [renew]}}, additionalProperties: true}
          - {required: [token], properties: {op: {enum: [release]}}, additionalProperties: true}
      properties:
        op: {type: string, enum: [acquire, renew, release, get]}
        name: {type: string, minLength: 1, maxLength: 256, pattern: '^[^\x00-\x1f#]*$'}
        namespace: {type: string, maxLength: 52, pattern: '^([a-z0-9][a-z0-9._-]*)?$', description: Locks of one name in two namespaces are two locks. It must not start with queen-.}
        owner: {type: string, minLength: 1, maxLength: 256, pattern: '^[^\x00-\x1f]*$'}
        ttlSeconds: {$ref: '#/components/schemas/TtlSeconds', description: Required for acquire and renew.}
        limit: {type: integer, minimum: 1, maximum: 1024, description: 'Permits. A call may name 4,096 in all. The default is 1.'}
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
      if: {type: object}
      then:
        anyOf:
          - {properties: {op: {enum: [cancel]}}, additionalProperties: true}
          - {$ref: '#/components/schemas/TimerSetting'}
      properties:
        op: {type: string, enum: [schedule, reschedule, cancel]}
        queue: {$ref: '#/components/schemas/Name'}
        timerKey: {$ref: '#/components/schemas/Name'}
        partition: {$ref: '#/components/schemas/Name', description: The default is Default.}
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
            - {type: [object, array, number, boolean, 'null'], additionalProperties: true, items: {}}
    TransactionTimer:
      type: object
      description: A transaction may name a timer once.
      required: [op, queue]
      if: {type: object}
      then:
        allOf: [{anyOf: [{required: [timerKey]}, {required: [key]}]}]
        anyOf:
          - {properties: {op: {enum: [cancel]}}, additionalProperties: true}
          - {$ref: '#/components/schemas/TimerSetting'}
      properties:
        op: {type: string, enum: [schedule, reschedule, cancel]}
        queue: {$ref: '#/components/schemas/Name'}
        timerKey: {$ref: '#/components/schemas/Name'}
        partition: {$ref: '#/components/schemas/Name', description: The default is Default.}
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
      description: |
        Moves a group's cursor, as a seek does. On a job queue, a position directly after a running job moves nothing. It completes that job and the earlier ones of its lease.
        If the transaction names any leases, that lease must be among them; otherwise the position is a seek. A seek keeps the delivered but unfinished jobs before its offset.
      required: [queue, consumerGroup, offset]
      properties:
        queue: {$ref: '#/components/schemas/Name'}
        consumerGroup: {$ref: '#/components/schemas/Name'}
        partition: {$ref: '#/components/schemas/Name', description: The default is Default.}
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
      description: The tag Ephemeral queues explains each option. In a request, null restores the default.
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
        unread: {type: integer, description: 'Only in the totals of a queue. It equals pending while no group or reader has subscribed, and is 0 otherwise.'}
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
    LastConsumedAt:
      type: [string, 'null']
      format: date-time
      description: The group's last ack that completed a message or made a dead letter. An ack inside a batch counts from that batch's pop. The ack of a job shows within about five seconds.
    AwaitsFirstPop:
      type: boolean
      description: >-
        Present while a group that a pop by namespace or task, or a seek, has subscribed has not popped this queue. It keeps its place and holds retention.
        It counts for the queue's `pending` and `maxSize` only in the ordered partitions where a seek or a position has placed it. Workers, flows and the job routes' default group ignore it.
    EraseCounts:
      type: object
      required: [messages, retries, deadLetters, timers, schedules, outbox, traces, cursors, streamState, jobHistory, dedupRecords]
      properties:
        messages: {type: integer, description: Consumed ones included.}
        retries: {type: integer, description: 'Open retries, replays and running jobs, once for each group.'}
        deadLetters: {type: integer}
        timers: {type: integer, description: 'Timers and delayed pushes, also cancelled and held jobs.'}
        schedules: {type: integer}
        outbox: {type: integer, description: Messages of the SQL outbox that have not reached the log.}
        traces: {type: integer}
        cursors: {type: integer}
        streamState: {type: integer, description: Keys of stream queries.}
        jobHistory: {type: integer, description: Attempts with their results.}
        dedupRecords: {type: integer, description: 'The hashes of a pushed batch count as one, as does a receipt or a key.'}
    EraseReadersLeft:
      type: array
      items: {type: string}
      description: The queues that may keep copies, each after its sources. It omits those that the token does not cover, and is absent if none is left.
    EraseReasons:
      type: object
      description: For each of `readers`, why the erase leaves it. recipes/erasing.md explains the values.
      additionalProperties: {type: string, enum: [repartitioned, shared, stopped, indirect, protected]}
    UnfinishedGroups:
      type: array
      description: The groups that had not finished the messages of a truncation, the furthest behind first. A reader that the token does not cover is left out.
      items:
        type: object
        required: [consumerGroup, messages]
        properties:
          consumerGroup: {type: string}
          reader: {type: string, description: 'The reading queue, if this group is its place in the source.'}
          messages: {type: integer}
    ExpiredUnread:
      type: integer
      description: >-
        Messages that `retentionSeconds`, `maxWaitTimeSeconds`, `retentionBytes` or a forced truncation deleted while they were pending for the group, leased or not. It is absent while it is 0, like `lastExpiredAt`,
        and starts again when the group is deleted. A conflating group counts only the newest message of a partition.
    MessageOffset:
      type: [integer, 'null']
      description: The message's number in its partition. It is null only for a retry or dead letter from 0.4.0 whose partition was gone at the upgrade.
    PayloadExpired:
      type: boolean
      description: Present, as true, if a limit or a truncation had deleted the leased message before it became a dead letter. `data` is then null, and it cannot be replayed.
    GroupReader:
      type: string
      description: Present if the group holds the place of a reading queue, which this names. Such a group has no consumers, and cannot be deleted.
    ReaderObstacle:
      type: [string, 'null']
      description: What holds a reading queue up. It is null if the reader has read everything, or is catching up.
      enum: [full, no_key, unreadable, write_failed, not_copying, push_maintenance, source_paused, group_paused, rate_limit, max_concurrency, delayed, window_buffer, null]
    QueueRoute:
      type: object
      description: Present if the queue reads others, or is read.
      properties:
        from: {type: array, items: {$ref: '#/components/schemas/QueueRouteLink'}, description: 'Its sources, if it has any.'}
        partitionBy: {type: string}
        readers: {type: array, items: {$ref: '#/components/schemas/QueueRouteLink'}, description: 'Its readers, if it has any that the token may see.'}
        holders: {type: array, maxItems: 0, items: {}, description: 'Present with readers. Always empty, because a link is a copy.'}
    ListedRoute:
      type: [object, 'null']
      description: Null unless the queue reads others, or is read by one that the token may see.
      properties:
        from: {type: array, items: {$ref: '#/components/schemas/ListedRouteLink'}}
        partitionBy: {type: string}
        catchingUp: {type: boolean}
        readers: {type: array, items: {$ref: '#/components/schemas/ListedRouteLink'}}
        holders: {type: array, maxItems: 0, items: {}, description: 'Always empty, because a link is a copy.'}
    ListedRouteLink:
      type: object
      properties:
        queue: {type: string}
        where: {type: string, description: Empty without a condition.}
    QueueRouteCounts:
      type: object
      description: Present with route, and has an entry for each of its entries. The counts restart when that condition changes.
      properties:
        from: {type: array, items: {$ref: '#/components/schemas/QueueRouteCount'}}
        readers: {type: array, items: {$ref: '#/components/schemas/QueueRouteCount'}}
    QueueRouteCount:
      type: object
      required: [queue, judged, matched]
      properties:
        queue: {type: string, description: The source or the reader.}
        judged: {type: integer, description: 'The messages that the reader has read. After a seek back, a message counts again.'}
        matched: {type: integer, description: 'Those that met the condition, with or without a copy.'}
    QueueRouteLink:
      type: object
      required: [queue, where, oldestUnconsumedAt, lag, duplicates, obstacle, obstacleDetail]
      properties:
        queue: {type: string, description: The source or the reader.}
        where: {type: [string, 'null']}
        group: {type: string, description: Present if the reader is a filtered group.}
        oldestUnconsumedAt: {type: [string, 'null'], format: date-time, description: When the oldest message that the reader has not read was pushed.}
        lag: {type: integer, description: 'The messages that it has not read, whether or not they match.'}
        duplicates: {type: integer, description: Matches that the reader dropped as duplicates.}
        obstacle: {$ref: '#/components/schemas/ReaderObstacle'}
        obstacleDetail: {type: [string, 'null'], description: The keeper's error. Null if the token may not see the source.}
    Group:
      type: object
      properties:
        name: {type: string}
        reader: {$ref: '#/components/schemas/GroupReader'}
        topics: {type: array, items: {type: string}}
        queueName: {type: string}
        members: {type: integer}
        partitionCursors: {type: integer}
        partitionsWithLag: {type: integer}
        totalLag: {type: integer}
        maxTimeLag: {type: integer}
        expiredUnread: {$ref: '#/components/schemas/ExpiredUnread'}
        lastExpiredAt: {type: string, format: date-time}
        noWorker: {type: boolean, description: 'Present with count=true, while the finding no_worker applies.'}
        state: {type: string}
        storage: {type: string}
        subscriptionMode: {type: [string, 'null']}
        subscriptionTimestamp: {type: [string, 'null'], format: date-time}
        subscriptionCreatedAt: {type: [string, 'null'], format: date-time}
        conflation: {type: boolean}
        paused: {type: boolean, description: Present only when true.}
        queuePaused: {type: boolean, description: Present only when true.}
        filtered: {type: boolean, description: Present only for a filtered group.}
        where: {type: string, description: The condition of a filtered group.}
        awaitsFirstPop: {$ref: '#/components/schemas/AwaitsFirstPop'}
        ownOptions: {$ref: '#/components/schemas/GroupOptions'}
        notSubscribed: {$ref: '#/components/schemas/NotSubscribed'}
