/** The page of the tickets: the print button, and a copy of the page for visits without a network. */

const print = document.getElementById('print');
print?.addEventListener('click', () => window.print());
print?.removeAttribute('hidden');

// The pay button of an exchange is sent with retries, too. Their script is requested only when it is needed.
const form = document.querySelector('form');
form?.addEventListener(
  'submit',
  (event) => {
    event.preventDefault();
    import('./shop.js').then(
      () => form.requestSubmit(),
      () => form.submit(),
    );
  },
  { once: true },
);

try {
  // What `forgetHold` of shop.js does, without the request for that file. A hold of another order stays.
  const reminder = sessionStorage.getItem('rotunda-hold');
  if (reminder?.includes(location.pathname.slice(-20))) sessionStorage.clear();
} catch {
  // The browser denies the storage, so there is no reminder.
}

/** A service worker that is already running has kept this page while it passed through. */
async function keepPage() {
  const workers = navigator.serviceWorker;
  if (!workers || workers.controller) return;
  await workers.register('/order/sw.js');
  (await workers.ready).active?.postMessage(location.href);
}

// Private windows refuse service workers. The page then needs the network.
keepPage().catch(() => {});

export {};
