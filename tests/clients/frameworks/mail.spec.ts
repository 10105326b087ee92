// Runs in Jest's sandbox, which has its own require and its own Error.
import { Jobs, PermanentError } from 'queen-jobs';

const jobs = new Jobs(), mail = jobs.define<{ to: string }>(`jest-${process.pid}`);
const refuse = mail.handle(({ to }) => Promise.reject(new PermanentError(`no ${to}`)));

it('runs a task in a fake', async () => {
    const fake = jobs.fake();
    await mail.add({ to: 'a' });
    await expect(fake.run([refuse]).finally(fake.restore)).rejects.toThrow(PermanentError);
    expect(fake.added(mail).map(({ payload }) => payload)).toStrictEqual([{ to: 'a' }]);
}, 600_000);

it('runs a task in a worker', async () => {
    const id = await mail.add({ to: 'b' }), worker = jobs.work([refuse]);
    expect(await mail.wait(id, 300).finally(worker.stop)).toMatchObject({ state: 'dead', attempts: 1 });
}, 600_000);

it('adds under fake timers, which also replace nextTick', async () => {
    const report = jobs.define<number>(`jest-timers-${process.pid}`);
    jest.useFakeTimers();
    const adds = Promise.all([1, 2, 3, 4].map((number) => report.add(number)));
    expect(await adds.finally(jest.useRealTimers)).toHaveLength(4);
}, 60_000);
