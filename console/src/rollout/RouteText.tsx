// The name of a route. It keeps its spaces, and cannot change the direction of the text around it.
import type { ReactElement } from 'react';
import { visible } from '../ui/Diff';
import './route.css';

export function RouteText({ text }: { text: string }): ReactElement {
  return <code className="route">{visible(text)}</code>;
}
