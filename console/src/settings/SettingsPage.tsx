import type { ReactElement } from 'react';
import { PageHead } from '../ui/layout';

export default function SettingsPage({ project }: { project: string }): ReactElement {
  return <PageHead title="Settings" summary={project} />;
}
