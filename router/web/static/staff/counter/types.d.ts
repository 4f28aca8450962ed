/** Types of the counter. Those named after the API have only the fields that the page reads. */
import type { AnswerForm, Typed } from '../office/answers.js';
import type { Terms } from '../office/terms.js';
import type { Money, Problem, Session } from '../types.js';
import type english from './texts/en.js';

export type TextKey = keyof typeof english;
export type Method = 'cash' | 'card';
export type Move = 'put-in' | 'take-out';

export interface Modules {
  'answers-screen': typeof import('./answers-screen.js');
  'bookings-screen': typeof import('./bookings-screen.js');
  'choice-screens': typeof import('./choice-screens.js');
  'drawer-screen': typeof import('./drawer-screen.js');
  'ticket-rules': typeof import('./ticket-rules.js');
  debt: typeof import('./debt.js');
  refund: typeof import('./refund.js');
  /** Loaded with a catalogue that needs it. */
  rules?: typeof import('./rules.js');
}

export interface Venue {
  name: string;
  city: string;
  network?: string;
  address?: string;
  time_zone: string;
  currency: string;
  void_minutes: number;
  seller?: Seller;
}

export interface Seller {
  name: string;
  address: string;
  tax_id: string;
  register?: string;
  footer?: string;
  tax_note?: string;
}

export interface Unit {
  id: string;
  type: string;
  name?: string;
  price: Money;
  pax: number;
  min_age?: number;
  max_age?: number;
  max_quantity?: number;
  id_required?: boolean;
  requires?: string;
  channels?: string[];
  max_pax?: number;
  max_per?: Record<string, number>;
  suggested_price?: Money;
}

export interface Product {
  id: string;
  name: string;
  kind: string;
  units: Unit[];
  channels?: string[];
  release?: unknown[];
  keep?: { counter?: number };
  price_rules?: { min_quantity?: number }[];
  fees?: { id: string; name: string; amount: Money; per: string; channels?: string[]; also_free?: boolean }[];
  names?: string;
  questions?: unknown[];
  doors?: { name: string; valid: string }[];
  entry_closes_minutes_before?: number;
}

export interface Good {
  id: string;
  name: string;
  kind: string;
  price?: Money;
  min_amount?: Money;
  max_amount?: Money;
  suggested?: Money[];
  stock?: number;
  stock_per_day?: number;
  dates?: string[];
  id_required?: boolean;
  /** This and `on_sale` are only in the goods of one day. */
  left?: number;
  on_sale?: boolean;
  max_quantity?: number;
}

export interface Slot {
  id: string;
  product: string;
  starts_at: string;
  ends_at: string;
  status: string;
  vacancies: number;
  on_sale_at?: string;
  prices?: { unit: string; price: Money }[];
}

export interface Pass {
  good: string;
  name: string;
  line: number;
  days: number;
  entries: string;
  use_by: string;
  used: boolean;
  first_day?: string;
  last_day?: string;
}

export interface PassDetails {
  venues: { venue: string }[];
  limits: { products: string[]; id_required: boolean; pax: number };
}

export interface Ticket {
  id: string;
  slot?: string;
  pass?: Pass;
  unit: string;
  status: string;
}

/** A line, a good or a fee of a booking or an order. */
export interface Item {
  line?: number;
  slot?: string;
  unit?: string;
  good?: string;
  fee?: string;
  venue?: string;
  pax?: number;
  name?: string;
  quantity: number;
  total: Money;
  tax: Money;
  cancelled?: boolean;
  gift_card?: string;
}

/** A booking or an order. */
export interface Sold {
  id: string;
  reference: string;
  status: string;
  created_at: string;
  confirmed_at?: string;
  expires_at?: string;
  total: Money;
  lines?: Item[];
  legs?: { venue: string; items?: Item[]; terms?: Sold['terms'] }[];
  fees?: Item[];
  terms?: { product: string; refund?: Terms; change?: Terms }[];
  goods?: Item[];
  tickets?: Ticket[];
  due?: Money;
  discount?: { code: string; amount: Money };
  gift_cards?: { last4: string; amount: Money; returned?: Money }[];
  counter_payment?: { method: Method | 'split'; amount: Money; card_amount?: Money; returned?: Money; owed?: Money };
  exchange?: { status: string; due: Money };
  refunds?: { amount: Money }[];
}

/** An entry of a list of bookings. */
export interface Listed extends Omit<Sold, 'id'> {
  paid_by?: string;
  card_amount?: Money;
  order?: { reference: string; venue: string };
}

export interface Drawer {
  drawer: string;
  status: 'open' | 'closed';
  opened_at: string;
  closed_at?: string;
  float: Money;
  sales: Money;
  given_back?: Money;
  moved?: Money;
  smallest_coin?: Money;
  expected: Money;
  counted?: Money;
  difference?: Money;
}

