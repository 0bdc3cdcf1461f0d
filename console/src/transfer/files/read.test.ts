// Most cases are those of the command line's reader, in crates/libs/user-files/tests.
import { expect, test } from 'vitest';
import { ANY, shapeOf } from '../../json/shape';
import { keyFault, keyOf } from '../keys';
import { typed } from './open';
import { readFile } from './read';

const read = (name: string, content: string | Uint8Array) => readFile(new File([content], name));
const bytes = (latin1: string) => Buffer.from(latin1, 'latin1');
const utf16 = (text: string) => Buffer.from(text, 'utf16le');
const utf32 = (text: string) => Buffer.from(Uint32Array.from(text, (one) => one.codePointAt(0) ?? 0).buffer);
const HEADER = '{"export":{"format":1,"project":"a"}}\n{"config":{"environment":"e","key":"k","content":1.10}}\n';

test.each([
  [
    'a.JSON',
    '{\n // why\n "a": "//\\u00fc", /* b */ "2": [1.10, 18446744073709551617,],\n}',
    '{"a":"//\\u00fc","2":[1.10,18446744073709551617]}',
  ],
  ['a.json', '{"export":{"format":"csv"}}\n', '{"export":{"format":"csv"}}'],
  ['a.yml', '[1.10, 123456789012345678901234567890, -0.0, 1E-07]', '[1.10,123456789012345678901234567890,-0.0,1E-07]'],
  ['a.yml', '[+1, .5, 5., -0x1F, 0o17, 01.50]', '[1,0.5,5.0,-31,15,1.50]'],
  [
    'a.yml',
    "%YAML 1.1\n---\n[y, 'no', 80:80, 03:00, 2026-01-31, 1e, ., {on: 1}]",
    '["y","no","80:80","03:00","2026-01-31","1e",".",{"on":1}]',
  ],
  ['.env', '# a\n{}\n', '{}'],
  [
    'a.yml',
    "b: True\n8080: ~\n1.10:\nc: '1'\nd: !!str 1\ne: !!int '2'",
    '{"b":true,"8080":null,"1.10":null,"c":"1","d":"1","e":2}',
  ],
  ['a.yml', 'a: |\n  x\n  y\n---\n', '{"a":"x\\ny\\n"}'],
  ['a.yml', '{z: 1, <<: {y: 2, b: 2, z: 2}, b: 3, a: 4}', '{"z":1,"y":2,"b":3,"a":4}'],
  ['a.yml', '- &a {x: 1}\n- &b {<<: *a, y: 2}\n- <<: [*b, {x: 3}]', '[{"x":1},{"x":1,"y":2},{"x":1,"y":2}]'],
  ['a.yml', "'<<': {__proto__: 1}", '{"<<":{"__proto__":1}}'],
  [
    '.env',
    '# a\n\nexport B = x y # c\nA=a#b\nC=\nD= # c\nE=C:\\new',
    '{"B":"x y","A":"a#b","C":"","D":"","E":"C:\\\\new"}',
  ],
  ['.env.prod', 'A=\'$x\\n\ny\' # c\nB="\\$x\\n\\"\\\\\\d 5$"', String.raw`{"A":"$x\\n\ny","B":"$x\n\"\\\\d 5$"}`],
  ['a.properties', '# a\n! b\n\n  z = 1 \nb:2\nc 3\nd\n', '{"b":"2","c":"3","d":"","z":"1 "}'],
  ['a.properties', 'a\\ b\\=c = x\\\n    y\\\\\nz==\\t\\u00fc\\ud83d\\ude00\\q', '{"a b=c":"xy\\\\","z":"=\\tü😀q"}'],
])('%s is read exactly, in UTF-8 and UTF-16: %j', async (name, text, json) => {
  const windows = '\ufeff' + text.replaceAll('\n', '\r\n');
  for (const content of [text, windows, utf16(windows), utf16(windows).swap16()]) {
    expect(await read(name, content)).toMatchObject({ json });
  }
});

