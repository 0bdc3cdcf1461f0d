// Asks the server what an application gets for a context, as an OpenFeature provider does.
import { useQuery } from '@tanstack/react-query';
import { useState, type ReactElement } from 'react';
import type { ApiRequest, ConfigPlace } from '../api/request';
import { send } from '../api/session';
import type { Reply } from '../api/transport';
import type { Layer } from '../config/source';
import { compact, parse } from '../json/text';
import { Button, TextArea } from '../ui/controls';
import { Facts, Section } from '../ui/layout';
import { Failure, Notice } from '../ui/states';
import { providerPath } from './Connect';
import { killOf } from './kill';
import { DISABLED_MEANS } from './words';

interface Answer {
  reason: string;
  variant?: string;
}

const REASONS = new Map([
  ['STATIC', 'The flag has no targeting'],
  ['TARGETING_MATCH', 'The targeting chose it'],
  ['DEFAULT', 'The targeting chose none, so this is the default variant'],
]);

function Result({ reply, document }: { reply: Reply<Answer>; document: string }): ReactElement {
  const { reason, variant } = reply.body;
  if (reason === 'DISABLED') return <Notice>This flag is disabled. {DISABLED_MEANS}</Notice>;
  if (!variant) return <Notice>This flag has no default variant. {DISABLED_MEANS}</Notice>;
  const isKilled = reason === 'TARGETING_MATCH' && killOf(document)?.variant === variant;
  const facts = {
    Variant: <code>{variant}</code>,
    Value: <code>{reply.raw('value')}</code>,
    Reason: isKilled ? 'The flag is killed, so everyone gets this variant' : (REASONS.get(reason) ?? reason),
  };
  return (
    <div role="status">
      <Facts facts={facts} />
    </div>
  );
}

interface Props {
  place: ConfigPlace;
  flag: Layer;
  hasDraft: boolean;
}

/** The result is read again when the flag changes. */
export function Evaluation({ place, flag, hasDraft }: Props): ReactElement {
  const [typed, setTyped] = useState('{ "targetingKey": "user-1" }');
  const [asked, setAsked] = useState<{ context: string; count: number }>();
  const call: ApiRequest<Answer> = {
    method: 'POST',
    url: `${providerPath(place)}/ofrep/v1/evaluate/flags/${encodeURIComponent(place.key)}?consistency=linearizable`,
    body: `{"context":${compact(typed)}}`,
    isOfrep: true,
  };
  const isAsked = asked?.context === typed;
  const answer = useQuery({
    queryKey: [call.url, call.body, asked, flag.meta.revision],
    queryFn: () => send(call),
    enabled: isAsked,
    gcTime: 0,
  });
  const { tree, fault } = parse(typed);
  const refusal = fault ? `The context is not JSON. ${fault.message}.` : tree?.type !== 'object' && 'Write an object.';
  return (
    <Section title="Evaluate" summary="What an application gets from the saved flag.">
      <form
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          if (!refusal) setAsked({ context: typed, count: (asked?.count ?? 0) + 1 });
        }}
      >
        <TextArea
          label="Context"
          hint="The targetingKey and other attributes, as JSON."
          rows={4}
          value={typed}
          onChange={(event) => setTyped(event.target.value)}
        />
        <footer className="row">
          <Button type="submit" refusal={refusal} aria-busy={answer.isFetching}>
            Evaluate for this context
          </Button>
        </footer>
        {isAsked && hasDraft && <Notice tone="warn">This answer does not include your unsaved changes.</Notice>}
        {isAsked &&
          (answer.error ? (
            <Failure error={answer.error} />
          ) : (
            answer.data && <Result reply={answer.data} document={flag.text} />
          ))}
      </form>
    </Section>
  );
}
