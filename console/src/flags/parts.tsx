// What the pages of flags and of segments have in common.
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import { useRead } from '../api/queries';
import { request, type ConfigPlace, type Schemas } from '../api/request';
import { OtherChange } from '../editor/OtherChange';
import { isBuiltIn } from '../schemas/builtIn';
import { useQueryString } from '../shell/links';
import { Badge, Button } from '../ui/controls';
import { Notice } from '../ui/states';

export function Origin({ meta: { inherited, layers = [] } }: { meta: Schemas['ConfigMeta'] }): ReactElement {
  if (inherited) return <Badge>inherited{layers[0] && ` from ${layers[0].environment}`}</Badge>;
  return <Badge tone="accent">own{layers[1] && `, over ${layers[1].environment}`}</Badge>;
}

/** Why the project cannot use a built-in schema. */
export function useObstacle(project: string, schema: string): string | undefined {
  const { data } = useRead(request('get', '/projects/{project}/schemas/{schema}', { path: { project, schema } }));
  if (!data || isBuiltIn(data.body)) return undefined;
  return `This project has its own schema ${schema}, which hides the built-in one.`;
}

/** Links to the list, and to this page in the other environments. */
export function Elsewhere({ all, others }: { all: string; others: string[] }): ReactElement {
  const { link } = useQueryString();
  return (
    <span className="row">
      <Link href={link({ env: undefined, key: undefined })}>{all}</Link>
      {others.length > 0 && '· Other environments:'}
      {others.map((env) => (
        <Link key={env} href={link({ env })}>
          {env}
        </Link>
      ))}
    </span>
  );
}

interface MergeProps {
  place: ConfigPlace;
  noun: string;
  /** What is saved now, in sentences. */
  theirs: string[];
  hasConflict?: boolean;
  refusal?: string;
  onMerge: () => void;
}

export function MergeOffer({ place, noun, theirs, hasConflict, refusal, onMerge }: MergeProps): ReactNode {
  return (
    <Notice tone="warn">
      <div className="stack">
        <div className="flag-words">
          <OtherChange place={place} deed={`changed this ${noun} while you were editing`} />
          {theirs.map((words, at) => (
            <p key={at}>{words}</p>
          ))}
        </div>
        <div className="row">
          {!refusal &&
            (hasConflict
              ? 'You both changed the same part. A merge keeps your version of that part, and their other changes.'
              : 'A merge keeps their changes and yours.')}
          <Button refusal={refusal} onClick={onMerge}>
            {hasConflict ? 'Merge, and prefer mine' : 'Merge into my draft'}
          </Button>
        </div>
      </div>
    </Notice>
  );
}
