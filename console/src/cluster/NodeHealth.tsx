// The node that answers: its traffic, disk, certificates and backups, from its metrics.
import { useQuery } from '@tanstack/react-query';
import { useEffect, useRef, useState, type ReactElement, type ReactNode } from 'react';
import { SERVER } from '../api/transport';
import { Badge, When } from '../ui/controls';
import { bytes, counted } from '../ui/format';
import { Facts, Section } from '../ui/layout';
import { Loaded } from '../ui/states';
import { Chart, SPAN_S } from './Chart';
import { between, parseMetrics, total, trafficOf, type Point, type Sample, type Traffic } from './metrics';

const EVERY_MS = 2000;
const SOON_S = 30 * 86_400;

async function readMetrics(): Promise<Sample[]> {
  const response = await fetch(`${SERVER}metrics`, { cache: 'no-store', signal: AbortSignal.timeout(10_000) });
  if (!response.ok)
    throw new Error(`The metrics are not available: status ${response.status}. A proxy may hide /metrics.`);
  return parseMetrics(await response.text());
}

/** Behind a load balancer the readings come from several nodes, so each is compared with the last of its process. */
function usePoints(samples: Sample[] | undefined): Point[] {
  const last = useRef(new Map<string, Traffic>());
  const [points, setPoints] = useState<Point[]>([]);
  useEffect(() => {
    if (!samples) return;
    const process = String(total(samples, 'process_start_time_seconds'));
    const now = trafficOf(samples, Date.now() / 1000);
    const earlier = last.current.get(process);
    last.current.set(process, now);
    const point = earlier && between(earlier, now);
    if (point && point.perSecond >= 0)
      setPoints((all) => [...all.filter(({ time }) => time > now.time - SPAN_S), point]);
  }, [samples]);
  return points;
}

function backups(interval: number, savedUntil: number): ReactNode {
  if (!interval) return 'None are scheduled. Set backup.dir.';
  if (!savedUntil) return 'The leader writes them';
  return (
    <>
      Changes saved until <When at={savedUntil * 1000} />
    </>
  );
}

function facts(samples: Sample[]): Record<string, ReactNode> {
  const of = (name: string): number => total(samples, `guardian_${name}`) ?? 0;
  const certificates = samples.filter(
    ({ name, value }) => name === 'guardian_certificate_not_after_seconds' && value > 0,
  );
  return {
    'Free disk space': (
      <>
        {bytes(of('disk_free_bytes'))} {of('disk_low') > 0 && <Badge tone="bad">low</Badge>}
      </>
    ),
    'Data on disk': bytes(of('storage_bytes')),
    Watchers: of('watchers'),
    Backups: backups(
      of('backup_interval_seconds'),
      of('backup_recovery_point_timestamp_seconds') || of('backup_last_success_timestamp_seconds'),
    ),
    'Copy to the audit': of('identity_available')
      ? `${counted(of('audit_lag_revisions'), 'revision')} behind`
      : 'The identity database is not available',
    'Audit chain': `${of('audit_chain_entries').toLocaleString('en')} entries`,
    ...Object.fromEntries(
      certificates.map(({ labels, value }) => [
        `Certificate (${labels.certificate})`,
        <>
          Expires <When at={value * 1000} /> {value < Date.now() / 1000 + SOON_S && <Badge tone="bad">renew</Badge>}
        </>,
      ]),
    ),
  };
}

export function NodeHealth({ name }: { name?: string }): ReactElement {
  const metrics = useQuery({ queryKey: ['metrics'], queryFn: readMetrics, refetchInterval: EVERY_MS, gcTime: 0 });
  const points = usePoints(metrics.data);
  const times = points.map(({ time }) => time);
  const line = (key: keyof Point): (number | null)[] => points.map((point) => point[key]);
  return (
    <Section
      title={name ? `This node: ${name}` : 'This node'}
      summary="The node that answers this page. Prometheus shows all nodes over time."
    >
      <Loaded query={metrics}>
        {(samples) => (
          <>
            <div className="charts">
              <Chart title="Requests per second" times={times} lines={{ now: line('perSecond') }} />
              <Chart title="Latency in ms" times={times} lines={{ median: line('median'), p99: line('p99') }} />
            </div>
            <Facts facts={facts(samples)} />
          </>
        )}
      </Loaded>
    </Section>
  );
}
