/** Lint rules for the pages' scripts and the browser stories. Paths are relative to the repository's root. */

import js from '@eslint/js';
import globals from 'globals';

const WORKERS = 'router/web/static/**/sw.js';

/** Properties and methods that parse text as HTML. Text from a catalogue or a visitor must never reach one. */
const HTML_SINKS = [
  'innerHTML',
  'outerHTML',
  'insertAdjacentHTML',
  'dangerouslySetInnerHTML',
  'createContextualFragment',
  'setHTMLUnsafe',
  'srcdoc',
].join('|');
const message = 'This parses text as HTML. Use textContent, or create elements.';

export default [
  { ignores: ['router/web/static/vendor/'] },
  js.configs.recommended,
  {
    linterOptions: { reportUnusedDisableDirectives: 'error' },
    rules: {
      eqeqeq: ['error', 'always', { null: 'ignore' }],
      'no-eval': 'error',
      'no-implied-eval': 'error',
      'no-new-func': 'error',
      'no-script-url': 'error',
      'no-unused-vars': ['error', { argsIgnorePattern: '^_', ignoreRestSiblings: true }],
      'no-var': 'error',
      'prefer-const': 'error',
      'no-restricted-syntax': [
        'error',
        { selector: `Identifier[name=/^(${HTML_SINKS})$/]`, message },
        { selector: `Literal[value=/^(${HTML_SINKS})$/]`, message },
        // The templates of htm name properties in their text.
        { selector: `TemplateElement[value.raw=/\\b(${HTML_SINKS})\\b/]`, message },
        { selector: 'MemberExpression[object.name="document"][property.name=/^write(ln)?$/]', message },
        { selector: 'MemberExpression[object.property.name=/[dD]ocument$/][property.name=/^write(ln)?$/]', message },
      ],
    },
  },
  { files: ['router/web/static/**/*.js'], ignores: [WORKERS], languageOptions: { globals: globals.browser } },
  { files: ['deploy/demo/mailbox/page/*.js'], languageOptions: { globals: globals.browser } },
  { files: [WORKERS], languageOptions: { globals: globals.serviceworker } },
  // Museums load this file with a plain script element.
  { files: ['router/web/static/**/embed.js'], languageOptions: { sourceType: 'script' } },
  // Stories run in Node.js, and contain functions that run in the page.
  {
    files: ['chaos-tests/pages/**/*.js'],
    languageOptions: { globals: { ...globals.nodeBuiltin, ...globals.browser } },
  },
  // This file has to name what it forbids.
  { files: ['.ci/eslint.config.js'], rules: { 'no-restricted-syntax': 'off' } },
];
