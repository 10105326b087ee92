// The forms of the library, each with its installed package.
import fs from 'node:fs';
import { after } from 'node:test';
import { Form } from '../../libraries/form.mjs';
import { nodeProject, pythonProject } from '../installed.mjs';
import { pythonWith } from '../venv.mjs';

const node = await nodeProject('tests/libraries/driver.mjs'), python = await pythonProject('tests/clients/libraries/driver.py');
const pythonCommand = [await pythonWith('flask'), 'driver.py'];

export function useForms(context) {
    after(() => [node, python].forEach((project) => fs.rmSync(project, { recursive: true })));
    return [
        new Form(context, 'Node', node, [process.execPath, 'driver.mjs']),
        new Form(context, 'Python', python, pythonCommand),
        new Form(context, 'async Python', python, pythonCommand, { ASYNC: '1' }),
    ];
}
