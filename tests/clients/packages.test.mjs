// Installs the packages for jobs in each way that their guide shows, and type-checks its calls. guide.test.mjs runs its examples.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { start } from '../e2e/ctl/program.mjs';
import { checkout, run } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { until, useQueen } from '../lib/queen.mjs';
import { quiet } from '../lib/quiet.mjs';
import { allTasksOf, GUIDE, programsOf } from './guide.mjs';
import { checkNodeTypes, nodeProject, packages, scratchWith } from './installed.mjs';
import { pythonWith } from './venv.mjs';

const blocks = (page, language) => blocksOf(page).filter((block) => block.language === language).map(({ text }) => text);
const [fromFiles, fromClone] = blocks(GUIDE, 'console').map((text) => text.match(/(?<=^\$ ).*/gm));

describe('the guide to the packages', { timeout: 900000 }, () => {
    const context = useQueen({ workers: 1 });
    const removing = (t, project) => (t.after(() => fs.rmSync(project, { recursive: true })), project);

    async function runFirstJob(t, program, file, text) {
        await context.queen.request('DELETE', '/api/v1/resources/queues/mail');
        fs.writeFileSync(file, text);
        for (const completed of [1, 2]) {
            const worker = start(context, [file], { program, env: { QUEEN_URL: context.instance.url, PYTHONUNBUFFERED: '1' } });
            t.after(() => worker.child.kill('SIGKILL'));
            await until(async () => (await context.queen.get('/api/v1/jobs/mail')).json.counts?.completed === completed, () => worker.err, 120000);
            worker.child.kill('SIGINT');
            await worker.ended;
            await quiet(context.instance); // Its poll must not get the next job.
            assert.deepEqual([worker.out, worker.err], ['Mailed ada@example.com\n', '']);
        }
    }

    /* Writes the application's part of each example, and returns the names of the files. */
    function writeApps(project, language, extension) {
        fs.writeFileSync(`${project}/tasks.${extension}`, (language === 'js' ? '// @ts-nocheck\n' : '') + allTasksOf(language)); // Its handlers have no types.
        return Object.values(programsOf(language)).filter(({ app }) => app).map(({ app }, i) => {
            fs.writeFileSync(`${project}/app${i}.${extension}`, app);
            return `app${i}.${extension}`;
        });
    }

    it('names the files of make packages', async () => {
        assert.deepEqual(fromFiles.map((line) => path.basename(line)), (await packages()).map((file) => path.basename(file)));
    });

    it('works in Node from a clone, and in TypeScript from the tarball', async (t) => {
        const project = removing(t, scratchWith()), typed = removing(t, await nodeProject());
        await run('sh', ['-c', `${fromClone[0]} --offline --no-audit`], { cwd: project, env: { ...process.env, QUEEN: checkout } });
        assert.deepEqual(blocks('README.md', 'console'), [`$ ${fromClone[0]}\n`]);
        await runFirstJob(t, process.execPath, `${project}/first.mjs`, blocks('README.md', 'js')[0]);
        const imports = writeApps(typed, 'js', 'mjs').map((file) => `import './${file}';`);
        fs.writeFileSync(`${typed}/guide.mts`, `${imports.join('')}
            import { FakeJobs, Jobs, type RunningJob } from 'queen-jobs';
            const real: Jobs = new FakeJobs();
            await real.work({ mail: (payload: { to: string }, job: RunningJob) => job.lastAttempt }).stop();
            // @ts-expect-error
            await real.add('mail', 1, { delay: 1 });`);
        await checkNodeTypes(typed, 'guide.mts');
    });

    // make packages builds from the clone's path.
    it('works in Python from a git URL, with its dependencies and types', async (t) => {
        const project = removing(t, scratchWith('tests/clients/requirements/flask.txt')), python = `${project}/venv/bin/python`, mypy = await pythonWith('mypy');
        fs.cpSync(`${checkout}/app/clients`, `${project}/queen/app/clients`, { recursive: true });
        await run('sh', ['-ec', `(cd queen; git init -q; git add .; git -c user.name=test -c user.email=test@example.com commit -qm test)
            "$0" -m venv --without-pip venv
            pip() { "$0" -m pip --python venv/bin/python "$@" --quiet --no-compile -c flask.txt; }
            ${fromClone[2]}`, mypy], { cwd: project, env: { ...process.env, REPOSITORY: `file://${project}/queen` } });
        const { tasks, worker, app } = programsOf('python')['Run a first task'];
        fs.writeFileSync(`${project}/tasks.py`, tasks);
        await runFirstJob(t, python, `${project}/first.py`, app + worker);
        await runFirstJob(t, python, `${project}/readme.py`, blocks('app/clients/python/README.md', 'python')[0]);
        // --strict refuses a comment that has no error to ignore.
        fs.writeFileSync(`${project}/guide.py`, `from tasks import jobs\njobs.add("mail", 1, delay=1)  # type: ignore[call-arg]\n`);
        fs.writeFileSync(`${project}/mypy.ini`, '[mypy]\nuntyped_calls_exclude = tasks\n[mypy-psycopg,pydantic]\nignore_missing_imports = True\n[mypy-tasks]\nignore_errors = True\n');
        const check = (...targets) => run(mypy, ['-m', 'mypy', '--strict', '--python-executable', python, ...targets], { cwd: project });
        await check('guide.py', `${checkout}/tests/clients/libraries/task_types.py`, ...writeApps(project, 'python', 'py'));
        await check('queen/app/clients/python/queen_jobs');
    });
});
