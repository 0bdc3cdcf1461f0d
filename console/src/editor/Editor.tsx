// An edit of the own layer of a config: as a form or as text, with the server's verdict while the user types.
import { useQuery } from '@tanstack/react-query';
import { Suspense, lazy, use, useEffect, useEffectEvent, useMemo, useState, type ReactElement } from 'react';
import { useLocation } from 'wouter';
import { reload, useAutomaticEnvironments } from '../api/queries';
import { CONFIG, request, type ApiRequest, type ConfigPlace, type Schemas } from '../api/request';
import { ApiError, hasCode } from '../api/transport';
import type { ConfigSource } from '../config/source';
import { hasLines, stringOf } from '../json/lines';
import { emptySecrets } from '../json/secret';
import { ANY } from '../json/shape';
import { parse, pretty, rangeFault } from '../json/text';
import { dryRun, waitsAsRequest, type Verdict } from '../review/dryRun';
import { DraftFailure } from '../review/Hazards';
import { review } from '../review/Review';
import { writeCommands } from '../secrets/commands';
import { sealedBy } from '../secrets/secrecy';
import { configHref, useQueryString } from '../shell/links';
import { Button, ProtectedEnvironments } from '../ui/controls';
import { counted, valueName } from '../ui/format';
import { Failure, Loading, Notice } from '../ui/states';
import { useDebounced } from '../ui/useDebounced';
import {
  LOST,
  discard,
  draftId,
  draftsHref,
  isDeleted,
  isStale,
  messageId,
  useConfigDraft,
  writeOf,
  type Draft,
} from './configDraft';
import { recreated } from './deleted';
import { DocumentForm } from './DocumentForm';
import { draftIds, useDraft } from './draft';
import { unfinished, type Fields } from './fields';
import { FromRequest } from './FromRequest';
import { LayerChoices } from './LayerChoices';
import { Deleted, Merge } from './Merge';
import { OnlyOverrides, Unbinding } from './notices';
import { SecretNotes } from './SecretNotes';

const TextEditor = lazy(() => import('./TextEditor'));
const PlainEditor = lazy(() => import('./PlainEditor'));

/** A larger document has no form, and is checked only in the review. */
const LIVE_BYTES_MAX = 32 * 1024;

