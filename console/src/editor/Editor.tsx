// An edit of the own layer of a config: as a form or as text, with the server's verdict while the user types.
import { useQuery } from '@tanstack/react-query';
import { Suspense, lazy, use, useEffect, useEffectEvent, useMemo, useState, type ReactElement } from 'react';
import { useLocation } from 'wouter';
import { reload } from '../api/queries';
import { CONFIG, RawJson, request, type ApiRequest, type ConfigPlace, type Schemas } from '../api/request';
import { ApiError, hasCode } from '../api/transport';
import type { ConfigSource } from '../config/source';
import { plainSecrets } from '../json/secret';
import { ANY } from '../json/shape';
import { compact, parse, pretty } from '../json/text';
import { dryRun, mustPropose, type Verdict } from '../review/dryRun';
import { review } from '../review/Review';
import { schemaLabel } from '../schemas/builtIn';
import { writeCommands } from '../secrets/commands';
import { sealedBy } from '../secrets/secrecy';
import { configHref, useQueryString } from '../shell/links';
import { Button, ProtectedEnvironments, Select } from '../ui/controls';
import { Failure, Loading, Notice } from '../ui/states';
import { useDebounced } from '../ui/useDebounced';
import { useConfigDraft, type Draft } from './configDraft';
import { DocumentForm } from './DocumentForm';
import { Merge } from './Merge';
import { SecretNotes } from './SecretNotes';

const TextEditor = lazy(() => import('./TextEditor'));

/** A larger document has no form, and is checked only in the review. */
const LIVE_BYTES_MAX = 32 * 1024;

type View = 'Form' | 'JSON' | 'YAML';

interface Props {
  place: ConfigPlace;
  source: ConfigSource;
  /** The document of the base, if the caller may read it. */
  base?: string;
  schemas: Schemas['SchemaRef'][];
  refusal?: string;
  /** Whether the caller may only propose. */
  isProposal: boolean;
  /** The change request that this edit replaces. */
  replaces?: number;
}

