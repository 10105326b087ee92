// What docs/migration.md tells its reader to type.
import { blocksOf } from './markdown.mjs';

export const MIGRATION_PAGE = 'docs/migration.md';

/* The lines of the page's block in this language, without their indentation. */
export const linesOf = (language) => blocksOf(MIGRATION_PAGE).find((block) => block.language === language).text.trim().split(/\n\s*/);

/* The settings of the first step, as an environment. */
export const firstSettings = () => Object.fromEntries(linesOf('ini').map((line) => line.split('=')));
