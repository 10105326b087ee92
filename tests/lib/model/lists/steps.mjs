// The steps that pop. Each takes a Tenant, and returns false if it had nothing to do.
import { quiet } from '../../quiet.mjs';
import { sleep } from '../../wait.mjs';
import { WAIT } from '../steps_deliver.mjs';
import { stepNames } from '../walk.mjs';
import { CHANGES, pushTo, settle } from './changes.mjs';
import { allEntries, expectAnswer, knownEntries, nameOf, popText, sendPop, someList, somePop, withWork } from './pops.mjs';
import { cursorsOf, flowOf } from './queues.mjs';

const CHANGE_NAMES = stepNames({
    push: 6, pushSeveral: 3, complete: 6, nack: 3, endLease: 5, seek: 3, skipBacklog: 2, pause: 2, resume: 12, limit: 2, raiseLimit: 6, relabel: 2,
});

// The bound on the wait of a ready message: so many times, a fallback interval passes and both hosts do all that they can.
// A slow machine lengthens it, and so cannot fail it. Where the fallback poll is off, a second stands for its interval.
const BOUND_INTERVALS = 3;
const LONGEST_INTERVAL_MS = 1000;
const PUSHES_IN_A_ROW = 5;

/** Changes the queue of one of these entries, and resolves to the name of the change. */
async function changeOneOf(t, entries) {
    for (;;) {
        const name = t.random.pick(CHANGE_NAMES);
        if (await CHANGES[name](t, t.random.pick(entries)) !== false) return name;
    }
}

export const change = (t) => changeOneOf(t, allEntries(t));

/** Without wait, the answer is PostgreSQL's. */
export async function popAtOnce(t, pop = somePop(t)) {
    const { host } = t.walk;
    expectAnswer(t, { ...pop, way: 'pop', host }, await sendPop(t, pop, host), withWork(pop));
}

/** The pop may run beside its ack, so it may pass over work that the ack releases, but it must not be empty then. */
export async function ackWithNext(t) {
    const pop = { ...someList(t), way: 'next', host: t.walk.host };
    if (t.random.chance(0.5)) await drain(t, pop);
    if (t.random.chance(0.5)) await changeOneOf(t, pop.entries);
    const cursor = t.random.pick(t.model.queues.flatMap(({ cursors }) => cursors).filter(({ liveLease }) => liveLease));
    if (!cursor) return false;
    const known = knownEntries(t, pop, pop.host), due = withWork(pop).filter((entry) => known.includes(entry));
    const answer = await settle(t, cursor, t.random.pick(['completed', 'completed', 'retry']), pop.body);
    expectAnswer(t, pop, answer, answer ? due : withWork(pop).filter((entry) => known.includes(entry)));
}

/** isAlone: no other poll takes work, so its order is certain. */
function startPoll(t, pop, host, isAlone = true) {
    const poll = { ...pop, way: 'poll', host, due: isAlone ? withWork({ ...pop, entries: knownEntries(t, pop, host) }) : [] };
    poll.answered = sendPop(t, pop, host, WAIT).then((answer) => Object.assign(poll, { answer }));
    poll.answered.catch(() => {}); // reported by nextAnswer(), unless another request fails first
    return poll;
}

/** Resolves to the first of these polls that is answered, or to undefined if the bound has passed. */
async function nextAnswer({ walk }, polls) {
    let first;
    const answered = Promise.race(polls.map((poll) => poll.answered)).then((one) => { first = one; });
    for (let i = 0; i < BOUND_INTERVALS && !first; i++) {
        await Promise.race([answered, sleep(Math.min(walk.fallbackMs, LONGEST_INTERVAL_MS), undefined, { ref: false })]);
        if (!first) await quiet(...walk.hosts.map(({ instance }) => instance));
    }
    return first;
}

/** Gives polls time to park. The result is the same if they have not. */
const letPark = () => sleep(15);

