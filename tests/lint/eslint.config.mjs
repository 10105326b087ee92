import js from '@eslint/js';
import globals from 'globals';

export default [
    js.configs.recommended,
    { rules: { eqeqeq: ['error', 'smart'], 'no-var': 'error', 'prefer-const': 'error', 'no-unused-vars': ['error', { ignoreRestSiblings: true }] } },
    { files: ['**/*.mjs'], languageOptions: { globals: globals.node } },
    { files: ['nginx/**/*.js', 'tests/dashboard/**/*.mjs'], languageOptions: { globals: globals.browser } },
    {
        files: ['app/clients/node/**/*.mjs'],
        rules: {
            curly: ['error', 'multi-line'],
            // Prettier wraps neither comments nor strings.
            'max-len': ['error', { code: 100, ignoreStrings: true, ignoreTemplateLiterals: true, ignoreRegExpLiterals: true }],
            'no-nested-ternary': 'error',
            'no-sequences': ['error', { allowInParentheses: false }],
            'one-var': ['error', 'never'],
            'no-restricted-syntax': ['error', {
                selector: ':not(ExpressionStatement, ForStatement) > AssignmentExpression',
                message: 'Give an assignment a statement of its own.',
            }, {
                selector: "MemberExpression[property.type='PrivateIdentifier'][object.type!='ThisExpression']",
                message: "Do not use another object's private members.",
            }],
        },
    },
    {
        files: ['**/*.test.mjs'],
        rules: {
            'no-restricted-syntax': ['error', {
                selector: "CallExpression[callee.object.name='assert'] BinaryExpression[operator='>='][right.value=0]",
                message: 'null >= 0 is true: use isAmount() from tests/lib/amount.mjs.',
            }],
        },
    },
];
