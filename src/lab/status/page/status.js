/*
 * Keeps the served status page up to date by polling every second. The server returns 304 if nothing has changed.
 * Changes are merged into the current document, which preserves focus, scrolling, expanded sections, and typed text.
 */
const live = document.getElementById('live');
let version = live.dataset.version, seen = new Date(), turn = 0, timer;
function merge(old, now) {
  if (old.isEqualNode(now) || old.nodeName == 'INPUT') return;
  if (!old.attributes) return void (old.data = now.data);
  for (const {name} of [...old.attributes])
    if (name != 'open' && !now.hasAttribute(name)) old.removeAttribute(name);
  for (const {name, value} of now.attributes) old.setAttribute(name, value);
  let at = old.firstChild;
  const drop = end => { while (at != end) { const gone = at; at = at.nextSibling; gone.remove(); } };
  for (const child of [...now.childNodes]) {
    const named = child.id && [...old.children].find(each => each.id == child.id);
    if (named) drop(named);
    if (at && at.nodeName == child.nodeName && at.id == child.id) {
      merge(at, child);
      at = at.nextSibling;
    } else old.insertBefore(child, at);
  }
  drop(null);
}
function tell(trouble) {
  const text = trouble ? `${trouble} Last update: ${seen.toLocaleTimeString()}.` : 'Live';
  live.className = trouble ? 'verdict warning' : '';
  if (live.textContent != text) live.textContent = text;
}
async function ask() {
  const headers = version ? {'If-None-Match': version} : {};
  const answer = await fetch(location.href, {headers, signal: AbortSignal.timeout(30000)});
  return {status: answer.status, tag: answer.headers.get('ETag'), text: await answer.text()};
}
async function update() {
  const mine = ++turn;
  const {status, tag, text} = document.hidden ? {status: -1} :
    await ask().catch(() => ({status: 503, text: 'The server is not responding.'}));
  if (mine != turn) return;
  later(1000);
  if (status == 200) {
    const page = new DOMParser().parseFromString(text, 'text/html');
    merge(document.querySelector('main'), page.querySelector('main'));
    version = tag;
  }
  if (status >= 400) tell(text);
  else if (status > 0) { seen = new Date(); tell(); }
}
function later(delay) { clearTimeout(timer); timer = setTimeout(update, delay); }
function go(event, query, delay) {
  event.preventDefault();
  history.replaceState(null, '', query);
  version = '';
  turn++;
  later(delay);
}
const search = event => go(event, '?' + new URLSearchParams(new FormData(document.forms.find)), 200);
addEventListener('input', search);
addEventListener('submit', search);
addEventListener('click', event => {
  if (event.target.matches('nav a[href]') && !event.ctrlKey && !event.metaKey)
    go(event, event.target.search, 0);
});
tell();
later(1000);