/** Changes the polls' queues until each poll has had work and was answered. cause: of the work that there is now, if the polls waited for it. */
async function servePolls(t, polls, cause) {
    while (polls.length > 0) {
        const owed = polls.filter((poll) => withWork(poll).length > 0);
        if (owed.length === 0) await letPark();
        if (owed.length === 0 && polls.every(({ answer }) => answer === undefined)) {
            t.walk.host = t.walk.someHost();
            cause = await changeOneOf(t, polls.flatMap(({ entries }) => entries));
            continue;
        }
        const poll = await nextAnswer(t, polls);
        if (!poll) t.expect('polls that wait beyond the bound', owed.map((one) => `${popText(one)} on host ${one.host}`), []);
        polls.splice(polls.indexOf(poll), 1);
        t.expect('the poll has messages', poll.answer !== null, true);
        expectAnswer(t, poll, poll.answer, poll.due);
        if (cause) t.model.saw(`${poll.kind} woken: ${cause} on ${poll.host === t.walk.host ? 'its' : 'the other'} host`);
    }
}

export const pollOnce = (t) => servePolls(t, [startPoll(t, somePop(t), t.walk.host)]);

async function drain(t, pop) {
    while (withWork(pop).length > 0) await (t.random.chance(0.5) ? popAtOnce(t, pop) : servePolls(t, [startPoll(t, pop, t.walk.host)]));
}

/** A consumer takes all that there is, and then waits. */
export async function pollForMore(t) {
    const pop = somePop(t);
    await drain(t, pop);
    await servePolls(t, [startPoll(t, pop, t.walk.host)]);
}

/** Consumers compete for messages and for room. They ask for one message each, so the order of their answers does not matter. */
export async function pollTogether(t) {
    const pops = [somePop(t, true), somePop(t, true)];
    await servePolls(t, [...pops, pops[0]].map((pop) => startPoll(t, pop, t.walk.someHost(), false)));
}

async function catchUp(t, pop) {
    for (const entry of pop.entries.filter((one) => cursorsOf(one).some(({ state }) => state !== 'drained'))) await CHANGES.skipBacklog(t, entry);
}

/** A consumer keeps up with the pushes to one queue, so they can hand their messages over, until its new limits hold it. */
export async function keepUp(t) {
    const pop = somePop(t), entry = t.random.pick(pop.entries.filter(({ queue }) => queue.kind !== 'searched' && queue.isLabelled));
    if (!entry) return false;
    await CHANGES.resume(t, entry);
    await catchUp(t, pop);
    await CHANGES.limit(t, entry, true);
    for (let i = 0; i < PUSHES_IN_A_ROW; i++) {
        const poll = startPoll(t, pop, t.walk.host);
        if (withWork(pop).length > 0) return servePolls(t, [poll]);
        await letPark();
        await pushTo(t, [entry.queue]);
        await servePolls(t, [poll], 'push');
        if (t.random.chance(0.7)) await CHANGES.complete(t, entry);
    }
}

/** The only work of a poll is a message whose short lease runs out on the real clock.
 * If a host is told of a push that is already taken, only the fallback poll shows it the lease. */
export async function pollForExpiry(t) {
    const pop = somePop(t, true);
    const isAlone = ({ queue }) => pop.entries.filter((other) => other.queue === queue).length === 1;
    const entry = t.random.pick(pop.entries.filter((one) => isAlone(one) && one.queue.isLabelled && !flowOf(one).hold && flowOf(one).room > 1));
    if (!entry) return false;
    await catchUp(t, pop);
    await pushTo(t, [entry.queue]);
    await popAtOnce(t, nameOf(entry, { leaseSeconds: 1 }));
    cursorsOf(entry).find(({ liveLease }) => liveLease).setExpiry(entry.queue.now);
    const poll = startPoll(t, pop, t.walk.fallbackMs > LONGEST_INTERVAL_MS ? t.walk.host : t.walk.someHost());
    await sleep(1000); // the bound counts from the end of the lease
    await servePolls(t, [poll], 'expiry');
}