test.each<[string, string | Uint8Array, string]>([
  ['a.json', '// a\n/* b */', 'is empty'],
  ['a.yaml', '--- # a\n# b\n...', 'is empty'],
  ['a.yaml', '', 'is empty'],
  ['a.env', ' # a\r\n', 'is empty'],
  ['a.properties', '! a', 'is empty'],
  ['a.yaml', bytes('a: 1\r\nb: gr\xfcn'), 'Line 2: The file is not UTF-8'],
  ['a.properties', bytes('\xef\xbb\xbfa=gr\xfcn'), 'Line 1: The file is not UTF-8'],
  ['a.yaml', bytes('\xff\xfea\0b'), 'not UTF-16LE here, or is cut off'],
  ['a.json', bytes('\x1f\x8b\x08'), 'not UTF-8'],
  ...['a.env', 'a.properties'].flatMap((name) =>
    [utf16('a=1'), utf16('a=1').swap16(), utf32('a=1'), utf32('\ufeffa=1')].map(
      (content): [string, Uint8Array, string] => [name, content, 'UTF-32, or UTF-16 without a byte order mark'],
    ),
  ),
  ['a.env', utf32('\ufeffa=1').swap32(), 'Save it as UTF-8'],
  ['a.properties', utf32('\ufeffa=1').swap32(), 'A zero byte'],
  ['a.properties', utf16('a=grün'), 'A zero byte'],
  ['a.env', 'a=1\n<<<<<<< HEAD\nb=1\n=======\nb=2\n>>>>>>> x\n', 'Line 2: An unresolved merge'],
  ['a.env', 'a=1\n\0\0', 'Line 2: A zero byte'],
  ['a.toml', 'a = 1', 'does not read TOML'],
  ['a.yaml.bak', 'a: 1', 'whose names end in'],
  ['nginx.conf', 'events {}', 'Paste text'],
  ['a.json', '{"a": 1,\n"\\u0061": 2}', 'Line 2: The key "a" is also on line 1'],
  ['a.json', '{“a”: 1}', 'typographic'],
  ['a.json', '[\n12e345]', 'Line 2: This number is too large'],
  ['a.json', '['.repeat(100_000), 'nested too deeply'],
  ...["{'a': 1}", '[1 2]', '[01]', '[NaN]', '{} {}', '{"a": ', '[,]', '-', '["a\tb"]'].map(
    (text): [string, string, string] => ['a.json', text, 'Line 1: This is not JSON'],
  ),
  ['a.yaml', 'v: -.inf', 'Line 1: This number'],
  ['a.yaml', 'v: 12e345', 'Line 1: This number'],
  ['a.yaml', 'a:\n\tb: 1\n', 'Line 2: This is not YAML'],
  ['a.yaml', 'a:\n\u00a0\u00a0b: 1\n', 'Line 2: The line has a no-break space'],
  ['a.yaml', 'a:\n  b:\u00a01\n', 'Line 2: The line has a no-break space'],
  ['a.yaml', 'a:\n- b:\u00a01\n', 'Line 2: The line has a no-break space'],
  ['a.yaml', 'a: 1\u00a0', 'Line 1: The line has a no-break space'],
  ['a.properties', 'a\u00a0= 1', 'Line 1: The line has a no-break space'],
  ['a.env', 'A=\u00a01', 'Line 1: The line has a no-break space'],
  ['a.yaml', '16: a\n0x10: b', 'Line 2: The key "16" is also on line 1'],
  ['a.yaml', 'a: 1\n---\nb: 2', 'Line 3: A second YAML document'],
  ['a.yaml', 'a: !secret x', 'no tags'],
  ['a.yaml', 'a: !!int x', 'does not fit'],
  ['a.yaml', 'a: {{ name }}', 'simple value'],
  ['a.yaml', '&a [*a]', 'no anchor'],
  ['a.yaml', '<<: defaults', 'needs a mapping'],
  ['a.yaml', `a: &a ${'x'.repeat(100_000)}\nb:\n${'- *a\n'.repeat(20)}`, 'Line 13: With this alias'],
  ['.env', "A='x\ny'\nB=${A}", 'Line 3: The value of B has a variable'],
  ['.env', 'A="\\\\$HOME"', 'has a variable'],
  ['.env', 'A=1\nB', 'Line 2: A line must be NAME=VALUE'],
  ['.env', 'A="x\nB=1', 'Line 1: The quote is not closed'],
  ['.env', "A='it''s'", 'follows the closing quote'],
  ['.env', 'A=1\nA=2', 'Line 2: The key "A" is also on line 1'],
  ['a.properties', '\na=\\u12', 'Line 2: \\u needs'],
  ['a.properties', 'a=\\ud83d', 'half of a character'],
  ['a.properties', 'a=1\\\n2\na=3', 'Line 3: The key "a" is also on line 1'],
  ['a.properties', 'a=1\n#---\nspring.config.activate.on-profile=prod', 'Line 3: The file has sections'],
  ['a.ndjson', HEADER, 'The export is cut off'],
  ['a.json', `${HEADER}{"end":{"conf`, 'Line 3: This line is cut off'],
  ['a.ndjson', '{"a":1}', 'not an export'],
])('case %# of %s is refused with its cause', async (name, content, cause) => {
  expect((await read(name, content)).fault).toContain(cause);
});

