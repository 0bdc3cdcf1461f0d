// Finds values that look like passwords, by their names and forms. It is a guess, which the user can overrule.
// crates/libs/exact-json/src/suspicion.rs is the reference. This runs before a file is sent anywhere.
import type { Node } from 'jsonc-parser';
import { isSealed } from '../json/secret';
import { jsonFields, parse, pointerOf, textOf } from '../json/text';

const NAME =
  /(passwords?|passwd|passphrase|secret|token|credentials|keybase|(api|secret|private|access|account|signing|encryption|master|enc|app|auth|crypto|hmac|jwt|license|servicerole|stripe|sendgrid|mailgun|openai)[^a-z0-9]?keys?|(^|[^a-z0-9])(pass|pwd))$/i;
/** A private key, an address or connection string with a password, a JSON Web Token, or a well-known token. */
const FORM =
  /PRIVATE KEY( BLOCK)?-----|:\/\/[^\s/@:]*:(?!\$\{)[^\s/@]+@|[;?&]([Pp]assword|[Pp]wd)=[^\s;&$]|^eyJ[\w-]+\.[\w-]*\.|^(gh[posur]_|github_pat_|glpat-|xox[bp]-|[sr]k_live_|whsec_|sk-ant-|sk-proj-|hvs\.|AIza)\S{16}/;
/** Nothing, a switch, a count, a path or a placeholder. */
const HARMLESS =
  /^(\**|true|false|yes|no|on|off|null|none|enabled|disabled|required|optional|include|omit|same-origin|\d{1,4}|\d+\.\d+|[.~]?\/[a-z/._-]*|\$\{[^:]*\}|\{\{.*|<.*>|\$[A-Z_]+|Password)$/;
/** The place of a secret, or a text for users. */
const MENTION = /:\/\/|^(classpath|file|vault|arn):|^(?=.* ).*(password|token)/i;
/** The name of a value that only refers to a secret. */
const REFERENCE = /((existing|pull|tls)[^a-z0-9]?secret|page[^a-z0-9]?token)$/i;
const ENCRYPTED = /^(\{cipher\}|ENC\[|\$ANSIBLE_VAULT;|encrypted:B)/;

const isNamedSecret = (name: string, value: string): boolean =>
  NAME.test(name) && !REFERENCE.test(name) && !HARMLESS.test(value) && !MENTION.test(value);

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
      const all = jsonFields(json, node);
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
    else if (FORM.test(value) || isNamedSecret(name, value)) suspects.add(pointer);
  };
  const { tree } = parse(json);
  if (tree) visit(tree, key, [], false);
  return { fields: [...fields], suspects: [...suspects], encrypted: [...encrypted] };
}

/** The pointers to seal after the suspects have changed. A new suspect is sealed, and the user's choices stay. */
export function followSuspects(sealed: string[], before: string[], after: string[]): string[] {
  const kept = sealed.filter((pointer) => after.includes(pointer) || !before.includes(pointer));
  return [...new Set([...kept, ...after.filter((pointer) => !before.includes(pointer))])];
}

/** Whether a pointer names one of `parents`, or something inside one. */
export function isWithin(pointer: string, parents: string[]): boolean {
  return parents.some((parent) => `${pointer}/`.startsWith(`${parent}/`));
}
