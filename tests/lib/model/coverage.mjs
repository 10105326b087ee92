// The steps and outcomes that a run must contain. A walk that no longer reaches one of them would pass without testing it.
import { BEGINNING_NAMES, FILTERED_STEP_NAMES } from './filtered/steps.mjs';
import { CALLS, WAYS } from './filtered/tenant.mjs';
import { REQUIRED_PAIRS } from './jobs/pairs.mjs';
import { FLOW_KEY_WEIGHTS, JOB_WEIGHTS } from './jobs/walk.mjs';
import { KINDS } from './lists/queues.mjs';
import { LIST_WEIGHTS } from './lists/walk.mjs';
import { RULE_NAMES } from './steps_group.mjs';
import { TRUNCATION_VARIANT } from './steps_truncate.mjs';
import { SUBSCRIPTION_WEIGHTS } from './subscriptions/walk.mjs';
import { FLOW_WEIGHTS, WEIGHTS } from './walk.mjs';

const HOLDS = ['paused', 'group_paused', 'max_concurrency', 'rate_limit'];
const OWN_OPTIONS = [...RULE_NAMES, 'maxConcurrency', 'rateLimit', 'inherited again'];

const CASES = {
    step: Object.keys({ ...WEIGHTS, ...FLOW_WEIGHTS }),
    push: ['duplicate', 'same id after the window', 'same id with dedup off'],
    pop: ['ready', 'leased', 'retry_pause', 'drained', ...HOLDS],
    why: ['ready', 'leased', 'retry_pause', ...HOLDS],
    'waiting poll': ['not held', ...HOLDS],
    rateLimit: ['batch cut', 'part of the window passed', 'all of the window passed'],
    race: ['for places', 'for messages'],
    'pop of several partitions': ['cut by maxConcurrency', 'cut by rateLimit'],
    'own option': OWN_OPTIONS,
    'own limit lifted': ['max_concurrency', 'rate_limit'],
    create: ['kept a pause or limit'],
    schedule: [
        'created', 'unchanged', 'new payload', 'new timing', 'not due', 'tick', 'one tick for several', 'tick with a duplicate id', 'tick into a paused queue',
    ],
    seek: ['skipped', 'redelivered'],
    'dry seek': ['skipped', 'redelivered'],
    clear: ['skipped'],
    'remove group': ['redelivered'],
    'end-lease': ['redelivered', 'no live lease'],
    'dry end-lease': ['redelivered'],
    'dead letter by request': ['skipped', 'redelivered', 'refused'],
    ack: [
        'success', 'success leaseReleased', 'success leaseReleased dlq', 'success noop', 'invalid or expired lease', 'already committed', 'unresolvable',
        'on the same host', 'on another host', 'repeat of a release', 'without a lease id after expiry', 'deleted under its lease',
        'without a lease id behind a nacked message',
        'success leaseReleased redelivers',
    ],
    'nack that nobody holds': ['failed', 'retry', 'dlq', 'beside another failure', 'behind an open message'],
    'old message': ['completed', 'failed', 'retry', 'dlq', 'without a lease id'],
    'repeated id': ['taken for the settled copy', 'taken for the open copy', 'offset of a settled copy', 'offset of a later copy', 'batch cut'],
    transaction: [
        'committed under a lease', 'committed without a lease', 'committed positions under a lease', 'committed positions without a lease',
        'duplicate', 'unresolvable id', 'ack with an ended lease id', 'settled message under a live lease', 'open message outside the named leases',
        'settled messages under a lost required lease', 'open messages under a lost required lease',
        'positions under a lost lease', 'no acks under a lost lease', 'repeat that only acks', 'step of a passed message', 'completion after a nack',
        'settled behind a dead letter', 'result of a message that comes again',
    ],
    extend: ['renewed', 'too late'],
    retry: ['exhausted and dead-lettered', 'exhausted and dropped', 'count restarted for another message', 'pause grew'],
    maxDeliveries: ['single delivery', 'message given up'],
    retention: ['retentionSeconds', 'completedRetentionSeconds', 'maxWaitTimeSeconds', 'failed message deleted', 'expired unread'],
    replay: ['new copy', 'one copy for several dead letters', 'served by an earlier copy', 'copy of a copy'],
};

const TRUNCATION_CASES = {
    step: Object.keys(TRUNCATION_VARIANT.steps),
    truncate: [
        'finished messages', 'forced', 'refused', 'dry run', 'nothing to delete', 'beyond the end', 'inside a segment', 'between segments', 'to the end',
        'inside a segment without hashes', 'through a lease', 'a whole lease', 'a replayed copy', 'dead letters kept',
    ],
    'append after a truncation': ['stored', 'refused', 'stored in an emptied partition'],
    ack: ['deleted under its lease'],
};

