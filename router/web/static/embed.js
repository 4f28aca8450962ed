/**
 * For a museum's own site: replaces each link to the shop that has the attribute `data-rotunda` by a frame with that
 * page. The link stays until the frame has answered, so a site that may not embed the shop still leads to it.
 *
 *   <a data-rotunda href="https://tickets.example.org/shop/en/lisbon-tides/general">Tickets</a>
 *   <script async src="https://tickets.example.org/embed.js"></script>
 */

(() => {
  /** If a page in the frame has not answered after this time, the link is shown instead. */
  const PATIENCE_MS = 5_000;

  /** @param {HTMLAnchorElement} link */
  function embed(link) {
    link.removeAttribute('data-rotunda');
    if (!link.pathname.startsWith('/shop/')) return;
    const frame = document.createElement('iframe');
    frame.title = link.textContent ?? '';
    frame.src = link.origin + link.pathname.replace('/shop/', '/embed/') + link.search;
    Object.assign(frame.style, { display: 'block', width: '100%', border: '0' });

    const linkDisplay = link.style.display;
    /** @param {number} height of the frame; 0 shows the link instead */
    const show = (height) => {
      Object.assign(frame.style, { height: `${height}px`, visibility: height ? 'visible' : 'hidden' });
      link.style.display = height ? 'none' : linkDisplay;
    };
    let timer = 0;
    addEventListener('message', (event) => {
      const height = Number(event.data?.rotundaHeight);
      if (event.source !== frame.contentWindow || event.origin !== link.origin || !(height > 0)) return;
      clearTimeout(timer);
      show(height);
    });
    frame.addEventListener('load', () => {
      clearTimeout(timer);
      timer = window.setTimeout(show, PATIENCE_MS, 0);
      frame.contentWindow?.postMessage('height?', '*');
    });
    show(0);
    link.after(frame);
  }

  function embedAll() {
    for (const link of document.querySelectorAll('a[data-rotunda]')) embed(/** @type {HTMLAnchorElement} */ (link));
  }

  if (document.readyState === 'loading') document.addEventListener('DOMContentLoaded', embedAll);
  else embedAll();
})();
