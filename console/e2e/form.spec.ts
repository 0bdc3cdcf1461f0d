// What is saved is what was typed: random edits in the real form, against a model that shares no code with it.
// GUARDIAN_SEED chooses the cases, and GUARDIAN_FORM_CASES their number. Every second case has a base.
import type { Locator, Page } from '@playwright/test';
import { button, confirm, expect, field, isFirefox, openAs, test } from './kit/test';

const SEED = Number(process.env.GUARDIAN_SEED ?? Date.now() % 1e9);
const CASES = Number(process.env.GUARDIAN_FORM_CASES ?? 2);
const EDITS = 12;

const NAMES = ['port', 'a/b', 'a', '', '__proto__', 'constructor', '~0', '~+', '0', '10', ' x ', 'é"\\', 'a.b'];
const NUMBERS = ['8080', '1.10', '-0', '1e3', '18446744073709551617', '-2.50E-7'];
const WORDS = [
  '10.0.0.1',
  '007',
  '12e345',
  'true',
  'false',
  'null',
  'True',
  '1.',
  '-',
  ' 80',
  '',
  '{"a":1}',
  '"q"',
  'a\\nb',
  'é😀',
];
const LINES = ['one\ntwo\n', 'one\r\ntwo\r\n', '\ttab\t', 'a\rb', '\n', '8080\n', 'x↵\r\ny', '\u00a0 \u2028 '];

type Kind = 'auto' | 'string' | 'number' | 'boolean' | 'null' | 'object' | 'array';
/** A value as the user means it. The items of an array have no names. */
interface Value {
  kind: Kind;
  typed: string;
  children: { name: string; value: Value }[];
}
interface Place {
  value: Value;
  parent?: Value;
  pointer: string;
  isInArray: boolean;
}

const leaf = (kind: Kind, typed = ''): Value => ({ kind, typed, children: [] });
const isContainer = ({ kind }: Value): boolean => kind === 'object' || kind === 'array';

function literalType(typed: string): string | undefined {
  try {
    const value: unknown = JSON.parse(typed);
    const type = value === null ? 'null' : typeof value;
    return typed === typed.trim() && type !== 'object' ? type : undefined;
  } catch {
    return undefined;
  }
}

/** The JSON that a value means; nothing if its text does not fit its type. */
function meant(value: Value, isSorted = false): string | undefined {
  const { kind, typed, children } = value;
  const parts = children.map(
    ({ name, value: child }) => (kind === 'object' ? `${JSON.stringify(name)}:` : '') + meant(child, isSorted),
  );
  if (kind === 'object') return `{${(isSorted ? parts.sort() : parts).join(',')}}`;
  if (kind === 'array') return `[${parts.join(',')}]`;
  if (kind === 'null') return 'null';
  if (kind === 'number')
    return literalType(typed.trim()) === 'number' && Number.isFinite(Number(typed)) ? typed.trim() : undefined;
  if (kind === 'boolean') return literalType(typed) === 'boolean' ? typed : undefined;
  const isText = (literalType(typed) ?? 'string') === 'string' || /\de/i.test(typed);
  return kind === 'auto' && !isText ? typed : JSON.stringify(typed);
}

/** Reads JSON, and keeps the text of numbers and the order of fields. */
function read(json: string): Value {
  const tokens = [...(json.match(/"(?:[^"\\]|\\.)*"|[{}[\]]|[^\s{}[\],:"]+/g) ?? [])];
  const next = (): Value => {
    const token = tokens.shift() ?? '';
    if (token.startsWith('"')) return leaf('string', JSON.parse(token));
    if (token !== '{' && token !== '[') return leaf(token === 'null' ? 'auto' : (literalType(token) as Kind), token);
    const value = leaf(token === '{' ? 'object' : 'array');
    while (tokens[0] !== '}' && tokens[0] !== ']')
      value.children.push({ name: token === '{' ? next().typed : '', value: next() });
    tokens.shift();
    return value;
  };
  return next();
}

function places(value: Value, pointer = '', parent?: Value, isInArray = false): Place[] {
  const below = value.children.flatMap(({ name, value: child }, at) => {
    const step = value.kind === 'array' ? at : name.replaceAll('~', '~0').replaceAll('/', '~1');
    return places(child, `${pointer}/${step}`, value, isInArray || value.kind === 'array');
  });
  return [{ value, parent, pointer, isInArray }, ...below];
}

