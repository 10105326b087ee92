// One flow: the unfinished and failed jobs of a key, in all its queues.
import { jobButtons } from '../actions/jobs.js';
import { address } from '../core/address.js';
import { get, path } from '../core/api.js';
import { FLOW_REMEDY } from '../core/findings.js';
import { number } from '../core/format.js';
import { errorPreview, jobBadge, jobCell, jobTiming, queueCell, stateTabs } from '../ui/job_parts.js';
import { listing } from '../ui/listing.js';
import { buttons, heading, notice } from '../ui/parts.js';
import { payloadPreview } from '../ui/payload.js';
import { table } from '../ui/table.js';

const STATES = { held: 'Held', open: 'Open', failed: 'Failed' };

/** @param {Api.FlowJob[]} jobs */
function jobTable(jobs) {
    return table(jobs, [
        ['Job', jobCell],
        ['Queue', (job) => queueCell({ queue: job.queue, consumerGroup: job.consumerGroup })],
        ['State', jobBadge],
        ['Attempts', (job) => number(job.attempts), 'figure'],
        ['When', (job) => jobTiming(job, job.queue)],
        ['Payload', (job) => payloadPreview(job, 'data')],
        ['Last error', (job) => errorPreview(job) ?? ''],
        ['', (job) => buttons(jobButtons({ queue: job.queue, consumerGroup: job.consumerGroup ?? undefined }, job)), 'actions'],
    ]);
}

/** The held job need not be on the page that is shown. @param {string} key @param {Api.Flow} flow */
async function isBlocked(key, { held, failed, jobs }) {
    const blocked = (/** @type {Api.Job} */ job) => job.flow?.waitsFor === 'failure';
    return held > 0 && failed > 0 && (jobs.some(blocked) || (await get(path`flows/${key}`, { state: 'held' })).jobs.some(blocked));
}

/** @param {Record<string, string>} query */
export function flowPage({ key, state = '' }) {
    if (!key) return heading('Flow', 'The address must name a key.');
    const element = listing({
        async load(_, { limit }, after) {
            /** @type {Api.Flow} */
            const flow = await get(path`flows/${key}`, { state, limit, after });
            const { scheduled = 0, held, open, failed, atLeast, jobs, nextAfter } = flow;
            const titles = { '': 'All', ...((scheduled > 0 || state === 'scheduled') && { scheduled: 'Scheduled' }), ...STATES };
            return {
                rows: jobs,
                nextAfter,
                above: [await isBlocked(key, flow) && notice('bad', `A failure blocks this flow. ${FLOW_REMEDY}`),
                    stateTabs(titles, state, (chosen) => address('flow', { key, state: chosen }), { scheduled, held, open, failed }, atLeast)],
            };
        },
        render: jobTable,
        nothing: state ? `This flow has no ${state} jobs.` : 'This key has no unfinished or failed jobs.',
        live: true,
    });
    element.classList.add('jobs');
    return [heading(key, 'A job of this flow is scheduled during its delay, held until its key releases it, and then open until it ends. Completed jobs are not listed.'), element];
}
