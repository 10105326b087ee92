// The steps of producers. Each takes a Tenant, and returns false if it had nothing to do.
import { outboxIsEmpty } from '../../internals/outbox.mjs';
import { until } from '../../wait.mjs';
import { HOUR } from '../options.mjs';
import { pushItem } from '../steps_deliver.mjs';
import { followReleases } from './releases.mjs';

/** @typedef {import('../tenant.mjs').Tenant} Tenant */
/** @typedef {{log: import('../log.mjs').Log, id: string, body: string}} Message */

/** @param {Tenant} t @returns {Message} */
export function someMessage(t, log = t.random.chance(0.3) ? t.model.named : t.model.jobs) {
    return { log: t.model.target(log), id: `m${++t.lastBody}`, body: `b${t.lastBody}` };
}

/**
 * Whether maxSize has refused a request, which it may only do to one that does not fit.
 * @param {Tenant} t @param {{status: number}} answer @param {number} items @param {number} stored those that are no duplicates
 */
export function wasRefused(t, { status }, items, stored) {
    const { maxSize } = t.model.options, { least, most } = t.model.size, refused = status === 429;
    if (!maxSize) return false;
    t.expect(`${items} items beside ${least} to ${most} messages are refused`, refused, refused ? most + items > maxSize : stored > 0 && least + stored > maxSize);
    if (refused) t.model.saw('maxSize: refused');
    return refused;
}

/** @param {Tenant} t */
export async function push(t, messages = Array.from({ length: 1 + t.random.below(6) }, () => someMessage(t))) {
    const answer = await t.request('POST', '/push', { items: messages.map((message) => pushItem(t, message)) });
    if (wasRefused(t, answer, messages.length, messages.filter(({ log, id }) => !log.isDuplicate(id)).length)) return;
    t.expect(`push [${messages.map(({ log, id }) => `${t.model.logs.indexOf(log)}:${id}`)}]`,
        answer.status === 201 ? answer.json.map((/** @type {{status: string}} */ item) => item.status) : answer.text, t.model.push(messages));
}

/** @param {Tenant} t */
export function pushAgain(t) {
    const log = t.model.target(t.model.jobs), message = log.messages.at(-1);
    return log.isDuplicate(message.id) && push(t, [{ ...message, log }]);
}

/** The id of an earlier job, after its dedup window. A key or schedule would take the new job for its own. @param {Tenant} t */
export function reuseId(t) {
    const { jobs: log, firstJob, keyed, ticked } = t.model, message = someMessage(t, log);
    const free = log.messages.slice(firstJob).filter(({ id }) => !log.isDuplicate(id) && !t.model.keys.hasReplay(id) && id !== keyed?.id && id !== ticked?.id);
    return message.log === log && free.length > 0 && push(t, [{ ...message, id: t.random.pick(free.slice(-20)).id }]);
}

/** @param {Tenant} t */
export async function pushDelayed(t) {
    if (t.model.scheduled) return false;
    const message = someMessage(t), answer = await t.request('POST', '/push', { items: [{ ...pushItem(t, message), delaySeconds: HOUR / 2 }] });
    if (wasRefused(t, answer, 1, 0)) return false;
    t.expect(`delayed push ${message.id}`, answer.json[0]?.status, 'queued');
    t.model.scheduled = message;
}

/** @param {Tenant} t @param {string} id */
const awaitTimer = (t, id) => until(async () => (await t.call('GET', `/timers/${t.queue}`)).rows.every((/** @type {{txn: string}} */ row) => row.txn !== id),
    'the delayed push is stored');

/** Follows what the keepers store after hours have passed. @param {Tenant} t */
export async function awaitDelayed(t) {
    const { model } = t;
    if (model.scheduled) await awaitTimer(t, model.scheduled.id);
    if (model.scheduled?.log === model.named) model.fire();
    await followReleases(t, model.scheduled);
    model.scheduled = null;
}

/** Resolves when the broker has stored or merged the push. @param {Tenant} t @param {Message} message @param {string} [key] */
export async function sendFromSql(t, { log, id, body }, key) {
    const { instance } = t.walk.hosts[0], tenant = t.headers['x-queen-tenant'], name = key ? 'push_unique' : 'push';
    await instance.psql(`select queen.${name}${tenant ? `_as('${tenant}', ` : '('}'${t.queue}', '${key ?? log.name}', to_jsonb('${body}'::text), '${id}')`);
    await until(() => outboxIsEmpty(instance), 'the outbox is empty');
    if (key) await awaitTimer(t, id);
    t.history.push(`queen.${name} ${t.model.logs.indexOf(log)}:${id}`);
}

/** @param {Tenant} t */
export async function pushFromSql(t) {
    const message = someMessage(t);
    await sendFromSql(t, message);
    t.model.push([message]);
}
