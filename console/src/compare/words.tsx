// The page Compare and the conflicts of a promotion: flags and segments as sentences, and texts line by line.
import { useQuery } from '@tanstack/react-query';
import { useMemo, type ReactElement, type ReactNode } from 'react';
import { difference } from '../activity/difference';
import { CONFIG, request, type ConfigPlace, type Schemas } from '../api/request';
import { readLayer, useSource } from '../config/source';
import { statementsOf } from '../flags/statements';
import { hasLines } from '../json/lines';
import { sealsAlike } from '../json/secret';
import { compact, stepsOf, textAt } from '../json/text';
import { InWords } from '../review/InWords';
import { meaningOf } from '../review/meaning';
import { isBuiltIn, isFlag } from '../schemas/builtIn';
import { Diff, visible } from '../ui/Diff';
import { Failure, Loading, Notice } from '../ui/states';
import { TextConflict } from '../ui/TextConflict';

/** The pointers at which flags and segments differ. Only such configs are worth reading. */
const TELLING = /^\/(state|variants|defaultVariant|targeting|users|condition)(\/|$)/;
const TELLING_LINE = /^[-+] {2}"(variants|users|condition)":/m;

interface DifferenceProps extends Record<'project' | 'from' | 'to', string> {
  item: Schemas['ConfigDifference'];
}

/** The list has no documents. Until they are read, or if they cannot be, the differences are shown as JSON. */
export function Difference({ project, from, to, item }: DifferenceProps): ReactElement {
  const { key, patch, text, text_truncated } = item;
  const placeIn = (environment: string): ConfigPlace => ({ project, environment, key });
  const meaning = useQuery({
    queryKey: [request('get', CONFIG, { path: placeIn(to) }).url, 'compared', from, text],
    queryFn: async () => {
      const [target, source] = await Promise.all([readLayer(placeIn(to)), readLayer(placeIn(from))]);
      return (isBuiltIn((source ?? target)?.meta.schema) && meaningOf(target?.text, source?.text)) || null;
    },
    enabled: patch.some(({ path }) => TELLING.test(path)) || TELLING_LINE.test(text),
  });
  // The server cuts the diff of a large text, which has all of it twice.
  const uncut = useQuery({
    queryKey: [request('get', CONFIG, { path: placeIn(to) }).url, 'uncut', from, text, patch],
    queryFn: async () => {
      const [target, source] = await Promise.all([readLayer(placeIn(to)), readLayer(placeIn(from))]);
      return sealsAlike(target?.text, source?.text) ? difference(target?.text, source?.text) : '';
    },
    enabled: text_truncated && hasLines(text + JSON.stringify(patch)),
  });
  if (uncut.isLoading) return <Loading />;
  return (
    <>
      {text_truncated && !uncut.data && (
        <Notice tone="warn">Only the start of the differences is shown. More values may differ.</Notice>
      )}
      <InWords meaning={meaning.data ?? undefined} labels={{ removed: to, added: from, changed: from }}>
        <Diff text={uncut.data || text} isSplit />
      </InWords>
    </>
  );
}

interface SideProps {
  place: ConfigPlace;
  pointer: string;
  /** The value as JSON. */
  children: ReactNode;
}

function SideInWords({ place, pointer, children }: SideProps): ReactNode {
  // A conflict leaves out a long value, which most rules are.
  const { effective } = useSource(place).data ?? {};
  if (!effective || !isBuiltIn(effective.meta.schema) || effective.meta.secrets?.length) return children;
  const [field] = stepsOf(pointer);
  const part = field ? `{"${field}":${textAt(effective.text, [field]) ?? 'null'}}` : effective.text;
  const statements = statementsOf(isFlag(effective.meta.schema) ? 'flag' : 'segment', compact(part));
  return (
    <>
      {statements.map(({ text }, at) => (
        <span key={at} className="sentence">
          {visible(text)}{' '}
        </span>
      ))}
      {statements.some(({ isHandWritten }) => isHandWritten) && children}
    </>
  );
}

/** What one environment has at the place of a conflict. */
export function ConflictSide(props: SideProps): ReactNode {
  return ['', '/targeting', '/condition'].includes(props.pointer) ? <SideInWords {...props} /> : props.children;
}

interface TextsProps extends Record<'project' | 'from' | 'to', string> {
  conflict: Schemas['PromotionConflict'];
}

/** A conflict leaves out a long value, which most texts are. So both configs are read. */
export function ConflictTexts({ project, from, to, conflict: { key, pointer } }: TextsProps): ReactNode {
  const target = useSource({ project, environment: to, key });
  const source = useSource({ project, environment: from, key });
  const [before, after] = useMemo(
    () => [target.data, source.data].map((one) => textAt(one?.effective?.text ?? '', stepsOf(pointer))),
    [target.data, source.data, pointer],
  );
  const error = target.error ?? source.error;
  if (error) return <Failure error={error} />;
  return (
    target.data && source.data && <TextConflict before={before} after={after} names={{ before: to, after: from }} />
  );
}
