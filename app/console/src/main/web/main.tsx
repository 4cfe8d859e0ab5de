import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { Console } from './console.tsx';
import { show } from './settings.ts';
import './styles/index.css';

show();
const root = document.getElementById('console');
if (!root) {
  throw new Error('the page has no place for the console');
}
createRoot(root).render(
  <StrictMode>
    <Console />
  </StrictMode>,
);
