// A seeded random walk of two tenants over two hosts. Every step goes to the server and to the model, and the answers must agree.
// The steps depend on the seed alone, whichever walks run beside it.
import { signal } from '../instance.mjs';
import { passHours, setClockBack } from '../internals/clock.mjs';
import { random } from '../random.mjs';
import { until } from '../wait.mjs';
import { Unspecified } from './ack.mjs';
import { optionsOf } from './default_pause.mjs';
import { HOUR, someOptions } from './options.mjs';
import { QueueModel } from './queue.mjs';
import * as deliver from './steps_deliver.mjs';
import * as flow from './steps_flow.mjs';
import { configureGroup, limitGroup } from './steps_group.mjs';
import * as operate from './steps_operate.mjs';
import * as schedule from './steps_schedule.mjs';
import * as settle from './steps_settle.mjs';
import { GROUPS, Tenant } from './tenant.mjs';

export const WEIGHTS = {
    push: 60, popPartition: 50, popQueue: 50, popSeveral: 20, abandon: 1,
    ack: 100, ackInTurn: 15, failHead: 20, nackUnheld: 20, lateAck: 30, transaction: 40, stepsInAnyOrder: 8, lateTransaction: 25, positions: 15,
    overtakenStep: 12, repeatLast: 30, repeatEarlier: 20, extend: 10, wrongTenant: 5,
    seek: 10, clear: 3, lookUp: 5, deadLetterHead: 10, replayMany: 8, replayOne: 6, inspect: 10, endLease: 5, removeGroup: 2,
    serveWaitingPoll: 5, followAcks: 25, setTiming: 4, putAgain: 8, unschedule: 4, configureGroup: 8,
};
// Pauses and limits turn the fast paths off and leave fewer leases to settle, so only some tenants have them.
export const FLOW_WEIGHTS = { pauseQueue: 8, pauseGroup: 12, resume: 30, limit: 35, limitGroup: 20, create: 8, serveWaitingPoll: 30, holdWaitingPoll: 20, contend: 120 };
const SHARE_WITH_FLOW = 1 / 3;
const STEPS = { ...deliver, ...settle, ...operate, ...flow, ...schedule, configureGroup, limitGroup };
const LEFT_OUT = process.env.QUEEN_TEST_WITHOUT?.split(',') ?? [];
export const stepNames = (weights) => Object.entries(weights).flatMap(([name, weight]) => Array(weight).fill(name)).filter((name) => !LEFT_OUT.includes(name));
const PARTITIONS = ['p0', 'p1', 'p2'];
export const TENANT_HEADERS = { a: {}, b: { 'x-queen-tenant': '00000000-0000-4000-8000-00000000000b' } };

// The walks share the database's clock, so all follow this schedule. The lengths have no common factor.
const STEPS_IN_ROUND = [50, 20, 10, 40, 20];
const HOURS_AFTER_ROUND = [1, 1, 2, 1, 1, 26, 1, 1, 3, 1, 1, 1, 7 * 24];
const ROUNDS_WITH_CLOCK_STEP = 30; // each adds to the age of all messages, which must stay within half an hour of the model's

const ROUNDS_BETWEEN_KILLS = 12;

/* The ack registry and the ready board outlive these processes, in the middle of leases. The chaos tests kill them in the middle of requests. */
export async function killAndReplace(host) {
    const running = () => ['worker', 'flusher'].flatMap((kind) => host.instance.pids()[kind]);
    const killed = running();
    signal(killed, 'SIGKILL');
    await until(() => running().filter((pid) => !killed.includes(pid)).length === killed.length, 'the killed processes are replaced');
    await until(async () => (await host.get('/health')).status === 200, 'the host serves again');
}

class Walk {
    steps = 0;
    hours = 0;
    host = 0; // of the current step
    failure = null;

    constructor(hosts, seed, variant) {
        Object.assign(this, { hosts, seed, variant, random: random(seed), hasDefaultPause: variant.hasDefaultPause });
        const { TenantClass = Tenant, ModelClass = QueueModel } = variant;
        this.tenants = Object.entries(TENANT_HEADERS).map(([name, headers], i) => (
            new TenantClass(this, name, headers, new ModelClass(PARTITIONS, GROUPS, optionsOf(this, someOptions(this.random, 2 * seed + i))))));
        const hasFlow = () => (!variant.weights || variant.mayHaveFlow) && this.random.chance(SHARE_WITH_FLOW);
        this.stepNames = new Map(this.tenants.map((t) => [t, stepNames({ ...variant.weights ?? WEIGHTS, ...hasFlow() && FLOW_WEIGHTS })]));
    }