/** An invoice or a credit note. */
export interface TaxDocument {
  number: string;
  kind: 'invoice' | 'credit_note';
  taxes: { basis_points: number; exact_basis_points?: number; net: Money; tax: Money }[];
  seller: Seller;
  notice?: string;
}

/** A booking or an order, with how it was paid if that was at a counter. */
export interface Purchase extends Sold {
  method?: Method;
  /** The cash that the visitor handed over. */
  tendered?: number;
  /** With the method `cash`: the part that was paid by card. */
  cardPart?: number;
  /** Whether a sale that was found was paid in both ways, also if nothing of it is left. */
  isSplit?: boolean;
}

/** A sale whose places are held. */
export interface Sale extends Purchase {
  /** The cashier types the part for the card, or, once there is a `cardPart`, waits for the terminal. */
  isSplitting?: boolean;
  /** Names and answers: the cashier is asking for them, or the server has them. */
  answers?: 'asking' | 'stored';
  /** The cashier has taken the money. */
  isPaid?: boolean;
}

export interface CartLine {
  product?: string;
  unit?: string;
  claim?: string;
  good?: string;
  /** The persons on each ticket, if the buyer chooses their number. */
  pax?: number;
  /** The price of one, if the buyer names it. */
  amount?: number;
  quantity: number;
}

export interface Cart {
  lines: CartLine[];
  /** The slot of each product. Unless the cashier has `chosen` it, the next one replaces it when it ends. */
  slots: Record<string, { id: string; day: string; chosen?: boolean } | undefined>;
}

/** A write whose outcome is not known yet. `kind` names its handler. */
export interface Pending {
  kind: string;
  path: string;
  body?: object;
  key: string;
  /** The `expires_at` of the session that sent it first. Another session has its own idempotency keys. */
  session?: string;
}

export interface Handler {
  /** Default: POST. */
  method?: string;
  done(result: never): unknown;
  refused(problem: Problem, pending: Pending): unknown;
  /** Runs before a write of an earlier session is sent again. Returns the result if the write has succeeded. */
  recover?(): Promise<unknown>;
}

/** An amount that is being settled. */
export interface Debt {
  purchase: Purchase;
  /** What the visitor owes; negative for a refund. */
  due: number;
  isExchange?: boolean;
  method?: Method;
  tendered?: number;
  /** What the server has recorded, with the sign of `due`. */
  recorded?: number;
}

export interface Refund {
  purchase: Purchase;
  lines: number[];
  isUndo?: boolean;
  /** For a booking that may owe a part of the refund: its balance before. */
  balance?: number;
  /** After the refund: the lines and fees that went back. */
  items?: Item[];
  /** After the refund: the amounts by the way that they go back. */
  returned?: Record<Method | 'owed' | 'giftCard' | 'online', number>;
}

/** What outlives the page. */
export interface Saved {
  cart: Cart;
  sale?: Sale;
  pending?: Pending;
  last?: Purchase & { at: number; isPrinted?: boolean };
  refund?: Refund;
  debt?: Debt;
  /** Money that was taken for a sale which then failed, besides its `cardPart`. Negative if too little was taken. */
  owed?: { amount: number; method: Method; cardPart?: number };
  drawer?: string;
  /** The drawer's `moved` once the pending write has put cash in or taken it out. */
  movedAfter?: number;
  /** The fields of the drawer's count, as typed. */
  count?: Record<string, string>;
}

export interface State {
  screen: 'sell' | 'times' | 'amount' | 'claim' | 'persons' | 'bookings' | 'booking' | 'answers' | 'drawer';
  session?: Session;
  venue: Venue;
  products: Product[];
  goods: Good[];
  /** The slots of each day that was loaded. */
  days: Record<string, Slot[] | undefined>;
  /** The responses that depend on the cart, by path: the prices of a group, and the goods of a day. */
  quotes: Record<string, { slots?: Slot[]; goods?: Good[] } | undefined>;
  /** The names and answers of the sale `id`, and whether it was held for the present cart. */
  answers?: { id: string; forms: AnswerForm[]; typed: Typed; isOfCart: boolean };
  /** The product whose units are offered; empty for the goods. */
  tab: string;
  /** The line that waits for its claim, persons or amount. */
  adding?: CartLine;
  /** The text of each field. */
  typed: Record<string, string | undefined>;
  problem?: unknown;
  isOffline?: boolean;
  isSignedOut?: boolean;
  /** The pending write has failed once, or is slow. */
  isWaiting?: boolean;
  drawers?: Drawer[];
  cardToday?: Money;
  /** The drawer that was just closed. */
  closed?: Drawer;
  move?: Move;
  found?: { rows: Listed[]; cursor: string };
  /** The slots by which the bookings of a day can be filtered. */
  visitSlots?: Slot[];
  opened?: { purchase: Purchase; documents: TaxDocument[]; selected: number[]; balance?: number };
  paper?: unknown;
}
