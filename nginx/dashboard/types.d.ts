// The parts of the API's answers that the dashboard reads, and what TypeScript's libraries lack.
declare namespace Api {
    interface Caller {
        authenticated: boolean; subject: string | null; role: 'admin' | 'read-write' | 'read-only' | 'write-only';
        operator: boolean; seesHosts: boolean; confined: boolean; tenant: string | null; mayChooseTenant: boolean; grants?: Grant[];
    }
    interface Grant { queue?: string; kv?: string; timers?: string; partition?: string; group?: string; key?: string; ops: string[] }
    interface Block { sub: string; reason: string | null; createdAt: string; createdBy: string | null; endsAt: string | null }
    interface Suspension {
        tenant: string; reason: string | null; createdAt: string; createdBy: string | null;
        waitingFor: { host: string; instance: string; lastSeenAt: string; away: boolean }[];
    }
    interface Load { total: number; pending: number; processing: number; deadLetter: number }
    interface Activity {
        timestamp: string; queues: number; partitions: number; pushed: number; consumed: number;
        pending: number; processing: number; deadLetters: number; waitingPolls: number;
        minutes: { minute: string; pushedPerSecond: number; consumedPerSecond: number; pending: number | null; processing: number | null }[];
    }
    interface Health { database: string; schema: string; connections?: string; workers: string; flusher: string; keeper: string; storage: string; draining?: boolean }
    interface Finding { state: string; queue: string | null; consumerGroup: string | null; count: number | null; oldestSeconds: number | null; flowKey?: string; reader?: string; obstacle?: string }
    interface Lease { partition: string; consumerGroup: string; holder: string | null; messages: number; ageSeconds: number; expiresAt: string; kind?: 'job'; partitionId?: string; reader?: string }
    interface Leases { leases: Lease[]; total: number }
    interface Rate { messages: number; perSeconds: number }
    interface Limits { paused?: boolean; maxConcurrency?: number | null; rateLimit?: Rate | null }
    interface Option {
        name: string; type: 'integer' | 'boolean' | 'string' | 'choice' | 'rate'; format?: 'sources'; default: unknown; section: string; description: string;
        min?: number; max?: number; unit?: string; choices?: string[]; needsOption?: string; jobsDefault?: Option['default'];
        perGroup?: boolean; inherits?: boolean;
    }
    interface QueueRow extends Limits {
        id: string; name: string; partitions: number; retainedBytes: number; messages: Load; oldestSeconds: number | null;
        pushed: number; consumed: number; waitingPolls: number; leases: number; oldestLeaseSeconds: number; noWorker?: boolean;
    }
    interface QueueList { queues: QueueRow[]; total: number; timestamp: string }
    interface Queue { totals: Load; held?: number; retainedBytes: number; options: Limits & Record<string, unknown>; route?: Route; routeCounts?: RouteCounts; groupOptions?: Record<string, GroupOptions> }
    type GroupOptions = Record<string, unknown>;
    type Source = string | { queue: string; where: string };
    interface Route { from?: RouteLink[]; partitionBy?: string; readers?: RouteLink[] }
    interface RouteCount { group?: string; queue: string; judged: number; matched: number }
    interface RouteCounts { from?: RouteCount[]; readers?: RouteCount[] }
    interface RouteLink {
        group?: string; queue: string; where: string | null; oldestUnconsumedAt: string | null; lag: number; duplicates: number;
        obstacle: string | null; obstacleDetail: string | null;
    }
    interface ReaderFinding {
        state: string; explanation: string; remedy: string; reader: string; source: string; groups: string[];
        obstacle?: string | null; seek?: { partition: string; offset: number };
    }
    interface Partition { name: string; lastWriteAt: string | null; messages: Load; oldestSeconds: number | null }
    interface Group {
        filtered?: boolean; where?: string;
        name: string; queueName: string; partitionCursors: number; partitionsWithLag: number;
        totalLag: number | null; maxTimeLag: number | null; subscriptionMode: string | null; paused?: boolean; queuePaused?: boolean; noWorker?: boolean;
        expiredUnread?: number; lastExpiredAt?: string; reader?: string; awaitsFirstPop?: boolean; ownOptions?: GroupOptions; notSubscribed?: boolean;
    }
    interface LagPoint { timestamp: string; totalLag: number; maxTimeLag: number }
    interface GroupProgress extends LagPoint {
        consumerGroup: string; queueName: string; paused: boolean; queuePaused: boolean; partitionsWithLag: number; partitionCount: number;
        lastPopAt: string | null; lastAckAt: string | null; waitingPolls: number; expiredUnread?: number; partitions: GroupPartition[]; hasMore: boolean; reader?: string;
        awaitsFirstPop?: boolean; options: GroupOptions; ownOptions?: GroupOptions; notSubscribed?: boolean; where?: string;
    }
    interface GroupPartition {
        partition: string; partitionId: string; jobs: boolean; cursor: number | null; highWatermark: number; offsetLag: number | null; timeLagSeconds: number | null;
        lastConsumedAt: string | null; lease: { holder: string | null; messages: number; acquiredAt: string; expiresAt: string } | null;
        logStartOffset: number; state: string | null; failing: boolean; deliveredSingly: boolean; attempts: number; lastError: Cursor['lastError'];
    }
    interface Why {
        pending: number; deadLetters: number; maintenance: { push: boolean; pop: boolean };
        heldBackBy: string | null; groups: WhyGroup[]; total: number; partitions: Cursor[]; causes: Cause[];
        maxDeliveries: number | null; findings: { state: string; explanation: string; remedy: string; consumerGroup?: string | null; flowKey?: string; schedules?: string[]; queue?: string | null }[];
        schedules: { count: number; capped: boolean; paused: number; nextAt: string | null; overdue: number };
    }
    interface WhyGroup {
        ownOptions?: Record<string, unknown>;
        name: string; pending: number; leases: number; lastActiveAt: string | null; holdsBack: number; holdsRetention: boolean;
        paused: boolean; idle: boolean; redeliveredIfRemoved: number; skippedIfRemoved: number; removalExact: boolean; awaitsFirstPop?: boolean; filtered?: boolean;
    }
    interface Cause { cause: string; total: number; pending: number; groups: string[] }
    interface Suspects { from: number; to: number; offsets?: number[]; otherPartitions: number; headOnly: boolean }
    interface Cursor {
        partition: string; partitionId: string; consumerGroup: string; state: string; explanation: string; remedy: string;
        cause?: string; kind?: 'job' | 'retry'; pending: number; oldestSeconds: number | null; attempts: number; retriesUsed: number; retryLimit: number;
        holder: string | null; leasedUntil: string | null; pausedUntil: string | null; delayedUntil: string | null; limitedUntil: string | null;
        expiries: number; batchSize: number; suspects: Suspects | null; lastError: { error: string; at: string; offset: number } | null;
        head: { offset: number; transactionId: string | null; data: unknown } | null; failing?: Cursor['head']; reader?: string; filtered?: boolean;
    }
    interface Message {
        id: string; transactionId: string | null; partitionId: string; queue: string; partition: string; offset: number | null; status: string;
        createdAt: string; traceId: string | null; producerSub: string | null; errorMessage?: string | null; attempts?: number; nextRetryAt?: string;
        payloadAvailable: boolean; data: unknown; headers?: object; replayOf?: { id: string; transactionId: string };
        consumerGroups?: { name: string; consumed: boolean; state?: string; leaseExpiresAt: string | null }[];
        lastErrors?: { consumerGroup: string; error: string }[];
    }
    interface JobStatus {
        consumerGroup?: string | null; state: string; attempts: number | null; lastError: string | null;
        runAt: string | null; startedAt: string | null; failedAt: string | null; cancelledAt: string | null; reason?: string | null;
        endedAt?: string | null; durationMs?: number | null; canCancel?: boolean; pausedBy?: string; cancelledId?: string; flow?: JobFlow; worker?: WorkerName; holder?: string | null;
    }
    interface JobFlow { key: string; concurrency?: number; cooldownSeconds?: number; after?: string; waitsFor?: string; inCooldown?: boolean }
    interface FlowJob extends Job { queue: string }
    interface Flow { scheduled?: number; held: number; open: number; failed: number; atLeast: string[]; jobs: FlowJob[]; nextAfter: string | null }
    interface WorkerName { id: string; host: string; pid: number }
    interface Worker extends WorkerName {
        kind: string; state: string; queues: string[]; consumerGroups: (string | null)[]; concurrency: number; running: number;
        startedAt: string; lastSeenAt: string; lastSeenSeconds: number; stuckQueues?: string[];
    }
    interface Attempt { startedAt: string | null; endedAt: string | null; outcome: string; error: string | null }
    interface Job extends JobStatus, Pick<Message, 'transactionId' | 'partition' | 'data' | 'headers' | 'replayOf' | 'traceId' | 'producerSub'> {
        id: string | null; partitionId: string | null; offset: number | null; createdAt: string | null; groups?: JobStatus[];
        history?: Attempt[]; result?: unknown; resultDropped?: boolean; resultError?: string; progress?: unknown; progressError?: string;
    }
    interface Jobs {
        consumerGroup: string | null; consumerGroups: string[]; counts: Record<string, number | null>; atLeast?: string[]; jobs: Job[]; nextAfter: string | null; hasPartitions?: boolean;
    }
    interface JobPlace { queue: string; consumerGroup: string; partition: string; offset: number; transactionId: string | null }
    interface RunningJob extends JobPlace { attempts: number; startedAt: string; progress: unknown; progressError?: string; data: unknown; dataOmitted?: boolean; worker?: WorkerName; holder?: string | null }
    interface JobError extends JobPlace { cause: string; retrying: number; dead: number; dropped: number; atLeast: string[]; lastError: string | null; lastFailedAt: string }
    interface JobOverview {
        sampleSize: number; minutes: { minute: string; completed: number; failed: number }[];
        running: RunningJob[]; runningTotal: number; runningSampled: boolean; errors: JobError[]; errorsTotal: number; errorsSampled: boolean;
        queues: { queue: string; consumerGroup: string | null; counts: Record<string, number> | null; noWorker?: boolean; pausedBy?: string; trouble?: string[] }[];
        queuesTotal: number;
    }
    interface Fetched { offset: number; transactionId: string; payload: unknown }
    interface HitTimer { state: string; runAt: string | null; isJob: boolean; timerKey?: string; consumerGroup?: string; cancelledId?: string }
    interface Hit {
        id: string | null; offset: number | null; timer?: HitTimer; inReplay?: boolean;
        queue: string; partition: string; partitionId: string | null; transactionId: string | null; createdAt: string; data: unknown;
        inLog: boolean; dataOmitted?: boolean; dataBytes?: number; decryptionError?: string;
        groups: { name: string; state: string; reason?: string | null }[]; moreGroups: boolean;
    }
    interface SearchStep {
        messages: Hit[]; next: string | null;
        progress: { scanned: number; total: number; counting: boolean }; unreadable: { encrypted: number; damaged: number };
    }
    interface Schedule {
        queue: string; key: string; cron: string | null; timezone: string | null; everySeconds: number | null;
        overlap?: 'skip'; skipped?: number; lastSkipReason?: string | null; blockedBy?: { explanation: string; remedy: string };
        partition: string; payload: unknown; headers: object | null; next: string[]; lastFiredAt: string | null;
        paused?: boolean; overdueSince: string | null; lastError: string | null; decryptionError?: string;
    }
    interface TraceName { trace_name: string; trace_count: number; message_count: number; last_seen: string }
    interface Trace { event_type: string; data: unknown; consumer_group: string | null; created_at: string; trace_names: string[]; queue_name?: string }
    interface NamedTrace extends Trace { transaction_id: string; partition_id: string; queue_name: string }
    interface DeadLetter {
        id: string; transactionId: string | null; partitionId: string; queue: string; partition: string; offset: number | null;
        consumerGroup: string; errorMessage: string | null; failedAt: string; data: unknown;
        payloadAvailable?: boolean; payloadExpired?: boolean;
    }
    interface Reason { queue: string; reason: string; cause?: string; variants?: number; count: number; firstFailedAt: string; lastFailedAt: string }
    interface Replay { replayed: number; remaining: number; unreadable: number; expired?: number; withoutGroup?: number; to: string; next?: string; groups: string[] }
    interface LeaseEnd extends Effects { ended: boolean; exhausted?: { outcome: 'dead_letter' | 'dropped'; certain: boolean } }
    interface Effects { skipped: number; redelivered: number }
    interface SeekPlan extends Effects { partitions: number; leases: number; targetOffset?: number }
    interface Timer {
        queue: string; timerKey: string; partition: string; deliverAt: string; lastError: string | null;
        transactionId?: string | null; consumerGroup?: string | null; partitionId?: string; offset?: number;
    }
    interface Entry { key: string; value: unknown; version: number; expiresAt: string | null; updatedAt: string; expired: boolean }
    interface Host {
        maintenance: { push: boolean; pop: boolean }; spoolEnabled?: boolean; counters: Record<string, number>;
        slots: { kind: string; pid: number; alive: boolean; uptimeMs: number }[];
    }
    interface Database {
        database: string; tableSizes: { table: string; totalBytes: number; indexBytes: number }[];
        databaseCache: { hitRatio: number | null; commits: number; deadlocks: number; connections: number };
    }
}

interface Window { Chart?: typeof import('chart.js').Chart }

interface JSON {
    parse(text: string, reviver: (this: object, key: string, value: unknown, context: { source?: string }) => unknown): any;
    rawJSON(text: string): object;
}
