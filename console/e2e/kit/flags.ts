// Builds the rules of a flag, and asks the server what they give.
import type { Locator, Page } from '@playwright/test';
import type { Cluster } from './cluster';
import { field } from './test';

export const group = (scope: Page | Locator, name: string): Locator => scope.getByRole('group', { name, exact: true });

/** The variants that the server chooses for contexts in prod. */
export function evaluate(demo: Cluster, project: string, key: string, contexts: object[]): Promise<string[]> {
  const headers = { Authorization: `Bearer ${demo.dev.api_key}`, 'Content-Type': 'application/json' };
  const url = `${demo.url}/compat/ofrep/${project}/prod/ofrep/v1/evaluate/flags/${encodeURIComponent(key)}`;
  const variantOf = async (context: object): Promise<string> => {
    const body = JSON.stringify({ context });
    const answer = await (await fetch(`${url}?consistency=linearizable`, { method: 'POST', headers, body })).json();
    return answer.variant ?? JSON.stringify(answer);
  };
  return Promise.all(contexts.map(variantOf));
}

export async function fillCondition(
  scope: Locator,
  attribute: string,
  comparison: string,
  value: string,
): Promise<void> {
  await field(scope, 'Attribute').fill(attribute);
  await field(scope, 'Comparison').selectOption({ label: comparison });
  await scope.locator('textarea').fill(value);
}
