// A request for every SQS action, and callers with tokens, for the tests of who may do what.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { checkout } from './instance.mjs';
import { FIFO, HOUR, SqsQueue } from './sqs_queue.mjs';
import { bearer, SECRET, sign } from './tokens.mjs';

/* The tests set up many tenants at once, which a slow machine must not refuse. */
export const WITH_TOKENS = { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant', QUEEN_ADMIT_WAIT_MS: '50000' };
export const ENCODINGS = ['json', 'query'];
/* The names of a standard queue and a FIFO queue. */
export const QUEUES = ['orders', 'orders.fifo'];

export const ROLES = ['read-only', 'write-only', 'read-write', 'admin'];
const READERS = ['read-only', 'read-write', 'admin'], WRITERS = ['write-only', 'read-write', 'admin'], CONSUMERS = ['read-write', 'admin'], ADMINS = ['admin'];

const message = ({ name }) => ({ MessageBody: 'new', MessageGroupId: name.endsWith('.fifo') ? 'n' : undefined });
const deletion = ({ ReceiptHandle }) => ({ ReceiptHandle });
const release = ({ ReceiptHandle }) => ({ ReceiptHandle, VisibilityTimeout: 0 });
const onQueue = (fields = () => ({})) => (q) => ({ QueueUrl: q.QueueUrl, ...fields(q) });
const batchOf = (fields) => onQueue((q) => ({ Entries: [{ Id: 'a', ...fields(q) }] }));
const unsupported = { roles: ROLES, input: onQueue(), unsupported: true };

/* input: for a result of furnish(). changes: stateOf() shows its effect. settles: it takes a receipt handle. audit: the message of its line. */
export const CASES = {
    SendMessage: { roles: WRITERS, input: onQueue(message), changes: true },
    SendMessageBatch: { roles: WRITERS, input: batchOf(message), changes: true },
    ReceiveMessage: { roles: CONSUMERS, input: onQueue(), changes: true },
    DeleteMessage: { roles: CONSUMERS, input: onQueue(deletion), changes: true, settles: true },
    DeleteMessageBatch: { roles: CONSUMERS, input: batchOf(deletion), changes: true, settles: true },
    ChangeMessageVisibility: { roles: CONSUMERS, input: onQueue(release), changes: true, settles: true },
    ChangeMessageVisibilityBatch: { roles: CONSUMERS, input: batchOf(release), changes: true, settles: true },
    GetQueueUrl: { roles: ROLES, input: ({ name }) => ({ QueueName: name }) },
    GetQueueAttributes: { roles: ROLES, input: onQueue(() => ({ AttributeNames: ['All'] })) },
    ListQueues: { roles: ROLES, input: () => ({}) },
    ListDeadLetterSourceQueues: { roles: READERS, input: onQueue() },
    ListQueueTags: { roles: READERS, input: onQueue() },
    CreateQueue: { roles: CONSUMERS, input: () => ({ QueueName: 'new.fifo', Attributes: FIFO }), changes: true, audit: 'queue.configure' },
    SetQueueAttributes: { roles: CONSUMERS, input: onQueue(() => ({ Attributes: { VisibilityTimeout: '7' } })), changes: true, audit: 'queue.configure' },
    TagQueue: { roles: CONSUMERS, input: onQueue(() => ({ Tags: { added: '1' } })), changes: true, audit: 'queue.configure' },
    UntagQueue: { roles: CONSUMERS, input: onQueue(() => ({ TagKeys: ['mark'] })), changes: true, audit: 'queue.configure' },
    PurgeQueue: { roles: ADMINS, input: onQueue(), changes: true, audit: 'queue.clear' },
    DeleteQueue: { roles: ADMINS, input: onQueue(), changes: true, audit: 'queue.delete' },
    AddPermission: unsupported,
    RemovePermission: unsupported,
    StartMessageMoveTask: unsupported,
    CancelMessageMoveTask: unsupported,
    ListMessageMoveTasks: unsupported,
};

/* [action, case] for each action that the broker supports. */
export const SUPPORTED = Object.entries(CASES).filter(([, { unsupported: left }]) => !left);

export const actionsInSource = () =>
    [...fs.readFileSync(`${checkout}/app/worker/sqs/actions.c`, 'utf8').matchAll(/^\s+\w+\(([A-Z]\w+)[,)]/gm)].map(([, name]) => name);

export const arnOf = (name, account = '000000000000') => `arn:aws:sqs:us-east-1:${account}:${encodeURIComponent(name)}`;
export const redriveTo = (deadLetterTargetArn) => ({ RedrivePolicy: JSON.stringify({ deadLetterTargetArn, maxReceiveCount: 1 }) });

/* A client with a token; without claims, of the admin of a new tenant. native() posts to a native route with that token. */
export async function callerOf(context, claims) {
    const all = { role: 'admin', sub: 'alice', tenant: randomUUID(), ...claims }, token = await sign(all);
    return Object.assign(context.sqs.with({ token }), {
        token,
        tenant: all.tenant,
        as: (more) => callerOf(context, { ...all, ...more }),
        native: (route, body) => context.queen.post(`/api/v1/${route}`, body, bearer(token)),
    });
}

export async function createQueue(sqs, name, attributes, tags) {
    await sqs.ok('CreateQueue', { QueueName: name, Attributes: { VisibilityTimeout: `${HOUR}`, ...name.endsWith('.fifo') && FIFO, ...attributes }, tags });
    return new SqsQueue(sqs, name);
}

/* A queue with one message in flight and one visible. Its mark is in both bodies and in a tag. */
export async function furnish(sqs, name = 'orders.fifo') {
    const mark = randomUUID(), queue = await createQueue(sqs, name, {}, { mark });
    await queue.send(`a${mark}`, `b${mark}`);
    const [{ ReceiptHandle }] = await queue.receive({ MaxNumberOfMessages: 1 });
    return Object.assign(queue, { mark, ReceiptHandle });
}

/* The attributes, counts and tags of all the caller's queues. */
export async function stateOf(sqs) {
    const { QueueUrls = [] } = await sqs.ok('ListQueues');
    return Promise.all(QueueUrls.map(async (QueueUrl) =>
        ({ ...await sqs.ok('GetQueueAttributes', { QueueUrl, AttributeNames: ['All'] }), ...await sqs.ok('ListQueueTags', { QueueUrl }) })));
}

/* Runs the work, which must leave the caller's queues as they are. */
export async function assertUnchanged(sqs, work) {
    const before = await stateOf(sqs);
    await work();
    assert.deepEqual(await stateOf(sqs), before);
}

/* The name of the error of a request, or of its one entry; otherwise 'ok'. It is the same in both encodings. */
export function outcomeOf({ status, code, json, text }) {
    const name = code ?? json?.Failed?.[0]?.Code ?? /<Code>(.*?)<\/Code>/.exec(text)?.[1] ?? (status === 200 ? 'ok' : text);
    return name.replace('AWS.SimpleQueueService.', '').replace('NonExistentQueue', 'QueueDoesNotExist');
}
