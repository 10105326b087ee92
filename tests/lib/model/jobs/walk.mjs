// Seeded random walks over a queue with jobs and retries, on two hosts. Each step goes to the server and to the model.
import { random } from '../../random.mjs';
import { sleep } from '../../wait.mjs';
import { passHours } from '../../internals/clock.mjs';
import { optionsOf } from '../default_pause.mjs';
import { expectOneState } from '../one_state.mjs';
import { HOUR, someOptions } from '../options.mjs';
import { liftEverything, pauseGroup, pauseQueue, resume } from '../steps_flow.mjs';
import { limitGroup } from '../steps_group.mjs';
import { GROUPS, Tenant } from '../tenant.mjs';
import { killAndReplace, stepNames, takeStep, TENANT_HEADERS, together } from '../walk.mjs';
import { pairsMet } from './pairs.mjs';
import { JobQueueModel } from './queue.mjs';
import { awaitKey, followReleases } from './releases.mjs';
import * as consume from './steps_consume.mjs';
import * as flows from './steps_flows.mjs';
import * as history from './steps_history.mjs';
import * as operate from './steps_operate.mjs';
import * as produce from './steps_produce.mjs';
import * as routes from './steps_routes.mjs';
import * as rules from './steps_rules.mjs';
import * as unique from './steps_unique.mjs';

export const JOB_WEIGHTS = {
    push: 18, pushAgain: 2, pushUnique: 14, tick: 3, pushDelayed: 4, pop: 125, ack: 65, lateAck: 14, transaction: 12, lateTransaction: 10, extend: 6,
    changeLeaseScope: 3, changeRetryMode: 4, limit: 9, seek: 4, position: 8, clear: 2, removeGroup: 1, endLease: 4, replay: 6, inspect: 4,
    cancel: 7, run: 10, actOnRetries: 1, actOnScheduled: 5, countJobs: 8, reportProgress: 6, showHistory: 12, showRecord: 6,
    reuseId: 10, pushFromSql: 2, runDead: 4, pauseQueue: 1, pauseGroup: 2, resume: 20, wakePoll: 14, lookUp: 30, listStates: 8,
    configureGroup: 8, limitGroup: 4,
};
export const FLOW_KEY_WEIGHTS = { pushFlow: 45, repeatFlow: 6, addAgain: 6, addWithAck: 12, advanceFlow: 30, rewindFlow: 12, actOnHeld: 8, moveHeld: 3, listHeld: 8, showFlow: 8 };
const STEPS = { ...consume, ...flows, ...history, ...operate, ...produce, ...routes, ...rules, ...unique, limitGroup, pauseGroup, pauseQueue, resume };
const REMOVING_STEPS = ['cancel', 'actOnRetries', 'seek', 'position', 'clear'];
const STEPS_IN_ROUND = 30;
const HOURS_AFTER_ROUND = [1, 1, 2, 1, 1, 1, 5, 1, 1, 2, 26];
const ROUNDS_BETWEEN_KILLS = 5;
const RECORDS_AFTER_DRAIN = 10; // retention can then delete the messages of jobs that have just ended

// By the seed's remainder. With the retention that someOptions() takes in turn, the first twelve seeds have each pair of these options.
const DELAYED = { delayedProcessing: HOUR / 2 }, SMALL = { maxSize: 12 }, NO_HISTORY = { jobHistory: false };
const SHORT_RECORDS = { retentionEnabled: true, completedRetentionSeconds: 2 * HOUR };
const VARIANTS = [NO_HISTORY, {}, SMALL, SHORT_RECORDS, NO_HISTORY, DELAYED, SMALL, DELAYED, { ...DELAYED, ...SMALL, ...NO_HISTORY }, DELAYED, {}, SHORT_RECORDS];

/* Leases and pauses end on half hours, which the random part of a pause does not carry to the next full one. */
function someJobOptions(rng, seed) {
    const options = someOptions(rng, seed);
    const deadLetterQueue = options.deadLetterQueue || options.maxDeliveries > 0;
    return { ...options, deadLetterQueue, dlqAfterMaxRetries: deadLetterQueue, leaseScope: 'partition', retryMode: 'later', retryScope: 'message',
        leaseTime: rng.pick([0.5, 1.5]) * HOUR, retryDelay: rng.pick([0, 500]) * HOUR, retryBackoff: 3, retryDelayMax: 1500 * HOUR,
        jobHistory: true, retryLimit: 1 + rng.below(3), dedupWindowSeconds: rng.pick([1, 1, 24]) * HOUR,
        ...VARIANTS[seed % VARIANTS.length] };
}

class JobWalk {
    steps = 0;
    hours = 0;
    host = 0;
    failure = null;
    rounds = []; // the cases of each
    shownKeys = new Map(); // the jobs of each flow, when they were last compared

