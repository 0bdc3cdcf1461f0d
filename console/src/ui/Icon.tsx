// Line icons on a grid of 24 units. They accompany text, and are hidden from screen readers.
import type { ReactElement } from 'react';

const PATHS = {
  activity: 'M3 12h4l3-8 4 16 3-8h4',
  alert: 'M12 4 2.5 20h19zM12 10v4m0 3v.1',
  audit: 'M6 3h12v18H6zM9 8h6M9 12h6M9 16h3',
  bell: 'M6 17v-6a6 6 0 0 1 12 0v6l2 1H4zm4 4h4',
  check: 'm5 13 4 4 10-10',
  clock: 'M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16m0 4v4l3 2',
  close: 'M6 6l12 12M18 6 6 18',
  cluster: 'M4 4h16v6H4zM4 14h16v6H4zM8 7h.1M8 17h.1',
  comment: 'M4 5h16v11h-9l-4 4v-4H4z',
  compare: 'M4 8h15l-4-4m5 12H5l4 4',
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  differs: 'M5 9h14M5 15h14M15 4 9 20',
  download: 'M12 4v12m-5-5 5 5 5-5M5 20h14',
  edit: 'm4 20 1-5L16 4l4 4L9 19zM14 6l4 4',
  flag: 'M5 21V4h14l-3 4.5 3 4.5H5',
  fleet: 'M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z',
  folder: 'M3 6h7l2 2h9v11H3z',
  globe: 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18M3 12h18M12 3c-5 5-5 13 0 18 5-5 5-13 0-18',
  hidden: 'M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16M6.5 17.5l11-11',
  inbox: 'M4 13 6 5h12l2 8v6H4zm0 0h5l1 2h4l1-2h5',
  inherited: 'M6 5v9h13l-4-4m4 4-4 4',
  key: 'M8 11a4 4 0 1 0 0 8 4 4 0 0 0 0-8m3 1 9-8m-4 4 3 3',
  lock: 'M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3',
  matrix: 'M4 4h16v16H4zM4 10h16M4 15h16M10 4v16',
  missing: 'M6 12h12',
  own: 'M12 9a3 3 0 1 0 0 6 3 3 0 0 0 0-6',
  pause: 'M9 6v12M15 6v12',
  plus: 'M12 5v14M5 12h14',
  request: 'M6 4a2 2 0 1 0 0 4 2 2 0 0 0 0-4m0 4v12m12-4a2 2 0 1 0 0 4 2 2 0 0 0 0-4m0 0V6h-6l2-2m-2 2 2 2',
  restart: 'M19 12a7 7 0 1 1-3-5.7M17 2v5h-5',
  rollout: 'M5 19v-4M12 19v-9M19 19V5',
  schema: 'M9 4C6 4 8 11 4 12c4 1 2 8 5 8m6-16c3 0 1 7 5 8-4 1-2 8-5 8',
  search: 'M11 4a7 7 0 1 0 0 14 7 7 0 0 0 0-14m5 12 5 5',
  send: 'M21 3 3 10l7 4 4 7zM10 14 21 3',
  settings: 'M4 7h16M4 17h16M9 4v6m6 4v6',
  shield: 'M12 3 4 6v6c0 5 4 8 8 9 4-1 8-4 8-9V6zm-3 9 2 2 4-4',
  terminal: 'm5 7 5 5-5 5m8 0h6',
  theme: 'M12 4a8 8 0 1 0 8 9 6 6 0 0 1-8-9',
  undo: 'M9 5 4 10l5 5M4 10h11a5 5 0 0 1 0 10h-3',
  upload: 'M12 16V4M7 9l5-5 5 5M5 20h14',
  user: 'M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8M4 21c1-7 15-7 16 0',
};

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { name: IconName }): ReactElement {
  return (
    <svg className="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