test.each([
  ['no', 'false'],
  ['On', 'true'],
  ['0666', undefined],
  ['-007', '-7'],
  ['089', '89'],
  ['1_000.50', '1000.50'],
  ['0x1_F', '31'],
  ['22:22', '1342'],
])('only a schema gives the type of %s', async (value, other) => {
  const { json = '', open = [] } = await read('a.yaml', `\ntext: &a ${value}\n<<: {list: [*a]}`);
  expect(String(typed(json, open, ANY))).toMatch(/Line 2: .*readers of YAML/i);

  const type = /^[a-z]/i.test(value) ? 'boolean' : 'number';
  const text = JSON.stringify({ properties: { text: { type: 'string' }, list: { items: { type } } } });
  const result = typed(json, open, shapeOf({ text, uses: new Map() }));
  expect(result).toEqual(other ? `{"text":"${value}","list":[${other}]}` : expect.any(Error));
});

test('variables stay text on request, properties may be Latin-1, and an export is known by its content', async () => {
  expect(await readFile(new File(['A=${B}'], '.env'), { variables: true })).toEqual({ json: '{"A":"${B}"}' });
  expect(await read('a.properties', bytes('a=gr\xfcn'))).toEqual({ json: '{"a":"grün"}' });
  expect(await read('a.properties', bytes('a=\x80'))).toEqual({ json: '{"a":"\u0080"}' });
  expect((await read('backup.txt', `${HEADER}{"end":{}}\r\n`)).exported?.configs.get('e/k')?.line).toContain('1.10');
});

test.each([
  ['.env', String.raw`A="C:\new\table"|B="C:\\new"|C=C:\new`, ['A'], ['C:\\new\\table', 'C:\\new', 'C:\\new']],
  ['a.properties', String.raw`A=C:\new|B=C:\data|C=C\:\\new\u00fc`, ['A', 'B'], ['C:\\new', 'C:\\data', 'C:\\newü']],
])('%s names the fields that lose a backslash, and keeps it on request', async (name, lines, escaped, [A, B, C]) => {
  const file = new File([lines.replaceAll('|', '\n')], name);
  expect(await readFile(file)).toEqual({ json: expect.stringContaining('"A":"C:\\new'), escaped });
  expect(await readFile(file, { backslashes: true })).toEqual({ json: JSON.stringify({ A, B, C }), escaped });
});

test('a file gets the key that the command line gives it', () => {
  const keys = ['db.v1.yaml', '.env', '.env.production', 'web page (1).json', 'größe.yml'].map(keyOf);
  expect(keys).toEqual(['db.v1', 'env', 'env.production', 'web-page--1', 'gr--e']);
  expect(keys.map(keyFault).join('')).toBe('');
  expect(keyFault('a/')).toContain('starts and ends');
});
