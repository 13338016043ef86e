/** What the user has filtered for and expanded. It is kept in the URL, so a view can be reloaded and shared. */

const params = new URLSearchParams(location.search);
const changes = new EventTarget();

function save() {
  history.replaceState(null, '', params.size > 0 ? `?${params}` : location.pathname);
  changes.dispatchEvent(new Event('change'));
}

export const onChange = (listener) => changes.addEventListener('change', listener);

export const filter = () => params.get('filter') ?? '';

export function setFilter(text) {
  if (text === '') params.delete('filter');
  else params.set('filter', text);
  save();
}

export const isOpen = (key) => params.has('open', key);

export function toggle(key) {
  if (isOpen(key)) params.delete('open', key);
  else params.append('open', key);
  save();
}
