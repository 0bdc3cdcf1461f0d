// Shows a list only to those who may read it. Others get an explanation, and cause no refusal in the audit.
import type { ReactNode } from 'react';
import { CHECKING, useRefusals, type Permission } from '../api/queries';
import { Empty, Loading } from '../ui/states';

interface Props {
  project?: string;
  needs: Permission;
  /** What is listed, such as "the API keys". */
  what: string;
  children: ReactNode;
}

export function Allowed({ project, needs, what, children }: Props): ReactNode {
  const refusal = useRefusals({ project })(needs);
  if (!refusal) return children;
  if (refusal === CHECKING) return <Loading />;
  return (
    <Empty title={`Your role does not show ${what}`}>
      An administrator of {project ?? 'the platform'} can see them, or give you a role that does.
    </Empty>
  );
}