/** A user who edits one document, and knows what it should be. */
class User {
  readonly steps: string[] = [];
  document = leaf('object');
  base?: Value;

  constructor(
    readonly page: Page,
    private state: number,
  ) {}

  /** Mulberry32. */
  below(count: number): number {
    this.state = (this.state + 0x6d2b79f5) | 0;
    let bits = Math.imul(this.state ^ (this.state >>> 15), this.state | 1);
    bits ^= bits + Math.imul(bits ^ (bits >>> 7), bits | 61);
    return ((bits ^ (bits >>> 14)) >>> 0) % count;
  }

  pick<T>(all: T[]): T {
    return all[this.below(all.length)] as T;
  }

  invent(
    depth: number,
    kind = this.pick<Kind>(['string', 'string', 'number', 'boolean', 'auto', 'object', 'array']),
  ): Value {
    const texts = { string: [...WORDS, ...LINES], number: NUMBERS, boolean: ['true', 'false'], auto: ['null'] };
    if (kind in texts) return leaf(kind, this.pick(texts[kind as keyof typeof texts]));
    const names = new Set(Array.from({ length: depth * 2 - this.below(2) }, () => this.pick(NAMES)));
    return { kind, typed: '', children: [...names].map((name) => ({ name, value: this.invent(depth - 1) })) };
  }

  row({ pointer }: Pick<Place, 'pointer'>): Locator {
    return this.page.locator(`[data-pointer=${JSON.stringify(pointer)}] > .line`);
  }

  /** The values that cannot be saved. A layer cannot set a field to null. */
  invalid(): Place[] {
    const nulls = this.base && places(this.base).filter(({ value }) => meant(value) === 'null');
    return places(this.document).filter(({ value, pointer, isInArray }) => {
      const isKept = !nulls || isInArray || nulls.some((one) => one.pointer === pointer && !one.isInArray);
      return meant(value) === undefined || (meant(value) === 'null' && !isKept);
    });
  }

  async write(place: Place, texts = [...NUMBERS, ...WORDS, ...LINES]): Promise<void> {
    const { value, pointer } = place;
    const { keyboard } = this.page;
    if (isContainer(value) || value.kind === 'null') return;
    if (value.kind === 'boolean') {
      value.typed = this.pick(['true', 'false']);
      this.steps.push(`choose ${value.typed} at ${pointer}`);
      return void (await this.row(place).locator('select').first().selectOption(value.typed));
    }
    const text = this.pick(texts);
    const how = this.pick(/[\r\t]/.test(text) ? ['paste', 'insert'] : ['keys', 'keys', 'paste', 'insert']);
    const where = this.pick(['a', 'a', 'End', 'Home']);
    this.steps.push(`${how} ${JSON.stringify(text)} at ${pointer} after Ctrl+${where}`);
    await this.row(place).getByRole('textbox').press(`ControlOrMeta+${where}`);
    if (text === '') {
      if (where === 'a') await keyboard.press('Delete');
    } else if (how === 'keys') {
      for (const key of text) await (key === '\n' ? keyboard.press('Shift+Enter') : keyboard.type(key));
    } else if (how === 'paste' || isFirefox(this.page.context())) {
      // In Firefox, Playwright only imitates `insertText`.
      await this.page.evaluate((pasted) => navigator.clipboard.writeText(pasted), text);
      await keyboard.press('ControlOrMeta+v');
    } else await keyboard.insertText(text);
    value.typed = where === 'a' ? text : where === 'End' ? value.typed + text : text + value.typed;
  }

  async retype(place: Place, kind: Kind): Promise<void> {
    if (!place.parent || place.value.children.length > 0) return;
    this.steps.push(`make ${place.pointer} ${kind}`);
    await this.row(place)
      .getByLabel(/^Type of /)
      .selectOption(kind);
    place.value.kind = kind;
  }

