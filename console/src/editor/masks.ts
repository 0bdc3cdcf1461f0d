// Shows ciphertext in the text editor as a mask. The text keeps it, and the cursor treats it as one character.
import { Decoration, EditorView, MatchDecorator, ViewPlugin, WidgetType, type ViewUpdate } from '@codemirror/view';
import { CIPHERTEXT, MASK } from '../json/secret';

class Mask extends WidgetType {
  toDOM(): HTMLElement {
    const title = 'A secret. It stays as it is, unless you delete it.';
    return Object.assign(document.createElement('span'), { className: 'badge', textContent: MASK, title });
  }
}

const decorator = new MatchDecorator({
  regexp: new RegExp(CIPHERTEXT),
  decoration: Decoration.replace({ widget: new Mask() }),
  // The ciphertext of a certificate is longer than the part of its line that is drawn.
  maxLength: Infinity,
});

export const masks = ViewPlugin.define(
  (view) => ({
    ranges: decorator.createDeco(view),
    update(update: ViewUpdate) {
      this.ranges = decorator.updateDeco(update, this.ranges);
    },
  }),
  {
    decorations: ({ ranges }) => ranges,
    provide: (plugin) => EditorView.atomicRanges.of((view) => view.plugin(plugin)?.ranges ?? Decoration.none),
  },
);
