// The Node package as it is published: its manifest, its types, and its CommonJS form.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import { after, before, describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { startStub } from '../libraries/stub_broker.mjs';
import { npmInstall, packages } from './installed.mjs';
import { projectOf, runTool } from './node_project.mjs';

const CLASSES = ['FakeJobs', 'JobPostponed', 'Jobs', 'PermanentError', 'QueenError', 'Task'];
const TYPES = `AddOptions Added Around Fake Flow FlowStatus Handlers Job JobsOptions OnError QueueOptions RunningJob TaskAddOptions TaskCounts
    TaskHandler TaskJob TaskOptions TaskWorker Transaction Worker WorkOptions`.split(/\s+/);
const PUBLIC_IMPORTS = `export type { ${[...CLASSES, ...TYPES].join(', ')} } from 'queen-jobs';`;

describe('the tarball of the Node package', { timeout: 900000 }, () => {
    let tarball;
    let project;
    let installed;
    let ts;
    let program;

    before(async () => {
        [tarball] = await packages();
        project = await projectOf(
            'tests/clients/packaging',
            'tests/clients/packaging/running_job.mts',
            'tests/clients/packaging/fake_timers.cjs',
        );
        project = fs.realpathSync(project); // The compiler resolves symbolic links.
        installed = `${project}/node_modules/queen-jobs`;
        fs.writeFileSync(`${project}/package.json`, '{}');
        await npmInstall(project, tarball);

        fs.writeFileSync(`${project}/public.mts`, PUBLIC_IMPORTS);
        fs.writeFileSync(`${project}/public.cts`, PUBLIC_IMPORTS);
        const files = ['public.mts', 'public.cts', 'running_job.mts'].map(
            (file) => `${project}/${file}`,
        );
        ts = createRequire(`${project}/`)('typescript'); // Version 7 lacks this API.
        program = ts.createProgram(files, {
            strict: true,
            module: ts.ModuleKind.Node16,
            lib: ['lib.esnext.d.ts'],
            typeRoots: [`${checkout}/tests/node_modules/@types`],
            types: ['node'],
        });
    });
    after(() => project && fs.rmSync(project, { recursive: true }));

    /** The compiler's messages for the files whose paths begin with the prefix. */
    function typeErrors(prefix) {
        const files = program.getSourceFiles().filter((file) => file.fileName.startsWith(prefix));
        assert.notEqual(files.length, 0);
        const errors = files.flatMap((file) => program.getSemanticDiagnostics(file));
        return ts.formatDiagnostics(errors, ts.createCompilerHost({}));
    }

    it('passes publint', () => runTool(project, 'publint', ['run', tarball, '--strict']));

    it('has the right types in each mode of module resolution', () =>
        runTool(project, 'attw', [tarball]));

    it('has declarations that compile without skipLibCheck', () => {
        assert.equal(typeErrors(installed), '');
    });

    it('exports its public types, for import and require', () => {
        assert.equal(typeErrors(`${project}/public.`), '');
    });

    it('accepts a RunningJob with or without the fields of a task', () => {
        assert.equal(typeErrors(`${project}/running_job.`), '');
    });

    it('shows an editor the description of each public call and its parameters', () => {
        const checker = program.getTypeChecker();
        const entry = checker.getSymbolAtLocation(
            program.getSourceFile(`${installed}/dist/index.d.mts`),
        );
        const undocumented = [];
        for (const name of ['Jobs', 'Task', 'FakeJobs', 'Fake', 'Worker']) {
            const type = checker.getDeclaredTypeOfSymbol(
                checker.tryGetMemberInModuleExports(name, entry),
            );
            const members = type.getProperties().filter((member) => !member.name.startsWith('#'));
            assert.notEqual(members.length, 0);
            for (const member of members) {
                const symbols = [
                    member,
                    ...(member.valueDeclaration.parameters ?? []).map(({ symbol }) => symbol),
                ];
                const bare = symbols.filter(
                    (symbol) => symbol.getDocumentationComment(checker).length === 0,
                );
                undocumented.push(
                    ...bare.map((symbol) => `${name}.${member.name}: ${symbol.name}`),
                );
            }
        }
        assert.deepEqual(undocumented, []);
    });

    it('has the same classes for import, for require and in a checkout', async () => {
        fs.writeFileSync(`${project}/entry.mjs`, "export * from 'queen-jobs';");
        const require = createRequire(`${project}/`);
        const forms = [
            await import(`${project}/entry.mjs`),
            await import(`${checkout}/app/clients/node/index.mjs`),
            require('queen-jobs'),
            require(`${installed}/dist/index.js`),
        ];
        for (const form of forms) {
            assert.deepEqual(Object.keys(form).sort(), CLASSES);
            for (const name of ['JobPostponed', 'PermanentError', 'QueenError']) {
                assert.ok(new form[name]() instanceof forms[0][name], name);
            }
        }
    });

    for (const when of ['before', 'after']) {
        it(`adds in CommonJS under fake timers that are installed ${when} it loads`, async (t) => {
            const stub = await startStub(t);
            const out = await run(process.execPath, [`${project}/fake_timers.cjs`, stub.url, when]);
            assert.deepEqual([out.trim(), stub.sizes()], ['added 8', [1, 1, 6]]);
        });
    }

    it('has a README with a working example, and no link to a file that it lacks', async () => {
        const readme = fs.readFileSync(`${installed}/README.md`, 'utf8');
        assert.deepEqual(readme.match(/\]\((?!#)[^)]*\)/g), null);

        const [, example] = /```js\n([^]*?)```/.exec(readme);
        const faked = example.replace('{ Jobs }', '{ FakeJobs as Jobs }');
        fs.writeFileSync(`${project}/example.mjs`, `${faked}await jobs.run();`);
        assert.match(await run(process.execPath, [`${project}/example.mjs`]), /^Mailed ada@/);
    });
});
