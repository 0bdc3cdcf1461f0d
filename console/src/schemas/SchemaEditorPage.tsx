// A new schema, or a new version of one. The review lists the documents that it would break.
import { useMemo, type ReactElement } from 'react';
import { useLocation } from 'wouter';
import { pagesOf, useEnvironments, useRead, useReviewRefusals } from '../api/queries';
import { RawJson, request, type Schemas } from '../api/request';
import { useDraft } from '../editor/draft';
import TextEditor from '../editor/TextEditor';
import { inferSchema } from '../json/infer';
import { ANY } from '../json/shape';
import { compact, parse, pretty } from '../json/text';
import { review } from '../review/Review';
import { href } from '../shell/links';
import { checkedPrefix } from '../transfer/keys';
import { Button, Field, Select } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { PageHead } from '../ui/layout';
import { Failure, Loading, Notice } from '../ui/states';
import { BUILT_IN_REFUSAL, isBuiltIn } from './builtIn';

const SCHEMA = '/projects/{project}/schemas/{schema}';
/** Inference reads at most this many documents. */
const SAMPLES_MAX = 1000;

const NAME = /^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?$/;
const NAME_RULE = 'A name has up to 63 lower-case letters and digits, with . _ or - between them.';

interface Draft {
  name: string;
  text: string;
  mode: Schemas['SchemaMode'];
  /** The version that the edit began with. */
  version?: number;
}

async function samples(project: string, environments: Schemas['Environment'][], prefix: string): Promise<string[]> {
  const documents: string[] = [];
  // The documents of an abstract environment may be incomplete.
  for (const { name: environment } of environments.filter((one) => !one.abstract)) {
    const query = { prefix: [prefix], include: 'content', page_size: 200 };
    for await (const page of pagesOf(
      request('get', '/projects/{project}/environments/{environment}/configs', {
        path: { project, environment },
        query,
      }),
    )) {
      documents.push(...page.body.items.map((_, at) => page.raw('items', at, 'content') ?? 'null'));
      if (documents.length > SAMPLES_MAX)
        throw new Error(`More than ${SAMPLES_MAX} documents have this prefix. Make it longer.`);
    }
  }
  if (documents.length === 0) throw new Error('No config has this prefix.');
  return documents;
}

export default function SchemaEditorPage({ project, name }: { project: string; name: string }): ReactElement {
  const [, navigate] = useLocation();
  const path = { project, schema: name };
  const current = useRead(name ? request('get', SCHEMA, { path }) : undefined);
  const environments = useEnvironments(project);
  const refusal = useReviewRefusals({ project })('config:schema:write');
  const { draft: stored, setDraft } = useDraft<Draft>(`${project} schema ${name}`);
  const { mode = 'strict', version } = current.data?.body ?? {};
  const draft = stored ?? {
    name,
    mode,
    version,
    text: pretty(current.data?.raw('schema') ?? '{"type":"object","properties":{}}'),
  };
  const fault = useMemo(() => parse(draft.text).fault, [draft.text]);
  const isMisnamed = !name && draft.name !== '' && !NAME.test(draft.name);
  const leave = (to: string): void => {
    setDraft(undefined);
    navigate(href(`/projects/${project}/schemas`, { name: to }));
  };
  const infer = (): void =>
    ask({
      title: 'Infer a schema from documents',
      submit: 'Infer',
      done: 'The schema has the types of the documents. Add limits and descriptions.',
      content: (
        <Field
          label="Key prefix"
          name="prefix"
          hint="The documents of all environments count. The result replaces the draft."
        />
      ),
      action: async ({ text }) =>
        setDraft({ ...draft, text: inferSchema(await samples(project, environments, checkedPrefix(text('prefix')))) }),
    });
  const startReview = (): void => {
    const body = { schema: new RawJson(compact(draft.text)), mode: draft.mode };
    const call = name
      ? request('put', SCHEMA, { path, body, headers: { 'If-Match': `"${draft.version}"` } })
      : request('post', '/projects/{project}/schemas', { path: { project }, body: { ...body, name: draft.name } });
    const title = name ? `New version of ${name}` : `New schema ${draft.name}`;
    review({
      title,
      submit: 'Save the schema',
      done: `The schema ${draft.name} is saved.`,
      call: () => call,
      onDone: () => leave(draft.name),
    });
  };
  const head = (
    <PageHead
      title={name ? `New version of ${name}` : 'New schema'}
      summary="The review shows which documents would break."
    />
  );
  if (isBuiltIn(current.data?.body))
    return (
      <>
        {head}
        <Notice tone="warn">{BUILT_IN_REFUSAL}</Notice>
      </>
    );
  if (name && !current.data)
    return (
      <>
        {head}
        {current.error ? <Failure error={current.error} retry={current.refetch} /> : <Loading />}
      </>
    );
  return (
    <>
      {head}
      <div className="filters">
        {!name && (
          <Field
            label="Name"
            value={draft.name}
            aria-invalid={isMisnamed}
            onChange={(event) => setDraft({ ...draft, name: event.target.value })}
          />
        )}
        <Select
          label="If documents fail"
          value={draft.mode}
          options={[
            ['strict', 'Refuse this version (strict)'],
            ['ratchet', 'Keep them until their next change (ratchet)'],
          ]}
          onChange={(event) => setDraft({ ...draft, mode: event.target.value as Draft['mode'] })}
        />
        <Button onClick={infer}>Infer from documents</Button>
        <div className="row push">
          <Button onClick={() => leave(name)}>{stored ? 'Discard draft' : 'Cancel'}</Button>
          <Button
            tone="primary"
            refusal={
              refusal ??
              (fault
                ? 'Correct the syntax first.'
                : isMisnamed
                  ? 'Correct the name first.'
                  : !draft.name && 'Give the schema a name.')
            }
            onClick={startReview}
          >
            Review
          </Button>
        </div>
      </div>
      {isMisnamed && <Notice tone="warn">{NAME_RULE}</Notice>}
      {draft.version !== version && (
        <Notice tone="warn">
          <div className="row">
            Version {version} was made while you were editing. Your draft lacks its changes.
            <Button onClick={() => setDraft({ ...draft, version })}>Compare with it in the review</Button>
          </div>
        </Notice>
      )}
      <TextEditor
        label="Schema"
        json={draft.text}
        shape={ANY}
        fault={fault}
        onChange={(text = '') => setDraft({ ...draft, text })}
      />
      {fault && <Notice tone="warn">{fault.message}</Notice>}
    </>
  );
}
