import { closeBrackets, closeBracketsKeymap } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands';
import {
  HighlightStyle,
  StreamLanguage,
  bracketMatching,
  indentOnInput,
  indentUnit,
  syntaxHighlighting,
} from '@codemirror/language';
import { type Diagnostic, lintGutter, setDiagnostics } from '@codemirror/lint';
import { Compartment, EditorState, type Extension, Prec } from '@codemirror/state';
import { EditorView, drawSelection, highlightActiveLine, keymap, lineNumbers, placeholder } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { useEffect, useRef } from 'react';
import ui from '../ui/ui.module.css';
import type { Kind } from './draft.js';
import styles from './submit.module.css';

/** An error at a line of the script. Lines and columns count from 1. */
export interface Marked {
  readonly line: number;
  readonly column?: number;
  readonly message: string;
}

interface Props {
  readonly text: string;
  readonly kind: Kind;
  readonly marked: Marked | undefined;
  readonly onChange: (text: string) => void;
}

/** Loads the support for each language when it is needed. */
const languages: Readonly<Record<Kind, () => Promise<Extension>>> = {
  python: async () => [(await import('@codemirror/lang-python')).python(), indentUnit.of('    ')],
  javascript: async () => (await import('@codemirror/lang-javascript')).javascript(),
  typescript: async () => (await import('@codemirror/lang-javascript')).javascript({ typescript: true }),
  command: async () => StreamLanguage.define((await import('@codemirror/legacy-modes/mode/shell')).shell),
};

const colours = HighlightStyle.define([
  { tag: [tags.keyword, tags.operatorKeyword, tags.controlKeyword], color: 'var(--wait-text)' },
  { tag: [tags.string, tags.special(tags.string), tags.regexp], color: 'var(--done-text)' },
  { tag: [tags.number, tags.bool, tags.null], color: 'var(--again-text)' },
  { tag: [tags.function(tags.definition(tags.variableName)), tags.typeName, tags.className], color: 'var(--run-text)' },
  { tag: tags.comment, color: 'var(--text-3)' },
]);

const theme = EditorView.theme({
  '&': { fontSize: '13px', color: 'var(--text)' },
  '&.cm-focused': { outline: '2px solid var(--focus)', outlineOffset: '-2px' },
  '.cm-scroller': { fontFamily: 'var(--mono)', lineHeight: '21px', fontFeatureSettings: '"calt" 0' },
  '.cm-content': { padding: '12px 0', caretColor: 'var(--text)' },
  '.cm-cursor': { borderLeftColor: 'var(--text)' },
  '.cm-gutters': { border: 'none', background: 'none', color: 'var(--text-3)' },
  '.cm-lineNumbers .cm-gutterElement': { padding: '0 8px 0 4px' },
  '.cm-activeLine': { backgroundColor: 'transparent' },
  '&.cm-focused .cm-activeLine': { backgroundColor: 'color-mix(in srgb, var(--sunken) 45%, transparent)' },
  '&.cm-focused .cm-selectionBackground, .cm-selectionBackground': {
    background: 'color-mix(in srgb, var(--focus) 25%, transparent) !important',
  },
  '.cm-tooltip': { border: '1px solid var(--line-2)', background: 'var(--surface)', color: 'var(--text)' },
  '.cm-placeholder': { color: 'var(--text-3)' },
});

/** The content security policy of the page permits only styles with this nonce. */
const nonce = document.querySelector<HTMLMetaElement>('meta[property="csp-nonce"]')?.nonce ?? '';

/**
 * The code editor. The browser loads this file and the editor's library only when the page *Submit* is opened, because no other page needs
 * them.
 */
export default function Editor({ text, kind, marked, onChange }: Props) {
  const box = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(undefined);
  const language = useRef(new Compartment());
  const change = useRef(onChange);
  change.current = onChange;
  useEffect(() => {
    const created = new EditorView({
      parent: box.current as HTMLDivElement,
      extensions: [
        EditorView.cspNonce.of(nonce),
        theme,
        syntaxHighlighting(colours),
        language.current.of([]),
        lintGutter(),
        lineNumbers(),
        history(),
        drawSelection(),
        highlightActiveLine(),
        indentOnInput(),
        bracketMatching(),
        closeBrackets(),
        placeholder('Write a script, choose an example, or drop a file'),
        EditorState.tabSize.of(4),
        // Without `tabindex`, accessibility checks report that the keyboard cannot scroll long lines.
        EditorView.contentAttributes.of({ tabindex: '0', 'aria-label': 'Script', 'aria-describedby': 'editor-help' }),
        // The page submits the job when the user presses Ctrl+Enter. Without this entry, the editor would also insert a new line.
        Prec.highest(keymap.of([{ key: 'Mod-Enter', run: () => true }])),
        keymap.of([...closeBracketsKeymap, ...defaultKeymap, ...historyKeymap, indentWithTab]),
        EditorView.updateListener.of(({ docChanged, state }) => {
          if (docChanged) change.current(state.doc.toString());
        }),
      ],
    });
    view.current = created;
    return () => created.destroy();
  }, []);
  useEffect(() => {
    let isCurrent = true;
    void languages[kind]().then((loaded) => {
      if (isCurrent) view.current?.dispatch({ effects: language.current.reconfigure(loaded) });
    });
    return () => {
      isCurrent = false;
    };
  }, [kind]);
  useEffect(() => {
    const { current } = view;
    // An example or a dropped file replaces the text. Ctrl Z brings the previous text back.
    if (current !== undefined && current.state.doc.toString() !== text)
      current.dispatch({ changes: { from: 0, to: current.state.doc.length, insert: text } });
  }, [text]);
  useEffect(() => {
    const { current } = view;
    if (current !== undefined) current.dispatch(setDiagnostics(current.state, toDiagnostics(current.state, marked)));
  }, [marked]);
  return (
    <>
      <div ref={box} className={styles.editor} />
      <span id="editor-help" className={ui.hiddenText}>
        Press Escape and then Tab to leave the editor.
      </span>
    </>
  );
}

function toDiagnostics({ doc }: EditorState, marked: Marked | undefined): Diagnostic[] {
  if (marked === undefined) return [];
  const { from, to, text } = doc.line(Math.min(doc.lines, Math.max(1, marked.line)));
  const indent = /^\s*/.exec(text)?.[0].length ?? 0;
  const start = Math.min(to, from + Math.max(indent, (marked.column ?? 1) - 1));
  // An error at the end of a line has no width, so the complete line is marked.
  return [{ from: start === to ? from + indent : start, to, severity: 'error', message: marked.message }];
}
