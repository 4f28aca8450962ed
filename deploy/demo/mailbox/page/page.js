// The script of the mailbox's pages: adds new mail to the list, shows times in the reader's zone, and makes the frame
// of a mail as high as its content. The pages can be read without it.

const POLL_MS = 1000;
const REQUEST_TIMEOUT_MS = 5000;

// A mail whose height depends on the frame's (100vh) would grow without end.
const HIGHEST_FRAME_PX = 50_000;

const timeFormat = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' });

function localise(time) {
  time.textContent = timeFormat.format(new Date(time.dateTime));
}

function rowOf(mail) {
  const row = document.querySelector('#row').content.firstElementChild.cloneNode(true);
  row.dataset.id = mail.id;
  row.className = 'new';
  row.querySelector('a').href = mail.url;
  if (mail.subject.trim()) row.querySelector('.subject').textContent = mail.subject;
  row.querySelector('.from').textContent = mail.from;
  row.querySelector('.to bdi').textContent = mail.recipients.join(', ');
  row.querySelector('time').dateTime = mail.received_at;
  localise(row.querySelector('time'));
  return row;
}

// Returns the number of new mails.
async function addNewMail(list) {
  const after = list.firstElementChild?.dataset.id ?? 0;
  const response = await fetch(`/api/mails?after=${after}`, { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) });
  const { mails, oldest } = await response.json();
  for (const mail of mails) list.prepend(rowOf(mail));
  while (Number(list.lastElementChild?.dataset.id) < oldest) list.lastElementChild.remove();
  list.hidden = list.childElementCount === 0;
  document.querySelector('#empty').hidden = !list.hidden;
  return mails.length;
}

async function keepCurrent(list) {
  const status = document.querySelector('#status');
  let arrived = 0;
  for (;;) {
    let text = '';
    try {
      arrived += await addNewMail(list);
      if (arrived > 0) text = arrived === 1 ? '1 new mail' : `${arrived} new mails`;
    } catch {
      text = 'The mailbox does not answer. Is the demo still running?';
    }
    // A screen reader announces every assignment.
    if (status.textContent !== text) status.textContent = text;
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

function fitToContent(frame) {
  const root = frame.contentDocument?.documentElement;
  if (!root) return;
  const fit = () => {
    const scrollbar = frame.clientHeight - root.clientHeight;
    const height = Math.ceil(root.getBoundingClientRect().height) + Math.max(scrollbar, 0);
    frame.style.height = `${Math.min(height, HIGHEST_FRAME_PX)}px`;
  };
  // In the next frame, because an observer must not resize what it observes.
  new ResizeObserver(() => requestAnimationFrame(fit)).observe(root);
}

document.querySelectorAll('time').forEach(localise);

const frame = document.querySelector('iframe');
if (frame) {
  frame.addEventListener('load', () => fitToContent(frame));
  // The frame may have loaded before this script ran.
  if (frame.contentDocument?.URL === frame.src) fitToContent(frame);
}

const list = document.querySelector('#mails');
if (list) keepCurrent(list);
