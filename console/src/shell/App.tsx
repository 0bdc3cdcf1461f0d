// Chooses between the sign-in and the pages.
import { Suspense, lazy, useEffect, useState, type ReactElement } from 'react';
import { Redirect, Route, Switch, useLocation } from 'wouter';
import { cache, useEnvironmentList, useProjects } from '../api/queries';
import { useSession } from '../api/session';
import { hasCode } from '../api/transport';
import { arrive, type Arrival } from '../sign-in/arrival';
import { Button } from '../ui/controls';
import { DialogOutlet, ToastOutlet, closeDialog } from '../ui/dialogs';
import { PageHead } from '../ui/layout';
import { Empty, Loading } from '../ui/states';
import { Crash } from './Crash';
import { Frame } from './Frame';
import { useProjectName, useQueryString } from './links';

const Entrance = lazy(async () => ({ default: (await import('../sign-in/Entrance')).Entrance }));
const HomePage = lazy(() => import('../home/HomePage'));
const MatrixPage = lazy(async () => ({ default: (await import('../matrix/MatrixPage')).MatrixPage }));
const ConfigPage = lazy(() => import('../config/ConfigPage'));
const EditorPage = lazy(() => import('../editor/EditorPage'));
const ComparePage = lazy(() => import('../compare/ComparePage'));
const ActivityPage = lazy(() => import('../activity/ActivityPage'));
const SchemasPage = lazy(() => import('../schemas/SchemasPage'));
const SchemaEditorPage = lazy(() => import('../schemas/SchemaEditorPage'));
const ChangesPage = lazy(() => import('../changes/ChangesPage'));
const ChangePage = lazy(() => import('../changes/ChangePage'));
const InboxPage = lazy(() => import('../changes/InboxPage'));
const FleetPage = lazy(() => import('../fleet/FleetPage'));
const FlagsPage = lazy(() => import('../flags/FlagsPage'));
const SegmentsPage = lazy(() => import('../segments/SegmentsPage'));
const PoliciesPage = lazy(() => import('../policies/PoliciesPage'));
const AlertsPage = lazy(() => import('../alerts/AlertsPage'));
const WebhooksPage = lazy(() => import('../webhooks/WebhooksPage'));
const StartPage = lazy(() => import('../start/StartPage'));
const DraftsPage = lazy(() => import('../drafts/DraftsPage'));
const ImportPage = lazy(() => import('../transfer/ImportPage'));
const SettingsPage = lazy(() => import('../settings/SettingsPage'));
const AccessPage = lazy(() => import('../access/AccessPage'));
const AccountPage = lazy(() => import('../account/AccountPage'));
const AuditPage = lazy(() => import('../audit/AuditPage'));
const ClusterPage = lazy(() => import('../cluster/ClusterPage'));

function NotFound(): ReactElement {
  return (
    <>
      <PageHead title="No such page" />
      <Empty title="The console has nothing at this address">
        <Button to="/">Show the projects</Button>
      </Empty>
    </>
  );
}

function NoProject({ name }: { name: string }): ReactElement {
  return (
    <>
      <PageHead title="No such project" />
      <Empty title={`The project ${name} does not exist, or was deleted`}>
        <Button to="/">Show the projects</Button>
      </Empty>
    </>
  );
}

