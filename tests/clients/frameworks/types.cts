// Only compiled. tsc fails if a marked line has no error.
import { FakeJobs, Jobs, type Task } from 'queen-jobs';
import { z } from 'zod';

interface Mail { to: string }

// With `declaration`, as in NestJS, tsc must be able to name each inferred type.
export const inferred = (jobs: Jobs, task: Task) => [task.handle(() => {}), task.list(), jobs.work([]), jobs.fake().added()] as const;

export async function use(jobs: Jobs = new FakeJobs()) {
    const mail: Task<Mail> = jobs.define<Mail>('mail', { retryLimit: 5, schedules: { a: { everySeconds: 60, payload: { to: 'a' } } } });
    const schema = z.object({ day: z.string().transform((day) => new Date(day)), pages: z.number().default(1) });
    const report = jobs.define('report', { schema }), sweep = jobs.define('sweep', { schedules: { a: { cron: '0 3 * * *' } } });
    jobs.work([mail.handle(({ to }, job) => to.length + job.attempt), sweep.handle(() => {}),
        report.handle(({ day, pages }) => day.getTime() + pages)], { around: (job, run) => job.headers.skip ?? run(), logger: console });
    (await report.get(await report.add({ day: '2030-01-01' })))?.payload.day satisfies string | undefined;

    // @ts-expect-error
    await mail.add({ to: 1 });
    // @ts-expect-error
    await mail.addMany([{ payload: {} }]);
    // @ts-expect-error
    await mail.debounce('a', {}, { delaySeconds: 1 });
    // @ts-expect-error
    await mail.schedule('a', {}, { everySeconds: 1 });
    // @ts-expect-error
    await mail.add({ to: 'a' }, { delay: 1 });
    // @ts-expect-error
    await mail.add({ to: 'a' }, { tx: {} });
    // @ts-expect-error
    (await mail.list()).jobs[0].payload.from;
    // @ts-expect-error
    mail.handle((payload: Mail & { subject: string }) => payload);
    // @ts-expect-error
    await report.add({ day: new Date() });
    // @ts-expect-error
    report.handle(({ day }) => day.length);
    // @ts-expect-error
    jobs.define<Mail>('mail', { retryLimt: 5 });
    // @ts-expect-error
    jobs.define<Mail>('mail', { schema });
    // @ts-expect-error
    jobs.define<Mail>('mail', { schedules: { a: { everySeconds: 60 } } });
    // @ts-expect-error
    jobs.define('report', { schema, schedules: { a: { everySeconds: 60, payload: {} } } });
    // @ts-expect-error
    jobs.work([mail]);
    // @ts-expect-error
    jobs.work([sweep.handle(() => {})], { concurency: 1 });
}
