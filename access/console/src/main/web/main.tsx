import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { Console } from './console.tsx';
import type { Language } from './settings.ts';
import { show } from './settings.ts';
import { loadCatalog } from './words/index.ts';
import './styles/index.css';

show();
const root = document.getElementById('console');
if (!root) {
  throw new Error('the page has no place for the console');
}
void loadCatalog(document.documentElement.lang as Language).finally(() =>
  createRoot(root).render(
    <StrictMode>
      <Console />
    </StrictMode>,
  ),
);