function ProjectPages({ project }: { project: string }): ReactElement {
  const { get } = useQueryString();
  const place = { project, environment: get('env'), key: get('key') };
  const root = `/projects/${project}`;
  const id = `${place.environment}/${place.key}`;
  // Only the server's answer tells a missing project from one that the caller may not list.
  const isUnlisted = useProjects().data?.every(({ name }) => name !== project);
  if (hasCode(useEnvironmentList(isUnlisted ? project : undefined).error, 'project_not_found'))
    return <NoProject name={project} />;
  return (
    <Switch>
      <Route path={root}>
        <MatrixPage project={project} />
      </Route>
      <Route path={`${root}/config`}>
        <ConfigPage key={id} place={place} />
      </Route>
      <Route path={`${root}/edit`}>
        <EditorPage key={id} place={place} />
      </Route>
      <Route path={`${root}/flags`}>
        <FlagsPage key={project} project={project} />
      </Route>
      <Route path={`${root}/segments`}>
        <SegmentsPage key={project} project={project} />
      </Route>
      <Route path={`${root}/compare`}>
        <ComparePage project={project} />
      </Route>
      <Route path={`${root}/activity`}>
        <ActivityPage project={project} />
      </Route>
      <Route path={`${root}/schemas`}>
        <SchemasPage project={project} />
      </Route>
      <Route path={`${root}/schemas/edit`}>
        <SchemaEditorPage key={get('name')} project={project} name={get('name')} />
      </Route>
      <Route path={`${root}/changes`}>
        <ChangesPage project={project} />
      </Route>
      <Route<{ change: string }> path={`${root}/changes/:change`}>
        {({ change }) =>
          /^[1-9]\d{0,14}$/.test(change) ? <ChangePage project={project} id={Number(change)} /> : <NotFound />
        }
      </Route>
      <Route path={`${root}/fleet`}>
        <FleetPage project={project} />
      </Route>
      <Route path={`${root}/policies`}>
        <PoliciesPage project={project} />
      </Route>
      <Route path={`${root}/alerts`}>
        <AlertsPage project={project} />
      </Route>
      <Route path={`${root}/webhooks`}>
        <WebhooksPage project={project} />
      </Route>
      <Route path={`${root}/start`}>
        <StartPage key={project} project={project} />
      </Route>
      <Route path={`${root}/drafts`}>
        <DraftsPage key={project} project={project} />
      </Route>
      <Route path={`${root}/import`}>
        <ImportPage key={project} project={project} />
      </Route>
      <Route path={`${root}/settings`}>
        <SettingsPage key={project} project={project} />
      </Route>
      <Route path={`${root}/access`}>
        <AccessPage project={project} />
      </Route>
      <Route path={`${root}/audit`}>
        <AuditPage project={project} />
      </Route>
      <Route>
        <NotFound />
      </Route>
    </Switch>
  );
}

function Pages({ mustEnrol }: { mustEnrol: boolean }): ReactElement {
  const [path] = useLocation();
  const project = useProjectName();
  useEffect(() => closeDialog, [path]);
  return (
    <Frame project={project}>
      <Crash key={path}>
        <Suspense fallback={<Loading />}>
          {mustEnrol ? (
            <AccountPage />
          ) : project ? (
            <ProjectPages project={project} />
          ) : (
            <Switch>
              <Route path="/">
                <HomePage />
              </Route>
              <Route path="/inbox">
                <InboxPage />
              </Route>
              <Route path="/access">
                <AccessPage />
              </Route>
              <Route path="/account">
                <AccountPage />
              </Route>
              <Route path="/audit">
                <AuditPage />
              </Route>
              <Route path="/cluster">
                <ClusterPage />
              </Route>
              <Route path="/sign-in">
                <Redirect to="/" replace />
              </Route>
              <Route>
                <NotFound />
              </Route>
            </Switch>
          )}
        </Suspense>
      </Crash>
      <DialogOutlet />
    </Frame>
  );
}

export function App(): ReactElement {
  const session = useSession();
  const [arrival, setArrival] = useState<Arrival>();
  useEffect(() => {
    const read = (): void => void arrive().then(setArrival);
    read();
    window.addEventListener('hashchange', read);
    return () => window.removeEventListener('hashchange', read);
  }, []);
  const caller = session.kind === 'open' ? session.caller : undefined;
  const id = caller && ('user' in caller ? caller.user.id : caller.api_key.id);
  // What one caller has read is not shown to the next.
  useEffect(() => {
    if (!id) return;
    setArrival((first) => (first?.invitation || first?.reset ? first : first && {}));
    return () => cache.clear();
  }, [id]);
  if (!arrival || session.kind === 'unknown') return <Loading />;
  return (
    <>
      {caller && !arrival.invitation && !arrival.reset ? (
        <Pages key={id} mustEnrol={'user' in caller && caller.second_factor_enrolment_required} />
      ) : (
        <Crash>
          <Suspense fallback={<Loading />}>
            <Entrance
              arrival={arrival}
              onUsed={() => {
                history.replaceState(null, '');
                setArrival({});
              }}
            />
          </Suspense>
        </Crash>
      )}
      <div role="status">
        <ToastOutlet />
      </div>
    </>
  );
}
