// Finds values that look like passwords, by their names and forms. It is a guess, and only ever warns.
import type { Node } from 'jsonc-parser';
import { isSealed } from '../json/secret';
import { members, parse, pointerOf, textOf } from '../json/text';

const NAME =
  /(passwords?|passwd|passphrase|secret|token|credentials|keybase|(api|secret|private|access|account|signing|encryption|master|enc|app|auth|crypto|hmac|jwt|license|servicerole)[^a-z0-9]?keys?|(^|[^a-z0-9])(pass|pwd))$/i;
/** A private key, an address or connection string with a password, a JSON Web Token, or a well-known token. */
const FORM =
  /PRIVATE KEY( BLOCK)?-----|:\/\/[^\s/@:]*:(?!\$\{)[^\s/@]+@|[;?&]([Pp]assword|[Pp]wd)=[^\s;&$]|^eyJ[\w-]+\.[\w-]*\.|^(gh[posur]_|github_pat_|glpat-|xox[bp]-|[sr]k_live_|whsec_|sk-ant-|sk-proj-|hvs\.|AIza)\S{16}/;
/** Nothing, a switch, a count, a path or a placeholder. */
const HARMLESS =
  /^(\**|true|false|yes|no|on|off|null|none|\d{1,4}|\d+\.\d+|[.~]?\/[a-z/._-]*|\$\{[^:]*\}|\{\{.*|<.*>)$/;
const ENCRYPTED = /^(\{cipher\}|ENC\[|\$ANSIBLE_VAULT;|encrypted:B)/;

export interface Findings {
  /** The pointers that can be secret: all values outside lists, and whole lists. */
  fields: string[];
  suspects: string[];
  /** Values that another tool has encrypted. Guardian cannot decrypt them. */
  encrypted: string[];
}

export function inspect(key: string, json: string): Findings {
  const fields = new Set<string>();
  const suspects = new Set<string>();
  const encrypted = new Set<string>();
  const visit = (node: Node, name: string, path: string[], isListed: boolean): void => {
    if (node.type === 'object') {
      const all = members(json, node);
      const label: unknown = all.find((one) => one.name === 'name')?.value.value;
      for (const one of all) {
        visit(
          one.value,
          one.name === 'value' && label ? String(label) : one.name,
          isListed ? path : [...path, one.name],
          isListed,
        );
      }
      return;
    }
    if (node.type === 'null' || isSealed(textOf(json, node))) return;
    const pointer = pointerOf(path);
    const value = String(node.value);
    fields.add(pointer);
    if (node.type === 'array') node.children?.forEach((item) => visit(item, name, path, true));
    else if (ENCRYPTED.test(value)) encrypted.add(pointer);
    else if (FORM.test(value) || (NAME.test(name) && !HARMLESS.test(value))) suspects.add(pointer);
  };
  const { tree } = parse(json);
  if (tree) visit(tree, key, [], false);
  return { fields: [...fields], suspects: [...suspects], encrypted: [...encrypted] };
}

/** Whether a pointer names one of `parents`, or something inside one. */
export function isWithin(pointer: string, parents: string[]): boolean {
  return parents.some((parent) => `${pointer}/`.startsWith(`${parent}/`));
}
