import js from '@eslint/js';
import hooks from 'eslint-plugin-react-hooks';
import { defineConfig } from 'eslint/config';
import typescript from 'typescript-eslint';

// scripts/console runs ESLint from the root of the repository.
const basePath = import.meta.dirname;

export default defineConfig(
  { basePath, ignores: ['dist', 'results', 'src/api/contract.ts'] },
  js.configs.recommended,
  typescript.configs.strict,
  // Playwright reads the names of a fixture's dependencies from its first parameter, which may be `{}`.
  { rules: { 'no-empty-pattern': ['error', { allowObjectPatternsAsParameters: true }] } },
  {
    basePath,
    files: ['src/**'],
    plugins: { 'react-hooks': hooks },
    rules: {
      'react-hooks/rules-of-hooks': 'error',
      'react-hooks/exhaustive-deps': 'error',
      'no-restricted-syntax': [
        'error',
        { selector: 'JSXAttribute[name.name="dangerouslySetInnerHTML"]', message: 'Text of users stays text.' },
      ],
    },
  },
);