const VIEWS = ['Text', 'Form', 'JSON', 'YAML'] as const;
type View = (typeof VIEWS)[number];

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
  const [, navigate] = useLocation();
  const { get } = useQueryString();
  const state = useConfigDraft(place, { source, base, schemas });
  const { draft, fresh, isKept, shape, named, secrecy, setDraft, setChecked } = state;
  const message = useDraft<string>(messageId(place));
  const hasDraft = draft !== fresh;
  const latest = fresh.origin;
  const isLarge =
    Math.max(draft.origin.text.length, source.effective?.text.length ?? 0, draft.text.length / 4) > LIVE_BYTES_MAX;
  const settled = useDebounced(draft.text, 300);
  // Parsing a large document after each keystroke would delay the next one.
  const text = isLarge ? settled : draft.text;
  const fault = useMemo(() => draft.yaml?.fault ?? parse(text).fault ?? rangeFault(text), [draft.yaml?.fault, text]);
  const plain = useMemo(() => stringOf(draft.text), [draft.text]);
  const usualView = isLarge || fault ? 'JSON' : 'Form';
  // The form hides a secret, and offers the choices that a schema has for a single line.
  const startsAsText =
    plain !== undefined && !secrecy.pointers.includes('') && (hasLines(draft.text) || !source.effective?.meta.schema);
  const [view, setView] = useState<View>(draft.yaml ? 'YAML' : startsAsText ? 'Text' : usualView);
  // A merge or another mode may replace a text by another document.
  if (view === 'Text' && plain === undefined) setView(usualView);
  const [isPasting, setPasting] = useState(false);

  const isOutdated = isStale(draft, source);
  const isGone = isDeleted(draft, source);
  /** Why the draft is not what the user sees. */
  const flaw = fault ? 'Correct the syntax first.' : unfinished(draft.entries);
  // The form starts a secret as empty text, and hides what is typed. In the other views, the user has written it.
  const untyped = view === 'Form' ? emptySecrets(draft.text, draft.origin.text, secrecy.pointers, secrecy.shape) : [];
  const gap = flaw ?? untyped.map((pointer) => `Type the secret of ${valueName(pointer)} first.`)[0];
  const put = (): ApiRequest =>
    request('put', CONFIG, { path: place, headers: draft.origin.precondition, body: writeOf(draft, named) });

  const dryRunCall =
    hasDraft && !isLarge && !flaw && !isOutdated && !refusal && settled === draft.text ? put() : undefined;
  const verdict = useQuery({
    queryKey: ['dry run', dryRunCall],
    queryFn: () =>
      dryRun(dryRunCall as ApiRequest, isProposal).catch((error: unknown) => {
        if (hasCode(error, 'version_conflict')) void reload();
        throw error;
      }),
    enabled: dryRunCall !== undefined,
    gcTime: 0,
  });
  const onAccepted = useEffectEvent(({ result }: Verdict) => {
    const found = sealedBy(result, place);
    if (secrecy.hasSecrets || found.length > 0) setChecked({ ...draft, found });
  });
  useEffect(() => {
    if (verdict.data) onAccepted(verdict.data);
  }, [verdict.data, state.isUnstored]);
  // The button keeps its word while the next verdict is on its way.
  const [isGated, setGated] = useState<boolean>();
  if (verdict.data && waitsAsRequest(verdict.data) !== isGated) setGated(waitsAsRequest(verdict.data));
  const isProtected = use(ProtectedEnvironments).includes(place.environment);
  const isAutomatic = useAutomaticEnvironments(place.project).includes(place.environment);
  const violations = (verdict.error instanceof ApiError && verdict.error.problem?.body.errors) || undefined;

  const blocker =
    refusal ??
    (isGone
      ? 'The config was deleted. Keep your draft as a new config first.'
      : isOutdated
        ? 'Merge the other change first.'
        : gap) ??
    (hasCode(verdict.error, 'validation_failed')
      ? 'Correct what the schema refuses first.'
      : !hasDraft && source.effective && 'Change something first.');
  // The user came from the page of drafts, which reviews this one with the others.
  const isTogether = get('together') !== '';
  const drafts = draftsHref(place);
  const leave = (): void => {
    discard(place);
    navigate(isTogether ? drafts : configHref(place));
  };
  const startReview = (): void => {
    if (blocker || parse(draft.text).fault) return;
    review({
      title: `Change ${place.key} in ${place.environment}`,
      submit: `Save to ${place.environment}`,
      done: `${place.key} is saved in ${place.environment}.`,
      call: put,
      message: message.draft,
      note: <Unbinding place={place} draft={draft} />,
      from: draft.from,
      onMessage: message.setDraft,
      commands: writeCommands(place, source, secrecy),
      isProposal,
      replaces,
      onConflict: () => void reload(),
      onDone: leave,
    });
  };
  const show = (next: View, isForPaste = false): void => {
    setPasting(isForPaste);
    if (next === 'Text' && plain === undefined)
      setDraft({ ...draft, text: '""', mode: 'replace', yaml: undefined, entries: undefined });
    else if (hasDraft && next !== view) setDraft({ ...draft, yaml: undefined, entries: undefined });
    setView(next);
  };
  const edited = ({ text: next, entries }: Fields): Draft => ({ ...draft, text: next, entries });
  const others = draftIds(`${place.project}/`).filter((id) => id !== draftId(place)).length;
  return (
    <>
      {get('from') && (
        <FromRequest
          from={get('from')}
          place={place}
          source={source}
          base={base}
          draft={hasDraft ? draft : undefined}
          onStart={(next) => {
            message.setDraft(undefined);
            setChecked(next);
          }}
        />
      )}
      <div className="filters">
        <div className="segments" role="group" aria-label="View">
          {VIEWS.filter((name) => name !== 'Text' || plain !== undefined).map((name) => (
            <Button
              key={name}
              aria-pressed={name === view}
              onClick={() => show(name)}
              refusal={
                name !== view && (flaw ?? (name === 'Form' && isLarge && 'The document is too large for a form.'))
              }
            >
              {name}
            </Button>
          ))}
        </div>
        <LayerChoices {...state} source={source} hasBase={base !== undefined} schemas={schemas} />
        <div className="row push draft-actions">
          <span className="muted" role="status">
            {dryRunCall && verdict.isSuccess && !gap
              ? 'The server accepts this draft'
              : gap
                ? 'The draft is not finished'
                : hasDraft && isKept && !secrecy.hasSecrets && 'Draft kept in this tab'}
          </span>
          <Button onClick={leave}>{hasDraft ? 'Discard draft' : 'Cancel'}</Button>
          {isTogether ? (
            <Button tone="primary" to={drafts} refusal={gap}>
              Continue to drafts
            </Button>
          ) : (
            <Button tone="primary" refusal={blocker} onClick={startReview}>
              {(isGated ?? (isProtected && !isAutomatic)) || isProposal || replaces ? 'Review and propose' : 'Review'}
            </Button>
          )}
        </div>
      </div>
      {state.isLost && <Notice tone="warn">{LOST}</Notice>}
      {!isKept && (
        <Notice tone="warn">The draft is too large for the storage of this tab. A reload would lose it.</Notice>
      )}
      {isLarge && secrecy.hasSecrets && hasDraft && (
        <Notice tone="warn">The draft of a large document with secrets is not stored. A reload would lose it.</Notice>
      )}
      {!fault && <SecretNotes draft={draft} source={source} />}
      {isGone && <Deleted place={place} refusal={flaw} onKeep={() => setDraft(recreated(draft, latest))} />}
      {isOutdated && !isGone && (
        <Merge
          key={JSON.stringify(latest.precondition)}
          place={place}
          origin={draft.origin}
          mine={draft}
          theirs={latest}
          secrecy={secrecy}
          hasFault={flaw !== undefined}
          from={draft.from?.id}
          onMerged={(merged, mode) =>
            setDraft({ ...draft, origin: latest, text: pretty(merged), mode, yaml: undefined, entries: undefined })
          }
        />
      )}
      {isOutdated && !fault && flaw && (
        <div className="row">
          <span className="refused">{flaw}</span>
          <Button onClick={() => setDraft({ ...draft, entries: undefined })}>Discard the unfinished text</Button>
        </div>
      )}
      {shape.error && !hasCode(shape.error, 'forbidden') && <Failure error={shape.error} retry={shape.refetch} />}
      {view !== 'Form' && plain === undefined && draft.mode === 'merge' && (
        <OnlyOverrides place={place} source={source} canReadBase={base !== undefined} />
      )}
      {view === 'Text' ? (
        <Suspense fallback={<Loading />}>
          <PlainEditor
            text={plain ?? ''}
            isSelected={isPasting}
            onChange={(next) => setDraft({ ...draft, text: JSON.stringify(next) })}
          />
        </Suspense>
      ) : view !== 'Form' ? (
        <Suspense fallback={<Loading />}>
          <TextEditor
            key={view}
            label="Document"
            isSelected={isPasting}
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
          fields={{
            text: draft.text,
            entries: draft.entries ?? {},
            merged: draft.mode === 'merge' ? { base: base ?? source.effective?.text } : undefined,
          }}
          origin={draft.origin.text}
          secrets={named}
          untyped={untyped}
          saved={source.effective?.text}
          shape={shape.data ?? ANY}
          violations={violations ?? []}
          focus={get('at')}
          onSubmit={() => (isTogether ? gap || navigate(drafts) : startReview())}
          onText={(next) => show(next, true)}
          onChange={(next) => setDraft(edited(next))}
          onSeal={(pointer, next) =>
            // Text that is not in the document is not stored, so the draft has to count as unstored.
            (unfinished(next.entries) ? setDraft : setChecked)({
              ...edited(next),
              seal: [...(draft.seal ?? []), pointer],
            })
          }
        />
      )}
      {fault && <Notice tone="warn">{fault.message}</Notice>}
      {verdict.error && !hasCode(verdict.error, 'version_conflict') && <DraftFailure error={verdict.error} />}
      {!isTogether && !replaces && (
        <div className="row">
          <Button icon="plus" to={drafts} refusal={refusal ?? gap}>
            Edit another config too
          </Button>
          <span className="muted">
            {others > 0 && `This tab has ${counted(others, 'other draft')}. `}Several drafts can be saved as one change.
          </span>
        </div>
      )}
    </>
  );
}
