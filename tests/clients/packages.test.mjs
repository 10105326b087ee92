// Installs the packages for jobs in each way that their guide shows, and runs and type-checks the guide's code.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { finish, start } from '../e2e/ctl/program.mjs';
import { checkout, run } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { until, useQueen } from '../lib/queen.mjs';
import { checkNodeTypes, nodeProject, packages, scratchWith } from './installed.mjs';
import { pythonWith } from './venv.mjs';

const blocks = (language) => blocksOf('docs/jobs.md').filter((block) => block.language === language).map(({ text }) => text);
const [fromFiles, fromClone] = blocks('console').map((text) => text.match(/(?<=^\$ ).*/gm));

describe('the guide to the packages', { timeout: 900000 }, () => {
    const context = useQueen({ workers: 1 });
    const removing = (t, project) => (t.after(() => fs.rmSync(project, { recursive: true })), project);

    async function runCode(t, project, program, file, [first, calls, unitTest], opening) {
        await context.queen.request('DELETE', '/api/v1/resources/queues/mail');
        const command = (text, QUEEN_URL = context.instance.url) => {
            fs.writeFileSync(path.join(project, file), text);
            return [context, [path.join(project, file)], { program, env: { QUEEN_URL, PYTHONUNBUFFERED: '1' } }];
        };
        const worker = start(...command(first));
        t.after(() => worker.child.kill('SIGKILL'));
        await until(() => worker.out === 'Sent a mail to ada@example.com\n', () => worker.err, 60000);
        worker.child.kill('SIGINT');
        assert.deepEqual([(await worker.ended).code, worker.err], [0, '']);
        await finish(...command(unitTest, 'none'));
        const { out, err } = await finish(...command(opening + calls));
        assert.deepEqual([out, err], ['cancelled\n', '']);
    }

    it('names the files of make packages', async () => {
        assert.deepEqual(fromFiles.map((line) => path.basename(line)), (await packages()).map((file) => path.basename(file)));
    });

    it('works in Node from a clone, and in TypeScript from the tarball', async (t) => {
        const project = removing(t, scratchWith()), typed = removing(t, await nodeProject());
        await run('sh', ['-c', `${fromClone[0]} --offline --no-audit`], { cwd: project, env: { ...process.env, QUEEN: checkout } });
        await runCode(t, project, process.execPath, 'guide.mjs', blocks('js'), "import { Jobs } from 'queen-jobs';\nconst jobs = new Jobs();\n");
        fs.writeFileSync(`${typed}/guide.mts`, `${blocks('js')[2]}${blocks('js')[1]}
            import { Jobs, type RunningJob } from 'queen-jobs';
            const real: Jobs = jobs;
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
        await runCode(t, project, python, 'guide.py', blocks('python'), 'from queen_jobs import Jobs\njobs = Jobs()\n');
        // --strict refuses a comment that has no error to ignore.
        fs.appendFileSync(`${project}/guide.py`, 'jobs.add("mail", 1, delay=1)  # type: ignore[call-arg]\n');
        const check = (target) => run(mypy, ['-m', 'mypy', '--strict', '--python-version', '3.10', '--python-executable', python, target], { cwd: project });
        await check('guide.py');
        await check('queen/app/clients/python/queen_jobs');
    });
});
