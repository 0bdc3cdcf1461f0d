import type { ReactNode } from 'react';
import { Button } from '../ui/controls';

export function NextStep({ project }: { project: string }): ReactNode {
  return <Button to={`/projects/${project}/start`}>Get started</Button>;
}
