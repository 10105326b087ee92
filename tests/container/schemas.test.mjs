// The Compose file and the manifests against the official schemas, which two PyPI packages bundle.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import { pythonWith } from '../clients/venv.mjs';
import { scratchDirectory } from '../deploy/lib/setup.mjs';
import { run } from '../lib/instance.mjs';
import { composeFile, manifestFile } from './files.mjs';

describe('schemas', { timeout: 600000 }, () => {
    const scratch = scratchDirectory();
    after(() => fs.rmSync(scratch, { recursive: true }));

    for (const [file, field, program, ...options] of [
        [composeFile, 'read_only', 'check-jsonschema', '--builtin-schema', 'vendor.compose-spec'],
        [manifestFile, 'readOnlyRootFilesystem', 'kubernetes-validate', '--strict'],
    ]) {
        it(`${path.basename(file)} is valid, and a misspelled field is not`, async () => {
            const validator = path.join(path.dirname(await pythonWith('schemas')), program);
            await run(validator, [...options, file]);
            const wrong = path.join(scratch, path.basename(file));
            fs.writeFileSync(wrong, fs.readFileSync(file, 'utf8').replace(field, 'misspelled'));
            await assert.rejects(run(validator, [...options, wrong]), /'misspelled'/);
        });
    }
});
