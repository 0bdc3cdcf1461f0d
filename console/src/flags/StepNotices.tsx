// What the dry runs of planned steps say: their reach, what policies demand, and the server's warnings.
import type { ReactNode } from 'react';
import { environmentsOf } from '../review/gaps';
import { warningsOf } from '../review/stops';
import { Warnings } from '../review/Warnings';
import { EnvironmentBadges } from '../ui/controls';
import { counted } from '../ui/format';
import { Notice } from '../ui/states';
import { StagedSteps } from './rollouts';
import type { PlannedStep } from './scheduling';

export function StepNotices({ steps }: { steps: PlannedStep[] }): ReactNode {
  if (steps.length === 0) return null;
  const impacts = steps.flatMap(({ result }) => result.impact ?? []);
  const approvals = impacts.map(({ approvals_needed }) => approvals_needed);
  const most = Math.max(0, ...approvals);
  return (
    <>
      <div className="row">
        The steps reach{' '}
        <EnvironmentBadges names={environmentsOf(steps.flatMap(({ result }) => result.effects ?? []))} />
      </div>
      <StagedSteps impact={impacts.find(({ policies }) => policies.some(({ min_plan }) => min_plan))} />
      {most > 0 && (
        <Notice tone="warn">
          Each step is a change request that needs {new Set(approvals).size > 1 && 'up to '}
          {counted(most, 'approval')}. Until it has that, it waits, and so do the later steps.
        </Notice>
      )}
      <Warnings
        of={{ warning_details: impacts.flatMap(warningsOf) }}
        remedy="To keep them, choose a time after the last one."
      />
    </>
  );
}
