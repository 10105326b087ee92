// Blocking a subject and suspending a tenant, and undoing either.
import { post, remove } from '../core/api.js';
import { count, UUID_PATTERN } from '../core/format.js';
import { ask, toast } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { refresh } from '../ui/panel.js';
import { choice, field } from '../ui/parts.js';

const LENGTHS = { '': 'Until it is undone', '3600': 'An hour', '86400': 'A day', '604800': 'A week' };

/** Sends a block until the broker has searched all delayed messages. Resolves to the block, with the sums of the answers.
 * @param {{sub: string, reason?: string, ttlSeconds?: number, cancelDelayed?: boolean}} order
 * @returns {Promise<Api.Block & {delayed: number, cancelled: number}>} */
async function send(order) {
    let answer, delayed = 0, cancelled = 0;
    do {
        answer = await post('blocks', { ...order, after: answer?.nextAfter });
        delayed += answer.delayed;
        cancelled += answer.cancelled;
    } while (answer.nextAfter !== null);
    return { ...answer, delayed, cancelled };
}

/** The order that leaves a block as it is. @param {Api.Block} block */
const unchanged = ({ sub, endsAt }) => ({ sub, ttlSeconds: endsAt ? Math.max(1, Math.round((Date.parse(endsAt) - Date.now()) / 1000)) : undefined });

/** @param {Api.Block} block @param {number} delayed */
function offerCancel(block, delayed) {
    ask({
        title: 'Cancel its delayed messages?',
        body: `${block.sub} is blocked, but has ${count(delayed, 'delayed message')} waiting for delivery. Cancelling cannot be undone.`,
        confirm: 'Cancel them',
        dismiss: 'Keep them',
        danger: true,
        async run() {
            const { cancelled } = await send({ ...unchanged(block), cancelDelayed: true });
            return `Cancelled ${count(cancelled, 'delayed message')}.`;
        },
    });
}

export function blockSubject() {
    ask({
        title: 'Block a subject',
        body: [
            field("Subject (a token's sub, or a message's producer)", 'sub', { required: true }),
            choice('For', 'seconds', LENGTHS),
            field('Reason', 'reason'),
        ],
        confirm: 'Block',
        danger: true,
        async run({ sub, seconds, reason }) {
            const block = await send({ sub: sub.trim(), reason, ttlSeconds: seconds ? Number(seconds) : undefined });
            if (block.delayed === 0) return `Blocked ${block.sub}. It has no delayed messages.`;
            return () => {
                refresh();
                offerCancel(block, block.delayed);
            };
        },
    });
}

/** @param {Api.Block} block */
export async function cancelDelayed(block) {
    const { delayed } = await send(unchanged(block));
    if (delayed > 0) offerCancel(block, delayed);
    else toast(`${block.sub} has no delayed messages.`);
}

/** @param {Api.Block} block */
export function endBlock({ sub }) {
    ask({
        title: `Unblock ${sub}?`,
        body: 'Its tokens work again unless they have expired, also one that was stolen.',
        confirm: 'Unblock',
        async run() {
            await remove('blocks', { sub });
            return `Ended the block of ${sub}.`;
        },
    });
}

export function suspendTenant() {
    ask({
        title: 'Suspend a tenant',
        body: [
            el('p', '', 'Every host answers its requests with 503, until you resume it.'),
            field('Tenant', 'tenant', { required: true, pattern: UUID_PATTERN, title: 'A UUID' }),
            field('Reason', 'reason'),
        ],
        confirm: 'Suspend',
        spansTenants: true,
        danger: true,
        async run({ tenant, reason }) {
            await post('system/suspensions', { tenant, reason, suspended: true });
            return `Suspended ${tenant}.`;
        },
    });
}

/** @param {Api.Suspension} suspension */
export function endSuspension({ tenant }) {
    ask({
        title: 'Resume the tenant?',
        body: `Every host serves ${tenant} again.`,
        confirm: 'Resume',
        spansTenants: true,
        async run() {
            await post('system/suspensions', { tenant, suspended: false });
            return `Ended the suspension of ${tenant}.`;
        },
    });
}
