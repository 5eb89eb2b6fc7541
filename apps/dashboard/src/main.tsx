import './ui/theme.css';
import { QueryClientProvider } from '@tanstack/react-query';
import { createRoot } from 'react-dom/client';
import { followOtherTabs, queries } from './api.js';
import { App } from './frame/app.js';
import { applyTheme } from './ui/theme.js';

applyTheme();
followOtherTabs();
const root = document.getElementById('page');
if (root === null) throw new Error('the page has no root element');
createRoot(root).render(
  <QueryClientProvider client={queries}>
    <App />
  </QueryClientProvider>,
);
