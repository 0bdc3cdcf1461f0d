// A text editor for JSON or YAML, with completion and errors in place, or for plain text.
import { autocompletion, closeBrackets } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { json as jsonLanguage } from '@codemirror/lang-json';
import { yaml as yamlLanguage } from '@codemirror/lang-yaml';
import { HighlightStyle, bracketMatching, foldGutter, indentOnInput, syntaxHighlighting } from '@codemirror/language';
import { lintGutter, setDiagnostics, type Diagnostic } from '@codemirror/lint';
import { searchKeymap } from '@codemirror/search';
import { Annotation, Transaction, type Extension } from '@codemirror/state';
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { useEffect, useRef, type ReactElement } from 'react';
import type { Schemas } from '../api/request';
import type { Shape } from '../json/shape';
import { nearest, parse, pretty, type TextFault } from '../json/text';
import { fromYaml, toYaml } from '../json/yaml';
import { completeJson, completeYaml } from './completion';
import { masks } from './masks';
import './text-editor.css';

interface Props {
  label: string;
  json: string;
  /** Edits YAML: this text, or with `true` the YAML of `json`. */
  yaml?: string | true;
  /** Edits `json` as plain text, with these extensions in place of those for a language. */
  plain?: Extension;
  shape: Shape;
  /** Whether the text starts selected and with the focus, so that a paste replaces it. */
  isSelected?: boolean;
  fault?: TextFault;
  violations?: Schemas['Violation'][];
  /** `json` is missing if the YAML has an error. */
  onChange: (json: string | undefined, yaml?: { text: string; fault?: TextFault }) => void;
}

const COLOURS = HighlightStyle.define([
  { tag: tags.propertyName, color: 'var(--accent)' },
  { tag: tags.string, color: 'var(--good)' },
  { tag: [tags.number, tags.bool, tags.null], color: 'var(--warn)' },
  { tag: tags.comment, color: 'var(--muted)' },
]);

/** Marks a change that came from outside, such as a merge. */
const OUTSIDE = Annotation.define<true>();

function diagnostics(text: string, { yaml, fault, violations = [] }: Props): Diagnostic[] {
  if (fault) return [{ ...fault, severity: 'error' }];
  if (violations.length === 0) return [];
  const [ranges, tree] = yaml ? [fromYaml(text).ranges] : [undefined, parse(text).tree];
  return violations.map(({ pointer, message }) => {
    const node = tree && nearest(tree, pointer);
    const [from, end] = node ? [node.offset, node.offset + node.length] : (ranges?.get(pointer) ?? [0, 0]);
    // An error of a whole object marks its first line.
    return { from, to: Math.min(end, `${text}\n`.indexOf('\n', from)), message, severity: 'error' };
  });
}

export default function TextEditor(props: Props): ReactElement {
  const parent = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(null);
  const latest = useRef(props);
  // Texts that were typed here. They come back as props, possibly after further keys, and must not undo those.
  const typed = useRef(new Set<string>());
  const { json, yaml, fault, violations } = props;
  useEffect(() => {
    latest.current = props;
  });
  useEffect(() => {
    const { yaml: isYaml, plain, label } = latest.current;
    const language = [
      isYaml ? yamlLanguage() : jsonLanguage(),
      [lintGutter(), foldGutter(), indentOnInput(), bracketMatching(), closeBrackets()],
      [masks, syntaxHighlighting(COLOURS)],
      autocompletion({
        icons: false,
        override: [(context) => (isYaml ? completeYaml : completeJson)(latest.current.shape, context)],
      }),
    ];
    const editor = new EditorView({
      parent: parent.current ?? undefined,
      extensions: [
        EditorView.cspNonce.of(document.querySelector<HTMLMetaElement>('meta[name=style-nonce]')?.content ?? ''),
        EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
        [lineNumbers(), history(), highlightSpecialChars()],
        plain ?? language,
        keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap]),
        EditorView.updateListener.of(({ docChanged, state, transactions }) => {
          if (!docChanged || transactions.some((one) => one.annotation(OUTSIDE))) return;
          const text = state.doc.toString();
          typed.current.add(text);
          const read = isYaml ? fromYaml(text, latest.current.shape) : undefined;
          if (read) latest.current.onChange(read.json && pretty(read.json), { text, fault: read.fault });
          else latest.current.onChange(text);
        }),
      ],
    });
    view.current = editor;
    return () => editor.destroy();
  }, [parent, view, latest]);
  useEffect(() => {
    const editor = view.current;
    const text = yaml === true ? toYaml(json) : (yaml ?? json);
    const isShown = editor?.state.doc.toString() === text;
    if (!editor || (!isShown && typed.current.has(text))) return;
    typed.current.clear();
    if (isShown) return;
    editor.dispatch({
      changes: { from: 0, to: editor.state.doc.length, insert: text },
      annotations: [OUTSIDE.of(true), Transaction.addToHistory.of(false)],
    });
  }, [view, json, yaml]);
  useEffect(() => {
    const editor = view.current;
    if (!editor || !latest.current.isSelected) return;
    editor.dispatch({ selection: { anchor: 0, head: editor.state.doc.length } });
    editor.focus();
  }, [view, latest]);
  useEffect(() => {
    const editor = view.current;
    if (!editor) return;
    const text = editor.state.doc.toString();
    const all = diagnostics(text, { ...latest.current, fault, violations });
    editor.dispatch(
      setDiagnostics(
        editor.state,
        all.map((one) => ({ ...one, from: Math.min(one.from, text.length), to: Math.min(one.to, text.length) })),
      ),
    );
  }, [view, latest, fault, violations]);
  return (
    <>
      <div ref={parent} className="panel text-editor" />
      {yaml && <small>The document is stored as JSON, without comments.</small>}
    </>
  );
}
