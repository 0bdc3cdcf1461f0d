// The rule for names that are part of URLs, such as those of projects, environments, groups and roles, in words.

const LENGTH_MAX = 63;

/** Why the server would refuse a name; nothing if it takes it. */
export function nameFault(name: string): string | undefined {
  if (/[^a-z0-9-]/.test(name)) return 'A name has only the letters a to z in lower case, digits and hyphens.';
  if (!/^[^-](.*[^-])?$/.test(name)) return 'A name starts and ends with a letter or a digit.';
  return name.length > LENGTH_MAX ? `A name has at most ${LENGTH_MAX} characters.` : undefined;
}

/** A valid name that is close to a text; empty if there is none. */
export function suggestedName(text: string): string {
  const plain = text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase().replaceAll('ß', 'ss');
  return (plain.match(/[a-z0-9]+/g) ?? []).join('-').slice(0, LENGTH_MAX).replace(/-$/, '');
}

/** Refuses a name that has no field of its own. */
export function checkName(name: string): void {
  const fault = nameFault(name);
  const suggestion = suggestedName(name);
  if (fault) throw new Error(`"${name}" is not possible. ${fault}${suggestion && ` Try ${suggestion}.`}`);
}

/** Refuses the labels that no instance can have. */
export function checkLabels(labels: Record<string, string>): void {
  for (const [name, value] of Object.entries(labels)) {
    if (!/^[a-z][a-z0-9._-]{0,62}$/.test(name)) {
      throw new Error(
        `The label "${name}" must start with a letter, and have up to ${LENGTH_MAX} lower-case letters, digits and . _ -`,
      );
    }
    if (!/^[ -~]{1,128}$/.test(value)) throw new Error(`The value of ${name} must have 1 to 128 characters of ASCII.`);
  }
}
