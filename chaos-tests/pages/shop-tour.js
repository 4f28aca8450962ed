/** A tour that opens every kind of page of the shop, for stories that check the same on all of them. */

import { GOODS, dayPass, museum, ownDay, pass, timed } from './shop-support.js';
import { dayFromNow, until } from './support/index.js';

/** The lowest contrast to white that a catalogue may have. */
const WEAKEST_COLOUR = '#008a00';

/** The museums `id`, `id-2` and `id-rushed`, and the pass `id`. With `text`, every name and description is that text. */
export function tourMuseums(id, text) {
  const later = timed('later', 'Deep Water', { on_sale: `${dayFromNow(9)}T10:00` });
  const named = (part) => (text ? { ...part, name: text, description: text } : part);
  const products = [timed('general', 'General admission'), dayPass('day', 'Day pass'), later];
  const shared = {
    ...(text && { city: text, address: text }),
    theme: { colour: WEAKEST_COLOUR, pattern: 'reef' },
    goods: GOODS.map(named),
    products: products.map((product) => named({ ...product, units: product.units.map(named) })),
  };
  const venues = [
    museum(id, shared),
    museum(`${id}-2`, { ...shared, name: 'House of Tiles' }),
    museum(`${id}-rushed`, { ...shared, name: 'Dhow Yard' }),
  ];
  return { venues: venues.map(named), bundles: [pass(id, text ?? 'River Pass', [id, `${id}-2`])] };
}

/** Places the orders that the tour of a museum needs. The provider must still work. */
export async function placeTourOrders({ api, changeSlot, paidOrder, placeOrder, slotAt }, venue) {
  const day = ownDay();
  const paid = () => paidOrder(day, { venue });
  const amount = { amount: 2500, currency: 'EUR' };
  const goods = [
    { good: 'catalogue', quantity: 2 },
    { good: 'donation', amount },
    { good: 'card', amount },
  ];
  const withGoods = Promise.all([
    paidOrder(day, { venue, time: '16:00', goods }),
    paidOrder(day, { venue, people: {}, goods }),
  ]);
  const [held, released, tickets, cancelled, exchanging, both, waiting, rushed, slot] = await Promise.all([
    placeOrder(day, { venue, people: { adult: 2, youth: 1, child: 1 } }),
    placeOrder(day, { venue }),
    paid(),
    paid(),
    paid(),
    paidOrder(day, { pass: [venue, venue, `${venue}-2`] }),
    placeOrder(day, { venue }),
    placeOrder(day, { venue: `${venue}-rushed` }),
    slotAt(day, '12:00', venue),
    changeSlot(day, '12:00', { capacity: 1 }, venue),
  ]);
  const otherSlot = await slotAt(day, '13:00', venue);
  await api.post(`/v1/orders/${released.id}/release`);
  await api.post(`/v1/orders/${cancelled.id}/cancel`);
  const lines = [{ slot: otherSlot, unit: 'adult', quantity: 3 }];
  await api.as().post(`/v1/orders/${exchanging.id}/rebook`, { venue, lines });
  const [goodsToo, onlyGoods] = await withGoods;
  return {
    goodsToo,
    onlyGoods,
    venue,
    day,
    slot,
    otherSlot,
    held,
    released,
    tickets,
    cancelled,
    exchanging,
    both,
    waiting,
    rushed,
  };
}

/** Leaves the order `waiting` without an answer of the provider, until the story `t` ends. */
export async function stallPayment(t, { api, breakProvider, payAtProvider }, { waiting }) {
  await breakProvider(t, { on: 'capture', fault: 'lost_before_effect' });
  await payAtProvider(waiting);
  const isStalled = async () => (await api.get(`/v1/orders/${waiting.id}`)).status === 'capturing';
  await until(isStalled, 'the order waits for the provider');
}

/**
 * Opens each kind of page in a language, and calls `inspect(kind)` on it. `typed` goes into the fields that a page
 * shows again. Returns what `inspect` has thrown, so that one run reports all pages.
 */
