// What the parts of a document's form share.
import type { Node } from 'jsonc-parser';
import type { Shape } from '../json/shape';
import type { Path } from '../json/text';
import type { Entry, Kind } from './entry';
import type { Fields } from './fields';

export interface FormState {
  fields: Fields;
  /** The effective document. */
  text: string;
  /** The tree of a merging layer. */
  layerTree?: Node;
  /** The effective document on the server. */
  saved: string;
  errorsOf: (field: Omit<FieldProps, 'form'>) => string[];
  isSecret: (path: Path, shape: Shape) => boolean;
  /** Whether the layer can give a value null. One that merges can only inherit it, except in a list. */
  allowsNull: (path: Path) => boolean;
  change: (next: Fields) => void;
  /** Adds a field or an item, and gives it the focus. */
  create: (fields: Fields, path: Path, shape: Shape, kind: Kind) => void;
  /** Sets a value to null, and keeps the focus in its row. */
  clear: (path: Path) => void;
  /** Sets a value, and makes it secret. */
  seal: (fields: Fields, path: Path, value: string) => void;
  /** Takes what is typed for a secret. An empty field keeps the saved secret. */
  enterSecret: (path: Path, entry: Entry) => void;
}

export interface FieldProps {
  form: FormState;
  path: Path;
  shape: Shape;
  node?: Node;
  isRequired?: boolean;
}

export const isInArray = (path: Path): boolean => path.some((step) => typeof step === 'number');