const JOB_CASES = {
    step: Object.keys({ ...JOB_WEIGHTS, ...FLOW_KEY_WEIGHTS }),
    'own option': [...OWN_OPTIONS, 'retryMode'],
    'flow added': ['by a push', 'in a transaction', 'from SQL'],
    'flow held': ['by its limit', 'by a cooldown', 'by other jobs', 'by a failure', 'by a delayed step'],
    'flow released': ['with only a key', 'into a place', 'after completed', 'after ended'].flatMap((how) => [how, `${how}, later`]),
    'flow job': ['completed', 'dead', 'cancelled', 'skipped', 'cleared', 'too old', 'open after a failure', 'forgotten',
        'still failed after its retention', 'added again', 'replayed as held', 'rewound after it completed', 'rewound after it failed'],
    'held job': ['run', 'cancel'],
    'job delivered': ['again', 'as a replay', 'cut by a limit', 'after it was given back'],
    'retry delivered': ['again', 'as a replay', 'in the order of replays'],
    'stepped aside': ['nacked', 'unnamed', 'after failures in order'],
    'job ack': ['success', 'success dlq', 'success noop', 'invalid or expired lease', 'already committed', 'repeated nack', 'nack of a waiting job'],
    'transaction with acks': ['committed', 'rejected'],
    'transaction without acks': ['committed', 'rejected'],
    'retries used up': ['dead', 'dropped'],
    expired: ['alone', 'with others'],
    maxDeliveries: ['row given up'],
    extend: ['renewed', 'too late'],
    cancel: ['a new job', 'a job that comes back', 'a retry', 'a retry in order'],
    run: ['a retry'],
    'look-up': ['scheduled', 'ready', 'running', 'retrying', 'completed', 'dead', 'cancelled', 'gone', 'the latest job of an id', 'an earlier job of an id'],
    unique: ['merged', 'stored'].flatMap((result) => ['by a push', 'in a transaction', 'from SQL'].map((way) => `${result} ${way}`)),
    'poll waits for': ['a job', ...HOLDS],
    record: ['kept', 'gone'],
    kill: ['during an ack'],
    seek: ['rows deleted', 'rows kept', 'dead job ended'],
    position: ['completes under a named lease', 'completes under an unnamed lease', 'seek without a lease', 'seek after an expired lease'],
    clear: ['rows deleted'],
    'remove group': ['rows deleted'],
    retention: ['retentionSeconds', 'completedRetentionSeconds', 'maxWaitTimeSeconds', 'row deleted', 'copy deleted', 'expired unread'],
};

const WAKING_CHANGES = ['push', 'pushSeveral', 'complete', 'nack', 'endLease', 'expiry', 'seek', 'resume', 'raiseLimit'];
const onEitherHost = (changes) => changes.flatMap((name) => [`${name} on its host`, `${name} on the other host`]);
const OF_EVERY_WAY = ['the first of several entries with work', 'reached max_concurrency', 'reached rate_limit'];

const LIST_CASES = {
    step: Object.keys(LIST_WEIGHTS),
    pop: [...OF_EVERY_WAY, 'empty'],
    poll: OF_EVERY_WAY,
    next: [...OF_EVERY_WAY, 'empty'],
    ...Object.fromEntries(['pop of a list', 'poll of a list', 'next of a list', 'pop of a namespace', 'poll of a namespace'].map((way) => [way, Object.keys(KINDS)])),
    'passed over': HOLDS,
    namespace: ['several queues in one answer'],
    'list woken': onEitherHost(WAKING_CHANGES),
    'namespace woken': onEitherHost([...WAKING_CHANGES, 'relabel']),
};

const SUBSCRIPTION_CASES = {
    step: Object.keys(SUBSCRIPTION_WEIGHTS),
    'first pop with new': ['after a push', 'after configure', 'after a new label', 'after a seek'],
    'first pop with all': ['after a seek'],
    'group deleted': ['with its labels'],
};

const FILTERED_SUBSCRIPTION_CASES = {
    filtered: ['first pop of an unknown group', 'first pop after a seek', 'first pop after labels', 'pop by labels', 'seek to the start', 'seek to the end'],
};

const SIZE_CASES = {
    retentionBytes: [
        'nothing to delete', 'several partitions', 'partition emptied', 'leased message', 'replayed copy', 'ahead of a reader',
        'spared message', 'spared beyond the limit', 'counted since an earlier step',
    ],
    'append after retentionBytes': ['stored', 'refused', 'stored in an emptied partition'],
    retention: ['expired unread'],
};

const FILTERED_CASES = {
    step: [...FILTERED_STEP_NAMES, 'truncateLog', 'clear', 'setAside'],
    'filtered pop': [...Object.keys(WAYS), 'by namespace', 'over a non-match'],
    filtered: [
        ...Object.keys(CALLS), ...[...BEGINNING_NAMES, 'with dead letters'].map((how) => `made again ${how}`),
        'next of an ack', 'link by name', 'link by partitionId', 'position beyond the end', 'position just after a push', 'seek to a non-match', 'seek back after new',
        'replay to the group', 'replay to all groups', 'dead letters erased', 'matches expired unread',
    ],
};

const named = (cases) => Object.entries(cases).flatMap(([topic, names]) => names.map((name) => `${topic}: ${name}`));
export const REQUIRED_CASES = named(CASES);
export const REQUIRED_FILTERED_CASES = named(FILTERED_CASES);
export const REQUIRED_FILTERED_SUBSCRIPTION_CASES = named(FILTERED_SUBSCRIPTION_CASES);
export const REQUIRED_JOB_CASES = [...named(JOB_CASES), ...REQUIRED_PAIRS];
export const REQUIRED_LIST_CASES = named(LIST_CASES);
export const REQUIRED_SIZE_CASES = named(SIZE_CASES);
export const REQUIRED_SUBSCRIPTION_CASES = named(SUBSCRIPTION_CASES);
export const REQUIRED_TRUNCATION_CASES = named(TRUNCATION_CASES);