  async add({ value, pointer }: Place, name: string): Promise<void> {
    const scope = pointer
      ? this.page.locator(`[data-pointer=${JSON.stringify(pointer)}] > .nested`)
      : field(this.page, 'Values');
    const row = scope.locator('> .new-field');
    let kind = this.pick<Kind>(['auto', 'auto', 'string', 'number', 'boolean', 'object', 'array']);
    if (value.kind === 'array') {
      // An item gets the type of the one before it, so that one has to have a type.
      const last = value.children.at(-1)?.value;
      if (this.invalid().some((one) => one.value === last)) return;
      kind = last ? read(meant({ ...last, children: [] }) ?? '').kind : 'auto';
      await row.getByRole('button').click();
    } else {
      if (!name || value.children.some((child) => child.name === name)) return;
      await row.getByRole('textbox').fill(name);
      await expect(button(this.page, 'Review')).toBeDisabled();
      await row.getByRole('combobox').selectOption(kind);
      await row.getByRole('textbox').press('Enter');
    }
    this.steps.push(`add ${JSON.stringify(name)} as ${kind} to ${pointer}`);
    const added = leaf(kind, kind === 'number' ? '0' : kind === 'boolean' ? 'false' : '');
    value.children.push({ name, value: added });
    for (const place of places(this.document)) if (place.value === added) await this.write(place);
  }

  async edit(): Promise<void> {
    const all = places(this.document);
    const place = this.pick(all);
    const action = this.pick(['write', 'write', 'write', 'retype', 'remove', 'renew']);
    const parent = all.find(({ value }) => value === place.parent);
    if (!parent || (action === 'write' && isContainer(place.value))) return this.add(place, this.pick(NAMES));
    if (action === 'write') return this.write(place);
    if (action === 'retype')
      return this.retype(place, this.pick(['auto', 'string', 'number', 'boolean', 'null', 'object', 'array']));
    this.steps.push(`remove ${place.pointer}`);
    await this.row(place)
      .getByLabel(/^Remove /)
      .click();
    const { children } = parent.value;
    const [removed] = children.splice(
      children.findIndex(({ value }) => value === place.value),
      1,
    );
    if (action === 'renew') await this.add(parent, removed?.name ?? '');
  }
}

test('random edits in the form save what was meant', { tag: '@firefox' }, async ({ page, demo }) => {
  test.setTimeout(test.info().timeout * CASES);
  await demo.api('POST', '/projects', { name: 'typed' });
  await demo.api('POST', '/projects/typed/environments', { name: 'above', base: 'default' });
  await page.context().grantPermissions(['clipboard-write']);
  await openAs(page, demo, 'admin@localhost', '/projects/typed');
  for (let seed = SEED; seed < SEED + CASES; seed += 1) {
    const user = new User(page, seed);
    const environment = seed % 2 ? 'above' : 'default';
    const config = (name: string): string => `/projects/typed/environments/${name}/configs/case-${seed}`;
    user.document = user.invent(2, 'object');
    const first = meant(user.document) ?? '';
    if (environment === 'above') user.base = read(first);
    await demo.api('PUT', `${config('default')}?overwrite=true`, `{"content":${first}}`);
    await page.goto(`${demo.url}/ui/projects/typed/edit?env=${environment}&key=case-${seed}`);
    try {
      for (let count = 0; count < EDITS; count += 1) {
        await user.edit();
        if (user.invalid().length > 0) await expect(button(page, 'Review')).toHaveAccessibleDescription(/^Correct /);
        if (user.below(EDITS * 3) > 0) continue;
        user.steps.push('reload');
        await page.reload();
      }
      for (const place of user.invalid()) {
        await user.row(place).locator('[aria-invalid=true]').waitFor();
        await field(page, 'Values').evaluate((form: HTMLFormElement) => form.requestSubmit());
        await expect(page.getByRole('dialog').or(page.getByText('The server accepts'))).toHaveCount(0);
        await user.retype(place, 'string');
      }
      // Edits can cancel each other, and then there is nothing to save.
      await user.add(places(user.document)[0] as Place, 'last');
      for (const place of user.invalid()) await user.retype(place, 'string');
      await button(page, 'Review').click();
      await confirm(page, `Save to ${environment}`, 'Random edits');
      // A layer cannot move a field of its base.
      const saved = read(await demo.text('GET', `${config(environment)}/content`));
      const isSorted = !!user.base;
      expect(meant(saved, isSorted)).toBe(meant(user.document, isSorted));
    } catch (cause) {
      throw new Error([`GUARDIAN_SEED=${seed}, in ${environment}: ${first}`, ...user.steps].join('\n'), { cause });
    }
  }
});