    constructor(hosts, seed, withFlows, hasDefaultPause) {
        Object.assign(this, { hosts, seed, withFlows, hasDefaultPause, random: random(seed) });
        const [name, headers] = this.random.pick(Object.entries(TENANT_HEADERS));
        this.t = new Tenant(this, name, headers, new JobQueueModel(GROUPS, optionsOf(this, someJobOptions(this.random, seed))));
    }

    async start() {
        const { t } = this;
        for (const options of [t.model.options, { leaseScope: 'message' }]) {
            await operate.configure(t, options);
            if (options.leaseScope === 'message') t.model.beginJobs();
            await produce.push(t, t.model.logs.map((log) => produce.someMessage(t, log)));
        }
        for (const group of GROUPS) await consume.pop(t, group, null);
    }

    async round() {
        const names = stepNames({ ...JOB_WEIGHTS, ...this.withFlows && FLOW_KEY_WEIGHTS });
        for (let i = 0; i < STEPS_IN_ROUND; i++) {
            this.steps++;
            if (this.random.chance(0.3)) this.host = this.random.below(this.hosts.length);
            const name = this.random.pick(names);
            await takeStep(this.t, name, STEPS);
            if (REMOVING_STEPS.includes(name)) this.t.model.ledger.forgive();
            await followReleases(this.t);
            this.checkLedger();
        }
        await expectOneState(this.t);
    }

    checkLedger() {
        const { lost } = this.t.model.ledger;
        if (lost.length > 0) this.t.expect('accepted pushes that will not run', lost, []);
    }

    /* Under maxDeliveries no batch expires: the other model knows what follows. */
    async endRound(hours) {
        await followReleases(this.t);
        await operate.settleBeforeDeletion(this.t);
        const batches = consume.liveDeliveries(this.t).filter(({ isBatch, cursor }) => isBatch && cursor.flow.options.maxDeliveries > 0);
        for (const batch of batches) await consume.extend(this.t, batch, hours + 0.5);
    }

    async pass(hours) {
        this.hours += hours;
        this.t.model.pass(hours * HOUR);
        await produce.awaitDelayed(this.t);
        this.checkLedger();
        this.rounds.push(this.t.model.seen.splice(0));
    }

    /* Whatever the model has ready must be delivered, and nothing else. */
    async drain() {
        const { t } = this;
        await liftEverything(t);
        do {
            for (const group of GROUPS) {
                do {
                    await consume.completeAll(t, consume.liveDeliveries(t));
                    await followReleases(t);
                } while (await consume.pop(t, group, null));
            }
            await followReleases(t);
        } while (t.model.cursors.some(({ isClaimable }) => isClaimable));
        await operate.inspect(t);
    }

    async finish() {
        await this.drain();
        const { t } = this, { model } = t;
        t.expect('accepted pushes that have not run', model.ledger.debts.filter(({ cursor, offset }) => !model.isDelayed(cursor.log, offset)).map(({ id }) => id), []);
        for (const key of this.shownKeys.keys()) await awaitKey(t, key);
    }

    get seen() {
        return [...this.rounds.flat(), ...this.t.model.seen, ...pairsMet(this.rounds)];
    }
}

/* Returns each walk's first failure, and the cases that occurred. */
export async function runJobWalks(hosts, seeds, steps, withFlows = false, hasDefaultPause = false) {
    const walks = seeds.map((seed) => new JobWalk(hosts, seed, withFlows, hasDefaultPause));
    const all = (action) => together(walks, action);
    async function pass(hours) {
        await all((walk) => walk.endRound(hours));
        await passHours(hosts[0].instance, hours, false);
        await all((walk) => walk.pass(hours));
    }
    await all((walk) => walk.start());
    for (let round = 1; round <= steps / STEPS_IN_ROUND; round++) {
        await all((walk) => walk.round());
        if (round % ROUNDS_BETWEEN_KILLS === 0) {
            await Promise.all([all(({ t }) => consume.ackUntilAnswered(t)), sleep(round % 4).then(() => Promise.all(hosts.map(killAndReplace)))]); // varies the moment of the kill
        }
        await pass(HOURS_AFTER_ROUND[round % HOURS_AFTER_ROUND.length]);
    }
    await all((walk) => walk.drain());
    await pass(1);
    await all(async ({ t }) => {
        for (let i = 0; i < RECORDS_AFTER_DRAIN; i++) await history.showRecord(t);
    });
    await pass(1); // every pause has now ended
    await all((walk) => walk.finish());
    return { failures: walks.map(({ failure }) => failure).filter(Boolean), seen: walks.flatMap(({ seen }) => seen) };
}