export async function tour(visitor, orders, { lang, typed = 'nothing' }, inspect) {
  const { page, proxy, problems } = visitor;
  const { venue, day, slot, otherSlot } = orders;
  problems.allowStatus(404, 422, 429);
  // A page that waits must not load again while it is inspected.
  proxy.hideHeader('', 'refresh');

  const query = (fields) => `?${new URLSearchParams(fields)}`;
  const order = (name, rest = '') => `/order/${lang}/${orders[name].id}${rest}`;
  const review = (fields) => `/order/${lang}/new${query({ venue, product: 'general', slot, 'n.adult': 2, ...fields })}`;
  /** Sends a form without the browser's checks and without the script's retries. */
  const send =
    (fields, form = 'form.pay') =>
    () => {
      const submit = (form, values) => {
        for (const [name, value] of Object.entries(values)) form.elements[name].value = value;
        form.submit();
      };
      return visitor.follow(null, () => page.locator(form).evaluate(submit, fields));
    };

  // Each has an address or an action, and a selector that proves that the page is the intended one.
  const kinds = {
    museums: [`/shop/${lang}`, '.museums'],
    search: [`/shop/${lang}${query({ q: typed.slice(0, 90) + typed.slice(-2) })}`, '[role=search]'],
    museum: [`/shop/${lang}/${venue}`, '.labels .later'],
    form: [`/shop/${lang}/${venue}/general/${day}`, '#choice'],
    'day pass': [`/shop/${lang}/${venue}/day/${day}`, '#choice :checked'],
    pass: [`/pass/${lang}/${venue}`, '#day2'],
    'before the sale': [`/shop/${lang}/${venue}/later`, 'main:not(:has(form)) h1 span'],
    'embedded museum': [`/embed/${lang}/${venue}`, '.embedded .labels'],
    'embedded form': [`/embed/${lang}/${venue}/general/${day}`, '.embedded #choice'],
    mistakes: [review({ 'n.adult': typed, 'n.member': 1, 'n.child': 1, claim: typed }), '.mistakes li'],
    extras: [review({ 'g.catalogue': 4, 'g.donation.other': typed }), '#extras[open] .amount'],
    'gift card': [
      `/order/${lang}/gift-card/${venue}/card${query({ 'g.card.other': typed, refused: typed })}`,
      '.mistakes ~ #buy',
    ],
    'tickets with goods': [order('goodsToo'), '#gift-cards ~ #goods'],
    'only goods': [order('onlyGoods'), '[data-hold-ended] ~ #gift-cards'],
    'sold out': [review({ refused: 'sold_out' }), '#near'],
    'check your order': [review({ claim: typed }), '.bill'],
    'nothing taken': [send({ venue: `${venue}-rushed` }), '[role=alert] ~ form'],
    busy: [order('rushed'), '[role=alert] ~ a'],
    held: [order('held'), '[role=timer]'],
    'wrong address': [send({ email: typed }), '[aria-invalid]'],
    'unknown code': [send({ code: typed }, 'form.redeem'), 'details[open] #code[aria-invalid]'],
    'lookup, with the strip': [`/order/${lang}`, '.strip ~ * #reference'],
    'nothing found': [send({ reference: typed, email: typed }), '.mistakes ~ * #reference'],
    'time over': [order('released'), '[data-hold-ended] ~ form'],
    waiting: [order('waiting'), '[data-hold-ended] ~ * .bill'],
    tickets: [order('tickets', query({ note: typed, page: typed })), 'svg.code'],
    'tickets of a pass': [order('both', '?note=note-changed'), 'h2 ~ .tickets'],
    'unpaid change': [order('exchanging'), '.mistakes form'],
    'change: museum': [order('both', '/change'), '.labels'],
    'change: form': [order('tickets', '/change'), '#choice'],
    'change: check': [order('tickets', `/change${query({ slot: otherSlot, 'n.adult': 3, step: 'check' })}`), '.facts'],
    cancel: [order('both', '/cancel'), 'form[action$=cancel]'],
    cancelled: [order('cancelled'), '[data-hold-ended] h1:not(:has(span)) + .lead'],
    'not found': [`/shop/${lang}/${encodeURIComponent(typed)}`, 'main > section:last-child > h1 + p:last-child'],
  };
  const faults = [];
  for (const [kind, [way, proof]] of Object.entries(kinds)) {
    await (typeof way === 'string' ? visitor.go(way) : way());
    if ((await page.locator(proof).count()) === 0) {
      throw new Error(`The tour expects the page "${kind}", and got: ${await page.locator('h1').allTextContents()}`);
    }
    await inspect(kind).catch((error) => faults.push(`${kind}: ${error.message}`));
  }
  return faults;
}

/** Asserts that nothing needs sideways scrolling, and that no text runs out of the screen or out of its cell. */
export async function assertFits(page) {
  const overflows = await page.evaluate(() => {
    const { scrollWidth, clientWidth } = document.documentElement;
    const found = scrollWidth > clientWidth ? [`the page is ${scrollWidth} px wide`] : [];
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    for (const range = new Range(); texts.nextNode();) {
      const parent = texts.currentNode.parentElement;
      const isForScreenReaders = parent.closest('.unseen') || getComputedStyle(parent).clipPath !== 'none';
      if (isForScreenReaders || !parent.checkVisibility()) continue;
      range.selectNode(texts.currentNode);
      const text = range.getBoundingClientRect();
      // The row of tickets scrolls by itself.
      const box = parent.closest('td, th, button, .ticket, .times label, body').getBoundingClientRect();
      if (text.width > 0 && (text.left < box.left - 1 || text.right > box.right + 1)) {
        found.push(`<${parent.localName}> ${texts.currentNode.data.slice(0, 20)}`);
      }
    }
    return [...new Set(found)];
  });
  if (overflows.length > 0) throw new Error(`too wide: ${overflows.join('; ')}`);
}
