// The model of the deliveries that a message gets beyond maxDeliveries. The walks skip the wait for a turn, which follows the real clock.
import { Unspecified } from './ack.mjs';

/** @typedef {import('./cursor.mjs').Cursor} Cursor */

export const MOST_REPRIEVES = 3;

/**
 * Whether the cursor's next message is in an open lease, or was in an expired one.
 * @param {Cursor} cursor
 */
const isOut = ({ batch, expired, next }) => batch?.end > next || expired.some(({ from, end }) => from <= next && next < end);

/** @param {Cursor} cursor */
const companyOf = (cursor) => cursor.queue.cursorsOf(cursor.group).filter((other) => other !== cursor && isOut(other) && other.state !== 'retry_pause');

/**
 * Whether the next pop may judge the cursor's head. The verdict then depends on the order of concurrent pops.
 * @param {Cursor} cursor
 */
export function mayBeJudged(cursor) {
    const { maxDeliveries } = cursor.flow.options;
    const judged = maxDeliveries > 1 && cursor.state === 'ready' && cursor.batch !== null && cursor.expiries.alone + 1 >= maxDeliveries;
    if (judged && companyOf(cursor).some(({ next, log }) => next < log.start)) throw new Unspecified('company whose messages were deleted');
    return judged;
}

/**
 * Judges a head that has used up its deliveries, and returns whether it gets another one.
 * @param {Cursor} cursor
 */
export function reprieve(cursor) {
    const { queue, flow, expiries: { reprieves } } = cursor;
    if (flow.options.maxDeliveries === 1) return false;
    const followsCrash = flow.crashedAt > cursor.changedAt;
    const hadCompany = followsCrash || companyOf(cursor).length > 0;
    if (reprieves > 0 ? hadCompany || reprieves === MOST_REPRIEVES : hadCompany && !followsCrash) flow.crashedAt = queue.nextEvent();
    if (!hadCompany || reprieves === MOST_REPRIEVES) return false;
    queue.saw('maxDeliveries: message reprieved');
    cursor.expiries = { ...cursor.expiries, reprieves: reprieves + 1 };
    return true;
}
