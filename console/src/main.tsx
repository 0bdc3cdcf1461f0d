// Starts the console.
import { QueryClientProvider } from '@tanstack/react-query';
import { createRoot } from 'react-dom/client';
import { Router } from 'wouter';
import { cache } from './api/queries';
import { App } from './shell/App';
import { BASE } from './shell/links';
import './ui/tokens.css';
import './ui/controls.css';
import './ui/content.css';
import './shell/shell.css';

// Firefox fails the files that are still loading when the user leaves. A reload would then cancel that navigation.
const LEAVING_MS = 5000;
let leftAt = -Infinity;
window.addEventListener('beforeunload', () => void (leftAt = performance.now()));
const isLeaving = (): boolean => performance.now() - leftAt < LEAVING_MS;

// During an upgrade, a node may lack a file that the page of another node names. Drafts survive the reload.
window.addEventListener('vite:preloadError', () => {
  if (!isLeaving() && Date.now() - Number(sessionStorage.getItem('reloaded')) > 60_000) {
    sessionStorage.setItem('reloaded', String(Date.now()));
    location.reload();
  }
});

const root = document.getElementById('root');
if (root) {
  createRoot(root, { onCaughtError: (error) => isLeaving() || console.error(error) }).render(
    <QueryClientProvider client={cache}>
      <Router base={BASE}>
        <App />
      </Router>
    </QueryClientProvider>,
  );
}
