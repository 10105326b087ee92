// Creates, changes, pauses, runs and deletes schedules.
import { ApiError, getWithText, path, post, putIf, remove } from '../core/api.js';
import { localTime, typedNumber } from '../core/format.js';
import { checkJson, jsonText, memberSource } from '../core/json.js';
import { ask, report } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { refresh } from '../ui/panel.js';
import { choice, field, formValues, textField } from '../ui/parts.js';

/** @param {Partial<Api.Schedule>} schedule */
function timingFields({ cron, timezone, everySeconds }) {
    const kind = choice('Repeat', 'kind', { cron: 'By a cron expression', interval: 'At an interval' }, everySeconds ? 'interval' : 'cron');
    const zone = field('Time zone', 'timezone', { value: timezone ?? '', placeholder: 'UTC' });
    const zones = el('datalist', { id: 'time-zones' }, Intl.supportedValuesOf('timeZone').map((value) => el('option', { value })));
    zone.querySelector('input')?.setAttribute('list', zones.id);
    const byCron = el('fieldset', 'pair',
        field('Minute, hour, day, month, weekday', 'cron', { value: cron ?? '', placeholder: '30 9 * * 1-5', required: true }), zone, zones);
    const byInterval = el('fieldset', '', field('Seconds', 'everySeconds', { value: String(everySeconds ?? ''), placeholder: '90, 15m or 7d', required: true }));

    // A disabled field is neither required nor among the form's values.
    function showChosen() {
        byCron.hidden = byCron.disabled = kind.querySelector('select')?.value !== 'cron';
        byInterval.hidden = byInterval.disabled = !byCron.hidden;
    }

    kind.onchange = showChosen;
    showChosen();
    return [kind, byCron, byInterval];
}

/** @param {Partial<Api.Schedule>} schedule */
function scheduleFields(schedule) {
    return [
        ...timingFields(schedule),
        field('Partition', 'partition', { value: schedule.partition ?? '', placeholder: 'Default' }),
        choice('While its last job is unfinished', 'overlap', { allow: 'Push the next', skip: 'Skip the next' }, schedule.overlap ?? 'allow'),
        textField('Payload', 'payload', jsonText(schedule, 'payload', 2), 5),
        textField('Headers', 'headers', schedule.headers ? jsonText(schedule, 'headers', 2) : '', 2, false),
    ];
}

/** Payload and headers go as typed, so that their numbers are not rounded.
 * @param {string} route @param {Record<string, string>} values
 * @param {Record<string, string>} condition a header @param {string} conflict the error if it does not hold */
async function save(route, { cron, timezone, everySeconds, partition, overlap, payload, headers }, condition, conflict) {
    const timing = cron ? { cron, timezone: timezone || undefined } : { everySeconds: typedNumber(everySeconds) };
    const members = [
        JSON.stringify({ ...timing, partition: partition || undefined, overlap: overlap === 'skip' ? overlap : undefined }).slice(1, -1),
        `"payload":${checkJson('The payload', payload)}`,
        headers.trim() && `"headers":${checkJson('The text of the headers', headers)}`,
    ];
    const { answer: { paused, next }, warning } = await putIf(route, `{${members.filter(Boolean).join(',')}}`, condition).catch((error) => {
        throw error instanceof ApiError && error.status === 412 ? new Error(conflict) : error;
    });
    return () => {
        report(`Saved the schedule. ${paused ? 'It stays paused' : `It fires next at ${localTime(next[0])}`}.`, warning);
        refresh();
    };
}

export function createSchedule(forQueue = '') {
    ask({
        title: 'Create a schedule',
        body: [
            el('div', 'pair', field('Queue', 'queue', { value: forQueue, required: true }), field('Key', 'key', { required: true })),
            scheduleFields({ payload: {} }),
        ],
        confirm: 'Create',
        run: ({ queue, key, ...values }) => save(path`schedules/${queue}/${key}`, values,
            { 'If-None-Match': '*' }, `${queue} already has the schedule ${key}, which was not changed.`),
    });
}

/** @param {Api.Schedule} schedule */
export async function editSchedule({ queue, key }) {
    const route = path`schedules/${queue}/${key}`;
    /** @type {{answer: Api.Schedule, text: string, headers: Headers}} */
    const { answer: stored, text, headers } = await getWithText(route);
    if (stored.decryptionError) throw new Error(`This host cannot read the payload, so saving would lose it: ${stored.decryptionError}`);
    // The form indents JSON and drops a name's line breaks, so a field that the user left alone is sent as it is stored.
    const exact = { partition: stored.partition, payload: memberSource(text, 'payload'), headers: stored.headers ? memberSource(text, 'headers') : '' };
    const shown = formValues(el('form', '', scheduleFields(stored)));
    // A proxy that compresses the answer marks the tag as weak.
    const unchanged = { 'If-Match': headers.get('ETag')?.replace(/^W\//, '') ?? '*' };
    ask({
        title: `Schedule ${key} of ${queue}`,
        body: scheduleFields(stored),
        confirm: 'Save',
        run: (values) => save(route, { ...values, ...Object.fromEntries(Object.entries(exact).filter(([name]) => values[name] === shown[name])) },
            unchanged, 'The schedule was changed or deleted meanwhile, so nothing was saved. Cancel, and open it again.'),
    });
}

/** @param {Api.Schedule} schedule */
export function pauseSchedule({ queue, key }) {
    ask({
        title: 'Pause 1 schedule?',
        body: `${key} pushes nothing to ${queue} until you resume it, even if an application saves it again.`,
        confirm: 'Pause',
        async run() {
            await post(path`schedules/${queue}/${key}/pause`, {});
            return 'Paused the schedule.';
        },
    });
}

/** @param {Api.Schedule} schedule */
export function resumeSchedule({ queue, key }) {
    ask({
        title: 'Resume 1 schedule?',
        body: `${key} pushes to ${queue} again from its next time. The times that it has missed are skipped.`,
        confirm: 'Resume',
        async run() {
            const { next } = await post(path`schedules/${queue}/${key}/resume`, {});
            return `Resumed the schedule. It fires next at ${localTime(next[0])}.`;
        },
    });
}

/** @param {Api.Schedule} schedule */
export function runSchedule({ queue, key }) {
    // One id for the dialog, so that another try after a lost answer pushes no second message.
    const transactionId = `${key}@${new Date().toISOString()}`;
    ask({
        title: 'Run 1 schedule now?',
        body: `${key} pushes one extra message to ${queue}. Its times stay as they are.`,
        confirm: 'Run',
        async run() {
            await post(path`schedules/${queue}/${key}/run`, { transactionId });
            return `Pushed 1 message to ${queue}.`;
        },
    });
}

/** @param {Api.Schedule} schedule */
export function deleteSchedule({ queue, key }) {
    ask({
        title: 'Delete 1 schedule?',
        body: `${key} no longer pushes to ${queue}. The messages that it has pushed stay.`,
        confirm: 'Delete',
        danger: true,
        async run() {
            await remove(path`schedules/${queue}/${key}`);
            return 'Deleted 1 schedule.';
        },
    });
}