    async start() {
        for (const t of this.tenants) {
            await t.call('POST', '/configure', { queue: t.queue, namespace: t.namespace, options: t.model.options });
            await this.variant.afterConfigure?.(t);
            await deliver.push(t, t.model.logs.map((log) => deliver.someMessage(t, log)));
            for (const group of GROUPS) await deliver.popQueue(t, group);
            await schedule.setTiming(t);
        }
    }

    async continueTo(steps) {
        while (this.steps < steps) {
            this.steps++;
            if (this.random.chance(0.3)) this.host = this.random.below(this.hosts.length);
            const t = this.random.pick(this.tenants);
            await takeStep(t, this.random.pick(this.stepNames.get(t)), { ...STEPS, ...this.variant.steps });
        }
        for (const t of this.tenants) await this.variant.beforeClockMoves?.(t);
    }

    async endRound(steps) {
        await this.continueTo(steps);
        for (const t of this.tenants) await schedule.endSchedules(t);
    }

    /* After a failure, nothing waits for a tick. It could deadlock with the move of the clock, and that error would hide the failure. */
    async stopTicks() {
        for (const t of this.tenants) await schedule.unschedule(t).catch(() => {});
    }

    async pass(hours) {
        this.hours += hours;
        for (const t of this.tenants) {
            t.model.pass(hours * HOUR);
            await schedule.awaitTick(t);
        }
    }

    async finish() {
        for (const t of this.tenants) {
            await flow.liftEverything(t);
            await operate.readEverything(t);
        }
    }
}

export async function takeStep(t, name, steps = STEPS) {
    try {
        if (await steps[name](t) !== false) t.model.saw(`step: ${name}`);
    } catch (error) {
        if (!(error instanceof Unspecified)) throw error;
        t.model.saw(`not sent: ${error.message}`);
    }
}

/* A walk ends at its first failure. */
export const together = (walks, action) => Promise.all(walks.filter(({ failure }) => !failure).map((walk) => action(walk).catch((error) => {
    walk.failure = `seed ${walk.seed}, step ${walk.steps}: ${error.code === 'ERR_ASSERTION' ? error.message : error.stack}`;
})));

/* Runs the walks side by side, so that their requests share commits. Returns each walk's first failure, and the cases that occurred.
 * variant: {weights, mayHaveFlow, steps, afterConfigure, beforeClockMoves, afterClockStep, steadyClock, hasDefaultPause,
 * TenantClass, ModelClass} of walks that have steps of their own. */
export async function runWalks(hosts, seeds, steps, variant = {}) {
    const walks = seeds.map((seed) => new Walk(hosts, seed, variant));
    await together(walks, (walk) => walk.start());
    for (let round = 0, done = 0; done < steps; round++) {
        const length = Math.min(STEPS_IN_ROUND[round % STEPS_IN_ROUND.length], steps - done);
        const middle = done + Math.floor(length / 2);
        done += length;
        if (round < ROUNDS_WITH_CLOCK_STEP && !variant.steadyClock) {
            await together(walks, (walk) => walk.continueTo(middle));
            await setClockBack(hosts[0].instance);
            await variant.afterClockStep?.(hosts[0].instance);
            if (round % ROUNDS_BETWEEN_KILLS === ROUNDS_BETWEEN_KILLS - 1) await Promise.all(hosts.map(killAndReplace));
        }
        await together(walks, (walk) => walk.endRound(done));
        await Promise.all(walks.filter(({ failure }) => failure).map((walk) => walk.stopTicks()));
        const hours = HOURS_AFTER_ROUND[round % HOURS_AFTER_ROUND.length];
        await passHours(hosts[0].instance, hours, round < ROUNDS_WITH_CLOCK_STEP);
        await together(walks, (walk) => walk.pass(hours));
    }
    await together(walks, (walk) => walk.finish());
    return {
        failures: walks.map(({ failure }) => failure).filter(Boolean),
        seen: walks.flatMap(({ tenants }) => tenants).flatMap(({ model }) => model.seen),
    };
}
