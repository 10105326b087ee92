// The steps that give a group options of its own, and take them away.
import { HOUR, someLimits, someOptions } from './options.mjs';

/** @typedef {import('./tenant.mjs').Tenant} Tenant */
/** @typedef {import('./flow.mjs').Flow} Flow */

export const RULE_NAMES = ['leaseTime', 'retryLimit', 'retryScope', 'retryDelay', 'retryBackoff', 'retryDelayMax', 'maxDeliveries'];

/**
 * @param {Tenant} t
 * @param {Flow} flow
 * @param {Record<string, unknown>} options null inherits again
 */
export async function setOwnOptions(t, flow, options) {
    const answer = await t.call('POST', `/consumer-groups/${flow.group}/queues/${t.queue}/configure`, { options });
    for (const [name, value] of Object.entries(options)) {
        if (value !== null) t.model.saw(`own option: ${name}`);
        else if (name in flow.own) t.model.saw('own option: inherited again');
    }
    flow.own = Object.fromEntries(Object.entries({ ...flow.own, ...options }).filter(([, value]) => value !== null));
    t.expect(`configure ${flow.group} ${JSON.stringify(options)}`, answer.ownOptions, flow.own);
}

/**
 * Of these options, some get their value, some are inherited again, and the others stay.
 * @param {Tenant} t
 * @param {Record<string, unknown>} values
 * @param {string[]} names
 */
export function someChanges({ random }, values, names) {
    return Object.fromEntries(names.filter(() => random.chance(0.6)).map((name) => [name, random.chance(0.6) ? values[name] : null]));
}

/** @param {Tenant} t */
export function configureGroup(t) {
    const values = { ...someOptions(t.random, t.random.below(7)), retryDelayMax: t.random.pick([2, 3]) * HOUR * 1000 };
    return setOwnOptions(t, t.random.pick(t.model.flows), someChanges(t, values, RULE_NAMES));
}

/** @param {Tenant} t */
export function limitGroup(t) {
    const limits = someLimits(t.random);
    if (limits.rateLimit === null && t.random.chance(0.5)) limits.rateLimit = false;
    return setOwnOptions(t, t.random.pick(t.model.flows), limits);
}
