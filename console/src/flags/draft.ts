// The unsaved form of a flag. The page holds it, so that its switches and buttons know what the screen shows.
import type { ConfigPlace } from '../api/request';
import { draftIds, useDraft } from '../editor/draft';
import { definitionOf, editsOf, faultOf, type Definition } from './definition';
import { withoutCopies } from './references';

export interface FlagDraft {
  /** The saved flag. Like `origin`, it lacks the copies of segments, so that a segment's change is no conflict. */
  document: string;
  /** The flag with which the draft began. */
  origin: string;
  form: Definition;
  isTouched: boolean;
  /** Whether the form means something other than the saved flag. */
  isUnsaved: boolean;
  /** Whether someone has changed the variants or the rules since `origin`. */
  isStale: boolean;
  /** Why the form cannot be saved. */
  obstacle?: string;
  set: (form: Definition, origin?: string) => void;
  discard: () => void;
}

const prefixOf = (project: string): string => `${project} flag rules `;

/** The environments in which this tab has a draft of a flag. */
export function draftedIn({ project, key }: ConfigPlace): string[] {
  return draftIds(prefixOf(project)).flatMap((id) => {
    const [environment = '', ...rest] = id.slice(prefixOf(project).length).split('/');
    return rest.join('/') === key ? environment : [];
  });
}

/** Whether two flags fill the form alike. Their states and the members of their segments may differ. */
export function haveSameForm(one: string, other: string): boolean {
  const formOf = (text: string): string => JSON.stringify(definitionOf(withoutCopies(text)));
  return one === other || formOf(one) === formOf(other);
}

export function useFlagDraft({ project, environment, key }: ConfigPlace, text: string): FlagDraft {
  const { draft, setDraft } = useDraft<{ origin: string; form: Definition }>(
    `${prefixOf(project)}${environment}/${key}`,
  );
  const document = withoutCopies(text);
  const { origin, form } = draft ?? { origin: document, form: definitionOf(document) };
  const isStale = !haveSameForm(origin, document);
  const obstacle = faultOf(form) ?? (isStale ? 'Merge the other change first.' : undefined);
  return {
    document,
    origin,
    form,
    isTouched: !!draft,
    isUnsaved: !!draft && (!!obstacle || editsOf(document, form).length > 0),
    isStale,
    obstacle,
    set: (next, from = origin) => {
      const isUntouched = JSON.stringify(next) === JSON.stringify(definitionOf(from));
      setDraft(isUntouched ? undefined : { origin: from, form: next });
    },
    discard: () => setDraft(undefined),
  };
}