export function Editor({ place, source, base, schemas, refusal, isProposal, replaces }: Props): ReactElement {
  const [[, navigate], { get }] = [useLocation(), useQueryString()];
  const { draft, fresh, isKept, chosen, shape, named, secrecy, setDraft, setChecked } = useConfigDraft(place, {
    source,
    base,
    schemas,
  });
  const [hasDraft, latest] = [draft !== fresh, fresh.origin];
  const isLarge =
    Math.max(draft.origin.text.length, source.effective?.text.length ?? 0, draft.text.length / 4) > LIVE_BYTES_MAX;
  const settled = useDebounced(draft.text, 300);
  // Parsing a large document after each keystroke would delay the next one.
  const text = isLarge ? settled : draft.text;
  const fault = useMemo(() => draft.yaml?.fault ?? parse(text).fault, [draft.yaml?.fault, text]);
  const [view, setView] = useState<View>(draft.yaml ? 'YAML' : isLarge || fault ? 'JSON' : 'Form');

  const bound = source.effective?.meta.schema ?? undefined;
  const isStale = JSON.stringify(draft.origin.precondition) !== JSON.stringify(latest.precondition);
  const put = (json: string): ApiRequest => {
    const secrets = plainSecrets(json, named, ANY);
    const body = {
      content: new RawJson(compact(json)),
      mode: draft.mode,
      schema: chosen && { name: chosen.name },
      secrets: secrets.length > 0 ? secrets : undefined,
    };
    return request('put', CONFIG, { path: place, headers: draft.origin.precondition, body });
  };

  const trial =
    hasDraft && !isLarge && !fault && !isStale && !refusal && settled === draft.text ? put(settled) : undefined;
  const verdict = useQuery({
    queryKey: ['dry run', trial],
    queryFn: () =>
      dryRun(trial as ApiRequest, isProposal).catch((error: unknown) => {
        if (hasCode(error, 'version_conflict')) void reload();
        throw error;
      }),
    enabled: trial !== undefined,
    gcTime: 0,
  });
  const onAccepted = useEffectEvent(({ result }: Verdict) => {
    const found = sealedBy(result, place);
    if (secrecy.hasSecrets || found.length > 0) setChecked({ ...draft, found });
  });
  useEffect(() => {
    if (verdict.data) onAccepted(verdict.data);
  }, [verdict.data]);
  // The button keeps its word while the next verdict is on its way.
  const [isGated, setGated] = useState<boolean>();
  if (verdict.data && mustPropose(verdict.data) !== isGated) setGated(mustPropose(verdict.data));
  const isProtected = use(ProtectedEnvironments).includes(place.environment);
  const violations = (verdict.error instanceof ApiError && verdict.error.problem?.body.errors) || undefined;

  const blocker =
    refusal ??
    (isStale
      ? 'Merge the other change first.'
      : fault
        ? 'Correct the syntax first.'
        : !hasDraft && source.effective && 'Change something first.');
  const startReview = (): void => {
    if (blocker || parse(draft.text).fault) return;
    review({
      title: `Change ${place.key} in ${place.environment}`,
      submit: `Save to ${place.environment}`,
      done: `${place.key} is saved in ${place.environment}.`,
      call: () => put(draft.text),
      commands: writeCommands(place, source, secrecy),
      isProposal,
      replaces,
      onConflict: () => void reload(),
      onDone: () => {
        setDraft(undefined);
        navigate(configHref(place));
      },
    });
  };
  const show = (next: View): void => {
    if (hasDraft && next !== view) setDraft({ ...draft, yaml: undefined });
    setView(next);
  };
  const isLayered = base !== undefined || draft.origin.mode === 'merge';
  const setMode = (mode: string): void => {
    if (mode === draft.origin.mode) setDraft({ ...draft, ...fresh, origin: draft.origin, yaml: undefined });
    else
      setDraft({
        ...draft,
        mode: mode as Draft['mode'],
        yaml: undefined,
        text: pretty(mode === 'merge' ? '{}' : (source.effective?.text ?? '{}')),
      });
  };
  const hasEdits = hasDraft && draft.mode === draft.origin.mode && draft.text !== fresh.text;
  return (
    <>
      <div className="filters">
        <div className="segments" role="group" aria-label="View">
          {(['Form', 'JSON', 'YAML'] as const).map((name) => (
            <Button
              key={name}
              aria-pressed={name === view}
              onClick={() => show(name)}
              refusal={
                name !== view &&
                (fault
                  ? 'Correct the syntax first.'
                  : name === 'Form' && isLarge && 'The document is too large for a form.')
              }
            >
              {name}
            </Button>
          ))}
        </div>
        {isLayered && (
          <Select
            label="This layer"
            value={draft.mode}
            disabled={hasEdits}
            title={hasEdits ? 'Discard the draft to change this.' : undefined}
            onChange={(event) => setMode(event.target.value)}
            options={[
              ['merge', 'Overrides some values'],
              ['replace', 'Replaces the document'],
            ]}
          />
        )}
        {schemas.length > 0 && (
          <Select
            label="Schema"
            value={draft.schema ?? ''}
            onChange={(event) => setDraft({ ...draft, schema: event.target.value || undefined })}
            options={[
              ['', bound ? schemaLabel(bound) : 'None'],
              ...schemas.map(({ name }) => name).filter((name) => name !== bound?.name),
            ]}
          />
        )}
        <div className="row push">
          <span className="muted" role="status">
            {verdict.isSuccess
              ? 'The server accepts this draft'
              : hasDraft && isKept && !secrecy.hasSecrets && 'Draft kept in this tab'}
          </span>
          <Button
            onClick={() => {
              setDraft(undefined);
              navigate(configHref(place));
            }}
          >
            {hasDraft ? 'Discard draft' : 'Cancel'}
          </Button>
          <Button tone="primary" refusal={blocker} onClick={startReview}>
            {(isGated ?? isProtected) || isProposal || replaces ? 'Review and propose' : 'Review'}
          </Button>
        </div>
      </div>
      {!isKept && (
        <Notice tone="warn">The draft is too large for the storage of this tab. A reload would lose it.</Notice>
      )}
      {isLarge && secrecy.hasSecrets && hasDraft && (
        <Notice tone="warn">The draft of a large document with secrets is not stored. A reload would lose it.</Notice>
      )}
      {!fault && <SecretNotes draft={draft} own={source.own?.text} />}
      {isStale && (
        <Merge
          key={JSON.stringify(latest.precondition)}
          place={place}
          origin={draft.origin}
          mine={draft}
          theirs={latest}
          secrecy={secrecy}
          hasFault={fault !== undefined}
          onMerged={(merged, mode) =>
            setDraft({ ...draft, origin: latest, text: pretty(merged), mode, yaml: undefined })
          }
        />
      )}
      {shape.error && !hasCode(shape.error, 'forbidden') && <Failure error={shape.error} retry={shape.refetch} />}
      {view !== 'Form' ? (
        <Suspense fallback={<Loading />}>
          <TextEditor
            key={view}
            label="Document"
            json={draft.text}
            yaml={view === 'YAML' ? (draft.yaml?.text ?? true) : undefined}
            shape={shape.data ?? ANY}
            fault={fault}
            violations={violations}
            onChange={(json, yaml) => setDraft({ ...draft, text: json ?? draft.text, yaml })}
          />
        </Suspense>
      ) : shape.isPending ? (
        <Loading />
      ) : (
        <DocumentForm
          text={draft.text}
          origin={draft.origin.text}
          secrets={named}
          saved={source.effective?.text}
          shape={shape.data ?? ANY}
          violations={violations ?? []}
          focus={get('at')}
          onSubmit={startReview}
          merged={draft.mode === 'merge' ? { base: base ?? source.effective?.text } : undefined}
          onChange={(next) => setDraft({ ...draft, text: next })}
          onSeal={(pointer, next) => setChecked({ ...draft, text: next, seal: [...(draft.seal ?? []), pointer] })}
        />
      )}
      {fault && <Notice tone="warn">{fault.message}</Notice>}
      {verdict.error && !hasCode(verdict.error, 'version_conflict') && <Failure error={verdict.error} />}
    </>
  );
}
