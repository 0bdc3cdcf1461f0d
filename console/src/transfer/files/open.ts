// The values of a YAML file whose type only the schema of its config can give.
import { ambiguityCause, meantJson, type Ambiguity } from '../../json/ambiguity';
import type { Shape } from '../../json/shape';
import { setAt, type Path } from '../../json/text';
import { FileFault } from './fault';

export interface OpenValue extends Ambiguity {
  path: Path;
  line: number;
}

/** The document with the types of a schema. In `json`, all open values are strings. */
export function typed(json: string, open: OpenValue[], shape: Shape): string | FileFault {
  let result = json;
  for (const value of open) {
    const meant = meantJson(value, value.path, shape);
    if (!meant) return new FileFault(`${ambiguityCause(value)}.`, value.line);
    if (!meant.startsWith('"')) result = setAt(result, value.path, meant);
  }
  return result;
}
