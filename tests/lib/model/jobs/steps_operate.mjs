// The steps of an operator, and the reads that compare the stored state with the model.
import { query } from '../../queen.mjs';
import { Unspecified } from '../ack.mjs';
import { HOUR } from '../options.mjs';
import { RULE_NAMES, setOwnOptions, someChanges } from '../steps_group.mjs';
import { expectLosses } from '../steps_operate.mjs';
import { GROUPS } from '../tenant.mjs';
import { followReleases } from './releases.mjs';
import { listLetters, pop } from './steps_consume.mjs';

const letterText = ({ cursor, body }) => `${cursor.group}/${cursor.log.name} ${body}`;
const listedText = ({ consumerGroup, partition, data }) => `${consumerGroup}/${partition} ${data}`;
const groupPath = (t, group, partition) => `/consumer-groups/${group}/queues/${t.queue}${partition ? `/partitions/${partition}` : ''}`;

function someCursors(t, partitions) {
    const group = t.random.pick(GROUPS), partition = t.random.pick(partitions);
    return { path: groupPath(t, group, partition), cursors: t.model.cursorsOf(group).filter(({ log }) => log.name === (partition ?? log.name)) };
}

export async function configure(t, options) {
    await t.call('POST', '/configure', { queue: t.queue, options });
    Object.assign(t.model.options, options);
    t.history.push(`configure ${JSON.stringify(options)}`);
}

export const changeLeaseScope = (t) => configure(t, { leaseScope: t.random.pick(['message', 'message', 'partition']) });

export function changeRetryMode(t) {
    const retryMode = t.random.pick(['later', 'later', 'inOrder']);
    if (retryMode !== 'later') for (const { rows } of t.model.cursors.filter(({ log }) => log !== t.model.jobs)) rows.refuseMixedOrder();
    return configure(t, { retryMode });
}

/* The times are those of someJobOptions(). No maxDeliveries begins while an ordered batch is under way: the other model knows what follows. */
export function configureGroup(t) {
    const { random, model } = t, flow = random.pick(model.flows);
    const values = {
        leaseTime: random.pick([0.5, 1.5]) * HOUR, retryLimit: 1 + random.below(3), retryScope: 'message', retryMode: random.pick(['later', 'later', 'inOrder']),
        retryDelay: random.pick([0, 500]) * HOUR, retryBackoff: random.pick([1, 3]), retryDelayMax: random.pick([500, 1500]) * HOUR,
        maxDeliveries: model.options.deadLetterQueue ? random.below(3) : 0,
    };
    const changes = someChanges(t, values, [...RULE_NAMES, 'retryMode']), cursors = model.cursorsOf(flow.group);
    if (cursors.some(({ batch }) => batch)) delete changes.maxDeliveries;
    if ('retryMode' in changes && (changes.retryMode ?? model.options.retryMode) !== 'later') {
        for (const { rows } of cursors.filter(({ log }) => log !== model.jobs)) rows.refuseMixedOrder();
    }
    return setOwnOptions(t, flow, changes);
}

/* Low limits, because a round has few deliveries. */
export function limit(t) {
    const maxConcurrency = t.random.pick([1, 1, 2]), rateLimit = { messages: t.random.pick([1, 2, 5]), perSeconds: t.random.pick([0.5, 1.5]) * HOUR };
    const lifted = { maxConcurrency: null, rateLimit: null };
    return configure(t, { ...lifted, ...t.random.pick([{}, {}, {}, { maxConcurrency }, { rateLimit }, { maxConcurrency, rateLimit }]) });
}

export async function seek(t) {
    const { path, cursors } = someCursors(t, [undefined, 'Default', 'named']), hours = t.random.pick([0, 1, 1, 3]);
    const offsetOf = ({ log }) => log.messages.slice(log.start).find(({ offset }) => log.age(offset) < hours * HOUR)?.offset ?? log.end;
    t.model.seek(cursors, hours === 0 ? null : offsetOf);
    const target = hours === 0 ? { toEnd: true } : { timestamp: new Date(Date.now() - (hours - 0.5) * HOUR * 1000) };
    t.expect(`seek ${cursors.map(({ name, next }) => `${name}@${next}`)}, ${hours} h ago`, (await t.call('POST', `${path}/seek`, target)).success, true);
}

export async function clear(t) {
    const partition = t.random.pick([undefined, 'Default', 'named']);
    await settleBeforeDeletion(t);
    t.model.clear(t.model.logs.filter(({ name }) => name === (partition ?? name)));
    t.expect(`clear ${partition ?? 'all'}`, (await t.request('DELETE', `/queues/${t.queue}/clear${query({ partition })}`)).status, 200);
}

/* The group's next pop registers it again. Acks of its former leases would find no cursor. */
export async function removeGroup(t) {
    const flow = t.random.pick(t.model.flows);
    if (t.model.keys.dependsOnHistory) throw new Unspecified('a flow job whose completion in one group may have no record');
    if (t.model.keys.rewinds.some(({ replay }) => replay.cursor.flow !== flow)) throw new Unspecified("a new group beside another's rewound job");
    t.expect(`remove ${flow.group}`, (await t.request('DELETE', groupPath(t, flow.group))).status, 200);
    t.model.removeGroup(flow);
    await followReleases(t);
    flow.isRemoved = false;
    t.model.keys.observe('unseen');
    await pop(t, flow.group, null);
}

export async function endLease(t) {
    const { path, cursors } = someCursors(t, ['Default', 'named']);
    if (cursors.some(({ batch, flow }) => batch && flow.options.maxDeliveries > 0)) throw new Unspecified('a batch that a pop may give up unseen');
    t.expect(`end-lease ${path}`, (await t.call('POST', `${path}/end-lease`, {})).ended, cursors.filter((cursor) => cursor.endLease()).length > 0);
}

/* The plan of a replay does at once what the keeper would do later. */
export async function settleLetters(t) {
    await t.call('POST', '/dlq/replay', { queue: t.queue, dryRun: true });
    t.model.settleLetters();
}

/* The rewound dead letter of a job that has ended counts again if its message is deleted before a keeper has come by. */
export async function settleBeforeDeletion(t) {
    if (t.model.deadLetters.letters.some(({ rewound }) => rewound)) await settleLetters(t);
}

/* A listing has no offsets, so a replay by id skips dead letters that look alike. */
export async function replay(t) {
    await settleLetters(t);
    const letters = t.model.deadLetters.letters.filter(({ body }) => body), letter = t.random.pick(letters);
    if (!letter) return false;
    const { group } = letter.cursor, listed = (await listLetters(t)).filter((one) => listedText(one) === letterText(letter));
    const byId = listed.length === 1 && t.random.chance(0.7);
    const chosen = byId ? [letter] : letters.filter(({ cursor }) => cursor.group === group);
    // The model does not follow the id of a dead copy.
    const keepsIds = !byId && chosen.every(({ cursor, message }) => !cursor.rows.renamed.has(message.offset));
    t.model.replay(chosen, keepsIds);
    const answer = await (byId ? t.request('POST', `/dlq/${listed[0].id}/replay`, { onlyFailedGroup: true })
        : t.request('POST', '/dlq/replay', { queue: t.queue, consumerGroup: group, ...!keepsIds && { keepId: false } }));
    t.expect(`replay ${byId ? letterText(letter) : group}`, answer.status, 200);
}

export async function inspect(t) {
    await settleLetters(t);
    t.expect('dead letters', (await listLetters(t)).map(listedText).sort(), t.model.deadLetters.letters.map(letterText).sort());
    await expectLosses(t);
}
