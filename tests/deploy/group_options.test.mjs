// An option that a group can override is read through options_in_force_v1, unless the queue's own value is meant.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { checkout } from '../lib/instance.mjs';

// These show or change the options of a queue itself.
const MEAN_THE_QUEUE = [
    'configure_rate_warnings_v1', 'message_detail_v1', 'options_in_force_v1', 'queue_limits_changed_v1', 'queues_list_v2', 'queues_with_caps_v1',
    'sqs_queue_options_v1', 'sqs_queue_set_up_v1', 'status_queue_v1', 'why_queue_v1',
];

const read = (/** @type {string[]} */ ...names) => fs.readFileSync(path.join(checkout, 'sql', ...names), 'utf8').replace(/--.*/g, '');
const columns = /type queen\.options_in_force as \(([^)]*)/.exec(read('schema.sql'))[1].match(/(?<=^ +)\w+/gm);
const ROW_IN_FORCE = /queen\.(options_in_force|queue_for_group)_v1\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)/g;

/** Whether it reads such a column from anything but a result of those functions, which is named in_force, c_options or v_options. @param {string} text */
const readsPlainRow = (text) => new RegExp(`(?<!in_force\\)?|[cv]_options)\\.(${columns.join('|')})\\b`).test(text.replace(ROW_IN_FORCE, 'in_force'));

test("only the functions about a queue itself read a group's option from the queue's row", () => {
    const files = fs.readdirSync(path.join(checkout, 'sql/functions'), { recursive: true }).filter((file) => file.endsWith('.sql'));
    const readers = files.filter((file) => readsPlainRow(read('functions', file))).map((file) => path.basename(file, '.sql'));
    assert.deepEqual(readers.filter((name) => !MEAN_THE_QUEUE.includes(name)), [], 'use (queen.options_in_force_v1(queue, group)).column');
    assert.deepEqual(MEAN_THE_QUEUE.filter((name) => !readers.includes(name)), []);
});
