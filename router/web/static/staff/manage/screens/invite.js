/** Gives somebody access: a sign-in link with its QR code for a device, or with `token` a token for a person. */
import { ApiError } from '../../api.js';
import { html } from '../../view.js';
import { write } from '../client.js';
import { Form } from '../form.js';
import { ADMIN, localName, museum } from '../museum.js';
import { Task, focusSoon } from '../page.js';
import { failure, heading } from '../parts.js';
import { secretBox } from '../secret.js';
import { t, text, when, word } from '../words.js';

/** @param {string} link */
async function qrCode(link) {
  const { default: encodeQR } = await import('../../../vendor/qr/index.js');
  const rows = encodeQR(link, 'raw', { border: 4 });
  const path = rows.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : ''))).join('');
  return html`<svg class="qr" viewBox="0 0 ${rows.length} ${rows.length}" role="img" aria-label=${text('scanThis')} shape-rendering="crispEdges">
    <path d=${path} />
  </svg>`;
}

/** @param {import('../types.js').Given} parameters */
export function open({ token }) {
  // A session that began with a link cannot pass its role on.
  const manager = museum.session.invited_by ? [] : ['manager'];
  const roles = token ? ['counter', 'gate', 'kiosk', ...manager] : ['gate', 'counter', ...manager];
  const form = new Form({ role: roles[0] });
  const task = new Task();
  /** @type {{ title: unknown, secret: string, note: unknown, qr?: unknown } | undefined} */
  let made;

  const isGate = () => !token && form.values.role === 'gate';

  /** The products that a gate admits, and its door among theirs. */
  function checkpointFields() {
    const { values } = form;
    const { products } = museum.catalogue;
    const option = (/** @type {import('../types.js').Part} */ part) =>
      /** @type {[string, string]} */ ([part.id, localName(part)]);
    const admitted = products.filter(({ id }) => values.products?.includes(id) ?? true);
    const doors = new Map(admitted.flatMap(({ doors = [] }) => doors).map(option));
    if (!doors.has(values.door)) values.door = undefined;
    return [
      products.length > 1 &&
        form.field(values, 'products', { label: text('onlyProducts'), kind: 'many', options: products.map(option) }),
      doors.size > 0 &&
        form.field(values, 'door', {
          label: text('door'),
          kind: 'select',
          options: [['', text('entrance')], ...doors],
        }),
    ];
  }

  async function makeLink() {
    const { role, name } = form.values;
    const { path, expires_at: until } = await write(
      'POST',
      `${ADMIN}/sign-in-links`,
      isGate() ? form.values : { role, name },
    );
    const secret = location.origin + path;
    // Without the picture, the link can still be sent.
    const qr = await qrCode(secret).catch(() => undefined);
    made = {
      title: text('scanThis'),
      secret,
      note: t('worksOnce', { name, time: when(until, 'time') }),
      qr,
    };
    focusSoon('#made');
  }

  async function makeToken() {
    try {
      const { name, secret } = await write('POST', `${ADMIN}/staff`, form.values);
      made = {
        title: t('tokenOf', { name }),
        secret,
        note: t('tokenOnce', { address: `${location.host}/staff/office` }),
      };
      focusSoon('#made');
    } catch (error) {
      if (!(error instanceof ApiError) || error.problem?.code !== 'token_name_taken') throw error;
      form.mark('/name', text('nameTaken'));
      form.showProblems();
    }
  }

  const fields = () => html`
    ${form.radios(
      'role',
      text('whatFor'),
      roles.map((role) => [role, word('role', role), word('may', role)]),
    )}
    ${form.field(form.values, 'name', token ? { label: text('field_name'), kind: 'id', hint: 'wrongId', required: true } : { label: text('deviceName'), required: true })}
    ${isGate() && checkpointFields()}
    ${failure(task.error)}
    <button class=${made ? '' : 'main'} aria-disabled=${String(task.busy)}>${text(token ? 'makeToken' : 'makeLink')}</button>`;
  const view = () => html`
    ${heading(text(token ? 'newToken' : 'signInDevice'))}
    <div class="split">
      ${form.view(fields, () => form.submit(task, token ? makeToken : makeLink))}
      ${
        made &&
        html`<section class="panel">
        <h2 id="made" tabindex="-1">${made.title}</h2>${made.qr}<p>${made.note}</p>${secretBox(made.secret)}
      </section>`
      }
    </div>`;
  return { view };
}
