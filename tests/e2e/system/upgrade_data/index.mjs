// The data of upgrade.test.mjs. Each entry writes with a release, and returns the check that runs on the current build.
import { FORMAT_1 } from './format_1.mjs';
import { FORMAT_2 } from './format_2.mjs';
import { FORMAT_3 } from './format_3.mjs';
import { FORMAT_4 } from './format_4.mjs';
import { FORMAT_5 } from './format_5.mjs';
import { FORMAT_6, SKIPPING_SCHEDULE } from './format_6.mjs';
import { FORMAT_7 } from './format_7.mjs';
import { FLOWS, FORMAT_8, SKIPPED_FLOW_JOB, UNIQUE_RECEIPT } from './format_8.mjs';
import { FORMAT_9, STRICT_FLOW } from './format_9.mjs';
import { FORMAT_10, OPEN_REPLAYS } from './format_10.mjs';
import { ABSENT_GROUP, FORMAT_11 } from './format_11.mjs';
import { FORMAT_12 } from './format_12.mjs';
import { FORMAT_13 } from './format_13.mjs';
import { FORMAT_14 } from './format_14.mjs';

// What each release was the first to store. A last entry without a release is that of the current version.
export const DATA_BY_RELEASE = [FORMAT_1, FORMAT_2, FORMAT_3, FORMAT_4, FORMAT_5, FORMAT_6, FORMAT_7, FORMAT_8, FORMAT_9, FORMAT_10, FORMAT_11, FORMAT_12, FORMAT_13,
    FORMAT_14];

// The timers of the earlier formats switch firing off, and these need it.
export const WRITTEN_FIRST = [SKIPPING_SCHEDULE, FLOWS, SKIPPED_FLOW_JOB, UNIQUE_RECEIPT, STRICT_FLOW, OPEN_REPLAYS, ABSENT_GROUP];
